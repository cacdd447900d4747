//! The bank workload: workers transfer money between accounts while an auditor checks that the total balance is the
//! same in every snapshot.

use std::sync::Arc;
use std::sync::atomic::{AtomicBool, AtomicU64, Ordering};
use std::time::Duration;

use tikv_client::{Key, KvPair, Transaction, TransactionClient, TransactionOptions, Value};

use crate::check::{CheckError, CheckResult, equal, failed, skipped};
use crate::pessimistic::{self, is_deadlock, is_retryable};
use crate::txn_conflicts::{CommitOutcome, classify_commit, is_lock_timeout, scan_when_unlocked};
use crate::txn_keys::{fill, key, optimistic, scan_prefix};

/// Few accounts, so that transfers conflict frequently.
const ACCOUNTS: usize = 8;
const WORKERS: u64 = 8;
const TRANSFERS_PER_WORKER: u64 = 40;
const OPENING_BALANCE: i64 = 1_000;
const TOTAL: i64 = OPENING_BALANCE * ACCOUNTS as i64;

pub async fn two_phase(client: TransactionClient) -> CheckResult {
    run(client, "bank-two-phase", optimistic()).await
}

pub async fn async_commit(client: TransactionClient) -> CheckResult {
    run(client, "bank-async", optimistic().use_async_commit()).await
}

pub async fn one_phase(client: TransactionClient) -> CheckResult {
    run(client, "bank-one-phase", optimistic().try_one_pc()).await
}

pub async fn pessimistic(client: TransactionClient) -> CheckResult {
    run(client, "bank-pessimistic", pessimistic::options()).await
}

/// Encodes an account: its balance, and the number of transfers that have updated it.
fn encode(balance: i64, updates: u64) -> Value {
    format!("{balance} {updates}").into_bytes()
}

fn decode(value: &[u8]) -> CheckResult<(i64, u64)> {
    let text = String::from_utf8_lossy(value);
    let parts =
        text.split_once(' ').and_then(|(balance, updates)| Some((balance.parse().ok()?, updates.parse().ok()?)));
    parts.ok_or_else(|| CheckError::Failed(format!("an account holds {text:?}")))
}

/// Returns the total balance and the total number of updates.
fn sums(pairs: &[KvPair]) -> CheckResult<(i64, u64)> {
    equal("accounts", ACCOUNTS, pairs.len())?;
    pairs.iter().try_fold((0, 0), |(balances, total_updates), pair| {
        let (balance, updates) = decode(pair.value())?;
        Ok((balances + balance, total_updates + updates))
    })
}

async fn run(client: TransactionClient, key_prefix: &'static str, options: TransactionOptions) -> CheckResult {
    create_accounts(&client, key_prefix).await?;
    // One transfer shows whether the server supports this commit protocol.
    let mut rng = Rng(1);
    if let CommitOutcome::Declined = transfer(&client, key_prefix, &options, &mut rng).await? {
        equal("after the rejection", (TOTAL, 0), sums(&scan_when_unlocked(&client, key_prefix).await?)?)?;
        return skipped("the server rejected this commit protocol; no money was transferred");
    }
    let (moved, declined) = (Arc::new(AtomicU64::new(1)), Arc::new(AtomicU64::new(0)));
    let closed = Arc::new(AtomicBool::new(false));
    let auditor = tokio::spawn(audit(client.clone(), key_prefix, closed.clone()));
    let workers: Vec<_> = (0..WORKERS)
        .map(|worker| {
            let (client, options, moved, declined) = (client.clone(), options.clone(), moved.clone(), declined.clone());
            tokio::spawn(async move {
                let mut rng = Rng(worker + 2);
                let mut done = 0;
                while done < TRANSFERS_PER_WORKER {
                    match transfer(&client, key_prefix, &options, &mut rng).await? {
                        CommitOutcome::Committed => {
                            done += 1;
                            moved.fetch_add(1, Ordering::Relaxed);
                        }
                        // A server may accept one commit and decline the next. The bank continues without that
                        // transfer.
                        CommitOutcome::Declined => {
                            done += 1;
                            declined.fetch_add(1, Ordering::Relaxed);
                        }
                        CommitOutcome::Conflict => {}
                    }
                }
                CheckResult::Ok(())
            })
        })
        .collect();
    let mut outcome = Ok(());
    for worker in workers {
        outcome = outcome.and(join_task(worker).await);
    }
    closed.store(true, Ordering::Relaxed);
    let audits = join_task(auditor).await;
    outcome?;
    let (moved, declined) = (moved.load(Ordering::Relaxed), declined.load(Ordering::Relaxed));
    println!("note {key_prefix}: {moved} transfers, {declined} declined, {} audits", audits?);
    equal("total balance and update count", (TOTAL, 2 * moved), sums(&scan_when_unlocked(&client, key_prefix).await?)?)
}

