//! The comparisons of replay: whether a call is a recorded one, another one, or needs a user.
//!
//! `sql/idempotent/replay/` loads the record, passes it here with the call, and acts on the verdict.
//!
//! - Model calls: `requests` compares a request with the recorded one, by `edits`. `prompts` does
//!   so for the system prompt, with `present` to recognize the current time, and `quoted_dates` to
//!   tell when a date is data. `misses` explains a miss.
//! - Tool calls: `calls` compares a call with a recorded one, using `contexts`. `guard` ranks the
//!   earlier calls that a `once` call may repeat, by their `arguments`. `items` tells the calls of
//!   two conversations apart. `repeats` finds a call that code makes twice in one step.
//! - `messages` and `passages` choose the text that a user is shown.

pub mod arguments;
pub mod calls;
pub mod contexts;
mod edits;
mod generated;
pub mod guard;
pub mod items;
mod lenient;
pub mod messages;
pub mod misses;
mod passages;
pub mod present;
mod prompts;
mod quoted_dates;
pub mod repeats;
pub mod requests;
mod words;

#[cfg(test)]
mod tests;
