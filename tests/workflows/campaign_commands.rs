//! `devart assign` for a campaign, and `devart workflow` and `devart schedule` on one.

use anyhow::Result;
use serde_json::{Value, json};
use sqlx::AssertSqlSafe;

use crate::support::Database;
use crate::support::api::Api;
use crate::support::cli::{Folder, Ran, in_clone, run, without_database};
use crate::support::github::topics;

const PROMPT: &str = "Keep {{ x }} {{{ y }}} $(id) @acme/all";
const ASSIGN: [&str; 6] = [
    "assign",
    PROMPT,
    "--repo=acme/*",
    "--goal=false",
    "--budget=7",
    "--max-open=1",
];

/// The bridge has listed four repositories, of which one is archived.
async fn installation() -> Result<Database> {
    let db = Database::create().await?;
    db.set("outbox_topics", json!(topics())).await?;
    let sql = "select devart_private.report_github_bridge('token', false, false, null);
        select devart_private.report_repositories(jsonb_agg(jsonb_build_object(
            'id', n, 'name', 'acme/r' || n, 'is_archived', n = 4))) from generate_series(1, 4) n";
    sqlx::raw_sql(sql).execute(&db.owner).await?;
    Ok(db)
}

async fn read(db: &Database, sql: &str) -> Result<Value> {
    let sql = AssertSqlSafe(format!("select to_jsonb(({sql}))"));
    Ok(sqlx::query_scalar(sql).fetch_one(&db.owner).await?)
}

async fn allow(db: &Database) -> Result<()> {
    let rule = "devart.set_github_rule('acme/*', 'work', null, '{coding}', assignable => true)";
    read(db, rule).await.map(drop)
}

#[track_caller]
fn assert_has(text: &str, parts: &[&str]) {
    for part in parts {
        assert!(text.contains(part), "no {part:?} in {text}");
    }
}

#[tokio::test]
async fn assign_previews_and_starts_a_campaign_through_the_api() -> Result<()> {
    let db = installation().await?;
    let (api, home) = (Api::start(&db).await?, Folder::new()?);
    let http = api.client(db.person("admin").await?);
    let token = http.credential().expect("a token").1.replace("Bearer ", "");
    let cli = |arguments: &[&str]| -> Result<Ran> {
        let mut command = without_database(&home, arguments)?;
        run(command
            .env("DEVART_API_URL", &api.url)
            .env("DEVART_TOKEN", &token))
    };
    let refused = cli(&ASSIGN)?.refused("nothing was assigned").stderr;
    assert_has(
        &refused,
        &["4 without an assignable", "rules set 'acme/*' --event work"],
    );

    allow(&db).await?;
    cli(&[&ASSIGN[..], &["--except=acme/3r"]].concat())?.refused("does not know: acme/3r");
    let selection = json!({"match": ["acme/*"], "except": ["acme/3r", "acme/r3"]});
    let template = json!({"key": "k", "assign": {"prompt": "p", "repositories": selection}});
    let definition = json!({"name": "typo", "templates": [template]});
    let file = home.write("typo.json", definition.to_string())?;
    cli(&["workflow", "apply", &file])?.refused("names acme/3r, which");
    let started = cli(&[&ASSIGN[..], &["--except=acme/r3"]].concat())?.ok();
    assert_has(
        &started.stderr,
        &["2 repositories match", "Left out: 1 archived"],
    );
    assert_eq!(started.stderr.matches("No runner").count(), 1);
    let id = started.stdout.trim();
    let prompts = format!(
        "select array_agg(devart.assignment(id) ->> 'prompt') from devart.tasks
         where workflow_run_id = '{id}' and parent_task_id is null"
    );
    assert_eq!(read(&db, &prompts).await?, json!([PROMPT, PROMPT]));
    let status = cli(&["workflow", "status", id])?.ok().stdout;
    assert_has(
        &status,
        &[
            "VERDICT",
            "acme/r2",
            "2 assignments: 1 queued, 1 waiting. $0 of $7 spent.",
        ],
    );

    let dry = cli(&[&ASSIGN[..], &["--dry-run"]].concat())?.ok().stderr;
    assert_has(
        &dry,
        &[
            "2 assignments are open",
            "    acme/r1  ",
            "-dry-run, version 1",
        ],
    );
    cli(&["assign", "Fix", "--repo=acme/r1", "--max-open=2"])?.refused("are for a campaign");
    cli(&["assign", "Fix", "--repo=acme/r*", "--topic=go"])?.refused("Check --repo");
    Ok(())
}

