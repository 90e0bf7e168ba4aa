//! Projects: several teams in one installation.

mod gateway;
mod members;
mod sweep;
