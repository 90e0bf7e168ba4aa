//! Allocator settings that limit the memory use of an idle process.

/// Blocks of at least this size get their own mapping, which is released when they are freed.
#[cfg(target_env = "gnu")]
const OWN_MAPPING_BYTES: libc::c_int = 1024 * 1024;

/// Makes the allocator return large blocks to the OS. By default glibc keeps them in its arenas
/// after the first few, so three password checks (19 MiB each) would stay resident permanently.
pub fn give_big_blocks_back() {
    #[cfg(target_env = "gnu")]
    // SAFETY: mallopt takes two integers and no pointers; setting a parameter explicitly switches
    // its automatic adjustment off and has no other effect.
    unsafe {
        libc::mallopt(libc::M_MMAP_THRESHOLD, OWN_MAPPING_BYTES);
    }
}

/// Keeps some freed memory for reuse. With glibc's default trim threshold of 128 KiB, each large
/// request would cause page faults.
pub fn keep_spare_memory() {
    #[cfg(target_env = "gnu")]
    // SAFETY: mallopt takes two integers and no pointers.
    unsafe {
        libc::mallopt(libc::M_TRIM_THRESHOLD, 8 * OWN_MAPPING_BYTES);
    }
}

/// Returns free memory to the OS from the thread arenas, where glibc keeps it after a burst.
pub fn give_free_memory_back() {
    #[cfg(target_env = "gnu")]
    // SAFETY: malloc_trim takes a number and no pointers, and may be called at any time.
    unsafe {
        libc::malloc_trim(0);
    }
}