#[tokio::test]
async fn a_printed_campaign_is_scheduled_and_followed_in_a_clone() -> Result<()> {
    let (db, home) = (installation().await?, Folder::new()?);
    allow(&db).await?;
    let print = [&ASSIGN[..], &["--name=weekly", "--print"]].concat();
    let file = run(&mut without_database(&home, &print)?)?.ok().stdout;
    let cli = |line: &str| in_clone(&db, &Vec::from_iter(line.split(' ')));
    let apply = |text: String| cli(&format!("workflow apply {}", home.write("w.yaml", text)?));

    let line = 1 + file.lines().take_while(|it| !it.contains("match:")).count();
    let place = format!("line {line}: templates.change.assign.repositories.match");
    apply(file.replace("acme/*", "acme"))?.refused(&place);
    apply(file + "    needs_approval: true\n")?.ok();

    cli("schedule add a --workflow weekly --cron @weekly --budget 3")?.ok();
    cli("schedule add b --workflow weekly --cron @weekly --overlap skip")?.ok();
    let schedules = "select array_agg(concat(overlap, ' ', trim_scale(budget_usd)) order by name)
        from devart.schedules";
    assert_eq!(read(&db, schedules).await?, json!(["allow 3", "skip "]));

    let followed = cli("workflow run weekly --budget 5 --follow")?.ok().stdout;
    assert_has(
        &followed,
        &["$0 of $5 spent", "Only users can move this campaign on"],
    );
    Ok(())
}

#[tokio::test]
async fn a_repository_stays_excepted_after_a_rename() -> Result<()> {
    let db = installation().await?;
    allow(&db).await?;
    let apply = async |name: &str, except: &str| {
        let selection = json!({"match": ["acme/*"], "except": [except]});
        let template = json!({"key": "k", "assign": {"prompt": "p", "repositories": selection}});
        let definition = json!({"name": name, "templates": [template]});
        read(&db, &format!("(devart.create_workflow('{definition}')).id")).await
    };
    let selected = async |name: &str| {
        let run = format!(
            "devart.trigger_workflow((select id from devart.workflows where name = '{name}'
                order by version desc limit 1))"
        );
        let run = read(&db, &run).await?;
        let run = run.as_str().unwrap_or_default();
        let names = format!(
            "select string_agg(payload ->> 'repository', ' ' order by payload ->> 'repository')
             from devart.tasks where workflow_run_id = '{run}'"
        );
        let names = read(&db, &names).await;
        read(&db, &format!("select 1 from devart.cancel_run('{run}')")).await?;
        names
    };
    apply("named", "acme/R3").await?;
    apply("pattern", "acme/*3").await?;
    let rename = "select devart_private.report_repositories(
        '[{\"id\": 1, \"name\": \"acme/r1\"}, {\"id\": 3, \"name\": \"acme/renamed\"}]')";
    sqlx::raw_sql(rename).execute(&db.owner).await?;
    // The file is applied again, with the name that the repository had. acme/r2 was deleted.
    apply("named", "acme/r3").await?;
    apply("deleted", "acme/r2").await?;
    apply("written-later", "acme/*3").await?;
    for (workflow, repositories) in [
        ("named", "acme/r1"),
        ("pattern", "acme/r1"),
        ("deleted", "acme/r1 acme/renamed"),
        ("written-later", "acme/r1 acme/renamed"),
    ] {
        assert_eq!(selected(workflow).await?, repositories, "{workflow}");
    }
    Ok(())
}
