//! Steps that agents save, what they leave their tasks for, and why a task is not done.

pub(crate) mod events;
mod fixtures;
mod key_order;
mod unbegun;
pub(crate) mod waits;
mod why;

use fixtures::*;
