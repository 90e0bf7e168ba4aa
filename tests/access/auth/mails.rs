//! Emails reach their readers, and nobody else.

use std::collections::BTreeMap;

use anyhow::{Context, Result};
use devart_mocks::mail::{Received, StandIn};
use serde_json::json;

use super::{PASSWORD, account, log_in, post_from, token};
use crate::support::Database;
use crate::support::api::Api;
use crate::support::wait::eventually;

const EMAIL: &str = "ada@example.org";

async fn start(server: &StandIn) -> Result<(Database, Api)> {
    let db = Database::create().await?;
    let url = server.url();
    let api = Api::start_with(&db.authenticator_url(), &[("SMTP_URL", &url)]).await?;
    Ok((db, api))
}

/// The link in an email, and its token.
fn link_in(mail: &Received) -> Result<(String, String)> {
    let text = mail.text();
    let link = text.lines().find(|line| line.starts_with("http"));
    let link = link.context("a link")?;
    let token = link.split(['=', '&']).nth(1).context("a token")?;
    Ok((link.to_owned(), token.to_owned()))
}

#[tokio::test]
async fn a_mail_server_that_is_busy_gets_the_email_later() -> Result<()> {
    let server = StandIn::start().await?;
    let (db, api) = start(&server).await?;
    account(&db, EMAIL, "viewer").await?;
    server.refuse(1);
    let answer = api
        .anonymous
        .post("/auth/v1/recover", json!({"email": EMAIL}));
    assert_eq!(answer.await?.expect(200), json!({}));
    let mail = eventually("the email comes", async || server.received().pop()).await;
    assert_eq!(mail.to, EMAIL);
    let (link, token) = link_in(&mail)?;
    assert!(
        link.starts_with(&format!("{}/auth/v1/verify?token=", api.url)),
        "{link}"
    );
    // What was mailed is not in the database.
    let links = "select json_agg(l)::text from devart_private.mailed_links l";
    let links: String = sqlx::query_scalar(links).fetch_one(&db.owner).await?;
    assert!(!links.contains(&token), "{links}");
    Ok(())
}

#[tokio::test]
async fn queued_email_survives_its_process() -> Result<()> {
    let server = StandIn::start().await?;
    let (db, api) = start(&server).await?;
    db.set("sign_up_open", json!(true)).await?;
    account(&db, EMAIL, "admin").await?;
    account(&db, "forgetful@example.org", "viewer").await?;
    let session = log_in(&api, EMAIL).await?;
    let (admin, stranger) = (api.anonymous.with_token(token(&session)?), &api.anonymous);
    server.refuse(usize::MAX);
    let guest = json!({"email": "guest@example.org", "role": "supervisor"});
    admin.post("/api/users", guest).await?.expect(201);
    let change = json!({"email": "next@example.org", "current_password": PASSWORD});
    admin.put("/auth/v1/user", change).await?.expect(200);
    let forgetful = json!({"email": "forgetful@example.org"});
    let recovery = stranger.post("/auth/v1/recover", forgetful);
    recovery.await?.expect(200);
    let newcomer = json!({"email": "new@example.org", "password": PASSWORD});
    let sign_up = stranger.post("/auth/v1/signup", newcomer);
    sign_up.await?.expect(200);

    drop(api);
    let waiting = "select json_agg(o)::text from devart_private.outbox o";
    let waiting: String = sqlx::query_scalar(waiting).fetch_one(&db.owner).await?;
    assert!(!waiting.contains("$argon2"), "{waiting}");
    // As if the leases of the dead had ended.
    sqlx::query(
        "update devart_private.outbox
         set lease_token = null, lease_expires_at = null, next_attempt_at = now()",
    )
    .execute(&db.owner)
    .await?;
    assert!(server.received().is_empty());
    server.refuse(0);
    let url = server.url();
    let api = Api::start_with(&db.authenticator_url(), &[("SMTP_URL", &url)]).await?;
    let emails = eventually("all emails come", async || {
        let emails = server.received().into_iter();
        let emails: BTreeMap<_, _> = emails.map(|mail| (mail.to.clone(), mail)).collect();
        (emails.len() == 4).then_some(emails)
    })
    .await;
    for (email, purpose) in [
        ("forgetful@example.org", "recovery"),
        ("guest@example.org", "invite"),
        ("new@example.org", "signup"),
        ("next@example.org", "email_change"),
    ] {
        let message = emails.get(email).context(email)?;
        let (_, token) = link_in(message)?;
        let body = json!({"type": purpose, "token_hash": token});
        let session = api.anonymous.post("/auth/v1/verify", body).await?;
        assert_eq!(session.expect(200)["user"]["email"], email);
    }
    Ok(())
}

