//! Checks the resolution of locks left by a client that crashes between prewrite and commit.

use std::time::Duration;

use futures::poll;
use tikv_client::transaction::ResolveLocksOptions;
use tikv_client::{Error, KvPair, ProtoLockInfo, TransactionClient, TransactionOptions};

use crate::check::{CheckResult, ensure, equal, failed, skipped};
use crate::txn_conflicts::scan_when_unlocked;
use crate::txn_keys::{begin, fill, key, optimistic, scan_prefix, set, value};

/// Leaves `count` keys with `key_prefix` prewritten and returns their locks.
///
/// The prewrite runs in separate tasks that outlive the dropped commit future, which leaves the same state as a killed
/// process.
async fn abandon(
    client: &TransactionClient,
    key_prefix: &str,
    count: usize,
    options: TransactionOptions,
) -> CheckResult<Vec<ProtoLockInfo>> {
    const MAX_ATTEMPTS: u32 = 100;
    let mut txn = client.begin_with_options(options).await?;
    for i in 0..count {
        txn.put(key(key_prefix, i), value(100 + i)).await?;
    }
    {
        // With the region in the cache, the first poll reaches the point at which the requests are in flight.
        let commit = txn.commit();
        tokio::pin!(commit);
        ensure("the commit finished immediately", poll!(&mut commit).is_pending())?;
    }
    drop(txn);
    for _ in 0..MAX_ATTEMPTS {
        let now = client.current_timestamp().await?;
        match client.scan_locks(&now, key(key_prefix, 0)..key(key_prefix, 999_999), 10_000).await {
            Ok(locks) if locks.len() == count => return Ok(locks),
            // A lock of an async commit blocks the lock scan until it is written.
            Ok(_) | Err(Error::MultipleKeyErrors(_)) => {}
            Err(error) => return Err(error.into()),
        }
        tokio::time::sleep(Duration::from_millis(50)).await;
    }
    failed(format!("{key_prefix}: {count} keys were never locked"))
}

async fn locks_of(client: &TransactionClient, key_prefix: &str) -> CheckResult<Vec<ProtoLockInfo>> {
    let now = client.current_timestamp().await?;
    Ok(client.scan_locks(&now, key(key_prefix, 0)..key(key_prefix, 999_999), 10_000).await?)
}

/// Checks that the keys with `key_prefix` can be written again.
async fn expect_writable(client: &TransactionClient, key_prefix: &str) -> CheckResult {
    set(client, &key(key_prefix, 0), value(7)).await?;
    equal("written again", value(7), scan_prefix(client, key_prefix).await?[0].value().clone())
}

pub async fn before_commit(client: TransactionClient) -> CheckResult {
    let old = fill(&client, "dead", 3).await?;
    abandon(&client, "dead", 3, optimistic()).await?;
    equal("after the client crash", old, scan_when_unlocked(&client, "dead").await?)?;
    equal("locks left", 0, locks_of(&client, "dead").await?.len())?;
    expect_writable(&client, "dead").await
}

pub async fn many_locks(client: TransactionClient) -> CheckResult {
    let old = fill(&client, "dead-many", 1_000).await?;
    abandon(&client, "dead-many", 1_000, optimistic()).await?;
    ensure("a scan over 1,000 dead locks", old == scan_when_unlocked(&client, "dead-many").await?)?;
    equal("locks left", 0, locks_of(&client, "dead-many").await?.len())
}

/// With every key prewritten the transaction counts as committed, even without a commit request. Readers of this client
/// do not check the secondaries of such a lock; cleaning up does.
pub async fn async_commit(client: TransactionClient) -> CheckResult {
    let old = fill(&client, "dead-async", 4).await?;
    let locks = abandon(&client, "dead-async", 4, optimistic().use_async_commit()).await?;
    let accepted = locks.iter().all(|lock| lock.use_async_commit);
    clean_up(&client, "dead-async").await?;
    let got = scan_prefix(&client, "dead-async").await?;
    if accepted {
        let new: Vec<_> = (0..4).map(|i| KvPair::new(key("dead-async", i), value(100 + i))).collect();
        return equal("after the client crash", new, got);
    }
    equal("after the client crash", old, got)?;
    skipped("the server rejected async commit; the ordinary locks were rolled back")
}

/// `cleanup_locks` asks the store to roll back an async commit without secondaries, although it counts as committed.
pub async fn async_commit_of_one_key(client: TransactionClient) -> CheckResult {
    fill(&client, "dead-single", 1).await?;
    let locks = abandon(&client, "dead-single", 1, optimistic().use_async_commit()).await?;
    if !locks[0].use_async_commit {
        return skipped("the server rejected async commit");
    }
    // The first attempt fails, unless the store has already resolved the lock by itself.
    if clean_up(&client, "dead-single").await.is_err() {
        clean_up(&client, "dead-single").await?;
    }
    let new = vec![KvPair::new(key("dead-single", 0), value(100))];
    equal("after the cleanup", new, scan_prefix(&client, "dead-single").await?)
}

/// Lock cleanup, which precedes GC, does not wait for the TTL of a lock to expire.
pub async fn cleaned_up(client: TransactionClient) -> CheckResult {
    let old = fill(&client, "clean-a", 300).await?;
    abandon(&client, "clean-a", 300, optimistic()).await?;
    // A lock newer than the timestamp must be left alone.
    let earlier = begin(&client).await?.start_timestamp();
    abandon(&client, "clean-b", 1, optimistic()).await?;
    let range = key("clean-a", 0)..key("clean-b", 999_999);
    client.cleanup_locks(range, &earlier, ResolveLocksOptions::default()).await?;
    equal("old locks", 0, locks_of(&client, "clean-a").await?.len())?;
    equal("younger locks", 1, locks_of(&client, "clean-b").await?.len())?;
    ensure("300 keys as before", old == scan_prefix(&client, "clean-a").await?)?;
    clean_up(&client, "clean-b").await
}

async fn clean_up(client: &TransactionClient, key_prefix: &str) -> CheckResult {
    let now = client.current_timestamp().await?;
    client.cleanup_locks(key(key_prefix, 0)..key(key_prefix, 999_999), &now, ResolveLocksOptions::default()).await?;
    equal("locks left", 0, locks_of(client, key_prefix).await?.len())
}
