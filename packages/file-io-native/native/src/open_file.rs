use std::collections::HashMap;
use std::fs::{File, OpenOptions};
use std::io;
use std::sync::{Arc, LazyLock, Mutex, PoisonError, Weak};

use crate::buffered::{read_buffered, write_buffered};
#[cfg(target_os = "linux")]
use crate::direct::DirectFile;
use crate::failure::{Failure, Operation, retry_on_eintr};
use crate::inode_lock::InodeLock;
use crate::spans::{Span, SpanCursor};

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum SyncKind {
    /// fdatasync.
    Data,
    /// fsync.
    All,
}

/// The same as OpenMode of the FileSystem interface.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Mode {
    Read,
    Write,
    Create,
    CreateNew,
}

/// An open file. It has a second descriptor if it bypasses the page cache. Every method may block.
pub struct OpenFile {
    /// The descriptor that uses the page cache.
    pub file: File,
    /// Serializes calls that must not overlap. Shared by all handles of the same file in this process.
    pub inode_lock: Arc<InodeLock>,
    #[cfg(target_os = "linux")]
    direct: Option<DirectFile>,
}

/// The locks of all open files. There is one map for the process, because two file systems may have the same file open.
/// Entries of closed files are dropped when the map is about to grow.
static INODE_LOCKS: LazyLock<Mutex<HashMap<InodeKey, Weak<InodeLock>>>> = LazyLock::new(Mutex::default);

/// Device and inode.
type InodeKey = (u64, u64);

fn get_inode_lock(inode_key: InodeKey) -> Arc<InodeLock> {
    let mut locks = INODE_LOCKS.lock().unwrap_or_else(PoisonError::into_inner);
    if let Some(inode_lock) = locks.get(&inode_key).and_then(Weak::upgrade) {
        return inode_lock;
    }
    if locks.len() == locks.capacity() {
        locks.retain(|_, inode_lock| inode_lock.strong_count() > 0);
    }
    let inode_lock = Arc::new(InodeLock::default());
    locks.insert(inode_key, Arc::downgrade(&inode_lock));
    inode_lock
}

impl OpenFile {
    pub fn open(path: &str, mode: Mode, wants_direct: bool) -> Result<Self, Failure> {
        let to_failure = |error| Failure::system(Operation::Open, error);
        let mut options = OpenOptions::new();
        options.read(true).write(mode != Mode::Read);
        match mode {
            Mode::Read | Mode::Write => {}
            Mode::Create => {
                options.create(true);
            }
            Mode::CreateNew => {
                options.create_new(true);
            }
        }
        let file = retry_on_eintr(|| options.open(path)).map_err(to_failure)?;
        let metadata = file.metadata().map_err(to_failure)?;
        // Linux can open a directory for reading; only a read would fail.
        if metadata.is_dir() {
            return Err(to_failure(is_a_directory()));
        }
        #[cfg(unix)]
        let inode_key = {
            use std::os::unix::fs::MetadataExt;
            (metadata.dev(), metadata.ino())
        };
        // Rust's standard library has no stable call for this on Windows. So each handle gets its own lock there, and
        // calls on different handles of the same file are not serialized.
        #[cfg(not(unix))]
        let inode_key = {
            static NEXT: std::sync::atomic::AtomicU64 = std::sync::atomic::AtomicU64::new(0);
            (0, NEXT.fetch_add(1, std::sync::atomic::Ordering::Relaxed))
        };
        #[cfg(not(target_os = "linux"))]
        let _ = wants_direct;
        Ok(OpenFile {
            inode_lock: get_inode_lock(inode_key),
            #[cfg(target_os = "linux")]
            direct: if wants_direct { DirectFile::open(&file, mode != Mode::Read) } else { None },
            file,
        })
    }

    /// Whether this file bypasses the page cache.
    pub fn is_direct(&self) -> bool {
        #[cfg(target_os = "linux")]
        return self.direct.is_some();
        #[cfg(not(target_os = "linux"))]
        return false;
    }

    pub fn size(&self, operation: Operation) -> Result<u64, Failure> {
        Ok(self.file.metadata().map_err(|error| Failure::system(operation, error))?.len())
    }

    /// Returns the number of bytes read, which is less than requested only at the end of the file.
    pub fn read_at(&self, target: Span, offset: u64) -> Result<u64, Failure> {
        #[cfg(target_os = "linux")]
        if let Some(direct) = &self.direct {
            return direct.read_at(target, offset).map_err(|error| Failure::system(Operation::Read, error));
        }
        read_buffered(&self.file, target, offset).map_err(|error| Failure::system(Operation::Read, error))
    }

    pub fn write_at(&self, cursor: SpanCursor, offset: u64, sync: Option<SyncKind>) -> Result<u64, Failure> {
        self.write(cursor, offset).map_err(|error| Failure::system(Operation::Write, error))?;
        if let Some(kind) = sync {
            self.sync(kind)?;
        }
        Ok(0)
    }

