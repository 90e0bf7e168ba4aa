//! The local stack of `devart up`: installs, builds, starts and supervises the servers of one clone.
//! The tests and the bench start their clusters and brokers with it.

// They panic when nobody reads, or the disk is full; `output` does not.
#![deny(clippy::print_stdout, clippy::print_stderr)]

#[macro_use]
extern crate devart_common;

pub mod cluster;
pub mod commands;
pub mod disk;
pub mod gateway;
pub mod git_bridge;
pub mod health;
mod listeners;
pub mod mocks;
pub mod ports;
pub mod postgres;
pub mod rabbitmq;
pub mod realtime;
pub mod secrets;
pub mod setup;
pub mod shell;
pub mod supervisor;
mod tool_servers;

pub use devart_deployment::{bridges, sandboxes};
use devart_supervisor::lock;
pub use devart_supervisor::logs;
