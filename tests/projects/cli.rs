//! `devart project`, and `--project` through the API and through the database.

use anyhow::{Context, Result};

use crate::support::Database;
use crate::support::api::Api;
use crate::support::budget::{charge, service};
use crate::support::cli::{Folder, command, run, without_database};
use crate::support::projects::{Project, email_of};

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
async fn commands_on_the_database_list_and_find_names_in_their_project() -> Result<()> {
    let db = Database::create().await?;
    Project::create(&db, "support").await?;
    let folder = Folder::new()?;
    let workflow = "name: ours\ntemplates:\n  - key: a\n    title_template: A\n";
    folder.write("flow.yaml", workflow)?;
    folder.write("manual/ours.md", "# Ours\n\nRefunds take a week.")?;
    let devart = |project: &str, line: &str| {
        let words: Vec<&str> = line.split(' ').collect();
        run(command(&db.url(), &words)?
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
