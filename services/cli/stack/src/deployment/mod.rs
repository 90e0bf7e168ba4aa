//! A deployment outside a clone: a database of the operator's own, and one environment file for
//! each service.

pub mod environment;
pub mod files;
pub mod health;
pub mod logins;
pub mod requirements;

/// An environment variable, unless it is empty.
pub fn variable(name: &str) -> Option<String> {
    std::env::var(name).ok().filter(|value| !value.is_empty())
}
