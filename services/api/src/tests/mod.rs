//! Unit tests of the area crates. They are here so that those crates are compiled only once.

mod bodies;
mod broker;
mod claims;
mod queries;
mod services;
mod steps;
mod tasks;
