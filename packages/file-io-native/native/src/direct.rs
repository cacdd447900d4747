//! Reads and writes that bypass the page cache (O_DIRECT).
//!
//! The kernel accepts only whole blocks, and only from aligned memory. Other data goes through an aligned bounce
//! buffer. A partial block needs a read-modify-write.
//!
//! **The last partial block of a file goes through the page cache**, because a direct write cannot give the file an
//! unaligned size. The block could be padded and then truncated, but other handles, or a reader after a power failure,
//! could see the padded size.
//!
//! Linux keeps the page cache and direct access consistent: it writes back dirty pages before a direct read, and
//! invalidates cached pages after a direct write to them.

use std::alloc::{Layout, alloc, dealloc, handle_alloc_error};
use std::cell::RefCell;
use std::fs::{File, OpenOptions};
use std::io;
use std::os::fd::AsRawFd;
use std::os::unix::fs::{FileExt, OpenOptionsExt};

use crate::buffered::write_buffered;
use crate::failure::retry_on_eintr;
use crate::inode_lock::InodeLock;
use crate::spans::{Span, SpanCursor};

/// Minimum block size, even for devices that accept 512 bytes. It ensures that no page mixes direct and buffered
/// writes, and that a drive with 4 KiB sectors never receives a partial sector.
const MIN_BLOCK_BYTES: usize = 4096;
/// Buffer alignment to use if the kernel does not report one.
const MEMORY_ALIGNMENT: usize = 4096;
/// Size of each thread's bounce buffer. It is large enough to make the per-syscall overhead negligible.
const BOUNCE_BYTES: usize = 1 << 20;

pub struct DirectFile {
    file: File,
    block_bytes: usize,
    memory_alignment: usize,
}

impl DirectFile {
    /// Opens the file again with O_DIRECT. None if the file system does not allow that.
    pub fn open(file: &File, writable: bool) -> Option<DirectFile> {
        let (block_bytes, memory_alignment) = query_dio_alignment(file)?;
        // Reopen by file descriptor, because the path may now refer to another file.
        let path = format!("/proc/self/fd/{}", file.as_raw_fd());
        let mut options = OpenOptions::new();
        options.read(true).write(writable).custom_flags(libc::O_DIRECT);
        let file = retry_on_eintr(|| options.open(&path)).ok()?;
        Some(DirectFile { file, block_bytes, memory_alignment })
    }

    pub fn read_at(&self, target: Span, offset: u64) -> io::Result<u64> {
        let block = self.block_bytes as u64;
        if self.is_aligned(target.start as usize, target.length) && offset.is_multiple_of(block) {
            // SAFETY (see `Span`): no other code uses these bytes until this call completes.
            return self.read_blocks(unsafe { std::slice::from_raw_parts_mut(target.start, target.length) }, offset);
        }
        with_bounce_buffer(|bounce| {
            let end = offset + target.length as u64;
            let mut at = offset;
            while at < end {
                let start = at - at % block;
                let length =
                    usize::try_from(end.next_multiple_of(block) - start).unwrap_or(BOUNCE_BYTES).min(BOUNCE_BYTES);
                let read_end = start + self.read_blocks(&mut bounce[..length], start)?;
                let upto = read_end.min(end);
                if upto <= at {
                    break;
                }
                let (from, count) = ((at - start) as usize, (upto - at) as usize);
                // SAFETY (see `Span`): the two cannot overlap, because the bounce buffer belongs to this thread.
                unsafe {
                    let to = target.start.add((at - offset) as usize);
                    std::ptr::copy_nonoverlapping(bounce[from..].as_ptr(), to, count);
                }
                at = upto;
                if read_end < start + length as u64 {
                    break;
                }
            }
            Ok(at - offset)
        })
    }

