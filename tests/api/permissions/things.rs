//! What lines of the table name.

use anyhow::{Context, Result};
use serde_json::json;
use sha2::{Digest, Sha256};
use uuid::Uuid;

use crate::support::projects::email_of;
use crate::support::queue::{create, start};
use crate::support::{Caller, Database};

type Things = Vec<(&'static str, String)>;

/// What a line of the table names, to act on: fresh after each success, since over HTTP nothing is
/// rolled back. `{own}` is always there, for the caller that has a token for it.
pub async fn make(db: &Database, agent_id: Uuid, line: &str) -> Result<Things> {
    // What an attempt before may have left.
    sqlx::query("select devart.resume_work()")
        .execute(&db.owner)
        .await?;
    let own = create(&db.owner, json!({"title": "own"})).await?;
    let claim = start(&db.owner, own, agent_id).await?.context("a claim")?;
    let token = claim.lease_token;
    let name = format!("named {own}");
    let mut things = vec![
        ("{own}", own.to_string()),
        ("{token}", token.to_string()),
        ("{me}", agent_id.to_string()),
        ("{digest}", hex::encode(Sha256::digest(b"x"))),
        ("{unique}", name.clone()),
    ];
    let names = |things: &[&str]| things.iter().any(|thing| line.contains(*thing));
    if names(&["request-sandbox"]) {
        sqlx::query(A_RUNNER).execute(&db.owner).await?;
    }
    if names(&["/steps"]) {
        steps(db, own, token).await?;
    }
    if names(&["/pull-request", "/pr-feedback"]) {
        pull_request(db, own).await?;
    }
    if names(&["/checkout", "/proposal", "/issue", "/goal"]) {
        sqlx::query(crate::support::github::ISSUE_TURNS)
            .execute(&db.owner)
            .await?;
    }
    if names(&["/goal"]) {
        sqlx::query(crate::support::github::GOAL_TURNS)
            .execute(&db.owner)
            .await?;
    }
    // Something waits for whoever claims.
    if names(&["{task}", "/claim"]) {
        let task = create(&db.owner, json!({"title": "waiting"})).await?;
        things.push(("{task}", task.to_string()));
    }
    if names(&["{assignment}"]) {
        let assign = sqlx::query_scalar::<_, Uuid>(crate::support::github::ASSIGNMENT);
        things.push((
            "{assignment}",
            assign.fetch_one(&db.owner).await?.to_string(),
        ));
    }
    if names(&["{on_branch}", "local/unused", "/src/new"]) {
        things.push((
            "{on_branch}",
            crate::support::github::on_branch(&db.owner).await?,
        ));
    }
    if names(&["{campaign}", "/api/campaigns/"]) {
        let start = sqlx::query_scalar::<_, Uuid>(crate::support::github::CAMPAIGN);
        things.push(("{campaign}", start.fetch_one(&db.owner).await?.to_string()));
    }
    if names(&["{erasure}"]) {
        let erase = sqlx::query_scalar("select devart.erase('nobody')::text");
        things.push(("{erasure}", erase.fetch_one(&db.owner).await?));
    }
    if names(&["{dead}"]) {
        things.push(("{dead}", dead_task(db).await?.to_string()));
    }
    if names(&["{other}", "{key}"]) {
        let other = db.agent(&[]).await?;
        things.extend([("{other}", other.id.to_string()), ("{key}", other.key_id)]);
    }
    if names(&["{account}", "{account_key}"]) {
        let account = db.account("supervisor", &[]).await?;
        things.extend([
            ("{account}", account.id.to_string()),
            ("{account_key}", account.key_id),
        ]);
    }
    if names(&["{approval}", "{run}"]) {
        things.extend(asking_task(db).await?);
    }
    if names(&["{service}", "{price}", "{charge}", "{hold}"]) {
        things.extend(money(db, agent_id, &names).await?);
    }
    if names(&["flow/{own}", "agent/{own}"]) {
        publish(db, own).await?;
    }
    if names(&["{member}"]) {
        things.push(("{member}", email_of(db, db.person("viewer").await?).await?));
    }
    if names(&["{colleague}"]) {
        let add =
            "select devart_private.put_user(gen_random_uuid() || '@example.org', null, 'viewer')";
        let id: Uuid = sqlx::query_scalar(add).fetch_one(&db.owner).await?;
        things.push(("{colleague}", id.to_string()));
    }
    if names(&["{guest}"]) {
        things.push(("{guest}", guest(db, own).await?.to_string()));
    }
    if names(&[
        "{workflow}",
        "{flow}",
        "{open_run}",
        "{ended_run}",
        "{schedule}",
    ]) {
        things.extend(workflow(db, &name).await?);
    }
    for &(thing, sql) in SINGLE {
        if names(&[thing]) {
            let made = sqlx::query_scalar(sql).bind(own).fetch_one(&db.owner);
            things.push((thing, made.await?));
        }
    }
    Ok(things)
}

/// Somebody makes sandboxes.
const A_RUNNER: &str = "
    insert into devart_private.sandbox_runners (runner, holder, seen_at)
    values ('local', gen_random_uuid(), '2100-01-01')
    on conflict (runner) do nothing";

/// What one statement makes, which is given `{own}`.
const SINGLE: &[(&str, &str)] = &[
("{empty_project}", "select name from devart.create_project('e' || $1::uuid::text)"),
    (
        "{approved}",
        "with approved as (
             insert into devart.approvals (
                 subject, subject_id, digest, action, key, status, decision, usable_until)
             values ('command', $1, sha256('x'), 'x', 'k', 'APPROVED', 'approve',
                     now() + interval '1 hour')
             returning id)
         insert into devart.approval_votes (approval_id, voter, approve)
         select id, '00000000-0000-0000-0000-000000000000', true from approved
         returning approval_id::text",
    ),
    (
        "{used}",
        "insert into devart.approvals (
             subject, subject_id, digest, action, key, status, decision, usable_until, consumed_at)
         values ('command', $1, sha256('y'), 'y', 'used', 'APPROVED', 'approve', now(), now())
         returning id::text",
    ),
    (
        "{grant}",
        "insert into devart.approval_grants (subject, pattern, max_uses, expires_at, requested_by)
         values ('command', 'ls', 1, now() + interval '1 day', $1) returning id::text",
    ),
    (
        "{model}",
        "select devart.add_model($1::uuid::text, upstream => 'gpt-4o')::text",
    ),
    (
        "{deployment}",
        "select devart.add_model_deployment(
             devart.add_model($1::uuid::text, upstream => 'gpt-4o'), 'second')::text",
    ),
    (
        "{call}",
        "insert into devart.model_calls (
             task_id, agent_id, service_id, model_asked, model_used, route, streamed)
         select id, agent_id, id, 'm', 'm', 'chat', false from devart.tasks where id = $1
         returning id::text",
    ),
    (
        "{recorded}",
        "insert into devart.model_calls (
             task_id, attempt, model_asked, model_used, route, streamed, outcome)
         values ($1, 1, 'm', 'm', 'chat', false, 'succeeded') returning task_id::text",
    ),
    (
        "{gateway_key}",
        "select devart.create_gateway_key($1::uuid::text, true) ->> 'id'",
    ),
    (
        "{member_budget}",
        "select $1::uuid::text from devart.set_member_budget(1000)",
    ),
    (
        "{tool_connection}",
        "with r as (insert into devart.service_registry (name) values ('mcp:' || $1::uuid) returning id),
         s as (insert into devart.tool_servers (id, name) select id, id::text from r returning id)
         insert into devart_private.tool_connections (project_id, server_id, customer)
         select devart.default_project(), id, 'ada' from s returning id::text",
    ),
    (
        "{tool_rule}",
        "select id::text from devart.set_tool_rule('a/' || $1::uuid, 'ask')",
    ),
    (
        "{policy}",
        r#"with p as (select * from devart.set_policy(
               $1::uuid::text, '{"tools": ["refund"], "total": {"max": 5}, "else": "ask"}'))
           insert into devart_private.policy_counts (
               project_id, policy, per_digest, window_end, basis, used)
           select project_id, name, id, 'infinity',
               devart_private.basis_of_total(definition -> 'total'), 1
           from p returning policy"#,
    ),
    (
        "{policy_test}",
        "insert into devart_private.policy_tests (
             project_id, actor, policies, after_id, before_id, recorded)
         select project_id, 'user:' || id, '[]', id, id, 0 from devart.tasks where id = $1
         returning id::text",
    ),
    (
        "{webhook}",
        "insert into devart_private.webhook_endpoints (project_id, url, events, format, secret)
         select project_id, 'http://hook.invalid', '{run.failed}', 'json', ''
         from devart.tasks where id = $1 returning id::text",
    ),
    (
        "{webhook_message}",
        "with e as (insert into devart_private.webhook_endpoints (project_id, url, events, format, secret)
         select project_id, 'http://hook.invalid', '{run.failed}', 'json', ''
         from devart.tasks where id = $1 returning id)
         insert into devart_private.webhook_messages (endpoint_id, type, page, data)
         select id, 'webhook.test', '/', '{}' from e returning id::text",
    ),
    (
        "{file}",
        "select devart.upload_file(
             'a', 'x', null, id, devart_private.unseal_lease_token(lease_token)) ->> 'id'
         from devart.tasks where id = $1",
    ),
    (
        "{workspace}",
        "select devart.open_workspace(
             id, devart_private.unseal_lease_token(lease_token), 'w', 'w') ->> 'path'
         from devart.tasks where id = $1",
    ),
    (
        "{archive}",
        "insert into devart_private.files
         select id, id, id, project_id, '', 'workspace', 'w', 't', 0, true
         from devart.tasks where id = $1 returning id::text",
    ),
    // The id of both a question and its task.
    (
        "{question}",
        "insert into devart.task_waits (task_id, kind, expires_at, question_id, question)
         select id, 'time', run_at, id, 'Which?' from devart.create_task(
             $1::uuid::text, run_at => '2100-01-01', customer => 'ada', conversation => 'c')
         returning task_id::text",
    ),
    (
        "{tool_call}",
        "select c.call_id::text from devart.tasks t,
             devart.begin_tool_call(t.id, devart_private.unseal_lease_token(t.lease_token), 't') c
         where t.id = $1",
    ),
    (
        "{budget}",
        "insert into devart.budgets (scope, scope_id, budget_usd) values ('user', $1, 5)
         returning id::text",
    ),
    (
        "{rule}",
        "insert into devart.github_rules (repository, required_capabilities)
         values ('acme/' || $1::uuid, '{a}') returning id::text",
    ),
    (
        "{document}",
        "select id::text from devart.add_knowledge('document', 'named ' || $1::uuid)",
    ),
    (
        "{sandbox}",
        "insert into devart.agent_sandboxes (
             agent_id, task_id, status, image, resources, ttl_seconds, expires_at, runner)
         select agent_id, id, 'RUNNING', 'host', '{}', 60, now() + interval '1 hour', 'local'
         from devart.tasks where id = $1 returning id::text",
    ),
    (
        "{tomorrow}",
        "select to_char(now() at time zone 'UTC' + interval '1 day',
                        'YYYY-MM-DD\"T\"HH24:MI:SS\"Z\"')",
    ),
];

