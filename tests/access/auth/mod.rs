//! The embedded issuer: whom it lets in, from where, and for how long.

mod attempts;
mod commands;
mod doors;
mod mails;
mod newcomers;
mod sessions;
mod sign_ups;

use anyhow::{Context, Result};
use devart_kit::password;
use reqwest::Method;
use serde_json::{Value, json};
use uuid::Uuid;

use crate::support::Database;
use crate::support::api::Api;
use crate::support::http::{Answer, send};

const PASSWORD: &str = "correct horse battery";

/// An account with [`PASSWORD`].
async fn account(db: &Database, email: &str, role: &str) -> Result<Uuid> {
    let put = "select devart_private.put_user($1, $2, $3::devart.app_role)";
    let account = sqlx::query_scalar(put)
        .bind(email)
        .bind(password::hash(PASSWORD)?)
        .bind(role);
    Ok(account.fetch_one(&db.owner).await?)
}

/// A request of nobody in particular, behind a proxy that names this address.
async fn post_from(api: &Api, address: &str, path: &str, body: Value) -> Result<Answer> {
    let request = api.anonymous.request(Method::POST, path).json(&body);
    send(request.header("x-forwarded-for", address)).await
}

async fn log_in_from(api: &Api, address: &str, email: &str, password: &str) -> Result<Answer> {
    let body = json!({"email": email, "password": password});
    post_from(api, address, "/auth/v1/token?grant_type=password", body).await
}

/// A session of an account with [`PASSWORD`].
async fn log_in(api: &Api, email: &str) -> Result<Value> {
    Ok(log_in_from(api, "192.0.2.1", email, PASSWORD)
        .await?
        .expect(200))
}

async fn refresh(api: &Api, session: &Value) -> Result<Answer> {
    let token = json!({"refresh_token": session["refresh_token"]});
    let path = "/auth/v1/token?grant_type=refresh_token";
    api.anonymous.post(path, token).await
}

fn token(session: &Value) -> Result<&str> {
    session["access_token"].as_str().context("an access token")
}
