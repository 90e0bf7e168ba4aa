//! Makes this program runnable in any image, by mounting it with its libraries and dynamic loader.

use std::collections::BTreeSet;
use std::ffi::OsString;
use std::fs;
use std::io;
use std::path::{Path, PathBuf};

/// The directory at which this program is mounted in a sandbox.
const FOLDER: &str = "/devart";

/// The paths of this program and its libraries.
#[derive(Debug, Clone)]
pub struct OwnProgram {
    program: PathBuf,
    /// Includes the dynamic loader.
    libraries: BTreeSet<PathBuf>,
}

impl OwnProgram {
    /// Locates the running program and its loaded libraries.
    ///
    /// # Errors
    /// When `/proc` cannot be read.
    pub fn find() -> io::Result<Self> {
        let maps = fs::read_to_string("/proc/self/maps")?;
        Ok(Self {
            program: std::env::current_exe()?,
            libraries: libraries(&maps),
        })
    }

    /// The bubblewrap arguments that mount this program and its libraries.
    pub fn arguments(&self) -> Vec<OsString> {
        let mut arguments = Vec::new();
        for path in self.libraries.iter().chain([&self.program]) {
            arguments.extend(["--ro-bind".into(), path.into(), inside(path).into()]);
        }
        arguments
    }

    /// The command line that runs this program in a sandbox.
    pub fn call(&self) -> Vec<OsString> {
        let loader = self.libraries.iter().find(|it| is_loader(it));
        let loading = loader.map(|loader| {
            let loader = inside(loader).into();
            [loader, "--library-path".into(), FOLDER.into()]
        });
        let loading = loading.into_iter().flatten();
        loading.chain([inside(&self.program).into()]).collect()
    }
}

fn inside(path: &Path) -> PathBuf {
    Path::new(FOLDER).join(path.file_name().unwrap_or_default())
}

fn is_loader(path: &Path) -> bool {
    let name = path.file_name().unwrap_or_default().to_string_lossy();
    name.starts_with("ld-") || name.starts_with("ld.")
}

/// Extracts the shared libraries from `/proc/self/maps`.
fn libraries(maps: &str) -> BTreeSet<PathBuf> {
    let paths = maps
        .lines()
        .filter_map(|line| line.find('/').map(|at| &line[at..]));
    let libraries = paths.filter(|path| path.ends_with(".so") || path.contains(".so."));
    libraries.map(PathBuf::from).collect()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn libraries_are_read_from_the_memory_map() {
        let maps = "\
55d0-55d1 r-xp 00000000 fe:00 1 /srv/devart-sandbox
7f10-7f11 r--p 00000000 fe:00 2 /usr/lib/x86_64-linux-gnu/libc.so.6
7f11-7f12 r-xp 00001000 fe:00 2 /usr/lib/x86_64-linux-gnu/libc.so.6
7f20-7f21 r-xp 00000000 fe:00 3 /usr/lib/x86_64-linux-gnu/ld-linux-x86-64.so.2
7f30-7f31 rw-p 00000000 00:00 0 [stack]
";
        let own = OwnProgram {
            program: "/srv/devart-sandbox".into(),
            libraries: libraries(maps),
        };
        assert_eq!(own.libraries.len(), 2);
        let call = [
            "/devart/ld-linux-x86-64.so.2",
            "--library-path",
            "/devart",
            "/devart/devart-sandbox",
        ];
        assert_eq!(own.call(), call);
    }
}
