//! Checks pessimistic transactions: a locked key does not change until its transaction ends.

use std::time::{Duration, Instant};

use tikv_client::{CheckLevel, Error, Key, Transaction, TransactionClient, TransactionOptions, Value};

use crate::check::{CheckError, CheckResult, ensure, equal, failed};
use crate::txn_conflicts::{is_conflict, is_lock_timeout};
use crate::txn_keys::{expect_value, fill, key, set, value};

/// Pessimistic options without the drop check, whose panic would hide the failure of a check.
pub fn options() -> TransactionOptions {
    TransactionOptions::new_pessimistic().drop_check(CheckLevel::None)
}

async fn begin(client: &TransactionClient) -> CheckResult<Transaction> {
    Ok(client.begin_with_options(options()).await?)
}

/// Whether a lock request can be retried: another transaction has committed the key, or still holds its lock.
pub fn is_retryable(error: &Error) -> bool {
    match error {
        Error::PessimisticLockError { inner, .. } => is_retryable(inner),
        error => is_lock_timeout(error) || is_conflict(error),
    }
}

pub fn is_deadlock(error: &Error) -> bool {
    match error {
        Error::PessimisticLockError { inner, .. } => is_deadlock(inner),
        Error::KeyError(error) => error.deadlock.is_some(),
        Error::ExtractedErrors(errors) | Error::MultipleKeyErrors(errors) => errors.iter().any(is_deadlock),
        _ => false,
    }
}

/// Locks a key and reads its newest value, retrying as needed: this client leaves that to the application.
async fn read_locked(txn: &mut Transaction, name: &Key) -> CheckResult<Option<Value>> {
    loop {
        match txn.get_for_update(name.clone()).await {
            Ok(found) => return Ok(found),
            Err(error) if is_retryable(&error) => {}
            Err(error) => return Err(error.into()),
        }
    }
}

pub async fn locked_reads(client: TransactionClient) -> CheckResult {
    let old = fill(&client, "locked", 3).await?;
    let mut txn = begin(&client).await?;
    // Committed after the transaction began: its snapshot has the old value, the lock returns the new one.
    set(&client, old[1].key(), value(100)).await?;
    equal("locked read", Some(value(100)), txn.get_for_update(key("locked", 1)).await?)?;
    equal("a missing key", None, txn.get_for_update(key("locked", 9)).await?)?;
    let both = txn.batch_get_for_update([key("locked", 0), key("locked", 2)]).await?;
    equal("a batch", vec![old[0].clone(), old[2].clone()], both)?;
    txn.put(key("locked", 1), value(101)).await?;
    txn.put(key("locked", 9), value(9)).await?;
    txn.commit().await?;
    expect_value(&client, &key("locked", 0), Some(value(0))).await?;
    expect_value(&client, &key("locked", 1), Some(value(101))).await?;
    expect_value(&client, &key("locked", 9), Some(value(9))).await
}

/// Others wait for the lock, and get it when its transaction ends.
pub async fn locked_keys(client: TransactionClient) -> CheckResult {
    const HELD: Duration = Duration::from_millis(500);
    fill(&client, "lock-keys", 2).await?;
    for commits in [true, false] {
        let before = begin(&client).await?.get(key("lock-keys", 1)).await?;
        let mut holder = begin(&client).await?;
        holder.lock_keys([key("lock-keys", 0), key("lock-keys", 1)]).await?;
        let waiter = tokio::spawn({
            let client = client.clone();
            async move {
                let started_at = Instant::now();
                let mut txn = begin(&client).await?;
                let found = read_locked(&mut txn, &key("lock-keys", 1)).await?;
                txn.rollback().await?;
                Ok::<_, CheckError>((found, started_at.elapsed()))
            }
        });
        tokio::time::sleep(HELD).await;
        holder.put(key("lock-keys", 1), value(50)).await?;
        if commits {
            holder.commit().await.map(|_| ())?
        } else {
            holder.rollback().await?
        }
        let (found, waited) = waiter.await.unwrap_or_else(|panic| failed(panic.to_string()))?;
        equal("after the wait", if commits { Some(value(50)) } else { before }, found)?;
        ensure("did not wait for the lock", waited > HELD / 2)?;
    }
    Ok(())
}

/// Two transactions wait for each other. One gets a deadlock error and rolls back, and the other commits.
pub async fn deadlock(client: TransactionClient) -> CheckResult {
    fill(&client, "deadlock", 2).await?;
    let (mut first, mut second) = (begin(&client).await?, begin(&client).await?);
    first.lock_keys([key("deadlock", 0)]).await?;
    second.lock_keys([key("deadlock", 1)]).await?;
    let outcomes = futures::future::join(lock_other_key(first, 1), lock_other_key(second, 0)).await;
    let committed = [outcomes.0?, outcomes.1?];
    equal("transactions that proceeded", 1, committed.iter().filter(|committed| **committed).count())?;
    let written = usize::from(committed[0]);
    expect_value(&client, &key("deadlock", written), Some(value(100))).await?;
    expect_value(&client, &key("deadlock", 1 - written), Some(value(1 - written))).await
}

/// Locks and writes the key that the other transaction holds. Returns false on a deadlock error.
async fn lock_other_key(mut txn: Transaction, other: usize) -> CheckResult<bool> {
    loop {
        match txn.get_for_update(key("deadlock", other)).await {
            Ok(_) => break,
            Err(error) if is_deadlock(&error) => {
                txn.rollback().await?;
                return Ok(false);
            }
            Err(error) if is_retryable(&error) => {}
            Err(error) => return Err(error.into()),
        }
    }
    txn.put(key("deadlock", other), value(100)).await?;
    txn.commit().await?;
    Ok(true)
}

/// Many transactions add to one key. None is lost.
pub async fn counter(client: TransactionClient) -> CheckResult {
    const CALLERS: usize = 8;
    const EACH: usize = 10;
    let name = key("locked-counter", 0);
    set(&client, &name, b"0".to_vec()).await?;
    let callers = (0..CALLERS).map(|caller| {
        let (client, name) = (client.clone(), name.clone());
        async move {
            for _ in 0..EACH {
                let options = if caller % 2 == 0 { options() } else { options().use_async_commit() };
                let mut txn = client.begin_with_options(options).await?;
                let held = read_locked(&mut txn, &name).await?.unwrap_or_default();
                let count: usize = String::from_utf8_lossy(&held).parse().or_else(|_| failed("no number"))?;
                txn.put(name.clone(), (count + 1).to_string().into_bytes()).await?;
                txn.commit().await?;
            }
            CheckResult::Ok(())
        }
    });
    futures::future::try_join_all(callers).await?;
    expect_value(&client, &name, Some((CALLERS * EACH).to_string().into_bytes())).await
}
