//! `devart config`, and the commands that a setup from CI needs.

use anyhow::{Context, Result};

use crate::support::api::Api;
use crate::support::budget::charge;
use crate::support::cli::{Folder, Ran, run, without_database};
use crate::support::gateway::{Gateway, create_key};
use crate::support::projects::email_of;
use crate::support::wait::eventually;
use crate::support::{Database, run_sql};

/// Has every kind of entry, written as an export writes it.
const FILE: &str = include_str!("config.yaml");
const SECRETS: [(&str, &str); 2] = [
    ("WEBHOOK_OLD_CHAT_URL", "http://127.0.0.1/hidden"),
    (
        "WEBHOOK_SUPPORT_CRM_SECRET",
        "whsec_hiddenhiddenhiddenhiddenhidden00",
    ),
];

/// An installation, an admin, and the admin's service account `ci` with the scope `config`.
struct Company {
    api: Api,
    db: Database,
    home: Folder,
    email: String,
    admin: String,
    ci: String,
}

impl Company {
    async fn start() -> Result<Self> {
        let db = Database::create().await?;
        let admin = db.person("admin").await?;
        let mut it = Self {
            api: Api::start(&db).await?,
            home: Folder::new()?,
            email: email_of(&db, admin).await?,
            admin: admin.token().context("a token")?,
            ci: String::new(),
            db,
        };
        it.ci = it
            .ok("service-account add ci --role admin --scope config")?
            .trim()
            .to_owned();
        Ok(it)
    }

    fn run(&self, token: &str, line: &str) -> Result<Ran> {
        let words: Vec<&str> = line.split(' ').collect();
        let ran = run(without_database(&self.home, &words)?
            .envs(SECRETS)
            .env("DEVART_API_URL", &self.api.url)
            .env("DEVART_TOKEN", token))?;
        assert!(!format!("{ran:?}").contains("hidden"), "{ran:?}");
        Ok(ran)
    }

    fn ok(&self, line: &str) -> Result<String> {
        Ok(self.run(&self.admin, line)?.ok().stdout)
    }

    fn config(&self, command: &str, file: &str) -> Result<Ran> {
        let path = self.home.write("devart.yaml", file)?;
        self.run(&self.ci, &format!("config {command} {path}"))
    }

    async fn text(&self, sql: &'static str) -> Result<String> {
        Ok(sqlx::query_scalar(sql).fetch_one(&self.db.owner).await?)
    }
}

#[tokio::test]
async fn a_file_applies_once_exports_as_itself_and_removes_only_with_prune() -> Result<()> {
    let it = Company::start().await?;
    let empty = it.ok("config export")?;
    let diff = it.config("diff --exit-code", FILE)?.refused("differs");
    assert_eq!(it.ok("config export")?, empty);
    let applied = it.config("apply", FILE)?.ok().stdout;
    assert_eq!(applied, diff.stdout.replace("to apply", "applied"));
    assert_eq!(it.ok("config export")?, FILE);
    let actor = "select actor from devart.audit_log where table_name = 'tool_rules'";
    assert!(it.text(actor).await?.starts_with("service:"));

    let entries = "select count(*)::text from devart.audit_log";
    let before = it.text(entries).await?;
    for (command, file) in [
        ("apply", FILE.to_owned()),
        ("apply", empty.clone()),
        ("apply", FILE.replace("    input_price: 1.5\n", "")),
        ("apply --prune", FILE.replace("WEBHOOK_", "UNSET_")),
        (
            "diff --exit-code",
            "\u{feff}".to_owned() + &FILE.replace('\n', "\r\n"),
        ),
    ] {
        assert_eq!(it.config(command, &file)?.ok().stdout, "No changes.\n");
    }
    assert_eq!(it.text(entries).await?, before);

    let search = "select id::text from devart.service_registry where name = 'search'";
    charge(&it.db.owner, it.text(search).await?.parse()?, "3", None).await?;
    let edited = FILE
        .replace("123456789012.000001", "77")
        .replace("usd: 10\n", "usd: 11\n")
        .replace(
            "    fallback: gpt-4.1\n    input_price: 1.5\n    max_output_tokens: 4000\n",
            "",
        )
        .replace("gpt-4.1:\n", "gpt-4.1:\n    fallback: smart\n");
    let changes = it.config("apply --prune", &edited)?.ok().stdout;
    assert!(changes.contains("search.budget.usd: 10 -> 11"), "{changes}");
    assert_eq!(it.ok("config export")?, edited);
    // Both budgets have kept their spending.
    for (old, new) in [("month", "week"), ("usd: 11\n", "{usd: 11, period: day}\n")] {
        it.config("apply", &edited.replace(old, new))?
            .refused("would reset the $3 ");
    }
    it.config("apply", &edited.replace("format: slack", "format: json"))?
        .refused("would reveal");
    let warnings = it.config("apply --prune", &empty)?.ok().stderr;
    assert!(warnings.contains("yaml: budget: removing"), "{warnings}");
    assert!(!warnings.contains("search"), "{warnings}");
    assert_eq!(it.ok("config export")?, empty);
    Ok(())
}

