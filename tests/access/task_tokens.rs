//! An agent's token for one task: for this task alone, and for nothing once its lease is gone.

use std::collections::BTreeSet;

use anyhow::{Context, Result};
use futures::future::join_all;
use serde_json::{Value, json};
use sqlx::PgConnection;
use uuid::Uuid;

use crate::support::api::Api;
use crate::support::budget::{audit, hold_of, service};
use crate::support::http::{Http, send};
use crate::support::isolation::begin;
use crate::support::queue::{claim, create, expire_lease, start};
use crate::support::{Agent, Caller, Database, run_sql, sqlstate};

/// What such a token is for. `{own}`: its task, `{hold}` held for it.
const OWN: &[&str] = &[
    "select devart.extend_lease('{own}', '{token}')",
    "select devart.release_task('{own}', '{token}')",
    "select devart.complete_task('{own}', '{token}')",
    "select devart.complete_tasks(array['{own}']::uuid[], array['{token}']::uuid[])",
    "select devart.report_task_failure('{own}', '{token}', 'e')",
    "select devart.charge_service('{service}', 1, '{own}')",
    "select devart.reserve_charge('{service}', 1, task_id => '{own}')",
    "select devart.dispatch_task('{service}', 1, task_id => '{own}', lease_token => '{token}')",
    "select devart.mark_dispatched('{hold}')",
    "select devart.extend_charge('{hold}', 1)",
    "select devart.settle_charge('{hold}', 1)",
    "select devart.release_charge('{hold}')",
    "select devart.acts_to_approve('{own}')",
    "select devart.create_task('child', parent_task_id => '{own}')",
    "select devart.create_task('child', parent_task_id => '{own}', depends_on => array['{child}']::uuid[])",
    "insert into devart.tasks (title, parent_task_id) values ('child', '{own}')",
];

/// What the agent may beside it. `{other}`: another task that it has in hand.
const OTHERS: &[&str] = &[
    "select devart.claim_next_task()",
    "select devart.claim_tasks(null, 2)",
    "select devart.start_task('{waiting}')",
    "select devart.room_for_tasks()",
    "select devart.agent_heartbeat()",
    "select devart.extend_lease('{other}', '{others_token}')",
    "select devart.release_task('{other}', '{others_token}')",
    "select devart.read_steps('{other}', '{others_token}')",
    "select devart.save_steps(array['{other}']::uuid[], array['{others_token}']::uuid[], array['new'], array['pure'], array['1'], array[0.5])",
    "select devart.complete_task('{other}', '{others_token}')",
    "select devart.complete_tasks(array['{own}', '{other}']::uuid[], array['{token}', '{others_token}']::uuid[])",
    "select devart.report_task_failure('{other}', '{others_token}', 'e')",
    "select devart.charge_service('{service}', 1)",
    "select devart.charge_service('{service}', 1, '{other}')",
    "select devart.reserve_charge('{service}', 1)",
    "select devart.dispatch_task('{service}', 1)",
    "select devart.mark_dispatched('{others_hold}')",
    "select devart.extend_charge('{others_hold}', 1)",
    "select devart.settle_charge('{others_hold}', 1)",
    "select devart.release_charge('{others_hold}')",
    "select devart.defer_service('{service}', now() + interval '1 hour')",
    "select devart.acts_to_approve('{other}')",
    "select devart.create_task('child', parent_task_id => '{other}')",
    "insert into devart.tasks (title, parent_task_id) values ('child', '{other}')",
];

const SAVE_STEP: &str = "select devart.save_steps(
    array['{own}']::uuid[], array['{token}']::uuid[], '{s}', '{pure}', '{1}', '{0}')";

