//! Whether an agent may act is asked at each call: it is in service, and its key still counts.

use std::collections::BTreeSet;

use anyhow::Result;
use serde_json::{Value, json};
use sqlx::{Connection, PgConnection};
use uuid::Uuid;

use crate::support::api::Api;
use crate::support::budget::{audit, hold_of, reserve_with, service, standing, usd};
use crate::support::isolation::{LEVELS, begin};
use crate::support::queue::{claim, claim_batch, create, status};
use crate::support::{Agent, Caller, Database, refusal, run_sql, sqlstate};

/// Everything that an agent can call to act but to say what it has spent, of which `{own}` is its
/// task and `{hold}` its hold; in `{other}` it has begun a step.
const ACTS: &[&str] = &[
    "select devart.claim_next_task()",
    "select devart.claim_tasks(null, 2)",
    "select devart.start_task('{waiting}')",
    "select devart.extend_lease('{own}', '{token}')",
    "select devart.release_task('{own}', '{token}')",
    "select devart.complete_task('{own}', '{token}')",
    "select devart.complete_tasks(array['{own}']::uuid[], array['{token}']::uuid[])",
    "select devart.report_task_failure('{own}', '{token}', 'e')",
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
    "select devart.upload_file('a', 'x')",
    "select devart.write_streams('[]')",
    "select devart.equip_new_task((devart.create_task('c', parent_task_id => '{own}')).id, null, null)",
    "select devart.append_task_logs('{own}', '{token}', array['line'])",
    "select devart.begin_tool_call('{own}', '{token}', 't')",
    "select devart.finish_tool_call('{own}', '{token}', (devart.begin_tool_call('{own}', '{token}', 't')).call_id)",
    "select devart.use_unique_names('{own}', '{token}')",
    "select devart.read_steps('{own}', '{token}')",
    "select devart.save_steps(array['{own}']::uuid[], array['{token}']::uuid[], array['new'], array['pure'], array['1'], array[0.5])",
    "select devart.yield_tool_call('{own}', '{token}', (devart.begin_tool_call('{own}', '{token}', 't')).call_id)",
    "select devart.begin_step('{own}', '{token}', 's')",
    "select devart.sleep_until('{own}', '{token}', now() + interval '1 hour')",
    "select devart.await_event('{own}', '{token}', 'e')",
    "select devart.await_children('{own}', '{token}')",
    "select devart.request_approval('{own}', '{token}', 'ls')",
    "select devart.emit_event('e', '{}')",
    "select devart.room_for_tasks()",
    "select devart.charge_service('{service}', 1)",
    "select devart.reserve_charge('{service}', 1)",
    "select devart.dispatch_task('{service}', 1)",
    "select devart.dispatch_task('{service}', 1, task_id => '{own}')",
    "select devart.mark_dispatched('{hold}')",
    "select devart.extend_charge('{hold}', 1)",
    "select devart.release_charge('{hold}')",
    "select devart.create_task('child', parent_task_id => '{own}')",
    "select devart.create_tasks('[{\"title\": \"child\", \"parent_task_id\": \"{own}\"}]')",
    "select devart.complete_step('{other}', '{other_token}', 'begun', '1')",
    "select devart.complete_step_json('{other}', '{other_token}', 'begun', '1')",
    "select devart.gateway_token('{own}', '{token}')",
    "select devart.fail_step('{other}', '{other_token}', 'begun', 'e')",
    "select devart.consume_approval('{approval}', sha256('ls'))",
    "select devart.finish_approval(a.id) from devart.consume_approval('{approval}', sha256('ls')) a",
    "select devart.defer_service('{service}', now() + interval '1 hour', 'asked to wait')",
    "select devart.github_feedback(null, null, '{\"body\":\"b\"}', null, null, '{own}', '{token}')",
    "select devart.request_sandbox(null, 'host')",
    "select devart.use_sandbox('{sandbox}', 'exec', '{\"command\": [\"ls\"]}')",
    "select devart.extend_sandbox('{sandbox}', 60)",
    "select devart.terminate_sandbox('{sandbox}')",
    "insert into devart.tasks (title, parent_task_id) values ('child', '{own}')",
];

