//! The N-API class exported to Node. Everything here runs on the JavaScript thread, except the call that wakes the
//! event loop.
//!
//! JavaScript keeps a table of promises. A call receives the index of its promise (its slot) and returns immediately.
//! When calls complete, the event loop is woken once for all of them, and JavaScript reads the completions with
//! [`NativeDisk::drain`].

use std::cell::{Cell, RefCell};
use std::collections::{HashMap, VecDeque};
use std::ffi::c_void;
use std::panic::{AssertUnwindSafe, catch_unwind};
use std::ptr;
use std::sync::Arc;

use napi::bindgen_prelude::{JsValue, Unknown};
use napi::{Env, Error, Result, Status, check_status, sys};
use napi_derive::napi;

use crate::completions::{Completion, Completions, Output};
use crate::failure::{Failure, Operation};
use crate::open_file::{HAS_DIRECT, Mode, OpenFile, SyncKind, sync_directory};
use crate::pool::Pool;
use crate::spans::{Span, SpanCursor};
#[cfg(target_os = "linux")]
use crate::uring::{Request, Ring};

/// Version of the JavaScript-facing interface. Increment it here and in native-binding.ts on every change.
#[napi]
#[cfg_attr(test, expect(dead_code, reason = "napi registers no exports in a test build"))]
pub const INTERFACE_VERSION: u32 = 2;

/// Maximum number of calls in flight. JavaScript rejects further ones, so this also bounds all queues of this library.
const MAX_PENDING_CALLS: u32 = 16_384;

/// Writes up to this size are copied on submission, which costs no more than pinning their buffers. Larger writes use
/// JavaScript's buffers directly.
const MAX_COPIED_BYTES: usize = 16 * 1024;

/// Array elements per completion in `drain`: the slot, a failure flag (0 or 1), and the result.
const FIELDS_PER_COMPLETION: usize = 3;

#[napi(object)]
pub struct FailureReport {
    /// The operation that failed, as named in the errors of the FileSystem interface.
    pub operation: String,
    /// The errno name, or `PANIC`.
    pub errno: String,
    pub message: String,
}

#[napi(object)]
pub struct NativeDiskOptions {
    pub thread_count: u32,
    /// Requests io_uring with a queue of this many entries. If setup fails, `ringSetupError` has the reason.
    pub ring_entry_count: Option<u32>,
    /// Bypass the page cache for files that allow it.
    pub direct: bool,
}

/// The thread pool, the io_uring instance if any, and the open files. Shut down by `stop`, or with its Node
/// environment.
#[napi]
pub struct NativeDisk {
    engine: Arc<IoEngine>,
    direct: bool,
    ring_setup_error: Option<String>,
    files: RefCell<HashMap<u32, Arc<OpenFile>>>,
    next_file_id: Cell<u32>,
    /// References that pin the buffers of in-flight calls, by slot.
    pinned: RefCell<HashMap<u32, sys::napi_ref>>,
    failures: RefCell<HashMap<u32, Failure>>,
    /// Completions that did not fit in the array of the last `drain`.
    undelivered: RefCell<VecDeque<Completion>>,
    wake: Waker,
    stopped: Cell<bool>,
    hook: *mut c_void,
}

/// State shared with the I/O threads.
struct IoEngine {
    pool: Pool,
    #[cfg(target_os = "linux")]
    ring: Option<Arc<Ring>>,
    completions: Arc<Completions>,
}

impl IoEngine {
    /// Waits for in-flight calls. Afterwards all threads have exited, and the kernel no longer uses JavaScript's
    /// memory.
    fn stop(&self) {
        self.pool.stop();
        #[cfg(target_os = "linux")]
        if let Some(ring) = &self.ring {
            ring.stop();
        }
    }
}

/// Wakes the event loop. Node allows this function to be called from any thread.
#[derive(Clone, Copy)]
struct Waker(sys::napi_threadsafe_function);

