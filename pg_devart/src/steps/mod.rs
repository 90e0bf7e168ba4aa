//! Steps: what an agent saves inside its task, so that its next attempt does not do and pay it again
//! (docs/guides/steps.md).

mod begin;
mod complete;
mod fail;