/// What it can call beside those: it hears that it is out of service, says what it has spent, and
/// finds nothing.
const NO_ACTS: [&str; 6] = [
    "agent_heartbeat",
    "child_of_earlier_attempt",
    "prepare_search",
    "search_knowledge",
    "settle_charge",
    "uuid_v7",
];

/// What people approved of the task $1, whose pull request is known, and a sandbox of the agent $2.
const APPROVAL_AND_SANDBOX: &str = "
    with approved as (
        insert into devart.approvals
            (subject, subject_id, digest, action, key, status, decision, usable_until)
        values ('command', $1, sha256('ls'), 'ls', 'approved', 'APPROVED', 'approve',
                now() + interval '1 hour')
        returning id
    ), voted as (
        insert into devart.approval_votes (approval_id, voter, approve)
        select a.id, '00000000-0000-0000-0000-000000000000', true from approved a
    ), known as (
        insert into devart_private.pull_requests
            (repository, number, head_sha, updated_at, name, pull_number)
        values ('1', '7', repeat('a', 40), now(), 'octocat/hello-world', 7)
        returning id, head_sha
    ), linked as (
        insert into devart_private.github_links (pull_request_id, task_id, head_sha)
        select k.id, $1, k.head_sha from known k
    ), runner as (
        insert into devart_private.sandbox_runners (runner, holder, seen_at)
        values ('kubernetes', gen_random_uuid(), '2100-01-01')
    ), sandbox as (
        insert into devart.agent_sandboxes
            (agent_id, status, image, resources, ttl_seconds, expires_at, runner)
        values ($2, 'RUNNING', 'host', '{\"cpu\": 1, \"memory_mib\": 64, \"disk_mib\": 64}', 3600,
                now() + interval '1 hour', 'kubernetes')
        returning id
    )
    select a.id, s.id from approved a, sandbox s";

/// An agent with two tasks in hand and a hold of thirty days.
struct Work {
    db: Database,
    agent: Agent,
    service_id: Uuid,
    hold_id: Uuid,
    replacements: Vec<(&'static str, String)>,
}

impl Work {
    async fn create() -> Result<Self> {
        let db = Database::create().await?;
        let agent = db.agent(&[]).await?;
        let service_id = service(&db.owner, "model", "100").await?;
        let own = create(&db.owner, json!({"title": "own"})).await?;
        let token = claim(&db.owner, agent.id).await?.expect("own").lease_token;
        let other = create(&db.owner, json!({"title": "other"})).await?;
        let other_token = claim(&db.owner, agent.id)
            .await?
            .expect("other")
            .lease_token;
        let waiting = create(&db.owner, json!({"title": "waiting"})).await?;
        let mut session = db.session_as(agent.caller()).await?;
        let held: Value =
            sqlx::query_scalar("select devart.reserve_charge($1, 5, ttl => '30 days')")
                .bind(service_id)
                .fetch_one(&mut session)
                .await?;
        let hold_id = hold_of(&held);
        let begin = "select devart.begin_step($1, $2, 'begun')";
        let begin = sqlx::query(begin).bind(other).bind(other_token);
        begin.execute(&mut session).await?;
        let (approval, sandbox): (Uuid, Uuid) = sqlx::query_as(APPROVAL_AND_SANDBOX)
            .bind(own)
            .bind(agent.id)
            .fetch_one(&db.owner)
            .await?;
        sqlx::query(crate::support::github::ISSUE_TURNS)
            .execute(&db.owner)
            .await?;
        sqlx::query(crate::support::github::GOAL_TURNS)
            .execute(&db.owner)
            .await?;
        let replacements = vec![
            ("{own}", own.to_string()),
            ("{token}", token.to_string()),
            ("{waiting}", waiting.to_string()),
            ("{service}", service_id.to_string()),
            ("{hold}", hold_id.to_string()),
            ("{other}", other.to_string()),
            ("{other_token}", other_token.to_string()),
            ("{approval}", approval.to_string()),
            ("{sandbox}", sandbox.to_string()),
        ];
        Ok(Self {
            db,
            agent,
            service_id,
            hold_id,
            replacements,
        })
    }

