//! Each role can do what the table in docs/operations/access.md says and nothing else.

mod operators;
pub mod table;

use std::collections::BTreeSet;

use anyhow::Result;
use serde_json::json;
use sqlx::{Connection, PgConnection};
use uuid::Uuid;

use self::table::{CALLERS, GRAFANA_MAY, MAY};
use crate::support::queue::create;
use crate::support::{Caller, Database, run_sql, sqlstate};

/// A database in which there is something to be refused.
struct World {
    db: Database,
    callers: [Caller; CALLERS.len()],
    replacements: Vec<(&'static str, String)>,
}

impl World {
    async fn create() -> Result<Self> {
        let db = Database::create().await?;
        // One lease lasts for the whole table, however busy the machine is.
        db.set("lease_seconds", json!(3600)).await?;
        let (agent, other) = (db.agent(&[]).await?, db.agent(&[]).await?);
        let own = create(&db.owner, json!({"title": "own", "priority": "CRITICAL"})).await?;
        let token: sqlx::types::Uuid =
            sqlx::query_scalar("select lease_token from devart.claim_next_task($1)")
                .bind(agent.id)
                .fetch_one(&db.owner)
                .await?;
        let task = create(&db.owner, json!({"title": "waiting"})).await?;
        let dead = create(&db.owner, json!({"title": "dead", "depends_on": [task]})).await?;
        let asking = create(
            &db.owner,
            json!({"title": "asking", "needs_approval": true}),
        )
        .await?;
        sqlx::query("select devart.cancel_task($1)")
            .bind(dead)
            .execute(&db.owner)
            .await?;
        sqlx::query("delete from devart.task_dependencies where task_id = $1")
            .bind(dead)
            .execute(&db.owner)
            .await?;
        create(&db.owner, json!({"title": "depends", "depends_on": [own]})).await?;
        sqlx::raw_sql(
            "insert into devart.tasks (title, trust) values ('from outside', 'external');
             insert into devart.service_registry (name, budget_usd) values ('model', 100);
             select devart.set_service_price((select id from devart.service_registry), 'request', 0.01);
             insert into devart.budgets (scope, scope_id, budget_usd) values ('run', gen_random_uuid(), 5), ('user', gen_random_uuid(), 5);
             update devart.budgets set period = 'month' where scope = 'user';
             select devart.charge_service((select id from devart.service_registry), 1);
             select devart.charge_service(s.id, 1, t.id)
             from devart.service_registry s, devart.tasks t where t.title = 'waiting';
             insert into devart.usage_days
             select '2026-01-02', id, id, id, 'k', 1, 1 from devart.service_registry;
             insert into devart.usage_hours
             select id, now() - interval '2 days', 1 from devart.service_registry;
             update devart.tasks set is_flagged = true, status = 'FAILED' where title = 'dead';
             insert into devart.task_flags (
                 task_id, kind, cost_usd, tasks, method, deviations, usual_usd, spread_usd, most_usd)
             select id, 'k', 9, 20, 'mean', 2, 1, 1, 3 from devart.tasks where title = 'dead';
             insert into devart.approval_votes (approval_id, voter, approve)
             select id, gen_random_uuid(), true from devart.approvals;
             insert into devart.approval_grants (subject, pattern, max_uses, expires_at)
             values ('command', 'ls', 1, now() + interval '1 day');
             insert into devart.approval_delegations (approval_id, delegator, delegate)
             select id, gen_random_uuid(), gen_random_uuid() from devart.approvals;
             insert into devart.approvals (
                 id, subject, subject_id, digest, action, key, status, decision, usable_until)
             select '00000000-0000-7000-8000-00000000000a', 'command', id, sha256('x'), 'x', 'k',
                    'APPROVED', 'approve', now() + interval '1 hour'
             from devart.tasks where title = 'own';
             insert into devart.approval_votes (approval_id, voter, approve) values (
                 '00000000-0000-7000-8000-00000000000a', '00000000-0000-0000-0000-000000000000', true);
             select devart.add_knowledge('a document', 'one of ours'),
                 devart.add_knowledge('a document', 'one of strangers', trust => 'external');
             update devart.knowledge_base
             set embedding = array_fill(0.1::real, array[1536]), embedding_model = 'm', status = 'READY'
             where trust = 'internal';
             insert into devart_private.embeddings (input_sha256, model, embedding)
             select sha256('asked'), embedding_model, embedding
             from devart.knowledge_base where embedding is not null;
             select devart.begin_step(id, devart_private.unseal_lease_token(lease_token), 'saved')
             from devart.tasks where title = 'own';
             select devart.append_task_logs(
                 id, devart_private.unseal_lease_token(lease_token), array['line'])
             from devart.tasks where title = 'own';
             -- Begun by an attempt before: no task waits while a step of this one runs.
             update devart.task_steps set attempt = 0;
             insert into devart.task_steps (task_id, key, effect, status, attempt)
             select id, 'asked', 'once', 'ASKED', 1 from devart.tasks where title = 'own';
             select devart.emit_event('told');
             select devart.publish_item('acme/flow', '1.0.0', 'WORKFLOW',
                 '{\"name\": \"n\", \"templates\": [{\"key\": \"a\", \"title_template\": \"A\"}]}');
             select devart.publish_item('acme/agent', '1.0.0', 'AGENT', jsonb_build_object(
                 'capabilities', '[]'::jsonb, 'image', 'a@sha256:' || repeat('0', 64)));
             select devart.sleep_until(s.task_id, s.lease_token, now() + interval '1 hour')
             from (select id from devart.agents order by id desc limit 1) a,
                 devart.create_task('sleeping') t, devart.start_task(t.id, a.id) s;
             -- Nobody wakes it before the next maintain().
             update devart.task_waits set expires_at = now() - interval '1 hour';
             insert into devart.task_waits (task_id, kind, expires_at, question_id, answer_schema)
             select id, 'time', '2100-01-01', id, '{}' from devart.tasks where title = 'waiting';
             insert into devart_private.files
             select id, id, id, project_id, '', 'input', 'a', 't', 0, true
             from devart.tasks where title = 'own';
             insert into devart_private.files
             select gen_random_uuid(), id, id, project_id, '', 'workspace', 'w', 't', 0, true
             from devart.tasks where title = 'own';
             select devart.open_workspace(id, devart_private.unseal_lease_token(lease_token), 'w')
             from devart.tasks where title = 'own';
             insert into devart.stops (scope, scope_id, stopped_by)
             values ('agent', gen_random_uuid(), 'somebody');
             insert into devart_private.pull_requests (
                 repository, number, head_sha, updated_at, name, pull_number)
             values ('1', '7', 'a', now(), 'acme/app', 7);
             insert into devart_private.github_links (pull_request_id, task_id, head_sha)
             select p.id, t.id, 'a' from devart_private.pull_requests p, devart.tasks t
             where t.title = 'own';
             insert into devart.github_rules (id, repository, required_capabilities)
             values ('00000000-0000-7000-8000-00000000000b', 'acme/*', '{}');
             select devart_private.enable_topic('github.redelivery');
             insert into devart_private.sandbox_runners (runner, holder, seen_at)
             values ('kubernetes', gen_random_uuid(), '2100-01-01');
             insert into devart.agent_sandboxes (
                 id, agent_id, task_id, status, image, resources, ttl_seconds, expires_at, runner)
             select '00000000-0000-7000-8000-00000000000b', agent_id, id, 'RUNNING', 'host', '{}', 60,
                 now() + interval '1 hour', 'kubernetes'
             from devart.tasks where title = 'own';
             insert into devart_private.sandbox_identities (sandbox_id, lease_token, attempt)
             select s.id, t.lease_token, t.attempt
             from devart.agent_sandboxes s join devart.tasks t on t.id = s.task_id;
             insert into devart.models select id, 'p', 'u' from devart.service_registry;
             insert into devart.model_deployments select id, id, 'q', 'u' from devart.models;
             insert into devart.model_health select id from devart.models;
             insert into devart.gateways values (gen_random_uuid(), '{}', now());
             insert into devart.model_calls (
                 id, task_id, agent_id, service_id, model_asked, model_used, route, streamed,
                 attempt, outcome)
             select id, id, agent_id, id, 'm', 'm', 'chat', false, 1, 'succeeded'
             from devart.tasks where title = 'own';
             insert into devart_private.model_bodies (call_id, day, known_messages)
             select id, current_date, 0 from devart.model_calls;
             insert into devart.gateway_keys (id, name, prefix, store_prompts)
             select id, 'app', 'dvk_', true from devart.tasks where title = 'own';
             update devart.projects set member_budget_usd = 1000;
             insert into devart_private.webhook_endpoints
             select id, project_id, 'http://hook.invalid', array['*'], 'json', '' from devart.tasks where title = 'own';
             insert into devart_private.webhook_messages
             select id, id, 'webhook.test', '/', jsonb_build_object() from devart.tasks where title = 'own';
             insert into devart.tool_servers select id, 's' from devart.service_registry;
             update devart.tool_servers set account = 'customer';
             update devart.gateways set online_until = '2100-01-01', tool_server_ids = array(select id from devart.tool_servers);
             insert into devart_private.tool_connections (id, project_id, server_id, customer)
             select t.id, t.project_id, s.id, 'ada' from devart.tasks t, devart.tool_servers s where t.title = 'own';
             insert into devart_private.tool_authorizations (connection_id, actor, stage, state, expires_at)
             select id, 'role:x', 'open', 'state', '2100-01-01' from devart_private.tool_connections;
             insert into devart.server_tools select id, 't', null, 'once' from devart.tool_servers;
             insert into devart.tool_rules select id, 's/t', 'ask' from devart.tasks where title = 'own';
             select devart.set_policy('p', '{\"tools\": [\"refund\"], \"total\": {\"max\": 5}, \"else\": \"ask\"}');
             insert into devart_private.policy_counts (project_id, policy, per_digest, window_end, basis, used)
             select project_id, name, id, 'infinity', '{}', 1 from devart.policies;
             insert into devart.tool_calls (id, task_id, attempt, agent_id, tool, effect, outcome)
             select id, id, attempt, agent_id, 't', 'once', 'failed' from devart.tasks where title = 'own';
             select devart_private.park_task(t.id, null, jsonb_build_object(
                 'service_id', s.id, 'scope_id', s.id, 'needed_usd', 1), false)
             from devart.service_registry s, devart.create_task('over budget') t;
             update devart_private.budget_waits set only_people = true;
             update devart.approvals set id = '00000000-0000-7000-8000-00000000000c' where subject = 'budget';
             insert into devart.sandbox_uses (sandbox_id, actor, action)
             select id, 'somebody', 'logs' from devart.agent_sandboxes",
        )
        .execute(&db.owner)
        .await?;
        sqlx::query(crate::support::github::ISSUE_TURNS)
            .execute(&db.owner)
            .await?;
        let approval: sqlx::types::Uuid =
            sqlx::query_scalar("select id from devart.approvals where subject_id = $1")
                .bind(asking)
                .fetch_one(&db.owner)
                .await?;
        let budget: sqlx::types::Uuid =
            sqlx::query_scalar("select id from devart.budgets where scope = 'run'")
                .fetch_one(&db.owner)
                .await?;
        let service: sqlx::types::Uuid =
            sqlx::query_scalar("select id from devart.service_registry")
                .fetch_one(&db.owner)
                .await?;
        let document: sqlx::types::Uuid =
            sqlx::query_scalar("select id from devart.knowledge_base where trust = 'internal'")
                .fetch_one(&db.owner)
                .await?;
        let [workflow, run, ended_run, schedule] = workflow(&db).await?;
        let (child, free_child) = children(&db, agent.caller(), own).await?;
        let hold = reserve(&db, agent.caller()).await?;
        let others_hold = reserve(&db, other.caller()).await?;
        let deactivated = db.agent(&[]).await?;
        sqlx::query("select devart.set_agent_activation($1, false)")
            .bind(deactivated.id)
            .execute(&db.owner)
            .await?;
        let account = db.account("supervisor", &["tasks"]).await?;
        let scopes = ["tasks", "agents", "money", "settings", "stops", "knowledge"];
        let admins_account = db.account("admin", &scopes).await?;
        let callers = [
            Caller::Anon,
            db.person("viewer").await?,
            db.person("supervisor").await?,
            db.person("admin").await?,
            agent.caller(),
            other.caller(),
            deactivated.caller(),
            Caller::OnTask {
                agent: agent.id,
                task: own,
                lease: token,
            },
            account.caller(),
            admins_account.caller(),
            db.signed_out("admin").await?,
        ];
        sqlx::query(
            "insert into devart_private.policy_tests (
                 id, project_id, actor, policies, after_id, before_id, recorded)
             select id, devart.default_project(), kind || id, '[]', id, id, 0
             from (select 'user:', user_id from devart.user_roles
                   union all select 'service:', id from devart.service_accounts) c (kind, id)",
        )
        .execute(&db.owner)
        .await?;
        sqlx::query(crate::support::github::GOAL_TURNS)
            .execute(&db.owner)
            .await?;
        let assignment = sqlx::query_scalar::<_, Uuid>(crate::support::github::ASSIGNMENT);
        let assignment = assignment.fetch_one(&db.owner).await?;
        let campaign = sqlx::query_scalar::<_, Uuid>(crate::support::github::CAMPAIGN);
        let campaign = campaign.fetch_one(&db.owner).await?;
        let replacements = vec![
            ("{campaign}", campaign.to_string()),
            ("{assignment}", assignment.to_string()),
            (
                "{on_branch}",
                crate::support::github::on_branch(&db.owner).await?,
            ),
            ("{task}", task.to_string()),
            ("{own}", own.to_string()),
            ("{dead}", dead.to_string()),
            ("{child}", child),
            ("{free_child}", free_child),
            ("{token}", token.to_string()),
            ("{agent}", other.id.to_string()),
            ("{key}", other.key_id.clone()),
            ("{approval}", approval.to_string()),
            ("{budget}", budget.to_string()),
            ("{document}", document.to_string()),
            ("{service}", service.to_string()),
            ("{hold}", hold),
            ("{others_hold}", others_hold),
            ("{account}", account.id.to_string()),
            ("{account_key}", account.key_id),
            ("{admins_account}", admins_account.id.to_string()),
            ("{admins_account_key}", admins_account.key_id),
            ("{workflow}", workflow),
            ("{run}", run),
            ("{ended_run}", ended_run),
            ("{schedule}", schedule),
            (
                "{sandbox}",
                "00000000-0000-7000-8000-00000000000b".to_owned(),
            ),
        ];
        Ok(Self {
            db,
            callers,
            replacements,
        })
    }

