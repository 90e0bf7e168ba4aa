//! `devart project`, and `--project` with a login and in a clone.

use anyhow::{Context, Result};
use serde_json::json;

use crate::support::api::Api;
use crate::support::budget::{charge, service};
use crate::support::cli::{Folder, clone_command, run, without_database};
use crate::support::gateway::add_model;
use crate::support::projects::{Project, email_of};
use crate::support::{Database, queue};

const REFUSAL: &str = "does not exist, or you are not a member";

#[tokio::test]
async fn an_admin_sets_up_a_project_without_the_database() -> Result<()> {
    let db = Database::create().await?;
    let api = Api::start(&db).await?;
    let token = db.person("admin").await?.token().context("a token")?;
    let search = service(&db.owner, "search", "10").await?;
    charge(&db.owner, search, "1.25", None).await?;
    let home = Folder::new()?;
    let devart = |line: &str| {
        let words: Vec<&str> = line.split(' ').collect();
        run(without_database(&home, &words)?
            .env("DEVART_API_URL", &api.url)
            .env("DEVART_TOKEN", &token))
    };
    let finance = email_of(&db, db.newcomer().await?).await?;
    let add_finance = format!("project billing add {finance}");
    for (line, expected) in [
        ("project add support --budget 500/month", "Created"),
        (
            "project member add support lead+1@example.org --role supervisor",
            "no account yet",
        ),
        ("project member list support", "lead+1@example.org"),
        (
            "--project support agent register triage --capability triage",
            "dva_",
        ),
        ("agent list --project support", "triage"),
        ("agent list", "No agents"),
        ("--project support budget list", "$500/month"),
        ("--project support whoami", "support"),
        ("costs --by project --csv", "default,"),
        (add_finance.as_str(), "all projects"),
        ("project billing list", finance.as_str()),
        (
            "project member remove support lead+1@example.org",
            "Removed",
        ),
        (
            "--project support user add bo@example.org --role admin",
            "to support as admin",
        ),
        (
            "--project support user invite bo@example.org",
            "to support as viewer",
        ),
        (
            "user invite bo@example.org --role supervisor",
            "pending role: viewer in the project support",
        ),
        (
            "--project support user invite bo@example.org",
            "pending role: supervisor in the project default",
        ),
        ("project member list support", "bo@example.org"),
        (
            "--project support user role bo@example.org none",
            "from support",
        ),
        ("project member list support", "No members"),
        ("project archive support", "Archived"),
    ] {
        let printed = devart(line)?.ok().stdout;
        assert!(printed.contains(expected), "{line}: {printed}");
    }
    devart("--project support task create late")?.refused("archived");
    devart("costs --by project --month 2027-01 --csv")?.ok();
    devart("project restore support")?.ok();
    devart("--project support task create late")?.ok();
    devart("--project sales task list")?.refused(REFUSAL);
    devart("project add support")?.refused("already exists");
    Ok(())
}

#[tokio::test]
async fn commands_in_a_clone_list_and_find_names_in_their_project() -> Result<()> {
    let db = Database::create().await?;
    Project::create(&db, "support").await?;
    let folder = Folder::new()?;
    let workflow = "name: ours\ntemplates:\n  - key: a\n    title_template: A\n";
    folder.write("flow.yaml", workflow)?;
    folder.write("manual/ours.md", "# Ours\n\nRefunds take a week.")?;
    let devart = |project: &str, line: &str| {
        let words: Vec<&str> = line.split(' ').collect();
        run(clone_command(&db, &words)?
            .current_dir(folder.path(""))
            .env("DEVART_PROJECT", project))
    };
    let lists = |project: &str, noun: &str| -> Result<[bool; 2]> {
        let text = devart(project, &format!("{noun} list"))?.ok().stdout;
        let json = devart(project, &format!("{noun} list --json"))?.ok().stdout;
        Ok([text.contains("ours"), json.contains("ours")])
    };
    for (noun, add) in [
        ("workflow", "apply flow.yaml"),
        ("schedule", "add ours --workflow ours --cron @daily"),
        ("service-account", "add ours --role viewer"),
        ("knowledge", "import manual"),
    ] {
        for project in ["support", ""] {
            assert_eq!(lists(project, noun)?, [false; 2], "{noun} {project}");
            devart(project, &format!("{noun} {add}"))?.ok();
            assert_eq!(lists(project, noun)?, [true; 2], "{noun} {project}");
        }
    }
    for noun in ["schedule", "service-account"] {
        devart("", &format!("{noun} remove ours"))?.ok();
        assert_eq!(lists("support", noun)?, [true; 2], "{noun}");
    }
    devart("sales", "workflow list")?.refused(REFUSAL);
    devart("a b", "workflow list")?.refused("not a project name");
    Ok(())
}

