use std::sync::{Arc, Mutex, PoisonError};

use crate::failure::Failure;
use crate::open_file::OpenFile;

/// The result of a successful call.
pub enum Output {
    /// A number of bytes, an offset, a size, or 0 if the call has no result.
    Number(u64),
    Opened(Arc<OpenFile>),
}

pub struct Completion {
    /// Index of the call's promise in JavaScript.
    pub slot: u32,
    pub result: Result<Output, Failure>,
}

/// Completions that JavaScript has not read yet. Only a push to the empty list wakes the event loop, which then reads
/// all of them. Bounded by the maximum number of calls in flight.
pub struct Completions {
    list: Mutex<Vec<Completion>>,
    wake: Box<dyn Fn() + Send + Sync>,
}

impl Completions {
    pub fn new(wake: Box<dyn Fn() + Send + Sync>) -> Self {
        Completions { list: Mutex::new(Vec::new()), wake }
    }

    pub fn push(&self, slot: u32, result: Result<Output, Failure>) {
        let was_empty = {
            let mut list = self.list.lock().unwrap_or_else(PoisonError::into_inner);
            list.push(Completion { slot, result });
            list.len() == 1
        };
        if was_empty {
            (self.wake)();
        }
    }

    pub fn take(&self) -> Vec<Completion> {
        std::mem::take(&mut *self.list.lock().unwrap_or_else(PoisonError::into_inner))
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use std::sync::atomic::{AtomicUsize, Ordering};

    #[test]
    fn wakes_the_event_loop_once_per_batch() {
        let wakes = Arc::new(AtomicUsize::new(0));
        let counted = wakes.clone();
        let completions = Completions::new(Box::new(move || {
            counted.fetch_add(1, Ordering::SeqCst);
        }));
        for slot in 0..3 {
            completions.push(slot, Ok(Output::Number(0)));
        }
        assert_eq!(completions.take().iter().map(|item| item.slot).collect::<Vec<_>>(), [0, 1, 2]);
        assert!(completions.take().is_empty());
        completions.push(3, Ok(Output::Number(0)));
        assert_eq!(wakes.load(Ordering::SeqCst), 2);
    }
}
