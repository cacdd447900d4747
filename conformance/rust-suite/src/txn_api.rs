//! Transactions as an application sees them.

use std::process::ExitCode;

use tikv_client::{KvPair, TimestampExt, TransactionClient};

use crate::check::{CheckResult, Runner, ensure, equal};
use crate::txn_keys::{begin, expect_value, fill, key, optimistic, scan_prefix, set, value};
use crate::{bank, config_in, dead_clients, pessimistic, txn_conflicts};

pub async fn run(pd: &str, keyspace: Option<&str>) -> ExitCode {
    let mut runner = Runner::default();
    let client = match TransactionClient::new_with_config(vec![pd], config_in(keyspace)).await {
        Ok(client) => client,
        Err(error) => {
            runner.run("connect", async move { Err(error.into()) }).await;
            return runner.exit_code();
        }
    };
    runner.run("connect", async { Ok(()) }).await;
    macro_rules! checks {
        ($($name:literal => $body:path,)*) => { $(runner.run($name, $body(client.clone())).await;)* };
    }
    checks! {
        "timestamps-grow" => timestamps_grow,
        "put-get" => put_get,
        "missing-key" => missing_key,
        "read-own-writes" => read_own_writes,
        "batch-get" => batch_get,
        "batch-mutate" => batch_mutate,
        "delete" => delete,
        "rollback" => rollback,
        "value-sizes" => value_sizes,
        "binary-keys" => binary_keys,
        "scan" => scan,
        "scan-merges-own-writes" => scan_own_writes,
        "reverse-scan" => reverse_scan,
        "large-transaction" => large_transaction,
        "snapshot-at-old-timestamp" => old_snapshot,
        "insert-if-absent" => txn_conflicts::insert_if_absent,
        "write-conflict-and-retry" => txn_conflicts::write_conflict,
        "async-commit" => txn_conflicts::async_commit,
        "one-phase-commit" => txn_conflicts::one_phase,
        "pessimistic-reads" => pessimistic::locked_reads,
        "pessimistic-lock-keys" => pessimistic::locked_keys,
        "pessimistic-deadlock-has-one-victim" => pessimistic::deadlock,
        "pessimistic-no-lost-update" => pessimistic::counter,
        "dead-before-commit-is-rolled-back" => dead_clients::before_commit,
        "dead-with-many-locks-scan" => dead_clients::many_locks,
        "dead-async-commit-is-committed" => dead_clients::async_commit,
        "cleanup-keeps-async-commit" => dead_clients::async_commit_of_one_key,
        "locks-are-cleaned-up" => dead_clients::cleaned_up,
        "bank-two-phase" => bank::two_phase,
        "bank-async-commit" => bank::async_commit,
        "bank-one-phase" => bank::one_phase,
        "bank-pessimistic" => bank::pessimistic,
        "unsafe-destroy-range" => unsafe_destroy_range,
        // The last one: from here on nothing older than the safe point may be read.
        "gc" => gc,
    }
    runner.exit_code()
}

async fn timestamps_grow(client: TransactionClient) -> CheckResult {
    let mut last = 0;
    for _ in 0..100 {
        let many = futures::future::try_join_all((0..20).map(|_| client.current_timestamp())).await?;
        let mut versions: Vec<_> = many.iter().map(|timestamp| timestamp.version()).collect();
        versions.sort_unstable();
        versions.dedup();
        equal("different timestamps", 20, versions.len())?;
        ensure("a timestamp went back", versions[0] > last)?;
        last = versions[19];
    }
    Ok(())
}

async fn put_get(client: TransactionClient) -> CheckResult {
    set(&client, &key("put", 1), value(1)).await?;
    expect_value(&client, &key("put", 1), Some(value(1))).await
}

async fn missing_key(client: TransactionClient) -> CheckResult {
    expect_value(&client, &key("missing", 1), None).await?;
    let mut txn = begin(&client).await?;
    let exists = txn.key_exists(key("missing", 1)).await?;
    txn.rollback().await?;
    ensure("a missing key exists", !exists)
}

