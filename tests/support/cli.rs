//! The `devart` command on a test's database: alone, or in a clone that also has an API.

use std::path::PathBuf;
use std::process::Command;

use anyhow::Result;
use devart_common::random;

use super::api::Api;
use super::caller::JWT_SECRET;
use super::{Database, program};

/// What a command printed.
#[derive(Debug)]
pub struct Ran {
    pub is_success: bool,
    pub stdout: String,
    pub stderr: String,
}

impl Ran {
    /// Panics unless the command succeeded.
    #[track_caller]
    pub fn ok(self) -> Self {
        assert!(self.is_success, "{self:?}");
        self
    }

    /// Panics unless the command failed with this cause.
    #[track_caller]
    pub fn refused(self, cause: &str) -> Self {
        assert!(!self.is_success && self.stderr.contains(cause), "{self:?}");
        self
    }
}

/// The command, for a test that changes its environment.
pub fn command(database_url: &str, arguments: &[&str]) -> Result<Command> {
    let mut command = Command::new(program::path("devart")?);
    command
        .args(arguments)
        .env("DEVART_ROOT", "/tmp")
        .env_remove(devart_common::sourced::INSTALLATION)
        .env("DATABASE_URL", database_url);
    Ok(command)
}

/// The command without a database or an API, and with its config directory in this folder.
pub fn without_database(config: &Folder, arguments: &[&str]) -> Result<Command> {
    let mut command = command("", arguments)?;
    for name in [
        "DATABASE_URL",
        "DEVART_API_URL",
        "DEVART_TOKEN",
        "DEVART_SERVICE_KEY",
    ] {
        command.env_remove(name);
    }
    command.env("XDG_CONFIG_HOME", config.path(""));
    Ok(command)
}

/// Runs it to its end.
pub fn run(command: &mut Command) -> Result<Ran> {
    let output = command.output()?;
    Ok(Ran {
        is_success: output.status.success(),
        stdout: String::from_utf8(output.stdout)?,
        stderr: String::from_utf8(output.stderr)?,
    })
}

/// Runs `devart` on this database.
pub fn devart(database_url: &str, arguments: &[&str]) -> Result<Ran> {
    run(&mut command(database_url, arguments)?)
}

/// The command in a clone that has this database.
pub fn clone_command(db: &Database, arguments: &[&str]) -> Result<Command> {
    let mut command = command(&db.url(), arguments)?;
    command.envs(db.clone_variables()?);
    Ok(command)
}

/// Runs `devart` in a clone that has this database.
pub fn in_clone(db: &Database, arguments: &[&str]) -> Result<Ran> {
    run(&mut clone_command(db, arguments)?)
}

/// The content of a clone's `.devart/env`, as far as commands read it.
pub fn clone_record(database_url: &str, api: &Api) -> String {
    let url = &api.url;
    format!("DATABASE_URL='{database_url}'\nAPI_URL='{url}'\nSUPABASE_JWT_SECRET='{JWT_SECRET}'\n")
}

/// A clone's folder and its API, which runs no maintenance.
pub struct LocalClone {
    folder: Folder,
    api: Api,
}

impl LocalClone {
    pub fn start(db: &Database) -> Result<Self> {
        let variables = [("API_MAINTAIN_INTERVAL_MS", "0")];
        let api = Api::start_blocking(&db.authenticator_url(), &variables)?;
        let folder = Folder::new()?;
        folder.write(".devart/env", clone_record(&db.url(), &api))?;
        Ok(Self { folder, api })
    }

    pub fn variables(&self, db: &Database) -> [(&'static str, String); 3] {
        [
            ("DEVART_ROOT", self.folder.path("")),
            ("DATABASE_URL", db.url()),
            ("DEVART_API_URL", self.api.url.clone()),
        ]
    }
}

/// A temporary folder that is removed with this value.
pub struct Folder(PathBuf);

impl Folder {
    pub fn new() -> Result<Self> {
        let path = std::env::temp_dir().join(format!("devart-cli-{}", random::word(8)));
        std::fs::create_dir(&path)?;
        Ok(Self(path))
    }

    pub fn path(&self, name: &str) -> String {
        self.0.join(name).display().to_string()
    }

    /// Writes a file and its folders. Returns its path.
    pub fn write(&self, name: &str, bytes: impl AsRef<[u8]>) -> Result<String> {
        let path = self.0.join(name);
        std::fs::create_dir_all(path.parent().unwrap_or(&self.0))?;
        std::fs::write(&path, bytes)?;
        Ok(self.path(name))
    }
}

impl Drop for Folder {
    fn drop(&mut self) {
        let _ = std::fs::remove_dir_all(&self.0);
    }
}
