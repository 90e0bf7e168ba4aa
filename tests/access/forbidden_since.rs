//! A transaction that sees the past does nothing that others have forbidden since it began: it is
//! refused as under READ COMMITTED, or with 40001. (What agents that were shut out do:
//! agent_standing.rs; granted money: budget_claim/granted.rs.)

use anyhow::{Context, Result};
use serde_json::{Value, json};
use sqlx::Row;
use uuid::Uuid;

use crate::support::budget::{hold_of, reserve_with, service};
use crate::support::isolation::{LEVELS, begin, replace};
use crate::support::queue::{create, start};
use crate::support::{Caller, Database, run_sql, sqlstate};

const DEMOTE: &str = "update devart.user_roles set role = 'viewer' where user_id = '{person}'";
const DEMOTE_VOTER: &str = "update devart.user_roles set role = 'viewer' where user_id = '{voter}'";
const LIMIT: &str =
    "insert into devart.budgets (scope, scope_id, budget_usd) values ('task', '{task}', 1)";
const CANCEL: &str = "select devart.cancel_task('{task}')";
const CONSUME: &str = "select devart.consume_approval('{approval}', sha256('ls'))";
const RESERVE: &str =
    "select devart.reserve_charge('{service}', 5, task_id => '{task}') ->> 'admitted' = 'true'";

/// Who does what after which change by somebody else. It is done when it gives a row that is not
/// false.
const CASES: &[(&str, &str, &str)] = &[
    ("person", "select devart.create_task('t')", DEMOTE),
    (
        "person",
        "select devart.increase_budget('{service}', 1)",
        "delete from devart.user_roles where user_id = '{person}'",
    ),
    (
        "script",
        "select devart.create_task('t')",
        "update devart.service_accounts set scopes = '{money}'",
    ),
    (
        "person",
        "select devart.trigger_workflow('{workflow}')",
        "select devart.set_workflow_activation('{workflow}', false)",
    ),
    ("agent", RESERVE, LIMIT),
    ("agent", RESERVE, CANCEL),
    (
        "agent",
        "select devart.extend_charge('{hold}', 5) ->> 'admitted' = 'true'",
        LIMIT,
    ),
    (
        "agent",
        "select devart.create_task('child', parent_task_id => '{task}')",
        CANCEL,
    ),
    ("agent", CONSUME, DEMOTE_VOTER),
    (
        "agent",
        CONSUME,
        r#"select devart.update_service('{service}', '{"status": "DISABLED"}')"#,
    ),
    (
        "operator",
        "select task_id from devart.claim_next_task('{idle}')",
        "select devart.set_agent_activation('{idle}', false)",
    ),
];

/// What people approved of the task while its service serves.
const APPROVED: &str = "
    with approved as (
        insert into devart.approvals
            (subject, subject_id, digest, action, key, status, decision, usable_until, preconditions)
        values ('command', $1, sha256('ls'), 'ls', 'approved', 'APPROVED', 'approve',
                now() + interval '1 hour', array['services.model.status == ''ACTIVE'''])
        returning id
    )
    insert into devart.approval_votes (approval_id, voter, approve)
    select a.id, $2, true from approved a
    returning approval_id";

const WORKFLOW: &str = r#"select id from devart.create_workflow(
    '{"name": "w", "templates": [{"key": "a", "title_template": "a"}]}')"#;

struct World {
    db: Database,
    callers: Vec<(&'static str, Caller)>,
    names: Vec<(String, String)>,
}

impl World {
    async fn create() -> Result<Self> {
        let db = Database::create().await?;
        let owner = &db.owner;
        let (person, voter) = (db.person("admin").await?, db.person("admin").await?);
        let (agent, idle) = (db.agent(&[]).await?, db.agent(&[]).await?);
        let script = db.account("admin", &["tasks"]).await?.caller();
        let service = service(owner, "model", "100").await?;
        let task = create(owner, json!({"title": "in hand"})).await?;
        let held = start(owner, task, agent.id).await?.context("the task")?;
        create(owner, json!({"title": "waiting"})).await?;
        let estimate = json!({"estimate_usd": 0.5, "task_id": held.task_id});
        let hold = hold_of(&reserve_with(owner, service, estimate).await?);
        let approval = sqlx::query_scalar(APPROVED).bind(task).bind(voter.id());
        let names = [
            ("{person}", person.id().context("an id")?),
            ("{voter}", voter.id().context("an id")?),
            ("{idle}", idle.id),
            ("{service}", service),
            ("{task}", task),
            ("{hold}", hold),
            ("{approval}", approval.fetch_one(owner).await?),
            (
                "{workflow}",
                sqlx::query_scalar(WORKFLOW).fetch_one(owner).await?,
            ),
        ];
        let names = names.map(|(name, id)| (name.to_owned(), id.to_string()));
        let callers = vec![
            ("person", person),
            ("script", script),
            ("agent", agent.caller()),
        ];
        Ok(Self {
            db,
            callers,
            names: names.into(),
        })
    }

