//! The model gateway, with the mock provider behind it.

mod activity;
mod bad_input;
mod batch_callers;
mod batches;
mod billing;
mod budgets;
mod catalog;
mod clients;
mod compression;
mod crashes;
mod crowds;
mod cut_replies;
mod deployments;
mod fixtures;
mod gemini;
mod health;
mod key_files;
mod keys;
mod media;
mod models;
mod named_input;
mod other_models;
mod presumed;
mod prices;
mod provider_fetch;
mod provider_objects;
mod provider_quirks;
mod rate_limits;
mod record;
mod redated;
mod search;
mod stored_messages;
mod unfinished;

pub use fixtures::*;
