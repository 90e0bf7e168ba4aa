//! The commands that operate any devart installation, through its API. A few use
//! its database.

// The print macros panic on a closed pipe or a full disk; `output` does not.
#![deny(clippy::print_stdout, clippy::print_stderr)]

#[macro_use]
extern crate devart_common;

pub mod api;
mod browser;
pub mod columns;
pub mod commands;
pub mod coverage;
pub mod documents;
pub mod git;
pub mod given_keys;
pub mod ids;
pub mod names;
pub mod people;
pub mod postgres_tools;
pub mod project;
mod question;
pub mod remote;
pub mod search;
pub mod session;
pub mod table;
pub mod target;
pub mod variables;
pub mod yaml;
