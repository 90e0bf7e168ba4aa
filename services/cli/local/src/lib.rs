//! An installation of the user's own, on their own machine.
//!
//! `embedded` runs one from the archive, without root or a clone. `assign` supplies whatever an
//! assignment in a folder lacks, there or in a clone.

// The print macros panic on a closed pipe or a full disk; `output` does not.
#![deny(clippy::print_stdout, clippy::print_stderr)]

#[macro_use]
extern crate devart_common;

pub mod assign;
pub mod embedded;