/// A step that was begun and one that people are asked about.
async fn steps(db: &Database, own: Uuid, token: Uuid) -> Result<()> {
    sqlx::query("select devart.begin_step($1, $2, 'begun')")
        .bind(own)
        .bind(token)
        .execute(&db.owner)
        .await?;
    // By an attempt before: no task waits while a step of this one runs.
    sqlx::query("update devart.task_steps set attempt = 0 where task_id = $1")
        .bind(own)
        .execute(&db.owner)
        .await?;
    sqlx::query(
        "insert into devart.task_steps (task_id, key, effect, status, attempt)
         values ($1, 'asked', 'once', 'ASKED', 1)",
    )
    .bind(own)
    .execute(&db.owner)
    .await?;
    Ok(())
}

/// The pull request that `{own}` is about.
async fn pull_request(db: &Database, own: Uuid) -> Result<()> {
    sqlx::query(
        "with known as (
             insert into devart_private.pull_requests (
                 repository, number, head_sha, updated_at, name, pull_number)
             values ($1::uuid::text, '7', 'a', now(), 'acme/app', 7) returning id)
         insert into devart_private.github_links (pull_request_id, task_id, head_sha)
         select id, $1, 'a' from known",
    )
    .bind(own)
    .execute(&db.owner)
    .await?;
    Ok(())
}

