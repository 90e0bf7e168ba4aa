//! Budgets of projects, members and keys.

use anyhow::Result;

use super::Company;

const LIMIT_SUPPORT: &str = "insert into devart.budgets (scope, scope_id, budget_usd)
    values ('project', $support, 3) returning scope";

#[tokio::test]
async fn a_project_budget_refuses_on_every_path_and_no_other_project() -> Result<()> {
    let it = Company::create().await?;
    let agent = it.support.agent;
    let reserve = "select devart.reserve_charge($smart, 2.5) ->> 'scope'";
    let spend = "select devart.charge_service($smart, 1, spent => false) -> 'success'";
    let extend = "select devart.extend_charge(id, 1) ->> 'scope' from devart.holds";
    it.expect(&[
        (it.root, LIMIT_SUPPORT, "project"),
        (agent, reserve, ""),
        (agent, reserve, "project"),
        (agent, spend, "false"),
        (agent, extend, "project"),
        (it.sales.agent, spend, "true"),
    ])
    .await?;
    let key = it.key(&it.support, "app", None).await?;
    assert_eq!(it.call(key, None).await?, "project");
    Ok(())
}

#[tokio::test]
async fn only_installation_admins_change_a_project_budget_or_the_total() -> Result<()> {
    let it = Company::create().await?;
    let admin = it.support.admin;
    let total =
        "insert into devart.budgets (scope, budget_usd) values ('total', 9) returning scope";
    let raise = r#"select u.budget_usd::int
        from devart.budgets b, devart.update_budget(b.id, '{"budget_usd": 5}') u"#;
    it.expect(&[
        (admin, LIMIT_SUPPORT, "42501"),
        (admin, total, "42501"),
        (it.root, LIMIT_SUPPORT, "project"),
        (it.root, total, "total"),
        (admin, "select scope from devart.budgets", "project"),
        (it.sales.admin, "select scope from devart.budgets", ""),
        (
            it.support.agent,
            "select scope from devart.my_budgets()",
            "project",
        ),
        (admin, raise, "42501"),
        (
            admin,
            "select devart.delete_budget(id) from devart.budgets",
            "42501",
        ),
        (
            admin,
            "update devart.budgets set hard_limit = false returning 1",
            "",
        ),
        (admin, "delete from devart.budgets returning 1", ""),
        (it.root, raise, "5 5"),
    ])
    .await
}

#[tokio::test]
async fn an_approval_raises_a_project_budget_only_with_an_installation_admin() -> Result<()> {
    let it = Company::create().await?;
    let (admin, agent) = (it.support.admin, it.support.agent);
    let author = it.support.project.member(&it.db, "supervisor").await?;
    let create = "insert into devart.tasks (title, service_id, estimated_cost_usd)
        values ('large', $smart, 4) returning status";
    let claim = "select count(*) from devart.claim_tasks()";
    it.expect(&[
        (it.root, LIMIT_SUPPORT, "project"),
        (author, create, "TODO"),
        (agent, claim, "0"),
    ])
    .await?;
    let id = it.run(admin, "select id from devart.approvals").await?;
    let approve = format!(
        "select (devart.decide_approval('{id}', 'approve')).status
         from set_config('devart.project', 'support', true)"
    );
    it.expect(&[
        (admin, approve.as_str(), "42501"),
        (it.root, approve.as_str(), "APPROVED"),
        (admin, "select budget_usd::int from devart.budgets", "4"),
        (agent, claim, "1"),
    ])
    .await
}

#[tokio::test]
async fn more_keys_give_a_member_no_more_money() -> Result<()> {
    let it = Company::create().await?;
    let admin = it.support.admin;
    let default = |usd: &str| format!("select name from devart.set_member_budget({usd})");
    let laptop = it.key(&it.support, "laptop", admin.id()).await?;
    let desktop = it.key(&it.support, "desktop", admin.id()).await?;
    let elsewhere = it.key(&it.sales, "laptop", admin.id()).await?;
    assert_eq!(it.run(admin, &default("2")).await?, "support");
    assert_eq!(it.run(it.sales.admin, &default("1")).await?, "sales");
    for (key, outcome) in [
        (laptop, "paid"),
        (desktop, "paid"),
        (laptop, "user"),
        (elsewhere, "paid"),
        (elsewhere, "user"),
    ] {
        assert_eq!(it.call(key, None).await?, outcome);
    }
    let budget = "select budget_usd::int, spent_usd::int from devart.budgets";
    it.expect(&[
        (admin, default("3").as_str(), "support"),
        (admin, budget, "3,2"),
        (
            admin,
            "update devart.budgets set budget_usd = 7 returning from_default",
            "f",
        ),
        (admin, default("null").as_str(), "support"),
        (admin, budget, "7,2"),
        (admin, default("-1").as_str(), "22023"),
        (it.sales.admin, default("null").as_str(), "sales"),
        (it.sales.admin, budget, ""),
    ])
    .await
}

#[tokio::test]
async fn a_key_budget_limits_that_key_and_is_set_in_its_project() -> Result<()> {
    let it = Company::create().await?;
    let limited = it.key(&it.support, "limited", None).await?;
    let other = it.key(&it.support, "other", None).await?;
    let limit = format!(
        "insert into devart.budgets (scope, scope_id, budget_usd) values ('key', '{limited}', 1)
         returning scope"
    );
    assert_eq!(it.run(it.sales.admin, &limit).await?, "P0002");
    assert_eq!(it.run(it.support.admin, &limit).await?, "key");
    for (key, outcome) in [(limited, "paid"), (limited, "key"), (other, "paid")] {
        assert_eq!(it.call(key, None).await?, outcome);
    }
    Ok(())
}

#[tokio::test]
async fn a_projects_admin_cannot_refill_its_budget_by_correcting_charges() -> Result<()> {
    let it = Company::create().await?;
    let (admin, agent) = (it.support.admin, it.support.agent);
    let create = "insert into devart.service_registry (name) values ('crm') returning id";
    let crm = it.run(admin, create).await?;
    let charge = |usd: i32| format!("select devart.charge_service('{crm}', {usd}) -> 'success'");
    let correct = |usd: i32| {
        format!(
            "select count(*) from devart.charges c, devart.correct_charge(c.id, 0, 'refund')
             where c.amount_usd = {usd}"
        )
    };
    it.expect(&[
        (agent, charge(1).as_str(), "true"),
        (admin, correct(1).as_str(), "1"),
        (it.root, LIMIT_SUPPORT, "project"),
        (agent, charge(3).as_str(), "true"),
        (admin, correct(3).as_str(), "42501"),
        (admin, "select spent_usd::int from devart.budgets", "3"),
    ])
    .await
}