    fn fill(&self, sql: &str) -> String {
        self.replacements
            .iter()
            .fold(sql.to_owned(), |sql, (name, value)| {
                sql.replace(name, value)
            })
    }
}

/// A workflow, a run of it, a cancelled one, and a schedule.
async fn workflow(db: &Database) -> Result<[String; 4]> {
    let mut ids = Vec::new();
    for sql in [
        "select id::text from devart.create_workflow(
            '{\"name\": \"w\", \"templates\": [{\"key\": \"a\", \"title_template\": \"A\"}]}')",
        "select devart.trigger_workflow(id)::text from devart.workflows",
        "select id::text from devart.cancel_run(
            (select devart.trigger_workflow(id) from devart.workflows))",
        "select id::text from devart.create_schedule('s', 'w', '@daily')",
    ] {
        ids.push(sqlx::query_scalar(sql).fetch_one(&db.owner).await?);
    }
    sqlx::query(
        "insert into devart.schedule_starts (schedule_id, planned_at, reason)
         select id, now(), 'late' from devart.schedules",
    )
    .execute(&db.owner)
    .await?;
    Ok(ids.try_into().expect("four ids"))
}

/// Two tasks that the agent made for this one: the first depends on another, the second on none.
async fn children(db: &Database, agent: Caller, parent: Uuid) -> Result<(String, String)> {
    let mut session = db.session_as(agent).await?;
    let children = sqlx::query_as(
        "select (devart.create_task('child', parent_task_id => $1, depends_on => array[f.id])).id::text,
            (devart.create_task('free child', parent_task_id => $1)).id::text
         from devart.create_task('first child', parent_task_id => $1) f",
    );
    Ok(children.bind(parent).fetch_one(&mut session).await?)
}

