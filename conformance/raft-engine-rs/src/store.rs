//! The engine interface that the commands use. Each version of the crate has its own implementation.

use std::path::Path;

/// One change in a write batch.
pub enum Change {
    Append { region: u64, entries: Vec<Vec<u8>> },
    Put { region: u64, key: Vec<u8>, value: Vec<u8> },
    Delete { region: u64, key: Vec<u8> },
    Compact { region: u64, index: u64 },
    Clean { region: u64 },
}

/// Settings that differ from the crate's defaults. Sizes are bytes.
#[derive(Clone, Debug, Default)]
pub struct Options {
    pub format_version: Option<u64>,
    pub recycle: Option<bool>,
    pub target_file_size: Option<u64>,
    pub purge_threshold: Option<u64>,
    pub purge_rewrite_threshold: Option<u64>,
    pub compression_threshold: Option<u64>,
    pub recovery_threads: Option<u64>,
}

impl Options {
    /// Options for comparing contents entry by entry: files are replayed sequentially in one thread.
    ///
    /// With more threads, 0.2.0 panics on files that it wrote itself: it mistakes files that begin in the middle of a
    /// log and then replace earlier entries for a write into the compacted range (fixed in 0.3). And 0.4.2 recovers
    /// different remnants of compacted entries depending on how its threads divide the files: a hole between two
    /// rewritten runs means that everything before it is gone, but a thread does not pass that on to the one with the
    /// earlier files.
    pub fn for_exchange() -> Self {
        Self { recovery_threads: Some(1), ..Self::default() }
    }

    /// Parses `NAME=VALUE`. Returns false for an unknown option.
    pub fn set(&mut self, name: &str, value: &str) -> Result<bool, String> {
        let number = || value.parse::<u64>().map_err(|_| format!("{name} must be an integer, got {value}"));
        match name {
            "format-version" => self.format_version = Some(number()?),
            "recycle" => self.recycle = Some(value == "true"),
            "target-file-size" => self.target_file_size = Some(number()?),
            "purge-threshold" => self.purge_threshold = Some(number()?),
            "purge-rewrite-threshold" => self.purge_rewrite_threshold = Some(number()?),
            "compression-threshold" => self.compression_threshold = Some(number()?),
            "recovery-threads" => self.recovery_threads = Some(number()?),
            _ => return Ok(false),
        }
        Ok(true)
    }
}

pub type Pairs = Vec<(Vec<u8>, Vec<u8>)>;

pub trait Store: Send + Sync + Sized {
    fn open(dir: &Path, options: &Options) -> Result<Self, String>;
    /// Returns the bytes written to the log.
    fn write(&self, changes: Vec<Change>, sync: bool) -> Result<usize, String>;
    fn sync(&self) -> Result<(), String>;
    /// Returns the regions that should compact.
    fn purge(&self) -> Result<Vec<u64>, String>;
    /// Copies all live data in the append queue into the rewrite queue.
    fn rewrite_append_queue(&self) -> Result<(), String>;
    /// Rewrites all live data within the rewrite queue. Data larger than a batch becomes an atomic group.
    fn rewrite_rewrite_queue(&self) -> Result<(), String>;
    fn regions(&self) -> Vec<u64>;
    /// First and last index.
    fn span(&self, region: u64) -> Option<(u64, u64)>;
    /// Returns the entries from `from` to `to` inclusive, in order.
    fn entries(&self, region: u64, from: u64, to: u64) -> Result<Vec<Vec<u8>>, String>;
    /// Returns the key-value pairs of a region, in key order.
    fn pairs(&self, region: u64) -> Result<Pairs, String>;
}
