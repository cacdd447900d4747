//! Reads, writes and syncs with io_uring. The JavaScript thread puts them into the kernel's queue itself, so no other
//! thread has to wake up to start them. A write and its sync are two linked entries that are submitted together.

use std::collections::VecDeque;
use std::io;
use std::panic::{AssertUnwindSafe, catch_unwind};
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};
use std::thread::{Builder, JoinHandle};

use io_uring::{IoUring, Probe, opcode, squeue, types};

use crate::completions::{Answer, Completions};
use crate::failure::{Failure, Step};
use crate::open_file::{OpenFile, SyncKind};
use crate::spans::{Span, SpanCursor, TRANSFER_BYTES_MAX};

/// `user_data` of the entry that stops the reaper, the thread that waits for completions. For every other entry it is
/// twice the index of its call, plus one for the sync that follows a write.
const STOP: u64 = u64::MAX;
/// Maximum time that the reaper waits before it resubmits entries that the kernel rejected for lack of memory.
const PATIENCE_SECONDS: u64 = 1;

pub struct Ring {
    ring: IoUring,
    ledger: Mutex<Ledger>,
    completions: Arc<Completions>,
    reaper: Mutex<Option<JoinHandle<()>>>,
}

#[derive(Default)]
struct Ledger {
    /// In-flight calls, by index.
    calls: Vec<Option<Call>>,
    /// Unused indexes.
    free: Vec<u32>,
    /// Indexes of calls that wait because the queues were full. Bounded by the maximum number of calls in flight.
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
    /// The copy of a short write. It is kept here until the call completes, because the spans point to it.
    _held: Option<Vec<u8>>,
    /// The buffers of the current entry. The kernel may read this list until the entry is complete.
    vectors: Vec<libc::iovec>,
    read_count: usize,
    /// Number of entries of the current step that are not complete yet.
    awaited: u8,
    /// Result of the read, the write or the single sync.
    main: i32,
    /// Result of the sync that follows a write.
    linked: Option<i32>,
}

// Safe, see Span: the vectors point to the same bytes as the spans, and only the kernel uses them.
unsafe impl Send for Call {}

/// What follows a step of a call: another step, or completion.
enum Next {
    Step,
    Done(Result<Answer, Failure>),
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
        let ring = Arc::new(Ring { ring, ledger: Mutex::default(), completions, reaper: Mutex::default() });
        let reaped = ring.clone();
        let reaper = Builder::new().name("stratakv-uring".to_owned()).spawn(move || reaped.reap())?;
        *ring.reaper.lock().unwrap_or_else(PoisonError::into_inner) = Some(reaper);
        Ok(ring)
    }

    /// Starts a call. For a write, the caller must hold the file's lock shared; it is released when the write
    /// completes.
    pub fn submit(&self, slot: u32, file: Arc<OpenFile>, offset: u64, request: Request, held: Option<Vec<u8>>) {
        let call = Call {
            slot,
            file,
            offset,
            request,
            _held: held,
            vectors: Vec::new(),
            read_count: 0,
            awaited: 0,
            main: 0,
            linked: None,
        };
        let mut ledger = self.lock();
        let place = ledger.keep(call);
        self.begin(&mut ledger, place);
        self.flush();
    }

    /// Waits until all entries are complete. The reaper has ended when this returns.
    pub fn stop(&self) {
        {
            let mut ledger = self.lock();
            ledger.stopping = true;
            // These calls have not started, and the kernel does not use their buffers.
            ledger.backlog.clear();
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
    fn begin(&self, ledger: &mut Ledger, place: u32) {
        let room = (self.ring.params().cq_entries() as usize).saturating_sub(ledger.in_flight);
        let call = ledger.calls[place as usize].as_mut().expect("a call is kept until it is done");
        let entries = call.entries(place);
        let count = entries.len();
        if count > room || !(self.push(&entries) || (self.flush() && self.push(&entries))) {
            ledger.backlog.push_back(place);
            return;
        }
        call.awaited = count as u8;
        ledger.in_flight += count;
    }

    /// Adds all entries to the queue or none, because linked entries must follow each other. Needs the ledger's lock.
    fn push(&self, entries: &[squeue::Entry]) -> bool {
        // Safe: because of the lock no other thread adds entries, and each call keeps its buffers until it is complete.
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
        let patience = types::Timespec::new().sec(PATIENCE_SECONDS);
        let arguments = types::SubmitArgs::new().timespec(&patience);
        let mut stop_seen = false;
        loop {
            // An error means a signal, a timeout, or lack of memory. The loop continues in each case.
            let _ = self.ring.submitter().submit_with_args(1, &arguments);
            let mut ledger = self.lock();
            // Safe, because only the reaper reads completions.
            let found: Vec<(u64, i32)> =
                unsafe { self.ring.completion_shared() }.map(|entry| (entry.user_data(), entry.result())).collect();
            for (mark, result) in found {
                if mark == STOP {
                    stop_seen = true;
                } else {
                    self.complete(&mut ledger, mark, result);
                }
            }
            if !ledger.stopping {
                for _ in 0..ledger.backlog.len() {
                    let place = ledger.backlog.pop_front().expect("backlog length was just checked");
                    self.begin(&mut ledger, place);
                }
                self.flush();
            }
            if stop_seen && ledger.in_flight == 0 {
                return;
            }
        }
    }

    fn complete(&self, ledger: &mut Ledger, mark: u64, result: i32) {
        ledger.in_flight -= 1;
        let place = (mark >> 1) as u32;
        let Some(call) = ledger.calls[place as usize].as_mut() else { return };
        if mark & 1 == 0 {
            call.main = result;
        } else {
            call.linked = Some(result);
        }
        call.awaited -= 1;
        if call.awaited > 0 {
            return;
        }
        let step = call.step();
        let next = catch_unwind(AssertUnwindSafe(|| call.next()))
            .unwrap_or_else(|payload| Next::Done(Err(Failure::panic(step, payload))));
        match next {
            Next::Step if !ledger.stopping => self.begin(ledger, place),
            Next::Step => {}
            Next::Done(outcome) => {
                let call = ledger.calls[place as usize].take().expect("call was just accessed");
                ledger.free.push(place);
                if matches!(call.request, Request::Write(..)) {
                    call.file.gate.leave_together();
                }
                let slot = call.slot;
                // Dropped before the outcome is reported, because the caller may then close the file, which needs the
                // last reference to it.
                drop(call);
                self.completions.push(slot, outcome);
            }
        }
    }

    fn lock(&self) -> MutexGuard<'_, Ledger> {
        self.ledger.lock().unwrap_or_else(PoisonError::into_inner)
    }
}

