//! `devart whoami`: the installation and the account that commands use.

use anyhow::Result;
use serde_json::{Value, json};

use crate::remote::Remote;
use crate::table::{Column, Format};
use crate::target::Target;

const FIELDS: &[Column] = &[
    ("email", "email"),
    ("id", "id"),
    ("project", "project"),
    ("role", "role"),
    ("API", "api_url"),
    ("credential", "credential"),
    ("database", "database"),
];

/// Prints the account that commands act as in the API, and the database of those that can use it.
pub async fn run(format: Format) -> Result<()> {
    let remote = Remote::to_read().await?;
    let mut me = remote.get("/api/me").await?;
    me["api_url"] = json!(remote.api().await?.url);
    me["credential"] = json!(remote.origin());
    me["database"] = match Remote::instead_of_database(true)? {
        Some(_) => Value::Null,
        None => json!(Target::find()?.describe()?),
    };
    format.fields(&me, FIELDS);
    Ok(())
}