    /// Reads from an aligned offset into aligned memory. Returns fewer bytes than requested only at the end of the
    /// file.
    fn read_blocks(&self, target: &mut [u8], offset: u64) -> io::Result<u64> {
        let mut filled = 0;
        while filled < target.len() {
            let count = retry_on_eintr(|| self.file.read_at(&mut target[filled..], offset + filled as u64))?;
            filled += count;
            // A read that ends inside a block has reached the end of the file.
            if count == 0 || count % self.block_bytes != 0 {
                break;
            }
        }
        Ok(filled as u64)
    }

    /// Writes all bytes of the cursor at `offset`. `buffered` is the same file, opened without O_DIRECT.
    pub fn write_all(
        &self,
        buffered: &File,
        inode_lock: &InodeLock,
        mut cursor: SpanCursor,
        offset: u64,
    ) -> io::Result<()> {
        let length = cursor.remaining() as u64;
        if length == 0 {
            return Ok(());
        }
        let block = self.block_bytes as u64;
        let end = offset + length;
        if offset.is_multiple_of(block) && end.is_multiple_of(block) {
            // Whole blocks can be written concurrently, because they need no read-modify-write.
            let _guard = inode_lock.lock_shared();
            return self.write_blocks(buffered, &mut cursor, offset, end, (offset, end));
        }
        let _guard = inode_lock.lock_exclusive();
        let size = buffered.metadata()?.len();
        let first = offset - offset % block;
        let last = end - end % block;
        // The range to write directly. It includes the first and the last block, which may be written in part, if they
        // are completely inside the file.
        let start = if offset.is_multiple_of(block) || first + block <= size { first } else { first + block };
        let stop = if end.is_multiple_of(block) {
            end
        } else if last + block <= size {
            last + block
        } else {
            last
        };
        if start >= stop {
            return write_buffered(buffered, &mut cursor, offset, length as usize);
        }
        if offset < start {
            write_buffered(buffered, &mut cursor, offset, (start - offset) as usize)?;
        }
        let (from, upto) = (offset.max(start), end.min(stop));
        self.write_blocks(buffered, &mut cursor, from, upto, (start, stop))?;
        if upto < end {
            write_buffered(buffered, &mut cursor, upto, (end - upto) as usize)?;
        }
        Ok(())
    }

    /// Writes the next bytes of the cursor to `[from, upto)` of the file, as part of the whole blocks `[start, stop)`.
    fn write_blocks(
        &self,
        buffered: &File,
        cursor: &mut SpanCursor,
        from: u64,
        upto: u64,
        (start, stop): (u64, u64),
    ) -> io::Result<()> {
        let block = self.block_bytes as u64;
        if let Some(span) = cursor.first()
            && (from, upto) == (start, stop)
            && cursor.is_last()
            && self.is_aligned(span.start as usize, span.length)
        {
            // SAFETY (see `Span`): the bytes are pinned until this call completes.
            let bytes = unsafe { std::slice::from_raw_parts(span.start, span.length) };
            self.write_aligned(buffered, bytes, start)?;
            cursor.advance(span.length);
            return Ok(());
        }
        with_bounce_buffer(|bounce| {
            let mut at = start;
            while at < stop {
                let length = (stop - at).min(BOUNCE_BYTES as u64) as usize;
                let chunk = &mut bounce[..length];
                let chunk_end = at + length as u64;
                if at < from {
                    self.read_whole_block(&mut chunk[..self.block_bytes], at)?;
                }
                if chunk_end > upto && (at >= from || length > self.block_bytes) {
                    self.read_whole_block(&mut chunk[length - self.block_bytes..], chunk_end - block)?;
                }
                let inner = (from.max(at) - at) as usize..(upto.min(chunk_end) - at) as usize;
                cursor.copy_to(&mut chunk[inner]);
                self.write_aligned(buffered, chunk, at)?;
                at = chunk_end;
            }
            Ok(())
        })
    }

