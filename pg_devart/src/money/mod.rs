//! Money: what services cost, who may spend it, and who spent it.
//!
//! `gate` decides; `charge`, `reserve`, `dispatched`, `extend`, `settle` and `release` are what
//! callers see. Lock order: ARCHITECTURE.md.

mod answer;
mod batch;
mod budgets;
mod candidate;
mod charge;
mod cost;
mod disabled;
mod dispatched;
mod estimate;
mod excess;
mod extend;
mod gate;
mod hold;
mod idempotency;
mod ledger;
mod model_call;
mod payer;
mod prices;
mod release;
mod reserve;
mod share;
mod take;
mod unreserved;

pub mod claim;
pub mod deferrals;
pub mod retried;
pub mod settle;
pub mod usd;
