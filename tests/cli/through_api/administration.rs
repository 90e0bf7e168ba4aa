//! Administration without a database password, and the account that commands use on a server.

use anyhow::Result;
use serde_json::{Value, json};

use super::{Admin, WORKFLOW, words};
use crate::support::Database;
use crate::support::api::Api;
use crate::support::caller::JWT_SECRET;
use crate::support::cli::{Folder, command, devart, in_clone, run};

#[tokio::test]
async fn an_admin_needs_no_database_password() -> Result<()> {
    let db = Database::create().await?;
    let api = Api::start(&db).await?;
    let admin = Admin::new(&db, &api).await?;
    users(&db, &admin)?;
    service_accounts(&admin)?;
    schedules(&db, &admin).await?;
    knowledge(&db, &admin)?;

    assert!(admin.ok("settings set lease_seconds 77")?.contains("= 77"));
    same(&db, &admin, "settings get lease_seconds")?;
    assert!(!admin.ok("settings reset lease_seconds")?.contains("77"));
    admin
        .run("settings set lease_seconds soon")?
        .refused("must be a number");
    admin
        .run("settings reset nothing")?
        .refused("no such setting");
    Ok(())
}

/// The command's output, which is the same in a clone.
fn same(db: &Database, admin: &Admin, line: &str) -> Result<String> {
    let printed = admin.ok(line)?;
    assert_eq!(printed, in_clone(db, &words(line))?.ok().stdout.trim());
    Ok(printed)
}

fn users(db: &Database, admin: &Admin) -> Result<()> {
    let role_of = |email: &str| -> Result<Option<Value>> {
        let users: Vec<Value> = serde_json::from_value(admin.json("user list")?)?;
        let user = users.iter().find(|it| it["email"] == email);
        Ok(user.map(|it| it["role"].clone()))
    };
    assert!(admin.ok("user invite a@example.org")?.contains("No email"));
    admin.ok("user add A@example.org --role supervisor")?;
    assert_eq!(role_of("a@example.org")?, Some(json!("supervisor")));
    admin.ok("user remove a@example.org")?;
    assert_eq!(role_of("a@example.org")?, None);

    devart(&db.url(), &words("user add b@example.org --role viewer"))?.ok();
    assert!(admin.ok("user reset b@example.org")?.contains("still work"));
    admin
        .run("user reset b@example.org --password-stdin")?
        .refused("needs the database");
    admin.ok("user role b@example.org none")?;
    assert_eq!(role_of("b@example.org")?, Some(Value::Null));

    for url in ["", "ftp://example.org"] {
        let mut invite = command(&db.url(), &words("user invite c@example.org"))?;
        run(invite.env_remove("API_URL").env("API_PUBLIC_URL", url))?.refused("API_PUBLIC_URL");
    }
    assert_eq!(role_of("c@example.org")?, None);
    Ok(())
}

fn service_accounts(admin: &Admin) -> Result<()> {
    let whoami = |key: &str| run(admin.command("whoami")?.env("DEVART_TOKEN", key));
    let first = admin.ok("service-account add ci --role supervisor --scope tasks --days 2")?;
    assert!(whoami(&first)?.ok().stdout.contains("supervisor"));
    let key = admin.json("service-account list")?[0]["keys"][0].take();
    assert!(key["expires_at"].is_string(), "{key}");
    let key_id = key["key_id"].as_str().expect("an id");
    assert!(admin.ok("service-account list")?.contains(key_id));

    let second = admin.ok("service-account rotate ci")?;
    admin.ok(&format!("service-account revoke ci {key_id}"))?;
    whoami(&first)?.refused("did not accept");
    whoami(&second)?.ok();
    admin.ok("service-account remove ci")?;
    whoami(&second)?.refused("did not accept");
    Ok(())
}

