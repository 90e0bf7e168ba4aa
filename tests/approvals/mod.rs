//! Approvals of tasks, budgets and exact actions.

mod subjects;
mod walk;
