//! Tasks that cost far more than others of their kind.

use std::collections::BTreeMap;
use std::io::Write;
use std::process::{Command, Stdio};

use anyhow::{Context, Result, ensure};
use rand::rngs::StdRng;
use rand::{RngExt, SeedableRng};
use serde_json::{Value, json};
use sqlx::PgPool;
use uuid::Uuid;

use super::{add_up, close};
use crate::support::budget::service;
use crate::support::{Database, program, sqlstate};

/// Tasks that have ended, made by the real functions: `$1` as `{"kind": ["cost", ...]}`, `$2` an
/// agent, `$3` a service. Their titles are kind and place.
const FINISH: &str = include_str!("finish.sql");

async fn finish(db: &Database, kinds: &Value) -> Result<()> {
    let names: Vec<&str> = kinds
        .as_object()
        .context("kinds")?
        .keys()
        .map(String::as_str)
        .collect();
    let agent = db.agent(&names).await?;
    let model = service(&db.owner, &format!("model {}", agent.id), "1e9").await?;
    let mut session = db.session().await?;
    sqlx::query("select set_config('test.kinds', $1, false)")
        .bind(kinds.to_string())
        .execute(&mut session)
        .await?;
    sqlx::query(
        "select set_config('test.agent', $1, false), set_config('test.service', $2, false)",
    )
    .bind(agent.id.to_string())
    .bind(model.to_string())
    .execute(&mut session)
    .await?;
    sqlx::raw_sql(FINISH).execute(&mut session).await?;
    Ok(())
}

async fn flag(db: &PgPool) -> sqlx::Result<i32> {
    sqlx::query_scalar("select devart.flag_costly_tasks()")
        .fetch_one(db)
        .await
}

/// Titles of the tasks that are flagged.
async fn flagged(db: &PgPool) -> sqlx::Result<Vec<String>> {
    sqlx::query_scalar(
        "select title::text from devart.tasks where is_flagged order by title::text collate \"C\"",
    )
    .fetch_all(db)
    .await
}

/// What NumPy makes of it.
fn by_numpy(kinds: &Value, method: &str, deviations: &str) -> Result<Vec<String>> {
    let script = concat!(env!("CARGO_MANIFEST_DIR"), "/money/costs/independent.py");
    let python = concat!(env!("CARGO_MANIFEST_DIR"), "/../.devart/venv/bin/python");
    let mut python = Command::new(python)
        .args([script, method, deviations])
        .stdin(Stdio::piped())
        .stdout(Stdio::piped())
        .spawn()
        .context("starting Python: devart setup --tests brings it")?;
    let mut input = python.stdin.take().context("a pipe")?;
    input.write_all(kinds.to_string().as_bytes())?;
    drop(input);
    let output = python.wait_with_output()?;
    ensure!(output.status.success(), "{}", output.status);
    let places: BTreeMap<String, Vec<usize>> = serde_json::from_slice(&output.stdout)?;
    let mut titles: Vec<String> = places
        .iter()
        .flat_map(|(kind, places)| places.iter().map(move |place| format!("{kind} {place}")))
        .collect();
    titles.sort();
    Ok(titles)
}

/// Fifty kinds of 20 to 40 tasks; most cost about the same, some much more.
fn random_kinds(random: &mut StdRng) -> Value {
    let mut kinds = serde_json::Map::new();
    for number in 0..50 {
        let count = random.random_range(20..=40);
        let mut cost = || {
            let factor = if random.random_bool(0.06) { 20.0 } else { 1.0 };
            format!("{:.6}", factor * random.random_range(0.01..1.0))
        };
        let costs: Vec<String> = (0..count).map(|_| cost()).collect();
        kinds.insert(format!("k{number}"), json!(costs));
    }
    Value::Object(kinds)
}

#[tokio::test]
async fn fifty_random_kinds_have_the_outliers_that_numpy_finds() -> Result<()> {
    let db = Database::create().await?;
    let seed: u64 = match std::env::var("DEVART_TEST_SEED") {
        Ok(given) => given.parse()?,
        Err(_) => rand::random(),
    };
    println!("outliers: DEVART_TEST_SEED={seed}");
    let kinds = random_kinds(&mut StdRng::seed_from_u64(seed));
    finish(&db, &kinds).await?;
    for (method, deviations) in [("mean", "2.0"), ("mean", "3.5"), ("mad", "3.5")] {
        db.set("outlier_method", json!(method)).await?;
        let number: Value = serde_json::from_str(deviations)?;
        db.set("outlier_detection_stddev", number).await?;
        flag(&db.owner).await?;
        let expected = by_numpy(&kinds, method, deviations)?;
        assert!(!expected.is_empty());
        assert_eq!(flagged(&db.owner).await?, expected, "{method} {deviations}");
        // Said again, it changes nothing.
        assert_eq!(flag(&db.owner).await?, 0);
    }
    Ok(())
}

/// `count` tasks of which the last cost 100 times as much as the others.
fn one_outlier(kind: &str, count: usize) -> Value {
    let mut costs = vec!["0.5"; count - 1];
    costs.push("50");
    json!({ kind: costs })
}

#[tokio::test]
async fn a_kind_of_19_is_never_flagged_until_there_are_20() -> Result<()> {
    let db = Database::create().await?;
    finish(&db, &one_outlier("k", 19)).await?;
    assert_eq!(flag(&db.owner).await?, 0);
    finish(&db, &json!({"k": ["0.5"]})).await?;
    assert_eq!(flag(&db.owner).await?, 1);
    assert_eq!(flagged(&db.owner).await?, ["k 18"]);
    Ok(())
}