async fn read_own_writes(client: TransactionClient) -> CheckResult {
    let pairs = fill(&client, "own", 3).await?;
    let mut txn = begin(&client).await?;
    txn.put(key("own", 0), value(10)).await?;
    txn.delete(key("own", 1)).await?;
    equal("own write", Some(value(10)), txn.get(key("own", 0)).await?)?;
    equal("own delete", None, txn.get(key("own", 1)).await?)?;
    equal("untouched", Some(value(2)), txn.get(key("own", 2)).await?)?;
    txn.rollback().await?;
    equal("after the rollback", pairs, scan_prefix(&client, "own").await?)
}

async fn batch_get(client: TransactionClient) -> CheckResult {
    let pairs = fill(&client, "batch", 500).await?;
    let mut keys = vec![key("batch", 900)];
    keys.extend(pairs.iter().map(|pair| pair.key().clone()));
    let mut txn = begin(&client).await?;
    let mut got: Vec<_> = txn.batch_get(keys).await?.collect();
    txn.rollback().await?;
    // The client splits a batch into requests and does not guarantee their order. Missing keys are omitted.
    got.sort_by(|a, b| a.key().cmp(b.key()));
    equal("batch get", pairs, got)
}

async fn batch_mutate(client: TransactionClient) -> CheckResult {
    use tikv_client::transaction::Mutation::{Delete, Put};
    fill(&client, "mutate", 2).await?;
    let mut txn = begin(&client).await?;
    txn.batch_mutate([Delete(key("mutate", 0)), Put(key("mutate", 2), value(2))]).await?;
    txn.commit().await?;
    let want = [1, 2].map(|i| KvPair::new(key("mutate", i), value(i))).to_vec();
    equal("left", want, scan_prefix(&client, "mutate").await?)
}

async fn delete(client: TransactionClient) -> CheckResult {
    fill(&client, "delete", 2).await?;
    let mut txn = begin(&client).await?;
    txn.delete(key("delete", 0)).await?;
    // Deleting a missing key is not an error.
    txn.delete(key("delete", 9)).await?;
    txn.commit().await?;
    expect_value(&client, &key("delete", 0), None).await?;
    expect_value(&client, &key("delete", 1), Some(value(1))).await
}

async fn rollback(client: TransactionClient) -> CheckResult {
    let mut txn = begin(&client).await?;
    txn.put(key("rollback", 1), value(1)).await?;
    txn.rollback().await?;
    ensure("commit after a rollback", txn.commit().await.is_err())?;
    expect_value(&client, &key("rollback", 1), None).await
}

async fn value_sizes(client: TransactionClient) -> CheckResult {
    // Around the boundary of 255 bytes, where values move to the default column family, and up to the Raft entry size
    // limit.
    for (i, size) in [1, 254, 255, 256, 4096, 1 << 16, 1 << 20, 4 << 20].into_iter().enumerate() {
        let big = vec![b'a' + i as u8; size];
        set(&client, &key("sizes", i), big.clone()).await?;
        expect_value(&client, &key("sizes", i), Some(big)).await?;
    }
    Ok(())
}

async fn binary_keys(client: TransactionClient) -> CheckResult {
    let mut keys: Vec<Vec<u8>> =
        [&[0][..], &[0, 0], &[0, 0xff], &[0x80], &[0xff], &[0xff, 0], &[0xff, 0xff]].map(Vec::from).to_vec();
    keys.extend((7..=17).map(|length| vec![0xf7; length]));
    for (i, key) in keys.iter().enumerate() {
        set(&client, &key.clone().into(), value(i)).await?;
    }
    for (i, key) in keys.iter().enumerate() {
        expect_value(&client, &key.clone().into(), Some(value(i))).await?;
    }
    let mut txn = begin(&client).await?;
    for key in keys {
        txn.delete(key).await?;
    }
    txn.commit().await?;
    Ok(())
}

