//! Accounts, keys, tokens and what each role may do.

mod agent_standing;
mod auth;
mod forbidden_since;
pub mod hostile_search_path;
mod people_behind_scripts;
pub mod privileges;
mod secrets;
mod service_accounts;
mod task_tokens;
mod tokens;
