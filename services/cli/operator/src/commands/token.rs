//! `devart token`: a JWT for trying things out.

use std::time::Duration;

use anyhow::{Context, Result};
use devart_common::installation::Installation;
use devart_common::layout::Layout;
use devart_common::{env_dir, env_file};
use sqlx::{Connection, PgConnection};

use crate::people::{self, Role};
use crate::target::Target;

/// How long a token may be valid: a leap year.
pub const MOST_HOURS: i64 = 366 * 24;

/// Creates the role's placeholder account if necessary, and returns a token for it.
pub async fn make(layout: &Layout, role: Role, hours: u32) -> Result<String> {
    let installation = Installation::open(layout)?;
    let explicit = layout.explicit("DATABASE_URL");
    if explicit.is_some() && explicit.as_deref() != installation.database_url().ok() {
        warn!(
            "DATABASE_URL is ignored: the token is for the clone in {}",
            layout.repo.display()
        );
    }
    let secret = installation.get("SUPABASE_JWT_SECRET")?;
    sign(installation.connect().await?, secret, role, hours).await
}

/// As [`make`], but outside a clone, for the database of `DATABASE_URL`.
pub async fn make_deployed(role: Role, hours: u32) -> Result<String> {
    const SECRET: &str = "SUPABASE_JWT_SECRET";
    let target = Target::find()?;
    let file = env_dir::path().join("api.env");
    let advice = || format!("set {SECRET}, or DEVART_ENV_DIR to the folder of `devart init`");
    let secret = match std::env::var(SECRET).ok().filter(|it| !it.is_empty()) {
        Some(secret) => secret,
        None => {
            let mut values = env_file::read(&file).with_context(advice)?;
            values.remove(SECRET).with_context(advice)?
        }
    };
    let (mut connection, email) = (target.connect().await?, role.account());
    if !people::exists(&mut connection, &email).await? {
        warn!("Creating the account {email}. To revoke its tokens: devart user remove {email}");
    }
    sign(connection, &secret, role, hours).await
}

async fn sign(
    mut connection: PgConnection,
    secret: &str,
    role: Role,
    hours: u32,
) -> Result<String> {
    let email = role.account();
    let user = people::put(&mut connection, &email, None, role).await?;
    connection.close().await?;
    people::token(
        secret,
        user,
        &email,
        Duration::from_secs(u64::from(hours) * 3600),
    )
}