// SAFETY: a thread-safe function may be called from any thread.
unsafe impl Send for Waker {}
unsafe impl Sync for Waker {}

impl Waker {
    fn call(&self) {
        // This fails only when Node is shutting down, and then nothing is waiting for completions.
        unsafe {
            sys::napi_call_threadsafe_function(self.0, ptr::null_mut(), sys::ThreadsafeFunctionCallMode::nonblocking)
        };
    }
}

#[napi]
impl NativeDisk {
    /// `wake` is called when there are completions to read with `drain`.
    #[napi(constructor, catch_unwind)]
    pub fn new(env: Env, options: NativeDiskOptions, wake: Unknown<'_>) -> Result<Self> {
        let wake = create_waker(env.raw(), wake.raw())?;
        let completions = Arc::new(Completions::new(Box::new(move || wake.call())));
        let pool = Pool::new(options.thread_count as usize, completions.clone());
        #[cfg(target_os = "linux")]
        let (ring, ring_setup_error) = match options.ring_entry_count {
            None => (None, None),
            Some(count) => match Ring::open(count, completions.clone()) {
                Ok(ring) => (Some(ring), None),
                Err(error) => {
                    let failure = Failure::system(Operation::Open, error);
                    (None, Some(format!("{} ({})", failure.errno(), failure.message())))
                }
            },
        };
        #[cfg(not(target_os = "linux"))]
        let ring_setup_error = options.ring_entry_count.map(|_| "io_uring is available only on Linux".to_owned());
        let engine = Arc::new(IoEngine {
            pool,
            #[cfg(target_os = "linux")]
            ring,
            completions,
        });
        // Cleanup hooks run in reverse order of registration. This hook is registered after the waker's, so the threads
        // exit before the waker is freed.
        let hook = Arc::into_raw(engine.clone()).cast_mut().cast::<c_void>();
        check_status!(unsafe { sys::napi_add_env_cleanup_hook(env.raw(), Some(on_env_cleanup), hook) })?;
        Ok(NativeDisk {
            engine,
            direct: options.direct,
            ring_setup_error,
            files: RefCell::default(),
            next_file_id: Cell::new(0),
            pinned: RefCell::default(),
            failures: RefCell::default(),
            undelivered: RefCell::default(),
            wake,
            stopped: Cell::new(false),
            hook,
        })
    }

    #[napi(getter)]
    pub fn has_ring(&self) -> bool {
        #[cfg(target_os = "linux")]
        return self.engine.ring.is_some();
        #[cfg(not(target_os = "linux"))]
        return false;
    }

    /// Why io_uring is not in use although it was requested.
    #[napi(getter)]
    pub fn ring_setup_error(&self) -> Option<String> {
        self.ring_setup_error.clone()
    }

    #[napi(getter)]
    pub fn has_direct(&self) -> bool {
        HAS_DIRECT
    }

    #[napi(getter)]
    pub fn max_pending_calls(&self) -> u32 {
        MAX_PENDING_CALLS
    }

    /// Sets whether this object keeps Node's event loop alive. It should do so only while calls are in flight.
    #[napi(catch_unwind)]
    pub fn keep_alive(&self, env: Env, alive: bool) -> Result<()> {
        check_status!(unsafe {
            if alive {
                sys::napi_ref_threadsafe_function(env.raw(), self.wake.0)
            } else {
                sys::napi_unref_threadsafe_function(env.raw(), self.wake.0)
            }
        })
    }

    /// Resolves to the id of the open file. `mode` is 0 for read, 1 for write, 2 for create, 3 for create-new.
    #[napi(catch_unwind)]
    pub fn open(&self, slot: u32, path: String, mode: u32) -> Result<()> {
        let mode = match mode {
            0 => Mode::Read,
            1 => Mode::Write,
            2 => Mode::Create,
            3 => Mode::CreateNew,
            _ => return Err(invalid_arg("unknown open mode")),
        };
        let direct = self.direct;
        self.engine.pool.submit(
            slot,
            Operation::Open,
            Box::new(move || Ok(Output::Opened(Arc::new(OpenFile::open(&path, mode, direct)?)))),
        );
        Ok(())
    }

