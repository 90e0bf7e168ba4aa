//! The decisions about a coding agent's work, for `sql/idempotent/coding/`.

pub mod assignment;
pub mod check;
pub mod commit;
pub mod goal;
pub mod instructions;
pub mod location;
pub mod merge;
pub mod pull_state;
pub mod shell;
pub mod state;
pub mod test_files;
pub mod test_results;
pub mod tracked_search;
pub mod turn_report;
pub mod verification;
pub mod view;