/// A hold of an agent's.
async fn reserve(db: &Database, caller: Caller) -> Result<String> {
    let mut session = db.session_as(caller).await?;
    let hold = sqlx::query_scalar(
        "select devart.reserve_charge((select id from devart.service_registry), 1) ->> 'hold_id'",
    );
    Ok(hold.fetch_one(&mut session).await?)
}

/// Tries the statement in a transaction of this session's caller, or of the one given, and takes it back.
async fn may(session: &mut PgConnection, as_caller: Option<Caller>, sql: &str) -> Result<bool> {
    let mut transaction = session.begin().await?;
    if let Some(caller) = as_caller {
        take_on(&mut transaction, caller).await?;
    }
    let (sql, must_find) = match sql.strip_prefix("read: ") {
        Some(read) if read.starts_with("select") => (format!("select exists ({read})"), true),
        Some(write) => (
            format!("with w as ({write}) select exists (select from w)"),
            true,
        ),
        None => (sql.to_owned(), false),
    };
    let outcome = sqlx::query(sqlx::AssertSqlSafe(sql.clone()))
        .fetch_optional(&mut *transaction)
        .await;
    let allowed = match sqlstate(&outcome).as_str() {
        "ok" if must_find => {
            let row = outcome?.expect("exists gives a row");
            sqlx::Row::try_get::<bool, _>(&row, 0)?
        }
        "ok" => true,
        // 28000: whose session has ended is nobody. 23503: what one may not see cannot be named.
        "42501" | "28000" | "23503" => false,
        other => panic!("{sql} ended with {other}: {outcome:?}"),
    };
    transaction.rollback().await?;
    Ok(allowed)
}

