//! Links that make an account: asked for by anybody, or by an operator who invites.

use anyhow::Result;
use devart_kit::password;
use devart_kit::secret::Secret;
use serde_json::json;
use uuid::Uuid;

use super::{PASSWORD, log_in_from};
use crate::support::Database;
use crate::support::api::Api;
use crate::support::http::Answer;

const EMAIL: &str = "ada@example.org";

/// The token of a new link by which somebody is invited.
async fn invite(db: &Database, role: &str) -> Result<Secret> {
    let token = Secret::random();
    sqlx::query("select devart_private.invite_user($1, $2::devart.app_role, $3)")
        .bind(EMAIL)
        .bind(role)
        .bind(&token.sha256()[..])
        .execute(&db.owner)
        .await?;
    Ok(token)
}

/// What somebody who wants an account with [`PASSWORD`] is mailed, and the token of its link.
async fn sign_up(db: &Database) -> Result<(Option<String>, Secret)> {
    let token = Secret::random();
    let ask = "select devart_private.ask_for_sign_up(
                   gen_random_uuid(), $1, $2, '{}', null, 'https://example.org')";
    let ask = sqlx::query(ask).bind(EMAIL).bind(password::hash(PASSWORD)?);
    ask.execute(&db.owner).await?;
    let template = "select devart_private.write_letter(max(id), $1) ->> 'letter'
                  from devart_private.outbox";
    let template = sqlx::query_scalar(template).bind(token.sha256().to_vec());
    Ok((template.fetch_one(&db.owner).await?, token))
}

async fn use_link(api: &Api, purpose: &str, token: &Secret) -> Result<Answer> {
    let body = json!({"type": purpose, "token_hash": token.text()});
    api.anonymous.post("/auth/v1/verify", body).await
}

async fn role(db: &Database) -> Result<Option<String>> {
    let role = sqlx::query_scalar("select r.role::text from devart.user_roles r");
    Ok(role.fetch_optional(&db.owner).await?)
}

#[tokio::test]
async fn sign_up_for_anothers_address_does_not_set_its_password() -> Result<()> {
    let db = Database::create().await?;
    db.set("sign_up_open", json!(true)).await?;
    let api = Api::start(&db).await?;
    let (template, token) = sign_up(&db).await?;
    assert_eq!(template.as_deref(), Some("signup"));
    use_link(&api, "signup", &token).await?.expect(200);
    let stranger = log_in_from(&api, "203.0.113.1", EMAIL, PASSWORD).await?;
    assert_eq!(stranger.problem(400), "invalid_credentials");
    Ok(())
}

#[tokio::test]
async fn an_invitation_is_used_up_by_its_own_links_only() -> Result<()> {
    let db = Database::create().await?;
    db.set("sign_up_open", json!(true)).await?;
    let api = Api::start(&db).await?;
    let (_, before) = sign_up(&db).await?;
    let first = invite(&db, "viewer").await?;
    let second = invite(&db, "supervisor").await?;
    let (template, after) = sign_up(&db).await?;
    assert_eq!(template.as_deref(), Some("invite"));
    for (purpose, token) in [("signup", &before), ("signup", &after), ("invite", &first)] {
        let refused = use_link(&api, purpose, token).await?;
        assert_eq!(refused.problem(403), "otp_expired", "{purpose}");
    }
    assert_eq!(role(&db).await?, None);
    use_link(&api, "invite", &second).await?.expect(200);
    assert_eq!(role(&db).await?.as_deref(), Some("supervisor"));
    let late = use_link(&api, "invite", &after).await?;
    assert_eq!(late.problem(403), "otp_expired");
    Ok(())
}

#[tokio::test]
async fn only_one_sign_up_link_creates_the_account() -> Result<()> {
    let db = Database::create().await?;
    db.set("sign_up_open", json!(true)).await?;
    let api = Api::start(&db).await?;
    let (_, first) = sign_up(&db).await?;
    let (_, second) = sign_up(&db).await?;
    use_link(&api, "signup", &second).await?.expect(200);
    let late = use_link(&api, "signup", &first).await?;
    assert_eq!(late.problem(403), "otp_expired");
    Ok(())
}

#[tokio::test]
async fn closed_sign_up_sends_no_email() -> Result<()> {
    let db = Database::create().await?;
    db.set("sign_up_open", json!(false)).await?;
    sign_up(&db).await?;
    let template = "select devart_private.write_letter(max(id), sha256('a')) is null
                  from devart_private.outbox";
    let is_none: bool = sqlx::query_scalar(template).fetch_one(&db.owner).await?;
    assert!(is_none, "an email without a name cannot be mailed");
    Ok(())
}

#[tokio::test]
async fn email_link_racing_with_a_password_change_is_not_issued() -> Result<()> {
    let db = Database::create().await?;
    let ada = "insert into auth.users (email, email_confirmed_at) values ($1, now()) returning id";
    let ada = sqlx::query_scalar(ada).bind(EMAIL);
    let ada: Uuid = ada.fetch_one(&db.owner).await?;
    let change = "select devart_private.ask_for_email_change(
                      $1, null, 'eve@example.org', 'https://example.org')";
    sqlx::query(change).bind(ada).execute(&db.owner).await?;
    let mut owner = db.owner.begin().await?;
    sqlx::query("select devart_private.set_password($1, 'h', null)")
        .bind(ada)
        .execute(&mut *owner)
        .await?;
    let template = "select devart_private.write_letter(max(id), sha256('a')) is null
                  from devart_private.outbox";
    let template = sqlx::query_scalar::<_, bool>(template).fetch_one(&db.owner);
    let password = async {
        db.until_one_waits("the email waits for the password").await;
        owner.commit().await
    };
    let (is_none, password) = tokio::join!(template, password);
    password?;
    assert!(is_none?, "the link would outlive the password");
    Ok(())
}