#[tokio::test]
async fn no_command_in_a_clone_ignores_the_project_silently() -> Result<()> {
    let db = Database::create().await?;
    Project::create(&db, "two").await?;
    let devart = |line: &str| {
        let words: Vec<&str> = line.split(' ').collect();
        run(clone_command(&db, &words)?.env("API_PUBLIC_URL", "https://devart.invalid"))
    };
    let roles = "select concat_ws('/',
        coalesce((select role::text from devart_private.list_users() where email = $1), ''),
        (select role from devart.project_members where user_id = devart_private.user_of($1)),
        (select role from devart_private.pending_members where email = $1))";
    for (line, expected) in [
        (
            "--project two user add a@example.org --role supervisor",
            "/supervisor",
        ),
        (
            "--project default user role a@example.org viewer",
            "viewer/supervisor",
        ),
        (
            "user add a@example.org --role admin --project two",
            "viewer/admin",
        ),
        ("--project two user role a@example.org none", "viewer"),
        (
            "--project two user invite b@example.org --role admin",
            "/admin",
        ),
    ] {
        devart(line)?.ok();
        let query = sqlx::query_scalar(roles).bind(line.split(' ').find(|it| it.contains('@')));
        let found: String = query.fetch_one(&db.owner).await?;
        assert_eq!(found, expected, "{line}");
    }

    // An invitation to one project keeps the roles in the others, and names them.
    for (line, other) in [
        (
            "user invite b@example.org --role supervisor",
            "pending role: admin in the project two",
        ),
        (
            "user invite b@example.org --role viewer --project two",
            "pending role: supervisor in the project default",
        ),
    ] {
        let printed = devart(line)?.ok().stdout;
        assert!(printed.contains(other), "{line}: {printed}");
    }
    let pending = "select string_agg(role::text, '/' order by project_id)
        from devart_private.pending_roles('b@example.org')";
    let pending: String = sqlx::query_scalar(pending).fetch_one(&db.owner).await?;
    assert_eq!(pending, "supervisor/viewer");

    const NOTE: &str = "applies to the whole installation";
    for line in [
        "user remove a@example.org",
        "user suspend a@example.org",
        "settings set lease_seconds 60",
        "outbox purge --buried",
        "model remove smart",
        "token --role admin",
    ] {
        devart(&format!("{line} --project two"))?.refused(NOTE);
    }
    assert!(
        devart("--project two user list")?
            .ok()
            .stderr
            .contains(NOTE)
    );
    let mut in_shell = clone_command(&db, &["settings", "reset", "lease_seconds"])?;
    assert!(
        run(in_shell.env("DEVART_PROJECT", "two"))?
            .ok()
            .stderr
            .contains(NOTE)
    );

    let task = queue::create(&db.owner, json!({"title": "t"})).await?;
    devart(&format!("--project default why {task}"))?.ok();
    devart(&format!("--project two why {task}"))?.refused("No task has the id");
    let model = add_model(&db.owner, "smart", json!({})).await?;
    assert!(
        devart("--project two model list")?
            .ok()
            .stdout
            .contains("smart")
    );
    sqlx::query("select devart.share_service($1, projects => '{default}')")
        .bind(model)
        .execute(&db.owner)
        .await?;
    for line in [
        "--project two model list",
        "--project two model list --json",
    ] {
        assert!(!devart(line)?.ok().stdout.contains("smart"), "{line}");
    }
    Ok(())
}
