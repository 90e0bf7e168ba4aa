//! The rules for the files of a checkout that tools generate. The runner applies them, and the API
//! sends them to the SDKs. They are JSON, so that the SDKs' tests can read them too.

use std::sync::LazyLock;

use serde::{Deserialize, Serialize};

/// The rules.
pub static RULES: LazyLock<Rules> = LazyLock::new(|| {
    serde_json::from_str(include_str!("generated.json")).expect("generated.json has the rules")
});

/// No name or pattern has a space or a colon, which separate them for the runner's shell.
#[derive(Debug, Serialize, Deserialize)]
pub struct Rules {
    /// Patterns for the names of folders that are left out, unless the repository tracks one.
    pub folders: Vec<String>,
    /// A new folder with one of these is left out.
    pub markers: Vec<Marker>,
    /// A setup's new files with these names are proposed if the agent changes or stages them.
    pub lock_files: Vec<String>,
    /// The names of folders whose lock files belong to dependencies.
    pub vendored: Vec<String>,
}

/// A file that marks a virtual environment, a cache or a package's metadata.
#[derive(Debug, Serialize, Deserialize)]
pub struct Marker {
    /// A pattern for the folder's path.
    pub folder: String,
    /// The file's path within it.
    pub file: String,
}
