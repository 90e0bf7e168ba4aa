//! The audit log as admins read it.

use anyhow::{Context, Result};

use crate::support::api::Api;
use crate::support::cli::{Folder, Ran, run, without_database};
use crate::support::projects::{Project, email_of};
use crate::support::{Caller, Database, run_sql};

fn devart(api: &Api, caller: Caller, line: &str) -> Result<Ran> {
    let config = Folder::new()?;
    let arguments: Vec<&str> = line.split(' ').collect();
    let mut command = without_database(&config, &arguments)?;
    command.env("DEVART_API_URL", &api.url);
    run(command.env("DEVART_TOKEN", caller.token().context("a token")?))
}

#[tokio::test]
async fn entries_name_their_actor_and_resource_and_record_only_changes() -> Result<()> {
    let db = Database::create().await?;
    let path = concat!(env!("CARGO_MANIFEST_DIR"), "/projects/audit.sql");
    let script = std::fs::read_to_string(path)?;
    let mut session = db.session().await?;
    for step in script.split("\n\n") {
        let last: i64 = sqlx::query_scalar("select coalesce(max(id), 0) from devart.audit_log")
            .fetch_one(&db.owner)
            .await?;
        run_sql(&mut session, step.to_owned())
            .await
            .context(step.to_owned())?;
        let entries: Vec<String> = sqlx::query_scalar(
            "select concat_ws(' | ', r.project, nullif(r.actor_name, 'database user ' || user),
                              r.summary, r.changes)
             from devart.audit_log l left join devart.audit_report(all_projects => true) r using (id)
             where id > $1 order by id",
        )
        .bind(last)
        .fetch_all(&db.owner)
        .await?;
        let expected: Vec<&str> = step
            .lines()
            .filter_map(|it| it.strip_prefix("--> "))
            .collect();
        assert_eq!(entries, expected, "{step}");
    }
    Ok(())
}

#[tokio::test]
async fn the_command_filters_by_date_actor_and_project_and_exports_everything() -> Result<()> {
    let db = Database::create().await?;
    let api = Api::start(&db).await?;
    let root = db.person("admin").await?;
    let lead = Project::create(&db, "support")
        .await?
        .member(&db, "admin")
        .await?;
    devart(&api, lead, "agent register triage")?.ok();
    let old = "
        insert into devart.audit_log (at, actor, action, table_name, row_id, before, after)
        select '2020-01-31 23:59Z', 'role:authenticator', 'update', 'agents', 'a',
               jsonb_build_object('name', 0), jsonb_build_object('name', n)
        from generate_series(0, 1005) n";
    run_sql(&mut db.session().await?, old.to_owned()).await?;
    let by_lead = format!("--actor {}", email_of(&db, lead).await?.to_uppercase());
    for (caller, filter, entries) in [
        (
            root,
            "--since 2020-01-31 --until 2020-01-31 --actor scheduler".to_owned(),
            1005,
        ),
        (root, "--until 2020-01-30".to_owned(), 0),
        (root, "--since 2020-02-01 --until 2020-02-02".to_owned(), 0),
        (lead, "--until 2020-01-31".to_owned(), 0),
        (root, format!("{by_lead} --all-projects"), 2),
        (root, format!("{by_lead} --project support"), 2),
        (root, by_lead.clone(), 0),
    ] {
        let file = devart(&api, caller, &format!("audit --csv {filter}"))?
            .ok()
            .stdout;
        assert!(
            file.starts_with("id,at,project,actor_name,summary,"),
            "{file}"
        );
        assert_eq!(file.lines().count(), entries + 1, "{filter}");
    }
    let cut = devart(&api, lead, "audit --limit 2")?.ok();
    assert!(cut.stdout.contains("Added agent triage"), "{}", cut.stdout);
    assert!(cut.stderr.contains("only the first 2"), "{}", cut.stderr);
    assert!(
        !devart(&api, lead, "audit")?
            .ok()
            .stderr
            .contains("only the first")
    );
    devart(&api, lead, "audit --all-projects --csv")?.refused("admins of the installation");
    devart(&api, lead, "audit --since yesterday")?.refused("must be a day");
    devart(&api, lead, "audit --since 2020-01-02 --until 2020-01-01")?.refused("after until");

    // Makes the oldest entry unreadable, and with it the second page.
    let damage = "update devart.audit_log set action = 'insert', after = '1'
                  where after -> 'name' = '1'";
    run_sql(&mut db.session().await?, damage.to_owned()).await?;
    let failed = devart(&api, root, "audit --csv")?.refused("the export is incomplete");
    assert!(failed.stdout.contains("ERROR: This export is incomplete."));
    Ok(())
}
