//! An agent behind an application: streams, questions, conversations, files and access tokens.

mod chat;
mod files;
mod model_history;
mod prompt_role;
mod questions;
mod reader;
mod restarts;
mod tokens;
mod workspaces;
mod world;
