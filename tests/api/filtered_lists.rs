//! Lists of agents, budgets, sandboxes and charges with a filter: the right ones, newest first, and
//! no more looked at than need be. (Those of tasks: task_lists.rs.)

use anyhow::{Context, Result};
use serde_json::Value;
use uuid::Uuid;

use crate::support::api::Api;
use crate::support::http::Http;
use crate::support::looks::looks_everywhere;
use crate::support::{Database, run_sql};

/// Of what is looked for there are three, all older than many others.
const FILL: &str = "
    insert into devart.agents (name, status, last_heartbeat_at)
    select 'agent ' || n, case when n <= 3 then 'IDLE' else 'OFFLINE' end::devart.agent_status,
        now()
    from generate_series(1, 5000) n;
    insert into devart.budgets (scope, scope_id, budget_usd)
    select case when n <= 3 then 'user' else 'task' end::devart.budget_scope, devart.uuid_v7(), n
    from generate_series(1, 5000) n;
    set session_replication_role = replica;
    insert into devart.agent_sandboxes (
        runner, agent_id, status, image, resources, ttl_seconds, expires_at, ended_at)
    select 'local', '00000000-0000-0000-0000-00000000000a',
        case when n <= 3 then 'FAILED' else 'TERMINATED' end::devart.sandbox_status, 'host', '{}',
        60, now(), now()
    from generate_series(1, 5000) n;
    insert into devart.charges (service_id, window_id, kind, amount_usd)
    select (case when n <= 3 then '00000000-0000-0000-0000-00000000000b'
            else '00000000-0000-0000-0000-00000000000c' end)::uuid,
        devart.uuid_v7(), 'settle', n
    from generate_series(1, 5000) n;
    -- Of the day before, and written last: by their ids they would be the newest.
    insert into devart.charges (service_id, window_id, kind, amount_usd, created_at)
    select '00000000-0000-0000-0000-00000000000c', devart.uuid_v7(), 'settle', 10000 + n,
        now() - interval '1 day' - make_interval(secs => n / 1e6)
    from generate_series(1, 3) n;
    insert into devart.workflow_runs (workflow_id, status)
    select (case when s = 'FAILED' then '00000000-0000-0000-0000-00000000000d'
            else '00000000-0000-0000-0000-00000000000e' end)::uuid, s
    from generate_series(1, 5000) n, unnest('{FAILED,COMPLETED}'::devart.run_status[]) s;
    reset session_replication_role;
    analyze devart.agents, devart.budgets, devart.agent_sandboxes, devart.charges,
        devart.workflow_runs";

/// What the pages of a list have, of two elements each.
async fn elements(client: &Http, path: &str, member: &str) -> Result<Vec<Value>> {
    let mut elements = Vec::new();
    let mut cursor = String::new();
    loop {
        let page = client.get(&format!("{path}&limit=2{cursor}")).await?;
        let page = page.expect(200);
        let items = page["items"].as_array().context("a list")?;
        elements.extend(items.iter().map(|it| it[member].clone()));
        match page["next_cursor"].as_str() {
            Some(next) => cursor = format!("&cursor={next}"),
            None => return Ok(elements),
        }
    }
}

/// The limits of the budgets that are found, in US dollars.
async fn limits(client: &Http, filter: &str) -> Result<Vec<f64>> {
    let found = elements(client, &format!("/api/budgets?{filter}"), "budget_usd").await?;
    let limits = found.iter().map(|it| it.as_f64().context("a number"));
    limits.collect()
}

