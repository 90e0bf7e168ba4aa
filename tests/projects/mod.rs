//! Projects: several teams in one installation.

mod cli;
mod gateway;
mod http;
mod http_sweep;
mod members;
mod money;
mod stops;
mod sweep;
mod tasks;
