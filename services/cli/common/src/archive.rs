//! The archive of the embedded installation: devart's programs in `bin`, and a PostgreSQL of their
//! own in `postgres`.

use std::path::PathBuf;
use std::process::Command;
use std::sync::LazyLock;

/// The unpacked archive that this program belongs to.
pub struct Archive {
    /// The folder of devart's programs.
    pub bin: PathBuf,
    /// The major version of its PostgreSQL.
    pub major: String,
    /// The parent of PostgreSQL's `bin` and `lib`.
    postgres: PathBuf,
}

/// `None` if this program was built in a clone, or installed from a package.
pub fn find() -> Option<&'static Archive> {
    static FOUND: LazyLock<Option<Archive>> = LazyLock::new(|| {
        let bin = std::env::current_exe().ok()?.parent()?.to_owned();
        let versions = bin.parent()?.join("postgres/lib/postgresql");
        let version = std::fs::read_dir(versions).ok()?.next()?.ok()?;
        Some(Archive {
            bin,
            major: version.file_name().into_string().ok()?,
            postgres: version.path(),
        })
    });
    FOUND.as_ref()
}

impl Archive {
    /// One of PostgreSQL's programs, without the user's environment.
    pub fn postgres(&self, name: &str) -> Command {
        let mut command = Command::new(self.postgres.join("bin").join(name));
        command
            .env_clear()
            .env("LD_LIBRARY_PATH", self.postgres.join("lib"))
            .env("LC_ALL", "C.UTF-8");
        command
    }
}
