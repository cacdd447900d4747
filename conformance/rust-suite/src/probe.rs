//! Reads and writes one key, and prints `allowed OPERATION` or `denied OPERATION: error` for each.

use std::process::ExitCode;

use tikv_client::{CheckLevel, RawClient, TransactionClient, TransactionOptions};

use crate::config_in;

const KEY: &str = "probe";

pub async fn run(pd: &str, mode: &str, keyspace: Option<&str>) -> ExitCode {
    if mode == "raw" {
        raw(pd, keyspace).await
    } else {
        txn(pd, keyspace).await
    };
    ExitCode::SUCCESS
}

async fn raw(pd: &str, keyspace: Option<&str>) -> Option<()> {
    let client = report("connect", RawClient::new_with_config(vec![pd], config_in(keyspace)).await)?;
    report("read", client.get(KEY.to_owned()).await)?;
    report("write", client.put(KEY.to_owned(), KEY).await)
}

async fn txn(pd: &str, keyspace: Option<&str>) -> Option<()> {
    let client = report("connect", TransactionClient::new_with_config(vec![pd], config_in(keyspace)).await)?;
    let options = TransactionOptions::new_optimistic().drop_check(CheckLevel::None);
    let mut txn = client.begin_with_options(options).await.ok()?;
    report("read", txn.get(KEY.to_owned()).await)?;
    txn.put(KEY.to_owned(), KEY).await.ok()?;
    report("write", txn.commit().await.map(|_| ()))
}

fn report<T>(operation: &str, result: tikv_client::Result<T>) -> Option<T> {
    match &result {
        Ok(_) => println!("allowed {operation}"),
        Err(error) => println!("denied {operation}: {error:?}"),
    }
    result.ok()
}
