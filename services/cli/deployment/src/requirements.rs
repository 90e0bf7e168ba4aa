//! devart's requirements for a Postgres server.

use anyhow::{Context, Result};
use sqlx::{PgConnection, Row};

/// Run in the database of a server that devart has made itself.
pub const OWN_DATABASE: &str = include_str!("own_database.sql");

/// The version of pg_devart that these programs need.
const VERSION: &str = env!("CARGO_PKG_VERSION");

/// How to create a database that meets the requirements.
pub const CREATE_DATABASE: &str =
    "create it with `createdb --encoding UTF8 --locale C.UTF-8 --template template0 NAME`";

/// Queries the server's version and settings. `pg_settings` omits settings that the user may not
/// read, so `is_preloaded` can be null.
const FACTS: &str = "
    select current_setting('server_version_num')::int / 10000 as major,
        pg_is_in_recovery() as is_standby,
        current_setting('server_encoding') as encoding,
        current_setting('wal_level') as wal_level,
        (select s.setting ~ 'pg_devart' from pg_settings s
         where s.name = 'shared_preload_libraries') as is_preloaded,
        array(select e.name::text from pg_available_extensions e) as extensions,
        (select e.default_version from pg_available_extensions e
         where e.name = 'pg_devart') as version";

/// A requirement that the server does not meet.
pub struct Problem {
    /// Whether devart cannot run at all.
    pub is_fatal: bool,
    /// A description of the problem.
    pub what: String,
    /// How the operator can fix it.
    pub fix: String,
}

/// Lists every unmet requirement, so that one round of fixes is enough.
pub async fn unmet(connection: &mut PgConnection) -> Result<Vec<Problem>> {
    let facts = sqlx::query(FACTS).fetch_one(&mut *connection).await;
    let facts = facts.context("checking the database server")?;
    let major: i32 = facts.try_get("major")?;
    let encoding: String = facts.try_get("encoding")?;
    let extensions: Vec<String> = facts.try_get("extensions")?;
    let version: Option<String> = facts.try_get("version")?;
    let mut problems = Vec::new();
    let mut add = |is_fatal: bool, what: &str, fix: &str| {
        problems.push(Problem {
            is_fatal,
            what: what.to_owned(),
            fix: fix.to_owned(),
        });
    };
    if !(15..=19).contains(&major) {
        let what = format!("the server runs PostgreSQL {major}");
        add(true, &what, "use PostgreSQL 15 to 19");
    }
    if facts.try_get::<bool, _>("is_standby")? {
        add(true, "the server is a standby", "connect to the primary");
    }
    if encoding != "UTF8" {
        let what = format!("the database's encoding is {encoding}");
        add(true, &what, CREATE_DATABASE);
    } else if !folds_case(connection).await? {
        let what = "the database's locale is C, so search misses words outside ASCII";
        add(false, what, CREATE_DATABASE);
    }
    for (name, package) in [
        ("pg_devart", "devart's extension package"),
        ("vector", "pgvector"),
        ("pg_trgm", "PostgreSQL's contrib modules"),
    ] {
        if !extensions.iter().any(|it| it == name) {
            let what = format!("the extension {name} is not installed on the server");
            let fix = format!("install {package} for PostgreSQL {major}");
            add(true, &what, &fix);
        }
    }
    if let Some(version) = version.filter(|it| it != VERSION) {
        let what = format!("the server has pg_devart {version}, and this is devart {VERSION}");
        add(true, &what, "install the same version of both");
    }
    if facts.try_get::<Option<bool>, _>("is_preloaded")? == Some(false) {
        let fix = "set shared_preload_libraries = 'pg_devart' and devart.database = 'NAME', and \
                   restart Postgres";
        add(
            false,
            "pg_devart is not preloaded, so writes are slower",
            fix,
        );
    }
    let wal_level: String = facts.try_get("wal_level")?;
    // Since PostgreSQL 19, creating a logical replication slot raises the effective level.
    let is_raised_on_demand = major >= 19 && wal_level == "replica";
    if wal_level != "logical" && !is_raised_on_demand {
        let what = "wal_level is not logical, so devart-realtime cannot run";
        add(false, what, "set wal_level = logical, and restart Postgres");
    }
    Ok(problems)
}

/// Whether a UTF-8 database can convert the case of non-ASCII letters.
async fn folds_case(connection: &mut PgConnection) -> Result<bool> {
    sqlx::query_scalar("select lower(chr(201)) = chr(233)")
        .fetch_one(connection)
        .await
        .context("checking the database's locale")
}