    /// Reads a block inside the file. If another process has truncated the file meanwhile, the missing bytes are zeros.
    fn read_whole_block(&self, target: &mut [u8], offset: u64) -> io::Result<()> {
        let count = self.read_blocks(target, offset)? as usize;
        target[count..].fill(0);
        Ok(())
    }

    fn write_aligned(&self, buffered: &File, bytes: &[u8], offset: u64) -> io::Result<()> {
        let mut written = 0;
        while written < bytes.len() {
            let count = match retry_on_eintr(|| self.file.write_at(&bytes[written..], offset + written as u64)) {
                // The file could be opened with O_DIRECT, but the kernel does not accept the alignment. So write
                // through the page cache, which is slower but works.
                Err(error) if error.raw_os_error() == Some(libc::EINVAL) => {
                    return buffered.write_all_at(&bytes[written..], offset + written as u64);
                }
                other => other?,
            };
            let aligned_count = count - count % self.block_bytes;
            if aligned_count == 0 {
                // Less than a block was written. If the disk is full, writing the rest fails with that error.
                return buffered.write_all_at(&bytes[written..], offset + written as u64);
            }
            written += aligned_count;
        }
        Ok(())
    }

    fn is_aligned(&self, address: usize, length: usize) -> bool {
        length > 0 && address.is_multiple_of(self.memory_alignment) && length.is_multiple_of(self.block_bytes)
    }
}

/// Block size and memory alignment for O_DIRECT. statx reports them since Linux 6.1, if the file system knows them.
/// None if O_DIRECT cannot be used.
fn query_dio_alignment(file: &File) -> Option<(usize, usize)> {
    let mut stat: libc::statx = unsafe { std::mem::zeroed() };
    let failed =
        unsafe { libc::statx(file.as_raw_fd(), c"".as_ptr(), libc::AT_EMPTY_PATH, libc::STATX_DIOALIGN, &mut stat) }
            != 0;
    if failed || stat.stx_mask & libc::STATX_DIOALIGN == 0 {
        return Some((MIN_BLOCK_BYTES, MEMORY_ALIGNMENT));
    }
    let (block, memory) = (stat.stx_dio_offset_align as usize, stat.stx_dio_mem_align as usize);
    let is_supported =
        block > 0 && memory > 0 && block.is_power_of_two() && memory <= MEMORY_ALIGNMENT && block <= BOUNCE_BYTES;
    is_supported.then(|| (block.max(MIN_BLOCK_BYTES), memory))
}

/// An aligned buffer for direct I/O on unaligned data.
struct BounceBuffer {
    start: *mut u8,
}

impl BounceBuffer {
    const LAYOUT: Layout = match Layout::from_size_align(BOUNCE_BYTES, MEMORY_ALIGNMENT) {
        Ok(layout) => layout,
        Err(_) => panic!("alignment must be a power of two"),
    };

    fn new() -> BounceBuffer {
        let start = unsafe { alloc(Self::LAYOUT) };
        if start.is_null() {
            handle_alloc_error(Self::LAYOUT);
        }
        // Zero the buffer, because uninitialized memory may hold process data that must not leak to disk.
        unsafe { start.write_bytes(0, BOUNCE_BYTES) };
        BounceBuffer { start }
    }
}

impl Drop for BounceBuffer {
    fn drop(&mut self) {
        unsafe { dealloc(self.start, Self::LAYOUT) };
    }
}

/// Runs `body` with this thread's bounce buffer, which is allocated on first use. `body` must not call this function
/// recursively.
fn with_bounce_buffer<T>(body: impl FnOnce(&mut [u8]) -> T) -> T {
    thread_local! {
        static BOUNCE: RefCell<Option<BounceBuffer>> = const { RefCell::new(None) };
    }
    BOUNCE.with_borrow_mut(|bounce| {
        let bounce = bounce.get_or_insert_with(BounceBuffer::new);
        body(unsafe { std::slice::from_raw_parts_mut(bounce.start, BOUNCE_BYTES) })
    })
}
