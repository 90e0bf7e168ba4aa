//! What every part of the `devart` command needs: printing, connecting to a database, and the files
//! of an installation.

// They panic when nobody reads, or the disk is full; `output` does not.
#![deny(clippy::print_stdout, clippy::print_stderr)]

// First, for its macros.
#[macro_use]
pub mod output;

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
pub mod sourced;
pub mod text_file;
