use std::any::Any;
use std::io;

/// The operation that failed, as named in the errors of the FileSystem interface.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Operation {
    Open,
    Stat,
    Read,
    Write,
    Append,
    Allocate,
    Truncate,
    Sync,
    SyncDirectory,
    Close,
}

impl Operation {
    pub fn name(self) -> &'static str {
        match self {
            Operation::Open => "open",
            Operation::Stat => "stat",
            Operation::Read => "read",
            Operation::Write => "write",
            Operation::Append => "append",
            Operation::Allocate => "allocate",
            Operation::Truncate => "truncate",
            Operation::Sync => "sync",
            Operation::SyncDirectory => "syncDirectory",
            Operation::Close => "close",
        }
    }
}

#[derive(Debug)]
pub enum Cause {
    System(io::Error),
    /// A panic, which is a bug in this library, with its message.
    Panic(String),
}

/// Why a call failed, and in which operation.
#[derive(Debug)]
pub struct Failure {
    pub operation: Operation,
    pub cause: Cause,
}

impl Failure {
    pub fn system(operation: Operation, error: io::Error) -> Self {
        Failure { operation, cause: Cause::System(error) }
    }

    #[cfg(unix)]
    pub fn code(operation: Operation, code: i32) -> Self {
        Failure::system(operation, io::Error::from_raw_os_error(code))
    }

    pub fn panic(operation: Operation, payload: Box<dyn Any + Send>) -> Self {
        Failure { operation, cause: Cause::Panic(panic_message(payload.as_ref())) }
    }

    /// The errno name, or `PANIC`.
    pub fn errno(&self) -> String {
        match &self.cause {
            Cause::System(error) => errno_name(error),
            Cause::Panic(_) => "PANIC".to_owned(),
        }
    }

    pub fn message(&self) -> String {
        match &self.cause {
            Cause::System(error) => error.to_string(),
            Cause::Panic(text) => text.clone(),
        }
    }
}

/// Retries a system call that fails with EINTR.
pub fn retry_on_eintr<T>(mut call: impl FnMut() -> io::Result<T>) -> io::Result<T> {
    loop {
        match call() {
            Err(error) if error.kind() == io::ErrorKind::Interrupted => continue,
            result => return result,
        }
    }
}

fn panic_message(payload: &(dyn Any + Send)) -> String {
    if let Some(text) = payload.downcast_ref::<&str>() {
        (*text).to_owned()
    } else if let Some(text) = payload.downcast_ref::<String>() {
        text.clone()
    } else {
        "panic without a message".to_owned()
    }
}

#[cfg(unix)]
fn errno_name(error: &io::Error) -> String {
    macro_rules! name_of {
        ($code:expr, $($name:ident)+) => {
            match $code {
                $(libc::$name => stringify!($name).to_owned(),)+
                other => format!("E{other}"),
            }
        };
    }
    let Some(code) = error.raw_os_error() else {
        // The error comes from the standard library, e.g. because a write wrote nothing.
        return "EIO".to_owned();
    };
    name_of!(code,
        EACCES EAGAIN EBADF EBUSY ECANCELED EDQUOT EEXIST EFAULT EFBIG EINTR EINVAL EIO EISDIR ELOOP EMFILE EMLINK
        ENAMETOOLONG ENFILE ENODEV ENOENT ENOLCK ENOMEM ENOSPC ENOSYS ENOTDIR ENOTSUP ENOTTY ENXIO EOVERFLOW EPERM EPIPE
        EROFS ESPIPE ESTALE ETIMEDOUT ETXTBSY EXDEV)
}

/// Maps Windows errors to the errno names that the FileSystem interface uses.
#[cfg(windows)]
fn errno_name(error: &io::Error) -> String {
    use io::ErrorKind::*;
    match error.kind() {
        NotFound => "ENOENT",
        PermissionDenied => "EACCES",
        AlreadyExists => "EEXIST",
        StorageFull => "ENOSPC",
        QuotaExceeded => "EDQUOT",
        FileTooLarge => "EFBIG",
        IsADirectory => "EISDIR",
        NotADirectory => "ENOTDIR",
        InvalidInput => "EINVAL",
        OutOfMemory => "ENOMEM",
        Unsupported => "ENOTSUP",
        ResourceBusy => "EBUSY",
        _ => "EIO",
    }
    .to_owned()
}

#[cfg(all(test, unix))]
mod tests {
    use super::*;

    #[test]
    fn maps_os_errors_to_errno_names() {
        assert_eq!(Failure::code(Operation::Write, libc::ENOSPC).errno(), "ENOSPC");
        assert_eq!(Failure::code(Operation::Write, 5_000).errno(), "E5000");
        assert_eq!(Failure::system(Operation::Write, io::ErrorKind::WriteZero.into()).errno(), "EIO");
    }

    #[test]
    fn preserves_the_panic_message() {
        let payload = std::panic::catch_unwind(|| panic!("lost {}", 7)).unwrap_err();
        let failure = Failure::panic(Operation::Sync, payload);
        assert_eq!((failure.errno(), failure.message()), ("PANIC".to_owned(), "lost 7".to_owned()));
    }
}
