//! Reads, writes and syncs with io_uring. The JavaScript thread pushes them to the submission queue directly, so no
//! other thread has to wake up to start them. A write and its sync are two linked entries that are submitted together.

use std::collections::VecDeque;
use std::io;
use std::panic::{AssertUnwindSafe, catch_unwind};
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};
use std::thread::{Builder, JoinHandle};

use io_uring::{IoUring, Probe, opcode, squeue, types};

use crate::completions::{Completions, Output};
use crate::failure::{Failure, Operation};
use crate::open_file::{OpenFile, SyncKind};
use crate::spans::{MAX_TRANSFER_BYTES, Span, SpanCursor};

/// `user_data` of the entry that stops the reaper, the thread that waits for completions. For every other entry it is
/// twice the index of its call, plus one for the sync that follows a write.
const STOP: u64 = u64::MAX;
/// Maximum time that the reaper waits before it resubmits entries that the kernel rejected for lack of memory.
const REAPER_TIMEOUT_SECONDS: u64 = 1;

pub struct Ring {
    ring: IoUring,
    state: Mutex<RingState>,
    completions: Arc<Completions>,
    reaper: Mutex<Option<JoinHandle<()>>>,
}

#[derive(Default)]
struct RingState {
    /// In-flight calls, by index.
    calls: Vec<Option<Call>>,
    /// Unused indexes.
    free_indexes: Vec<u32>,
    /// Indexes of calls that are waiting for space in the submission or completion queue. Bounded by the maximum number
    /// of calls in flight.
    backlog: VecDeque<u32>,
    /// Entries in flight. Never more than the capacity of the completion queue.
    in_flight: usize,
    stopping: bool,
}

pub enum Request {
    Read(Span),
    Write(SpanCursor, Option<SyncKind>),
    Sync(SyncKind),
}

struct Call {
    slot: u32,
    file: Arc<OpenFile>,
    offset: u64,
    request: Request,
    /// The copied data of a small write. It must live until the call completes, because the spans point into it.
    _owned_copy: Option<Vec<u8>>,
    /// The iovecs of the current entry. The kernel may read this list until the entry is complete.
    iovecs: Vec<libc::iovec>,
    read_bytes: usize,
    /// Number of completion queue entries (CQEs) that the current step is still waiting for.
    pending_cqes: u8,
    /// Result of the read, the write or the single sync.
    result: i32,
    /// Result of the sync that follows a write.
    sync_result: Option<i32>,
}

// SAFETY (see `Span`): the iovecs point to the same bytes as the spans, and only the kernel uses them.
unsafe impl Send for Call {}

/// What follows a step of a call: another step, or completion.
enum Next {
    Resubmit,
    Done(Result<Output, Failure>),
}

impl Ring {
    /// Fails with the kernel's error if io_uring cannot be used: the kernel is too old, forbids it, has too little
    /// memory, or does not allow so many entries.
    pub fn open(entry_count: u32, completions: Arc<Completions>) -> io::Result<Arc<Ring>> {
        let ring = IoUring::new(entry_count)?;
        let mut probe = Probe::new();
        ring.submitter().register_probe(&mut probe)?;
        let needed = [opcode::Readv::CODE, opcode::Writev::CODE, opcode::Fsync::CODE, opcode::Nop::CODE];
        if !needed.iter().all(|&code| probe.is_supported(code)) || !ring.params().is_feature_ext_arg() {
            return Err(io::Error::from_raw_os_error(libc::ENOSYS));
        }
        let ring = Arc::new(Ring { ring, state: Mutex::default(), completions, reaper: Mutex::default() });
        let reaper_ring = ring.clone();
        let reaper = Builder::new().name("stratakv-uring".to_owned()).spawn(move || reaper_ring.reap())?;
        *ring.reaper.lock().unwrap_or_else(PoisonError::into_inner) = Some(reaper);
        Ok(ring)
    }

    /// Starts a call. For a write, the caller must hold the inode lock in shared mode; it is released when the write
    /// completes.
    pub fn submit(&self, slot: u32, file: Arc<OpenFile>, offset: u64, request: Request, owned_copy: Option<Vec<u8>>) {
        let call = Call {
            slot,
            file,
            offset,
            request,
            _owned_copy: owned_copy,
            iovecs: Vec::new(),
            read_bytes: 0,
            pending_cqes: 0,
            result: 0,
            sync_result: None,
        };
        let mut state = self.lock();
        let index = state.insert(call);
        self.submit_step(&mut state, index);
        self.flush();
    }

