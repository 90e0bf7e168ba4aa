//! Background worker support that pgrx does not provide.

use std::ffi::c_int;

use pgrx::prelude::*;

/// Whether the server is starting and loading `shared_preload_libraries`.
pub fn server_starts() -> bool {
    // SAFETY: Postgres processes are single-threaded.
    unsafe { pg_sys::process_shared_preload_libraries_in_progress }
}

/// Makes SIGTERM terminate the worker like a session: at the next safe point, even during a lock
/// wait.
pub fn obey_sigterm() {
    #[cfg(any(feature = "pg15", feature = "pg16", feature = "pg17"))]
    use pg_sys::pqsignal;
    #[cfg(not(any(feature = "pg15", feature = "pg16", feature = "pg17")))]
    use pg_sys::pqsignal_be as pqsignal;

    // `pg_sys::die` is a Rust wrapper, which cannot be a signal handler.
    unsafe extern "C-unwind" {
        #[cfg(any(feature = "pg15", feature = "pg16", feature = "pg17", feature = "pg18"))]
        fn die(signal: c_int);
        #[cfg(not(any(feature = "pg15", feature = "pg16", feature = "pg17", feature = "pg18")))]
        fn die(signal: c_int, sender: *const pg_sys::pg_signal_info);
    }
    // SAFETY: sets up signals before anything else happens, as background workers do.
    unsafe {
        pqsignal(pg_sys::SIGTERM as c_int, Some(die));
        pg_sys::BackgroundWorkerUnblockSignals();
    }
}

/// Registers `tidy_up` to run when the process exits, before it detaches from shared memory. It
/// must not fail.
pub fn before_exit(tidy_up: fn()) {
    // SAFETY: the callback is a function of this library, which is never unloaded, and it expects a
    // function pointer as its argument.
    unsafe { pg_sys::before_shmem_exit(Some(on_exit), pg_sys::Datum::from(tidy_up as usize)) };
}

#[pg_guard]
unsafe extern "C-unwind" fn on_exit(_code: c_int, tidy_up: pg_sys::Datum) {
    // SAFETY: `before_exit` passed a `fn()`.
    let tidy_up: fn() = unsafe { std::mem::transmute(tidy_up.value()) };
    tidy_up();
}

/// Exits with status 1, so that the server restarts the worker.
pub fn end() -> ! {
    // SAFETY: proc_exit is the standard way to end a Postgres process.
    unsafe { pg_sys::proc_exit(1) };
    // The bindings for Postgres 18 and later do not declare that proc_exit never returns.
    #[cfg(not(any(feature = "pg15", feature = "pg16", feature = "pg17")))]
    unreachable!("the process has ended")
}
