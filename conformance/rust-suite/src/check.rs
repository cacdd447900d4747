//! Runs named checks and prints one line each, in the form that the TypeScript runner reads:
//! `pass NAME`, `fail NAME: reason`, `skip NAME: reason`.

use std::fmt::Debug;
use std::future::Future;
use std::process::ExitCode;
use std::time::Duration;

/// Timeout of one check. It is far above what any check needs, and only turns a hang into a failure.
const CHECK_TIMEOUT: Duration = Duration::from_secs(90);

/// Why a check did not pass.
#[derive(Debug)]
pub enum CheckError {
    Failed(String),
    /// The server does not support an optional feature. The required fallback has been verified.
    Skipped(String),
}

pub type CheckResult<T = ()> = Result<T, CheckError>;

impl From<tikv_client::Error> for CheckError {
    fn from(error: tikv_client::Error) -> Self {
        CheckError::Failed(format!("{error} ({error:?})"))
    }
}

pub fn failed<T>(reason: impl Into<String>) -> CheckResult<T> {
    Err(CheckError::Failed(reason.into()))
}

pub fn skipped<T>(reason: impl Into<String>) -> CheckResult<T> {
    Err(CheckError::Skipped(reason.into()))
}

/// Fails the check unless the values are equal.
pub fn equal<T: PartialEq + Debug>(what: &str, want: T, got: T) -> CheckResult {
    if want == got {
        return Ok(());
    }
    failed(format!("{what}: want {}, got {}", truncate(&want), truncate(&got)))
}

pub fn ensure(what: &str, condition: bool) -> CheckResult {
    if condition { Ok(()) } else { failed(what) }
}

fn truncate(value: &impl Debug) -> String {
    let text = format!("{value:?}");
    match text.char_indices().nth(200) {
        Some((at, _)) => format!("{}... ({} characters)", &text[..at], text.len()),
        None => text,
    }
}

/// Runs the checks of one program and counts their outcomes.
#[derive(Default)]
pub struct Runner {
    failed: u32,
    passed: u32,
}

impl Runner {
    /// Runs a check in its own task, so that a panic fails the check but does not end the program.
    pub async fn run<F>(&mut self, name: &str, body: F)
    where
        F: Future<Output = CheckResult> + Send + 'static,
    {
        let outcome = match tokio::time::timeout(CHECK_TIMEOUT, tokio::spawn(body)).await {
            Ok(Ok(outcome)) => outcome,
            Ok(Err(panic)) => failed(format!("{panic}")),
            Err(_) => failed(format!("timed out after {} s", CHECK_TIMEOUT.as_secs())),
        };
        match outcome {
            Ok(()) => {
                self.passed += 1;
                println!("pass {name}");
            }
            Err(CheckError::Skipped(reason)) => println!("skip {name}: {}", one_line(&reason)),
            Err(CheckError::Failed(reason)) => {
                self.failed += 1;
                println!("fail {name}: {}", one_line(&reason));
            }
        }
    }

    /// Success when at least one check passed and none failed.
    pub fn exit_code(&self) -> ExitCode {
        if self.failed == 0 && self.passed > 0 { ExitCode::SUCCESS } else { ExitCode::FAILURE }
    }
}

fn one_line(reason: &str) -> String {
    reason.replace('\n', " | ")
}
