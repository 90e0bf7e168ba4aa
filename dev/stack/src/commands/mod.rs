//! One file for each command that works on the local stack.

pub mod doctor;
pub mod stand_in;
pub mod status;
pub mod up;
pub mod with_assertions;