impl Ledger {
    fn keep(&mut self, call: Call) -> u32 {
        if let Some(place) = self.free.pop() {
            self.calls[place as usize] = Some(call);
            return place;
        }
        self.calls.push(Some(call));
        (self.calls.len() - 1) as u32
    }
}

impl Call {
    fn step(&self) -> Step {
        match self.request {
            Request::Read(_) => Step::Read,
            Request::Write(..) => Step::Write,
            Request::Sync(_) => Step::Sync,
        }
    }

    /// The entries of the next step: a single one, or a write and the sync that is linked to it.
    fn entries(&mut self, place: u32) -> Vec<squeue::Entry> {
        use std::os::fd::AsRawFd;
        let descriptor = types::Fd(self.file.file.as_raw_fd());
        let mark = u64::from(place) << 1;
        self.linked = None;
        match &self.request {
            Request::Read(target) => {
                let length = (target.length - self.read_count).min(TRANSFER_BYTES_MAX);
                // Safe, see Span: the result is within the target.
                let start = unsafe { target.start.add(self.read_count) };
                self.vectors = vec![libc::iovec { iov_base: start.cast(), iov_len: length }];
                let entry = opcode::Readv::new(descriptor, self.vectors.as_ptr(), 1);
                vec![entry.offset(self.offset + self.read_count as u64).build().user_data(mark)]
            }
            Request::Write(cursor, sync) if cursor.remaining() > 0 => {
                self.vectors = cursor.vectors(TRANSFER_BYTES_MAX);
                let entry = opcode::Writev::new(descriptor, self.vectors.as_ptr(), self.vectors.len() as u32)
                    .offset(self.offset)
                    .build()
                    .user_data(mark);
                let asked_for: usize = self.vectors.iter().map(|vector| vector.iov_len).sum();
                match sync {
                    // A linked sync begins when the write is complete. It is cancelled if the write fails or is cut
                    // short.
                    Some(kind) if asked_for == cursor.remaining() => {
                        vec![entry.flags(squeue::Flags::IO_LINK), sync_entry(descriptor, *kind).user_data(mark | 1)]
                    }
                    _ => vec![entry],
                }
            }
            Request::Write(_, sync) => {
                let kind = sync.expect("a call without a sync would already be complete");
                vec![sync_entry(descriptor, kind).user_data(mark | 1)]
            }
            Request::Sync(kind) => vec![sync_entry(descriptor, *kind).user_data(mark)],
        }
    }

    /// Decides the next step of the call from the results of the completed one.
    fn next(&mut self) -> Next {
        let result = self.main;
        let again = |code: i32| code == -libc::EINTR || code == -libc::EAGAIN;
        match &mut self.request {
            Request::Read(target) => {
                if again(result) {
                    return Next::Step;
                }
                if result < 0 {
                    return Next::Done(Err(Failure::code(Step::Read, -result)));
                }
                self.read_count += result as usize;
                // Only 0 bytes mean the end of the file.
                if result == 0 || self.read_count == target.length {
                    return Next::Done(Ok(Answer::Number(self.read_count as u64)));
                }
                Next::Step
            }
            Request::Write(cursor, sync) => {
                if cursor.remaining() > 0 {
                    if again(result) {
                        return Next::Step;
                    }
                    // The system wrote nothing and reported no error. Retrying could loop forever.
                    let code = if result == 0 { libc::EIO } else { -result };
                    if result <= 0 {
                        return Next::Done(Err(Failure::code(Step::Write, code)));
                    }
                    cursor.advance(result as usize);
                    self.offset += result as u64;
                    if cursor.remaining() > 0 {
                        return Next::Step;
                    }
                }
                match (sync, self.linked) {
                    (None, _) | (Some(_), Some(0)) => Next::Done(Ok(Answer::Number(0))),
                    // The write needed several steps, and the sync was not part of the last one.
                    (Some(_), None) => Next::Step,
                    (Some(_), Some(code)) if again(code) || code == -libc::ECANCELED => Next::Step,
                    (Some(_), Some(code)) => Next::Done(Err(Failure::code(Step::Sync, -code))),
                }
            }
            Request::Sync(_) if again(result) => Next::Step,
            Request::Sync(_) if result < 0 => Next::Done(Err(Failure::code(Step::Sync, -result))),
            Request::Sync(_) => Next::Done(Ok(Answer::Number(0))),
        }
    }
}

fn sync_entry(descriptor: types::Fd, kind: SyncKind) -> squeue::Entry {
    let entry = opcode::Fsync::new(descriptor);
    match kind {
        SyncKind::Data => entry.flags(types::FsyncFlags::DATASYNC).build(),
        SyncKind::All => entry.build(),
    }
}
