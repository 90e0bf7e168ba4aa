//! The comparisons of replay: whether a call is a recorded one, another one, or needs a user.
//!
//! `sql/idempotent/replay/` loads the record, passes it here with the call, and acts on the verdict.
//!
//! - Model calls: `requests` compares a changed request with the recorded one. It uses `words` to
//!   find values, `present` to recognize the current time, and `quoted_dates` to tell when a date is
//!   data. `rewording` finds the words that a system prompt has lost, by `edits`. `misses` explains
//!   a miss, and `redated` finds a request in which only the time has changed.
//! - Tool calls: `calls` compares a call with a recorded one, using `contexts`. `guard` ranks the
//!   earlier calls that a `once` call may repeat, by their `arguments`.
//! - `messages` and `passages` choose the text that a user is shown.

pub mod arguments;
pub mod calls;
pub mod contexts;
mod edits;
mod generated;
pub mod guard;
mod lenient;
pub mod messages;
pub mod misses;
mod passages;
pub mod present;
mod quoted_dates;
pub mod redated;
pub mod requests;
mod rewording;
mod words;

#[cfg(test)]
mod tests;
