//! A project's own services, and shared ones.

use anyhow::Result;

use super::Company;
use crate::support::budget::add_up;
use crate::support::run_sql;

#[tokio::test]
async fn members_see_only_their_projects_spending_on_a_shared_service() -> Result<()> {
    let it = Company::create().await?;
    it.charge(&it.support, 2).await?;
    it.charge(&it.sales, 40).await?;
    add_up(&it.db.owner).await;
    let (admin, viewer) = (it.support.admin, it.db.person("viewer").await?);
    let status = "select spent_usd::int from devart.service_status";
    it.expect(&[
        (
            it.support.agent,
            "select devart.charge_service($smart, 1) -> 'spent_usd'",
            "null",
        ),
        (admin, status, "3"),
        (it.sales.agent, status, "40"),
        (viewer, status, "0"),
        (it.root, status, "43"),
        (viewer, "select name from devart.service_registry", ""),
        (
            admin,
            "select spent_usd::int from devart.spending_forecast",
            "3",
        ),
        (admin, "select spent_usd::int from devart.usage_hours", "2"),
        (
            admin,
            "select spent_usd::int from devart.usage_by('{service}')",
            "3",
        ),
        (admin, "select unit from devart.service_prices", "call"),
    ])
    .await
}

#[tokio::test]
async fn only_installation_admins_manage_a_shared_service() -> Result<()> {
    let it = Company::create().await?;
    it.charge(&it.support, 2).await?;
    for sql in [
        "select devart.increase_budget($smart, 1)",
        r#"select devart.update_service($smart, '{"name": "mine"}')"#,
        "select devart.set_service_price($smart, 'call', 0)",
        "select devart.defer_service($smart, now() + interval '1 hour')",
        "select devart.correct_charge(id, 0, 'free') from devart.charges",
        "select devart.share_service($smart)",
    ] {
        assert_eq!(it.run(it.support.admin, sql).await?, "42501", "{sql}");
    }
    let share = "select shared from devart.share_service($smart, projects => '{sales}')";
    let reserve = "select devart.reserve_charge($smart, 1) -> 'admitted'";
    it.expect(&[
        (it.root, share, "t"),
        (it.sales.agent, reserve, "true"),
        (it.support.agent, reserve, "P0002"),
        (
            it.support.admin,
            "select name from devart.service_status",
            "",
        ),
    ])
    .await
}

#[tokio::test]
async fn another_projects_service_and_hold_are_not_found() -> Result<()> {
    let it = Company::create().await?;
    let create = "insert into devart.service_registry (name) values ('crm') returning id";
    let crm = it.run(it.sales.admin, create).await?;
    let reserve = format!("select devart.reserve_charge('{crm}', 1) ->> 'hold_id'");
    let hold = it.run(it.sales.agent, &reserve).await?;
    let release = format!("select devart.release_charge('{hold}')");
    let charge = format!("select devart.charge_service('{crm}', 1)");
    let fall_back = format!(
        "insert into devart.service_registry (name, substitute_service_id) values ('own', '{crm}')
         returning name"
    );
    let (admin, agent) = (it.support.admin, it.support.agent);
    it.expect(&[
        (agent, reserve.as_str(), "P0002"),
        (agent, charge.as_str(), "P0002"),
        (agent, release.as_str(), "P0002"),
        (admin, release.as_str(), "P0002"),
        (admin, fall_back.as_str(), "23503"),
        (it.sales.admin, release.as_str(), "t"),
        (
            it.sales.admin,
            "select kind from devart.charges order by id",
            "hold release",
        ),
    ])
    .await
}

#[tokio::test]
async fn a_task_waits_when_its_service_is_no_longer_shared_with_its_project() -> Result<()> {
    let it = Company::create().await?;
    let create = "insert into devart.tasks (title, service_id, estimated_cost_usd)
        values ('late', $smart, 1) returning status";
    it.expect(&[
        (it.support.admin, create, "TODO"),
        (
            it.root,
            "select shared from devart.share_service($smart, false)",
            "f",
        ),
        (
            it.support.agent,
            "select count(*) from devart.claim_tasks()",
            "0",
        ),
    ])
    .await?;
    it.db.maintain().await?;
    let status = it
        .run(it.support.admin, "select status from devart.tasks")
        .await?;
    assert_eq!(status, "AWAITING_APPROVAL");
    Ok(())
}

#[tokio::test]
async fn the_sums_that_replace_old_charges_stay_in_their_projects() -> Result<()> {
    let it = Company::create().await?;
    it.charge(&it.support, 2).await?;
    it.charge(&it.support, 1).await?;
    it.charge(&it.sales, 40).await?;
    let thin = "select devart_private.make_successor('charges', '-infinity', 'infinity');
        select devart_private.thin_charges(
            'devart.charges', 100, '00000000-0000-0000-0000-000000000000', 0)";
    run_sql(&mut it.db.session().await?, thin.to_owned()).await?;
    let sums: Vec<String> = sqlx::query_scalar(
        "select p.name || ' ' || sum(k.amount_usd)::int
         from devart_private.charges_kept k join devart.projects p on p.id = k.project_id
         where k.reason like 'sum of %' group by p.name order by p.name",
    )
    .fetch_all(&it.db.owner)
    .await?;
    assert_eq!(sums, ["sales 40", "support 3"]);
    Ok(())
}

#[tokio::test]
async fn an_archived_project_spends_only_to_finish_its_tasks() -> Result<()> {
    let it = Company::create().await?;
    let agent = it.support.agent;
    let archive = r#"select name from devart.update_project('support', '{"archived": true}')"#;
    let reserve = "select devart.reserve_charge($smart, 1) -> 'admitted'";
    let spend = "select devart.charge_service($smart, 1, spent => false) -> 'success'";
    it.expect(&[
        (
            it.support.admin,
            "select status from devart.create_task('t')",
            "TODO",
        ),
        (it.root, archive, "support"),
        (agent, reserve, "55000"),
        (agent, spend, "55000"),
        (
            agent,
            "select devart.charge_service($smart, 1) -> 'success'",
            "true",
        ),
        (it.sales.agent, reserve, "true"),
        (agent, "select count(*) from devart.claim_tasks()", "1"),
        (agent, reserve, "true"),
    ])
    .await
}
