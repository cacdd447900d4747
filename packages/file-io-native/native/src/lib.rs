//! File I/O for `@stratakv/file-io-native`, exposed to Node as one class. It supports a dedicated thread pool, O_DIRECT
//! and io_uring.
//!
//! A call is submitted on the JavaScript thread (`binding`). It runs on a pool thread (`pool`, `open_file`, `buffered`,
//! `direct`) or through io_uring (`uring`). Completions are returned to JavaScript in batches (`completions`).

mod binding;
mod buffered;
mod completions;
#[cfg(target_os = "linux")]
mod direct;
mod failure;
mod inode_lock;
mod open_file;
mod pool;
mod spans;
#[cfg(target_os = "linux")]
mod uring;
