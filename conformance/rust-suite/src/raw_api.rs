//! The raw API as an application sees it.

use std::process::ExitCode;
use std::time::Duration;

use futures::future::try_join_all;
use tikv_client::{ColumnFamily, Key, KvPair, RawClient, Value};

use crate::check::{CheckResult, Runner, ensure, equal, failed};
use crate::raw_keys::{MANY_KEYS, fill, key, value};
use crate::{config_in, raw_scans};

/// `storage.max-key-size`, the maximum length of a raw key.
const MAX_KEY_BYTES: usize = 8192;
/// Length of the API V2 key prefix: the mode byte and the keyspace ID.
const PREFIX_BYTES: usize = 4;

pub async fn run(pd: &str, keyspace: Option<&str>) -> ExitCode {
    let mut runner = Runner::default();
    let client = match RawClient::new_with_config(vec![pd], config_in(keyspace)).await {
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
        "put-get" => put_get,
        "missing-key" => missing_key,
        "overwrite" => overwrite,
        "delete" => delete,
        "binary-keys" => binary_keys,
        "big-values" => big_values,
        "empty-value" => empty_value,
        "batch-put-get" => batch_put_get,
        "large-batches" => large_batches,
        "batch-delete" => batch_delete,
        "scan" => raw_scans::scan,
        "scan-key-only" => raw_scans::scan_key_only,
        "reverse-scan" => raw_scans::reverse_scan,
        "batch-scan" => raw_scans::batch_scan,
        "scanned-contents" => raw_scans::scanned_contents,
        "delete-range" => raw_scans::delete_range,
        "compare-and-swap" => compare_and_swap,
        "compare-and-swap-contended" => compare_and_swap_contended,
        "many-callers" => many_callers,
    }
    if keyspace.is_some() {
        runner.run("longest-key", longest_key(client.clone(), MAX_KEY_BYTES - PREFIX_BYTES)).await;
        checks! {
            "column-family-is-rejected" => column_family_is_rejected,
            "ttl" => ttl,
        }
    } else {
        runner.run("longest-key", longest_key(client.clone(), MAX_KEY_BYTES)).await;
        checks! {
            "column-family" => column_family,
            "ttl-is-rejected" => ttl_is_rejected,
        }
    }
    runner.exit_code()
}

async fn expect_value(client: &RawClient, key: &Key, want: Option<Value>) -> CheckResult {
    equal(&format!("get {key:?}"), want, client.get(key.clone()).await?)
}

async fn put_get(client: RawClient) -> CheckResult {
    client.put(key("put", 1), value(1)).await?;
    expect_value(&client, &key("put", 1), Some(value(1))).await
}

async fn missing_key(client: RawClient) -> CheckResult {
    expect_value(&client, &key("missing", 1), None).await
}

async fn overwrite(client: RawClient) -> CheckResult {
    for i in 0..3 {
        client.put(key("overwrite", 1), value(i)).await?;
        expect_value(&client, &key("overwrite", 1), Some(value(i))).await?;
    }
    Ok(())
}

async fn delete(client: RawClient) -> CheckResult {
    client.put(key("delete", 1), value(1)).await?;
    client.delete(key("delete", 1)).await?;
    expect_value(&client, &key("delete", 1), None).await?;
    // Deleting a missing key is not an error.
    Ok(client.delete(key("delete", 1)).await?)
}

async fn binary_keys(client: RawClient) -> CheckResult {
    let mut keys: Vec<Vec<u8>> =
        [&[0][..], &[0, 0], &[0, 0xff], &[0x7a], &[0x80], &[0xff], &[0xff, 0], &[0xff, 0xff, 0xff]]
            .map(Vec::from)
            .to_vec();
    keys.extend((7..=17).map(|length| vec![0xf7; length]));
    for (i, key) in keys.iter().enumerate() {
        client.put(key.clone(), value(i)).await?;
    }
    for (i, key) in keys.iter().enumerate() {
        expect_value(&client, &key.clone().into(), Some(value(i))).await?;
    }
    Ok(client.batch_delete(keys).await?)
}

