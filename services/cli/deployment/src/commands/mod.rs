//! One file for each command.

pub mod doctor;
pub mod init;
pub mod status;
