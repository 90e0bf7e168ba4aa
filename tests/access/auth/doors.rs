//! What opens an account beside its password, and when it does so no more.

use std::collections::BTreeMap;

use anyhow::Result;
use devart_kit::secret::Secret;
use serde_json::{Value, json};
use uuid::Uuid;

use super::{account, log_in, token};
use crate::support::api::Api;
use crate::support::{Caller, Database, run_sql, sqlstate};

const EMAIL: &str = "ada@example.org";

/// What refers to an account, and how much of it is left when its owner has chosen another
/// password, and when an operator has. Of each there was something before.
const BELONGINGS: &[(&str, i64, i64)] = &[
    ("billing_users", 1, 1),
    ("identities", 1, 0),
    ("known_addresses", 1, 1),
    ("mailed_links", 0, 0),
    ("password_recoveries", 1, 1),
    ("project_members", 1, 1),
    ("saved_views", 1, 1),
    ("sessions", 1, 0),
    ("sign_in_codes", 0, 0),
    ("slack_link_codes", 0, 0),
    ("slack_links", 0, 0),
    ("snoozes", 1, 1),
    ("suspended_users", 1, 1),
    ("telegram_link_codes", 0, 0),
    ("telegram_links", 0, 0),
    // It opens the user's account at a tool server, not this one.
    ("tool_connections", 1, 1),
    ("user_roles", 1, 1),
];

/// For the only account. The suspension is a second one's, since it prevents a password change.
const OPEN_ALL_DOORS: &str = "
    insert into devart_private.identities (provider, provider_id, user_id, identity_data)
    select 'github', '1', id, '{}' from auth.users;
    select devart_private.ask_for_recovery(id, '\\x01', null) from auth.users;
    insert into devart_private.sign_in_codes (code_sha256, user_id, code_challenge, expires_at)
    select '\\x01', id, 'c', now() + interval '5 minutes' from auth.users;
    insert into devart_private.telegram_links (telegram_user_id, user_id)
    select 1, id from auth.users;
    select devart.create_telegram_link_code(id) from auth.users;
    insert into devart_private.slack_links select 'T1/U1', id from auth.users;
    insert into devart_private.slack_link_codes select id, 'a', now() from auth.users;
    insert into devart_private.saved_views (user_id, page, name, query)
    select id, 'tasks', 'mine', '' from auth.users;
    insert into devart_private.snoozes (user_id, item_id, until)
    select id, id, now() + interval '1 day' from auth.users;
    insert into devart_private.billing_users select id from auth.users;
    insert into devart_private.password_recoveries select id, now() from auth.users;
    insert into devart.project_members
    select p.id, u.id, 'viewer' from devart.create_project('support') p, auth.users u;
    select devart_private.report_tool_server('s', false, true, null, null, 'user');
    insert into devart_private.tool_connections (project_id, server_id, user_id)
    select devart.default_project(), s.id, u.id from devart.tool_servers s, auth.users u;
    with other as (insert into auth.users (email) values ('bob@example.org') returning id)
    insert into devart_private.suspended_users select id from other";

/// What lets somebody in again who has a session now.
const FURTHER_DOORS: &[&str] = &[
    "select devart.create_telegram_link_code()",
    "select devart.create_slack_link_code()",
    "select devart.create_service_account('another', 'supervisor')",
    "select devart.rotate_service_key(id) from devart.service_accounts",
    "select devart.create_gateway_key('another')",
    "select devart.register_agent('another')",
    "select devart.rotate_agent_key(id) from devart.agents",
];

/// How much there is in each table that refers to accounts; of sessions, those that go on.
async fn belongings(db: &Database) -> Result<BTreeMap<String, i64>> {
    let tables: Vec<(String, String)> = sqlx::query_as(
        "select distinct c.relname::text, c.relnamespace::regnamespace::text
         from pg_constraint f join pg_class c on c.oid = f.conrelid
         where f.confrelid = 'auth.users'::regclass",
    )
    .fetch_all(&db.owner)
    .await?;
    let mut found = BTreeMap::new();
    for (table, schema) in tables {
        let live = match table.as_str() {
            "sessions" => "where ended_at is null",
            _ => "",
        };
        let count = format!("select count(*) from {schema}.{table} {live}");
        let count = sqlx::query_scalar(sqlx::AssertSqlSafe(count));
        found.insert(table, count.fetch_one(&db.owner).await?);
    }
    Ok(found)
}