/// Each function that takes a lease token. `{hold}`: held for the task.
const UNDER_A_LEASE: &[&str] = &[
    "select devart.extend_lease('{own}', '{token}')",
    "select devart.release_task('{own}', '{token}')",
    "select devart.decline_task('{own}', '{token}', 'e')",
    "select devart.free_slot('{own}', '{token}')",
    "select devart.ask_question('{own}', '{token}', 'Which?')",
    "select devart.conversation_history('{own}', '{token}')",
    "select devart.earlier_transcripts('{own}', '{token}')",
    "select devart.model_history('{own}', '{token}')",
    "select devart.open_workspace('{own}', '{token}', 'w')",
    "select devart.task_checkout('{own}', '{token}')",
    "select devart.propose_change('{own}', '{token}', 'parent', repeat('a', 40), '[{\"path\": \"a\"}]')",
    "select devart.report_lost_state('{own}', '{token}')",
    r#"select devart.report_goal('{own}', '{token}',
        '{"stage": "goal", "name": "goal", "command": "true", "exit_code": 0, "seconds": 1}')"#,
    "select devart.save_workspace('{own}', '{token}', 'w') from devart.open_workspace('{own}', '{token}', 'w')",
    "select devart.upload_workspace_archive('{own}', '{token}', 'w', 'x') from devart.open_workspace('{own}', '{token}', 'w')",
    "select devart.upload_file('a', 'x', null, '{own}', '{token}')",
    "select devart.append_task_logs('{own}', '{token}', array['line'])",
    "select devart.begin_tool_call('{own}', '{token}', 't')",
    "select devart.finish_tool_call('{own}', '{token}', (devart.begin_tool_call('{own}', '{token}', 't')).call_id)",
    "select devart.use_unique_names('{own}', '{token}')",
    "select devart.read_steps('{own}', '{token}')",
    "select devart.yield_tool_call('{own}', '{token}', (devart.begin_tool_call('{own}', '{token}', 't')).call_id)",
    "select devart.complete_task('{own}', '{token}')",
    "select devart.complete_tasks(array['{own}']::uuid[], array['{token}']::uuid[])",
    SAVE_STEP,
    "select devart.report_task_failure('{own}', '{token}', 'e')",
    "select devart.begin_step('{own}', '{token}', 'k')",
    "select devart.complete_step('{own}', '{token}', 'k')",
    "select devart.complete_step_json('{own}', '{token}', 'k')",
    "select devart.fail_step('{own}', '{token}', 'k', 'e')",
    "select devart.await_event('{own}', '{token}', 'e')",
    "select devart.sleep_until('{own}', '{token}', now() + interval '1 hour')",
    "select devart.await_children('{own}', '{token}')",
    "select devart.request_approval('{own}', '{token}', 'ls')",
    "select devart.github_feedback(null, null, '{\"body\": \"b\"}', null, null, '{own}', '{token}')",
    "select devart.reserve_charge('{service}', 1, task_id => '{own}', lease_token => '{token}')",
    "select devart.dispatch_task('{service}', 1, task_id => '{own}', lease_token => '{token}')",
    "select devart.mark_dispatched('{hold}', '{token}')",
    "select devart.gateway_token('{own}', '{token}')",
];

/// An agent with two tasks in hand, and a token for the first.
struct Work {
    db: Database,
    agent: Agent,
    own: Uuid,
    lease: Uuid,
    replacements: Vec<(&'static str, String)>,
}

impl Work {
    async fn create() -> Result<Self> {
        let db = Database::create().await?;
        let agent = db.agent(&[]).await?;
        let service_id = service(&db.owner, "model", "1000").await?;
        let taken = async |title: &str| -> Result<(Uuid, Uuid)> {
            let id = create(&db.owner, json!({"title": title, "service_id": service_id})).await?;
            let claim = start(&db.owner, id, agent.id).await?.context("the task")?;
            Ok((id, claim.lease_token))
        };
        let ((own, lease), (other, others_lease)) = (taken("own").await?, taken("other").await?);
        let waiting = create(&db.owner, json!({"title": "waiting"})).await?;
        let mut session = db.session_as(agent.caller()).await?;
        let child = create(
            &mut session,
            json!({"title": "child", "parent_task_id": own}),
        )
        .await?;
        let mut holds = Vec::new();
        for task in [own, other] {
            let held: Value =
                sqlx::query_scalar("select devart.reserve_charge($1, 5, task_id => $2)")
                    .bind(service_id)
                    .bind(task)
                    .fetch_one(&mut session)
                    .await?;
            holds.push(hold_of(&held).to_string());
        }
        sqlx::query(crate::support::github::ISSUE_TURNS)
            .execute(&db.owner)
            .await?;
        let replacements = vec![
            ("{own}", own.to_string()),
            ("{token}", lease.to_string()),
            ("{other}", other.to_string()),
            ("{others_token}", others_lease.to_string()),
            ("{waiting}", waiting.to_string()),
            ("{child}", child.to_string()),
            ("{service}", service_id.to_string()),
            ("{hold}", holds[0].clone()),
            ("{others_hold}", holds[1].clone()),
        ];
        Ok(Self {
            db,
            agent,
            own,
            lease,
            replacements,
        })
    }