/// What `maintain()` does once a minute with tasks that have ended since.
async fn look(db: &PgPool) -> Result<i32> {
    add_up(db).await;
    close(db).await?;
    sqlx::query("update devart_private.ledger_progress set judged_at = '-infinity'")
        .execute(db)
        .await?;
    let new = sqlx::query_scalar("select devart_private.flag_new_outliers(50)")
        .fetch_one(db)
        .await?;
    sqlx::query("select devart_private.mark_flagged(1000)")
        .execute(db)
        .await?;
    Ok(new)
}

#[tokio::test]
async fn newly_finished_outlier_is_flagged_and_alerted_with_a_reason() -> Result<()> {
    let db = Database::create().await?;
    db.set("outbox_topics", json!(["telegram.alert"])).await?;
    finish(&db, &one_outlier("k", 20)).await?;
    assert_eq!(look(&db.owner).await?, 1);
    assert_eq!(look(&db.owner).await?, 0);
    assert_eq!(flagged(&db.owner).await?, ["k 19"]);
    let told: Vec<Value> = sqlx::query_scalar(
        "select payload from devart_private.outbox where payload ->> 'kind' = 'costly_tasks'",
    )
    .fetch_all(&db.owner)
    .await?;
    assert_eq!(told.len(), 1, "{told:#?}");
    assert_eq!(
        (&told[0]["title"], &told[0]["tasks"]),
        (&json!("k 19"), &json!(1))
    );
    assert_eq!(told[0]["is_from_outside"], false);
    let figures: (String, String, i32) = sqlx::query_as(
        "select trim_scale(cost_usd)::text, trim_scale(usual_usd)::text, tasks
         from devart.task_flags",
    )
    .fetch_one(&db.owner)
    .await?;
    assert_eq!(figures, ("50".to_owned(), "2.975".to_owned(), 20));
    Ok(())
}

async fn unflag(db: &PgPool, task_id: Uuid, reason: &str) -> sqlx::Result<()> {
    sqlx::query("select devart.unflag_task($1, $2)")
        .bind(task_id)
        .bind(reason)
        .execute(db)
        .await
        .map(drop)
}

#[tokio::test]
async fn manually_unflagged_task_stays_unflagged() -> Result<()> {
    let db = Database::create().await?;
    finish(&db, &one_outlier("k", 20)).await?;
    look(&db.owner).await?;
    let id: Uuid = sqlx::query_scalar("select id from devart.tasks where is_flagged")
        .fetch_one(&db.owner)
        .await?;
    assert_eq!(sqlstate(&unflag(&db.owner, id, "").await), "22023");
    unflag(&db.owner, id, "it was a large report").await?;
    assert_eq!(sqlstate(&unflag(&db.owner, id, "again").await), "55000");
    assert_eq!(
        sqlstate(&unflag(&db.owner, Uuid::nil(), "no task").await),
        "P0002"
    );
    assert_eq!((flag(&db.owner).await?, look(&db.owner).await?), (0, 0));
    assert!(flagged(&db.owner).await?.is_empty());
    Ok(())
}

#[tokio::test]
async fn cost_correction_clears_the_flag() -> Result<()> {
    let db = Database::create().await?;
    finish(&db, &one_outlier("k", 20)).await?;
    look(&db.owner).await?;
    sqlx::query(
        "select devart.correct_charge(id, 0.5, 'a typo') from devart.charges where amount_usd = 50",
    )
    .execute(&db.owner)
    .await?;
    look(&db.owner).await?;
    assert!(flagged(&db.owner).await?.is_empty());
    Ok(())
}

#[tokio::test]
async fn a_task_that_cannot_be_marked_holds_up_no_other() -> Result<()> {
    let db = Database::create().await?;
    finish(&db, &one_outlier("good", 20)).await?;
    finish(&db, &one_outlier("bad", 20)).await?;
    sqlx::query(
        "alter table devart.tasks add constraint test check (title <> 'bad 19' or not is_flagged)",
    )
    .execute(&db.owner)
    .await?;
    assert_eq!(look(&db.owner).await?, 2);
    assert_eq!(flagged(&db.owner).await?, ["good 19"]);
    Ok(())
}

/// What `devart costs` says.
fn costs(db: &Database, arguments: &[&str]) -> Result<String> {
    let output = Command::new(program::path("devart")?)
        .arg("costs")
        .args(arguments)
        .envs(db.clone_variables()?)
        .output()?;
    let said = String::from_utf8([output.stdout, output.stderr].concat())?;
    ensure!(output.status.success(), "{arguments:?}: {said}");
    Ok(said)
}

#[tokio::test]
async fn the_command_says_what_was_spent_and_why_a_task_is_flagged() -> Result<()> {
    let db = Database::create().await?;
    finish(&db, &one_outlier("k", 20)).await?;
    look(&db.owner).await?;
    let id: Uuid = sqlx::query_scalar("select id from devart.tasks where is_flagged")
        .fetch_one(&db.owner)
        .await?;
    let id = id.to_string();
    let id = id.as_str();
    for (arguments, expected) in [
        (&["--days", "30"][..], ["59.50", id]),
        (
            &[id],
            ["It is flagged: 50.0000 USD", "the mean of 20 tasks"],
        ),
        (
            &[id, "--unflag", "a large report"],
            [id, "no longer flagged"],
        ),
        (&[id], ["It was flagged: ", "a large report"]),
    ] {
        let said = costs(&db, arguments)?;
        let is_said = expected.iter().all(|it| said.contains(it));
        assert!(is_said, "{arguments:?} without {expected:?}: {said}");
    }
    Ok(())
}