    /// Waits until all entries are complete. The reaper thread has exited when this returns.
    pub fn stop(&self) {
        {
            let mut state = self.lock();
            state.stopping = true;
            // These calls have not started, and the kernel does not use their buffers.
            state.backlog.clear();
            let nop = opcode::Nop::new().build().user_data(STOP);
            while !self.push(std::slice::from_ref(&nop)) {
                self.flush();
            }
            self.flush();
        }
        let reaper = self.reaper.lock().unwrap_or_else(PoisonError::into_inner).take();
        if let Some(reaper) = reaper {
            let _ = reaper.join();
        }
    }

    /// Submits the next step of a call. If the queues are full, the call goes to the backlog instead.
    fn submit_step(&self, state: &mut RingState, index: u32) {
        let cq_capacity = (self.ring.params().cq_entries() as usize).saturating_sub(state.in_flight);
        let call = state.calls[index as usize].as_mut().expect("a call is kept until it is done");
        let entries = call.entries(index);
        let count = entries.len();
        if count > cq_capacity || !(self.push(&entries) || (self.flush() && self.push(&entries))) {
            state.backlog.push_back(index);
            return;
        }
        call.pending_cqes = count as u8;
        state.in_flight += count;
    }

    /// Adds all entries to the queue or none, because linked entries must follow each other. The caller must hold the
    /// `state` lock.
    fn push(&self, entries: &[squeue::Entry]) -> bool {
        // SAFETY: because of the lock no other thread adds entries, and each call keeps its buffers until it is
        // complete.
        unsafe { self.ring.submission_shared().push_multiple(entries) }.is_ok()
    }

    /// Submits the queued entries. Returns false if the kernel rejects them; they then stay queued, and the reaper
    /// retries.
    fn flush(&self) -> bool {
        loop {
            match self.ring.submit() {
                Ok(_) => return true,
                Err(error) if error.kind() == io::ErrorKind::Interrupted => continue,
                Err(_) => return false,
            }
        }
    }

    fn reap(&self) {
        let timeout = types::Timespec::new().sec(REAPER_TIMEOUT_SECONDS);
        let arguments = types::SubmitArgs::new().timespec(&timeout);
        let mut stop_seen = false;
        loop {
            // An error means a signal, a timeout, or lack of memory. The loop continues in each case.
            let _ = self.ring.submitter().submit_with_args(1, &arguments);
            let mut state = self.lock();
            // SAFETY: only the reaper reads completions.
            let cqes: Vec<(u64, i32)> =
                unsafe { self.ring.completion_shared() }.map(|entry| (entry.user_data(), entry.result())).collect();
            for (user_data, result) in cqes {
                if user_data == STOP {
                    stop_seen = true;
                } else {
                    self.complete(&mut state, user_data, result);
                }
            }
            if !state.stopping {
                for _ in 0..state.backlog.len() {
                    let index = state.backlog.pop_front().expect("backlog length was just checked");
                    self.submit_step(&mut state, index);
                }
                self.flush();
            }
            if stop_seen && state.in_flight == 0 {
                return;
            }
        }
    }

    fn complete(&self, state: &mut RingState, user_data: u64, result: i32) {
        state.in_flight -= 1;
        let index = (user_data >> 1) as u32;
        let Some(call) = state.calls[index as usize].as_mut() else { return };
        if user_data & 1 == 0 {
            call.result = result;
        } else {
            call.sync_result = Some(result);
        }
        call.pending_cqes -= 1;
        if call.pending_cqes > 0 {
            return;
        }
        let operation = call.operation();
        let next = catch_unwind(AssertUnwindSafe(|| call.next()))
            .unwrap_or_else(|payload| Next::Done(Err(Failure::panic(operation, payload))));
        match next {
            Next::Resubmit if !state.stopping => self.submit_step(state, index),
            Next::Resubmit => {}
            Next::Done(call_result) => {
                let call = state.calls[index as usize].take().expect("call was just accessed");
                state.free_indexes.push(index);
                if matches!(call.request, Request::Write(..)) {
                    call.file.inode_lock.unlock_shared();
                }
                let slot = call.slot;
                // Dropped before the completion is reported, because the caller may then close the file, which needs
                // the last reference to it.
                drop(call);
                self.completions.push(slot, call_result);
            }
        }
    }

    fn lock(&self) -> MutexGuard<'_, RingState> {
        self.state.lock().unwrap_or_else(PoisonError::into_inner)
    }
}

impl RingState {
    fn insert(&mut self, call: Call) -> u32 {
        if let Some(index) = self.free_indexes.pop() {
            self.calls[index as usize] = Some(call);
            return index;
        }
        self.calls.push(Some(call));
        (self.calls.len() - 1) as u32
    }
}

