//! The API, and who may do what through any interface.

use devart_tests::support;

mod access;
mod api;
mod database;
mod projects;
mod realtime;
