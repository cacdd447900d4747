//! Buffered I/O: reads and writes that go through the page cache.

use std::fs::File;
use std::io;

use crate::failure::retry_on_eintr;
use crate::spans::{MAX_TRANSFER_BYTES, Span, SpanCursor};

/// Returns the number of bytes read, which is less than requested only at the end of the file.
pub fn read_buffered(file: &File, target: Span, offset: u64) -> io::Result<u64> {
    let mut filled = 0;
    // A short read does not imply EOF; only a result of 0 does.
    while filled < target.length {
        let length = (target.length - filled).min(MAX_TRANSFER_BYTES);
        // SAFETY (see `Span`): no other code uses these bytes until this call completes.
        let rest = unsafe { std::slice::from_raw_parts_mut(target.start.add(filled), length) };
        let count = retry_on_eintr(|| read_once(file, rest, offset + filled as u64))?;
        if count == 0 {
            break;
        }
        filled += count;
    }
    Ok(filled as u64)
}

/// Writes the next `length` bytes of the cursor through the page cache.
pub fn write_buffered(file: &File, cursor: &mut SpanCursor, offset: u64, length: usize) -> io::Result<()> {
    let mut written = 0;
    while written < length {
        let count = retry_on_eintr(|| write_once(file, cursor, offset + written as u64, length - written))?;
        // The system wrote nothing and reported no error. Retrying could loop forever.
        if count == 0 {
            return Err(io::ErrorKind::WriteZero.into());
        }
        cursor.advance(count);
        written += count;
    }
    Ok(())
}

#[cfg(unix)]
fn write_once(file: &File, cursor: &SpanCursor, offset: u64, max_bytes: usize) -> io::Result<usize> {
    use std::os::fd::AsRawFd;
    let iovecs = cursor.iovecs(max_bytes);
    let start = libc::off_t::try_from(offset).map_err(|_| io::Error::from_raw_os_error(libc::EFBIG))?;
    // pwritev takes an offset and many buffers, so the file's position needs no lock, and the buffers need no copy.
    let count = unsafe { libc::pwritev(file.as_raw_fd(), iovecs.as_ptr(), iovecs.len() as libc::c_int, start) };
    if count < 0 { Err(io::Error::last_os_error()) } else { Ok(count as usize) }
}

#[cfg(windows)]
fn write_once(file: &File, cursor: &SpanCursor, offset: u64, max_bytes: usize) -> io::Result<usize> {
    use std::os::windows::fs::FileExt;
    let Some(span) = cursor.first() else { return Ok(0) };
    let length = span.length.min(max_bytes).min(MAX_TRANSFER_BYTES);
    // SAFETY (see `Span`): the bytes are pinned until this call completes.
    file.seek_write(unsafe { std::slice::from_raw_parts(span.start, length) }, offset)
}

#[cfg(unix)]
fn read_once(file: &File, target: &mut [u8], offset: u64) -> io::Result<usize> {
    std::os::unix::fs::FileExt::read_at(file, target, offset)
}

#[cfg(windows)]
fn read_once(file: &File, target: &mut [u8], offset: u64) -> io::Result<usize> {
    std::os::windows::fs::FileExt::seek_read(file, target, offset)
}
