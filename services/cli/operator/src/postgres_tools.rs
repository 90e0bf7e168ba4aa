//! Running `pg_dump` and `pg_restore`.

use std::ffi::OsStr;
use std::path::PathBuf;
use std::process::{Command, Stdio};

use anyhow::{Context, Result, ensure};
use devart_core::libpq_url;
use sqlx::PgConnection;

/// A client program for one server.
pub struct Tool {
    name: &'static str,
    major: i32,
}

impl Tool {
    /// The program for the server of this connection.
    pub async fn for_server(name: &'static str, db: &mut PgConnection) -> Result<Self> {
        let sql = "select current_setting('server_version_num')::int / 10000";
        let major = sqlx::query_scalar(sql).fetch_one(db).await?;
        Ok(Self { name, major })
    }

    fn command(&self) -> Command {
        match devart_common::archive::find() {
            Some(archive) => archive.postgres(self.name),
            None => Command::new(self.path()),
        }
    }

    /// Finds the program: next to the `pg_config` that `DEVART_PG` names, else in Debian's folder
    /// for the server's version, else on the `PATH`.
    fn path(&self) -> PathBuf {
        let chosen = std::env::var_os("DEVART_PG")
            .map(PathBuf::from)
            .filter(|it| it.is_absolute());
        let chosen = chosen.map(|it| it.with_file_name(self.name));
        let debian = format!("/usr/lib/postgresql/{}/bin/{}", self.major, self.name);
        let mut candidates = chosen.into_iter().chain([debian.into()]);
        candidates
            .find(|it| it.is_file())
            .unwrap_or_else(|| self.name.into())
    }

    /// Runs it on a database and returns its output. The password goes through the environment,
    /// where `ps` does not show it.
    pub fn run(&self, url: &str, arguments: &[&OsStr]) -> Result<String> {
        let rewritten = libpq_url::rewrite(url)?;
        let (address, query) = rewritten.split_once('?').unwrap_or((&rewritten, ""));
        let parameters: Vec<&str> = query
            .split('&')
            .filter(|it| !it.starts_with("password="))
            .collect();
        let mut command = self.command();
        command.arg(format!("--dbname={address}?{}", parameters.join("&")));
        command.arg("--no-password").args(arguments);
        let password = libpq_url::login(url)?.password;
        if !password.is_empty() {
            command.env("PGPASSWORD", password);
        }
        self.output(&mut command)
    }

    /// Runs it without a database and returns its output.
    pub fn run_offline(&self, arguments: &[&OsStr]) -> Result<String> {
        self.output(self.command().args(arguments))
    }

    fn output(&self, command: &mut Command) -> Result<String> {
        let Self { name, major } = self;
        let output = command.stdin(Stdio::null()).output().with_context(|| {
            format!("{name} could not be started; install postgresql-client-{major}")
        })?;
        let said = String::from_utf8_lossy(&output.stderr);
        ensure!(output.status.success(), "{name} failed: {}", said.trim());
        if !said.trim().is_empty() {
            warn!("{}", said.trim());
        }
        Ok(String::from_utf8_lossy(&output.stdout).into_owned())
    }
}
