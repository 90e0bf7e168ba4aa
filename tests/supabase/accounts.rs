//! Accounts that Supabase Auth keeps: devart gives them roles and leaves them alone.

use anyhow::{Context, Result};
use devart_migrate::migrate;
use devart_stack::cluster::ClusterOptions;
use serde_json::{Value, json};
use sqlx::{Connection, PgConnection};
use tokio::sync::OnceCell;
use uuid::Uuid;

use crate::support::cluster::{DATABASE, Guarded};
use crate::support::{refusal, sqlstate};

/// A server of its own, since roles belong to a whole one.
async fn server() -> Result<&'static Guarded> {
    static SERVER: OnceCell<Guarded> = OnceCell::const_new();
    let start = || async {
        let server = Guarded::empty(ClusterOptions {
            preload: false,
            ..ClusterOptions::for_tests()
        })?;
        server.psql(DATABASE, include_str!("platform.sql"))?;
        migrate(&server.url(DATABASE)).await?;
        anyhow::Ok(server)
    };
    SERVER.get_or_try_init(start).await
}

/// An operator's session.
async fn operator() -> Result<PgConnection> {
    Ok(PgConnection::connect(&server().await?.url(DATABASE)).await?)
}

/// A session of Supabase Auth.
async fn supabase_auth() -> Result<PgConnection> {
    let role = "supabase_auth_admin";
    let url = server().await?.url_as(role, role, DATABASE);
    Ok(PgConnection::connect(&url).await?)
}

/// What Supabase Auth does when somebody signs up or is invited.
async fn account(auth: &mut PgConnection, email: Option<&str>) -> Result<Uuid> {
    let id = Uuid::now_v7();
    sqlx::query("insert into auth.users (id, email) values ($1, $2)")
        .bind(id)
        .bind(email)
        .execute(auth)
        .await?;
    Ok(id)
}

async fn confirm(auth: &mut PgConnection, id: Uuid) -> Result<()> {
    sqlx::query("update auth.users set email_confirmed_at = now() where id = $1")
        .bind(id)
        .execute(auth)
        .await?;
    Ok(())
}

/// What Supabase Auth is told before it signs a token.
async fn hook(auth: &mut PgConnection, event: &Value) -> sqlx::Result<Value> {
    sqlx::query_scalar("select devart_private.custom_access_token_hook($1)")
        .bind(event)
        .fetch_one(auth)
        .await
}

fn event(id: Uuid) -> Value {
    json!({
        "user_id": id, "authentication_method": "password",
        "claims": {"sub": id, "role": "authenticated", "app_role": "admin"},
    })
}

fn an_address() -> String {
    format!("{}@example.org", Uuid::now_v7())
}

#[tokio::test]
async fn invited_user_gets_their_role_after_supabase_confirms_the_address() -> Result<()> {
    let (mut operator, mut auth) = (operator().await?, supabase_auth().await?);
    let email = an_address();
    sqlx::query("select devart_private.invite_user($1, 'supervisor')")
        .bind(&email)
        .execute(&mut operator)
        .await?;
    let id = account(&mut auth, Some(&email)).await?;
    assert_eq!(
        hook(&mut auth, &event(id)).await?["claims"]["app_role"],
        Value::Null
    );
    confirm(&mut auth, id).await?;
    assert_eq!(
        hook(&mut auth, &event(id)).await?["claims"]["app_role"],
        "supervisor"
    );
    Ok(())
}

#[tokio::test]
async fn token_claims_reflect_each_user_role() -> Result<()> {
    let (mut operator, mut auth) = (operator().await?, supabase_auth().await?);
    for role in ["viewer", "supervisor", "admin"] {
        let email = an_address();
        let id = account(&mut auth, Some(&email)).await?;
        sqlx::query("select devart_private.set_user_role($1, $2::devart.app_role)")
            .bind(&email)
            .bind(role)
            .execute(&mut operator)
            .await?;
        let answer = hook(&mut auth, &event(id)).await?;
        assert_eq!(
            answer["claims"],
            json!({"sub": id, "role": "authenticated", "app_role": role}),
            "the other claims stay"
        );
    }
    let stranger = account(&mut auth, Some(&an_address())).await?;
    let without_address = account(&mut auth, None).await?;
    for id in [stranger, without_address, Uuid::now_v7()] {
        confirm(&mut auth, id).await?;
        let answer = hook(&mut auth, &event(id)).await?;
        assert_eq!(answer["claims"]["app_role"], Value::Null, "no role, but in");
    }
    Ok(())
}

