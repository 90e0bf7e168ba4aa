//! A deployment outside a clone: a database of the operator's own, and one environment file for
//! each service.

// The print macros panic on a closed pipe or a full disk; `output` does not.
#![deny(clippy::print_stdout, clippy::print_stderr)]

#[macro_use]
extern crate devart_common;

pub mod apparmor_check;
pub mod bridges;
pub mod checks;
pub mod commands;
pub mod default_checks;
pub mod environment;
pub mod files;
pub mod gateway;
pub mod github_checks;
pub mod health;
pub mod logins;
pub mod model_checks;
pub mod policy_checks;
pub mod probe;
pub mod realtime;
pub mod recovery_check;
pub mod requirements;
pub mod sandboxes;
pub mod settings;
pub mod tool_checks;

/// An environment variable, unless it is empty.
pub fn variable(name: &str) -> Option<String> {
    std::env::var(name).ok().filter(|value| !value.is_empty())
}
