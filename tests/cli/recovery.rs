//! After a restore, no effect happens twice without a user's decision.

use anyhow::{Context, Result};
use devart_common::database::connect;
use devart_stack::cluster::ClusterOptions;
use serde_json::{Value, json};
use sqlx::{AssertSqlSafe, PgConnection};
use uuid::Uuid;

use crate::support::cli::{Folder, devart};
use crate::support::queue::{Claim, claim, complete, create, status};
use crate::support::{Database, cluster, run_sql};

const STEP: &str = "select status from devart.begin_step($1, $2, 'pay', 'once')";
const TOOL: &str = "select verdict from devart.begin_tool_call($1, $2, 'refund', effect => 'once')";
const APPROVED_TOOL: &str =
    "select verdict from devart.begin_tool_call($1, $2, 'refund', approval => true)";
const ACTION: &str = "select status::text from devart.request_approval($1, $2, 'deploy')";

/// Each way to ask for an effect, with the responses "a user decides" and "go ahead".
const EFFECTS: [(&str, &str, &str); 2] = [(STEP, "ASKED", "RUNNING"), (TOOL, "waiting", "run")];

async fn value(db: &mut PgConnection, query: &str) -> Result<Value> {
    let sql = AssertSqlSafe(format!("select coalesce(to_jsonb(({query})), 'null')"));
    Ok(sqlx::query_scalar(sql).fetch_one(db).await?)
}

struct World {
    db: Database,
    agent: Uuid,
}

impl World {
    async fn with_task(arguments: Value) -> Result<(Self, Uuid)> {
        let db = Database::create().await?;
        let agent = db.agent(&[]).await?.id;
        let task = create(&db.owner, arguments).await?;
        Ok((Self { db, agent }, task))
    }

    fn recovery(&self, arguments: &[&str]) -> Result<String> {
        let arguments = [&["recovery"], arguments].concat();
        Ok(devart(&self.db.url(), &arguments)?.ok().stdout)
    }

    fn restore_and_resume(&self) -> Result<()> {
        self.recovery(&["begin"])?;
        self.recovery(&["resume"]).map(drop)
    }

    async fn next(&self) -> Result<Claim> {
        claim(&self.db.owner, self.agent).await?.context("a task")
    }

    /// Claims the next task and asks for an effect.
    async fn attempt(&self, effect: &'static str) -> Result<String> {
        let held = self.next().await?;
        let ask = sqlx::query_scalar(effect).bind(held.task_id);
        Ok(ask.bind(held.lease_token).fetch_one(&self.db.owner).await?)
    }

    /// Approves the pending request, and returns whether it warned of the restore.
    async fn approve(&self) -> Result<bool> {
        let mut user = self
            .db
            .session_as(self.db.person("supervisor").await?)
            .await?;
        let pending = "select id, concat(summary, detail ->> 'question') like '%was restored%'
            from devart.approvals where status = 'PENDING'";
        let (id, warns): (Uuid, bool) = sqlx::query_as(pending).fetch_one(&self.db.owner).await?;
        let decide = sqlx::query("select devart.decide_approval($1, 'approve')");
        decide.bind(id).execute(&mut user).await?;
        Ok(warns)
    }

    async fn value(&self, query: &str) -> Result<Value> {
        value(&mut self.db.session().await?, query).await
    }
}

#[tokio::test]
async fn restored_work_is_paused_and_then_asks_while_new_work_runs() -> Result<()> {
    for (effect, asks, runs) in EFFECTS {
        let (world, _) = World::with_task(json!({"title": "old"})).await?;
        assert!(world.recovery(&["begin"])?.starts_with("1 task(s)"));
        assert!(claim(&world.db.owner, world.agent).await?.is_none());
        create(&world.db.owner, json!({"title": "new"})).await?;
        assert_eq!(world.attempt(effect).await?, runs);
        assert!(
            world
                .recovery(&["resume"])?
                .contains("need a user's decision")
        );
        assert_eq!(world.attempt(effect).await?, asks);
        assert!(world.approve().await?);
        assert_eq!(world.attempt(effect).await?, runs);
        let audited = "select array_agg(action order by id) from devart.audit_log
            where table_name = 'recovery'";
        assert_eq!(world.value(audited).await?, json!(["pause", "resume"]));
    }
    Ok(())
}

