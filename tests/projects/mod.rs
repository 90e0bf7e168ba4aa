//! Projects: several teams in one installation.

mod approvals;
mod audit;
mod cli;
mod creation;
mod github;
mod http_sweep;
mod knowledge;
mod marketplace;
mod money;
mod removal_race;
mod sandboxes;
mod stops;
mod sweep;
mod tasks;
mod two_teams;
mod workflows;
