//! Stores objects through the TiKV service of Apache OpenDAL, unmodified, with only its public `Operator` API.
//! `src/opendal-suite.ts` restarts the node halfway through, and verifies the same objects with another client.

use std::process::ExitCode;
use std::time::Duration;

use futures::{AsyncReadExt, AsyncSeekExt, StreamExt, TryStreamExt, io::SeekFrom, stream};
use opendal::{ErrorKind, Operator, services::Tikv};

use crate::check::{CheckError, CheckResult, Runner, ensure, equal, failed};

const OBJECT_COUNT: usize = 2000;
const CONCURRENCY: usize = 32;
/// OpenDAL keeps client-rust's default limit of 4 MiB per response.
const LARGE_BYTES: usize = (4 << 20) - 1024;
const OVERSIZED_BYTES: usize = 6 << 20;

impl From<opendal::Error> for CheckError {
    fn from(error: opendal::Error) -> Self {
        CheckError::Failed(error.to_string())
    }
}

impl From<std::io::Error> for CheckError {
    fn from(error: std::io::Error) -> Self {
        CheckError::Failed(error.to_string())
    }
}

pub async fn run(pd: &str) -> ExitCode {
    let service = Tikv::default().endpoints(vec![pd.to_owned()]).insecure();
    let operator = Operator::new(service).expect("the configuration is valid");
    let mut runner = Runner::default();
    runner.run("write-read-stat", write_read_stat(operator.clone())).await;
    runner.run("missing-object", missing_object(operator.clone())).await;
    runner.run("ranges", ranges(operator.clone())).await;
    runner.run("streaming-writer", streaming_writer(operator.clone())).await;
    runner.run("large-objects", large_objects(operator.clone())).await;
    runner.run("many-objects", many_objects(operator.clone())).await;
    println!("awaiting restart");
    runner.run("reconnects-after-restart", await_restart(operator.clone())).await;
    runner.run("objects-survive-restart", verify_objects(operator)).await;
    runner.exit_code()
}

/// The period is prime, so a chunk at a wrong offset has different bytes.
fn content(seed: usize, length: usize) -> Vec<u8> {
    (0..length).map(|offset| ((seed + offset * 31) % 251) as u8).collect()
}

fn object_path(index: usize) -> String {
    format!("objects/{index:04}")
}

/// Every third object is deleted after it was written.
fn is_deleted(index: usize) -> bool {
    index.is_multiple_of(3)
}

fn object_content(index: usize) -> Vec<u8> {
    content(index, index * 37 % 5000)
}

/// Returns `None` if the object does not exist.
async fn read(operator: &Operator, path: &str) -> CheckResult<Option<Vec<u8>>> {
    match operator.read(path).await {
        Ok(buffer) => Ok(Some(buffer.to_vec())),
        Err(error) if error.kind() == ErrorKind::NotFound => Ok(None),
        Err(error) => Err(error.into()),
    }
}

async fn write_read_stat(operator: Operator) -> CheckResult {
    for path in ["plain", "a/deep/path.txt", "with space !@#$%^&()_+-=;',", "größe/文件"] {
        // Each write replaces the previous one. An empty object must differ from a missing one.
        for length in [1000, 1, 0] {
            operator.write(path, content(7, length)).await?;
            equal(path, Some(content(7, length)), read(&operator, path).await?)?;
            let metadata = operator.stat(path).await?;
            equal("stat", (true, length as u64), (metadata.is_file(), metadata.content_length()))?;
        }
        operator.delete(path).await?;
        ensure("a deleted object still exists", !operator.exists(path).await?)?;
    }
    Ok(())
}

async fn missing_object(operator: Operator) -> CheckResult {
    equal("read", None, read(&operator, "missing").await?)?;
    equal("stat", Some(ErrorKind::NotFound), operator.stat("missing").await.err().map(|error| error.kind()))?;
    Ok(operator.delete("missing").await?)
}

async fn ranges(operator: Operator) -> CheckResult {
    let bytes = content(1, 100_000);
    operator.write("ranges", bytes.clone()).await?;
    for range in [0..1, 999..54_321, 99_999..100_000] {
        let got = operator.read_with("ranges").range(range.start as u64..range.end as u64).await?;
        equal("range", &bytes[range], &got.to_vec())?;
    }
    equal("concurrent chunks", &bytes, &operator.read_with("ranges").chunk(8192).concurrent(4).await?.to_vec())?;
    let mut reader = operator.reader("ranges").await?.into_futures_async_read(..).await?;
    reader.seek(SeekFrom::End(-500)).await?;
    let mut tail = Vec::new();
    reader.read_to_end(&mut tail).await?;
    equal("tail", &bytes[99_500..], &tail)?;
    Ok(operator.delete("ranges").await?)
}

async fn streaming_writer(operator: Operator) -> CheckResult {
    let bytes = content(2, 300_000);
    let mut writer = operator.writer("streamed").await?;
    writer.write(bytes.clone()).await?;
    equal("before close", None, read(&operator, "streamed").await?)?;
    writer.close().await?;
    let mut aborted = operator.writer("streamed").await?;
    aborted.write("discarded").await?;
    aborted.abort().await?;
    equal("after close and an aborted write", Some(bytes), read(&operator, "streamed").await?)?;
    Ok(operator.delete("streamed").await?)
}

async fn large_objects(operator: Operator) -> CheckResult {
    operator.write("large", content(3, LARGE_BYTES)).await?;
    equal("large", Some(content(3, LARGE_BYTES)), read(&operator, "large").await?)?;
    // The node stores and sends this object, but the client rejects the response. docs/compat.md lists the limit.
    operator.write("oversized", content(4, OVERSIZED_BYTES)).await?;
    match operator.read("oversized").await {
        Err(error) if format!("{error:?}").contains("message length too large") => Ok(()),
        other => failed(format!("want the client's size limit, got {:?}", other.map(|buffer| buffer.len()))),
    }
}

async fn many_objects(operator: Operator) -> CheckResult {
    let operator = &operator;
    stream::iter(0..OBJECT_COUNT)
        .map(Ok)
        .try_for_each_concurrent(CONCURRENCY, |index| async move {
            operator.write(&object_path(index), object_content(index)).await.map(drop)
        })
        .await?;
    let deleted: Vec<String> = (0..OBJECT_COUNT).filter(|index| is_deleted(*index)).map(object_path).collect();
    Ok(operator.delete_iter(deleted).await?)
}

/// Waits for the object that the runner writes, with its own client, after it has killed and restarted the node.
async fn await_restart(operator: Operator) -> CheckResult {
    loop {
        if let Ok(Some(bytes)) = read(&operator, "restarted").await {
            return equal("the runner's object", b"by another client".as_slice(), &bytes);
        }
        tokio::time::sleep(Duration::from_millis(100)).await;
    }
}

async fn verify_objects(operator: Operator) -> CheckResult {
    let operator = &operator;
    equal("large", Some(content(3, LARGE_BYTES)), read(operator, "large").await?)?;
    stream::iter(0..OBJECT_COUNT)
        .map(Ok)
        .try_for_each_concurrent(CONCURRENCY, |index| async move {
            let path = object_path(index);
            equal(&path, (!is_deleted(index)).then(|| object_content(index)), read(operator, &path).await?)
        })
        .await
}
