//! The decision logic of devart in pure Rust, shared by the extension (`pg_devart`) and the
//! services.
//!
//! This crate has no tables and does no I/O. Callers read the rows and pass them in, together with
//! the time and any jitter. So every decision can be tested without Postgres, and is the same in
//! every process. Money is always a `Decimal`, and costs round up.
//!
//! Start with `status.rs`, which mirrors the SQL enums that most other modules use. Then, by area:
//!
//! - Claims: `aging` orders queues, `cursor` and `passed_over` say where a scan starts, and
//!   `claim_round` says when to stop. `allowance`, `capabilities` and `deferral` limit the claim.
//! - Task lifecycle: `runnable` picks the waiting status, `status_change` lists the effects of a
//!   transition, and `retry` (using `backoff`) handles failures. See also `next_mover` and `step`.
//! - Money: `price` and `cost` compute an amount, `choice` picks a `candidate` service or refuses,
//!   and `settlement` splits the real cost into ledger rows. See also `usd`, `output_cap` and
//!   `outlier`.
//! - Workflows: `workflow`, `template` and `cron`.
//! - Tool calls: `policy`, which uses the expressions of `workflow`. `replay` compares calls with a
//!   task's record.
//! - Coding agents: `coding` decides how an assignment ends and whether a change is verified.
//! - Input limits: `json`, `jsonb`, `moment` and `schema_references`. Invalid arguments are
//!   reported as `argument_error`.
//! - Knowledge and the marketplace: `passages`, `data_urls`, `feature_hashing` and `marketplace`.
//! - Formats: `api_key`, `signature`, `traceparent`, `libpq_url` and `delay`.

pub mod aging;
pub mod allowance;
pub mod api_key;
pub mod argument_error;
pub mod backoff;
pub mod candidate;
pub mod capabilities;
pub mod choice;
pub mod claim_round;
pub mod coding;
pub mod cost;
pub mod cron;
pub mod cursor;
pub mod data_urls;
pub mod deferral;
pub mod delay;
pub mod feature_hashing;
pub mod json;
pub mod jsonb;
pub mod libpq_url;
pub mod marketplace;
pub mod moment;
pub mod next_mover;
pub mod outlier;
pub mod output_cap;
pub mod passages;
pub mod passed_over;
pub mod policy;
pub mod price;
#[cfg(any(test, fuzzing))]
pub mod properties;
pub mod replay;
pub mod retry;
pub mod runnable;
pub mod schema_references;
pub mod settlement;
pub mod signature;
pub mod status;
pub mod status_change;
pub mod step;
pub mod template;
pub mod tool_call;
pub mod traceparent;
pub mod usd;
pub mod workflow;