impl Call {
    fn operation(&self) -> Operation {
        match self.request {
            Request::Read(_) => Operation::Read,
            Request::Write(..) => Operation::Write,
            Request::Sync(_) => Operation::Sync,
        }
    }

    /// The entries of the next step: a single one, or a write and the sync that is linked to it.
    fn entries(&mut self, index: u32) -> Vec<squeue::Entry> {
        use std::os::fd::AsRawFd;
        let fd = types::Fd(self.file.file.as_raw_fd());
        let user_data = u64::from(index) << 1;
        self.sync_result = None;
        match &self.request {
            Request::Read(target) => {
                let length = (target.length - self.read_bytes).min(MAX_TRANSFER_BYTES);
                // SAFETY (see `Span`): the result is within the target.
                let start = unsafe { target.start.add(self.read_bytes) };
                self.iovecs = vec![libc::iovec { iov_base: start.cast(), iov_len: length }];
                let entry = opcode::Readv::new(fd, self.iovecs.as_ptr(), 1);
                vec![entry.offset(self.offset + self.read_bytes as u64).build().user_data(user_data)]
            }
            Request::Write(cursor, sync) if cursor.remaining() > 0 => {
                self.iovecs = cursor.iovecs(MAX_TRANSFER_BYTES);
                let entry = opcode::Writev::new(fd, self.iovecs.as_ptr(), self.iovecs.len() as u32)
                    .offset(self.offset)
                    .build()
                    .user_data(user_data);
                let requested_bytes: usize = self.iovecs.iter().map(|iovec| iovec.iov_len).sum();
                match sync {
                    // A linked sync begins when the write is complete. It is cancelled if the write fails or is short.
                    Some(kind) if requested_bytes == cursor.remaining() => {
                        vec![entry.flags(squeue::Flags::IO_LINK), sync_entry(fd, *kind).user_data(user_data | 1)]
                    }
                    _ => vec![entry],
                }
            }
            Request::Write(_, sync) => {
                let kind = sync.expect("a call without a sync would already be complete");
                vec![sync_entry(fd, kind).user_data(user_data | 1)]
            }
            Request::Sync(kind) => vec![sync_entry(fd, *kind).user_data(user_data)],
        }
    }

    /// Decides the next step of the call from the results of the completed one.
    fn next(&mut self) -> Next {
        let result = self.result;
        let is_retryable = |code: i32| code == -libc::EINTR || code == -libc::EAGAIN;
        match &mut self.request {
            Request::Read(target) => {
                if is_retryable(result) {
                    return Next::Resubmit;
                }
                if result < 0 {
                    return Next::Done(Err(Failure::code(Operation::Read, -result)));
                }
                self.read_bytes += result as usize;
                // A short read does not imply EOF; only a result of 0 does.
                if result == 0 || self.read_bytes == target.length {
                    return Next::Done(Ok(Output::Number(self.read_bytes as u64)));
                }
                Next::Resubmit
            }
            Request::Write(cursor, sync) => {
                if cursor.remaining() > 0 {
                    if is_retryable(result) {
                        return Next::Resubmit;
                    }
                    // The system wrote nothing and reported no error. Retrying could loop forever.
                    let code = if result == 0 { libc::EIO } else { -result };
                    if result <= 0 {
                        return Next::Done(Err(Failure::code(Operation::Write, code)));
                    }
                    cursor.advance(result as usize);
                    self.offset += result as u64;
                    if cursor.remaining() > 0 {
                        return Next::Resubmit;
                    }
                }
                match (sync, self.sync_result) {
                    (None, _) | (Some(_), Some(0)) => Next::Done(Ok(Output::Number(0))),
                    // The write needed several steps, and the sync was not part of the last one.
                    (Some(_), None) => Next::Resubmit,
                    (Some(_), Some(code)) if is_retryable(code) || code == -libc::ECANCELED => Next::Resubmit,
                    (Some(_), Some(code)) => Next::Done(Err(Failure::code(Operation::Sync, -code))),
                }
            }
            Request::Sync(_) if is_retryable(result) => Next::Resubmit,
            Request::Sync(_) if result < 0 => Next::Done(Err(Failure::code(Operation::Sync, -result))),
            Request::Sync(_) => Next::Done(Ok(Output::Number(0))),
        }
    }
}

fn sync_entry(fd: types::Fd, kind: SyncKind) -> squeue::Entry {
    let entry = opcode::Fsync::new(fd);
    match kind {
        SyncKind::Data => entry.flags(types::FsyncFlags::DATASYNC).build(),
        SyncKind::All => entry.build(),
    }
}
