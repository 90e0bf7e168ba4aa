//! The session that `devart login` stores in the user's config directory.

use std::fs::{self, DirBuilder, File, OpenOptions};
use std::io::{ErrorKind, Write};
use std::os::unix::fs::{DirBuilderExt, OpenOptionsExt};
use std::path::PathBuf;

use anyhow::{Context, Result, bail};
use serde::{Deserialize, Serialize};
use serde_json::{Value, json};
use time::OffsetDateTime;

use crate::api::{self, Api};
use crate::remote::Refusal;

/// An access token is replaced this many seconds before it expires.
const REFRESH_MARGIN: i64 = 60;

/// A user's session with one API.
#[derive(Serialize, Deserialize)]
pub struct Session {
    pub url: String,
    pub email: String,
    pub access_token: String,
    refresh_token: String,
    /// Unix time by this machine's clock, which may differ from the server's.
    expires_at: i64,
}

impl Session {
    /// Logs in with a password.
    pub async fn begin(url: &str, email: &str, password: &str) -> Result<Self> {
        let body = json!({"email": email, "password": password});
        Self::request(url, "password", &body).await
    }

    /// Logs in with a device code. None until the user has confirmed it.
    pub async fn of_device(url: &str, device_code: &str) -> Result<Option<Self>> {
        let is_pending = |it: &Refusal| it.problem["code"] == "authorization_pending";
        let body = json!({"device_code": device_code});
        match Self::request(url, "device_code", &body).await {
            Err(error) if error.downcast_ref::<Refusal>().is_some_and(is_pending) => Ok(None),
            other => other.map(Some),
        }
    }

    async fn request(url: &str, grant: &str, body: &Value) -> Result<Self> {
        let path = format!("/auth/v1/token?grant_type={grant}");
        let granted = Refusal::check(Api::new(url, "")?.ask(&path, body).await?)?;
        Ok(Self {
            url: url.to_owned(),
            email: api::text(&granted["user"], "email")?,
            access_token: api::text(&granted, "access_token")?,
            refresh_token: api::text(&granted, "refresh_token")?,
            expires_at: now() + granted["expires_in"].as_i64().unwrap_or_default(),
        })
    }

    /// The stored session, if there is one.
    pub fn load() -> Result<Option<Self>> {
        let Ok(path) = path() else { return Ok(None) };
        let bytes = match fs::read(&path) {
            Err(error) if error.kind() == ErrorKind::NotFound => return Ok(None),
            read => read.with_context(|| format!("reading {}", path.display()))?,
        };
        let session = serde_json::from_slice(&bytes).ok();
        let advice = || format!("{} is damaged. Run `devart login URL`", path.display());
        session.map(Some).with_context(advice)
    }

    /// Stores the session in place of any other.
    pub fn store(&self) -> Result<()> {
        let _lock = lock()?;
        self.write()
    }

    /// Deletes the stored session. Returns whether there was one.
    pub fn remove() -> Result<bool> {
        let (_lock, path) = (lock()?, path()?);
        match fs::remove_file(&path) {
            Ok(()) => Ok(true),
            Err(error) if error.kind() == ErrorKind::NotFound => Ok(false),
            Err(error) => Err(error).with_context(|| format!("deleting {}", path.display())),
        }
    }

    /// A valid access token for this API. Refreshes the stored session if necessary.
    pub async fn access_token(url: &str) -> Result<String> {
        let stored = Self::load_for(url)?;
        if stored.is_fresh() {
            return Ok(stored.access_token);
        }
        // Reusing a refresh token ends the session, so concurrent commands take turns.
        let _lock = lock()?;
        let stored = Self::load_for(url)?;
        if stored.is_fresh() {
            return Ok(stored.access_token);
        }
        let body = json!({"refresh_token": stored.refresh_token});
        let refreshed = match Self::request(url, "refresh_token", &body).await {
            Err(error) if Refusal::is_final(&error) => {
                bail!("the session has ended ({error}). Run `devart login {url}`")
            }
            other => other.with_context(|| format!("refreshing the session with {url}"))?,
        };
        refreshed.write()?;
        Ok(refreshed.access_token)
    }

    fn load_for(url: &str) -> Result<Self> {
        let stored = Self::load()?.filter(|it| it.url == url);
        stored.with_context(|| format!("not logged in. Run `devart login {url}`"))
    }

    fn is_fresh(&self) -> bool {
        self.expires_at - REFRESH_MARGIN > now()
    }

    /// Replaces the file atomically. The caller holds the lock.
    fn write(&self) -> Result<()> {
        let path = path()?;
        let draft = path.with_extension("new");
        let write = || -> std::io::Result<()> {
            let mut file = private_file().truncate(true).open(&draft)?;
            file.write_all(&serde_json::to_vec_pretty(self)?)?;
            file.sync_all()?;
            fs::rename(&draft, &path)
        };
        write().with_context(|| format!("writing {}", path.display()))
    }
}

fn now() -> i64 {
    OffsetDateTime::now_utc().unix_timestamp()
}

fn directory() -> Result<PathBuf> {
    let configured = std::env::var_os("XDG_CONFIG_HOME").map(PathBuf::from);
    let base = configured.filter(|it| it.is_absolute());
    let base = base.or_else(|| Some(std::env::home_dir()?.join(".config")));
    Ok(base.context("set HOME or XDG_CONFIG_HOME")?.join("devart"))
}

fn path() -> Result<PathBuf> {
    Ok(directory()?.join("session.json"))
}

fn private_file() -> OpenOptions {
    let mut options = OpenOptions::new();
    options.write(true).create(true).mode(0o600);
    options
}

/// Excludes other writers until the file is dropped.
fn lock() -> Result<File> {
    let directory = directory()?;
    let lock = || -> std::io::Result<File> {
        let mut builder = DirBuilder::new();
        builder.recursive(true).mode(0o700).create(&directory)?;
        let file = private_file().open(directory.join("session.lock"))?;
        file.lock()?;
        Ok(file)
    };
    lock().with_context(|| format!("writing to {}", directory.display()))
}
