//! Projects: several teams in one installation.

mod cli;
mod gateway;
mod http;
mod http_sweep;
mod members;
mod stops;
mod sweep;
mod tasks;