    /// A session of this caller in a transaction that has begun.
    async fn begun(&self, who: &str, level: &str) -> Result<sqlx::PgConnection> {
        let mut session = match self.callers.iter().find(|(name, _)| *name == who) {
            Some((_, caller)) => self.db.session_as(*caller).await?,
            None => self.db.session().await?,
        };
        begin(&mut session, level).await?;
        Ok(session)
    }

    /// Does it and takes it back: `done`, `refused`, or the error's SQLSTATE.
    async fn outcome(&self, session: &mut sqlx::PgConnection, act: &str) -> Result<String> {
        let act = replace(&self.names, act);
        let sql = format!("select to_jsonb(a.it) from ({act}) a (it)");
        let rows = sqlx::query_scalar::<_, Value>(sqlx::AssertSqlSafe(sql));
        let rows = rows.fetch_all(&mut *session).await;
        run_sql(session, "rollback".to_owned()).await?;
        Ok(match &rows {
            Ok(rows) if rows.iter().any(|it| *it != json!(false)) => "done".to_owned(),
            Ok(_) => "refused".to_owned(),
            Err(_) => sqlstate(&rows),
        })
    }
}

#[tokio::test]
async fn revocation_applies_to_open_transactions() -> Result<()> {
    let mut wrong = Vec::new();
    for (who, act, change) in CASES {
        let world = World::create().await?;
        let mut sessions = Vec::new();
        for level in LEVELS {
            let before = world
                .outcome(&mut world.begun(who, level).await?, act)
                .await?;
            assert_eq!(before, "done", "{level}: {act}");
            sessions.push(world.begun(who, level).await?);
        }
        let mut other = world.db.session().await?;
        run_sql(&mut other, replace(&world.names, change)).await?;
        let right = world.outcome(&mut sessions[0], act).await?;
        assert_ne!(right, "done", "{change}; {act}");
        for (level, session) in LEVELS.iter().zip(&mut sessions).skip(1) {
            let outcome = world.outcome(session, act).await?;
            if outcome != right && outcome != "40001" {
                wrong.push(format!("{level}: {change}; {act}: {outcome}"));
            }
        }
    }
    assert!(wrong.is_empty(), "{wrong:#?}");
    Ok(())
}

/// Postgres takes no new snapshot while a parallel plan runs.
#[tokio::test]
async fn caller_is_identified_in_a_parallel_plan() -> Result<()> {
    // PostgreSQL 16 has given it another name.
    const IN_PARALLEL: &str = "
        set max_parallel_workers_per_gather = 1;
        select set_config(name, 'on', false) from pg_settings
        where name in ('force_parallel_mode', 'debug_parallel_query')";
    let world = World::create().await?;
    for (who, caller) in &world.callers {
        let ask = match *who {
            "person" => "select devart.my_user_id()",
            "script" => "select devart.my_account_id()",
            _ => "select devart.my_agent_id()",
        };
        for level in LEVELS {
            let mut session = world.db.session_as(*caller).await?;
            run_sql(&mut session, IN_PARALLEL.to_owned()).await?;
            run_sql(&mut session, format!("begin isolation level {level}")).await?;
            let known = sqlx::raw_sql(ask).fetch_one(&mut session).await?;
            assert_eq!(
                known.get::<Option<Uuid>, _>(0),
                caller.id(),
                "{who}, {level}"
            );
        }
    }
    Ok(())
}