async fn big_values(client: RawClient) -> CheckResult {
    for (i, size) in [255, 256, 4096, 1 << 16, 1 << 20, 4 << 20].into_iter().enumerate() {
        let big = vec![b'a' + i as u8; size];
        client.put(key("big", i), big.clone()).await?;
        expect_value(&client, &key("big", i), Some(big)).await?;
    }
    Ok(client.delete_range(key("big", 0)..key("big", 10)).await?)
}

async fn empty_value(client: RawClient) -> CheckResult {
    client.put(key("empty", 1), Vec::new()).await?;
    expect_value(&client, &key("empty", 1), Some(Vec::new())).await?;
    let pairs = client.scan(key("empty", 0)..key("empty", 9), 1).await?;
    equal("scan", vec![KvPair::new(key("empty", 1), Vec::new())], pairs)
}

async fn longest_key(client: RawClient, max_bytes: usize) -> CheckResult {
    let mut longest = b"raw/long/".to_vec();
    longest.resize(max_bytes, b'k');
    client.put(longest.clone(), value(1)).await?;
    expect_value(&client, &longest.clone().into(), Some(value(1))).await?;
    longest.push(b'k');
    ensure("a key that is too long was accepted", client.put(longest, value(1)).await.is_err())
}

async fn batch_put_get(client: RawClient) -> CheckResult {
    let pairs = fill(&client, "batch", MANY_KEYS).await?;
    let mut keys = vec![key("batch", MANY_KEYS + 1)];
    keys.extend(pairs.iter().map(|pair| pair.key().clone()));
    let mut got = client.batch_get(keys).await?;
    // The client splits a batch into requests and does not guarantee their order. Missing keys are omitted.
    got.sort_by(|a, b| a.key().cmp(b.key()));
    equal("batch get", pairs, got)
}

async fn large_batches(client: RawClient) -> CheckResult {
    let pairs: Vec<_> = (0..8_000).map(|i| KvPair::new(key("large", i), vec![b'a' + (i % 26) as u8; 1024])).collect();
    client.batch_put(pairs.clone()).await?;
    let mut got = Vec::new();
    // A response must stay below the client's own limit on a message.
    for part in pairs.chunks(2_000) {
        got.extend(client.batch_get(part.iter().map(|pair| pair.key().clone())).await?);
    }
    got.sort_by(|a, b| a.key().cmp(b.key()));
    ensure("8,000 values of 1 KiB read back as written", got == pairs)?;
    client.batch_delete(pairs.iter().map(|pair| pair.key().clone())).await?;
    equal("left", Vec::new(), client.batch_scan(vec![key("large", 0)..key("large", 9_999)], 10).await?)
}

async fn batch_delete(client: RawClient) -> CheckResult {
    let pairs = fill(&client, "batch-delete", MANY_KEYS).await?;
    client.batch_delete(pairs[1..].iter().map(|pair| pair.key().clone())).await?;
    let left = client.batch_scan(vec![key("batch-delete", 0)..key("batch-delete", MANY_KEYS)], 10).await?;
    equal("left", pairs[..1].to_vec(), left)
}

async fn column_family(client: RawClient) -> CheckResult {
    let in_write = client.with_cf(ColumnFamily::Write);
    client.put(key("cf", 1), value(1)).await?;
    in_write.put(key("cf", 1), value(2)).await?;
    expect_value(&client, &key("cf", 1), Some(value(1))).await?;
    expect_value(&in_write, &key("cf", 1), Some(value(2))).await?;
    Ok(in_write.delete(key("cf", 1)).await?)
}

async fn column_family_is_rejected(client: RawClient) -> CheckResult {
    let in_default = client.with_cf(ColumnFamily::Default);
    ensure("a put that names a column family was accepted", in_default.put(key("cf", 1), value(1)).await.is_err())?;
    expect_value(&client, &key("cf", 1), None).await
}

