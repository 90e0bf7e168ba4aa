//! Costs that a project reports beyond its own budget.

use anyhow::Result;

use super::Company;

#[tokio::test]
async fn a_report_beyond_a_projects_budget_is_recorded_and_stops_only_that_project() -> Result<()> {
    let it = Company::create().await?;
    let (root, agent) = (it.root, it.support.agent);
    let limits = "insert into devart.budgets (scope, scope_id, budget_usd)
        values ('project', $support, 10), ('total', null, 100) returning scope";
    let limit_service = r#"select status from devart.update_service($smart, '{"budget_usd": 50}')"#;
    let reserve = "select devart.reserve_charge($smart, 1) ->> 'scope'";
    let settle = "select (devart.settle_charge(id, 1000) -> 'charged_usd')::int from devart.holds";
    let shared = "select status, spent_usd::int from devart.service_registry where id = $smart";
    let budgets = "select spent_usd::int from devart.budgets order by scope";
    let report = "select sum(spent_usd)::int from devart.cost_report('{project}')";
    it.expect(&[
        (root, limits, "project total"),
        (root, limit_service, "ACTIVE"),
        (agent, reserve, ""),
    ])
    .await?;
    it.charge(&it.support, 2).await?;
    it.charge(&it.support, 1000).await?;
    it.expect(&[
        (agent, settle, "1000"),
        (agent, reserve, "project"),
        (it.sales.agent, reserve, ""),
        (root, shared, "ACTIVE,3"),
        (root, budgets, "3 2002"),
        (root, report, "2002"),
    ])
    .await?;
    sqlx::query(
        "select devart.correct_charge(id, 0, 'wrong') from devart.charges where amount_usd > 9",
    )
    .execute(&it.db.owner)
    .await?;
    let guess = r#"select devart.reserve_charge($smart, 1, '{"call": 1000}') ->> 'admitted'"#;
    it.expect(&[(root, budgets, "3 3"), (agent, guess, "true")])
        .await?;
    sqlx::query(
        "select devart_private.presume_holds(array_agg(id)) from devart.holds where most_usd > 9",
    )
    .execute(&it.db.owner)
    .await?;
    it.expect(&[(root, shared, "ACTIVE,10"), (agent, reserve, "project")])
        .await
}