    /// Writes at the end of the file. The size is read each time, because another handle may have changed it.
    pub fn append(&self, cursor: SpanCursor) -> Result<u64, Failure> {
        let end = self.size(Operation::Append)?;
        self.write(cursor, end).map_err(|error| Failure::system(Operation::Append, error))?;
        Ok(end)
    }

    fn write(&self, mut cursor: SpanCursor, offset: u64) -> io::Result<()> {
        #[cfg(target_os = "linux")]
        if let Some(direct) = &self.direct {
            return direct.write_all(&self.file, &self.inode_lock, cursor, offset);
        }
        let _guard = self.inode_lock.lock_shared();
        let length = cursor.remaining();
        write_buffered(&self.file, &mut cursor, offset, length)
    }

    /// Reserves disk blocks for the range, and makes the file at least as long as its end.
    pub fn allocate(&self, offset: u64, length: u64) -> Result<u64, Failure> {
        if length > 0 {
            self.fallocate(offset, length).map_err(|error| Failure::system(Operation::Allocate, error))?;
        }
        // fallocate has already extended the file. Without fallocate, the size is read and then set, which needs the
        // exclusive lock: a write past the new end between the two steps would be truncated.
        let end = offset + length;
        if self.size(Operation::Allocate)? >= end {
            return Ok(0);
        }
        let _guard = self.inode_lock.lock_exclusive();
        if self.size(Operation::Allocate)? < end {
            self.file.set_len(end).map_err(|error| Failure::system(Operation::Allocate, error))?;
        }
        Ok(0)
    }

    #[cfg(target_os = "linux")]
    fn fallocate(&self, offset: u64, length: u64) -> io::Result<()> {
        use std::os::fd::AsRawFd;
        let too_large = || io::Error::from_raw_os_error(libc::EFBIG);
        let start = libc::off_t::try_from(offset).map_err(|_| too_large())?;
        let length = libc::off_t::try_from(length).map_err(|_| too_large())?;
        let result = retry_on_eintr(|| {
            if unsafe { libc::fallocate(self.file.as_raw_fd(), 0, start, length) } == 0 {
                Ok(())
            } else {
                Err(io::Error::last_os_error())
            }
        });
        match result {
            // The file system cannot reserve blocks. The caller falls back to extending the file.
            Err(error) if matches!(error.raw_os_error(), Some(libc::EOPNOTSUPP | libc::ENOSYS)) => Ok(()),
            other => other,
        }
    }

    /// Other systems cannot reserve blocks. The caller falls back to extending the file.
    #[cfg(not(target_os = "linux"))]
    fn fallocate(&self, _offset: u64, _length: u64) -> io::Result<()> {
        Ok(())
    }

    pub fn truncate(&self, size: u64) -> Result<u64, Failure> {
        let _guard = self.inode_lock.lock_exclusive();
        self.file.set_len(size).map_err(|error| Failure::system(Operation::Truncate, error))?;
        Ok(0)
    }

    /// The standard library retries after a signal. On macOS it uses F_FULLFSYNC, because fsync does not flush the
    /// drive's cache there.
    pub fn sync(&self, kind: SyncKind) -> Result<u64, Failure> {
        match kind {
            SyncKind::Data => self.file.sync_data(),
            SyncKind::All => self.file.sync_all(),
        }
        .map_err(|error| Failure::system(Operation::Sync, error))?;
        Ok(0)
    }

    /// Closes the file and returns the system's error, which `drop` would ignore. No call may be in flight on this
    /// file.
    pub fn close(self) -> Result<u64, Failure> {
        #[cfg(unix)]
        {
            use std::os::fd::IntoRawFd;
            let fd = self.file.into_raw_fd();
            // Not retried after EINTR: Linux has closed the descriptor, and its number may belong to another file.
            if unsafe { libc::close(fd) } != 0 {
                let error = io::Error::last_os_error();
                if error.kind() != io::ErrorKind::Interrupted {
                    return Err(Failure::system(Operation::Close, error));
                }
            }
        }
        Ok(0)
    }
}

#[cfg(unix)]
pub fn sync_directory(path: &str) -> Result<u64, Failure> {
    use std::os::unix::fs::OpenOptionsExt;
    let to_failure = |error| Failure::system(Operation::SyncDirectory, error);
    let mut options = OpenOptions::new();
    options.read(true).custom_flags(libc::O_DIRECTORY);
    retry_on_eintr(|| options.open(path)).map_err(to_failure)?.sync_all().map_err(to_failure)?;
    Ok(0)
}

/// Windows has no such call. NTFS journals directory changes.
#[cfg(windows)]
pub fn sync_directory(_path: &str) -> Result<u64, Failure> {
    Ok(0)
}

#[cfg(unix)]
fn is_a_directory() -> io::Error {
    io::Error::from_raw_os_error(libc::EISDIR)
}

#[cfg(windows)]
fn is_a_directory() -> io::Error {
    io::ErrorKind::IsADirectory.into()
}

/// Whether this system has O_DIRECT.
#[cfg(target_os = "linux")]
pub const HAS_DIRECT: bool = true;
#[cfg(not(target_os = "linux"))]
pub const HAS_DIRECT: bool = false;
