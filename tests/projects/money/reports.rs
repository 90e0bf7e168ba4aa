//! Cost reports, billing users and outliers.

use anyhow::{Context, Result};
use serde_json::json;

use super::Company;
use crate::support::api::Api;
use crate::support::budget::add_up;
use crate::support::caller::JWT_SECRET;
use crate::support::cli::{Folder, Ran, run, without_database};
use crate::support::{Caller, run_sql};

async fn billing_user(it: &Company) -> Result<Caller> {
    let user = it.db.newcomer().await?;
    sqlx::query("insert into devart_private.billing_users values ($1)")
        .bind(user.id())
        .execute(&it.db.owner)
        .await?;
    Ok(user)
}

fn devart(api: &Api, caller: Caller, line: &str) -> Result<Ran> {
    let config = Folder::new()?;
    let arguments: Vec<&str> = line.split(' ').collect();
    let mut command = without_database(&config, &arguments)?;
    command.env("DEVART_API_URL", &api.url);
    run(command.env("DEVART_TOKEN", caller.token().context("a token")?))
}

#[tokio::test]
async fn reports_are_the_same_before_and_after_the_ledger_is_summed() -> Result<()> {
    let it = Company::create().await?;
    let (admin, billing) = (it.support.admin, billing_user(&it).await?);
    let key = it.key(&it.support, "laptop", admin.id()).await?;
    for customer in ["acme", "acme", "globex"] {
        let tags = json!({"customer": customer, "stage": "test"});
        assert_eq!(it.call(key, Some(tags)).await?, "paid");
    }
    it.charge(&it.sales, 40).await?;
    let by_project = "select project, spent_usd::int from devart.cost_report('{project}')";
    let by_tag =
        "select key, model, tag, calls from devart.cost_report('{key,model,tag:customer}')";
    let by_user = "select user_id, calls from devart.cost_report('{user}')";
    let own_calls = format!("{},3", admin.id().context("an id")?);
    for _ in 0..2 {
        it.expect(&[
            (admin, by_project, "support,3"),
            (billing, by_project, "sales,40 support,3"),
            (admin, by_tag, "laptop,smart,acme,2 laptop,smart,globex,1"),
            (admin, by_user, own_calls.as_str()),
        ])
        .await?;
        add_up(&it.db.owner).await;
    }
    it.expect(&[
        (it.db.newcomer().await?, by_project, ""),
        (
            admin,
            "select devart.cost_report('{user}', all_projects => true)",
            "42501",
        ),
        (admin, "select devart.cost_report('{tag:a,tag:b}')", "22023"),
    ])
    .await
}

#[tokio::test]
async fn the_command_line_sets_budgets_and_exports_a_month() -> Result<()> {
    let it = Company::create().await?;
    let api = Api::start(&it.db).await?;
    let (admin, billing) = (it.support.admin, billing_user(&it).await?);
    devart(&api, it.root, "budget set project support 500/month")?.ok();
    devart(&api, admin, "budget set project support 900/month")?.refused("installation");
    it.key(&it.support, "helpdesk", None).await?;
    devart(&api, admin, "budget set key helpdesk 200/month")?.ok();
    let user = format!("user {}", admin.id().context("an id")?);
    for owner in ["members", user.as_str(), user.as_str()] {
        let set = devart(&api, admin, &format!("budget set {owner} 50/month"))?.ok();
        assert!(
            set.stdout
                .contains("Agents that the user registered are not covered")
        );
    }
    let budgets = devart(&api, billing, "budget list --all-projects")?
        .ok()
        .stdout;
    for amount in ["$500/month", "$200/month", "$50/month"] {
        assert!(budgets.contains(amount), "{budgets}");
    }

    it.charge(&it.support, 2).await?;
    it.charge(&it.sales, 40).await?;
    let month = it
        .run(admin, "select month from devart.cost_report('{month}')")
        .await?;
    let export = format!("costs --by project --month {month} --csv");
    assert_eq!(
        devart(&api, billing, &export)?.ok().stdout,
        "project,calls,spent_usd\nsales,1,40.000000\nsupport,1,2.000000\n"
    );
    assert_eq!(
        devart(&api, admin, &export)?.ok().stdout,
        "project,calls,spent_usd\nsupport,1,2.000000\n"
    );
    let empty = devart(&api, admin, "costs --month 2020-01 --csv")?.ok();
    assert_eq!(empty.stdout, "project,calls,spent_usd\n");
    let past = devart(&api, admin, "costs --month 2020-01")?.ok();
    assert!(past.stdout.contains("Nothing was spent"));
    devart(&api, admin, "costs --month 2027-13")?.refused("must be a month");
    devart(&api, admin, "costs --by team --csv")?.refused("project, user, key");
    Ok(())
}

#[tokio::test]
async fn a_task_is_an_outlier_only_among_those_of_its_project() -> Result<()> {
    let it = Company::create().await?;
    let mut session = it.db.session().await?;
    for (project, count, usd) in [("support", 30, 1), ("support", 1, 50), ("sales", 30, 50)] {
        let sql = format!(
            "set devart.project = '{project}';
             insert into devart.tasks (title) select 'work' from generate_series(1, {count});
             select devart.charge_service('{}', {usd}, id), devart.cancel_task(id)
             from devart.tasks where status = 'TODO'",
            it.smart
        );
        run_sql(&mut session, sql).await?;
    }
    add_up(&it.db.owner).await;
    let flag = "select devart.flag_costly_tasks()";
    let flagged = "select cost_usd::int, tasks from devart.task_flags";
    it.expect(&[
        (it.sales.admin, flag, "0"),
        (it.support.admin, flag, "1"),
        (it.support.admin, flagged, "50,31"),
        (it.sales.admin, flagged, ""),
        (
            it.sales.admin,
            "select total_usd::int from devart.costs_by_kind()",
            "1500",
        ),
    ])
    .await
}

#[tokio::test]
async fn a_report_covers_all_projects_or_names_the_one_that_it_covers() -> Result<()> {
    let it = Company::create().await?;
    let api = Api::start(&it.db).await?;
    it.charge(&it.support, 2).await?;
    it.charge(&it.sales, 40).await?;
    let clone = Folder::new()?;
    let (database, url) = (it.db.url(), &api.url);
    let env =
        format!("DATABASE_URL='{database}'\nAPI_URL='{url}'\nSUPABASE_JWT_SECRET='{JWT_SECRET}'\n");
    clone.write(".devart/env", env)?;
    let in_clone = |line: &str| {
        let words: Vec<&str> = line.split(' ').collect();
        run(without_database(&clone, &words)?.env("DEVART_ROOT", clone.path("")))
    };
    let all = in_clone("costs --by project --csv")?.ok();
    assert_eq!(
        all.stdout,
        "project,calls,spent_usd\nsales,1,40.000000\nsupport,1,2.000000\n"
    );
    assert!(!all.stderr.contains("covers only"), "{}", all.stderr);
    for line in [
        "costs",
        "costs --by model",
        "costs --by day --csv",
        "budget list",
        "audit",
    ] {
        let note = in_clone(line)?.ok().stderr;
        assert!(note.contains("only the project default"), "{line}: {note}");
        let note = devart(&api, it.sales.admin, line)?.ok().stderr;
        assert!(note.contains("only the project sales"), "{line}: {note}");
    }
    let member = api.client(it.sales.admin);
    for path in [
        "charges",
        "audit",
        "analytics/report",
        "analytics/service-usage",
    ] {
        let file = member.get(&format!("/api/{path}/csv")).await?;
        assert_eq!(file.header("x-devart-only-project"), "sales", "{path}");
    }
    Ok(())
}
