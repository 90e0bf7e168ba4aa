//! One file per question.

pub mod applications;
pub mod backlog;
pub mod bridge;
pub mod budget;
pub mod concurrency;
pub mod console;
pub mod costly;
pub mod create;
pub mod create_by_api;
pub mod deferred;
pub mod finished;
pub mod gateway;
pub mod knowledge;
pub mod lists;
pub mod long_transaction;
pub mod memory;
pub mod peers;
pub mod pickup;
pub mod projects;
pub mod realtime;
pub mod round_trips;
pub mod sandboxes;
pub mod steps;
pub mod webhooks;
pub mod workflow;
pub mod year;
