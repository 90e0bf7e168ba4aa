//! The statements this API sends, one function each. Rules live in the database; so a function here
//! only names columns and binds arguments.

pub mod caller;
pub mod error;
pub mod fleet;
mod forbidden;
pub mod idempotency;
pub mod news;
pub mod page;
pub mod services;
pub mod text_search;
pub mod tokens;
