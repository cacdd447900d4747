//! Reads and writes that bypass the page cache (O_DIRECT).
//!
//! The kernel accepts only whole blocks, and only from aligned memory. Other data goes through an aligned bounce
//! buffer. A partial block needs a read-modify-write.
//!
//! **The last partial block of a file goes through the page cache**, because a direct write cannot give the file an
//! unaligned size. The block could be padded and then truncated, but other handles, or a reader after a power failure,
//! could see the padded size.
//!
//! Linux keeps the page cache and direct access consistent: it writes changed pages to the disk before a direct read,
//! and drops cached pages after a direct write to them.

use std::alloc::{Layout, alloc, dealloc, handle_alloc_error};
use std::cell::RefCell;
use std::fs::{File, OpenOptions};
use std::io;
use std::os::fd::AsRawFd;
use std::os::unix::fs::{FileExt, OpenOptionsExt};

use crate::cached::write_cached;
use crate::failure::uninterrupted;
use crate::gate::Gate;
use crate::spans::{Span, SpanCursor};

/// Smallest block size, also for devices that accept 512 bytes. So no page has both bytes that were written directly
/// and bytes that went through the page cache. And a drive with sectors of 4 KiB never gets a part of a sector.
const BLOCK_BYTES_MIN: usize = 4096;
/// Alignment of the memory if the kernel does not report it.
const MEMORY_ALIGNMENT: usize = 4096;
/// Size of each thread's aligned buffer. With this size, the cost of each system call hardly matters.
const BOUNCE_BYTES: usize = 1 << 20;

pub struct Direct {
    file: File,
    block_bytes: usize,
    memory_alignment: usize,
}

impl Direct {
    /// Opens the file again with O_DIRECT. None if the file system does not allow that.
    pub fn open(file: &File, writable: bool) -> Option<Direct> {
        let (block_bytes, memory_alignment) = alignment_of(file)?;
        // Opened through the descriptor, because the name may belong to another file by now.
        let path = format!("/proc/self/fd/{}", file.as_raw_fd());
        let mut options = OpenOptions::new();
        options.read(true).write(writable).custom_flags(libc::O_DIRECT);
        let file = uninterrupted(|| options.open(&path)).ok()?;
        Some(Direct { file, block_bytes, memory_alignment })
    }

