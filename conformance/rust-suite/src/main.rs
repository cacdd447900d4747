//! Drives a cluster through client-rust, unmodified, as an application would. The command line is that of the Go programs.

mod bank;
mod check;
mod dead_clients;
mod journal;
mod opendal_objects;
mod operations;
mod pessimistic;
mod probe;
mod raw_api;
mod raw_keys;
mod raw_scans;
mod txn_api;
mod txn_conflicts;
mod txn_keys;

use std::process::ExitCode;
use std::time::Duration;

use tikv_client::Config;

const USAGE: &str =
    "usage: strata-rust-suite COMMAND --pd HOST:PORT [--keyspace NAME] [--mode raw|txn] [--journal FILE]
  raw            every method of the raw API
  txn            optimistic transactions, what dead clients leave behind, a bank
  probe          read and write one key, and print what was allowed
  opendal        objects through the TiKV service of Apache OpenDAL
  operations     run the requests of a chaos run from standard input
  journal-write  write until SIGTERM, and keep a journal of what was acknowledged";

/// Client configuration with a message size limit that fits the largest test values, and a timeout that suits a busy
/// machine.
fn config() -> Config {
    let config = Config::default().with_grpc_max_decoding_message_size(16 << 20).with_timeout(Duration::from_secs(20));
    match ["TLS_CA", "TLS_CERT", "TLS_KEY"].map(std::env::var) {
        [Ok(ca), Ok(cert), Ok(key)] => config.with_security(ca, cert, key),
        _ => config,
    }
}

/// A client with a keyspace speaks API V2, and V1 without one.
fn config_in(keyspace: Option<&str>) -> Config {
    keyspace.map_or_else(config, |name| config().with_keyspace(name))
}

struct Arguments {
    command: String,
    pd: String,
    keyspace: Option<String>,
    mode: String,
    journal: String,
}

fn parse(mut words: impl Iterator<Item = String>) -> Option<Arguments> {
    let mut arguments = Arguments {
        command: words.next()?,
        pd: "127.0.0.1:2379".to_owned(),
        keyspace: None,
        mode: "raw".to_owned(),
        journal: String::new(),
    };
    while let Some(flag) = words.next() {
        let value = words.next()?;
        match flag.as_str() {
            "--pd" => arguments.pd = value,
            "--keyspace" => arguments.keyspace = Some(value),
            "--mode" => arguments.mode = value,
            "--journal" => arguments.journal = value,
            _ => return None,
        }
    }
    Some(arguments)
}

// All tasks run on one thread. With more, the client can hang when PD ends its timestamp stream: see `docs/compat.md`.
#[tokio::main(worker_threads = 1)]
async fn main() -> ExitCode {
    let Some(arguments) = parse(std::env::args().skip(1)) else {
        eprintln!("{USAGE}");
        return ExitCode::from(2);
    };
    match arguments.command.as_str() {
        "raw" => raw_api::run(&arguments.pd, arguments.keyspace.as_deref()).await,
        "txn" => txn_api::run(&arguments.pd, arguments.keyspace.as_deref()).await,
        "probe" => probe::run(&arguments.pd, &arguments.mode, arguments.keyspace.as_deref()).await,
        "opendal" => opendal_objects::run(&arguments.pd).await,
        "operations" => operations::serve(&arguments.pd, arguments.keyspace.as_deref()).await,
        "journal-write" => match journal::write(&arguments.pd, &arguments.mode, &arguments.journal).await {
            Ok(()) => ExitCode::SUCCESS,
            Err(reason) => {
                eprintln!("{reason:?}");
                ExitCode::FAILURE
            }
        },
        other => {
            eprintln!("unknown command {other}\n{USAGE}");
            ExitCode::from(2)
        }
    }
}
