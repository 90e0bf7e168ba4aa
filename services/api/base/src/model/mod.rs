//! Request and response types. Their doc comments become the descriptions in the OpenAPI document.

pub mod action;
pub mod agent;
pub mod budget;
pub mod day;
pub mod file;
pub mod hold;
pub mod json;
pub mod output;
pub mod page_query;
pub mod published_schema;
pub mod question;
pub mod sandbox;
pub mod service;
pub mod service_account;
pub mod step;
pub mod stop;
pub mod task;
mod validate;

pub use devart_api_types::{label, scalar};
pub use validate::Validate;