#[tokio::test]
async fn a_mistake_names_its_line_and_nothing_is_applied() -> Result<()> {
    let it = Company::start().await?;
    let empty = it.ok("config export")?;
    for (old, new, cause) in [
        ("Europe/Berlin", "Mars", "time_zone"),
        ("provider: openai", "provider: 5", "string"),
        ("fallback: gpt-4.1", "fallback: nano", "not a model"),
        ("upstream: gpt-4o", "upstream: gtp", "catalog"),
        ("upstream: gpt-4o", "upstream: ${MODEL}", "variables"),
        ("weight: 3", "weight:", "missing"),
        ("weight: 3", "weight: [3]", "must not be a list"),
        ("support]", "sales]", "sales"),
        ("tool_rules:", "tool_rule:", "unknown field"),
        ("sum: args.dollars", "sum: arg.dollars", "total.sum"),
        ("per: customer", "each: customer", "unknown field"),
        ("task.done", "task.over", "Unknown event"),
        ("WEBHOOK_OLD_CHAT_URL", "UNSET", "UNSET is not set"),
        ("/hook", "/${UNSET}", "UNSET is not set"),
        ("${WEBHOOK_SUPPORT_CRM_SECRET}", "hidden", "whsec_"),
        ("\"${WEBHOOK_SUPPORT_CRM_SECRET}\"", "1234", "secret: must"),
        (
            "approval_quorum: 2",
            "approval_quorum: 99",
            "must be at most",
        ),
        ("approval_quorum: 2", "outbox_topics: []", "not a setting"),
        ("approval_quorum: 2", "sign_up_open: true", "only a user"),
        (": viewer", ": admin", "only a user"),
    ] {
        let line = FILE.lines().position(|it| it.contains(old)).context(old)? + 1;
        it.config("apply", &FILE.replacen(old, new, 1))?
            .refused(&format!("devart.yaml: line {line}: "))
            .refused(cause);
    }
    it.config("apply --prune", "")?.refused("version: 1");
    assert_eq!(it.ok("config export")?, empty);
    Ok(())
}

#[tokio::test]
async fn a_file_takes_over_what_commands_made_and_only_an_empty_project_is_deleted() -> Result<()> {
    let it = Company::start().await?;
    it.ok("project add support --budget 5/day")?;
    for is_duplicate in [false, true] {
        let add = "--project support webhook add http://127.0.0.1/hook";
        let added = it.run(&it.admin, add)?.ok();
        assert_eq!(added.stderr.contains("arrive twice"), is_duplicate);
    }
    let agent = "    agents: {bot: {budget: {usd: 2}, limits: {calls_in_flight: 1}}}\nsettings:";
    let file = FILE.replace("settings:", agent);
    let warnings = it.config("apply", &file)?.ok().stderr;
    assert!(
        warnings.contains("agents.bot: skipped") && warnings.contains("twice"),
        "{warnings}"
    );
    let endpoints = "select count(*)::text from devart_private.webhook_endpoints";
    assert_eq!(it.text(endpoints).await?, "3");
    it.ok("--project support agent register bot")?;
    let changes = it.config("apply --prune", &file)?.ok().stdout;
    assert!(changes.contains("period: day -> none"), "{changes}");
    assert!(changes.ends_with("\n4 changes applied.\n"), "{changes}");

    it.config("apply --prune", "version: 1")?
        .refused("it has agents");
    for (line, cause) in [
        ("project remove support", "it has agents"),
        ("project remove default", "cannot be deleted"),
        ("project rename default main", "cannot be renamed"),
        ("project rename support old", "already exists"),
    ] {
        it.run(&it.admin, line)?.refused(cause);
    }
    it.ok("project remove old")?;
    it.ok("project rename support old")?;
    assert!(it.ok("--project old agent list")?.contains("bot"));
    assert_eq!(it.text(endpoints).await?, "1");
    Ok(())
}

#[tokio::test]
async fn an_account_is_told_what_it_lacks_and_works_again_once_adopted() -> Result<()> {
    let it = Company::start().await?;
    let viewer = it.db.person("viewer").await?.token().context("a token")?;
    let other = it.db.account("admin", &["money", "settings"]).await?.key;
    for (token, line, cause) in [
        (&it.ci, "task create t", "scope tasks"),
        (&it.ci, "service add s", "scope money"),
        (&it.ci, "settings set max_rescues 3", "scope settings"),
        (&it.ci, "service-account adopt ci", "users who are admins"),
        (&it.ci, "project archive default", "users who are admins"),
        (&other, "config export", "scope config"),
        (&viewer, "config export", "only admins"),
        (&viewer, "task create t", "role supervisor"),
        (
            &it.admin,
            "service-account add x --role supervisor --scope config",
            "role admin",
        ),
    ] {
        it.run(token, line)?.refused(cause);
    }
    let heir = it.db.person("admin").await?.token().context("a token")?;
    it.run(&heir, &format!("user role {} none", it.email))?.ok();
    it.run(&it.ci, "config export")?
        .refused("service-account adopt");
    for is_broken in [true, false] {
        let list = it.run(&heir, "service-account list")?;
        assert_eq!(list.ok().stdout.contains("broken"), is_broken);
        it.run(&heir, "service-account adopt ci")?.ok();
    }
    it.run(&it.ci, "config export")?.ok();
    Ok(())
}

