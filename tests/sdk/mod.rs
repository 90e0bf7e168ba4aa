//! The Python SDK's own tests, the examples' and the template's, against the real API and a real broker.

pub mod frameworks;
mod own_login;
mod shared_commits;
mod suites;
mod surroundings;
mod typescript;

use crate::support::python::{agents, python};
