//! Projects: several teams in one installation.

mod approvals;
mod audit;
mod cli;
mod creation;
mod gateway;
mod github;
mod http;
mod http_sweep;
mod knowledge;
mod marketplace;
mod members;
mod money;
mod removal_race;
mod sandboxes;
mod stops;
mod sweep;
mod tasks;
mod two_teams;
mod workflows;
