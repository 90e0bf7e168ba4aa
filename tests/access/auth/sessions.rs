//! A session that has ended is worth nothing, by whichever door.

use anyhow::{Context, Result};
use futures::future::try_join_all;
use reqwest::Method;
use serde_json::{Value, json};
use sqlx::{Connection, PgConnection};

use super::{account, log_in, refresh, token};
use crate::support::api::Api;
use crate::support::http::send;
use crate::support::queue::create;
use crate::support::{Caller, Database, sqlstate};

const EMAIL: &str = "ada@example.org";

#[tokio::test]
async fn a_removed_user_is_signed_out() -> Result<()> {
    let db = Database::create().await?;
    account(&db, EMAIL, "admin").await?;
    let api = Api::start(&db).await?;
    let session = log_in(&api, EMAIL).await?;
    let user = api.anonymous.with_token(token(&session)?);
    user.get("/api/me").await?.expect(200);
    let remove = sqlx::query("select devart_private.remove_user($1)");
    remove.bind(EMAIL).execute(&db.owner).await?;
    assert_eq!(user.get("/api/me").await?.problem(401), "unauthenticated");
    let renewal = json!({"refresh_token": session["refresh_token"]});
    let renewed = api
        .anonymous
        .post("/auth/v1/token?grant_type=refresh_token", renewal);
    assert_eq!(renewed.await?.problem(403), "session_not_found");
    Ok(())
}

#[tokio::test]
async fn signed_out_token_gets_not_even_a_stored_response() -> Result<()> {
    let db = Database::create().await?;
    account(&db, EMAIL, "admin").await?;
    // The second one has never heard of the session's end.
    let (api, other) = (Api::start(&db).await?, Api::start(&db).await?);
    let session = log_in(&api, EMAIL).await?;
    let token = token(&session)?;
    let (here, there) = (
        api.anonymous.with_token(token),
        other.anonymous.with_token(token),
    );
    let create = async || {
        let request = there
            .request(Method::POST, "/api/tasks")
            .json(&json!({"title": "t"}));
        send(request.header("idempotency-key", "k")).await
    };
    create().await?.expect(201);
    there.get("/api/tasks").await?.expect(200);
    here.post("/auth/v1/logout?scope=local", json!({}))
        .await?
        .expect(204);

    assert_eq!(create().await?.problem(401), "unauthenticated");
    for path in ["/api/tasks", "/api/me", "/api/settings"] {
        assert_eq!(
            there.get(path).await?.problem(401),
            "unauthenticated",
            "{path}"
        );
    }
    let user = there.get("/auth/v1/user").await?;
    assert_eq!(user.problem(403), "session_not_found");
    refresh(&api, &session).await?.problem(403);
    Ok(())
}

#[tokio::test]
async fn token_of_an_ended_session_cannot_end_another() -> Result<()> {
    let db = Database::create().await?;
    account(&db, EMAIL, "viewer").await?;
    let api = Api::start(&db).await?;
    let stolen = log_in(&api, EMAIL).await?;
    let thief = api.anonymous.with_token(token(&stolen)?);
    let sign_out = async |scope: &str| {
        let path = format!("/auth/v1/logout?scope={scope}");
        thief.post(&path, json!({})).await
    };
    sign_out("global").await?.expect(204);
    let session = log_in(&api, EMAIL).await?;
    for scope in ["global", "others", "local"] {
        assert_eq!(sign_out(scope).await?.problem(403), "session_not_found");
    }
    refresh(&api, &session).await?.expect(200);
    Ok(())
}