#[tokio::test]
async fn a_confirmed_effect_is_not_run_even_after_a_release() -> Result<()> {
    for (effect, replays) in [(STEP, "DONE"), (TOOL, "replay")] {
        let (world, _) = World::with_task(json!({"title": "old"})).await?;
        world.restore_and_resume()?;
        world.attempt(effect).await?;
        let confirm = "select devart.confirm_step(task_id, key, '7') from devart.task_steps";
        world.value(confirm).await?;
        world.recovery(&["release", "--all"])?;
        assert_eq!(world.attempt(effect).await?, replays);
    }
    Ok(())
}

#[tokio::test]
async fn a_new_child_asks_until_it_is_released() -> Result<()> {
    for (effect, asks, runs) in EFFECTS {
        let (world, parent) = World::with_task(json!({"title": "old"})).await?;
        world.restore_and_resume()?;
        world.next().await?;
        let child = json!({"title": "child", "parent_task_id": parent});
        let child = create(&world.db.owner, child).await?.to_string();
        assert_eq!(world.attempt(effect).await?, asks);
        assert!(
            world
                .recovery(&["release", &child])?
                .starts_with("1 task(s)")
        );
        assert_eq!(world.attempt(effect).await?, runs);
        devart(&world.db.url(), &["recovery", "release", &child])?.refused("already been released");
        devart(&world.db.url(), &["recovery", "release"])?.refused("required");
    }
    Ok(())
}

#[tokio::test]
async fn an_approval_from_before_the_restore_is_not_enough() -> Result<()> {
    let actions = [
        (APPROVED_TOOL, "waiting", "run"),
        (ACTION, "PENDING", "APPROVED"),
    ];
    for (effect, asks, runs) in actions {
        let (world, _) = World::with_task(json!({"title": "old"})).await?;
        assert_eq!(world.attempt(effect).await?, asks);
        assert!(!world.approve().await?);
        world.restore_and_resume()?;
        assert_eq!(world.attempt(effect).await?, asks);
        assert!(world.approve().await?);
        assert_eq!(world.attempt(effect).await?, runs);
    }
    let (world, task) = World::with_task(json!({"title": "old", "needs_approval": true})).await?;
    world.approve().await?;
    world.restore_and_resume()?;
    assert_eq!(status(&world.db.owner, task).await?, "AWAITING_APPROVAL");
    assert!(world.approve().await?);
    assert_eq!(status(&world.db.owner, task).await?, "TODO");
    Ok(())
}

#[tokio::test]
async fn missed_starts_and_queued_messages_wait_for_the_resume() -> Result<()> {
    let (world, _) = World::with_task(json!({"title": "old"})).await?;
    let before = r#"
        select devart.create_workflow(
            '{"name": "nightly", "templates": [{"key": "a", "title_template": "A"}]}');
        select devart.create_schedule('nightly', 'nightly', '0 0 1 1 *');
        update devart.schedules
        set next_at = now() - interval '1 minute', due_at = now() - interval '1 minute';
        insert into devart_private.outbox (topic, payload) values ('test.old', '{}')"#;
    run_sql(&mut world.db.session().await?, before.to_owned()).await?;
    complete(&world.db.owner, &world.next().await?).await?;
    world.recovery(&["begin"])?;
    world.db.maintain().await?;
    let state = "select array[
        (select string_agg(status::text, ' ') from devart.workflow_runs),
        (select (buried_at is null)::text from devart_private.outbox where topic = 'test.old')]";
    assert_eq!(world.value(state).await?, json!(["PAUSED", "false"]));
    assert!(claim(&world.db.owner, world.agent).await?.is_none());
    world.recovery(&["resume"])?;
    assert_eq!(world.value(state).await?, json!(["RUNNING", "true"]));
    assert_eq!(world.attempt(STEP).await?, "ASKED");
    Ok(())
}