#[tokio::test]
async fn filtered_list_is_complete_and_newest_first() -> Result<()> {
    let db = Database::create().await?;
    db.writes_money();
    run_sql(&mut db.session().await?, FILL.to_owned()).await?;
    let api = Api::start(&db).await?;
    let viewer = api.client(db.person("viewer").await?);
    assert_eq!(
        elements(&viewer, "/api/agents?status=IDLE", "name").await?,
        ["agent 3", "agent 2", "agent 1"]
    );
    assert_eq!(limits(&viewer, "scope=user").await?, [3.0, 2.0, 1.0]);
    let of_one: Uuid =
        sqlx::query_scalar("select scope_id from devart.budgets where budget_usd = 7")
            .fetch_one(&db.owner)
            .await?;
    for (filter, found) in [
        (format!("scope_id={of_one}"), vec![7.0]),
        (format!("scope=task&scope_id={of_one}"), vec![7.0]),
        (format!("scope=user&scope_id={of_one}"), vec![]),
        ("scope=run".to_owned(), vec![]),
    ] {
        assert_eq!(limits(&viewer, &filter).await?, found, "{filter}");
    }
    let charged = "/api/charges?service_id=00000000-0000-0000-0000-00000000000b&since=2020-01-01";
    let amounts = elements(&viewer, charged, "amount_usd").await?;
    assert_eq!(amounts, [3.0, 2.0, 1.0]);
    let day =
        "select to_char((max(created_at) - interval '1 day') at time zone 'UTC', 'YYYY-MM-DD')
               from devart.charges";
    let day: String = sqlx::query_scalar(day).fetch_one(&db.owner).await?;
    for of in ["", "&service_id=00000000-0000-0000-0000-00000000000c"] {
        let path = format!("/api/charges?since={day}&until={day}{of}");
        let amounts = elements(&viewer, &path, "amount_usd").await?;
        assert_eq!(amounts, [10_001.0, 10_002.0, 10_003.0], "{path}");
    }
    // An agent sees itself.
    let agent = db.agent(&[]).await?;
    let itself = api.agent(&agent);
    for (status, found) in [("OFFLINE", vec![agent.id.to_string()]), ("IDLE", vec![])] {
        let path = format!("/api/agents?status={status}");
        assert_eq!(elements(&itself, &path, "id").await?, found, "{status}");
    }
    Ok(())
}

#[tokio::test]
async fn filtered_list_reads_few_rows_among_thousands() -> Result<()> {
    let db = Database::create().await?;
    db.writes_money();
    run_sql(&mut db.session().await?, FILL.to_owned()).await?;
    let mut viewer = db.session_as(db.person("viewer").await?).await?;
    for (table, found) in [
        ("agents", "find_agents('IDLE')"),
        ("agents", "find_agents('BUSY')"),
        ("budgets", "find_budgets('user')"),
        ("budgets", "find_budgets('run')"),
        ("budgets", "find_budgets(scope_id => gen_random_uuid())"),
        ("agent_sandboxes", "find_sandboxes(status => 'FAILED')"),
        ("agent_sandboxes", "find_sandboxes(status => 'RUNNING')"),
        (
            "agent_sandboxes",
            "find_sandboxes('RUNNING', '00000000-0000-0000-0000-00000000000a')",
        ),
        (
            "workflow_runs",
            "find_runs('FAILED', '00000000-0000-0000-0000-00000000000e')",
        ),
        (
            "charges",
            "find_charges('00000000-0000-0000-0000-00000000000b')",
        ),
        (
            "charges",
            "find_charges('00000000-0000-0000-0000-00000000000c', max_rows => 20)",
        ),
        (
            "charges",
            "find_charges('00000000-0000-0000-0000-00000000000c', until => now() - interval '1 hour')",
        ),
        (
            "charges",
            "find_charges('00000000-0000-0000-0000-00000000000c', since => now() + interval '1 hour')",
        ),
    ] {
        let sql = format!(
            "select id from devart.{table} where id = any (array(select f from devart.{found} f))"
        );
        // Charges are in tables by month.
        let looked_at = looks_everywhere(&mut viewer, &[table, "charges_first"], &sql).await?;
        assert!(looked_at < 200, "{found}: {looked_at}");
    }
    // Days of all services, as the API asks for them.
    let of_days = "select id from devart.charges where created_at < now() - interval '1 hour'
                   order by created_at desc, id desc limit 51";
    let looked_at = looks_everywhere(&mut viewer, &["charges", "charges_first"], of_days).await?;
    assert!(looked_at < 200, "{looked_at}");
    Ok(())
}
