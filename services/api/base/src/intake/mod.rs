//! Reading request bodies within limits of size, memory and time, by client address.

pub mod body;
pub mod body_quota;
pub mod client_address;
pub mod github_delivery;
pub mod webhook_quotas;
