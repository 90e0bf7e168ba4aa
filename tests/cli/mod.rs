//! The `devart` command and the start of each program, without a running installation.

mod backup;
mod config;
mod doctor;
mod help;
mod ids;
mod init;
mod login;
mod recovery;
mod refused_starts;
mod root_and_links;
mod target;
mod through_api;
mod tracebacks;
