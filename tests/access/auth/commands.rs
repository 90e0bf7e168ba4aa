//! `devart user` on a server where no API runs.

use std::process::{Command, Output, Stdio};

use anyhow::{Context, Result, ensure};
use serde_json::json;
use uuid::Uuid;

use super::log_in_from;
use crate::support::api::Api;
use crate::support::{Database, program};

/// `devart user ...` with the database's address alone.
fn user(db: &Database, arguments: &[&str]) -> Result<Output> {
    Command::new(program::path("devart")?)
        .arg("user")
        .args(arguments)
        .env("DEVART_ROOT", "/tmp")
        .env("DATABASE_URL", db.url())
        .env("API_PUBLIC_URL", "https://devart.example.org/")
        .env_remove("SMTP_URL")
        .env_remove("SUPABASE_URL")
        .stdin(Stdio::null())
        .output()
        .context("starting devart")
}

fn must(db: &Database, arguments: &[&str]) -> Result<String> {
    let output = user(db, arguments)?;
    let errors = String::from_utf8_lossy(&output.stderr);
    ensure!(output.status.success(), "{arguments:?}: {errors}");
    Ok(String::from_utf8_lossy(&output.stdout).into_owned())
}

fn password_in(said: &str) -> Result<&str> {
    let line = said
        .lines()
        .find_map(|line| line.strip_prefix("password: "));
    line.context("a password")
}

#[tokio::test]
async fn operators_manage_accounts_without_the_api() -> Result<()> {
    let db = Database::create().await?;
    let email = "ada@example.org";
    let first = must(&db, &["add", email, "--role", "viewer"])?;
    must(&db, &["role", email, "admin"])?;
    let api = Api::start(&db).await?;
    let log_in = async |said: &str| -> Result<u16> {
        let password = password_in(said)?;
        Ok(log_in_from(&api, "192.0.2.1", email, password)
            .await?
            .status)
    };
    assert_eq!(log_in(&first).await?, 200);
    sqlx::query(
        "insert into devart_private.identities (provider, provider_id, user_id, identity_data)
         select 'github', '1', id, '{\"user_name\": \"ada\"}' from auth.users",
    )
    .execute(&db.owner)
    .await?;
    let listed = must(&db, &["list"])?;
    assert!(listed.contains("(known at GitHub as ada)"), "{listed}");
    let second = must(&db, &["reset", email])?;
    assert_eq!((log_in(&first).await?, log_in(&second).await?), (400, 200));

    let invited = must(&db, &["invite", "eve@example.org", "--role", "supervisor"])?;
    assert!(
        invited.contains("https://devart.example.org/auth/v1/verify?token="),
        "{invited}"
    );
    let listed = must(&db, &["list"])?;
    let lines: Vec<(&str, &str)> = listed
        .lines()
        .map(|line| {
            let mut words = line.split_whitespace();
            (
                words.next().unwrap_or_default(),
                words.next_back().unwrap_or_default(),
            )
        })
        .collect();
    assert_eq!(lines, [("admin", email), ("supervisor", "eve@example.org")]);

    for gone in [email, "eve@example.org"] {
        must(&db, &["remove", gone])?;
        assert!(!user(&db, &["remove", gone])?.status.success(), "{gone}");
    }
    assert_eq!(must(&db, &["list"])?, "");
    let body = json!({"type": "invite", "token_hash": invited.split(['=', '\n']).nth(2)});
    let late = api.anonymous.post("/auth/v1/verify", body).await?;
    assert_eq!(late.problem(403), "otp_expired");
    Ok(())
}

#[tokio::test]
async fn commands_refuse_a_duplicate_invite_an_unknown_account_and_an_unknown_role() -> Result<()> {
    let db = Database::create().await?;
    must(&db, &["add", "ada@example.org", "--role", "viewer"])?;
    for arguments in [
        &["invite", "Ada@example.org"][..],
        &["role", "nobody@example.org", "viewer"],
        &["reset", "nobody@example.org"],
        &["role", "ada@example.org", "boss"],
    ] {
        assert!(!user(&db, arguments)?.status.success(), "{arguments:?}");
    }
    Ok(())
}

#[tokio::test]
async fn an_account_without_an_address_is_listed_by_its_id() -> Result<()> {
    let db = Database::create().await?;
    must(&db, &["add", "ada@example.org", "--role", "viewer"])?;
    // As Supabase Auth has it, with accounts by telephone.
    sqlx::query("alter table auth.users alter column email drop not null")
        .execute(&db.owner)
        .await?;
    let id: Uuid = sqlx::query_scalar("insert into auth.users (email) values (null) returning id")
        .fetch_one(&db.owner)
        .await?;
    let listed = must(&db, &["list"])?;
    for account in ["ada@example.org", &id.to_string()] {
        assert!(listed.contains(account), "{listed}");
    }
    Ok(())
}