    fn fill(&self, act: &str) -> String {
        let fill = |sql: String, (name, value): &(&str, String)| sql.replace(name, value);
        self.replacements.iter().fold(act.to_owned(), fill)
    }

    /// What becomes of each of the agent's calls in this session, each taken back.
    async fn outcomes(&self, session: &mut PgConnection) -> Result<Vec<(String, String)>> {
        let mut outcomes = Vec::new();
        for act in ACTS {
            run_sql(session, "begin".to_owned()).await?;
            let outcome = run_sql(session, self.fill(act)).await;
            run_sql(session, "rollback".to_owned()).await?;
            outcomes.push(((*act).to_owned(), sqlstate(&outcome)));
        }
        Ok(outcomes)
    }

    async fn assert_all(&self, session: &mut PgConnection, expected: &str) -> Result<()> {
        for (act, outcome) in self.outcomes(session).await? {
            assert_eq!(outcome, expected, "{act}");
        }
        Ok(())
    }

    async fn activate(&self, active: bool) -> Result<()> {
        sqlx::query("select devart.set_agent_activation($1, $2)")
            .bind(self.agent.id)
            .bind(active)
            .execute(&self.db.owner)
            .await?;
        Ok(())
    }

    /// A session whose claims say from which key its token was made.
    async fn session_by_key(&self) -> Result<PgConnection> {
        let mut session = self.db.session_as(self.agent.caller()).await?;
        let claims = json!({
            "sub": self.agent.id, "role": "devart_agent", "key_id": self.agent.key_id,
        });
        sqlx::query("select set_config('request.jwt.claims', $1, false)")
            .bind(claims.to_string())
            .execute(&mut session)
            .await?;
        Ok(session)
    }
}

#[tokio::test]
async fn open_transaction_cannot_act_after_its_agent_loses_access() -> Result<()> {
    for level in LEVELS {
        for end in [
            "update devart_private.agent_api_keys set revoked_at = now()",
            "select devart.set_agent_activation(id, false) from devart.agents",
        ] {
            let work = Work::create().await?;
            let mut session = work.session_by_key().await?;
            begin(&mut session, level).await?;
            sqlx::query(end).execute(&work.db.owner).await?;
            for act in ACTS {
                run_sql(&mut session, "savepoint before".to_owned()).await?;
                let outcome = run_sql(&mut session, work.fill(act)).await;
                run_sql(&mut session, "rollback to before".to_owned()).await?;
                let outcome = sqlstate(&outcome);
                let is_refused = ["42501", "40001"].contains(&outcome.as_str());
                assert!(is_refused, "{level}: {end}; {act}: {outcome}");
            }
        }
    }
    Ok(())
}

/// So a new function that agents may call is tried, too.
#[tokio::test]
async fn every_volatile_agent_function_is_covered() -> Result<()> {
    let db = Database::create().await?;
    let functions: BTreeSet<String> = sqlx::query_scalar(
        "select distinct p.proname::text from pg_proc p
         where p.pronamespace = 'devart'::regnamespace and p.prokind = 'f'
           and p.provolatile = 'v' and has_function_privilege('devart_agent', p.oid, 'execute')",
    )
    .fetch_all(&db.owner)
    .await?
    .into_iter()
    .collect();
    let is_tried = |name: &String| {
        let call = format!("devart.{name}(");
        ACTS.iter().any(|act| act.contains(&call))
    };
    let others: Vec<String> = functions
        .into_iter()
        .filter(|name| !is_tried(name))
        .collect();
    assert_eq!(others, NO_ACTS);
    Ok(())
}

#[tokio::test]
async fn deactivated_agent_is_refused_and_notified() -> Result<()> {
    let work = Work::create().await?;
    let mut session = work.db.session_as(work.agent.caller()).await?;
    work.assert_all(&mut session, "ok").await?;
    work.activate(false).await?;
    work.assert_all(&mut session, "42501").await?;
    let settled = format!("select devart.settle_charge('{}', 4)", work.hold_id);
    run_sql(&mut session, settled).await?;
    let now = standing(&work.db.owner, work.service_id).await?;
    assert_eq!(
        (now.spent_usd, now.held_usd),
        (usd("4"), usd("0")),
        "it is gone"
    );
    let heard: Value = sqlx::query_scalar("select devart.agent_heartbeat()")
        .fetch_one(&mut session)
        .await?;
    assert_eq!(
        (&heard["stop"], &heard["status"]),
        (&json!(true), &json!("DEACTIVATED"))
    );
    work.activate(true).await?;
    let charged = "select devart.charge_service((select id from devart.service_registry), 1)";
    assert_eq!(
        sqlstate(&run_sql(&mut session, charged.to_owned()).await),
        "ok"
    );
    audit(&work.db.owner).await;
    Ok(())
}

#[tokio::test]
async fn token_is_valid_no_longer_than_its_key() -> Result<()> {
    for end in [
        "update devart_private.agent_api_keys set revoked_at = now()",
        "update devart_private.agent_api_keys set expires_at = now() - interval '1 second'",
        "delete from devart_private.agent_api_keys",
    ] {
        let work = Work::create().await?;
        let mut session = work.session_by_key().await?;
        work.assert_all(&mut session, "ok").await?;
        sqlx::query(end).execute(&work.db.owner).await?;
        work.assert_all(&mut session, "42501").await?;
        let heartbeat = run_sql(&mut session, "select devart.agent_heartbeat()".to_owned()).await;
        assert!(refusal(heartbeat).contains("revoked"), "{end}");
    }
    Ok(())
}

#[tokio::test]
async fn an_exchanged_token_ends_with_its_key_at_every_endpoint() -> Result<()> {
    let work = Work::create().await?;
    let api = Api::start(&work.db).await?;
    let exchanged = api
        .agent(&work.agent)
        .post("/api/agents/token", json!({}))
        .await?;
    let token = exchanged.expect(200)["access_token"]
        .as_str()
        .expect("a token")
        .to_owned();
    let client = api.anonymous.with_token(&token);
    let charge = format!("/api/services/{}/charges", work.service_id);
    client
        .post(&charge, json!({"amount_usd": 1}))
        .await?
        .expect(200);
    sqlx::query("select devart.revoke_agent_key($1, $2)")
        .bind(work.agent.id)
        .bind(&work.agent.key_id)
        .execute(&work.db.owner)
        .await?;
    let dispatch = json!({"service_id": work.service_id, "estimate_usd": 1});
    for (method, path, body) in [
        ("POST", charge.as_str(), json!({"amount_usd": 1})),
        ("POST", "/api/tasks/dispatch", dispatch),
        ("POST", "/api/tasks/claim", json!({})),
        ("PUT", "/api/agents/heartbeat", json!({})),
        (
            "POST",
            &format!("/api/charges/{}/release", work.hold_id),
            json!({}),
        ),
    ] {
        let answer = client.call(method, path, Some(body)).await?;
        assert_eq!(answer.problem(403), "forbidden", "{method} {path}");
    }
    audit(&work.db.owner).await;
    Ok(())
}

#[tokio::test]
async fn deactivation_releases_holds_except_approved_ones() -> Result<()> {
    let work = Work::create().await?;
    let granted: Value = sqlx::query_scalar(
        "select devart_private.hold_for_task($1, 3, $2, devart.uuid_v7(), '1 day')",
    )
    .bind(work.service_id)
    .bind(work.agent.id)
    .fetch_one(&work.db.owner)
    .await?;
    hold_of(&granted);
    work.activate(false).await?;
    work.db.maintain().await?;
    assert_eq!(
        standing(&work.db.owner, work.service_id).await?.held_usd,
        usd("3")
    );
    assert_eq!(
        status(&work.db.owner, work.replacements[0].1.parse()?).await?,
        "TODO"
    );
    audit(&work.db.owner).await;
    Ok(())
}

#[tokio::test]
async fn supervisors_can_release_any_hold_and_viewers_none() -> Result<()> {
    let work = Work::create().await?;
    let release = async |caller: Caller| -> Result<String> {
        let mut session = work.db.session_as(caller).await?;
        let released = sqlx::query_scalar::<_, bool>("select devart.release_charge($1)")
            .bind(work.hold_id)
            .fetch_one(&mut session)
            .await;
        Ok(sqlstate(&released))
    };
    assert_eq!(release(work.db.person("viewer").await?).await?, "42501");
    assert_eq!(release(work.db.agent(&[]).await?.caller()).await?, "42501");
    assert_eq!(release(work.db.person("supervisor").await?).await?, "ok");
    assert_eq!(
        standing(&work.db.owner, work.service_id).await?.held_usd,
        usd("0")
    );
    audit(&work.db.owner).await;
    Ok(())
}

#[tokio::test]
async fn session_finds_an_agent_registered_after_a_failed_lookup() -> Result<()> {
    let work = Work::create().await?;
    let id = Uuid::now_v7();
    let mut session = work.db.session_as(Caller::Agent(id)).await?;
    let request = json!({"estimate_usd": 1});
    let unknown = reserve_with(&mut session, work.service_id, request.clone()).await;
    assert_eq!(sqlstate(&unknown), "P0002");
    sqlx::query("insert into devart.agents (id, name) values ($1, 'late')")
        .bind(id)
        .execute(&work.db.owner)
        .await?;
    hold_of(&reserve_with(&mut session, work.service_id, request).await?);
    Ok(())
}

#[tokio::test]
async fn deactivation_locks_tasks_in_the_global_order() -> Result<()> {
    let db = Database::create().await?;
    let agent = db.agent(&[]).await?;
    let first = create(&db.owner, json!({"title": "first"})).await?;
    let second = create(&db.owner, json!({"title": "second"})).await?;
    assert_eq!(claim_batch(&db.owner, agent.id, 2).await?.len(), 2);
    // So that an index on the lease gives the second one first.
    sqlx::query(
        "update devart.tasks set lease_expires_at = lease_expires_at - interval '1 minute'
         where id = $1",
    )
    .bind(second)
    .execute(&db.owner)
    .await?;
    let mut blocker = db.session().await?;
    let mut blocking = blocker.begin().await?;
    sqlx::query("select from devart.tasks where id = $1 for update")
        .bind(first)
        .execute(&mut *blocking)
        .await?;
    let mut session = db.session().await?;
    // A scan of the table would give them by id, too.
    sqlx::query("set enable_seqscan = off")
        .execute(&mut session)
        .await?;
    let deactivating = tokio::spawn(async move {
        sqlx::query("select devart.set_agent_activation($1, false)")
            .bind(agent.id)
            .execute(&mut session)
            .await
    });
    db.until_one_waits("the deactivation waits").await;
    sqlx::query("select from devart.tasks where id = $1 for update nowait")
        .bind(second)
        .execute(&db.owner)
        .await?;
    blocking.commit().await?;
    deactivating.await??;
    assert_eq!(status(&db.owner, second).await?, "TODO");
    Ok(())
}
