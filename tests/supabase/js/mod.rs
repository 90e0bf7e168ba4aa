//! The unmodified client of Supabase against the embedded issuer: real mails, a real server in
//! GitHub's place. Each file of `*.test.mjs` is run twice, with the client in Node and in Chromium;
//! one is about pages.

use std::collections::BTreeSet;
use std::fs::File;
use std::path::{Path, PathBuf};
use std::process::Stdio;
use std::time::Duration;

use anyhow::{Result, ensure};
use devart_stack::ports;
use tokio::process::Command;
use uuid::Uuid;

use crate::support::api::Api;
use crate::support::wait::ends_within;
use crate::support::{Database, program};

const TIMEOUT: Duration = Duration::from_secs(600);

/// Makes two tests of each file.
macro_rules! files {
    ($($name:ident: $file:literal)+) => {
        const FILES: &[&str] = &[$($file),+];

        $(
            mod $name {
                #[tokio::test]
                async fn in_node() -> anyhow::Result<()> {
                    super::passes($file, "node").await
                }

                #[tokio::test]
                async fn in_chromium() -> anyhow::Result<()> {
                    super::passes($file, "chromium").await
                }
            }
        )+
    };
}

files! {
    users_sign_in_and_out: "sign_in.test.mjs"
    sessions_refresh_until_their_token_is_reused: "refresh.test.mjs"
    users_sign_in_by_emailed_links: "links.test.mjs"
    users_sign_in_with_github: "github.test.mjs"
}

const ABOUT_PAGES: &str = "browser.test.mjs";

#[tokio::test]
async fn users_sign_in_with_a_browser() -> Result<()> {
    passes(ABOUT_PAGES, "node").await
}

fn folder() -> PathBuf {
    Path::new(env!("CARGO_MANIFEST_DIR")).join("supabase/js")
}

async fn passes(file: &str, runs_in: &str) -> Result<()> {
    let db = Database::create().await?;
    let site = format!("http://127.0.0.1:{}", ports::any_free()?);
    let github = ports::any_free()?;
    let mail = ports::any_free()?;
    let github_url = format!("http://127.0.0.1:{github}");
    let api = Api::start_with(
        &db.authenticator_url(),
        &[
            ("API_CORS_ORIGINS", &site),
            ("API_REDIRECT_URLS", &site),
            ("API_LOGIN_LIMIT_PER_ADDRESS", "10000"),
            ("API_GITHUB_CLIENT_ID", "an app"),
            ("API_GITHUB_CLIENT_SECRET", "the secret of an app"),
            ("API_GITHUB_URL", &github_url),
            ("API_GITHUB_API_URL", &github_url),
            ("SMTP_URL", &format!("smtp://127.0.0.1:{mail}")),
        ],
    )
    .await?;
    let mails = std::env::temp_dir().join(format!("devart-mails-{}", Uuid::now_v7()));
    let devart = program::path("devart")?;
    let _mail_server = Command::new(&devart)
        .args(["stand-in", "mail", "--port", &mail.to_string()])
        .stdout(File::create_new(&mails)?)
        .kill_on_drop(true)
        .spawn()?;
    ensure!(
        folder().join("node_modules").exists(),
        "tests/supabase/js/node_modules is missing: devart setup --tests"
    );
    let output = program::node()?
        .args(["--test", file])
        .current_dir(folder())
        .env("RUNS_IN", runs_in)
        .env("API_URL", &api.url)
        .env("SITE_URL", &site)
        .env("GITHUB_PORT", github.to_string())
        .env("MAILS", &mails)
        .env("DEVART", devart)
        .env("DATABASE_URL", db.url())
        .env("PSQL", db.cluster().postgres().bin("psql"))
        .env("NO_PROXY", "127.0.0.1")
        .stdin(Stdio::null())
        .kill_on_drop(true)
        .output();
    let output = ends_within(TIMEOUT, file, output).await?;
    let _ = std::fs::remove_file(mails);
    let said = String::from_utf8_lossy(&output.stdout);
    ensure!(output.status.success(), "{file} in {runs_in}: {said}");
    Ok(())
}

#[test]
fn every_file_of_tests_is_run() -> Result<()> {
    let mut found = BTreeSet::new();
    for entry in std::fs::read_dir(folder())? {
        let name = entry?.file_name().to_string_lossy().into_owned();
        found.extend(name.ends_with(".test.mjs").then_some(name));
    }
    let run = FILES.iter().chain([&ABOUT_PAGES]);
    let run: BTreeSet<String> = run.map(|file| (*file).to_owned()).collect();
    assert_eq!(found, run);
    Ok(())
}