/// What PostgREST does at the beginning of each request's transaction.
async fn take_on(transaction: &mut PgConnection, caller: Caller) -> Result<()> {
    sqlx::query(
        "select set_config('search_path', '\"devart\", \"public\"', true), set_config('role', $1, true),
            set_config('request.jwt.claims', $2, true), set_config('request.method', 'POST', true),
            set_config('request.path', '/rpc/any', true), set_config('request.headers', '{}', true)",
    )
    .bind(caller.role())
    .bind(caller.claims())
    .execute(transaction)
    .await?;
    Ok(())
}

/// What the caller of this column can or cannot do against the table.
async fn deviations(
    world: &World,
    column: usize,
    session: &mut PgConnection,
    as_caller: Option<Caller>,
) -> Result<Vec<String>> {
    let mut wrong = Vec::new();
    for (sql, expected) in MAY {
        let allowed = may(session, as_caller, &world.fill(sql)).await?;
        if allowed != (expected.as_bytes()[column] == b'+') {
            let verb = if allowed { "can" } else { "cannot" };
            wrong.push(format!("{} {verb} {sql}", CALLERS[column]));
        }
    }
    Ok(wrong)
}

#[tokio::test]
async fn each_role_can_do_what_the_table_says_and_nothing_else() -> Result<()> {
    let world = World::create().await?;
    let mut wrong = Vec::new();
    for (column, caller) in world.callers.into_iter().enumerate() {
        let mut session = world.db.session_as(caller).await?;
        wrong.extend(deviations(&world, column, &mut session, None).await?);
    }
    assert!(wrong.is_empty(), "{wrong:#?}");
    Ok(())
}

