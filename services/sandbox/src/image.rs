//! A sandbox's read-only root file system: this machine's programs, or an image unpacked into a
//! directory.

use std::ffi::OsString;
use std::fs;
use std::io;
use std::path::{Path, PathBuf};

use devart_kit::sandbox::RunnerError;

/// The name of the image that uses this machine's programs.
const HOST: &str = "host";

/// The directories with this machine's programs and libraries. They hold no user data.
const PROGRAMS: [&str; 7] = ["usr", "bin", "sbin", "lib", "lib32", "lib64", "libx32"];

/// Public system files that programs need.
const KNOWLEDGE: [&str; 11] = [
    "/etc/alternatives",
    "/etc/ca-certificates",
    "/etc/group",
    "/etc/ld.so.cache",
    "/etc/localtime",
    "/etc/mime.types",
    "/etc/passwd",
    "/etc/protocols",
    "/etc/services",
    "/etc/ssl/certs",
    "/etc/ssl/openssl.cnf",
];

/// Directories that are never taken from the image.
const OWN: [&str; 8] = ["boot", "dev", "devart", "proc", "run", "sys", "tmp", "work"];

/// An available image.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum Image {
    /// This machine's programs.
    Host,
    /// An image unpacked in this directory.
    Folder(PathBuf),
}

impl Image {
    /// Finds an image by name: `host`, or a directory in `images`.
    ///
    /// # Errors
    /// When it does not exist.
    pub fn find(name: &str, images: Option<&Path>) -> Result<Self, RunnerError> {
        if name == HOST {
            return Ok(Self::Host);
        }
        // Reject names that would traverse to other directories.
        let is_plain = !name.contains('/') && !name.starts_with('.');
        let folder = images.map(|it| it.join(name));
        match folder.filter(|it| is_plain && it.is_dir()) {
            Some(folder) => Ok(Self::Folder(folder)),
            None => Err(RunnerError::Refused(format!(
                "this machine has no image {name}: use {HOST} (the machine's own programs) or an \
                 image unpacked in SANDBOX_IMAGES"
            ))),
        }
    }

    /// The bubblewrap arguments that mount the image.
    ///
    /// # Errors
    /// When it cannot be read.
    pub fn arguments(&self) -> io::Result<Vec<OsString>> {
        let mut arguments = Vec::new();
        match self {
            Self::Host => {
                for name in PROGRAMS {
                    show(&mut arguments, Path::new("/"), name.as_ref())?;
                }
                for path in KNOWLEDGE {
                    arguments.extend(["--ro-bind-try", path, path].map(OsString::from));
                }
            }
            Self::Folder(folder) => {
                for entry in fs::read_dir(folder)? {
                    let name = entry?.file_name();
                    if !OWN.iter().any(|own| name == *own) {
                        show(&mut arguments, folder, name.as_ref())?;
                    }
                }
            }
        }
        Ok(arguments)
    }
}

/// Mounts a directory entry at the sandbox's root, if it exists. A symlink stays a symlink.
fn show(arguments: &mut Vec<OsString>, folder: &Path, name: &Path) -> io::Result<()> {
    let (from, to) = (folder.join(name), Path::new("/").join(name));
    let Ok(kind) = from.symlink_metadata() else {
        return Ok(());
    };
    let (how, what) = match kind.is_symlink() {
        true => ("--symlink", fs::read_link(&from)?),
        false => ("--ro-bind", from),
    };
    arguments.extend([how.into(), what.into(), to.into()]);
    Ok(())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_name_leads_to_no_other_folder() {
        let images = std::env::temp_dir();
        assert_eq!(Image::find("host", None), Ok(Image::Host));
        for name in ["..", ".", "a/../..", "/etc", "there-is-none"] {
            let error = Image::find(name, Some(&images)).expect_err("refused");
            assert!(error.to_string().contains(name), "{error}");
        }
    }
}