async fn schedules(db: &Database, admin: &Admin) -> Result<()> {
    let file = admin.home.write("greet.yaml", WORKFLOW)?;
    admin.ok(&format!("workflow apply {file}"))?;
    admin.ok("schedule add yearly --workflow greet --cron @yearly --time-zone Asia/Tokyo")?;
    let next = same(db, admin, "schedule next yearly -n 2 --json")?;
    assert_eq!(next.matches("-12-31T15:00:00Z").count(), 2, "{next}");
    sqlx::query(
        "insert into devart.schedule_starts (schedule_id, planned_at, reason)
         select id, now(), 'skipped' from devart.schedules",
    )
    .execute(&db.owner)
    .await?;
    assert!(same(db, admin, "schedule starts yearly --json")?.contains("skipped"));
    for (action, is_active) in [("pause", false), ("resume", true)] {
        admin.ok(&format!("schedule {action} yearly"))?;
        assert_eq!(admin.json("schedule list")?[0]["is_active"], is_active);
    }
    let with_schema = |schema: &str| {
        let text = format!("{WORKFLOW}variables_schema: {schema}\n");
        admin.home.write("greet.yaml", text)
    };
    let file = with_schema("{required: [team]}")?;
    let broken = r#"schedule "yearly" could not start this version"#;
    let apply = format!("workflow apply {file}");
    admin.run(&apply)?.refused(broken).refused("team");
    in_clone(db, &["workflow", "apply", &file])?.refused(broken);
    with_schema("{required: [team], properties: {team: {default: a}}}")?;
    admin.ok(&apply)?;
    admin.ok("schedule remove yearly")?;
    admin
        .run("schedule next yearly")?
        .refused("no such schedule");

    let preview = sqlx::query("select devart.preview_starts('@daily', 'UTC+2')");
    let error = preview.execute(&db.owner).await.expect_err("not a zone");
    assert!(error.to_string().contains("UTC+2"), "{error}");
    Ok(())
}

fn knowledge(db: &Database, admin: &Admin) -> Result<()> {
    let import = |expected: &str| -> Result<()> {
        let folder = admin.home.path("notes");
        let printed = admin.ok(&format!("knowledge import {folder} --remove-missing"))?;
        assert!(printed.contains(expected), "{printed}");
        Ok(())
    };
    admin.home.write("notes/leases.md", "A lease expires.")?;
    let old = admin.home.write("notes/old.md", "Obsolete.")?;
    // More than one request can hold.
    let paragraph = format!("{}\n\n", "\"the\" ".repeat(200));
    admin.home.write("notes/long.txt", paragraph.repeat(700))?;
    import("3 new, 0 changed")?;
    assert!(admin.ok("knowledge list")?.contains("notes/long.txt#2"));
    admin.home.write("notes/long.txt", "Short.")?;
    std::fs::remove_file(old)?;
    import("0 new, 1 changed, 1 unchanged, 1 removed")?;

    assert!(same(db, admin, "knowledge search lease --json")?.contains("notes/leases.md"));
    admin.ok("knowledge remove notes/leases.md")?;
    let [left]: [Value; 1] = serde_json::from_value(admin.json("knowledge list")?)?;
    assert_eq!(left["source"], "notes/long.txt");
    Ok(())
}

#[tokio::test]
async fn on_a_server_commands_act_as_a_real_user_and_create_no_account() -> Result<()> {
    let db = Database::create().await?;
    let api = Api::start(&db).await?;
    let folder = Folder::new()?;
    let as_user = |user: &str, line: &str| {
        run(command(&db.url(), &words(line))?
            .current_dir(folder.path(""))
            .env_clear()
            .env("DATABASE_URL", db.url())
            .env("DEVART_ENV_DIR", folder.path("etc"))
            .env("API_URL", &api.url)
            .env("SUPABASE_JWT_SECRET", JWT_SECRET)
            .env("DEVART_USER", user))
    };
    let server = |line: &str| as_user("", line);
    server("task list")?.refused("no admin");
    let token = server("token --role admin")?.ok();
    assert!(token.stderr.contains("Creating the account"), "{token:?}");
    server("user add ada@example.org --role admin")?.ok();
    server("user add bob@example.org --role viewer")?.ok();
    assert!(server("whoami")?.ok().stdout.contains("ada@example.org"));
    let fix = "user remove admin@devart.local";
    assert!(server("doctor")?.stdout.contains(fix));
    server(fix)?.ok();

    server("task list")?.ok();
    assert!(server("task create Hello")?.ok().stderr.contains("as ada@"));
    as_user("bob@example.org", "task create Hello")?.refused("permission denied");
    as_user("eve@example.org", "task list")?.refused("DEVART_USER");
    assert!(!server("user list")?.ok().stdout.contains("devart.local"));
    assert!(!server("doctor")?.stdout.contains("accounts"));
    Ok(())
}
