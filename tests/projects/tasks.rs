//! Tasks, lanes, agents and events of two projects.

use anyhow::{Context, Result};
use serde_json::{Value, json};
use sqlx::{AssertSqlSafe, PgConnection};
use uuid::Uuid;

use crate::support::looks::looks_everywhere;
use crate::support::projects::Project;
use crate::support::queue::{self, Claim, create};
use crate::support::{Database, refusal, run_sql, sqlstate};

/// A project with sessions of its supervisor and of its agent `triage`.
pub struct Team {
    pub project: Project,
    pub agent_id: Uuid,
    pub user: PgConnection,
    pub agent: PgConnection,
}

impl Team {
    pub async fn create(db: &Database, name: &str) -> Result<Self> {
        let project = Project::create(db, name).await?;
        let agent = project.agent(db, "triage", &["triage"]).await?;
        db.offer_general_tasks(&agent).await?;
        let user = project.member(db, "supervisor").await?;
        Ok(Self {
            project,
            agent_id: agent.id,
            user: db.session_as(user).await?,
            agent: db.session_as(agent.caller()).await?,
        })
    }

    pub async fn task(&mut self) -> sqlx::Result<Uuid> {
        create(&mut self.user, json!({"title": "ticket"})).await
    }

    pub async fn claim(&mut self) -> sqlx::Result<Option<Claim>> {
        queue::claim(&mut self.agent, self.agent_id).await
    }

    pub async fn running(&mut self) -> Result<Claim> {
        self.task().await?;
        self.claim().await?.context("a task")
    }
}

pub async fn two_teams() -> Result<(Database, Team, Team)> {
    let db = Database::create().await?;
    let (a, b) = (Team::create(&db, "a").await?, Team::create(&db, "b").await?);
    Ok((db, a, b))
}

/// The value of an expression or a subquery.
pub async fn value(session: &mut PgConnection, expression: &str) -> sqlx::Result<Value> {
    let query = format!("select coalesce(to_jsonb(({expression})), 'null')");
    let query = sqlx::query_scalar(AssertSqlSafe(query));
    query.fetch_one(session).await
}

#[tokio::test]
async fn agents_claim_only_the_tasks_of_their_project() -> Result<()> {
    let (db, mut a, mut b) = two_teams().await?;
    let of_default = db.generalist(&["triage"]).await?;
    for capabilities in [json!([]), json!(["triage"])] {
        let task = json!({"title": "t", "required_capabilities": capabilities});
        let id = create(&mut a.user, task).await?;
        assert!(b.claim().await?.is_none());
        assert!(queue::start(&mut b.agent, id, b.agent_id).await?.is_none());
        assert!(queue::claim(&db.owner, of_default.id).await?.is_none());
        assert_eq!(a.claim().await?.context("a task")?.task_id, id);
    }
    let again = a.project.agent(&db, "triage", &[]).await;
    assert_eq!(sqlstate(&again), "23505");

    // An edit moves a task to another lane of its own project.
    let task = json!({"title": "t", "required_capabilities": ["other"]});
    let id = create(&mut a.user, task).await?;
    let edit = format!("update devart.tasks set required_capabilities = '{{}}' where id = '{id}'");
    run_sql(&mut db.session().await?, edit).await?;
    assert!(queue::claim(&db.owner, of_default.id).await?.is_none());
    assert_eq!(a.claim().await?.context("a task")?.task_id, id);
    Ok(())
}

#[tokio::test]
async fn a_foreign_task_is_refused_like_an_unknown_one() -> Result<()> {
    let (db, mut a, mut b) = two_teams().await?;
    let (own, foreign) = (a.task().await?, b.running().await?);
    let dependency = format!("insert into devart.task_dependencies values ('ID', '{own}')");
    let completion = format!(
        "select devart.complete_task('ID', '{}')",
        foreign.lease_token
    );
    for session in [&mut a.user, &mut a.agent] {
        for statement in [
            "select devart.create_task('t', parent_task_id => 'ID')",
            "select devart.create_task('t', depends_on => '{ID}')",
            "select devart.cancel_task('ID')",
            "select devart.replay_task('ID')",
            "select devart.pause('task', 'ID')",
            "select devart.why('ID')",
            dependency.as_str(),
            completion.as_str(),
        ] {
            let mut errors = Vec::new();
            for id in [foreign.task_id.to_string(), Uuid::now_v7().to_string()] {
                let outcome = run_sql(session, statement.replace("ID", &id)).await;
                errors.push((sqlstate(&outcome), refusal(outcome).replace(&id, "ID")));
            }
            assert_eq!(errors[0], errors[1], "{statement}");
        }
    }
    let insert = format!(
        "insert into devart.tasks (title, project_id) values ('t', '{}')",
        b.project.id
    );
    assert_eq!(sqlstate(&run_sql(&mut a.user, insert).await), "42501");
    let across = create(&db.owner, json!({"title": "t", "depends_on": [own]})).await;
    assert_eq!(sqlstate(&across), "23503");
    Ok(())
}

#[tokio::test]
async fn a_child_inherits_the_project_and_its_history_stays_there() -> Result<()> {
    let (db, mut a, _) = two_teams().await?;
    let child = json!({"title": "t", "parent_task_id": a.task().await?, "idempotency_key": "k"});
    let id = create(&db.owner, child.clone()).await?;
    assert_eq!(create(&db.owner, child).await?, id);
    for table in ["tasks", "agents"] {
        let change = format!("update devart.{table} set project_id = devart.default_project()");
        let changed = run_sql(&mut db.session().await?, change).await;
        assert_eq!(refusal(changed), "project_id cannot be changed");
    }
    run_sql(&mut a.user, format!("select devart.delete_task('{id}')")).await?;
    let history = format!("select count(*) from devart.task_events where task_id = '{id}'");
    assert_eq!(value(&mut a.user, &history).await?, 1);
    let mut of_default = db.session_as(db.person("viewer").await?).await?;
    assert_eq!(value(&mut of_default, &history).await?, 0);
    Ok(())
}

