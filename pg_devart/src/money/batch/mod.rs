//! Reserves and settles the money of many model calls at once (docs/design/gateway.md).
//!
//! Tables: `devart.budgets` and `devart.service_registry`. Settling also updates `devart.holds` and
//! appends to `devart.charges`.
//!
//! Read `limits.rs` first. It locks the limits, adds to them in memory and writes them back.
//! `take_for_model_calls` in `admit.rs` and `settle_model_calls` in `settle.rs` both use it, and
//! are called from `sql/idempotent/gateway/`.
//!
//! Invariants:
//!
//! - Locks are taken in id order: holds, then budgets, then services.
//! - `Limits::write` stores absolute amounts, so nothing else may change those rows between the
//!   lock and the write.
//! - Only simple additions to open windows are batched. Any other call, such as one that is refused
//!   or reaches an alert, is handled alone by `../model_call.rs`.
//! - After admission, the SQL caller must insert the holds in the same transaction.

mod admit;
mod limits;
mod settle;