#[tokio::test]
async fn a_restore_pauses_work_revokes_again_and_waits_for_erasures() -> Result<()> {
    let server = cluster::own(ClusterOptions {
        durable: false,
        ..ClusterOptions::default()
    })?;
    let (url, folder) = (server.url("devart"), Folder::new()?);
    let before = "
        select devart.register_agent('gone', '{}'), devart.register_agent('stays', '{}');
        select devart_private.put_user('ada@example.org', null, 'supervisor');
        select devart.create_task('refund');
        insert into devart.model_calls (model_asked, model_used, route, streamed, outcome, customer, tags)
        select 'm', 'm', 'chat', false, 'refused', c, jsonb_build_object('devart:customer', c)
        from unnest('{c_1,c_2}'::text[]) c";
    run_sql(&mut connect(&url).await?, before.to_owned()).await?;
    let backup = folder.path("backup");
    devart(&url, &["backup", &backup])?.ok();
    let after = "
        select devart.revoke_agent_key(a.id, k.key_id), devart.set_agent_activation(a.id, false)
        from devart.agents a join devart_private.agent_api_keys k on k.agent_id = a.id
        where a.name = 'gone';
        select devart.set_user_role(id, 'viewer') from auth.users where email ^@ 'ada@';
        select devart.erase(task => id::text) from devart.tasks";
    run_sql(&mut connect(&url).await?, after.to_owned()).await?;

    let said = devart(&url, &["restore", "--replace", &backup])?
        .ok()
        .stdout;
    assert!(
        said.contains("Erase again: task ") && !said.contains("by hand"),
        "{said}"
    );
    assert!(
        said.contains("1 erasure(s)") && said.contains("recovery resume"),
        "{said}"
    );
    let state = "select jsonb_build_array(
        (select array_agg(name) from devart.agents where status <> 'DEACTIVATED'),
        (select count(*) from devart_private.agent_api_keys where revoked_at is null),
        (select role from devart.user_roles join auth.users on id = user_id where email ^@ 'ada@'),
        (select count(*) from devart.stops))";
    let restored = value(&mut connect(&url).await?, state).await?;
    assert_eq!(restored, json!([["stays"], 1, "viewer", 1]));

    // A second restore replaces a database that has not repeated the erasure either.
    devart(&url, &["restore", "--replace", &backup])?.ok();
    devart(&url, &["recovery", "resume"])?.refused("waive-erasures");
    devart(&url, &["recovery", "release", "--all"])?.refused("waive-erasures");
    let erase = "select devart.erase(task => id::text) from devart.tasks;
        select devart_private.continue_erasures() from generate_series(1, 50)";
    run_sql(&mut connect(&url).await?, erase.to_owned()).await?;
    devart(&url, &["recovery", "resume"])?.ok();

    let erase = async |subject: &str| -> Result<Value> {
        let erase = format!(
            "select devart.erase({subject});
             select devart_private.continue_erasures() from generate_series(1, 50)"
        );
        let mut session = connect(&url).await?;
        run_sql(&mut session, erase).await?;
        let undone = "select jsonb_agg(kind order by kind) from devart_private.undone_erasures";
        value(&mut session, undone).await
    };
    erase("customer => 'c_1'").await?;
    devart(&url, &["restore", "--replace", &backup])?.ok();
    assert_eq!(
        erase("customer => 'c_2'").await?,
        json!(["customer", "task"])
    );
    assert_eq!(erase("customer => 'c_1'").await?, json!(["task"]));
    devart(&url, &["recovery", "resume"])?.refused("erased data");
    let said = devart(&url, &["recovery", "waive-erasures"])?.ok().stdout;
    assert!(said.contains("1 task(s)"), "{said}");
    devart(&url, &["recovery", "resume"])?.ok();

    devart(
        &url,
        &["restore", "--replace", "--nothing-happened", &backup],
    )?
    .ok();
    let stops = "select count(*) from devart.stops";
    assert_eq!(value(&mut connect(&url).await?, stops).await?, 0);
    Ok(())
}
