//! Guessing is slowed, and keeps no owner out.

use anyhow::{Result, bail};
use reqwest::Method;
use serde_json::json;

use super::{PASSWORD, account, log_in, log_in_from, post_from, token};
use crate::support::Database;
use crate::support::api::Api;
use crate::support::http::send;

const EMAIL: &str = "ada@example.org";
const HOME: &str = "198.51.100.7";

async fn api(db: &Database) -> Result<Api> {
    let settings = [
        ("API_TRUST_FORWARDED_FOR", "true"),
        ("API_LOGIN_LIMIT_PER_ACCOUNT", "2"),
        ("API_MAIL_LIMIT_PER_ACCOUNT", "2"),
    ];
    Api::start_with(&db.authenticator_url(), &settings).await
}

/// Guesses from one new address after the other until one is told to wait; gives how many were not.
async fn guess(api: &Api, email: &str) -> Result<usize> {
    for number in 0..100 {
        let stranger = format!("203.0.113.{number}");
        let answer = log_in_from(api, &stranger, email, "guess").await?;
        if answer.status == 429 {
            assert_eq!(answer.problem(429), "over_request_rate_limit");
            assert!(answer.header("retry-after").parse::<u32>()? > 0);
            return Ok(number);
        }
        assert_eq!(answer.problem(400), "invalid_credentials");
    }
    bail!("nobody slowed them")
}

#[tokio::test]
async fn password_guessing_does_not_lock_out_the_owner() -> Result<()> {
    let db = Database::create().await?;
    let api = api(&db).await?;
    account(&db, EMAIL, "admin").await?;
    log_in_from(&api, HOME, EMAIL, PASSWORD).await?.expect(200);
    // Also on an account that is not there.
    for email in [EMAIL, "nobody@example.org"] {
        assert!(guess(&api, email).await? >= 10, "{email}");
    }
    log_in_from(&api, HOME, EMAIL, PASSWORD).await?.expect(200);
    Ok(())
}

#[tokio::test]
async fn only_failed_logins_count_toward_the_address_limit() -> Result<()> {
    let db = Database::create().await?;
    let api = api(&db).await?;
    account(&db, EMAIL, "admin").await?;
    for _ in 0..5 {
        log_in_from(&api, HOME, EMAIL, PASSWORD).await?.expect(200);
    }
    for status in [400, 400, 429] {
        let answer = log_in_from(&api, HOME, EMAIL, "guess").await?;
        assert_eq!(answer.status, status, "{}", answer.text);
    }
    log_in_from(&api, "198.51.100.8", EMAIL, PASSWORD)
        .await?
        .expect(200);
    Ok(())
}

#[tokio::test]
async fn one_account_has_one_count_however_its_address_is_written() -> Result<()> {
    let db = Database::create().await?;
    let api = api(&db).await?;
    account(&db, "victim@example.org", "admin").await?;
    for (email, status) in [
        ("victim@example.org", 400),
        (" Victim@Example.org", 400),
        ("VICTIM@example.org", 429),
    ] {
        let answer = log_in_from(&api, HOME, email, "guess").await?;
        assert_eq!(answer.status, status, "{email}: {}", answer.text);
    }
    // Postgres makes an i of this letter, Rust does not.
    let answer = log_in_from(&api, HOME, "v\u{130}ctim@example.org", PASSWORD).await?;
    assert_eq!(answer.problem(400), "invalid_credentials");
    Ok(())
}

#[tokio::test]
async fn emails_are_rate_limited_and_responses_reveal_nothing() -> Result<()> {
    let db = Database::create().await?;
    let api = api(&db).await?;
    account(&db, EMAIL, "admin").await?;
    let mut answers = Vec::new();
    for email in [EMAIL, "nobody@example.org"] {
        let mut said = Vec::new();
        for address in ["203.0.113.1"; 3].into_iter().chain(["203.0.113.2"]) {
            let body = json!({"email": email});
            let answer = post_from(&api, address, "/auth/v1/recover", body).await?;
            said.push((answer.status, answer.text));
        }
        let statuses: Vec<u16> = said.iter().map(|(status, _)| *status).collect();
        assert_eq!(statuses, [200, 200, 429, 200]);
        answers.push(said);
    }
    assert_eq!(answers[0], answers[1]);
    Ok(())
}

#[tokio::test]
async fn email_change_is_rate_limited_per_account() -> Result<()> {
    let db = Database::create().await?;
    let api = api(&db).await?;
    account(&db, EMAIL, "viewer").await?;
    let session = log_in(&api, EMAIL).await?;
    let client = api.anonymous.with_token(token(&session)?);
    for (number, status) in [200, 200, 429].into_iter().enumerate() {
        let body = json!({"email": "stranger@example.org", "current_password": PASSWORD});
        let request = client.request(Method::PUT, "/auth/v1/user").json(&body);
        let from = format!("203.0.113.{number}");
        let answer = send(request.header("x-forwarded-for", from)).await?;
        assert_eq!(answer.status, status, "{}", answer.text);
    }
    Ok(())
}

#[tokio::test]
async fn sixty_users_at_one_address_can_take_every_step_of_a_sign_in() -> Result<()> {
    let db = Database::create().await?;
    let api = api(&db).await?;
    account(&db, EMAIL, "admin").await?;
    for _ in 0..60 {
        // These are counted before the provider is looked for.
        for path in ["authorize?provider=oidc", "oidc/callback"] {
            let request = api
                .anonymous
                .request(Method::GET, &format!("/auth/v1/{path}"));
            let response = send(request.header("x-forwarded-for", HOME)).await?;
            assert_ne!(response.status, 429, "{path}");
        }
        let device = post_from(&api, HOME, "/auth/v1/device", json!({}))
            .await?
            .expect(200);
        let session = log_in_from(&api, HOME, EMAIL, PASSWORD).await?.expect(200);
        let user = api.anonymous.with_token(token(&session)?);
        let confirm = user.request(Method::POST, "/auth/v1/device/confirm");
        let confirm = confirm.json(&json!({"user_code": device["user_code"]}));
        send(confirm.header("x-forwarded-for", HOME))
            .await?
            .expect(204);
    }
    Ok(())
}