#[tokio::test]
async fn malformed_hook_event_does_not_block_sign_in() -> Result<()> {
    let mut auth = supabase_auth().await?;
    for user_id in [json!(null), json!(7), json!("x"), json!({"a": 1})] {
        let event = json!({"user_id": user_id, "claims": {"sub": "s"}});
        let claims = json!({"sub": "s", "app_role": null});
        assert_eq!(hook(&mut auth, &event).await?["claims"], claims, "{event}");
    }
    for odd in [
        json!(null),
        json!([]),
        json!("x"),
        json!({}),
        json!({"claims": []}),
    ] {
        assert_eq!(hook(&mut auth, &odd).await?, odd);
    }
    Ok(())
}

#[tokio::test]
async fn account_operations_owned_by_supabase_auth_are_refused_with_a_reason() -> Result<()> {
    let (mut operator, mut auth) = (operator().await?, supabase_auth().await?);
    let email = an_address();
    account(&mut auth, Some(&email)).await?;
    for (sql, email) in [
        (
            "select devart_private.put_user($1, null, 'viewer')",
            &an_address(),
        ),
        ("select devart_private.put_user($1, 'h', 'viewer')", &email),
        ("select devart_private.reset_password($1, 'h')", &email),
        ("select devart_private.remove_user($1)", &email),
    ] {
        let outcome = sqlx::query(sql).bind(email).execute(&mut operator).await;
        assert_eq!(sqlstate(&outcome), "P0002", "{sql}");
        assert!(refusal(outcome).starts_with("accounts are managed by Supabase Auth"));
    }
    let listed: Vec<String> = sqlx::query_scalar("select email from devart_private.list_users()")
        .fetch_all(&mut operator)
        .await?;
    assert!(listed.contains(&email), "{listed:?}");
    Ok(())
}

#[tokio::test]
async fn deleting_a_supabase_account_removes_its_role() -> Result<()> {
    let (mut operator, mut auth) = (operator().await?, supabase_auth().await?);
    let email = an_address();
    let id = account(&mut auth, Some(&email)).await?;
    sqlx::query("select devart_private.set_user_role($1, 'viewer')")
        .bind(&email)
        .execute(&mut operator)
        .await?;
    sqlx::query("delete from auth.users where id = $1")
        .bind(id)
        .execute(&mut auth)
        .await?;
    let is_left: bool =
        sqlx::query_scalar("select exists (select from devart.user_roles where user_id = $1)")
            .bind(id)
            .fetch_one(&mut operator)
            .await?;
    assert!(!is_left);
    Ok(())
}

#[tokio::test]
async fn supabase_and_devart_have_minimal_access_to_each_other() -> Result<()> {
    let (mut operator, mut auth) = (operator().await?, supabase_auth().await?);
    let passwords = sqlx::query("select * from devart_private.authenticate_password_hash('a@b')")
        .execute(&mut operator)
        .await;
    assert_eq!(sqlstate(&passwords), "42501", "devart reads no passwords");
    for sql in [
        "select from devart.tasks",
        "select from devart_private.list_users()",
    ] {
        assert_eq!(
            sqlstate(&sqlx::query(sql).execute(&mut auth).await),
            "42501"
        );
    }
    let may_create: bool =
        sqlx::query_scalar("select has_schema_privilege('devart_owner', 'auth', 'create')")
            .fetch_one(&mut operator)
            .await?;
    assert!(!may_create, "only the first migration needed it");
    Ok(())
}

#[tokio::test]
async fn foreign_tables_stay_in_the_realtime_publication() -> Result<()> {
    let published: Vec<String> = sqlx::query_scalar(
        "select tablename::text from pg_publication_tables where pubname = 'supabase_realtime'",
    )
    .fetch_all(&mut operator().await?)
    .await
    .context("the publication")?;
    for table in ["notes", "tasks"] {
        assert!(published.iter().any(|it| it == table), "{published:?}");
    }
    Ok(())
}
