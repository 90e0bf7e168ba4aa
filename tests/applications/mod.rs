//! An agent behind an application: streams, questions, conversations, files and access tokens.

mod chat;
mod confirmations;
mod conversations;
mod descendants;
mod files;
mod model_history;
mod prompt_role;
mod questions;
mod reader;
mod restarts;
mod streams;
mod tokens;
mod transcripts;
mod world;
