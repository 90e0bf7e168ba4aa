//! What a sandbox sees of a system, read-only: this machine's programs, or an image that somebody
//! has unpacked into a folder.

use std::ffi::OsString;
use std::fs;
use std::io;
use std::path::{Path, PathBuf};

use devart_kit::sandbox::RunnerError;

/// The image that is this machine.
const HOST: &str = "host";

/// Where programs and libraries are on this machine. Nothing of people is there.
const PROGRAMS: [&str; 7] = ["usr", "bin", "sbin", "lib", "lib32", "lib64", "libx32"];

/// What programs want to know of this machine, and anybody may.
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

/// Places that each sandbox has of its own.
const OWN: [&str; 8] = ["boot", "dev", "devart", "proc", "run", "sys", "tmp", "work"];

/// An image that is there.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum Image {
    /// This machine.
    Host,
    /// What was unpacked here.
    Folder(PathBuf),
}

impl Image {
    /// The image of this name: `host`, or a folder in `images`.
    ///
    /// # Errors
    /// When there is none.
    pub fn find(name: &str, images: Option<&Path>) -> Result<Self, RunnerError> {
        if name == HOST {
            return Ok(Self::Host);
        }
        // A name with a path in it would lead to other folders.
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

    /// How bubblewrap is told to show it.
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

/// Shows an entry of a folder at the root, if it is there; a link stays one.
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
