//! Helpers that generate and write the keys of raw checks.

use tikv_client::{Key, KvPair, RawClient, Value};

use crate::check::CheckResult;

/// More than one of the client's batches, which end at 16 KiB.
pub const MANY_KEYS: usize = 1200;

/// Returns the i-th key of a check. Each check uses its own key prefix.
pub fn key(key_prefix: &str, i: usize) -> Key {
    format!("raw/{key_prefix}/{i:06}").into_bytes().into()
}

pub fn value(i: usize) -> Value {
    format!("value of {i}").into_bytes()
}

/// Writes `count` keys and returns the pairs in order.
pub async fn fill(client: &RawClient, key_prefix: &str, count: usize) -> CheckResult<Vec<KvPair>> {
    let pairs: Vec<_> = (0..count).map(|i| KvPair::new(key(key_prefix, i), value(i))).collect();
    client.batch_put(pairs.clone()).await?;
    Ok(pairs)
}
