use std::sync::{Condvar, Mutex, MutexGuard, PoisonError};

/// A readers-writer lock for one file within this process. A read-modify-write of a block needs it exclusively, because
/// it would undo a concurrent write to the same block. So does a resize. Waiting exclusive requests have priority over
/// new shared ones.
#[derive(Default)]
pub struct InodeLock {
    state: Mutex<State>,
    changed: Condvar,
}

#[derive(Default)]
struct State {
    shared_count: usize,
    exclusive: bool,
    exclusive_waiter_count: usize,
}

impl InodeLock {
    /// Acquires the lock in shared mode, blocking if needed. Must not be called on the JavaScript thread.
    pub fn lock_shared(&self) -> SharedGuard<'_> {
        let mut state = self.lock();
        while state.exclusive || state.exclusive_waiter_count > 0 {
            state = self.changed.wait(state).unwrap_or_else(PoisonError::into_inner);
        }
        state.shared_count += 1;
        SharedGuard(self)
    }

    /// Acquires the lock in exclusive mode, blocking if needed. Must not be called on the JavaScript thread.
    pub fn lock_exclusive(&self) -> ExclusiveGuard<'_> {
        let mut state = self.lock();
        state.exclusive_waiter_count += 1;
        while state.exclusive || state.shared_count > 0 {
            state = self.changed.wait(state).unwrap_or_else(PoisonError::into_inner);
        }
        state.exclusive_waiter_count -= 1;
        state.exclusive = true;
        ExclusiveGuard(self)
    }

    /// Tries to acquire the lock in shared mode without blocking. If this returns true, [`InodeLock::unlock_shared`]
    /// must be called when the call completes, possibly on another thread.
    #[cfg(target_os = "linux")]
    pub fn try_lock_shared(&self) -> bool {
        let mut state = self.lock();
        let is_available = !state.exclusive && state.exclusive_waiter_count == 0;
        if is_available {
            state.shared_count += 1;
        }
        is_available
    }

    pub fn unlock_shared(&self) {
        self.lock().shared_count -= 1;
        self.changed.notify_all();
    }

    /// Ignores mutex poisoning, because each state change is a single step.
    fn lock(&self) -> MutexGuard<'_, State> {
        self.state.lock().unwrap_or_else(PoisonError::into_inner)
    }
}

pub struct SharedGuard<'a>(&'a InodeLock);

impl Drop for SharedGuard<'_> {
    fn drop(&mut self) {
        self.0.unlock_shared();
    }
}

pub struct ExclusiveGuard<'a>(&'a InodeLock);

impl Drop for ExclusiveGuard<'_> {
    fn drop(&mut self) {
        self.0.lock().exclusive = false;
        self.0.changed.notify_all();
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use std::sync::Arc;
    use std::sync::atomic::{AtomicUsize, Ordering};
    use std::thread;

    #[test]
    fn allows_one_writer_or_many_readers() {
        let inode_lock = Arc::new(InodeLock::default());
        let holders = Arc::new(AtomicUsize::new(0));
        let threads: Vec<_> = (0..8)
            .map(|index| {
                let (inode_lock, holders) = (inode_lock.clone(), holders.clone());
                thread::spawn(move || {
                    for _ in 0..2_000 {
                        if index % 4 == 0 {
                            let _guard = inode_lock.lock_exclusive();
                            assert_eq!(holders.fetch_add(1_000, Ordering::SeqCst), 0);
                            holders.fetch_sub(1_000, Ordering::SeqCst);
                        } else {
                            let _guard = inode_lock.lock_shared();
                            assert!(holders.fetch_add(1, Ordering::SeqCst) < 1_000);
                            holders.fetch_sub(1, Ordering::SeqCst);
                        }
                    }
                })
            })
            .collect();
        for item in threads {
            item.join().unwrap();
        }
    }

    #[cfg(target_os = "linux")]
    #[test]
    fn try_lock_shared_fails_while_locked_exclusively() {
        let inode_lock = InodeLock::default();
        assert!(inode_lock.try_lock_shared());
        assert!(inode_lock.try_lock_shared());
        inode_lock.unlock_shared();
        inode_lock.unlock_shared();
        let guard = inode_lock.lock_exclusive();
        assert!(!inode_lock.try_lock_shared());
        drop(guard);
        assert!(inode_lock.try_lock_shared());
    }
}
