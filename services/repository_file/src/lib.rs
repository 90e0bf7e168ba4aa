//! The file in which a repository says how to install its dependencies, start its services and
//! verify a change. Also the rules for the files that those scripts generate.

pub mod generated;
mod reader;
#[cfg(test)]
mod tests;

use serde::{Deserialize, Serialize};

/// Relative to the repository's root.
pub const PATH: &str = ".github/devart.yml";

pub const MAX_BYTES: usize = 64 << 10;

/// Every key is optional. The scripts are for bash.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default)]
pub struct RepositoryFile {
    pub setup: Option<String>,
    pub services: Option<String>,
    /// In the order of the file.
    pub verify: Vec<Check>,
    /// Patterns for the test reports that those commands write, relative to the root.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub reports: Vec<String>,
}

/// A named command of `verify`.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct Check {
    pub name: String,
    pub command: String,
}

/// Why a file is invalid.
#[derive(Debug, PartialEq, Eq, thiserror::Error)]
pub enum Error {
    #[error(
        "{} is larger than 64 KiB: move long scripts to files of their own",
        PATH
    )]
    TooLarge,
    #[error("{}, line {line}: {cause}", PATH)]
    Invalid { line: usize, cause: String },
}

impl Error {
    fn at(line: usize, cause: impl Into<String>) -> Self {
        let cause = cause.into();
        Self::Invalid { line, cause }
    }
}

impl RepositoryFile {
    /// Parses YAML in UTF-8, or in UTF-16 with a byte order mark.
    ///
    /// # Errors
    /// When the file is too large or invalid.
    pub fn parse(bytes: &[u8]) -> Result<Self, Error> {
        if bytes.len() > MAX_BYTES {
            return Err(Error::TooLarge);
        }
        reader::read(&decode(bytes)?)
    }
}

fn decode(bytes: &[u8]) -> Result<String, Error> {
    let (text, encoding, is_malformed) = encoding_rs::UTF_8.decode(bytes);
    let text = text.replace("\r\n", "\n").replace('\r', "\n");
    for (line, content) in (1..).zip(text.lines()) {
        let cause = if content.contains('\0') {
            "the line contains a NUL character".to_owned()
        } else if is_malformed && content.contains(char::REPLACEMENT_CHARACTER) {
            format!("the line is not valid {}", encoding.name())
        } else {
            continue;
        };
        return Err(Error::at(line, cause + ": save the file as UTF-8"));
    }
    Ok(text)
}