    pub fn read_at(&self, target: Span, offset: u64) -> io::Result<u64> {
        let block = self.block_bytes as u64;
        if self.takes(target.start as usize, target.length) && offset.is_multiple_of(block) {
            // Safe, see Span: no other code uses these bytes until this call completes.
            return self.read_blocks(unsafe { std::slice::from_raw_parts_mut(target.start, target.length) }, offset);
        }
        with_bounce(|bounce| {
            let end = offset + target.length as u64;
            let mut at = offset;
            while at < end {
                let start = at - at % block;
                let length =
                    usize::try_from(end.next_multiple_of(block) - start).unwrap_or(BOUNCE_BYTES).min(BOUNCE_BYTES);
                let found = start + self.read_blocks(&mut bounce[..length], start)?;
                let upto = found.min(end);
                if upto <= at {
                    break;
                }
                let (from, count) = ((at - start) as usize, (upto - at) as usize);
                // Safe, see Span. The two cannot overlap, because the bounce buffer belongs to this thread.
                unsafe {
                    let to = target.start.add((at - offset) as usize);
                    std::ptr::copy_nonoverlapping(bounce[from..].as_ptr(), to, count);
                }
                at = upto;
                if found < start + length as u64 {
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
            let count = uninterrupted(|| self.file.read_at(&mut target[filled..], offset + filled as u64))?;
            filled += count;
            // A read that ends inside a block has reached the end of the file.
            if count == 0 || count % self.block_bytes != 0 {
                break;
            }
        }
        Ok(filled as u64)
    }

    /// Writes all bytes of the cursor at `offset`. `cached` is the same file, opened through the page cache.
    pub fn write_all(&self, cached: &File, gate: &Gate, mut cursor: SpanCursor, offset: u64) -> io::Result<()> {
        let length = cursor.remaining() as u64;
        if length == 0 {
            return Ok(());
        }
        let block = self.block_bytes as u64;
        let end = offset + length;
        if offset.is_multiple_of(block) && end.is_multiple_of(block) {
            // Whole blocks can be written concurrently, because they need no read-modify-write.
            let _together = gate.together();
            return self.write_blocks(cached, &mut cursor, offset, end, (offset, end));
        }
        let _alone = gate.alone();
        let size = cached.metadata()?.len();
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
            return write_cached(cached, &mut cursor, offset, length as usize);
        }
        if offset < start {
            write_cached(cached, &mut cursor, offset, (start - offset) as usize)?;
        }
        let (from, upto) = (offset.max(start), end.min(stop));
        self.write_blocks(cached, &mut cursor, from, upto, (start, stop))?;
        if upto < end {
            write_cached(cached, &mut cursor, upto, (end - upto) as usize)?;
        }
        Ok(())
    }

    /// Writes the next bytes of the cursor to `[from, upto)` of the file, as part of the whole blocks `[start, stop)`.
    fn write_blocks(
        &self,
        cached: &File,
        cursor: &mut SpanCursor,
        from: u64,
        upto: u64,
        (start, stop): (u64, u64),
    ) -> io::Result<()> {
        let block = self.block_bytes as u64;
        if let Some(span) = cursor.first()
            && (from, upto) == (start, stop)
            && cursor.is_last()
            && self.takes(span.start as usize, span.length)
        {
            // Safe, see Span: the bytes stay where they are until this call completes.
            let bytes = unsafe { std::slice::from_raw_parts(span.start, span.length) };
            self.write_aligned(cached, bytes, start)?;
            cursor.advance(span.length);
            return Ok(());
        }
        with_bounce(|bounce| {
            let mut at = start;
            while at < stop {
                let length = (stop - at).min(BOUNCE_BYTES as u64) as usize;
                let piece = &mut bounce[..length];
                let piece_end = at + length as u64;
                if at < from {
                    self.read_whole_block(&mut piece[..self.block_bytes], at)?;
                }
                if piece_end > upto && (at >= from || length > self.block_bytes) {
                    self.read_whole_block(&mut piece[length - self.block_bytes..], piece_end - block)?;
                }
                let inner = (from.max(at) - at) as usize..(upto.min(piece_end) - at) as usize;
                cursor.copy_to(&mut piece[inner]);
                self.write_aligned(cached, piece, at)?;
                at = piece_end;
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

    fn write_aligned(&self, cached: &File, bytes: &[u8], offset: u64) -> io::Result<()> {
        let mut written = 0;
        while written < bytes.len() {
            let count = match uninterrupted(|| self.file.write_at(&bytes[written..], offset + written as u64)) {
                // The file could be opened with O_DIRECT, but the kernel does not accept the alignment. So write
                // through the page cache, which is slower but works.
                Err(error) if error.raw_os_error() == Some(libc::EINVAL) => {
                    return cached.write_all_at(&bytes[written..], offset + written as u64);
                }
                other => other?,
            };
            let whole = count - count % self.block_bytes;
            if whole == 0 {
                // Less than a block was written. If the disk is full, writing the rest fails with that error.
                return cached.write_all_at(&bytes[written..], offset + written as u64);
            }
            written += whole;
        }
        Ok(())
    }

    fn takes(&self, address: usize, length: usize) -> bool {
        length > 0 && address.is_multiple_of(self.memory_alignment) && length.is_multiple_of(self.block_bytes)
    }
}

/// Block size and memory alignment for O_DIRECT. statx reports them since Linux 6.1, if the file system knows them.
/// None if O_DIRECT cannot be used.
fn alignment_of(file: &File) -> Option<(usize, usize)> {
    let mut about: libc::statx = unsafe { std::mem::zeroed() };
    let failed =
        unsafe { libc::statx(file.as_raw_fd(), c"".as_ptr(), libc::AT_EMPTY_PATH, libc::STATX_DIOALIGN, &mut about) }
            != 0;
    if failed || about.stx_mask & libc::STATX_DIOALIGN == 0 {
        return Some((BLOCK_BYTES_MIN, MEMORY_ALIGNMENT));
    }
    let (block, memory) = (about.stx_dio_offset_align as usize, about.stx_dio_mem_align as usize);
    let fits =
        block > 0 && memory > 0 && block.is_power_of_two() && memory <= MEMORY_ALIGNMENT && block <= BOUNCE_BYTES;
    fits.then(|| (block.max(BLOCK_BYTES_MIN), memory))
}

/// An aligned buffer.
struct Bounce {
    start: *mut u8,
}

impl Bounce {
    const LAYOUT: Layout = match Layout::from_size_align(BOUNCE_BYTES, MEMORY_ALIGNMENT) {
        Ok(layout) => layout,
        Err(_) => panic!("alignment must be a power of two"),
    };

    fn new() -> Bounce {
        let start = unsafe { alloc(Self::LAYOUT) };
        if start.is_null() {
            handle_alloc_error(Self::LAYOUT);
        }
        // Set to zero, because new memory has old bytes of this process, which must not be written to a disk.
        unsafe { start.write_bytes(0, BOUNCE_BYTES) };
        Bounce { start }
    }
}

impl Drop for Bounce {
    fn drop(&mut self) {
        unsafe { dealloc(self.start, Self::LAYOUT) };
    }
}

/// Runs `body` with this thread's aligned buffer, which is allocated on first use. `body` must not call this again.
fn with_bounce<T>(body: impl FnOnce(&mut [u8]) -> T) -> T {
    thread_local! {
        static BOUNCE: RefCell<Option<Bounce>> = const { RefCell::new(None) };
    }
    BOUNCE.with_borrow_mut(|bounce| {
        let bounce = bounce.get_or_insert_with(Bounce::new);
        body(unsafe { std::slice::from_raw_parts_mut(bounce.start, BOUNCE_BYTES) })
    })
}
