//! What workers do with tasks, from claim to completion.

mod arrival;
mod batch;
mod claim;
mod claim_replay;
mod claim_round;
mod claimed;
mod complete;
mod concurrency_limit;
mod cursors;
mod declined;
mod dependents;
mod estimate;
mod events;
mod fail;
mod fail_unclaimable;
mod history;
mod lanes;
mod lease;
mod next_mover;
mod outcome;
mod passed_over;
mod project;
mod queue;
mod release;
mod reports;
mod request_digest;
mod runnable;
mod runs;
mod sandboxes;
mod start;
mod waits;
mod worker;

pub mod claim_counters;
pub mod fence;
pub mod lease_refusal;
pub mod trust;
