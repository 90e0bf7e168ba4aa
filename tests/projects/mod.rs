//! Projects: several teams in one installation.

mod members;
mod stops;
mod sweep;
mod tasks;
