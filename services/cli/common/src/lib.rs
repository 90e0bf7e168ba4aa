//! Code that all parts of the `devart` command share: printing, database connections, and the files
//! of an installation.

// The print macros panic on a closed pipe or a full disk; `output` does not.
#![deny(clippy::print_stdout, clippy::print_stderr)]

// Declared first, so that the other modules can use its macros.
#[macro_use]
pub mod output;

pub mod archive;
pub mod colors;
pub mod database;
pub mod dotenv;
pub mod env_dir;
pub mod env_file;
pub mod hash;
pub mod installation;
pub mod layout;
pub mod ownership;
pub mod progress;
pub mod random;
pub mod run_as;
pub mod shell;
pub mod sourced;
pub mod text_file;
