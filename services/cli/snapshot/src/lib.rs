//! Finds, archives and restores the changes of a workspace. Folders and archives are untrusted:
//! nothing here follows a link or runs git.

mod archive;
mod changes;
mod content;
mod copy;
mod export;
mod folder;
mod git;
mod manifest;
mod prune;
mod restore;
mod scan;
mod secrets;

pub use archive::{Archives, TooLarge, write_archive};
pub use changes::{Area, Change, Changes, State};
pub use export::{SAVED_GIT, export};
pub use folder::Folder;
pub use restore::restore;
pub use scan::{DEFAULT_EXCLUDED, Scanner, Selection};
pub use secrets::Secrets;
