//! `devart backup` and `devart restore`, onto a server that has never seen devart.

use std::process::Command;

use anyhow::{Result, ensure};
use devart_common::database::connect;
use devart_stack::cluster::ClusterOptions;
use devart_stack::postgres::Postgres;
use devart_tests::cluster::Guarded;
use serde_json::{Value, json};

use crate::support::cli::{Folder, devart};
use crate::support::queue::{claim, complete, create};
use crate::support::{cluster, run_sql};

/// Rows, and everything that a restore without roles loses.
const STATE: &str = "
    select jsonb_build_object(
        'tasks', (select jsonb_agg(t order by t.id) from devart.tasks t),
        'projects', (select jsonb_agg(p order by p.id) from devart.projects p),
        'members', (select jsonb_agg(m) from devart.project_members m),
        'search', (select jsonb_agg(k.search) from devart.knowledge_base k),
        'policies', (select count(*) from pg_policy),
        'tables', (
            select jsonb_object_agg(c.oid::regclass, array[c.relowner::regrole::text] || array(
                select a::text from unnest(coalesce(c.relacl, acldefault('r', c.relowner))) a order by 1))
            from pg_class c
            where c.relkind = 'r' and c.relnamespace::regnamespace::text ~ 'devart|auth'),
        'functions', (
            select jsonb_object_agg(p.oid::regprocedure, array[p.proowner::regrole::text] || array(
                select a::text from unnest(p.proacl) a order by 1))
            from pg_proc p where p.pronamespace::regnamespace::text ~ 'devart'),
        'roles', (
            select jsonb_object_agg(r.rolname, to_jsonb(r) - 'oid') from pg_roles r
            where not r.rolsuper))";

async fn state(url: &str) -> Result<Value> {
    Ok(sqlx::query_scalar(STATE)
        .fetch_one(&mut connect(url).await?)
        .await?)
}

fn options() -> ClusterOptions {
    ClusterOptions {
        durable: false,
        ..ClusterOptions::default()
    }
}

#[tokio::test]
async fn a_backup_is_restored_on_a_new_server_with_its_logins_and_leases() -> Result<()> {
    let (old, new) = (cluster::own(options())?, Guarded::empty(options())?);
    let (old_url, new_url) = (old.url("devart"), new.url("devart"));
    let mut db = connect(&old_url).await?;
    sqlx::query("select devart.register_agent('worker')")
        .execute(&mut db)
        .await?;
    let agent = sqlx::query_scalar("select id from devart.agents")
        .fetch_one(&mut db)
        .await?;
    create(&mut db, json!({"title": "in flight"})).await?;
    let held = claim(&mut db, agent).await?.expect("a task");
    run_sql(
        &mut db,
        "select devart.add_knowledge('Fees', '退款 refunds')".to_owned(),
    )
    .await?;
    let project = "
        select devart.create_project('support');
        select devart_private.put_user('lead@example.org', null, 'viewer');
        select devart.set_project_member('support', 'lead@example.org', 'admin');
        set devart.project = 'support';
        select devart.create_task('of support')";
    run_sql(&mut db, project.to_owned()).await?;
    let folder = Folder::new()?;
    let backup = folder.path("backups/monday");
    devart(&old_url, &["backup", &backup])?.ok();
    devart(&old_url, &["backup", &backup])?.refused("already exists");

    devart(&new_url, &["restore", &folder.path("backups")])?.refused("not a complete backup");
    devart(&new_url, &["restore", &backup])?.ok();
    assert_eq!(state(&new_url).await?, state(&old_url).await?);
    connect(&new.authenticator_url("devart")).await?;
    let mut restored = connect(&new_url).await?;
    assert_eq!(complete(&mut restored, &held).await?, "DONE");

    // Neither a refusal nor a damaged backup touches the database.
    let later = state(&new_url).await?;
    devart(&new_url, &["restore", &backup])?.refused("--replace");
    folder.write("damaged/roles.sql", "")?;
    folder.write("damaged/database.dump", "PGDMP")?;
    devart(&new_url, &["restore", "--replace", &folder.path("damaged")])?.refused("is unchanged");
    assert_eq!(state(&new_url).await?, later);

    let replaced = devart(&new_url, &["restore", "--replace", &backup])?.ok();
    assert_eq!(state(&new_url).await?, state(&old_url).await?);
    let kept = replaced
        .stdout
        .split("DROP DATABASE ")
        .nth(1)
        .expect("its name");
    assert_eq!(
        state(&new.url(kept.trim_end_matches([';', '\n']))).await?,
        later
    );
    Ok(())
}

#[tokio::test]
async fn a_dump_without_roles_is_restored_on_a_new_server_and_its_work_is_paused() -> Result<()> {
    let (old, new) = (cluster::own(options())?, Guarded::empty(options())?);
    let (old_url, new_url) = (old.url("devart"), new.url("devart"));
    create(&mut connect(&old_url).await?, json!({"title": "open"})).await?;
    let folder = Folder::new()?;
    let dump = |database: &str| {
        let file = folder.path(&format!("{database}.dump"));
        let mut pg_dump = Command::new(Postgres::require()?.bin("pg_dump"));
        pg_dump.args(["-Fc", "-f", &file, &old.url(database)]);
        ensure!(pg_dump.status()?.success());
        Ok(file)
    };

    devart(&new_url, &["restore", &dump("template1")?])?.refused("dump of a devart database");
    let restored = devart(&new_url, &["restore", &dump("devart")?])?.ok();
    assert!(restored.stdout.contains("1 pause(s)"), "{restored:?}");
    let (before, after) = (state(&old_url).await?, state(&new_url).await?);
    for part in ["projects", "policies", "tables", "functions"] {
        assert_eq!(after[part], before[part], "{part}");
    }
    assert_eq!(after["tasks"][0]["id"], before["tasks"][0]["id"]);
    Ok(())
}

#[tokio::test]
async fn migrate_refuses_a_database_that_was_restored_without_its_roles() -> Result<()> {
    let server = Guarded::empty(options())?;
    let url = server.url("devart");
    // What pg_restore leaves of the record of migrations.
    let restored = "
        create extension pg_devart;
        create schema if not exists devart_private;
        create table devart_private.migrations as select '0001_roles.sql' as name";
    run_sql(&mut connect(&url).await?, restored.to_owned()).await?;
    let ran = devart(&url, &["migrate"])?.refused("restored without its roles (devart_owner");
    assert!(ran.stderr.contains("devart restore"), "{ran:?}");
    Ok(())
}

#[tokio::test]
async fn migrate_refuses_a_database_that_was_restored_before_its_roles_existed() -> Result<()> {
    let db = crate::support::Database::create().await?;
    db.breaks_schema();
    let url = db.url();
    let restored = "
        alter schema devart owner to current_user;
        alter table auth.users owner to current_user";
    run_sql(&mut connect(&url).await?, restored.to_owned()).await?;
    devart(&url, &["migrate"])?.refused("restored before its roles existed");
    Ok(())
}