#[tokio::test]
async fn a_session_shaped_like_postgrests_can_do_exactly_the_same() -> Result<()> {
    let world = World::create().await?;
    // One session for all, as from a pool: nothing of one request may be left for the next.
    let mut session = PgConnection::connect(&world.db.authenticator_url()).await?;
    let mut wrong = Vec::new();
    for (column, caller) in world.callers.into_iter().enumerate().rev() {
        wrong.extend(deviations(&world, column, &mut session, Some(caller)).await?);
    }
    assert!(wrong.is_empty(), "{wrong:#?}");
    Ok(())
}

#[tokio::test]
async fn a_token_for_a_task_whose_lease_is_gone_can_do_nothing_of_the_table() -> Result<()> {
    let world = World::create().await?;
    let expire = "update devart.tasks set lease_expires_at = now() - interval '1 second'
                  where title = 'own'";
    run_sql(&mut world.db.session().await?, expire.to_owned()).await?;
    let columns = ["the agent's token for its task", "a deactivated agent"];
    let columns = columns.map(|name| CALLERS.iter().position(|it| *it == name).expect("a caller"));
    let mut session = world.db.session_as(world.callers[columns[0]]).await?;
    let mut wrong = Vec::new();
    for (sql, expected) in MAY {
        // A function that both may call tells nothing of anybody.
        let tells_nothing = columns.iter().all(|it| expected.as_bytes()[*it] == b'+');
        if may(&mut session, None, &world.fill(sql)).await? != tells_nothing {
            wrong.push(*sql);
        }
    }
    assert!(wrong.is_empty(), "{wrong:#?}");
    Ok(())
}

#[tokio::test]
async fn grafana_can_read_what_its_dashboards_show_and_nothing_else() -> Result<()> {
    let world = World::create().await?;
    let mut session = PgConnection::connect(&world.db.grafana_url()).await?;
    // Its sessions begin as readers, but may change that.
    let unlock = "set default_transaction_read_only = off";
    run_sql(&mut session, unlock.to_owned()).await?;
    let mut allowed = Vec::new();
    for (sql, _) in MAY {
        if may(&mut session, None, &world.fill(sql)).await? {
            allowed.push(*sql);
        }
    }
    assert_eq!(allowed, GRAFANA_MAY);
    Ok(())
}

#[tokio::test]
async fn the_scaler_can_read_the_backlog_and_nothing_else() -> Result<()> {
    let world = World::create().await?;
    let mut session = PgConnection::connect(&world.db.scaler_url()).await?;
    let mut allowed = Vec::new();
    for (sql, _) in MAY {
        if may(&mut session, None, &world.fill(sql)).await? {
            allowed.push(*sql);
        }
    }
    assert_eq!(allowed, ["select devart.backlog('{}')"]);
    Ok(())
}

