//! The folder of environment files: `NAME=value` lines that systemd and a shell both read.

use std::collections::BTreeMap;
use std::fs::{self, OpenOptions};
use std::io::Write;
use std::os::unix::fs::{MetadataExt, OpenOptionsExt, fchown};
use std::path::{Path, PathBuf};

use anyhow::{Context, Result, ensure};
use devart_common::env_file;

const HEADER: &str = "# Written by `devart init`, which keeps the lines that you add.\n";

/// One variable of a file.
pub struct Line {
    name: String,
    value: String,
    earlier: Earlier,
}

/// How to treat a value that the file already has.
enum Earlier {
    Replaced,
    Kept,
    /// Keep the URL, but replace its password with this percent-encoded one.
    KeptWithPassword(String),
    /// Keep the value if it is public keys, given as JSON or as `@FILE`.
    KeptIfKeys,
}

impl Line {
    /// A line that replaces an earlier value.
    pub fn set(name: &str, value: &str) -> Self {
        Self {
            name: name.to_owned(),
            value: value.to_owned(),
            earlier: Earlier::Replaced,
        }
    }

    /// A line that sets `chosen`. Without `chosen`, it sets `default` if the file lacks the
    /// variable.
    pub fn or_default(name: &str, chosen: Option<&str>, default: &str) -> Self {
        match chosen {
            Some(value) => Self::set(name, value),
            None => Self {
                earlier: Earlier::Kept,
                ..Self::set(name, default)
            },
        }
    }

    /// A line with a database URL. If the file already has the URL, only its password is replaced.
    pub fn login(name: &str, url: &str, encoded_password: String) -> Self {
        Self {
            earlier: Earlier::KeptWithPassword(encoded_password),
            ..Self::set(name, url)
        }
    }

    /// A secret that verifies tokens, unless the file has public keys in its place.
    pub fn unless_keys(name: &str, secret: &str) -> Self {
        Self {
            earlier: Earlier::KeptIfKeys,
            ..Self::set(name, secret)
        }
    }

    /// The text that takes the place of an earlier assignment.
    fn replacing(&self, old: &str) -> String {
        let kept = match &self.earlier {
            Earlier::Replaced => None,
            Earlier::Kept => Some(old.to_owned()),
            Earlier::KeptWithPassword(password) => with_password(old, password),
            Earlier::KeptIfKeys => {
                let value = old.split_once('=').map_or("", |(_, value)| value);
                let value = value.trim_start_matches([' ', '"', '\'']);
                value.starts_with(['{', '@']).then(|| old.to_owned())
            }
        };
        kept.unwrap_or_else(|| self.render())
    }

    fn is_assigned_by(&self, text: &str) -> bool {
        let text = text.trim_start();
        let text = text.strip_prefix("export ").unwrap_or(text);
        text.split_once('=')
            .is_some_and(|(name, _)| name.trim() == self.name)
    }

    fn render(&self) -> String {
        let is_plain = |it: char| it.is_ascii_alphanumeric() || "_-.,:/@%+=?".contains(it);
        match self.value.chars().all(is_plain) {
            true => format!("{}={}", self.name, self.value),
            false => format!("{}={}", self.name, env_file::quote(&self.value)),
        }
    }
}

/// Replaces the password in the assignment of a URL, if it has the form `://USER:PASSWORD@`.
fn with_password(assignment: &str, password: &str) -> Option<String> {
    let (start, rest) = assignment.split_once("://")?;
    let authority = rest.split(['/', '?', ' ']).next()?;
    let (login, _) = authority.rsplit_once('@')?;
    let (user, _) = login.split_once(':')?;
    let server = rest.strip_prefix(login)?;
    Some(format!("{start}://{user}:{password}{server}"))
}

/// The folder of environment files.
pub struct Files(pub PathBuf);

impl Files {
    /// The file of one service.
    pub fn path(&self, service: &str) -> PathBuf {
        self.0.join(format!("{service}.env"))
    }

    /// The variables of one service that have a value. A missing file has none.
    pub fn read(&self, service: &str) -> Result<BTreeMap<String, String>> {
        let mut values = env_file::read(&self.path(service))?;
        values.retain(|_, value| !value.is_empty());
        Ok(values)
    }

    /// Puts the lines into a service's file, and keeps its other lines. Returns whether it changed.
    pub fn update(&self, service: &str, lines: &[Line]) -> Result<bool> {
        let path = self.path(service);
        let earlier = match path.exists() {
            true => fs::read_to_string(&path).with_context(|| path.display().to_string())?,
            false => HEADER.to_owned(),
        };
        let text = merge(&earlier, lines)?;
        if text == earlier {
            return Ok(false);
        }
        let written = fs::create_dir_all(&self.0).and_then(|()| replace(&path, &text));
        written.with_context(|| {
            format!(
                "could not write {} (--env-dir chooses another folder)",
                path.display()
            )
        })?;
        Ok(true)
    }
}

fn merge(earlier: &str, lines: &[Line]) -> Result<String> {
    let mut text: Vec<String> = earlier.lines().map(str::to_owned).collect();
    for line in lines {
        let name = &line.name;
        ensure!(
            !line.value.contains(['\n', '\r']),
            "{name} contains a line break"
        );
        if !text.iter().any(|it| line.is_assigned_by(it)) {
            text.push(line.render());
        } else {
            for old in text.iter_mut().filter(|it| line.is_assigned_by(it)) {
                *old = line.replacing(old.as_str());
            }
        }
    }
    Ok(text.join("\n") + "\n")
}

/// Replaces a file atomically, keeping its owner and mode. A new file is private.
fn replace(path: &Path, text: &str) -> std::io::Result<()> {
    let temporary = path.with_extension("new");
    let _ = fs::remove_file(&temporary);
    let mut file = OpenOptions::new()
        .write(true)
        .create_new(true)
        .mode(0o600)
        .open(&temporary)?;
    if let Ok(earlier) = fs::metadata(path) {
        fchown(&file, Some(earlier.uid()), Some(earlier.gid()))?;
        file.set_permissions(earlier.permissions())?;
    }
    file.write_all(text.as_bytes())?;
    file.sync_all()?;
    fs::rename(&temporary, path)
}
