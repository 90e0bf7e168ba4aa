//! What the bridges to git hosts share. It reads a turn's base, checks that a proposal gives exactly
//! its tree, and derives the diff that an approver reads. Each bridge implements [`host::Host`].

pub mod base_branch;
pub mod conflicts;
pub mod host;
pub mod proposal;
pub mod refusal;
pub mod store;
