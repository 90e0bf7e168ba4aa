//! Holding and settling the money of many model calls at once. Each budget and service is locked
//! and written once per batch (docs/design/gateway.md).

mod admit;
mod limits;
mod settle;
