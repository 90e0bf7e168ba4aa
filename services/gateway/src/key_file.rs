//! A provider's key in a file that another program renews. It is read for each call, since
//! modification times do not show every rewrite or symlink swap.

use std::path::PathBuf;
use std::sync::{Mutex, MutexGuard, PoisonError};

use anyhow::{Result, ensure};
use secrecy::{ExposeSecret, SecretString};

const LARGEST_FILE: u64 = 64 * 1024;

/// Calls in flight may still use earlier keys, which must be redacted too.
const KEPT_KEYS: usize = 16;

/// A key file, and the keys that it has held.
pub struct KeyFile {
    /// Errors name this instead of the path, which may be a key that was pasted by mistake.
    pub variable: String,
    path: PathBuf,
    seen: Mutex<Seen>,
}

#[derive(Default)]
struct Seen {
    /// Newest first.
    keys: Vec<SecretString>,
    is_problem_logged: bool,
}

impl KeyFile {
    pub fn new(variable: String, path: &str) -> Self {
        Self {
            variable,
            path: path.into(),
            seen: Mutex::default(),
        }
    }

    /// The file's key, or the previous one while the file is unusable, as it is during a rotation.
    pub async fn key(&self) -> Result<SecretString, String> {
        let read = self.read().await;
        let mut seen = self.seen();
        match read {
            Ok(key) => {
                seen.keys.retain(|it| it.expose_secret() != key);
                seen.keys.insert(0, key.as_str().into());
                seen.keys.truncate(KEPT_KEYS);
                seen.is_problem_logged = false;
                Ok(key.into())
            }
            Err(error) => {
                let problem = format!("cannot read a key from {}: {error}", self.variable);
                if !std::mem::replace(&mut seen.is_problem_logged, true) {
                    tracing::warn!("{problem}");
                }
                seen.keys.first().cloned().ok_or(problem)
            }
        }
    }

    pub fn recent_keys(&self) -> Vec<SecretString> {
        self.seen().keys.clone()
    }

    fn seen(&self) -> MutexGuard<'_, Seen> {
        self.seen.lock().unwrap_or_else(PoisonError::into_inner)
    }

    async fn read(&self) -> Result<String> {
        let metadata = tokio::fs::metadata(&self.path).await?;
        ensure!(metadata.is_file(), "it is not a regular file");
        ensure!(metadata.len() <= LARGEST_FILE, "it is larger than 64 KiB");
        parse(&tokio::fs::read(&self.path).await?)
    }
}

/// Parses a key in UTF-8, or in UTF-16 with a byte order mark.
fn parse(bytes: &[u8]) -> Result<String> {
    let (text, _, is_malformed) = encoding_rs::UTF_8.decode(bytes);
    ensure!(
        !is_malformed && !text.contains('\0'),
        "the file is not UTF-8, or UTF-16 with a byte order mark; save it as UTF-8"
    );
    let key = text.trim_matches(|it: char| it.is_whitespace() || "\u{feff}\u{1a}\"'".contains(it));
    ensure!(!key.is_empty() && key != "Bearer", "the file is empty");
    let token = key.strip_prefix("Bearer ").unwrap_or(key);
    let is_assignment = token.contains("_KEY=") || token.contains("_TOKEN=");
    ensure!(
        !is_assignment && token.bytes().all(|it| it.is_ascii_graphic() && it != b'"'),
        "the file must hold only the key, in ASCII on one line"
    );
    Ok(key.to_owned())
}
