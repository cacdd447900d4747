/// A byte range in a JavaScript buffer, or in a copy that was made for the call. It is valid until the call's
/// completion is reported. Until then `binding` pins the memory, and callers of the FileSystem interface must not touch
/// it.
#[derive(Clone, Copy, Debug)]
pub struct Span {
    pub start: *mut u8,
    pub length: usize,
}

// SAFETY: only one thread uses a span at a time.
unsafe impl Send for Span {}
unsafe impl Sync for Span {}

/// Maximum buffers in one vectored call: IOV_MAX of Linux and macOS.
#[cfg(unix)]
pub const MAX_IOVEC_COUNT: usize = 1024;

/// Maximum bytes in one call. Linux transfers at most 2^31 - 4096, and Windows accepts a 32-bit length.
pub const MAX_TRANSFER_BYTES: usize = 1 << 30;

/// A position in a list of spans, which are read one after another.
#[derive(Debug)]
pub struct SpanCursor {
    /// The non-empty input spans.
    spans: Vec<Span>,
    index: usize,
    remaining: usize,
}

impl SpanCursor {
    pub fn new(spans: impl IntoIterator<Item = Span>) -> Self {
        let spans: Vec<Span> = spans.into_iter().filter(|span| span.length > 0).collect();
        let remaining = spans.iter().map(|span| span.length).sum();
        SpanCursor { spans, index: 0, remaining }
    }

    pub fn remaining(&self) -> usize {
        self.remaining
    }

    /// The rest of the current span. None at the end.
    pub fn first(&self) -> Option<Span> {
        self.spans.get(self.index).copied()
    }

    /// Whether the current span is the last one.
    pub fn is_last(&self) -> bool {
        self.index + 1 >= self.spans.len()
    }

    pub fn advance(&mut self, length: usize) {
        assert!(length <= self.remaining, "cannot advance past the end");
        self.remaining -= length;
        let mut left = length;
        while left > 0 {
            let span = &mut self.spans[self.index];
            let taken = left.min(span.length);
            // SAFETY: the result is within the span or directly after its end.
            span.start = unsafe { span.start.add(taken) };
            span.length -= taken;
            left -= taken;
            if span.length == 0 {
                self.index += 1;
            }
        }
    }

    /// Returns the iovecs for the next vectored call, covering at most `max_bytes` bytes in total.
    #[cfg(unix)]
    pub fn iovecs(&self, max_bytes: usize) -> Vec<libc::iovec> {
        let mut remaining_budget = max_bytes.min(MAX_TRANSFER_BYTES);
        let mut iovecs = Vec::with_capacity((self.spans.len() - self.index).min(MAX_IOVEC_COUNT));
        for span in &self.spans[self.index..] {
            if remaining_budget == 0 || iovecs.len() == MAX_IOVEC_COUNT {
                break;
            }
            let length = span.length.min(remaining_budget);
            iovecs.push(libc::iovec { iov_base: span.start.cast(), iov_len: length });
            remaining_budget -= length;
        }
        iovecs
    }

    /// Fills `target` with the next bytes, and advances the cursor past them.
    #[cfg(target_os = "linux")]
    pub fn copy_to(&mut self, target: &mut [u8]) {
        let mut filled = 0;
        while filled < target.len() {
            let span = self.spans[self.index];
            let length = span.length.min(target.len() - filled);
            // SAFETY: the two cannot overlap, because the target belongs to this library.
            unsafe { std::ptr::copy_nonoverlapping(span.start, target[filled..].as_mut_ptr(), length) };
            filled += length;
            self.advance(length);
        }
    }
}

#[cfg(all(test, unix))]
mod tests {
    use super::*;

    fn cursor_over(pieces: &mut [Vec<u8>]) -> SpanCursor {
        SpanCursor::new(pieces.iter_mut().map(|piece| Span { start: piece.as_mut_ptr(), length: piece.len() }))
    }

    #[test]
    fn advances_across_span_boundaries() {
        let mut pieces = [vec![1, 2, 3], vec![], vec![4], vec![5, 6, 7, 8]];
        for step in 1..=8 {
            let mut cursor = cursor_over(&mut pieces);
            let mut found = Vec::new();
            while cursor.remaining() > 0 {
                let length = step.min(cursor.remaining());
                let iovecs = cursor.iovecs(length);
                for iovec in &iovecs {
                    found.extend_from_slice(unsafe {
                        std::slice::from_raw_parts(iovec.iov_base.cast::<u8>(), iovec.iov_len)
                    });
                }
                cursor.advance(length);
            }
            assert_eq!(found, [1, 2, 3, 4, 5, 6, 7, 8]);
            assert!(cursor.first().is_none());
        }
    }

    #[test]
    fn limits_iovecs_to_iov_max() {
        let mut pieces: Vec<Vec<u8>> = (0..3_000).map(|index| vec![index as u8; 2]).collect();
        let mut cursor = cursor_over(&mut pieces);
        let mut counts = Vec::new();
        while cursor.remaining() > 0 {
            let iovecs = cursor.iovecs(usize::MAX);
            counts.push(iovecs.len());
            cursor.advance(iovecs.iter().map(|iovec| iovec.iov_len).sum());
        }
        assert_eq!(counts, [1024, 1024, 952]);
    }
}