#[tokio::test]
async fn idempotency_keys_and_lane_limits_are_per_project() -> Result<()> {
    let (db, _, _) = two_teams().await?;
    db.set("max_lanes", json!(100)).await?;
    db.set("max_lanes_per_caller", json!(100)).await?;
    let mut admin = db.session_as(db.person("admin").await?).await?;
    let mut ids = Vec::new();
    for project in ["a", "b"] {
        run_sql(&mut admin, format!("set devart.project = '{project}'")).await?;
        let task = json!({"title": "t", "idempotency_key": "k"});
        let id = create(&mut admin, task.clone()).await?;
        assert_eq!(create(&mut admin, task).await?, id);
        ids.push(id);
        // Beside the general lane and the agent's.
        let fill = "select devart.create_task('t', required_capabilities => array[n::text])
                    from generate_series(3, 100) n";
        run_sql(&mut admin, fill.to_owned()).await?;
        let more = json!({"title": "t", "required_capabilities": ["more"]});
        assert!(refusal(create(&mut admin, more).await).contains("max_lanes)"));
    }
    assert_ne!(ids[0], ids[1]);
    Ok(())
}

#[tokio::test]
async fn an_event_wakes_only_the_tasks_of_its_project() -> Result<()> {
    let (db, mut a, mut b) = two_teams().await?;
    let mut ids = Vec::new();
    for team in [&mut a, &mut b] {
        let claim = team.running().await?;
        let wait = format!(
            "devart.await_event('{}', '{}', 'paid')",
            claim.task_id, claim.lease_token
        );
        assert!(value(&mut team.agent, &wait).await?.is_null());
        ids.push(claim.task_id);
    }
    for (team, id) in [&mut a, &mut b].into_iter().zip(ids) {
        assert_eq!(queue::status(&db.owner, id).await?, "WAITING");
        let emitted = value(&mut team.user, "devart.emit_event('paid')").await?;
        assert_eq!(emitted, json!({"first": true, "woken": 1}));
        assert_eq!(queue::status(&db.owner, id).await?, "TODO");
        // As after an emit that ran out of time.
        sqlx::query("update devart.events set is_waking = at is not null")
            .execute(&db.owner)
            .await?;
        db.maintain().await?;
    }
    Ok(())
}

#[tokio::test]
async fn an_archived_project_finishes_its_work_and_takes_no_more() -> Result<()> {
    let (db, mut a, mut b) = two_teams().await?;
    let running = a.running().await?;
    let archive = r#"devart.update_project('a', '{"archived": true}')"#;
    value(&mut db.session().await?, archive).await?;
    let child = json!({"title": "t", "parent_task_id": running.task_id});
    let child_id = create(&mut a.agent, child.clone()).await?;
    assert_eq!(queue::complete(&mut a.agent, &running).await?, "DONE");
    assert_eq!(a.claim().await?.context("the child")?.task_id, child_id);
    value(&mut a.user, &format!("devart.cancel_task('{child_id}')")).await?;
    for error in [
        refusal(a.task().await),
        refusal(create(&db.owner, child).await),
        refusal(queue::create_many(&mut a.user, 2).await),
        refusal(value(&mut a.user, &format!("devart.retry_task('{child_id}')")).await),
        refusal(value(&mut a.user, "devart.register_agent('new')").await),
    ] {
        assert_eq!(
            error,
            "The project \"a\" is archived and accepts no new work."
        );
    }
    b.task().await?;
    Ok(())
}

#[tokio::test]
async fn lists_and_counts_do_not_read_the_tasks_of_a_larger_project() -> Result<()> {
    let (db, mut a, mut b) = two_teams().await?;
    let own = create(&mut a.user, json!({"title": "task 0"})).await?;
    queue::create_many(&mut b.user, 3000).await?;
    let done = b.claim().await?.context("a task")?;
    queue::complete(&mut b.agent, &done).await?;
    let mut operator = db.session().await?;
    run_sql(
        &mut operator,
        "analyze devart.tasks; set devart.project = 'a'".to_owned(),
    )
    .await?;
    for filter in [
        "",
        "status => 'TODO'",
        "since => '2000-01-01'",
        "q => 'task'",
    ] {
        let list = format!("select jsonb_agg(f) from devart.find_tasks({filter}) f");
        assert_eq!(value(&mut a.user, &list).await?, json!([own]));
        let looks = looks_everywhere(&mut operator, &["tasks"], &list).await?;
        assert!(looks < 50, "{filter}: {looks}");
    }
    assert_eq!(value(&mut operator, "devart.backlog('{}')").await?, 1);
    let count = "select sum(tasks) from devart.task_counts()";
    assert_eq!(value(&mut a.user, count).await?, 1);
    let by_id = format!(
        "select count(*) from devart.find_by_short_id(right('{}', 8))",
        done.task_id
    );
    let ended =
        "select sum((h -> 'done')::int) from jsonb_array_elements(devart.overview() -> 'hours') h";
    for query in [by_id.as_str(), ended] {
        assert_eq!(value(&mut a.user, query).await?, 0, "{query}");
        assert_eq!(value(&mut b.user, query).await?, 1, "{query}");
    }
    Ok(())
}
