//! Pessimistic transactions: what is locked stays as it was read, until its transaction ends.

use std::time::{Duration, Instant};

use tikv_client::{CheckLevel, Error, Key, Transaction, TransactionClient, TransactionOptions, Value};

use crate::check::{Checked, Unmet, equal, failed, holds};
use crate::txn_area::{fill, key, reads_as, set, value};
use crate::txn_conflicts::{gave_up_on_lock, is_conflict};

/// Without a panic when a failed check drops a transaction: the failure is what should be reported.
pub fn options() -> TransactionOptions {
    TransactionOptions::new_pessimistic().drop_check(CheckLevel::None)
}

async fn begin(client: &TransactionClient) -> Checked<Transaction> {
    Ok(client.begin_with_options(options()).await?)
}

/// Whether a request for locks may succeed when it is sent again: another transaction committed, or still holds the key.
pub fn may_try_again(error: &Error) -> bool {
    match error {
        Error::PessimisticLockError { inner, .. } => may_try_again(inner),
        error => gave_up_on_lock(error) || is_conflict(error),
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
async fn read_locked(txn: &mut Transaction, name: &Key) -> Checked<Option<Value>> {
    loop {
        match txn.get_for_update(name.clone()).await {
            Ok(found) => return Ok(found),
            Err(error) if may_try_again(&error) => {}
            Err(error) => return Err(error.into()),
        }
    }
}

pub async fn locked_reads(client: TransactionClient) -> Checked {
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
    reads_as(&client, &key("locked", 0), Some(value(0))).await?;
    reads_as(&client, &key("locked", 1), Some(value(101))).await?;
    reads_as(&client, &key("locked", 9), Some(value(9))).await
}

/// Others wait for the lock, and get it when its transaction ends.
pub async fn locked_keys(client: TransactionClient) -> Checked {
    const HELD: Duration = Duration::from_millis(500);
    fill(&client, "lock-keys", 2).await?;
    for commits in [true, false] {
        let before = begin(&client).await?.get(key("lock-keys", 1)).await?;
        let mut holder = begin(&client).await?;
        holder.lock_keys([key("lock-keys", 0), key("lock-keys", 1)]).await?;
        let waiter = tokio::spawn({
            let client = client.clone();
            async move {
                let began = Instant::now();
                let mut txn = begin(&client).await?;
                let found = read_locked(&mut txn, &key("lock-keys", 1)).await?;
                txn.rollback().await?;
                Ok::<_, Unmet>((found, began.elapsed()))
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
        holds("did not wait for the lock", waited > HELD / 2)?;
    }
    Ok(())
}

/// Two transactions wait for each other. One gets a deadlock error and rolls back, and the other commits.
pub async fn deadlock(client: TransactionClient) -> Checked {
    fill(&client, "deadlock", 2).await?;
    let (mut first, mut second) = (begin(&client).await?, begin(&client).await?);
    first.lock_keys([key("deadlock", 0)]).await?;
    second.lock_keys([key("deadlock", 1)]).await?;
    let outcomes = futures::future::join(crossed(first, 1), crossed(second, 0)).await;
    let committed = [outcomes.0?, outcomes.1?];
    equal("transactions that proceeded", 1, committed.iter().filter(|committed| **committed).count())?;
    let written = usize::from(committed[0]);
    reads_as(&client, &key("deadlock", written), Some(value(100))).await?;
    reads_as(&client, &key("deadlock", 1 - written), Some(value(1 - written))).await
}

/// Locks and writes the key that the other transaction holds. Returns false on a deadlock error.
async fn crossed(mut txn: Transaction, other: usize) -> Checked<bool> {
    loop {
        match txn.get_for_update(key("deadlock", other)).await {
            Ok(_) => break,
            Err(error) if is_deadlock(&error) => {
                txn.rollback().await?;
                return Ok(false);
            }
            Err(error) if may_try_again(&error) => {}
            Err(error) => return Err(error.into()),
        }
    }
    txn.put(key("deadlock", other), value(100)).await?;
    txn.commit().await?;
    Ok(true)
}

/// Many transactions add to one key. None is lost.
pub async fn counter(client: TransactionClient) -> Checked {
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
            Checked::Ok(())
        }
    });
    futures::future::try_join_all(callers).await?;
    reads_as(&client, &name, Some((CALLERS * EACH).to_string().into_bytes())).await
}
