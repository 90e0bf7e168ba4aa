//! Chooses the database that a command works on.

use std::path::PathBuf;

use anyhow::{Context, Result, bail, ensure};
use devart_common::installation::Installation;
use devart_common::layout::Layout;
use devart_common::{archive, database};
use sqlx::{Connection, PgConnection};

use crate::project;
use crate::session::Session;

const DATABASE_URL: &str = "DATABASE_URL";

/// A database, and how it was chosen.
pub struct Target {
    pub url: String,
    origin: Origin,
}

enum Origin {
    Option,
    Environment,
    Clone(PathBuf),
}

impl Target {
    /// `--database-url` if it was given, else as [`Target::find`].
    pub fn given_or_found(url: Option<String>) -> Result<Self> {
        let origin = Origin::Option;
        url.map_or_else(Self::find, |url| Ok(Self { url, origin }))
    }

    /// `DATABASE_URL` if the user set it, else the database of this clone. Where a clone is set up,
    /// a `DATABASE_URL` from a sourced `.devart/env` does not count: it may be stale.
    ///
    /// The embedded installation ignores `DATABASE_URL`, which in a user's repository belongs to their
    /// own application. It gives way to a login.
    pub fn find() -> Result<Self> {
        if let Some(layout) = Layout::find().ok().filter(|it| it.embedded().is_some()) {
            ensure!(
                Session::load()?.is_none(),
                "this command needs the database. To use the embedded installation, run `devart logout`"
            );
            let url = Installation::open(&layout)?.database_url()?.to_owned();
            let origin = Origin::Clone(layout.repo);
            return Ok(Self { url, origin });
        }
        let from_environment = |url| Self {
            url,
            origin: Origin::Environment,
        };
        let clone = Layout::find().and_then(|layout| Ok((Installation::open(&layout)?, layout)));
        let (installation, layout) = match (clone, std::env::var(DATABASE_URL)) {
            (Ok(clone), _) => clone,
            (Err(_), Ok(url)) if !url.is_empty() => return Ok(from_environment(url)),
            (Err(_), _) if crate::remote::is_configured() => bail!(
                "this command needs the database, and does not work through the API. Set \
                 DATABASE_URL, or run it in a clone where `devart up` has run"
            ),
            (Err(error), _) => {
                let advice = "Not connected. Run `devart login URL` or set DATABASE_URL";
                return Err(error.context(advice));
            }
        };
        let recorded = installation.database_url();
        Ok(match layout.explicit(DATABASE_URL) {
            Some(url) if recorded.as_ref().ok() != Some(&url.as_str()) => from_environment(url),
            _ => Self {
                url: recorded?.to_owned(),
                origin: Origin::Clone(layout.repo),
            },
        })
    }

    /// Whether this is the database that `devart up` runs in this clone.
    pub fn is_of_clone(&self) -> bool {
        matches!(self.origin, Origin::Clone(_))
    }

    /// The database and its server, without a password.
    pub fn describe(&self) -> Result<String> {
        let options = database::options(&self.url)?;
        let name = options.get_database().unwrap_or(options.get_username());
        let socket = options.get_socket().map(|it| it.display().to_string());
        let host = socket.unwrap_or_else(|| options.get_host().to_owned());
        let origin = match &self.origin {
            Origin::Option => "--database-url".to_owned(),
            Origin::Environment => DATABASE_URL.to_owned(),
            Origin::Clone(folder) if archive::find().is_some() => folder.display().to_string(),
            Origin::Clone(folder) => format!("the clone in {}", folder.display()),
        };
        Ok(format!(
            "{name} on {host}:{} (from {origin})",
            options.get_port()
        ))
    }

    /// Says on standard error which database a command is about to change.
    pub fn announce(&self) -> Result<()> {
        warn!("Database: {}{}", self.describe()?, project::suffix());
        Ok(())
    }

    /// Connects, and enters the selected project. It is a connection option, because behind a
    /// pooler `set` would apply to other clients.
    pub async fn connect_to_project(&self) -> Result<PgConnection> {
        let Some(name) = project::selected() else {
            return self.connect().await;
        };
        let options = database::options(&self.url)?.options([("devart.project", name)]);
        let what = format!("could not connect to the database {}", self.describe()?);
        let mut connection = PgConnection::connect_with(&options).await.context(what)?;
        let current: String = sqlx::query_scalar(
            "select name from devart.projects where id = devart.current_project()",
        )
        .fetch_one(&mut connection)
        .await
        .map_err(database::explain)?;
        if current != name {
            bail!(
                "a connection pooler dropped the project. Connect directly, or use `devart login`"
            );
        }
        Ok(connection)
    }

    /// Connects. An error names the database and how it was chosen.
    pub async fn connect(&self) -> Result<PgConnection> {
        let advice = match self.is_of_clone() {
            true => "; `devart status` shows whether it is running",
            false => "",
        };
        let what = format!(
            "could not connect to the database {}{advice}",
            self.describe()?
        );
        database::connect(&self.url).await.context(what)
    }
}
