//! The rules in the database: tasks, money, approvals, steps and workflows.

use devart_tests::support;

mod approvals;
mod dashboards;
mod erasure;
mod marketplace;
mod money;
mod steps;
mod tasks;
mod workflows;