#[tokio::test]
async fn operators_manage_everything_but_touch_no_private_table() -> Result<()> {
    let world = World::create().await?;
    let mut session = world.db.session().await?;
    sqlx::query("set role service_role")
        .execute(&mut session)
        .await?;
    for (sql, expected) in [
        ("read: select from devart.tasks", true),
        ("select devart.create_task('t')", true),
        ("select devart.claim_next_task('{agent}')", true),
        ("select devart.set_setting('max_rescues', '5')", true),
        ("update devart.user_roles set role = 'viewer'", true),
        ("update devart.service_accounts set role = 'admin'", false),
        ("delete from devart.stops", false),
        ("update devart.policies set definition = '{}'", false),
        ("delete from devart.marketplace_items", false),
        ("select devart_private.put_user('a@b', null, 'admin')", true),
        ("select * from devart_private.agent_api_keys", false),
        ("select * from devart_private.outbox", false),
        ("select * from auth.users", false),
        ("alter table devart.tasks add column c int", false),
    ] {
        let allowed = may(&mut session, None, &world.fill(sql)).await?;
        assert_eq!(allowed, expected, "{sql}");
    }
    Ok(())
}

#[tokio::test]
async fn nothing_private_is_granted_beyond_what_each_login_is_for() -> Result<()> {
    let db = Database::create().await?;
    let granted: Vec<String> = sqlx::query_scalar(
        "select format('%s %s', a.grantee::regrole, o.name)
         from (
             select p.proname as name, p.proacl as acl from pg_proc p
             where p.pronamespace = 'devart_private'::regnamespace
             union all
             select c.relname, c.relacl from pg_class c where c.relnamespace = 'devart_private'::regnamespace
         ) o, aclexplode(o.acl) a
         where a.grantee not in (
             'devart_owner'::regrole, 'service_role'::regrole, 'devart_operator'::regrole)
         order by 1",
    )
    .fetch_all(&db.owner)
    .await?;
    let api = [
        "acknowledge_outbox",
        "agent_heartbeat_as",
        "agent_heartbeats_as",
        "agent_may_listen",
        "agent_may_take_from",
        "agent_states",
        "answer_by_token",
        "ask_for_sign_up",
        "attempt_under",
        "authenticate_agent_key",
        "authenticate_password_hash",
        "authenticate_service_key",
        "authenticate_task_token",
        "begin_device_login",
        "begin_idempotent",
        "begin_step_json_as",
        "begin_tool_call_as",
        "can_grow",
        "cancel_by_token",
        "change_account",
        "charge_service_as",
        "check_access_token",
        "claim_outbox",
        "claimants_as",
        "complete_step_json_as",
        "complete_task_as",
        "complete_tasks_as",
        "confirm_device_login",
        "create_task_as",
        "dispatch_task_as",
        "end_sessions",
        "exchange_sandbox_token",
        "extend_after_outage",
        "extend_charge_as",
        "extend_lease_as",
        "extend_outbox",
        "fail_outbox",
        "finish_idempotent",
        "finish_tool_call_as",
        "has_streamed",
        "is_passed_over",
        "is_ready",
        "issue_task_token",
        "leave_for_github",
        "maintain",
        "mark_dispatched_as",
        "open_link",
        "outbox_depth",
        "output_by_token",
        "passwords_are_on",
        "poll_streams",
        "post_letter",
        "read_file_by_token",
        "read_steps_as",
        "readiness",
        "ready_lanes",
        "receive_github_delivery",
        "refresh_session",
        "release_charge_as",
        "release_task_as",
        "repeat_heartbeats",
        "repeated_completion",
        "report_task_failure_as",
        "return_from_github",
        "return_outbox",
        "save_steps_as",
        "settle_charge_as",
        "sign_in_by_code",
        "sign_in_by_device",
        "sign_in_by_github",
        "sign_in_by_link",
        "sign_in_by_oidc",
        "sign_in_by_password",
        "sign_up_is_open",
        "signed_in_user",
        "tool_authorization",
        "tool_callback_target",
        "use_unique_names_as",
        "write_letter",
    ];
    let git = [
        "abandon_proposal",
        "acknowledge_outbox",
        "branches_to_check",
        "claim_outbox",
        "confirm_repository",
        "extend_outbox",
        "fail_outbox",
        "finish_proposal",
        "finish_pull_action",
        "git_source",
        "is_ready",
        "keep_proposal_commit",
        "note_obstacle",
        "outbox_depth",
        "proposal_for_bridge",
        "pull_action_for_bridge",
        "readiness",
        "register_topic",
        "report_branch",
        "report_git_repository",
        "return_outbox",
        "set_turn_commit",
        "store_proposal_diff",
    ];
    let github = [
        "abandon_proposal",
        "acknowledge_outbox",
        "answer_for_asker",
        "begin_pull_action",
        "begin_redelivery",
        "claim_outbox",
        "confirm_repository",
        "extend_outbox",
        "fail_outbox",
        "finish_proposal",
        "finish_pull_action",
        "git_source",
        "github_deliveries_to_read",
        "github_missed",
        "is_ready",
        "keep_proposal_commit",
        "outbox_depth",
        "proposal_for_bridge",
        "pull_action_for_bridge",
        "pulls_to_check",
        "readiness",
        "receive_polled_delivery",
        "record_github_grants",
        "record_pull",
        "register_topic",
        "report_github_bridge",
        "report_pull",
        "report_pull_checks",
        "report_pull_facts",
        "report_repositories",
        "return_outbox",
        "set_turn_commit",
        "start_issue_turn",
        "store_github_files",
        "store_proposal_diff",
    ];
    let kubernetes = [
        "acknowledge_outbox",
        "claim_outbox",
        "desired_sandboxes",
        "extend_outbox",
        "fail_outbox",
        "is_ready",
        "lead_sandboxes",
        "outbox_depth",
        "readiness",
        "register_topic",
        "report_sandboxes",
        "return_outbox",
        "sandbox_token",
    ];
    let openai = [
        "acknowledge_outbox",
        "claim_embeddings",
        "claim_outbox",
        "extend_outbox",
        "fail_outbox",
        "is_ready",
        "outbox_depth",
        "readiness",
        "register_topic",
        "return_embeddings",
        "return_outbox",
        "store_embeddings",
        "use_embedder",
    ];
    let rabbitmq = [
        "acknowledge_outbox",
        "claim_outbox",
        "extend_outbox",
        "fail_outbox",
        "forget_retired_lanes",
        "invite_waiting_tasks",
        "is_ready",
        "outbox_depth",
        "readiness",
        "register_topic",
        "retired_lanes",
        "return_outbox",
        "task_lanes",
    ];
    let notify = [
        "acknowledge_outbox",
        "claim_outbox",
        "claim_webhooks",
        "decide_by_slack",
        "due_webhook_endpoints",
        "extend_outbox",
        "fail_outbox",
        "is_ready",
        "link_slack_user",
        "outbox_depth",
        "readiness",
        "record_webhooks",
        "register_topic",
        "return_outbox",
        "slack_request",
        "slack_request_shown",
        "trace_spans",
        "unlink_slack_user",
        "unregister_topic",
    ];
    let telegram = [
        "acknowledge_outbox",
        "ask_by_telegram",
        "claim_outbox",
        "extend_outbox",
        "fail_outbox",
        "is_ready",
        "outbox_depth",
        "outdated_telegram_questions",
        "readiness",
        "register_topic",
        "return_outbox",
        "take_telegram_turn",
        "take_telegram_update",
        "telegram_question_shown",
    ];
    let gateway = [
        "advance_tool_authorization",
        "begin_model_call",
        "begin_model_calls",
        "begin_server_call",
        "finish_model_calls",
        "finish_model_test",
        "finish_server_call",
        "gateway_models",
        "gateway_tool_connection",
        "gateway_tool_servers",
        "gateway_tools",
        "is_customers_task",
        "is_ready",
        "lock_tool_grant",
        "missing_request_parts",
        "newest_tool_grants",
        "note_client_left",
        "note_tool_grant_use",
        "outdated_tool_grants",
        "pin_tool_issuer",
        "read_tool_client",
        "read_tool_grant",
        "readiness",
        "record_refused_call",
        "release_unsent_calls",
        "renew_model_calls",
        "report_gateway",
        "report_tool_server",
        "save_tool_client",
        "save_tool_grant",
        "take_tool_authorizations",
        "use_provider_objects",
        "withdraw_server_call",
        "withhold_cut_reply",
    ];
    let realtime = ["is_ready", "readiness", "realtime_view", "refuse_title"];
    let login = |role: &str, names: &[&str]| -> Vec<String> {
        names.iter().map(|name| format!("{role} {name}")).collect()
    };
    let writers = ["check_json", "refuse_title"];
    let expected = [
        login(
            "authenticated",
            &[
                "check_json",
                "model_price_warning",
                "model_retirement",
                "refuse_title",
            ],
        ),
        login("authenticator", &api),
        login("devart_agent", &writers),
        login("devart_bridge_git", &git),
        login("devart_bridge_github", &github),
        login("devart_bridge_kubernetes", &kubernetes),
        login("devart_bridge_notify", &notify),
        login("devart_bridge_openai", &openai),
        login("devart_bridge_rabbitmq", &rabbitmq),
        login("devart_bridge_telegram", &telegram),
        login("devart_gateway", &gateway),
        login("devart_realtime", &realtime),
    ];
    assert_eq!(granted, expected.concat());
    Ok(())
}