    fn fill(&self, sql: &str) -> String {
        let fill = |sql: String, (name, value): &(&str, String)| sql.replace(name, value);
        self.replacements.iter().fold(sql.to_owned(), fill)
    }

    /// A session as PostgREST and the API open it for the token.
    async fn session(&self) -> Result<PgConnection> {
        let caller = Caller::OnTask {
            agent: self.agent.id,
            task: self.own,
            lease: self.lease,
        };
        Ok(self.db.session_as(caller).await?)
    }

    /// Tries each call and takes it back.
    async fn assert_all(
        &self,
        session: &mut PgConnection,
        calls: &[&str],
        expected: &str,
    ) -> Result<()> {
        for call in calls {
            run_sql(session, "begin".to_owned()).await?;
            let outcome = run_sql(session, self.fill(call)).await;
            run_sql(session, "rollback".to_owned()).await?;
            assert_eq!(sqlstate(&outcome), expected, "{call}: {outcome:?}");
        }
        Ok(())
    }

    /// The token is over. What was spent with it, its agent can still say.
    async fn assert_worthless(&self, session: &mut PgConnection) -> Result<()> {
        self.assert_all(session, OWN, "42501").await?;
        assert_eq!(seen(session).await?, [0; 7]);
        let mut agent = self.db.session_as(self.agent.caller()).await?;
        let settle = ["select devart.settle_charge('{hold}', 1)"];
        self.assert_all(&mut agent, &settle, "ok").await
    }

