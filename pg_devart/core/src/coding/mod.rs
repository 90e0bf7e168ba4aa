//! The decisions about a coding agent's work, for `sql/idempotent/coding/`.

pub mod assignment;
pub mod goal;
pub mod shell;
pub mod test_files;
pub mod verification;
