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

/// Directories that are not mounted from the image. `etc` gets the image's entries, except `hosts`.
const OWN: [&str; 9] = [
    "boot", "dev", "devart", "etc", "proc", "run", "sys", "tmp", "work",
];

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
                show_etc(&mut arguments, folder)?;
            }
        }
        Ok(arguments)
    }
}

/// Whether a path is a part of the image `host`.
pub fn host_has(path: &Path) -> bool {
    let mut parts = PROGRAMS.iter().chain(&KNOWLEDGE);
    parts.any(|it| path.starts_with(Path::new("/").join(it)))
}

/// An image's own `hosts` is usually empty, because container runtimes supply one.
fn show_etc(arguments: &mut Vec<OsString>, folder: &Path) -> io::Result<()> {
    let etc = folder.join("etc").canonicalize().ok();
    let folder = folder.canonicalize()?;
    // A link could lead to this machine's files.
    let Some(etc) = etc.filter(|it| it.starts_with(&folder)) else {
        return Ok(());
    };
    for entry in fs::read_dir(etc)? {
        let name = entry?.file_name();
        if name != "hosts" {
            show(arguments, &folder, &Path::new("etc").join(name))?;
        }
    }
    Ok(())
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
    fn an_image_keeps_its_etc_without_hosts() -> io::Result<()> {
        let folder = std::env::temp_dir().join(format!("devart-image-{}", uuid::Uuid::new_v4()));
        fs::create_dir_all(folder.join("etc/ssl"))?;
        fs::write(folder.join("etc/hosts"), "")?;
        let arguments = Image::Folder(folder.clone()).arguments()?;
        assert_eq!(arguments[2..], ["/etc/ssl"]);
        fs::remove_dir_all(folder)
    }

    #[test]
    fn image_name_cannot_escape_its_folder() {
        let images = std::env::temp_dir();
        assert_eq!(Image::find("host", None), Ok(Image::Host));
        for name in ["..", ".", "a/../..", "/etc", "there-is-none"] {
            let error = Image::find(name, Some(&images)).expect_err("refused");
            assert!(error.to_string().contains(name), "{error}");
        }
    }
}
