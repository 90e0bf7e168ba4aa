//! Approvals of tasks, budgets and exact actions.

mod exact_actions;
mod subjects;
mod tasks;
mod walk;
