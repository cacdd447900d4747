use std::collections::VecDeque;
use std::panic::{AssertUnwindSafe, catch_unwind};
use std::sync::{Arc, Condvar, Mutex, MutexGuard, PoisonError};
use std::thread::{Builder, JoinHandle};

use crate::completions::{Completions, Output};
use crate::failure::{Failure, Operation};

pub type Work = Box<dyn FnOnce() -> Result<Output, Failure> + Send>;

struct Job {
    slot: u32,
    /// The operation that is reported if the job panics.
    operation: Operation,
    work: Work,
}

/// A pool of lazily started threads that runs jobs in FIFO order. The queue needs no bound of its own, because the
/// number of calls in flight is limited (see `binding`).
pub struct Pool {
    shared: Arc<Shared>,
    max_threads: usize,
}

struct Shared {
    state: Mutex<State>,
    work_available: Condvar,
    completions: Arc<Completions>,
}

#[derive(Default)]
struct State {
    queue: VecDeque<Job>,
    idle_count: usize,
    threads: Vec<JoinHandle<()>>,
    stopping: bool,
}

impl Pool {
    pub fn new(max_threads: usize, completions: Arc<Completions>) -> Self {
        let shared = Shared { state: Mutex::default(), work_available: Condvar::new(), completions };
        Pool { shared: Arc::new(shared), max_threads }
    }

    /// Queues a job. Its result, which may be a panic, is reported under `slot`.
    pub fn submit(&self, slot: u32, operation: Operation, work: Work) {
        let mut state = self.shared.lock();
        state.queue.push_back(Job { slot, operation, work });
        if state.idle_count >= state.queue.len() || state.threads.len() >= self.max_threads {
            drop(state);
            self.shared.work_available.notify_one();
            return;
        }
        let shared = self.shared.clone();
        match Builder::new().name("stratakv-io".to_owned()).spawn(move || shared.work()) {
            Ok(thread) => state.threads.push(thread),
            // Spawning failed. If other threads exist, they will run the job. Otherwise the job fails.
            Err(error) if state.threads.is_empty() => {
                let job = state.queue.pop_back().expect("it was pushed above");
                drop(state);
                self.shared.completions.push(job.slot, Err(Failure::system(job.operation, error)));
            }
            Err(_) => {}
        }
    }

    /// Waits for running jobs and drops those that have not started. All threads have exited when this returns.
    pub fn stop(&self) {
        let threads = {
            let mut state = self.shared.lock();
            state.stopping = true;
            state.queue.clear();
            std::mem::take(&mut state.threads)
        };
        self.shared.work_available.notify_all();
        for thread in threads {
            // Job panics are caught, so an error here means that the worker loop itself panicked. Ignore it.
            let _ = thread.join();
        }
    }
}

impl Shared {
    fn work(&self) {
        loop {
            let job = {
                let mut state = self.lock();
                loop {
                    if state.stopping {
                        return;
                    }
                    if let Some(job) = state.queue.pop_front() {
                        break job;
                    }
                    state.idle_count += 1;
                    state = self.work_available.wait(state).unwrap_or_else(PoisonError::into_inner);
                    state.idle_count -= 1;
                }
            };
            let Job { slot, operation, work } = job;
            let result =
                catch_unwind(AssertUnwindSafe(work)).unwrap_or_else(|payload| Err(Failure::panic(operation, payload)));
            self.completions.push(slot, result);
        }
    }

    /// Ignores mutex poisoning: no job runs under this lock, so the state is always consistent.
    fn lock(&self) -> MutexGuard<'_, State> {
        self.state.lock().unwrap_or_else(PoisonError::into_inner)
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::completions::Completion;
    use std::sync::mpsc;

    fn create_pool(max_threads: usize) -> (Pool, Arc<Completions>, mpsc::Receiver<()>) {
        let (wake_tx, wakes) = mpsc::channel();
        let completions = Arc::new(Completions::new(Box::new(move || {
            let _ = wake_tx.send(());
        })));
        (Pool::new(max_threads, completions.clone()), completions, wakes)
    }

    fn take(count: usize, completions: &Completions, wakes: &mpsc::Receiver<()>) -> Vec<Completion> {
        let mut found = Vec::new();
        while found.len() < count {
            wakes.recv().unwrap();
            found.extend(completions.take());
        }
        found
    }

    #[test]
    fn reports_a_panic_and_keeps_the_thread_alive() {
        let (pool, completions, wakes) = create_pool(1);
        pool.submit(1, Operation::Write, Box::new(|| panic!("on purpose")));
        pool.submit(2, Operation::Stat, Box::new(|| Ok(Output::Number(7))));
        let found = take(2, &completions, &wakes);
        let failure = found[0].result.as_ref().err().expect("the first one failed");
        assert_eq!((found[0].slot, failure.errno().as_str()), (1, "PANIC"));
        assert!(matches!(found[1].result, Ok(Output::Number(7))));
        pool.stop();
    }

    #[test]
    fn runs_one_job_per_thread_concurrently() {
        let (pool, completions, wakes) = create_pool(3);
        let barrier = Arc::new(std::sync::Barrier::new(3));
        for slot in 0..3 {
            let barrier = barrier.clone();
            // Each job waits for the other two, so with fewer threads this would deadlock.
            pool.submit(
                slot,
                Operation::Read,
                Box::new(move || {
                    barrier.wait();
                    Ok(Output::Number(0))
                }),
            );
        }
        assert_eq!(take(3, &completions, &wakes).len(), 3);
        pool.stop();
    }

    #[test]
    fn stop_waits_for_running_jobs() {
        let (pool, completions, _wakes) = create_pool(1);
        let (started_tx, started_rx) = mpsc::channel();
        let (resume_tx, resume_rx) = mpsc::channel();
        pool.submit(
            1,
            Operation::Sync,
            Box::new(move || {
                started_tx.send(()).unwrap();
                resume_rx.recv().unwrap();
                Ok(Output::Number(0))
            }),
        );
        started_rx.recv().unwrap();
        let stopping = std::thread::spawn(move || pool.stop());
        resume_tx.send(()).unwrap();
        stopping.join().unwrap();
        let slots: Vec<u32> = completions.take().iter().map(|item| item.slot).collect();
        assert_eq!(slots, [1]);
    }
}