/// What a line is about: what is done, and with which function or relation of schema devart.
fn deed(sql: &str) -> Option<(&str, &str)> {
    let sql = sql.strip_prefix("read: ").unwrap_or(sql);
    let (verb, _) = sql.split_once(' ')?;
    let is_type = |place: usize| sql[..place].ends_with("::");
    let mut places = sql.match_indices("devart.").map(|(place, _)| place);
    let place = places.find(|place| !is_type(*place))?;
    let rest = &sql[place + "devart.".len()..];
    let end = rest.find(|letter: char| !letter.is_ascii_alphanumeric() && letter != '_');
    let (name, rest) = rest.split_at(end.unwrap_or(rest.len()));
    let is_call = verb == "select" && rest.starts_with('(');
    Some((if is_call { "execute" } else { verb }, name))
}

#[tokio::test]
async fn every_grant_has_an_allowed_case_in_the_table() -> Result<()> {
    let world = World::create().await?;
    let deeds: Vec<(String, String, Vec<String>)> = sqlx::query_as(include_str!("deeds.sql"))
        .fetch_all(&world.db.owner)
        .await?;
    let mut undecided = BTreeSet::new();
    for (verb, name, roles) in &deeds {
        let this = Some((verb.as_str(), name.as_str()));
        let lines = MAY.iter().filter(|(sql, _)| deed(sql) == this);
        let lines: Vec<&[u8]> = lines.map(|(_, expected)| expected.as_bytes()).collect();
        // Also what nobody is granted has one; of writing, the catalog's word is enough.
        if lines.is_empty() && ["execute", "select"].contains(&verb.as_str()) {
            undecided.insert(format!("{verb} {name}"));
        }
        for role in roles {
            let mut columns = (0..CALLERS.len()).filter(|it| world.callers[*it].role() == role);
            if !columns.any(|column| lines.iter().any(|line| line[column] == b'+')) {
                undecided.insert(format!("{verb} {name} as {role}"));
            }
        }
    }
    assert!(
        undecided.is_empty(),
        "nobody decided who may {undecided:#?}"
    );
    Ok(())
}

