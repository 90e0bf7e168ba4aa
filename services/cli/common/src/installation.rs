//! The recorded settings of an installation, for commands that connect to its servers.

use std::collections::BTreeMap;
use std::path::Path;

use anyhow::{Context, Result, bail};
use sqlx::PgConnection;
use url::Url;

use crate::database;
use crate::env_file;
use crate::layout::Layout;
use crate::ownership;
use crate::sourced::INSTALLATION;

/// The content of `.devart/env`.
pub struct Installation {
    values: BTreeMap<String, String>,
}

impl Installation {
    /// Reads `.devart/env`. Addresses in the environment are ignored, because they may belong to
    /// another installation. Fails if the file was copied from another clone.
    pub fn open(layout: &Layout) -> Result<Self> {
        layout.refuse_state_of_another()?;
        let values = env_file::read(&layout.env_file())?;
        if values.is_empty() {
            bail!("nothing is set up here yet; run `devart up`");
        }
        if let Some(original) = copied_from(&values, layout) {
            bail!(
                "{} belongs to the clone in {}, and this clone is a copy; run `devart up` to \
                 create a new one",
                layout.env_file().display(),
                original.display()
            );
        }
        Ok(Self { values })
    }

    /// One recorded value.
    pub fn get(&self, name: &str) -> Result<&str> {
        self.values
            .get(name)
            .map(String::as_str)
            .with_context(|| format!(".devart/env has no {name}; run `devart up`"))
    }

    /// Whether a value is recorded.
    pub fn has(&self, name: &str) -> bool {
        self.values.contains_key(name)
    }

    /// The owner's connection string.
    pub fn database_url(&self) -> Result<&str> {
        self.get("DATABASE_URL")
    }

    /// The password of the broker's own user.
    pub fn broker_password(&self) -> Option<String> {
        broker_password(&self.values)
    }

    /// Connects as the owner.
    pub async fn connect(&self) -> Result<PgConnection> {
        database::connect(self.database_url()?)
            .await
            .context("could not connect to the database; is it running? Check with `devart status`")
    }
}

/// If `record` was copied from another clone, returns the path of that clone.
pub fn copied_from<'a>(record: &'a BTreeMap<String, String>, layout: &Layout) -> Option<&'a Path> {
    let clone = Path::new(record.get(INSTALLATION)?);
    (!ownership::is_ours(clone, &layout.repo)).then_some(clone)
}

/// The recorded password of the broker's user.
pub fn broker_password(recorded: &BTreeMap<String, String>) -> Option<String> {
    password_of(recorded.get("RABBITMQ_BRIDGE_URL")?)
}

/// The password in a URL.
pub fn password_of(url: &str) -> Option<String> {
    Url::parse(url).ok()?.password().map(str::to_owned)
}
