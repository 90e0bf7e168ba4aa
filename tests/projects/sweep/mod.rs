//! Every public function, view and table, as each caller of project A, with B's ids and names.
//!
//! Each statement runs in two databases, one with B's rows and one without. Equal results and errors
//! show that nothing of B is read, counted or revealed. `probe.sql` also reports a changed row of B,
//! right after a statement and after the maintenance that follows it.

use std::collections::BTreeMap;
use std::path::Path;

use anyhow::{Context, Result};
use serde_json::{Value, json};
use uuid::Uuid;

use crate::database::hostile_values::things::Things;
use crate::database::hostile_values::{arguments, values};
use crate::support::projects::Project;
use crate::support::{Caller, Database, run_sql};

/// Outcomes by caller, target and statement.
type Outcomes = BTreeMap<(&'static str, String, String), String>;

type Callers = Vec<(&'static str, Caller)>;

fn script(name: &str) -> Result<String> {
    let folder = Path::new(env!("CARGO_MANIFEST_DIR")).join("projects/sweep");
    Ok(std::fs::read_to_string(folder.join(name))?)
}

/// Fills the project with many things of each kind.
async fn fill(db: &Database, project: &str) -> Result<Things> {
    let name = db.name();
    let enter = format!(
        "alter database {name} set devart.project = '{project}'; set devart.project = '{project}'"
    );
    // The pool's connections, of which it may have opened several by now.
    let mut open = Vec::new();
    for _ in 0..db.owner.size() {
        let mut connection = db.owner.acquire().await?;
        run_sql(&mut connection, enter.clone()).await?;
        open.push(connection);
    }
    drop(open);
    let things = Things::create(db, &db.agent(&[]).await?, 3).await?;
    let budgets = "insert into devart.budgets (scope, customer, budget_usd)
        values ('customer', 'text', 5);
        with budget as (
            insert into devart.budgets (scope, scope_id, budget_usd)
            values ('user', '00000000-0000-7000-8000-000000000001', 5) returning id, project_id)
        insert into devart.approvals (project_id, subject, subject_id, digest, action, quorum)
        select project_id, 'allowance', id, sha256('more'), 'more', 1 from budget";
    sqlx::raw_sql(budgets).execute(&db.owner).await?;
    let leave = format!("alter database {name} reset devart.project");
    run_sql(&mut db.session().await?, leave).await?;
    Ok(things)
}

/// An expression for each argument of each function, as `"function.argument"`. `<own.column>` is
/// left to `probe.sql`.
async fn expressions(db: &Database, things: &Things) -> Result<Value> {
    let all: Vec<(String, String, String)> = sqlx::query_as(
        "select p.proname::text, coalesce(p.proargnames[n], ''), format_type(t, null)
         from pg_proc p, unnest(p.proargtypes) with ordinality u (t, n)
         where p.pronamespace = 'devart'::regnamespace",
    )
    .fetch_all(&mut db.catalog().await?)
    .await?;
    let fill = |(place, part): (usize, &str)| match part.split_once('.') {
        Some(("own", _)) if place % 2 == 1 => format!("<{part}>"),
        Some((kind, member)) if place % 2 == 1 => match things.one(kind, 0)[member].as_str() {
            Some(value) => format!("'{value}'"),
            None => "null".to_owned(),
        },
        _ => part.to_owned(),
    };
    let subjects: Vec<String> = sqlx::query_scalar(
        "select min(scope_id::text) from devart.budgets where scope_id is not null group by scope
         union select b.scope_id::text from devart.budgets b join devart.approvals a
            on a.subject_id = b.id
         union select min(id::text) from devart.tasks union select 'text'",
    )
    .fetch_all(&db.owner)
    .await?;
    let mut found = json!({"task": things.one("leased task", 0), "subjects": subjects});
    for (function, argument, sql_type) in all {
        let expression: String = match arguments::sensible(&function, &argument) {
            Some(text) => text.split(['<', '>']).enumerate().map(fill).collect(),
            None => values::of(&sql_type, &[]).0,
        };
        found[format!("{function}.{argument}")] = json!(format!("({expression})::{sql_type}"));
    }
    Ok(found)
}

/// Sets up project `a`, and returns its callers.
async fn prepare(db: &Database, a: &str, b: &str, expressions: &Value) -> Result<Callers> {
    let mut owner = db.catalog().await?;
    run_sql(&mut owner, script("probe.sql")?).await?;
    let prepare = sqlx::query("select sweep.prepare($1, $2, $3)");
    let prepare = prepare.bind(a).bind(b).bind(expressions);
    prepare.execute(&mut owner).await?;
    let (agent, task, lease): (Uuid, Uuid, Uuid) =
        sqlx::query_as("select agent_id, id, lease_token from sweep.own")
            .fetch_one(&mut owner)
            .await?;
    let mut callers = vec![
        ("agent", Caller::Agent(agent)),
        ("task token", Caller::OnTask { agent, task, lease }),
    ];
    for role in ["viewer", "supervisor", "admin"] {
        let user: Option<Uuid> = sqlx::query_scalar("select devart_private.user_of($1)")
            .bind(format!("{role}@a.example.org"))
            .fetch_one(&mut owner)
            .await?;
        callers.extend(user.map(|id| (role, Caller::Person(id))));
    }
    Ok(callers)
}

/// Runs every statement as each caller.
async fn probe(db: &Database, callers: &Callers) -> Result<Outcomes> {
    let mut outcomes = Outcomes::new();
    for &(name, caller) in callers {
        let mut session = db.session_as(caller).await?;
        run_sql(&mut session, "set statement_timeout = 0".to_owned()).await?;
        let rows: Vec<(String, String, String)> = sqlx::query_as("select * from sweep.run()")
            .fetch_all(&mut session)
            .await
            .with_context(|| format!("as {name}"))?;
        for (target, statement, outcome) in rows {
            outcomes.insert((name, target, statement), outcome);
        }
    }
    Ok(outcomes)
}

/// Repeats the writing statements that succeeded, each followed by maintenance. Returns a line for
/// each that changed B. A statement that several callers may run is repeated as the last of them.
async fn changes_by_maintenance(
    db: &Database,
    callers: &Callers,
    seen: &Outcomes,
    steps: &Value,
) -> Result<Vec<String>> {
    sqlx::query(
        "insert into sweep.maintenance_steps
         select key from jsonb_each($1) where key not in ('seconds_since_success', 'put_off')",
    )
    .bind(steps)
    .execute(&db.owner)
    .await?;
    let volatile = sqlx::query_scalar("select statement from sweep.statements where is_volatile");
    let mut left: Vec<String> = volatile.fetch_all(&db.owner).await?;
    let mut changes = Vec::new();
    for &(name, caller) in callers.iter().rev() {
        let succeeded = |statement: &mut String| {
            let is_it = |key: &(&str, String, String)| key.0 == name && key.2 == *statement;
            seen.iter().any(|it| is_it(it.0) && it.1.starts_with("ok"))
        };
        let statements: Vec<String> = left.extract_if(.., succeeded).collect();
        let mut session = db.session_as(caller).await?;
        run_sql(&mut session, "set statement_timeout = 0; begin".to_owned()).await?;
        let found: Vec<String> = sqlx::query_scalar(
            "select statement || ' changed ' || changed from sweep.run_with_maintenance($1)",
        )
        .bind(statements)
        .fetch_all(&mut session)
        .await
        .with_context(|| format!("as {name}"))?;
        run_sql(&mut session, "rollback".to_owned()).await?;
        changes.extend(found);
    }
    Ok(changes)
}

async fn sweep(a: &str, b: &str) -> Result<()> {
    let (with, without) = (Database::create().await?, Database::create().await?);
    Project::create(&with, "team").await?;
    Project::create(&without, "team").await?;
    let expressions = expressions(&with, &fill(&with, b).await?).await?;
    let callers = prepare(&with, a, b, &expressions).await?;
    let seen = probe(&with, &callers).await?;
    let expected = probe(&without, &prepare(&without, a, b, &expressions).await?).await?;

    let successes = seen.values().filter(|it| it.starts_with("ok")).count();
    assert!(successes > 500, "only {successes} statements succeeded");
    let mut leaks = BTreeMap::new();
    for (key @ (caller, target, statement), outcome) in &seen {
        let alone = &expected[key];
        if outcome != alone {
            let leak =
                format!("{caller}: {statement:.300}\n  {outcome:.400}\n  not {alone:.400}\n");
            leaks.entry(target).or_insert(leak);
        }
    }
    let leaks: String = leaks.into_values().collect();
    assert!(leaks.is_empty(), "{leaks}");

    // Its result names the steps of maintenance.
    let steps = without.maintain().await?;
    let changes = changes_by_maintenance(&with, &callers, &seen, &steps).await?;
    assert!(changes.is_empty(), "{changes:#?}");
    Ok(())
}

#[tokio::test]
async fn a_project_learns_and_changes_nothing_of_the_default_project() -> Result<()> {
    sweep("team", "default").await
}

#[tokio::test]
async fn the_default_project_learns_and_changes_nothing_of_another() -> Result<()> {
    sweep("default", "team").await
}
