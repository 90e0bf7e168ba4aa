//! The `devart` command and the start of each program, without a running installation.

mod commands;
mod refused_starts;
mod root_and_links;
