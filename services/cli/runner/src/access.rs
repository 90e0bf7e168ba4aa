//! The rights that differ between the sandboxes of one directory.

#[derive(Default)]
pub struct Access {
    /// The URLs of devart's services that it can reach.
    pub services: Vec<String>,
    /// Whether it can change the runner's own git repository.
    pub owns_repository: bool,
    /// Whether `HOME` has the same path for every task. Cached files contain that path.
    pub has_fixed_home: bool,
}

/// `TMPDIR` in a sandbox. It is short, because the path of a Unix socket has at most 107 bytes.
pub const TMPDIR: &str = "/devart/tmp";
