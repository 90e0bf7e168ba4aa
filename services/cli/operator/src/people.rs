//! User accounts and their tokens.

use std::time::{Duration, SystemTime, UNIX_EPOCH};

use anyhow::{Context, Result, ensure};
use clap::ValueEnum;
use devart_common::database;
use devart_kit::password;
use jsonwebtoken::{EncodingKey, Header};
use serde::Serialize;
use sqlx::PgConnection;
use uuid::Uuid;

/// In a clone, the placeholder that registers agents and starts runs. Their requests are then not
/// the admin's own, so the admin can approve them.
pub const OPERATOR: &str = "operator@devart.local";
/// In a clone, the placeholder that votes. It requests nothing, so it can approve anything.
pub const APPROVER: &str = "approver@devart.local";

/// Rejects a password that is too short or too long.
pub fn require_password(text: &str) -> Result<()> {
    ensure!(
        password::has_right_length(text),
        "a password must have 8 to 1,000 characters"
    );
    Ok(())
}

/// A user's role.
#[derive(Debug, Clone, Copy, PartialEq, Eq, ValueEnum)]
pub enum Role {
    /// Full access.
    Admin,
    /// Manages tasks, agents, budgets and approvals.
    Supervisor,
    /// Read-only access.
    Viewer,
}

impl Role {
    /// Its name in the database.
    pub fn name(self) -> &'static str {
        match self {
            Self::Admin => "admin",
            Self::Supervisor => "supervisor",
            Self::Viewer => "viewer",
        }
    }

    /// The email address of the role's placeholder account, for tokens that belong to no user.
    pub fn account(self) -> String {
        format!("{}@devart.local", self.name())
    }
}

/// Creates an account or updates an existing one, setting the role and password if they are given.
pub async fn put(
    connection: &mut PgConnection,
    email: &str,
    password: Option<&str>,
    role: impl Into<Option<Role>>,
) -> Result<Uuid> {
    let hash = password.map(password::hash).transpose()?;
    sqlx::query_scalar("select devart_private.put_user($1, $2, $3::devart.app_role)")
        .bind(email)
        .bind(hash)
        .bind(role.into().map(Role::name))
        .fetch_one(connection)
        .await
        .map_err(database::explain)
        .with_context(|| format!("creating the account {email}"))
}

/// Whether there is an account for this address.
pub async fn exists(connection: &mut PgConnection, email: &str) -> Result<bool> {
    sqlx::query_scalar("select devart_private.user_of($1) is not null")
        .bind(email)
        .fetch_one(connection)
        .await
        .with_context(|| format!("looking for the account {email}"))
}

/// The account of this address.
pub async fn account(connection: &mut PgConnection, email: &str) -> Result<Uuid> {
    let account: Option<Uuid> = sqlx::query_scalar("select devart_private.user_of($1)")
        .bind(email)
        .fetch_one(connection)
        .await
        .context("looking for the account")?;
    account.with_context(|| format!("there is no account {email}"))
}

/// The placeholder accounts that have a role but no password to sign in with.
pub async fn placeholders(connection: &mut PgConnection) -> Result<Vec<String>> {
    let mut emails = Vec::from([Role::Admin, Role::Supervisor, Role::Viewer].map(Role::account));
    emails.extend([OPERATOR, APPROVER].map(str::to_owned));
    sqlx::query_scalar(
        "select u.email::text from auth.users u join devart.user_roles r on r.user_id = u.id
         where u.email = any ($1) and coalesce(u.encrypted_password, '') = '' order by 1",
    )
    .bind(emails)
    .fetch_all(connection)
    .await
    .context("listing the accounts")
}

/// The id and email address of the oldest admin. A placeholder is the last resort.
pub async fn first_admin(connection: &mut PgConnection) -> Result<(Uuid, String)> {
    let placeholders = placeholders(connection).await?;
    sqlx::query_as(
        "select u.id, u.email::text from auth.users u join devart.user_roles r on r.user_id = u.id
         where r.role = 'admin' and u.email <> ''
           and u.id not in (select user_id from devart.suspended_users())
         order by u.email = any ($1), u.created_at, u.id limit 1",
    )
    .bind(placeholders)
    .fetch_optional(connection)
    .await
    .context("looking for an admin")?
    .context("there is no admin to act as. Run `devart user add EMAIL --role admin`")
}

#[derive(Serialize)]
struct Claims<'a> {
    sub: Uuid,
    email: &'a str,
    role: &'a str,
    aud: &'a str,
    iss: &'a str,
    iat: u64,
    exp: u64,
}

/// Signs a JWT for an account, as the embedded issuer would.
pub fn token(secret: &str, user: Uuid, email: &str, valid: Duration) -> Result<String> {
    let now = SystemTime::now()
        .duration_since(UNIX_EPOCH)
        .context("the clock is before 1970")?
        .as_secs();
    let claims = Claims {
        sub: user,
        email,
        role: "authenticated",
        aud: "authenticated",
        iss: "devart",
        iat: now,
        exp: now + valid.as_secs(),
    };
    jsonwebtoken::encode(
        &Header::default(),
        &claims,
        &EncodingKey::from_secret(secret.as_bytes()).context("the signing secret is empty")?,
    )
    .context("signing the token")
}

#[cfg(test)]
mod tests {
    use super::*;
    use jsonwebtoken::{DecodingKey, Validation};

    #[test]
    fn a_token_verifies_and_names_its_account() {
        let user = Uuid::from_u128(7);
        let token = token("secret", user, "a@b", Duration::from_secs(60)).expect("a token");
        let mut validation = Validation::default();
        validation.set_audience(&["authenticated"]);
        validation.set_issuer(&["devart"]);
        let decoded = jsonwebtoken::decode::<serde_json::Value>(
            &token,
            &DecodingKey::from_secret(b"secret").expect("a secret"),
            &validation,
        )
        .expect("valid");
        assert_eq!(decoded.claims["sub"], user.to_string());
        assert_eq!(decoded.claims["role"], "authenticated");
    }
}
