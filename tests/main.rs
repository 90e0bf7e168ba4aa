//! What crosses the boundaries of devart's parts, with real processes: races, restarts, permissions,
//! dump and restore, the API, the SDK. One folder per area, one file per behaviour.
//!
//! Needs the extension installed (`devart setup`) and the services built
//! (`cargo build --bins`); `make test` does both.

use devart_tests::support;

mod access;
mod api;
mod applications;
mod approvals;
mod chaos;
mod cli;
mod console;
mod dashboards;
mod database;
mod docs;
mod erasure;
mod gateway;
mod github;
mod installation;
mod knowledge;
mod marketplace;
mod mcp;
mod money;
mod network;
mod outbox;
mod projects;
mod rabbitmq;
mod real;
mod realtime;
mod runner;
mod sandboxes;
mod sdk;
mod slack;
mod steps;
mod supabase;
mod surface;
mod tasks;
mod telegram;
mod tools;
mod traces;
mod upgrade;
mod webhooks;
mod workflows;