    #[napi(catch_unwind)]
    pub fn is_direct(&self, file: u32) -> Result<bool> {
        Ok(self.file(file)?.is_direct())
    }

    #[napi(catch_unwind)]
    pub fn size(&self, slot: u32, file: u32) -> Result<()> {
        let file = self.file(file)?;
        let work = move || Ok(Output::Number(file.size(Operation::Stat)?));
        self.engine.pool.submit(slot, Operation::Stat, Box::new(work));
        Ok(())
    }

    /// Resolves to the number of bytes that were read into `target`, a Uint8Array.
    #[napi(catch_unwind)]
    pub fn read(&self, env: Env, slot: u32, file: u32, target: Unknown<'_>, offset: i64) -> Result<()> {
        let file = self.file(file)?;
        let offset = to_u64(offset)?;
        let span = to_span(env.raw(), target.raw())?;
        self.pin(env, slot, target.raw())?;
        #[cfg(target_os = "linux")]
        if let Some(ring) = &self.engine.ring {
            ring.submit(slot, file, offset, Request::Read(span), None);
            return Ok(());
        }
        let work = move || Ok(Output::Number(file.read_at(span, offset)?));
        self.engine.pool.submit(slot, Operation::Read, Box::new(work));
        Ok(())
    }

    /// `chunks` is an array of Uint8Array that JavaScript must not modify until the call completes. `sync` is 0 for
    /// none, 1 for data, 2 for all.
    #[napi(catch_unwind)]
    pub fn write(&self, env: Env, slot: u32, file: u32, chunks: Unknown<'_>, offset: i64, sync: u32) -> Result<()> {
        let file = self.file(file)?;
        let offset = to_u64(offset)?;
        let sync = match sync {
            0 => None,
            other => Some(sync_kind(other)?),
        };
        let (cursor, owned_copy) = self.prepare_chunks(env, slot, chunks.raw())?;
        #[cfg(target_os = "linux")]
        if let Some(ring) = &self.engine.ring
            && (cursor.remaining() > 0 || sync.is_some())
            // If another call holds the file's lock exclusively, a pool thread must wait for it. The JavaScript thread
            // must not block.
            && file.inode_lock.try_lock_shared()
        {
            ring.submit(slot, file, offset, Request::Write(cursor, sync), owned_copy);
            return Ok(());
        }
        let work = move || {
            let result = file.write_at(cursor, offset, sync);
            drop(owned_copy);
            Ok(Output::Number(result?))
        };
        self.engine.pool.submit(slot, Operation::Write, Box::new(work));
        Ok(())
    }

    /// Resolves to the offset of the first byte that was written.
    #[napi(catch_unwind)]
    pub fn append(&self, env: Env, slot: u32, file: u32, chunks: Unknown<'_>) -> Result<()> {
        let file = self.file(file)?;
        let (cursor, owned_copy) = self.prepare_chunks(env, slot, chunks.raw())?;
        let work = move || {
            let result = file.append(cursor);
            drop(owned_copy);
            Ok(Output::Number(result?))
        };
        self.engine.pool.submit(slot, Operation::Append, Box::new(work));
        Ok(())
    }

    #[napi(catch_unwind)]
    pub fn allocate(&self, slot: u32, file: u32, offset: i64, length: i64) -> Result<()> {
        let file = self.file(file)?;
        let (offset, length) = (to_u64(offset)?, to_u64(length)?);
        let work = move || Ok(Output::Number(file.allocate(offset, length)?));
        self.engine.pool.submit(slot, Operation::Allocate, Box::new(work));
        Ok(())
    }

