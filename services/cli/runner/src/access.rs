//! The rights that differ between the sandboxes of one directory.

use std::path::PathBuf;

#[derive(Default)]
pub struct Access {
    /// The URLs of devart's services that it can reach.
    pub services: Vec<String>,
    /// Whether it can change the runner's own git repository.
    pub owns_repository: bool,
    /// A further folder that it can read.
    pub readable: Option<PathBuf>,
    /// Whether `HOME` has the same path for every task. Cached files contain that path.
    pub has_fixed_home: bool,
}

impl Access {
    /// For a repository's scripts, which do not reach devart.
    pub fn for_scripts() -> Self {
        Self {
            has_fixed_home: true,
            ..Self::default()
        }
    }
}

/// `TMPDIR` in a sandbox. It is short, because the path of a Unix socket has at most 107 bytes.
pub const TMPDIR: &str = "/devart/tmp";
