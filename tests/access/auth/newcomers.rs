//! Who gets a role by themselves.

use anyhow::Result;
use serde_json::json;

use crate::support::Database;

/// The role of an account that comes into being with this address, confirmed or not.
async fn role_of(db: &Database, email: &str, is_confirmed: bool) -> Result<Option<String>> {
    sqlx::query(
        "insert into auth.users (email, email_confirmed_at)
         values ($1, case when $2 then now() end)",
    )
    .bind(email)
    .bind(is_confirmed)
    .execute(&db.owner)
    .await?;
    role(db, email).await
}

async fn role(db: &Database, email: &str) -> Result<Option<String>> {
    let role = sqlx::query_scalar(
        "select r.role::text from devart.user_roles r join auth.users u on u.id = r.user_id
         where u.email = $1",
    );
    Ok(role.bind(email).fetch_optional(&db.owner).await?)
}

#[tokio::test]
async fn role_requires_an_invitation_or_a_listed_domain() -> Result<()> {
    let db = Database::create().await?;
    db.set("new_user_domains", json!(["example.org"])).await?;
    db.set("new_user_role", json!("supervisor")).await?;
    sqlx::query("select devart_private.invite_user('Eve@elsewhere.org', 'viewer')")
        .execute(&db.owner)
        .await?;
    for (email, expected) in [
        ("ada@example.org", Some("supervisor")),
        ("eve@elsewhere.org", Some("viewer")),
        ("bob@elsewhere.org", None),
        ("bob@sub.example.org", None),
        ("bob@example.org@evil.org", None),
        ("bob@notexample.org", None),
    ] {
        assert_eq!(
            role_of(&db, email, true).await?.as_deref(),
            expected,
            "{email}"
        );
    }
    Ok(())
}

#[tokio::test]
async fn role_needs_a_confirmed_address_and_stays_removed() -> Result<()> {
    let db = Database::create().await?;
    db.set("new_user_domains", json!(["example.org"])).await?;
    let email = "ada@example.org";
    assert_eq!(role_of(&db, email, false).await?, None);
    let confirm = async || {
        let confirm = "update auth.users set email_confirmed_at = clock_timestamp()";
        sqlx::query(confirm).execute(&db.owner).await
    };
    confirm().await?;
    assert_eq!(role(&db, email).await?.as_deref(), Some("viewer"));
    sqlx::query("select devart_private.set_user_role($1, null)")
        .bind(email)
        .execute(&db.owner)
        .await?;
    confirm().await?;
    assert_eq!(role(&db, email).await?, None);
    Ok(())
}

#[tokio::test]
async fn directly_written_setting_cannot_grant_admin() -> Result<()> {
    let db = Database::create().await?;
    db.set("new_user_domains", json!(["example.org"])).await?;
    for (number, role) in ["admin", "boss"].into_iter().enumerate() {
        sqlx::query("update devart.system_settings set value = $1 where key = 'new_user_role'")
            .bind(json!(role))
            .execute(&db.owner)
            .await?;
        let email = format!("ada{number}@example.org");
        assert_eq!(role_of(&db, &email, true).await?, None, "{role}");
    }
    Ok(())
}
