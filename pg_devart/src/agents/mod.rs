//! Agent heartbeats, the only native part of agent management. The rest is in
//! `sql/idempotent/agents/`.
//!
//! Tables: `devart.agents` (last heartbeat, detail, status, task count) and the leases in
//! `devart.tasks`.
//!
//! Read `heartbeat.rs` first. `agent_heartbeat` authenticates the caller with
//! `caller::reporting_agent` and then runs the single statement in `heartbeat.sql`.
//!
//! Invariants:
//!
//! - Tasks are locked in id order, as in a batch completion, so the two cannot deadlock.
//! - If a heartbeat lists lease tokens, only those leases are extended. The tokens are not stored.
//! - A deactivated agent can still send heartbeats and stays deactivated. The response tells it to
//!   stop.

mod heartbeat;