#[tokio::test]
async fn postgrest_refuses_a_session_that_has_ended_and_lets_those_of_others_pass() -> Result<()> {
    let db = Database::create().await?;
    let user = account(&db, EMAIL, "admin").await?;
    let api = Api::start(&db).await?;
    log_in(&api, EMAIL).await?;
    let ours: String = sqlx::query_scalar("select id::text from devart_private.sessions")
        .fetch_one(&db.owner)
        .await?;
    // The policies of an empty table are asked nothing.
    create(&db.owner, json!({"title": "t"})).await?;
    let supabases = "5f0c3d5e-0000-4000-8000-000000000000";
    let mut postgrest = PgConnection::connect(&db.authenticator_url()).await?;
    let mut asks = async |session: &str| -> Result<String> {
        let mut claims: Value = serde_json::from_str(&Caller::Person(user).claims())?;
        claims["session_id"] = json!(session);
        let mut transaction = postgrest.begin().await?;
        sqlx::query(
            "select set_config('role', 'authenticated', true),
                 set_config('request.jwt.claims', $1, true)",
        )
        .bind(claims.to_string())
        .execute(&mut *transaction)
        .await?;
        let tasks = sqlx::query("select from devart.tasks").fetch_all(&mut *transaction);
        let outcome = sqlstate(&tasks.await);
        transaction.rollback().await?;
        Ok(outcome)
    };
    assert_eq!(asks(&ours).await?, "ok");
    sqlx::query("select devart_private.end_sessions($1, null, 'global')")
        .bind(user)
        .execute(&db.owner)
        .await?;
    assert_eq!(asks(&ours).await?, "28000");
    assert_eq!(asks(supabases).await?, "ok");
    Ok(())
}

#[tokio::test]
async fn concurrent_refreshes_across_apis_keep_the_session() -> Result<()> {
    let db = Database::create().await?;
    account(&db, EMAIL, "viewer").await?;
    let apis = [Api::start(&db).await?, Api::start(&db).await?];
    let mut session = log_in(&apis[0], EMAIL).await?;
    for _ in 0..3 {
        let asked = (0..16).map(|number| refresh(&apis[number % 2], &session));
        let answers = try_join_all(asked).await?;
        let mut sessions: Vec<Value> = answers.into_iter().map(|it| it.expect(200)).collect();
        let next = sessions.pop().context("sessions")?;
        for other in sessions {
            assert_eq!(other["refresh_token"], next["refresh_token"]);
        }
        session = next;
    }
    let live: i64 = sqlx::query_scalar(
        "select count(*) from devart_private.refresh_tokens where used_at is null",
    )
    .fetch_one(&db.owner)
    .await?;
    assert_eq!(live, 1);
    Ok(())
}

#[tokio::test]
async fn stolen_refresh_token_cannot_fork_the_session() -> Result<()> {
    let db = Database::create().await?;
    account(&db, EMAIL, "viewer").await?;
    let api = Api::start(&db).await?;
    let stolen = log_in(&api, EMAIL).await?;
    let second = refresh(&api, &stolen).await?.expect(200);
    let third = refresh(&api, &second).await?.expect(200);
    // Within seconds whoever was overtaken gets the same as the others.
    let again = refresh(&api, &stolen).await?.expect(200);
    assert_eq!(again["refresh_token"], third["refresh_token"]);
    let later =
        "update devart_private.refresh_tokens set used_at = used_at - interval '11 seconds'";
    sqlx::query(later).execute(&db.owner).await?;
    let owner = refresh(&api, &stolen).await?;
    assert_eq!(owner.problem(400), "refresh_token_already_used");
    assert_eq!(
        refresh(&api, &third).await?.problem(403),
        "session_not_found"
    );
    Ok(())
}

#[tokio::test]
async fn refresh_racing_with_global_sign_out_is_signed_out() -> Result<()> {
    let db = Database::create().await?;
    account(&db, EMAIL, "viewer").await?;
    let apis = [Api::start(&db).await?, Api::start(&db).await?];
    for _ in 0..5 {
        let session = log_in(&apis[0], EMAIL).await?;
        let client = apis[1].anonymous.with_token(token(&session)?);
        let sign_out = client.post("/auth/v1/logout", json!({}));
        let (refreshed, out) = tokio::join!(refresh(&apis[0], &session), sign_out);
        out?.expect(204);
        let last = match refreshed? {
            answer if answer.status == 200 => answer.body,
            _ => session,
        };
        refresh(&apis[0], &last).await?.problem(403);
        let client = apis[0].anonymous.with_token(token(&last)?);
        client.get("/api/me").await?.problem(401);
    }
    Ok(())
}