    #[napi(catch_unwind)]
    pub fn truncate(&self, slot: u32, file: u32, size: i64) -> Result<()> {
        let file = self.file(file)?;
        let size = to_u64(size)?;
        let work = move || Ok(Output::Number(file.truncate(size)?));
        self.engine.pool.submit(slot, Operation::Truncate, Box::new(work));
        Ok(())
    }

    /// `kind` is 1 for data, 2 for all.
    #[napi(catch_unwind)]
    pub fn sync(&self, slot: u32, file: u32, kind: u32) -> Result<()> {
        let file = self.file(file)?;
        let kind = sync_kind(kind)?;
        #[cfg(target_os = "linux")]
        if let Some(ring) = &self.engine.ring {
            ring.submit(slot, file, 0, Request::Sync(kind), None);
            return Ok(());
        }
        let work = move || Ok(Output::Number(file.sync(kind)?));
        self.engine.pool.submit(slot, Operation::Sync, Box::new(work));
        Ok(())
    }

    /// Fsyncs a directory.
    #[napi(catch_unwind)]
    pub fn sync_directory(&self, slot: u32, path: String) -> Result<()> {
        let work = move || Ok(Output::Number(sync_directory(&path)?));
        self.engine.pool.submit(slot, Operation::SyncDirectory, Box::new(work));
        Ok(())
    }

    /// Closes a file, which must have no calls in flight. Its id becomes invalid.
    #[napi(catch_unwind)]
    pub fn close(&self, slot: u32, file: u32) -> Result<()> {
        let file = self.files.borrow_mut().remove(&file).ok_or_else(|| invalid_arg("no such file"))?;
        let work = move || {
            let file = Arc::into_inner(file).expect("a file must have no calls in flight when it is closed");
            Ok(Output::Number(file.close()?))
        };
        self.engine.pool.submit(slot, Operation::Close, Box::new(work));
        Ok(())
    }

    /// Fills `completions`, a Float64Array, with three numbers per completed call: slot, failed (0 or 1) and result.
    /// Returns the number of completions. If the array is full, there may be more.
    #[napi(catch_unwind)]
    pub fn drain(&self, env: Env, completions: Unknown<'_>) -> Result<u32> {
        let (start, length) = float64_array_data(env.raw(), completions.raw())?;
        let capacity = length / FIELDS_PER_COMPLETION;
        let mut undelivered = self.undelivered.borrow_mut();
        undelivered.extend(self.engine.completions.take());
        let count = capacity.min(undelivered.len());
        for (index, Completion { slot, result }) in undelivered.drain(..count).enumerate() {
            self.unpin(env, slot)?;
            let (failed, value) = match result {
                Ok(Output::Number(number)) => (0.0, number as f64),
                Ok(Output::Opened(file)) => (0.0, f64::from(self.register_file(file))),
                Err(failure) => {
                    self.failures.borrow_mut().insert(slot, failure);
                    (1.0, 0.0)
                }
            };
            // SAFETY: the array has capacity for `count` completions.
            unsafe {
                let fields = start.add(index * FIELDS_PER_COMPLETION);
                fields.write(f64::from(slot));
                fields.add(1).write(failed);
                fields.add(2).write(value);
            }
        }
        Ok(count as u32)
    }

    /// Returns the error of a call that `drain` has reported as failed. Each error can be retrieved only once.
    #[napi(catch_unwind)]
    pub fn failure(&self, slot: u32) -> Result<FailureReport> {
        let failure = self.failures.borrow_mut().remove(&slot).ok_or_else(|| invalid_arg("no such failure"))?;
        Ok(FailureReport {
            operation: failure.operation.name().to_owned(),
            errno: failure.errno(),
            message: failure.message(),
        })
    }

