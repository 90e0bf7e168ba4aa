//! What people are told and do in Telegram: from the database to a stand-in for Telegram and back,
//! through the real bridge.

mod approvals;
mod chat;
mod commands;
mod docs;
mod fixtures;
mod links;
mod projects;
mod rate;
mod refusals;
mod reminders;
mod secrecy;
mod updates;
mod wording;

use fixtures::*;