/// What is left of an account that was open in every way and got another password.
async fn left_with_another_password(by_operator: bool) -> Result<BTreeMap<String, i64>> {
    let db = Database::create().await?;
    account(&db, EMAIL, "viewer").await?;
    let api = Api::start(&db).await?;
    log_in(&api, EMAIL).await?;
    let session = log_in(&api, EMAIL).await?;
    sqlx::raw_sql(OPEN_ALL_DOORS).execute(&db.owner).await?;
    let before = belongings(&db).await?;
    assert!(before.values().all(|count| *count > 0), "{before:?}");
    if by_operator {
        let reset = sqlx::query("select devart_private.reset_password($1, 'h')");
        reset.bind(EMAIL).execute(&db.owner).await?;
    } else {
        let client = api.anonymous.with_token(token(&session)?);
        let body = json!({"password": "another horse"});
        client.put("/auth/v1/user", body).await?.expect(200);
    }
    belongings(&db).await
}

#[tokio::test]
async fn password_change_revokes_other_credentials() -> Result<()> {
    let (mut by_owner, mut by_operator) = (BTreeMap::new(), BTreeMap::new());
    for (table, after_owner, after_operator) in BELONGINGS {
        by_owner.insert((*table).to_owned(), *after_owner);
        by_operator.insert((*table).to_owned(), *after_operator);
    }
    assert_eq!(left_with_another_password(false).await?, by_owner);
    assert_eq!(left_with_another_password(true).await?, by_operator);
    Ok(())
}

#[tokio::test]
async fn code_exchanged_during_a_reset_grants_no_access() -> Result<()> {
    let db = Database::create().await?;
    let user = account(&db, EMAIL, "viewer").await?;
    let browser = Secret::random();
    sqlx::query(
        "insert into devart_private.sign_in_codes (code_sha256, user_id, code_challenge, expires_at)
         values ('\\x01', $1, $2, now() + interval '5 minutes')",
    )
    .bind(user)
    .bind(browser.challenge())
    .execute(&db.owner)
    .await?;
    let mut operator = db.owner.begin().await?;
    sqlx::query("select from auth.users for no key update")
        .execute(&mut *operator)
        .await?;
    let exchange = "select devart_private.sign_in_by_code('\\x01', $1, '\\x02', '::1')";
    let exchange = sqlx::query_scalar::<_, Value>(exchange).bind(browser.text());
    let reset = async {
        db.until_one_waits("the exchange waits").await;
        let reset = sqlx::query("select devart_private.reset_password($1, 'h')");
        reset.bind(EMAIL).execute(&mut *operator).await?;
        operator.commit().await
    };
    let (exchanged, reset) = tokio::join!(exchange.fetch_one(&db.owner), reset);
    reset?;
    assert_eq!(exchanged?, json!({"refused": "flow_state_not_found"}));
    Ok(())
}

/// A session of somebody who should not have one.
async fn stolen(db: &Database, person: Uuid) -> Result<Uuid> {
    let begin = "insert into devart_private.sessions (user_id, method)
                 values ($1, 'password') returning id";
    let session = sqlx::query_scalar(begin).bind(person);
    Ok(session.fetch_one(&db.owner).await?)
}

/// The outcome of what comes while an operator gives the account another password.
async fn during_a_reset<T>(db: &Database, attempt: impl Future<Output = T>) -> Result<T> {
    let mut operator = db.owner.begin().await?;
    let reset = sqlx::query("select devart_private.reset_password($1, 'h')");
    reset.bind(EMAIL).execute(&mut *operator).await?;
    let commit = async {
        db.until_one_waits("the attempt waits for the reset").await;
        operator.commit().await
    };
    let (outcome, committed) = tokio::join!(attempt, commit);
    committed?;
    Ok(outcome)
}

#[tokio::test]
async fn session_cannot_create_credentials_during_a_reset() -> Result<()> {
    let db = Database::create().await?;
    let person = account(&db, EMAIL, "supervisor").await?;
    db.account_of(Caller::Person(person), "supervisor", &[])
        .await?;
    db.agent(&[]).await?;
    for door in FURTHER_DOORS {
        let session = stolen(&db, person).await?;
        let mut thief = db.session_as(Caller::InSession { person, session }).await?;
        // Now the connection knows the session as one that goes on.
        run_sql(&mut thief, "select devart.get_my_role()".to_owned()).await?;
        let opened = during_a_reset(&db, run_sql(&mut thief, (*door).to_owned())).await?;
        assert_eq!(sqlstate(&opened), "28000", "{door}");
    }
    Ok(())
}

#[tokio::test]
async fn session_cannot_change_the_account_during_a_reset() -> Result<()> {
    let db = Database::create().await?;
    let person = account(&db, EMAIL, "viewer").await?;
    for (password, new_email) in [(Some("mine"), None), (None, Some("eve@example.org"))] {
        let change = "select devart_private.change_account($1, $2, true, $3, null, $4, null)";
        let change = sqlx::query_scalar::<_, Value>(change)
            .bind(person)
            .bind(stolen(&db, person).await?)
            .bind(password)
            .bind(new_email);
        let changed = during_a_reset(&db, change.fetch_one(&db.owner)).await??;
        assert_eq!(changed, json!({"refused": "session_not_found"}));
    }
    Ok(())
}
