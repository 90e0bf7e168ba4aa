//! The console as people use it: in Chromium, before a real API on a real database, with realtime
//! and agents of the Python SDK. Each file of `*.test.mjs` is a test here, with a database, an API
//! and ports of its own. What `devart up` puts together is looked at by `installation::demo`, which
//! runs `journey.mjs` and `many_rows.mjs` there.

mod serving;
mod worker;

use std::collections::BTreeSet;

use anyhow::Result;
use devart_stack::ports;
use devart_tests::in_two_sizes;
use serde_json::json;
use tokio::sync::Semaphore;

use crate::support::api::Api;
use crate::support::caller::JWT_SECRET;
use crate::support::cli::Folder;
use crate::support::gateway::{Gateway, MockProvider};
use crate::support::local_runner::LocalRunner;
use crate::support::notes_server::{NotesServer, OAUTH_KEY};
use crate::support::{Database, browser, notify, program};

/// Browsers at a time: more of them than processors only wait for each other.
static BROWSERS: Semaphore = Semaphore::const_new(2);

/// Makes a test of each file, or of a part of one.
macro_rules! files {
    ($($(#[$skip:meta])? $name:ident: $file:literal $($part:literal)?)+) => {
        const FILES: &[&str] = &[$($file),+];

        $(
            #[tokio::test]
            $(#[$skip])?
            async fn $name() -> Result<()> {
                passes($file, concat!($($part)?)).await
            }
        )+
    };
}

files! {
    users_sign_in_and_are_signed_out_when_they_leave: "sign_in.test.mjs"
    users_sign_in_with_an_identity_provider: "sso.test.mjs"
    sign_in_rules_hold_for_browsers_and_terminals: "sign_in_rules.test.mjs"
    a_new_user_gets_from_sign_in_to_the_cost_report_without_an_admin: "rollout.test.mjs"
    the_first_load_is_small: "first_load.test.mjs"
    empty_pages_explain_how_to_add_content: "empty.test.mjs"
    a_run_is_watched_to_its_end: "workflows.test.mjs"
    a_spent_budget_is_red_until_it_is_raised: "budgets.test.mjs"
    concurrent_edits_do_not_overwrite_each_other: "edits.test.mjs"
    forms_ask_first_and_pages_say_what_is_true: "forms.test.mjs"
    agents_are_registered_and_work_with_their_key: "agents.test.mjs"
    #[cfg_attr(no_namespaces, ignore = "needs user namespaces")]
    a_sandbox_is_watched_while_it_works: "sandboxes.test.mjs"
    approvals_are_decided_by_keyboard: "approvals.test.mjs"
    the_console_works_below_a_path: "base_path.test.mjs"
    a_complaint_is_traced_to_its_cause: "search.test.mjs"
    a_user_connects_an_account: "connections.test.mjs"
    members_see_only_their_project: "projects.test.mjs"
    a_team_finds_its_work_and_its_limits: "team.test.mjs"
    webhooks_are_added_tested_and_resent: "webhooks.test.mjs"
    data_is_erased_after_a_preview: "erasure.test.mjs"
    viewers_have_read_only_access: "roles.test.mjs"
    a_pull_request_is_on_its_task_and_delivered_again: "pull_requests.test.mjs"
    an_issues_turns_are_followed_and_listed: "issues.test.mjs"
    a_campaign_is_followed_to_its_merges: "named_campaign.test.mjs"
    all_work_is_stopped_and_resumed: "stop.test.mjs"
    every_page_is_reached_by_keyboard: "keyboard.test.mjs"
    half_of_the_pages_is_accessible_in_both_themes: "pages.test.mjs" "1/2"
    the_other_half_of_the_pages_is_accessible_in_both_themes: "pages.test.mjs" "2/2"
    every_page_is_accessible_to_a_teams_members: "team_pages.test.mjs"
}

/// The same for files whose small form skips the tests that are marked `NIGHTLY`.
macro_rules! long_files {
    ($($name:ident: $file:literal)+) => {
        const LONG_FILES: &[&str] = &[$($file),+];

        $(
            in_two_sizes!($name, "small", "");

            async fn $name(part: &str) -> Result<()> {
                passes($file, part).await
            }
        )+
    };
}

long_files! {
    a_prompt_is_assigned_approved_and_continued: "assignments.test.mjs"
    a_campaigns_diffs_are_reviewed_by_keyboard: "campaigns.test.mjs"
    nobody_approves_what_a_second_user_has_changed: "two_approvers.test.mjs"
    text_that_misses_its_box_writes_nothing: "typing.test.mjs"
    tool_calls_are_ruled_approved_and_shown: "tools.test.mjs"
    an_applications_tasks_are_followed_and_limited: "applications.test.mjs"
    model_calls_are_metered_and_shown: "calls.test.mjs"
    costs_are_reported_and_services_shared_by_project: "costs.test.mjs"
    pages_update_live: "live.test.mjs"
    failed_tasks_are_found_and_explained: "troubleshooting.test.mjs"
    a_member_creates_a_key_and_asks_for_more: "keys.test.mjs"
}

async fn passes(file: &str, part: &str) -> Result<()> {
    let mut script = browser::script(file)?;
    let _browser = BROWSERS.acquire().await?;
    let db = Database::create().await?;
    let realtime = format!("127.0.0.1:{}", ports::any_free()?);
    let realtime_url = format!("http://{realtime}");
    // Some of the tests answer there.
    let grafana_url = format!("http://127.0.0.1:{}", ports::any_free()?);
    let mut settings = vec![
        ("REALTIME_URL", realtime_url.as_str()),
        ("API_GRAFANA_URL", grafana_url.as_str()),
        // A test goes through this half hour with the browser's clock.
        ("API_CONSOLE_IDLE_MINUTES", "30"),
    ];
    if file == "base_path.test.mjs" {
        settings.push(("API_PUBLIC_URL", "http://127.0.0.1/tools/devart"));
    }
    if file == "empty.test.mjs" {
        settings.push(("API_CONSOLE_IN_CLONE", "true"));
    }
    // identity_provider.mjs listens there.
    let issuer = format!("http://localhost:{}", ports::any_free()?);
    let oidc = [
        ("API_OIDC_ISSUER", issuer.as_str()),
        ("API_OIDC_CLIENT_ID", "devart"),
        ("API_OIDC_CLIENT_SECRET", "a secret with ~ and +"),
        ("API_OIDC_SCOPES", "email,profile,groups"),
        ("API_OIDC_EXTRA_AUDIENCES", "project, sibling"),
        ("API_LOGIN_LIMIT_PER_ADDRESS", "1000"),
    ];
    if matches!(
        file,
        "sso.test.mjs" | "sign_in_rules.test.mjs" | "rollout.test.mjs"
    ) {
        settings.extend(oidc);
        script.envs(oidc);
    }
    if file == "sign_in_rules.test.mjs" {
        settings.push(("API_OIDC_TRUST_EMAIL", "true"));
        settings.push(("API_OIDC_EMAIL_CLAIM", "preferred_username"));
        settings.push(("API_OIDC_GOOGLE_DOMAINS", "example.org"));
    }
    let runner = match file {
        "sandboxes.test.mjs" => Some(LocalRunner::start(&db).await?),
        _ => None,
    };
    settings.extend(runner.iter().flat_map(LocalRunner::settings));
    let _notify = match file {
        "webhooks.test.mjs" => Some(notify::start(&db.bridge_url("notify"), &[]).await?),
        _ => None,
    };
    let provider = MockProvider::start(0).await?;
    let gateway = match file {
        "rollout.test.mjs"
        | "calls.test.mjs"
        | "search.test.mjs"
        | "issues.test.mjs"
        | "keys.test.mjs"
        | "applications.test.mjs" => Some(Gateway::start(&db, &provider.url).await?),
        "tools.test.mjs" => {
            let folder = browser::folder().display().to_string();
            let servers = format!("{folder}/tool_servers.json");
            let variables = [
                ("GATEWAY_MCP_CONFIG", servers.as_str()),
                ("GATEWAY_MCP_TIMEOUT_SECONDS", "300"),
                ("FOLDER", folder.as_str()),
            ];
            Some(Gateway::start_with(&db, &provider.url, &variables).await?)
        }
        _ => None,
    };
    // Other files only need the Models page to show its snippets.
    let gateway_url = gateway.as_ref().map_or(&provider.url, |it| &it.url);
    settings.push(("GATEWAY_URL", gateway_url.as_str()));
    let api = Api::start_with(&db.authenticator_url(), &settings).await?;
    let notes = match file {
        "connections.test.mjs" => Some(gateway_with_notes(&db, &provider, &api).await?),
        _ => None,
    };
    let gateway_url = notes.as_ref().map_or(gateway_url, |(it, _)| &it.url);
    script
        .env("PART", part)
        .env("API_URL", &api.url)
        .env("GRAFANA_URL", &grafana_url)
        .env("GATEWAY_URL", gateway_url)
        .env("DATABASE_URL", db.url())
        .env("PSQL", db.cluster().postgres().bin("psql"))
        .env("DEVART", program::path("devart")?)
        .env("REALTIME", program::path("devart-realtime")?)
        .env("REALTIME_BIND", &realtime)
        .env("REALTIME_DATABASE_URL", db.realtime_url())
        .env("SUPABASE_JWT_SECRET", JWT_SECRET);
    browser::passes(script).await
}

/// It needs the API's address, to which browsers return.
async fn gateway_with_notes(
    db: &Database,
    provider: &MockProvider,
    api: &Api,
) -> Result<(Gateway, NotesServer)> {
    let (notes, folder) = (NotesServer::start(false).await?, Folder::new()?);
    let servers = json!({"mcpServers": {"notes": notes.entry(json!({"account": "user"}))}});
    let servers = folder.write("mcp.json", servers.to_string())?;
    let variables = [
        ("GATEWAY_MCP_CONFIG", servers.as_str()),
        ("GATEWAY_OAUTH_KEY", OAUTH_KEY),
        ("API_PUBLIC_URL", &api.url),
    ];
    Ok((
        Gateway::start_with(db, &provider.url, &variables).await?,
        notes,
    ))
}

#[test]
fn every_file_of_tests_is_run() -> Result<()> {
    let mut found = BTreeSet::new();
    for entry in std::fs::read_dir(browser::folder())? {
        let name = entry?.file_name().to_string_lossy().into_owned();
        found.extend(name.ends_with(".test.mjs").then_some(name));
    }
    let files = FILES.iter().chain(LONG_FILES);
    let run: BTreeSet<String> = files.map(|file| (*file).to_owned()).collect();
    assert_eq!(found, run);
    Ok(())
}