/// Failed and flagged.
async fn dead_task(db: &Database) -> Result<Uuid> {
    let dead = "insert into devart.tasks (title, status, finished_at, is_flagged)
                values ('dead', 'FAILED', now(), true) returning id";
    Ok(sqlx::query_scalar(dead).fetch_one(&db.owner).await?)
}

/// The approval that a task of a run waits for, and the run.
async fn asking_task(db: &Database) -> Result<Things> {
    let asking = json!({"title": "asking", "needs_approval": true});
    let asking = create(&db.owner, asking).await?;
    let one = async |query: &'static str| -> sqlx::Result<String> {
        sqlx::query_scalar(query)
            .bind(asking)
            .fetch_one(&db.owner)
            .await
    };
    let approval = one("select id::text from devart.approvals where subject_id = $1").await?;
    let run = one(
        "update devart.tasks set workflow_run_id = gen_random_uuid() where id = $1
         returning workflow_run_id::text",
    )
    .await?;
    Ok(vec![("{approval}", approval), ("{run}", run)])
}

/// A service, and what the line names of it.
async fn money(db: &Database, agent_id: Uuid, names: &impl Fn(&[&str]) -> bool) -> Result<Things> {
    let service: Uuid = sqlx::query_scalar(
        "insert into devart.service_registry (name, budget_usd)
         values (gen_random_uuid()::text, 4) returning id",
    )
    .fetch_one(&db.owner)
    .await?;
    let mut things = vec![("{service}", service.to_string())];
    if names(&["{price}"]) {
        let price = "select (devart.set_service_price($1, 'wrongly_priced', 1)).id::text";
        let price = sqlx::query_scalar(price).bind(service).fetch_one(&db.owner);
        things.push(("{price}", price.await?));
    }
    if names(&["{charge}"]) {
        let charge = sqlx::query_scalar(
            "insert into devart.charges (service_id, window_id, amount_usd, kind)
             select id, window_id, 0, 'settle' from devart.service_registry where id = $1
             returning id::text",
        );
        things.push(("{charge}", charge.bind(service).fetch_one(&db.owner).await?));
    }
    // An agent puts off only a service that it has to do with.
    if names(&["{hold}", "/defer"]) {
        let mut session = db.session_as(Caller::Agent(agent_id)).await?;
        let hold = sqlx::query_scalar("select devart.reserve_charge($1, 1) ->> 'hold_id'");
        things.push(("{hold}", hold.bind(service).fetch_one(&mut session).await?));
    }
    Ok(things)
}

