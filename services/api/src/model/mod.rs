//! What travels over HTTP: rows as they are answered, and requests as they are accepted.
//! Descriptions here become the descriptions of the OpenAPI document.

pub mod account;
pub mod action;
pub mod agent;
pub mod analytics;
pub mod approval;
pub mod approval_grant;
pub mod audit;
pub mod board;
pub mod broker;
pub mod budget;
pub mod claim;
pub mod delivery;
pub mod gateway;
pub mod github;
pub mod history;
pub mod hold;
pub mod json;
pub mod knowledge;
pub mod label;
pub mod ledger;
pub mod marketplace;
pub mod model_call;
pub mod outbox;
pub mod overview;
pub mod person;
pub mod price;
pub mod published_key;
mod published_schema;
pub mod run;
pub mod sandbox;
pub mod saved_view;
pub mod scalar;
pub mod schedule;
pub mod service;
pub mod service_account;
pub mod session;
pub mod setting;
pub mod short_id;
pub mod step;
pub mod stop;
pub mod task;
pub mod telegram;
mod validate;
pub mod workflow;

pub use validate::Validate;