    /// Stops the threads and io_uring, and closes open files. No call may be in flight. Idempotent.
    #[napi(catch_unwind)]
    pub fn stop(&self, env: Env) -> Result<()> {
        if self.stopped.replace(true) {
            return Ok(());
        }
        self.engine.stop();
        self.files.borrow_mut().clear();
        unsafe {
            check_status!(sys::napi_remove_env_cleanup_hook(env.raw(), Some(on_env_cleanup), self.hook))?;
            drop(Arc::from_raw(self.hook.cast::<IoEngine>().cast_const()));
            check_status!(sys::napi_release_threadsafe_function(
                self.wake.0,
                sys::ThreadsafeFunctionReleaseMode::release
            ))
        }
    }

    /// Test hook that panics on a pool thread, or synchronously if there is no slot, so that tests can verify that a
    /// panic becomes a JavaScript error.
    #[napi(catch_unwind)]
    pub fn inject_panic(&self, slot: Option<u32>) -> Result<()> {
        match slot {
            Some(slot) => {
                self.engine.pool.submit(slot, Operation::Write, Box::new(|| panic!("injected panic on a pool thread")))
            }
            None => panic!("injected panic in a call"),
        }
        Ok(())
    }

    fn file(&self, id: u32) -> Result<Arc<OpenFile>> {
        self.files.borrow().get(&id).cloned().ok_or_else(|| invalid_arg("no such file"))
    }

    /// Registers an open file under an unused id, and returns the id.
    fn register_file(&self, file: Arc<OpenFile>) -> u32 {
        let mut files = self.files.borrow_mut();
        loop {
            let id = self.next_file_id.get();
            self.next_file_id.set(id.wrapping_add(1));
            if let std::collections::hash_map::Entry::Vacant(entry) = files.entry(id) {
                entry.insert(file);
                return id;
            }
        }
    }

    /// Prepares the chunks of a write. Small writes are copied into one buffer, which is returned too. Otherwise the
    /// chunks are pinned until the call completes.
    fn prepare_chunks(&self, env: Env, slot: u32, chunks: sys::napi_value) -> Result<(SpanCursor, Option<Vec<u8>>)> {
        let spans = to_spans(env.raw(), chunks)?;
        let length: usize = spans.iter().map(|span| span.length).sum();
        if length > MAX_COPIED_BYTES {
            self.pin(env, slot, chunks)?;
            return Ok((SpanCursor::new(spans), None));
        }
        let mut copy = Vec::with_capacity(length);
        for span in spans.iter().filter(|span| span.length > 0) {
            // SAFETY: this is the JavaScript thread, so no JavaScript can change the bytes meanwhile.
            copy.extend_from_slice(unsafe { std::slice::from_raw_parts(span.start, span.length) });
        }
        // Moving a vector does not move its bytes.
        let span = Span { start: copy.as_mut_ptr(), length: copy.len() };
        Ok((SpanCursor::new([span]), Some(copy)))
    }

    /// Pins the bytes of a view, or of an array of views, until the call completes. A reference to the value is enough,
    /// because it keeps the ArrayBuffers alive.
    fn pin(&self, env: Env, slot: u32, value: sys::napi_value) -> Result<()> {
        let mut reference = ptr::null_mut();
        check_status!(unsafe { sys::napi_create_reference(env.raw(), value, 1, &mut reference) })?;
        self.pinned.borrow_mut().insert(slot, reference);
        Ok(())
    }

    fn unpin(&self, env: Env, slot: u32) -> Result<()> {
        match self.pinned.borrow_mut().remove(&slot) {
            Some(reference) => check_status!(unsafe { sys::napi_delete_reference(env.raw(), reference) }),
            None => Ok(()),
        }
    }
}

/// Called when the Node environment is torn down, e.g. when a worker exits. Its memory is freed next, so all calls must
/// complete first.
unsafe extern "C" fn on_env_cleanup(engine: *mut c_void) {
    let engine = unsafe { Arc::from_raw(engine.cast::<IoEngine>().cast_const()) };
    let _ = catch_unwind(AssertUnwindSafe(|| engine.stop()));
}

