//! `--workspace`: the command's changed files and its session are saved with the task.

mod leftovers;
mod notes;
mod options;
mod saved;
mod saver;
mod store;
mod tracker;

pub use leftovers::Leftovers;
pub use notes::Notes;
pub use options::Options;
pub use saved::Saved;
pub use saver::Saver;
