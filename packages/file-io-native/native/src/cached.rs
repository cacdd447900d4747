//! Reads and writes that go through the page cache.

use std::fs::File;
use std::io;

use crate::failure::uninterrupted;
use crate::spans::{Span, SpanCursor, TRANSFER_BYTES_MAX};

/// Returns the number of bytes read, which is less than requested only at the end of the file.
pub fn read_cached(file: &File, target: Span, offset: u64) -> io::Result<u64> {
    let mut filled = 0;
    // A read may also end early for other reasons. Only 0 bytes mean the end of the file.
    while filled < target.length {
        let length = (target.length - filled).min(TRANSFER_BYTES_MAX);
        // Safe, see Span: no other code uses these bytes until this call completes.
        let rest = unsafe { std::slice::from_raw_parts_mut(target.start.add(filled), length) };
        let count = uninterrupted(|| read_once(file, rest, offset + filled as u64))?;
        if count == 0 {
            break;
        }
        filled += count;
    }
    Ok(filled as u64)
}

/// Writes the next `length` bytes of the cursor through the page cache.
pub fn write_cached(file: &File, cursor: &mut SpanCursor, offset: u64, length: usize) -> io::Result<()> {
    let mut written = 0;
    while written < length {
        let count = uninterrupted(|| write_once(file, cursor, offset + written as u64, length - written))?;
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
fn write_once(file: &File, cursor: &SpanCursor, offset: u64, bytes_max: usize) -> io::Result<usize> {
    use std::os::fd::AsRawFd;
    let vectors = cursor.vectors(bytes_max);
    let start = libc::off_t::try_from(offset).map_err(|_| io::Error::from_raw_os_error(libc::EFBIG))?;
    // pwritev takes an offset and many buffers, so the file's position needs no lock, and the buffers need no copy.
    let count = unsafe { libc::pwritev(file.as_raw_fd(), vectors.as_ptr(), vectors.len() as libc::c_int, start) };
    if count < 0 { Err(io::Error::last_os_error()) } else { Ok(count as usize) }
}

#[cfg(windows)]
fn write_once(file: &File, cursor: &SpanCursor, offset: u64, bytes_max: usize) -> io::Result<usize> {
    use std::os::windows::fs::FileExt;
    let Some(span) = cursor.first() else { return Ok(0) };
    let length = span.length.min(bytes_max).min(TRANSFER_BYTES_MAX);
    // Safe, see Span: the bytes stay where they are until this call completes.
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