fn create_waker(env: sys::napi_env, callback: sys::napi_value) -> Result<Waker> {
    let mut name = ptr::null_mut();
    let mut function = ptr::null_mut();
    let label = "stratakv-file-io";
    unsafe {
        check_status!(sys::napi_create_string_utf8(env, label.as_ptr().cast(), label.len() as isize, &mut name))?;
        check_status!(sys::napi_create_threadsafe_function(
            env,
            callback,
            ptr::null_mut(),
            name,
            0,
            1,
            ptr::null_mut(),
            None,
            ptr::null_mut(),
            Some(on_wake),
            &mut function,
        ))?;
        // It must not keep the event loop alive before the first call.
        check_status!(sys::napi_unref_threadsafe_function(env, function))?;
    }
    Ok(Waker(function))
}

/// Runs on the JavaScript thread after a thread has called [`Waker::call`]. If the callback throws, that is an uncaught
/// exception, as in a timer.
unsafe extern "C" fn on_wake(env: sys::napi_env, callback: sys::napi_value, _: *mut c_void, _: *mut c_void) {
    // Both are null when Node is shutting down.
    if env.is_null() || callback.is_null() {
        return;
    }
    unsafe {
        let mut receiver = ptr::null_mut();
        if sys::napi_get_undefined(env, &mut receiver) != sys::Status::napi_ok {
            return;
        }
        let mut result = ptr::null_mut();
        let status = sys::napi_call_function(env, receiver, callback, 0, ptr::null(), &mut result);
        if status == sys::Status::napi_pending_exception {
            let mut thrown = ptr::null_mut();
            if sys::napi_get_and_clear_last_exception(env, &mut thrown) == sys::Status::napi_ok {
                sys::napi_fatal_exception(env, thrown);
            }
        }
    }
}

fn invalid_arg(what: &str) -> Error {
    Error::new(Status::InvalidArg, what)
}

fn to_u64(number: i64) -> Result<u64> {
    u64::try_from(number).map_err(|_| invalid_arg("offset or size must not be negative"))
}

fn sync_kind(kind: u32) -> Result<SyncKind> {
    match kind {
        1 => Ok(SyncKind::Data),
        2 => Ok(SyncKind::All),
        _ => Err(invalid_arg("unknown sync kind")),
    }
}

fn to_spans(env: sys::napi_env, chunks: sys::napi_value) -> Result<Vec<Span>> {
    let mut length = 0;
    check_status!(unsafe { sys::napi_get_array_length(env, chunks, &mut length) })?;
    let mut spans = Vec::with_capacity(length as usize);
    for index in 0..length {
        let mut chunk = ptr::null_mut();
        check_status!(unsafe { sys::napi_get_element(env, chunks, index, &mut chunk) })?;
        spans.push(to_span(env, chunk)?);
    }
    Ok(spans)
}

fn to_span(env: sys::napi_env, value: sys::napi_value) -> Result<Span> {
    let (kind, length, data) = typed_array(env, value)?;
    if kind != sys::TypedarrayType::uint8_array && kind != sys::TypedarrayType::uint8_clamped_array {
        return Err(invalid_arg("bytes must be a Uint8Array"));
    }
    Ok(Span { start: data.cast(), length })
}

fn float64_array_data(env: sys::napi_env, value: sys::napi_value) -> Result<(*mut f64, usize)> {
    let (kind, length, data) = typed_array(env, value)?;
    if kind != sys::TypedarrayType::float64_array {
        return Err(invalid_arg("completions must be a Float64Array"));
    }
    Ok((data.cast(), length))
}

fn typed_array(env: sys::napi_env, value: sys::napi_value) -> Result<(sys::napi_typedarray_type, usize, *mut c_void)> {
    let mut kind = 0;
    let mut length = 0;
    let mut data = ptr::null_mut();
    check_status!(unsafe {
        sys::napi_get_typedarray_info(env, value, &mut kind, &mut length, &mut data, ptr::null_mut(), ptr::null_mut())
    })?;
    Ok((kind, length, data))
}
