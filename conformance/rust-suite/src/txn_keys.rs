//! Helpers that generate, write and read the keys of transactional checks.

use tikv_client::{CheckLevel, Key, KvPair, Transaction, TransactionClient, TransactionOptions, Value};

use crate::check::{CheckResult, equal};

/// Returns the i-th key of a check. Each check uses its own key prefix.
pub fn key(key_prefix: &str, i: usize) -> Key {
    format!("txn/{key_prefix}/{i:06}").into_bytes().into()
}

pub fn value(i: usize) -> Value {
    format!("value of {i}").into_bytes()
}

/// Optimistic options without the drop check, whose panic would hide the failure of a check.
pub fn optimistic() -> TransactionOptions {
    TransactionOptions::new_optimistic().drop_check(CheckLevel::None)
}

pub async fn begin(client: &TransactionClient) -> CheckResult<Transaction> {
    Ok(client.begin_with_options(optimistic()).await?)
}

/// Commits one value in a transaction of its own.
pub async fn set(client: &TransactionClient, key: &Key, value: Value) -> CheckResult {
    let mut txn = begin(client).await?;
    txn.put(key.clone(), value).await?;
    txn.commit().await?;
    Ok(())
}

/// Commits `count` keys in one transaction and returns the pairs in order.
pub async fn fill(client: &TransactionClient, key_prefix: &str, count: usize) -> CheckResult<Vec<KvPair>> {
    let pairs: Vec<_> = (0..count).map(|i| KvPair::new(key(key_prefix, i), value(i))).collect();
    let mut txn = begin(client).await?;
    for pair in &pairs {
        txn.put(pair.key().clone(), pair.value().clone()).await?;
    }
    txn.commit().await?;
    Ok(pairs)
}

/// Checks the value of a key in a new transaction.
pub async fn expect_value(client: &TransactionClient, key: &Key, want: Option<Value>) -> CheckResult {
    let mut txn = begin(client).await?;
    let got = txn.get(key.clone()).await?;
    txn.rollback().await?;
    equal(&format!("get {key:?}"), want, got)
}

/// Scans all keys with `key_prefix` in a new transaction.
pub async fn scan_prefix(client: &TransactionClient, key_prefix: &str) -> CheckResult<Vec<KvPair>> {
    let mut txn = begin(client).await?;
    let pairs = txn.scan(key(key_prefix, 0)..key(key_prefix, 999_999), 100_000).await?.collect();
    txn.rollback().await?;
    Ok(pairs)
}
