//! Budgets, holds and the ledger.
//!
//! Tables: `devart.service_registry` and `devart.budgets` store the spent and held totals of the
//! open window, and `devart.budget_windows` those of closed windows. `devart.holds` has the
//! reservations and `devart.charges` is the ledger. Prices are in `devart.service_prices`, and
//! idempotency keys in `devart_private.charge_keys`.
//!
//! Read `reserve.rs`, `gate.rs` and `settle.rs`, in that order.
//!
//! - `reserve`, `charge`, `claim` and `model_call` each build an `Ask` for a `payer`. `gate`
//!   decides it with `devart_core::choice`, using `candidate`, `budgets` and `share`. Then `take`
//!   updates the service, and `ledger` writes the rows.
//! - `dispatched`, `extend`, `settle` and `release` lock an existing `hold` and change it.
//! - `batch` reserves and settles many model calls at once. `answer` builds the JSON results.
//!
//! Invariants:
//!
//! - A hold is admitted only if every hard limit has room. Money already spent is recorded even
//!   beyond a limit, in the windows that admitted its hold.
//! - The ledger is append-only, and is written in the same transaction as the totals.
//! - A refusal is a result, not an error, so that a suspension and its alert still commit.
//! - Usage without a price is never treated as free.
//! - The lock order is: idempotency key, hold, agent's share, budgets, services, closed windows.
//!   ARCHITECTURE.md has the full order.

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