#[tokio::test]
async fn undeliverable_email_is_dead_lettered_and_blocks_no_other() -> Result<()> {
    let server = StandIn::start().await?;
    let (db, api) = start(&server).await?;
    server.refuse_address("gone@example.org");
    for email in ["gone@example.org", EMAIL] {
        account(&db, email, "viewer").await?;
        let body = json!({"email": email});
        let answer = api.anonymous.post("/auth/v1/recover", body).await?;
        assert_eq!(answer.expect(200), json!({}));
    }
    let mail = eventually("the other email comes", async || server.received().pop()).await;
    assert_eq!(mail.to, EMAIL);
    let why: String = eventually("the email to nobody is buried", async || {
        let buried = "select last_error from devart_private.outbox where buried_at is not null";
        let buried = sqlx::query_scalar(buried).fetch_optional(&db.owner);
        buried.await.ok()?
    })
    .await;
    assert!(why.contains("550"), "{why}");
    Ok(())
}

#[tokio::test]
async fn writes_are_the_same_with_or_without_an_account() -> Result<()> {
    let db = Database::create().await?;
    db.set("sign_up_open", json!(true)).await?;
    account(&db, EMAIL, "viewer").await?;
    let mut written = Vec::new();
    for email in [EMAIL, "nobody@example.org"] {
        for ask in [
            "select devart_private.post_letter('recovery', $1, 'https://example.org', 'c')",
            "select devart_private.ask_for_sign_up(
                 gen_random_uuid(), $1, 'h', '{}', 'c', 'https://example.org')",
        ] {
            sqlx::query(ask).bind(email).execute(&db.owner).await?;
        }
        let rows = "with gone as (
                        delete from devart_private.outbox returning id, payload
                    ), links as (
                        delete from devart_private.mailed_links returning purpose, code_challenge
                    )
                    select array(select (payload - 'link')::text from gone order by id)
                        || array(select purpose || code_challenge from links)";
        let rows: Vec<String> = sqlx::query_scalar(rows).fetch_one(&db.owner).await?;
        written.push(rows.join("; ").replace(email, "somebody"));
    }
    assert_eq!(written[0], written[1]);
    Ok(())
}

#[tokio::test]
async fn emails_that_wait_for_the_mail_server_hold_up_no_new_ones() -> Result<()> {
    let server = StandIn::start().await?;
    let db = Database::create().await?;
    let url = server.url();
    let settings = [("SMTP_URL", &*url), ("API_TRUST_FORWARDED_FOR", "true")];
    let api = Api::start_with(&db.authenticator_url(), &settings).await?;
    sqlx::query(
        "insert into auth.users (email, email_confirmed_at)
         select 'ada' || n || '@example.org', now() from generate_series(0, 500) n",
    )
    .execute(&db.owner)
    .await?;
    let ask = async |number: usize| {
        let (address, email) = (
            format!("203.0.{}.{}", number / 250, number % 250),
            format!("ada{number}@example.org"),
        );
        post_from(&api, &address, "/auth/v1/recover", json!({"email": email})).await
    };
    server.refuse(usize::MAX);
    for number in 0..500 {
        ask(number).await?.expect(200);
    }
    server.refuse(0);
    ask(500).await?.expect(200);
    eventually("the new email comes", async || {
        let mails = server.received();
        mails
            .into_iter()
            .find(|mail| mail.to == "ada500@example.org")
    })
    .await;
    Ok(())
}

#[tokio::test]
async fn recipient_must_be_one_bare_address() -> Result<()> {
    let server = StandIn::start().await?;
    let (db, api) = start(&server).await?;
    account(&db, EMAIL, "viewer").await?;
    for email in [
        "ada@example.org\r\nBcc: eve@example.org",
        "ada@example.org, eve@example.org",
        "Ada <ada@example.org>",
        "ada",
    ] {
        let refused = api
            .anonymous
            .post("/auth/v1/recover", json!({"email": email}));
        assert_eq!(
            refused.await?.problem(422),
            "email_address_invalid",
            "{email:?}"
        );
    }
    assert!(server.received().is_empty());
    Ok(())
}
