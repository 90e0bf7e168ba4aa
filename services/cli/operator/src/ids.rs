//! Ids on the command line: a full id, the 8 characters that the console displays, or the name of
//! an agent or a service.

use std::fmt;
use std::str::FromStr;

use anyhow::{Context, Result, bail, ensure};
use sqlx::PgConnection;
use uuid::Uuid;

/// An id as the user gave it.
#[derive(Debug, Clone)]
pub struct GivenId(String);

impl FromStr for GivenId {
    type Err = String;

    fn from_str(text: &str) -> Result<Self, String> {
        let given = Self(text.trim().to_owned());
        match given.is_short() || Uuid::parse_str(&given.0).is_ok() {
            true => Ok(given),
            false => Err("it must be an id, or the last 8 characters of one".to_owned()),
        }
    }
}

impl From<Uuid> for GivenId {
    fn from(id: Uuid) -> Self {
        Self(id.to_string())
    }
}

impl fmt::Display for GivenId {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        formatter.write_str(&self.0)
    }
}

impl GivenId {
    /// A clap parser that accepts an id or a name.
    pub fn or_name(text: &str) -> Result<Self, String> {
        crate::names::name(text).map(Self)
    }

    /// The id, if it was given in full.
    pub fn full(&self) -> Option<Uuid> {
        Uuid::parse_str(&self.0).ok()
    }

    pub(crate) fn is_short(&self) -> bool {
        self.0.len() == 8 && self.0.bytes().all(|it| it.is_ascii_hexdigit())
    }

    /// Resolves a full or short id in the database. `kinds` are the kinds of objects to search, as
    /// `devart.find_by_short_id` names them.
    pub async fn resolve(&self, db: &mut PgConnection, kinds: &[&str]) -> Result<Uuid> {
        if let Some(id) = self.full() {
            // The database's owner can reach every project by id.
            if let Some(project) = crate::project::selected() {
                let sql =
                    "select $1 in (select id from devart.find_by_short_id(right($1::text, 8)))";
                let query = sqlx::query_scalar(sql).bind(id).fetch_one(db);
                let is_there: bool = query.await.context("looking up the id")?;
                ensure!(
                    is_there,
                    "no {} in the project {project} matches {id}",
                    kinds.join(" or ")
                );
            }
            return Ok(id);
        }
        let sql = "select id from devart.find_by_short_id($1) where kind = any ($2)";
        let query = sqlx::query_scalar(sql).bind(&self.0).bind(kinds);
        let ids: Vec<Uuid> = query.fetch_all(db).await.context("looking up the id")?;
        self.only(&ids, &kinds.join(" or "))
    }

    /// The one id that matched.
    pub fn only(&self, ids: &[Uuid], kind: &str) -> Result<Uuid> {
        match ids {
            [id] => Ok(*id),
            [] => bail!("no {kind} matches {self}"),
            _ => {
                let ids: Vec<String> = ids.iter().map(Uuid::to_string).collect();
                bail!(
                    "{self} matches more than one {kind}; give the full id: {}",
                    ids.join(", ")
                )
            }
        }
    }
}