async fn ttl(client: RawClient) -> CheckResult {
    const LONG_SECONDS: u64 = 1000;
    let name = key("ttl", 1);
    client.put_with_ttl(name.clone(), value(1), LONG_SECONDS).await?;
    let left = client.get_key_ttl_secs(name.clone()).await?;
    ensure("a TTL is not what was put", left.is_some_and(|left| left <= LONG_SECONDS && left > LONG_SECONDS / 2))?;
    // Without a TTL the value stays forever.
    client.put(name.clone(), value(2)).await?;
    equal("no TTL", Some(0), client.get_key_ttl_secs(name.clone()).await?)?;
    client.put_with_ttl(name.clone(), value(3), 1).await?;
    while client.get(name.clone()).await?.is_some() {
        tokio::time::sleep(Duration::from_millis(50)).await;
    }
    equal("the TTL of what has expired", None, client.get_key_ttl_secs(name).await?)
}

async fn ttl_is_rejected(client: RawClient) -> CheckResult {
    if client.put_with_ttl(key("ttl", 1), value(1), 100).await.is_ok() {
        return failed("API V1 without ttl accepted a value that should expire");
    }
    expect_value(&client, &key("ttl", 1), None).await
}

async fn compare_and_swap(client: RawClient) -> CheckResult {
    let atomic = client.with_atomic_for_cas();
    let name = key("cas", 1);
    let text = |text: &str| Some(Value::from(text));
    for (previous, next, want) in [
        (text("a"), "b", (None, false)),
        (None, "a", (None, true)),
        (None, "b", (text("a"), false)),
        (text("x"), "b", (text("a"), false)),
        (text("a"), "b", (text("a"), true)),
    ] {
        let got = atomic.compare_and_swap(name.clone(), previous.clone(), next.to_owned()).await?;
        equal(&format!("swap {previous:?} for {next}"), want, got)?;
    }
    expect_value(&client, &name, text("b")).await?;
    Ok(atomic.delete(name).await?)
}

/// Callers race to increment one number. Each increment must succeed exactly once.
async fn compare_and_swap_contended(client: RawClient) -> CheckResult {
    const CALLERS: usize = 16;
    const STEPS: usize = 20;
    let atomic = client.with_atomic_for_cas();
    let name = key("cas-contended", 1);
    atomic.put(name.clone(), "0").await?;
    let callers = (0..CALLERS).map(|_| {
        let (atomic, name) = (atomic.clone(), name.clone());
        async move {
            let mut wins = Vec::new();
            for step in 0..STEPS {
                let previous = Value::from(step.to_string());
                let (_, swapped) = atomic.compare_and_swap(name.clone(), previous, (step + 1).to_string()).await?;
                if swapped {
                    wins.push(step);
                }
            }
            CheckResult::Ok(wins)
        }
    });
    let mut wins = try_join_all(callers).await?.concat();
    wins.sort_unstable();
    equal("steps won", (0..STEPS).collect::<Vec<_>>(), wins)?;
    expect_value(&client, &name, Some(STEPS.to_string().into_bytes())).await
}

async fn many_callers(client: RawClient) -> CheckResult {
    const CALLERS: usize = 64;
    const EACH: usize = 50;
    let callers = (0..CALLERS).map(|caller| {
        let client = client.clone();
        tokio::spawn(async move {
            for i in caller * EACH..(caller + 1) * EACH {
                client.put(key("callers", i), value(i)).await?;
                expect_value(&client, &key("callers", i), Some(value(i))).await?;
            }
            CheckResult::Ok(())
        })
    });
    for outcome in try_join_all(callers).await.map_err(|panic| crate::check::CheckError::Failed(panic.to_string()))? {
        outcome?;
    }
    let count = CALLERS * EACH;
    let keys = client.scan_keys(key("callers", 0)..key("callers", count), count as u32).await?;
    equal("keys", (0..count).map(|i| key("callers", i)).collect::<Vec<_>>(), keys)
}
