//! Projects: several teams in one installation.

mod members;
mod sweep;
