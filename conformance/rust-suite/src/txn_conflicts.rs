//! Conflicting transactions, and the protocols that a server may decline.

use std::time::Duration;

use tikv_client::{Error, KvPair, Timestamp, TimestampExt, TransactionClient, TransactionOptions};

use crate::check::{CheckResult, ensure, equal, failed, skipped};
use crate::txn_keys::{begin, expect_value, fill, key, optimistic, scan_prefix, set, value};

/// Whether a write conflict is somewhere in an error, which this client wraps according to the number of its requests.
pub fn is_conflict(error: &Error) -> bool {
    match error {
        Error::KeyError(error) => error.conflict.is_some(),
        Error::ExtractedErrors(errors) | Error::MultipleKeyErrors(errors) => errors.iter().any(is_conflict),
        _ => false,
    }
}

/// Whether the client timed out on a lock, which a later attempt may find gone.
///
/// A lock of an async commit can be seen before its prewrite has succeeded. If the prewrite then fails, there is no
/// trace of the transaction. The client would retry, but does not recognize that response among several errors.
pub fn is_lock_timeout(error: &Error) -> bool {
    match error {
        Error::ResolveLockError(_) | Error::TxnNotFound(_) => true,
        Error::KeyError(error) => error.txn_not_found.is_some(),
        Error::ExtractedErrors(errors) | Error::MultipleKeyErrors(errors) => errors.iter().any(is_lock_timeout),
        _ => false,
    }
}

fn already_exists(error: &Error) -> bool {
    match error {
        Error::KeyError(error) => error.already_exist.is_some(),
        Error::DuplicateKeyInsertion => true,
        Error::ExtractedErrors(errors) | Error::MultipleKeyErrors(errors) => errors.iter().any(already_exists),
        _ => false,
    }
}

pub async fn insert_if_absent(client: TransactionClient) -> CheckResult {
    let mut txn = begin(&client).await?;
    txn.insert(key("insert", 1), value(1)).await?;
    txn.commit().await?;
    let mut txn = begin(&client).await?;
    txn.insert(key("insert", 1), value(2)).await?;
    match txn.commit().await {
        Err(error) if already_exists(&error) => {}
        other => return failed(format!("a second insertion: want already exists, got {other:?}")),
    }
    txn.rollback().await?;
    expect_value(&client, &key("insert", 1), Some(value(1))).await
}

pub async fn write_conflict(client: TransactionClient) -> CheckResult {
    set(&client, &key("conflict", 1), value(0)).await?;
    let (mut first, mut second) = (begin(&client).await?, begin(&client).await?);
    for (txn, i) in [(&mut first, 1), (&mut second, 2)] {
        equal("both read", Some(value(0)), txn.get(key("conflict", 1)).await?)?;
        txn.put(key("conflict", 1), value(i)).await?;
    }
    first.commit().await?;
    match second.commit().await {
        Err(error) if is_conflict(&error) => {}
        other => return failed(format!("the second commit: want a conflict, got {other:?}")),
    }
    second.rollback().await?;
    expect_value(&client, &key("conflict", 1), Some(value(1))).await?;
    let mut again = begin(&client).await?;
    again.put(key("conflict", 1), value(3)).await?;
    again.commit().await?;
    expect_value(&client, &key("conflict", 1), Some(value(3))).await
}

/// The outcome of a commit that requested a protocol which the server may decline.
pub enum CommitOutcome {
    Committed,
    Declined,
    Conflict,
}

/// Classifies the result of a commit. This client cannot fall back to 2PC: a rejected 1PC is reported as a distinct
/// error, and a rejected async commit is "committed" at timestamp zero, which no server accepts. Both leave ordinary
/// locks.
pub fn classify_commit(outcome: Result<Option<Timestamp>, Error>) -> CheckResult<CommitOutcome> {
    match outcome {
        Ok(Some(at)) if at.version() == 0 => Ok(CommitOutcome::Declined),
        Ok(_) => Ok(CommitOutcome::Committed),
        Err(Error::OnePcFailure) => Ok(CommitOutcome::Declined),
        Err(error) if is_conflict(&error) => Ok(CommitOutcome::Conflict),
        Err(error) => Err(error.into()),
    }
}

pub async fn async_commit(client: TransactionClient) -> CheckResult {
    committed_or_declined(client, "async", optimistic().use_async_commit(), "async commit").await
}

pub async fn one_phase(client: TransactionClient) -> CheckResult {
    committed_or_declined(client.clone(), "one-phase", optimistic().try_one_pc(), "one-phase commit").await?;
    let both = optimistic().use_async_commit().try_one_pc();
    committed_or_declined(client, "both", both, "one-phase commit").await
}

async fn committed_or_declined(
    client: TransactionClient,
    key_prefix: &str,
    options: TransactionOptions,
    protocol: &str,
) -> CheckResult {
    let old = fill(&client, key_prefix, 3).await?;
    let mut txn = client.begin_with_options(options).await?;
    let start = txn.start_timestamp().version();
    let new: Vec<_> = (0..3).map(|i| KvPair::new(key(key_prefix, i), value(100 + i))).collect();
    for pair in &new {
        txn.put(pair.key().clone(), pair.value().clone()).await?;
    }
    let outcome = txn.commit().await;
    let at = outcome.as_ref().ok().and_then(|at| at.as_ref().map(|at| at.version()));
    match classify_commit(outcome)? {
        CommitOutcome::Committed => {
            ensure("committed before it began", at.is_some_and(|at| at > start))?;
            equal("after the commit", new, scan_prefix(&client, key_prefix).await?)
        }
        CommitOutcome::Declined => {
            // A rejected 1PC can still be rolled back. A rejected async commit was reported as successful, so its locks
            // are left to expire.
            let _ = txn.rollback().await;
            drop(txn);
            equal("after the rejection", old, scan_when_unlocked(&client, key_prefix).await?)?;
            skipped(format!("the server rejected {protocol}; the remaining locks were rolled back"))
        }
        CommitOutcome::Conflict => failed("unexpected conflict"),
    }
}

/// Retries a scan until the locks of dead transactions have expired, because this client waits only 1.5 s for a live
/// lock.
pub async fn scan_when_unlocked(client: &TransactionClient, key_prefix: &str) -> CheckResult<Vec<KvPair>> {
    /// Enough attempts to outlast the client's lock TTL of three seconds.
    const MAX_ATTEMPTS: u32 = 20;
    for _ in 0..MAX_ATTEMPTS {
        let mut txn = begin(client).await?;
        let scanned = txn.scan(key(key_prefix, 0)..key(key_prefix, 999_999), 100_000).await;
        let pairs = match scanned {
            Ok(pairs) => Some(pairs.collect()),
            Err(error) if is_lock_timeout(&error) => None,
            Err(error) => return Err(error.into()),
        };
        txn.rollback().await?;
        if let Some(pairs) = pairs {
            return Ok(pairs);
        }
        tokio::time::sleep(Duration::from_millis(200)).await;
    }
    failed(format!("the locks of {key_prefix} remain after their TTL"))
}