#[tokio::test]
async fn login_racing_with_a_password_change_is_refused() -> Result<()> {
    let db = Database::create().await?;
    let user = account(&db, EMAIL, "viewer").await?;
    let checked: String = sqlx::query_scalar("select encrypted_password from auth.users")
        .fetch_one(&db.owner)
        .await?;
    // Checked while the old one was right, and told to the database when it is not.
    account(&db, EMAIL, "viewer").await?;
    let answer: Value =
        sqlx::query_scalar("select devart_private.sign_in_by_password($1, $2, '\\x01', '::1')")
            .bind(user)
            .bind(checked)
            .fetch_one(&db.owner)
            .await?;
    assert_eq!(answer, json!({"refused": "invalid_credentials"}));
    Ok(())
}

#[tokio::test]
async fn a_password_is_not_changed_by_an_old_session_alone() -> Result<()> {
    let db = Database::create().await?;
    account(&db, EMAIL, "viewer").await?;
    let api = Api::start(&db).await?;
    let session = log_in(&api, EMAIL).await?;
    let client = api.anonymous.with_token(token(&session)?);
    sqlx::query("update devart_private.sessions set created_at = now() - interval '16 minutes'")
        .execute(&db.owner)
        .await?;
    let change = async |body: Value| client.put("/auth/v1/user", body).await;
    let refused = change(json!({"password": "another horse"})).await?;
    assert_eq!(refused.problem(400), "reauthentication_needed");
    let wrong = json!({"password": "another horse", "current_password": "guess"});
    assert_eq!(change(wrong).await?.problem(400), "invalid_credentials");
    let right = json!({"password": "another horse", "current_password": super::PASSWORD});
    change(right).await?.expect(200);
    Ok(())
}

#[tokio::test]
async fn expired_records_are_deleted_and_idle_sessions_end() -> Result<()> {
    let db = Database::create().await?;
    account(&db, EMAIL, "viewer").await?;
    let api = Api::start_with(
        &db.authenticator_url(),
        &[("API_MAINTAIN_INTERVAL_MS", "0")],
    )
    .await?;
    let idle = log_in(&api, EMAIL).await?;
    sqlx::query("update devart_private.sessions set refreshed_at = now() - interval '30 days'")
        .execute(&db.owner)
        .await?;
    assert_eq!(refresh(&api, &idle).await?.problem(400), "session_expired");
    let live = log_in(&api, EMAIL).await?;
    sqlx::raw_sql(
        "update devart_private.sessions set ended_at = now() - interval '25 hours'
         where ended_at is not null;
         insert into devart_private.github_trips
         values ('\\x01', '\\x02', 'u', 'c', now() - interval '1 second');
         insert into devart_private.invitations (email, expires_at)
         values ('a@b', now() - interval '1 second')",
    )
    .execute(&db.owner)
    .await?;
    assert_eq!(db.maintain().await?["sign_ins_forgotten"], 3);
    refresh(&api, &live).await?.expect(200);
    Ok(())
}

#[tokio::test]
async fn with_supabase_auth_users_are_told_to_sign_in_there() -> Result<()> {
    let db = Database::create().await?;
    let settings = [("SUPABASE_URL", "https://example.supabase.co")];
    let api = Api::start_with(&db.authenticator_url(), &settings).await?;
    for (method, path) in [
        ("POST", "/auth/v1/token?grant_type=password"),
        ("POST", "/auth/v1/signup"),
        ("POST", "/auth/v1/recover"),
        ("POST", "/auth/v1/verify"),
        ("POST", "/auth/v1/logout"),
        ("GET", "/auth/v1/user"),
        ("GET", "/auth/v1/settings"),
        ("GET", "/auth/v1/callback"),
    ] {
        let answer = api.anonymous.call(method, path, None).await?;
        assert_eq!(answer.problem(404), "not_found", "{path}");
        // People read the one, clients of Supabase the other.
        for member in ["detail", "message"] {
            let told = &answer.body[member];
            assert_eq!(told, "sessions are issued at SUPABASE_URL", "{path}");
        }
    }
    api.anonymous.get("/account").await?.problem(404);
    // Agents' tokens are still this API's own.
    let keys = api.anonymous.get("/auth/v1/.well-known/jwks.json");
    keys.await?.expect(200);
    Ok(())
}
