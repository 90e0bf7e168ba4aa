//! A project's limits for each customer and each task.

use anyhow::{Result, ensure};
use rust_decimal::Decimal;
use serde_json::{Value, json};

use crate::remote::Remote;
use crate::table::{Format, number};

pub const PATH: &str = "/api/budgets/defaults";
pub const SCOPES: [&str; 3] = ["customers", "tasks", "task-calls"];

/// Sets the limit of one of [`SCOPES`], or removes it.
pub async fn change(scope: &str, limit: Option<(Decimal, &str)>) -> Result<()> {
    let (amount, period) = limit.unzip();
    ensure!(
        scope == "customers" || period.is_none_or(|it| it == "none"),
        "a task's limit never resets, so give it without a period"
    );
    let amount = amount.map(|it| number(it.normalize()));
    let changes = match scope {
        "customers" => json!({"customer_budget_usd": amount, "customer_budget_period": period}),
        "tasks" => json!({"task_budget_usd": amount}),
        _ => json!({"task_call_limit": amount}),
    };
    let remote = Remote::to_change().await?;
    let before = remote.get(PATH).await?;
    let defaults = remote.put(PATH, &changes).await?;
    match limit {
        Some(_) => print(defaults),
        None if defaults == before => say!("Nothing changed: no such limit is set."),
        None => say!("Removed the limit."),
    }
    Ok(())
}

/// Prints the limits that are set.
pub fn print(mut defaults: Value) {
    defaults["budget_usd"] = defaults["customer_budget_usd"].take();
    defaults["period"] = defaults["customer_budget_period"].take();
    let fields = [
        ("Default per customer:", "budget_usd"),
        ("Default per task:", "task_budget_usd"),
        ("Paid model calls per task:", "task_call_limit"),
    ];
    Format::default().fields(&defaults, &fields);
}