async fn scan(client: TransactionClient) -> CheckResult {
    let pairs = fill(&client, "scan", 1_200).await?;
    let mut txn = begin(&client).await?;
    let got: Vec<_> = txn.scan(key("scan", 10)..key("scan", 1_100), 2_000).await?.collect();
    equal("scan", pairs[10..1_100].to_vec(), got)?;
    let got: Vec<_> = txn.scan(key("scan", 0)..key("scan", 1_100), 7).await?.collect();
    equal("limit 7", pairs[..7].to_vec(), got)?;
    let got: Vec<_> = txn.scan_keys(key("scan", 5)..=key("scan", 6), 10).await?.collect();
    equal("keys", vec![key("scan", 5), key("scan", 6)], got)?;
    Ok(txn.rollback().await?)
}

async fn scan_own_writes(client: TransactionClient) -> CheckResult {
    fill(&client, "merge", 5).await?;
    let mut txn = begin(&client).await?;
    txn.put(key("merge", 1), value(11)).await?;
    txn.delete(key("merge", 2)).await?;
    txn.put(key("merge", 7), value(7)).await?;
    let want = [(0, 0), (1, 11), (3, 3), (4, 4), (7, 7)].map(|(i, v)| KvPair::new(key("merge", i), value(v)));
    let got: Vec<_> = txn.scan(key("merge", 0)..key("merge", 9), 100).await?.collect();
    equal("before the commit", want.to_vec(), got)?;
    txn.commit().await?;
    equal("after the commit", want.to_vec(), scan_prefix(&client, "merge").await?)
}

async fn reverse_scan(client: TransactionClient) -> CheckResult {
    let mut pairs = fill(&client, "reverse", 300).await?;
    pairs.reverse();
    let mut txn = begin(&client).await?;
    let got: Vec<_> = txn.scan_reverse(key("reverse", 10)..key("reverse", 290), 1_000).await?.collect();
    equal("reverse scan", pairs[10..290].to_vec(), got)?;
    let got: Vec<_> = txn.scan_keys_reverse(key("reverse", 10)..key("reverse", 290), 2).await?.collect();
    equal("limit 2", vec![key("reverse", 289), key("reverse", 288)], got)?;
    Ok(txn.rollback().await?)
}

/// Many prewrite and commit batches, which end at 16 KiB.
async fn large_transaction(client: TransactionClient) -> CheckResult {
    let pairs = fill(&client, "large", 5_000).await?;
    ensure("5,000 keys read back as committed", pairs == scan_prefix(&client, "large").await?)
}

async fn old_snapshot(client: TransactionClient) -> CheckResult {
    let name = key("snapshot", 1);
    let mut before = Vec::new();
    for i in 0..5 {
        before.push(client.current_timestamp().await?);
        set(&client, &name, value(i)).await?;
    }
    for (i, timestamp) in before.into_iter().enumerate() {
        let mut snapshot = client.snapshot(timestamp, optimistic());
        let want = i.checked_sub(1).map(value);
        equal(&format!("before write {i}"), want.clone(), snapshot.get(name.clone()).await?)?;
        let scanned: Vec<_> =
            snapshot.scan(key("snapshot", 0)..key("snapshot", 9), 10).await?.map(KvPair::into_value).collect();
        equal(&format!("scan before write {i}"), want.into_iter().collect(), scanned)?;
    }
    Ok(())
}

async fn unsafe_destroy_range(client: TransactionClient) -> CheckResult {
    let pairs = fill(&client, "destroy", 20).await?;
    client.unsafe_destroy_range(key("destroy", 5)..key("destroy", 15)).await?;
    equal("left", [&pairs[..5], &pairs[15..]].concat(), scan_prefix(&client, "destroy").await?)
}

/// The client resolves every older lock and moves the safe point, which never goes back.
async fn gc(client: TransactionClient) -> CheckResult {
    let pairs = fill(&client, "gc", 20).await?;
    let earlier = client.current_timestamp().await?;
    set(&client, &key("gc", 0), value(100)).await?;
    let safe_point = client.current_timestamp().await?;
    ensure("the safe point was not accepted", client.gc(safe_point).await?)?;
    ensure("the safe point went back", !client.gc(earlier).await?)?;
    let mut want = pairs;
    want[0].set_value(value(100));
    equal("after the collection", want, scan_prefix(&client, "gc").await?)
}
