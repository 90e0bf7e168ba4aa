//! Money: budgets, holds, prices, the ledger and costs.

mod agent_shares;
mod budget_claim;
mod budget_crash;
mod budget_model;
mod budget_race;
mod budget_windows;
mod chain_locks;
mod corrections;
pub mod costs;
mod deferrals;
mod docs;
mod estimates;
mod extensions;
mod isolation;
mod made_up_numbers;
mod presumed_spend;
mod price_thresholds;
mod race;
mod values;