    /// A client with a token as the API exchanges it.
    async fn client(&self, api: &Api) -> Result<Http> {
        let lease = json!({"task_id": self.own, "lease_token": self.lease});
        let agent = api.agent(&self.agent);
        let token = agent.post("/api/agents/token", lease).await?.expect(200);
        assert_eq!(token["task_id"], json!(self.own));
        let token = token["access_token"].as_str().context("a token")?;
        Ok(api.anonymous.with_token(token))
    }
}

/// How many rows the caller sees of each table.
async fn seen(session: &mut PgConnection) -> Result<[i64; 7]> {
    let mut counts = [0; 7];
    let tables = [
        "tasks",
        "task_events",
        "charges",
        "holds",
        "agents",
        "service_registry",
        "find_tasks()",
    ];
    for (count, table) in counts.iter_mut().zip(tables) {
        let query = format!("select count(*) from devart.{table}");
        *count = sqlx::query_scalar(sqlx::AssertSqlSafe(query))
            .fetch_one(&mut *session)
            .await?;
    }
    Ok(counts)
}

#[tokio::test]
async fn token_is_limited_to_its_task() -> Result<()> {
    let work = Work::create().await?;
    let mut session = work.session().await?;
    work.assert_all(&mut session, OWN, "ok").await?;
    work.assert_all(&mut session, OTHERS, "42501").await?;
    let mut whole = work.db.session_as(work.agent.caller()).await?;
    work.assert_all(&mut whole, OTHERS, "ok").await?;
    audit(&work.db.owner).await;
    Ok(())
}

#[tokio::test]
async fn token_sees_its_task_and_children() -> Result<()> {
    let work = Work::create().await?;
    let mut session = work.session().await?;
    let titles: Vec<String> =
        sqlx::query_scalar("select title::text from devart.tasks order by title")
            .fetch_all(&mut session)
            .await?;
    assert_eq!(titles, ["child", "own"]);
    // Of the money: what was set aside for the task, and its line in the ledger.
    let [tasks, _, charges, holds, agents, services, found] = seen(&mut session).await?;
    assert_eq!(
        [tasks, charges, holds, agents, services, found],
        [2, 1, 1, 0, 1, 2]
    );
    let of_others: Vec<Uuid> = sqlx::query_scalar("select devart.find_tasks(q => 'other')")
        .fetch_all(&mut session)
        .await?;
    assert!(of_others.is_empty());
    Ok(())
}

#[tokio::test]
async fn token_is_refused_on_every_interface_after_its_lease_ends() -> Result<()> {
    for end in [
        "select devart.complete_task('{own}', '{token}')",
        "select devart.report_task_failure('{own}', '{token}', 'e')",
        "select devart.report_task_failure('{own}', '{token}', 'e', false)",
        "select devart.release_task('{own}', '{token}')",
        "select devart.cancel_task('{own}')",
        "update devart.tasks set lease_expires_at = now() - interval '1 second' where id = '{own}'",
        "update devart_private.agent_api_keys set revoked_at = now()",
        "deactivate",
    ] {
        let work = Work::create().await?;
        let api = Api::start_with(
            &work.db.authenticator_url(),
            // Else it would hand expired leases out again, which is another end.
            &[("API_MAINTAIN_INTERVAL_MS", "0")],
        )
        .await?;
        let client = work.client(&api).await?;
        let task = format!("/api/tasks/{}", work.own);
        client.get(&task).await?.expect(200);
        let mut session = work.session().await?;
        assert_ne!(seen(&mut session).await?, [0; 7], "{end}");
        let deactivate = format!(
            "select devart.set_agent_activation('{}', false)",
            work.agent.id
        );
        let sql = match end {
            "deactivate" => deactivate,
            end => work.fill(end),
        };
        run_sql(&mut work.db.session().await?, sql).await?;
        if !end.contains("agent_api_keys") {
            // Claims that name no key are for tokens that were not made from one.
            work.assert_worthless(&mut session).await.context(end)?;
        }
        for path in [task.as_str(), "/api/me", "/api/tasks", "/api/services"] {
            client.get(path).await?.problem(403);
        }
        let extend = json!({"lease_token": work.lease});
        client
            .post(&format!("{task}/extend-lease"), extend)
            .await?
            .problem(403);
        audit(&work.db.owner).await;
    }
    Ok(())
}

#[tokio::test]
async fn token_of_a_completed_task_can_only_repeat_the_completion() -> Result<()> {
    let work = Work::create().await?;
    let api = Api::start(&work.db).await?;
    let client = work.client(&api).await?;
    let path = format!("/api/tasks/{}/status", work.own);
    let done = json!({"status": "DONE", "lease_token": work.lease, "result": {"n": 1}});
    let first = client.put(&path, done.clone()).await?.expect(200);
    assert_eq!(first["status"], "DONE");
    assert_eq!(client.put(&path, done.clone()).await?.expect(200), first);
    let task = format!("/api/tasks/{}", work.own);
    client.get(&task).await?.problem(403);
    let others = work.fill("/api/tasks/{other}/status");
    client.put(&others, done.clone()).await?.problem(403);
    let deactivate = "select devart.set_agent_activation($1, false)";
    sqlx::query(deactivate)
        .bind(work.agent.id)
        .execute(&work.db.owner)
        .await?;
    client.put(&path, done).await?.problem(403);
    Ok(())
}

#[tokio::test]
async fn token_of_a_failed_attempt_cannot_report_again() -> Result<()> {
    let work = Work::create().await?;
    let api = Api::start(&work.db).await?;
    let client = work.client(&api).await?;
    let path = format!("/api/tasks/{}/status", work.own);
    let failed = json!({"status": "FAILED", "lease_token": work.lease, "error": "e"});
    client.put(&path, failed.clone()).await?.expect(200);
    client.put(&path, failed).await?.problem(403);
    let done = json!({"status": "DONE", "lease_token": work.lease});
    client.put(&path, done).await?.problem(403);
    Ok(())
}

#[tokio::test]
async fn token_of_an_earlier_attempt_does_not_work_in_the_next() -> Result<()> {
    let work = Work::create().await?;
    let mut session = work.session().await?;
    expire_lease(&work.db.owner, work.own).await?;
    work.db.maintain().await?;
    // The same agent has it again.
    let again = start(&work.db.owner, work.own, work.agent.id).await?;
    let again = again.context("the task")?;
    assert_ne!(again.lease_token, work.lease);
    work.assert_worthless(&mut session).await?;
    let held: Value = sqlx::query_scalar(
        "select devart.reserve_charge(s.id, 5, task_id => $1) from devart.service_registry s",
    )
    .bind(work.own)
    .fetch_one(&work.db.owner)
    .await?;
    for new in [
        format!(
            "select devart.complete_task('{}', '{}')",
            work.own, again.lease_token
        ),
        format!("select devart.settle_charge('{}', 1)", hold_of(&held)),
    ] {
        let refused = run_sql(&mut session, new).await;
        assert_eq!(sqlstate(&refused), "42501", "with the new lease in hand");
    }
    expire_lease(&work.db.owner, work.own).await?;
    work.db.maintain().await?;
    let settle = format!("select devart.settle_charge('{}', 0)", hold_of(&held));
    let refused = run_sql(&mut session, settle).await;
    assert_eq!(sqlstate(&refused), "42501", "once that is gone, too");
    Ok(())
}

/// What both ask for, one after the other. A refusal of money is no error: it divides by zero here.
const SHARED: &[(&str, &str, &str)] = &[
    (
        "token",
        "select devart.create_task('a', parent_task_id => '{own}', required_capabilities => array['a'])",
        "ok",
    ),
    (
        "token",
        "select devart.create_task('b', parent_task_id => '{own}', required_capabilities => array['b'])",
        "ok",
    ),
    (
        "token",
        "select devart.create_task('c', parent_task_id => '{own}', required_capabilities => array['c'])",
        "22023",
    ),
    (
        "agent",
        "select devart.create_task('c', parent_task_id => '{other}', required_capabilities => array['c'])",
        "ok",
    ),
    (
        "token",
        "select 1 / (devart.reserve_charge('{service}', 21, task_id => '{own}') ->> 'admitted')::bool::int",
        "22012",
    ),
    (
        "token",
        "select 1 / (devart.reserve_charge('{service}', 20, task_id => '{own}') ->> 'admitted')::bool::int",
        "ok",
    ),
    (
        "agent",
        "select 1 / (devart.reserve_charge('{service}', 69, task_id => '{other}') ->> 'admitted')::bool::int",
        "ok",
    ),
    (
        "token",
        "select devart.charge_service('{service}', 1, '{own}', 'k')",
        "ok",
    ),
    (
        "agent",
        "select devart.charge_service('{service}', 2, '{other}', 'k')",
        "ok",
    ),
    (
        "token",
        "select devart.create_task('d', parent_task_id => '{own}', idempotency_key => 'k')",
        "ok",
    ),
    (
        "token",
        "select devart.create_task('e', parent_task_id => '{own}', idempotency_key => 'k')",
        "23505",
    ),
    (
        "token",
        "insert into devart.tasks (title, parent_task_id, idempotency_key) values ('e', '{own}', 'l')",
        "42501",
    ),
    (
        "agent",
        "select devart.create_task('e', parent_task_id => '{other}', idempotency_key => 'k')",
        "ok",
    ),
];

#[tokio::test]
async fn the_token_uses_up_no_lanes_money_or_keys_of_its_agent() -> Result<()> {
    let work = Work::create().await?;
    // An agent alone is not limited.
    work.db.agent(&[]).await?;
    work.db.set("max_lanes_per_caller", json!(8)).await?;
    work.db.set("max_held_percent", json!(10)).await?;
    let mut token = work.session().await?;
    let mut agent = work.db.session_as(work.agent.caller()).await?;
    for (caller, call, expected) in SHARED {
        let session = match *caller {
            "token" => &mut token,
            _ => &mut agent,
        };
        let outcome = run_sql(session, work.fill(call)).await;
        assert_eq!(sqlstate(&outcome), *expected, "{caller}: {call}");
    }
    audit(&work.db.owner).await;
    Ok(())
}

#[tokio::test]
async fn a_token_is_only_made_for_a_lease_that_the_agent_has() -> Result<()> {
    let work = Work::create().await?;
    let api = Api::start(&work.db).await?;
    let exchange = async |agent: &Agent, body: Value| {
        let client = api.agent(agent);
        client.post("/api/agents/token", body).await
    };
    let lease = json!({"task_id": work.own, "lease_token": work.lease});
    let stranger = work.db.agent(&[]).await?;
    for (agent, body, status) in [
        (&stranger, lease.clone(), 409),
        (
            &work.agent,
            json!({"task_id": work.own, "lease_token": Uuid::now_v7()}),
            409,
        ),
        (&work.agent, json!({"task_id": work.own}), 422),
        (&work.agent, json!({"lease_token": work.lease}), 422),
        (&work.agent, json!({"task": work.own}), 422),
    ] {
        exchange(agent, body.clone()).await?.problem(status);
    }
    let whole = exchange(&work.agent, json!({})).await?.expect(200);
    assert_eq!(whole["task_id"], Value::Null);
    // What is for one task is not exchanged for more.
    let on_task = work.client(&api).await?;
    let again = on_task.post("/api/agents/token", json!({})).await?;
    again.problem(403);
    Ok(())
}

#[tokio::test]
async fn every_lease_function_is_tested_with_a_foreign_token() -> Result<()> {
    const TAKING_ONE: &str = "
        select distinct p.proname::text from pg_proc p
        where p.pronamespace = 'devart'::regnamespace
          and p.proargnames[1:p.pronargs] && '{lease_token,lease_tokens}'";
    let db = Database::create().await?;
    let taking: Vec<String> = sqlx::query_scalar(TAKING_ONE).fetch_all(&db.owner).await?;
    let tried = UNDER_A_LEASE.iter().filter_map(|call| {
        let (_, call) = call.split_once("devart.")?;
        Some(call.split_once('(')?.0)
    });
    // That one needs a runner: tests/sandboxes/requests.rs.
    let tried: BTreeSet<&str> = tried.chain(["request_sandbox"]).collect();
    let taking: BTreeSet<&str> = taking.iter().map(String::as_str).collect();
    assert_eq!(taking, tried);
    Ok(())
}

async fn save_step(work: &Work, session: &mut PgConnection) -> sqlx::Result<Vec<bool>> {
    let save = sqlx::query_scalar(sqlx::AssertSqlSafe(work.fill(SAVE_STEP)));
    save.fetch_one(session).await
}

/// Whoever may read tasks sees it through PostgREST (docs/design/claiming.md).
#[tokio::test]
async fn lease_token_shown_in_a_row_is_unusable() -> Result<()> {
    let mut work = Work::create().await?;
    let viewer = work.db.person("viewer").await?;
    let read: Uuid = sqlx::query_scalar("select lease_token from devart.tasks where id = $1")
        .bind(work.own)
        .fetch_one(&mut work.db.session_as(viewer).await?)
        .await?;
    work.replacements.insert(0, ("{token}", read.to_string()));
    // A batch answers for each task.
    let mut calls = UNDER_A_LEASE.to_vec();
    calls.retain(|call| !call.contains("complete_tasks") && *call != SAVE_STEP);
    let mut session = work.db.session_as(work.agent.caller()).await?;
    assert_eq!(save_step(&work, &mut session).await?, [false]);
    work.assert_all(&mut session, &calls, "55P03").await?;
    let unseal = ["select devart_private.unseal_lease_token('{token}')"];
    work.assert_all(&mut session, &unseal, "42501").await?;
    let exchange = json!({"task_id": work.own, "lease_token": read});
    let api = Api::start(&work.db).await?;
    let agent = api.agent(&work.agent);
    let exchanged = agent.post("/api/agents/token", exchange).await?;
    exchanged.problem(409);
    Ok(())
}

#[tokio::test]
async fn a_transaction_that_began_under_a_lease_is_refused_once_that_is_gone() -> Result<()> {
    let work = Work::create().await?;
    let mut session = work.session().await?;
    begin(&mut session, "repeatable read").await?;
    expire_lease(&work.db.owner, work.own).await?;
    let charge = work.fill("select devart.charge_service('{service}', 1, '{own}')");
    assert_eq!(sqlstate(&run_sql(&mut session, charge).await), "42501");
    Ok(())
}

#[tokio::test]
async fn leaked_lease_token_is_useless_to_other_callers() -> Result<()> {
    let work = Work::create().await?;
    let other = work.db.agent(&[]).await?.caller();
    let scopes = ["tasks", "agents", "money", "settings", "stops"];
    let viewer = work.db.person("viewer").await?;
    let (in_batches, alone): (Vec<&str>, Vec<&str>) = UNDER_A_LEASE
        .iter()
        .partition(|call| call.contains("complete_tasks") || **call == SAVE_STEP);
    for caller in [
        viewer,
        work.db.person("admin").await?,
        work.db.account("admin", &scopes).await?.caller(),
        other,
        Caller::OnTask {
            agent: other.id().context("an id")?,
            task: work.own,
            lease: work.lease,
        },
    ] {
        let mut session = work.db.session_as(caller).await?;
        work.assert_all(&mut session, &alone, "42501").await?;
        if caller != other {
            work.assert_all(&mut session, &in_batches, "42501").await?;
        }
    }
    // A batch answers for each task.
    let outcome: String = sqlx::query_scalar(
        "select outcome from devart.complete_tasks(array[$1]::uuid[], array[$2]::uuid[])",
    )
    .bind(work.own)
    .bind(work.lease)
    .fetch_one(&mut work.db.session_as(other).await?)
    .await?;
    assert_eq!(outcome, "LEASE_LOST");
    let mut session = work.db.session_as(other).await?;
    assert_eq!(save_step(&work, &mut session).await?, [false]);
    let exchange = json!({"task_id": work.own, "lease_token": work.lease});
    let api = Api::start(&work.db).await?;
    let viewer = api.client(viewer);
    let exchanged = viewer.post("/api/agents/token", exchange).await?;
    exchanged.problem(403);
    Ok(())
}

#[tokio::test]
async fn request_flood_throttles_only_its_own_token() -> Result<()> {
    let work = Work::create().await?;
    let settings = [("API_RATE_LIMIT_PER_PRINCIPAL", "10")];
    let api = Api::start_with(&work.db.authenticator_url(), &settings).await?;
    let on_task = work.client(&api).await?;
    let task = format!("/api/tasks/{}", work.own);
    let flood = join_all((0..60).map(|_| on_task.get(&task))).await;
    let mut flood = flood.into_iter().filter_map(Result::ok);
    assert!(flood.any(|answer| answer.status == 429));
    let agent = api.agent(&work.agent);
    let beats = (0..5).map(|_| agent.put("/api/agents/heartbeat", json!({})));
    for beat in join_all(beats).await {
        beat?.expect(200);
    }
    Ok(())
}

#[tokio::test]
async fn incomplete_task_claims_grant_no_access() -> Result<()> {
    let work = Work::create().await?;
    let mut session = work.session().await?;
    for odd in [
        json!({"task_id": work.own}),
        json!({"lease_token": work.lease}),
        json!({"task_id": null, "lease_token": null}),
        json!({"task_id": [work.own], "lease_token": work.lease}),
    ] {
        let mut claims = json!({"sub": work.agent.id, "role": "devart_agent"});
        let members = claims.as_object_mut().context("an object")?;
        members.extend(odd.as_object().context("an object")?.clone());
        sqlx::query("select set_config('request.jwt.claims', $1, false)")
            .bind(claims.to_string())
            .execute(&mut session)
            .await?;
        work.assert_all(&mut session, &OWN[..8], "42501").await?;
        work.assert_all(&mut session, &OTHERS[..5], "42501").await?;
        assert_eq!(seen(&mut session).await?, [0; 7], "{odd}");
    }
    Ok(())
}

#[tokio::test]
async fn token_does_not_get_its_agents_stored_responses() -> Result<()> {
    let work = Work::create().await?;
    let api = Api::start(&work.db).await?;
    let beat_once = async |client: &Http| {
        let request = client
            .request(reqwest::Method::PUT, "/api/agents/heartbeat")
            .header("idempotency-key", "once")
            .json(&json!({}));
        send(request).await
    };
    beat_once(&api.agent(&work.agent)).await?.expect(200);
    beat_once(&work.client(&api).await?).await?.problem(403);
    Ok(())
}

#[tokio::test]
async fn child_created_by_a_token_belongs_to_the_agent_and_is_idempotent() -> Result<()> {
    let work = Work::create().await?;
    let mut session = work.session().await?;
    let child = json!({"title": "c", "parent_task_id": work.own, "idempotency_key": "k"});
    let first = create(&mut session, child.clone()).await?;
    assert_eq!(create(&mut session, child).await?, first);
    let creator: Uuid = sqlx::query_scalar("select created_by from devart.tasks where id = $1")
        .bind(first)
        .fetch_one(&work.db.owner)
        .await?;
    assert_eq!(creator, work.agent.id);
    assert!(claim(&work.db.owner, work.agent.id).await?.is_some());
    Ok(())
}
