//! A seccomp filter for system calls that could bypass a sandbox's isolation or limits.
//!
//! A network namespace does not confine sockets to a virtual machine's host, kernel keyrings are
//! shared, and memory that belongs to no process is not accounted. Bubblewrap's own process in the
//! sandbox has neither this filter nor limits, so taking it over would escape both.
//!
//! The BPF program is assembled directly because `seccompiler` cannot reject a range of call
//! numbers, which is needed to block the x32 ABI, and has only one error code per filter.

use std::io;

use libc::{
    AF_INET, AF_INET6, AF_NETLINK, AF_UNIX, BPF_ABS, BPF_JEQ, BPF_JGE, BPF_JMP, BPF_K, BPF_LD,
    BPF_RET, BPF_W, SECCOMP_RET_ALLOW, SECCOMP_RET_ERRNO, c_long, sock_filter, sock_fprog,
};

#[cfg(target_arch = "x86_64")]
const ARCHITECTURE: u32 = 0xc000_003e;
#[cfg(target_arch = "aarch64")]
const ARCHITECTURE: u32 = 0xc000_00b7;

/// The first system call number of the x32 ABI, which duplicates the x86-64 calls.
const SECOND_NUMBERS: u32 = 0x4000_0000;

/// The offsets of the call number, architecture and arguments in `seccomp_data`.
const NUMBER: u32 = 0;
const CALLERS_ARCHITECTURE: u32 = 4;
const FIRST_ARGUMENT: u32 = 16;
const SECOND_ARGUMENT: u32 = 24;

/// The PID of bubblewrap's process in a sandbox. Its `/proc` directory is hidden (`bubblewrap`).
const BUBBLEWRAP: u32 = 1;

const REFUSED: [c_long; 12] = [
    libc::SYS_add_key,
    libc::SYS_bpf,
    libc::SYS_io_uring_enter,
    libc::SYS_io_uring_register,
    libc::SYS_io_uring_setup,
    libc::SYS_keyctl,
    libc::SYS_perf_event_open,
    libc::SYS_pidfd_getfd,
    libc::SYS_process_vm_readv,
    libc::SYS_process_vm_writev,
    libc::SYS_request_key,
    libc::SYS_userfaultfd,
];

/// Calls that bypass limits of memory and CPU. Postgres, .NET and Chromium need them, so a sandbox
/// without such limits allows them.
pub const BYPASSING_LIMITS: [c_long; 4] = [
    libc::SYS_memfd_create,
    libc::SYS_msgget,
    libc::SYS_sched_setaffinity,
    libc::SYS_shmget,
];

/// The socket families that a network namespace confines.
const FAMILIES: [i32; 4] = [AF_UNIX, AF_INET, AF_INET6, AF_NETLINK];

/// Installs the filter for this process and its descendants.
///
/// # Errors
/// When the kernel does not support seccomp filters.
pub fn install(also_refused: &[c_long]) -> io::Result<()> {
    let mut program = program(also_refused);
    let program = sock_fprog {
        len: program.len() as u16,
        filter: program.as_mut_ptr(),
    };
    // SAFETY: the kernel copies the program, which outlives this call. It is short, and each of its
    // jumps stays within it, which the kernel also checks.
    let installed = unsafe {
        libc::prctl(
            libc::PR_SET_SECCOMP,
            libc::SECCOMP_MODE_FILTER,
            &raw const program,
        )
    };
    match installed {
        0 => Ok(()),
        _ => Err(io::Error::last_os_error()),
    }
}

fn program(also_refused: &[c_long]) -> Vec<sock_filter> {
    let no_such_call = answer(SECCOMP_RET_ERRNO | libc::ENOSYS as u32);
    let mut program = vec![
        load(CALLERS_ARCHITECTURE),
        skip_if(BPF_JEQ, ARCHITECTURE, 1),
        no_such_call,
        load(NUMBER),
        skip_unless(BPF_JGE, SECOND_NUMBERS, 1),
        no_such_call,
    ];
    for &call in REFUSED.iter().chain(also_refused) {
        program.extend([skip_unless(BPF_JEQ, call as u32, 1), no_such_call]);
    }
    // Allow ptrace for debuggers, except on bubblewrap's process.
    program.extend([
        skip_unless(BPF_JEQ, libc::SYS_ptrace as u32, 4),
        load(SECOND_ARGUMENT),
        skip_unless(BPF_JEQ, BUBBLEWRAP, 1),
        answer(SECCOMP_RET_ERRNO | libc::EPERM as u32),
        answer(SECCOMP_RET_ALLOW),
    ]);
    let mut socket = vec![load(FIRST_ARGUMENT)];
    for family in FAMILIES {
        let allow = answer(SECCOMP_RET_ALLOW);
        socket.extend([skip_unless(BPF_JEQ, family as u32, 1), allow]);
    }
    socket.push(answer(SECCOMP_RET_ERRNO | libc::EAFNOSUPPORT as u32));
    let length = socket.len() as u8;
    program.push(skip_unless(BPF_JEQ, libc::SYS_socket as u32, length));
    program.append(&mut socket);
    program.push(answer(SECCOMP_RET_ALLOW));
    program
}

fn load(offset: u32) -> sock_filter {
    instruction(BPF_LD | BPF_W | BPF_ABS, offset, 0, 0)
}

fn answer(answer: u32) -> sock_filter {
    instruction(BPF_RET | BPF_K, answer, 0, 0)
}

fn skip_if(comparison: u32, value: u32, instructions: u8) -> sock_filter {
    instruction(BPF_JMP | BPF_K | comparison, value, instructions, 0)
}

fn skip_unless(comparison: u32, value: u32, instructions: u8) -> sock_filter {
    instruction(BPF_JMP | BPF_K | comparison, value, 0, instructions)
}

fn instruction(code: u32, k: u32, jt: u8, jf: u8) -> sock_filter {
    let code = code as u16;
    sock_filter { code, jt, jf, k }
}