#[tokio::test]
async fn a_renamed_model_keeps_its_spending_and_keys_and_a_removed_one_warns() -> Result<()> {
    let it = Company::start().await?;
    let file = |name: &str, more: &str| {
        let model = "provider: mock, upstream: m, input_price: 1, output_price: 1";
        format!("version: 1\nmodels:\n  {name}: {{{model}{more}}}\n")
    };
    it.config("apply", &file("smart", ""))?.ok();
    let admin = it.db.person("admin").await?;
    create_key(&it.db, admin, "'app', true, models => '{smart}'").await?;
    let id = "select id::text from devart.models";
    let before = it.text(id).await?;
    let warned = it.config("diff --prune", &file("best", ""))?.ok().stderr;
    assert!(warned.contains("renamed_from"), "{warned}");

    let renamed = file("best", ", renamed_from: smart");
    let applied = it.config("apply --prune", &renamed)?.ok();
    assert_eq!(applied.stdout.lines().count(), 2, "{applied:?}");
    assert_eq!(it.text(id).await?, before);
    assert!(!applied.stderr.contains("warning"), "{applied:?}");
    assert_eq!(
        it.text("select models::text from devart.gateway_keys")
            .await?,
        "{best}"
    );
    assert_eq!(
        it.config("apply --prune", &renamed)?.ok().stdout,
        "No changes.\n"
    );

    let _gateway = Gateway::start(&it.db, "http://127.0.0.1:1").await?;
    let typo = renamed.replace("mock", "mokc");
    eventually("the typo is reported", async || {
        let warned = it.config("diff", &typo).ok()?.ok().stderr;
        warned.contains("no provider named mokc").then_some(())
    })
    .await;
    assert!(!it.config("diff", &renamed)?.ok().stderr.contains("warning"));
    Ok(())
}

#[tokio::test(flavor = "multi_thread")]
async fn concurrent_setting_change_is_not_attributed_to_the_file() -> Result<()> {
    let it = Company::start().await?;
    let mut other = it.db.owner.begin().await?;
    let change = "select devart.set_setting('lease_seconds', '77'), devart.create_project('shop')";
    sqlx::query(change).execute(&mut *other).await?;
    // It waits for the other transaction after it has read the state.
    let apply =
        r#"select devart.apply_config('{"version": 1, "settings": {"lease_seconds": 88}}')"#;
    let mut session = it.db.session().await?;
    let applying = tokio::spawn(async move {
        let applied = sqlx::query_scalar::<_, serde_json::Value>(apply);
        applied.fetch_one(&mut session).await
    });
    let applied = it.db.commit_beside(other, applying).await??;
    let changes = applied["changes"].as_array().context("changes")?;
    let paths: Vec<_> = changes.iter().map(|it| it["path"].as_str()).collect();
    assert_eq!(paths, [Some("settings.lease_seconds")]);
    Ok(())
}

#[tokio::test]
async fn the_audit_log_shows_a_service_account_no_title_of_another_project() -> Result<()> {
    let it = Company::start().await?;
    let paused = "select devart.create_project('shop');
        select devart.pause('task', (devart.create_task('Own title')).id, 'r');
        set devart.project = 'shop';
        select devart.pause('task', (devart.create_task('My card is 4111')).id, 'r')";
    run_sql(&mut it.db.session().await?, paused.to_owned()).await?;
    let id = it
        .text("select id::text from devart.tasks where title like 'My%'")
        .await?;
    let line = "audit --all-projects --csv";
    let (of_admin, of_ci) = (it.ok(line)?, it.run(&it.ci, line)?.ok().stdout);
    assert!(of_ci.contains("Own title") && of_admin.contains("My card is 4111"));
    assert_eq!(of_ci, of_admin.replace("My card is 4111", &id));
    Ok(())
}

#[tokio::test]
async fn a_command_that_changes_nothing_says_so() -> Result<()> {
    let it = Company::start().await?;
    it.ok("project add shop")?;
    let billing = format!("project billing remove {}", it.email);
    for line in [
        &billing,
        "project restore shop",
        "slack unlink",
        "slack disconnect",
        "budget remove members",
        "budget remove customers",
        "budget remove task-calls",
    ] {
        assert!(it.ok(line)?.starts_with("Nothing changed"), "{line}");
    }
    it.ok("budget set customers 5")?;
    assert_eq!(it.ok("budget remove customers")?, "Removed the limit.\n");
    Ok(())
}