async fn join_task<T>(task: tokio::task::JoinHandle<CheckResult<T>>) -> CheckResult<T> {
    task.await.unwrap_or_else(|panic| failed(panic.to_string()))
}

async fn create_accounts(client: &TransactionClient, key_prefix: &str) -> CheckResult {
    fill(client, key_prefix, ACCOUNTS).await?;
    let mut txn = client.begin_with_options(optimistic()).await?;
    for i in 0..ACCOUNTS {
        txn.put(key(key_prefix, i), encode(OPENING_BALANCE, 0)).await?;
    }
    txn.commit().await?;
    equal("opening total", (TOTAL, 0), sums(&scan_prefix(client, key_prefix).await?)?)
}

async fn transfer(
    client: &TransactionClient,
    key_prefix: &str,
    options: &TransactionOptions,
    rng: &mut Rng,
) -> CheckResult<CommitOutcome> {
    let from = rng.below(ACCOUNTS as u64);
    let to = (from + 1 + rng.below(ACCOUNTS as u64 - 1)) % ACCOUNTS as u64;
    let amount = rng.below(100) as i64;
    let mut txn = client.begin_with_options(options.clone()).await?;
    for (account, change) in [(from, -amount), (to, amount)] {
        match add(&mut txn, key(key_prefix, account as usize), change, options.is_pessimistic()).await? {
            CommitOutcome::Conflict => {
                txn.rollback().await?;
                return Ok(CommitOutcome::Conflict);
            }
            CommitOutcome::Committed | CommitOutcome::Declined => {}
        }
    }
    let outcome = txn.commit().await;
    let classify_commit = match outcome {
        Err(error) if is_lock_timeout(&error) => CommitOutcome::Conflict,
        outcome => classify_commit(outcome)?,
    };
    if !matches!(classify_commit, CommitOutcome::Committed) {
        // Release the locks, so that other transactions do not wait. After a reported success there is nothing to roll
        // back.
        let _ = txn.rollback().await;
    }
    Ok(classify_commit)
}

/// Adds to an account. A deadlock, or a lock that outlasts this client's wait, counts as a conflict.
async fn add(txn: &mut Transaction, account: Key, change: i64, locks: bool) -> CheckResult<CommitOutcome> {
    let read = if locks { txn.get_for_update(account.clone()).await } else { txn.get(account.clone()).await };
    let stored = match read {
        Ok(stored) => stored.unwrap_or_default(),
        Err(error) if is_lock_timeout(&error) => return Ok(CommitOutcome::Conflict),
        Err(error) if locks && (is_deadlock(&error) || is_retryable(&error)) => return Ok(CommitOutcome::Conflict),
        Err(error) => return Err(error.into()),
    };
    let (balance, updates) = decode(&stored)?;
    txn.put(account, encode(balance + change, updates + 1)).await?;
    Ok(CommitOutcome::Committed)
}

/// Checks the total balance repeatedly until `closed` is set, and returns the number of audits.
async fn audit(client: TransactionClient, key_prefix: &'static str, closed: Arc<AtomicBool>) -> CheckResult<u64> {
    let mut audits = 0;
    while !closed.load(Ordering::Relaxed) {
        let now = client.current_timestamp().await?;
        let mut snapshot = client.snapshot(now, optimistic());
        let scanned = snapshot.scan(key(key_prefix, 0)..key(key_prefix, ACCOUNTS), 100).await;
        match scanned {
            Ok(pairs) => {
                audits += 1;
                equal("total balance in a snapshot", TOTAL, sums(&pairs.collect::<Vec<_>>())?.0)?;
            }
            Err(error) if is_lock_timeout(&error) => {}
            Err(error) => return Err(error.into()),
        }
        tokio::time::sleep(Duration::from_millis(5)).await;
    }
    Ok(audits)
}

/// A splitmix64 generator, which makes each worker's choices deterministic.
pub struct Rng(pub u64);

impl Rng {
    pub fn next(&mut self) -> u64 {
        self.0 = self.0.wrapping_add(0x9e37_79b9_7f4a_7c15);
        let mut mixed = self.0;
        mixed = (mixed ^ (mixed >> 30)).wrapping_mul(0xbf58_476d_1ce4_e5b9);
        mixed = (mixed ^ (mixed >> 27)).wrapping_mul(0x94d0_49bb_1331_11eb);
        mixed ^ (mixed >> 31)
    }

    fn below(&mut self, bound: u64) -> u64 {
        self.next() % bound
    }
}