/// A workflow and an agent in the marketplace.
async fn publish(db: &Database, own: Uuid) -> Result<()> {
    sqlx::query(
        "select devart.publish_item('flow/' || $1::uuid, '1.0.0', 'WORKFLOW',
             '{\"name\": \"n\", \"templates\": [{\"key\": \"a\", \"title_template\": \"A\"}]}'),
             devart.publish_item('agent/' || $1, '1.0.0', 'AGENT', jsonb_build_object(
                 'capabilities', '[]'::jsonb, 'image', 'a@sha256:' || repeat('0', 64)))",
    )
    .bind(own)
    .execute(&db.owner)
    .await?;
    Ok(())
}

/// Somebody who was invited.
async fn guest(db: &Database, own: Uuid) -> Result<Uuid> {
    sqlx::query(
        "select devart_private.invite_user('guest-' || $1::uuid || '@example.org', 'viewer')",
    )
    .bind(own)
    .execute(&db.owner)
    .await?;
    let guest =
        "select id from devart_private.invitations where email like 'guest-' || $1::uuid || '%'";
    Ok(sqlx::query_scalar(guest)
        .bind(own)
        .fetch_one(&db.owner)
        .await?)
}

/// A workflow of this name, a run of it, a cancelled one, and a schedule.
async fn workflow(db: &Database, name: &str) -> Result<Things> {
    let one = async |sql: &'static str| -> sqlx::Result<String> {
        sqlx::query_scalar(sql)
            .bind(name)
            .fetch_one(&db.owner)
            .await
    };
    let workflow = one("select id::text from devart.create_workflow(jsonb_build_object(
            'name', $1::text, 'templates', '[{\"key\": \"a\", \"title_template\": \"A\"}]'::jsonb))");
    let workflow = workflow.await?;
    let open =
        one("select devart.trigger_workflow(id)::text from devart.workflows where name = $1");
    let open = open.await?;
    let ended = one("select id::text from devart.cancel_run((
            select devart.trigger_workflow(id) from devart.workflows where name = $1))");
    let ended = ended.await?;
    let schedule = one("select id::text from devart.create_schedule($1, $1, '@daily')").await?;
    Ok(vec![
        ("{workflow}", workflow),
        ("{flow}", name.to_owned()),
        ("{open_run}", open),
        ("{ended_run}", ended),
        ("{schedule}", schedule),
    ])
}
