//! What runs when, and with which results.

use anyhow::Result;
use serde_json::{Value, json};

use super::{World, template};

#[tokio::test]
async fn a_task_is_made_when_all_before_it_have_ended() -> Result<()> {
    let world = World::create().await?;
    let reads = json!({
        "depends_on": ["left", "right"],
        "payload_template": {"both": ["{{ tasks.left.result }}", "{{ tasks.right.result.n }}"]},
    });
    let run_id = world
        .run(json!([
            template("first", json!({})),
            template("left", json!({"depends_on": ["first"]})),
            template("right", json!({"depends_on": ["first"]})),
            template("last", reads),
        ]))
        .await?;
    world.finish("first", json!(null)).await?;
    world.finish("left", json!("l")).await?;
    let count = "select count(*) from devart.tasks where workflow_run_id = $1";
    assert_eq!(world.value::<i64>(count, run_id).await?, 3);
    world.finish("right", json!({"n": 0.5})).await?;
    let payload = "select payload from devart.tasks where workflow_run_id = $1 and title = 'last'";
    let payload: Value = world.value(payload, run_id).await?;
    assert_eq!(payload.to_string(), r#"{"both":["l",0.5]}"#);
    assert_eq!(world.status(run_id).await?.0, "RUNNING");
    world.finish("last", json!(null)).await?;
    assert_eq!(world.status(run_id).await?, ("COMPLETED".to_owned(), None));
    Ok(())
}

#[tokio::test]
async fn an_unmet_condition_skips_a_template_or_all_after_it() -> Result<()> {
    let world = World::create().await?;
    let unmet =
        |when| json!({"depends_on": ["a"], "condition": "tasks.a.result > 5", "when_unmet": when});
    let run_id = world
        .run(json!([
            template("a", json!({})),
            template("skipped", unmet("skip")),
            template("after_skipped", json!({"depends_on": ["skipped"]})),
            template("cascading", unmet("skip_cascade")),
            template("after_cascading", json!({"depends_on": ["cascading"]})),
            template(
                "end",
                json!({"depends_on": ["after_cascading", "after_skipped"]})
            ),
        ]))
        .await?;
    world.finish("a", json!(3)).await?;
    assert_eq!(world.finish_all().await?, ["after_skipped"]);
    let templates = world.templates(run_id).await?;
    let skipped: Vec<&str> = templates
        .iter()
        .filter(|(_, status)| *status == "SKIPPED")
        .map(|(key, _)| key.as_str())
        .collect();
    assert_eq!(skipped, ["after_cascading", "cascading", "end", "skipped"]);
    let reason =
        "select last_error from devart.tasks where workflow_run_id = $1 and title = 'skipped'";
    let reason: String = world.value(reason, run_id).await?;
    assert_eq!(reason, "condition is not met: tasks.a.result > 5");
    assert_eq!(world.status(run_id).await?.0, "COMPLETED");
    Ok(())
}

#[tokio::test]
async fn a_thousand_templates_end_of_which_all_but_one_are_skipped_in_a_chain() -> Result<()> {
    let world = World::create().await?;
    let unmet = json!({
        "depends_on": ["t0"], "condition": "tasks.t0.result > 5", "when_unmet": "skip_cascade",
    });
    let mut templates = vec![template("t0", json!({})), template("t1", unmet)];
    templates.extend((2..=1000).map(|n| {
        template(
            &format!("t{n}"),
            json!({"depends_on": [format!("t{}", n - 1)]}),
        )
    }));
    let run_id = world.run(json!(templates)).await?;
    world.finish("t0", json!(3)).await?;
    let has_ended = "select status <> 'RUNNING' from devart.workflow_runs";
    world.maintain_until(has_ended).await;
    assert_eq!(world.status(run_id).await?.0, "COMPLETED");
    let skipped =
        "select count(*) from devart.tasks where workflow_run_id = $1 and status = 'SKIPPED'";
    assert_eq!(world.value::<i64>(skipped, run_id).await?, 1000);
    Ok(())
}

#[tokio::test]
async fn a_run_and_what_descends_from_it_share_their_costs() -> Result<()> {
    let world = World::create().await?;
    let owner = &world.db.owner;
    sqlx::raw_sql("insert into devart.service_registry (name, budget_usd) values ('model', 100)")
        .execute(owner)
        .await?;
    let run_id = world.run(json!([template("a", json!({}))])).await?;
    let held = world.take().await?;
    let charge = |task_id| {
        sqlx::query(
            "select devart.charge_service((select id from devart.service_registry), 0.25, $1)",
        )
        .bind(task_id)
    };
    let mut session = world.db.session_as(world.agent.caller()).await?;
    charge(held.task_id).execute(&mut session).await?;
    let child: uuid::Uuid =
        sqlx::query_scalar("select (devart.create_task('child', parent_task_id => $1)).id")
            .bind(held.task_id)
            .fetch_one(&mut session)
            .await?;
    world.complete(&held, json!(null)).await?;
    let taken = world.take().await?;
    assert_eq!(taken.task_id, child);
    charge(child).execute(&mut session).await?;
    let costs: Vec<(String, String)> =
        sqlx::query_as("select own_usd::text, total_usd::text from devart.run_costs($1)")
            .bind(run_id)
            .fetch_all(owner)
            .await?;
    let usd = |own: &str, total: &str| (own.to_owned(), total.to_owned());
    assert_eq!(
        costs,
        [usd("0.250000", "0.500000"), usd("0.250000", "0.250000")]
    );
    Ok(())
}

#[tokio::test]
async fn task_that_reads_untrusted_results_is_untrusted() -> Result<()> {
    let world = World::create().await?;
    let reads = json!({"depends_on": ["a"], "title_template": "{{ tasks.a.result }}"});
    let run_id = world
        .run(json!([
            template("a", json!({})),
            template("b", reads),
            template("c", json!({"depends_on": ["a"]})),
        ]))
        .await?;
    sqlx::raw_sql(
        "begin; set local role devart_owner;
         update devart.tasks set trust = 'external', repository = 'o/r'; commit",
    )
    .execute(&world.db.owner)
    .await?;
    world.finish("a", json!("text")).await?;
    let trust = "select string_agg(concat_ws(' ', title, trust, repository), ', ' order by title)
                 from devart.tasks where workflow_run_id = $1";
    assert_eq!(
        world.value::<String>(trust, run_id).await?,
        "a external o/r, c internal, text external o/r"
    );
    Ok(())
}