#[tokio::test]
async fn user_without_a_role_has_no_access() -> Result<()> {
    let db = Database::create().await?;
    create(&db.owner, json!({"title": "t"})).await?;
    let mut stranger = db
        .session_as(Caller::Person(sqlx::types::Uuid::now_v7()))
        .await?;
    for sql in [
        "read: select from devart.tasks",
        "select devart.create_task('t')",
        "select devart.register_agent('a')",
    ] {
        assert!(!may(&mut stranger, None, sql).await?, "{sql}");
    }
    Ok(())
}

#[tokio::test]
async fn the_login_of_the_api_can_authenticate_and_nothing_more() -> Result<()> {
    let db = Database::create().await?;
    let mut login = PgConnection::connect(&db.authenticator_url()).await?;
    for (sql, expected) in [
        ("select devart_private.is_ready()", true),
        (
            "select devart_private.authenticate_agent_key('k', '\\x00')",
            true,
        ),
        ("select devart_private.maintain()", true),
        (
            "select devart_private.put_user('a@b', null, 'admin')",
            false,
        ),
        ("select * from devart.tasks", false),
        ("select * from devart_private.agent_api_keys", false),
        ("set local role devart_owner", false),
        ("set local role service_role", false),
        (
            "select devart_private.agent_heartbeat_as('devart_owner', '{}', null)",
            false,
        ),
        (
            "select devart_private.agent_heartbeat_as('service_role', '{}', null)",
            false,
        ),
    ] {
        let mut transaction = login.begin().await?;
        let outcome = run_sql(&mut transaction, sql.to_owned()).await;
        assert_eq!(sqlstate(&outcome) == "ok", expected, "{sql}: {outcome:?}");
        transaction.rollback().await?;
    }
    Ok(())
}
