//! `devart login`: the stored session, and which installation a command uses.

use std::os::unix::fs::PermissionsExt;
use std::process::{Command, Stdio};

use anyhow::Result;
use devart_operator::people::{self, Role};
use serde_json::{Value, json};

use crate::support::Database;
use crate::support::api::Api;
use crate::support::cli::{Folder, Ran, run, without_database};

const EMAIL: &str = "ada@example.org";
const PASSWORD: &str = "correct horse battery";
const SESSION: &str = "devart/session.json";

/// A machine with a config directory and an account, but no database.
struct Laptop {
    home: Folder,
    url: String,
}

impl Laptop {
    async fn new(db: &Database, api: &Api, role: Role) -> Result<Self> {
        people::put(&mut db.session().await?, EMAIL, Some(PASSWORD), role).await?;
        Ok(Self {
            home: Folder::new()?,
            url: api.client(db.person("viewer").await?).base,
        })
    }

    fn command(&self, arguments: &[&str]) -> Result<Command> {
        without_database(&self.home, arguments)
    }

    fn devart(&self, arguments: &[&str]) -> Result<Ran> {
        run(&mut self.command(arguments)?)
    }

    fn login(&self, password: &str) -> Result<Ran> {
        let input = self.home.write("password", format!("{password}\r\n"))?;
        let mut login =
            self.command(&["login", &self.url, "--email", EMAIL, "--password-stdin"])?;
        run(login.stdin(std::fs::File::open(input)?))
    }

    fn session(&self) -> Result<Value> {
        Ok(serde_json::from_slice(&std::fs::read(
            self.home.path(SESSION),
        )?)?)
    }
}

#[tokio::test]
async fn a_session_is_private_refreshes_once_for_concurrent_commands_and_ends() -> Result<()> {
    let db = Database::create().await?;
    let api = Api::start(&db).await?;
    let laptop = Laptop::new(&db, &api, Role::Viewer).await?;
    laptop.devart(&["inbox"])?.refused("devart login URL");
    laptop
        .login("a wrong password")?
        .refused("could not log in");
    assert!(laptop.login(PASSWORD)?.ok().stdout.contains("(viewer)"));
    let file = std::fs::metadata(laptop.home.path(SESSION))?;
    assert_eq!(file.permissions().mode() & 0o777, 0o600);
    laptop
        .devart(&["stop", "a test"])?
        .refused("permission denied");
    laptop.devart(&["migrate"])?.refused("needs the database");

    let mut expired = laptop.session()?;
    expired["expires_at"] = json!(0);
    expired["access_token"] = json!("expired");
    laptop.home.write(SESSION, expired.to_string())?;
    let mut list = laptop.command(&["task", "list"])?;
    list.stdout(Stdio::null());
    for mut child in [list.spawn()?, list.spawn()?, list.spawn()?] {
        assert!(child.wait()?.success());
    }
    let refreshed = laptop.session()?;
    assert_ne!(refreshed["refresh_token"], expired["refresh_token"]);

    laptop.devart(&["logout"])?.ok();
    assert!(laptop.session().is_err());
    laptop.home.write(SESSION, refreshed.to_string())?;
    laptop.devart(&["inbox"])?.refused("the session has ended");
    Ok(())
}

#[tokio::test]
async fn an_explicit_address_wins_over_the_session_and_a_change_says_where() -> Result<()> {
    let (db, other) = (Database::create().await?, Database::create().await?);
    let api = Api::start(&db).await?;
    let laptop = Laptop::new(&db, &api, Role::Admin).await?;
    laptop.login(PASSWORD)?.ok();
    let stop = || laptop.command(&["stop", "a test"]);

    let elsewhere = format!("{}/elsewhere", laptop.url);
    run(stop()?.env("DEVART_API_URL", elsewhere))?.refused("no credential for it");
    run(stop()?.env("DEVART_TOKEN", "a"))?.refused("DEVART_API_URL is not");
    let viewer = db.account("viewer", &[]).await?;
    let mut with_key = stop()?;
    with_key.env("DEVART_API_URL", &laptop.url);
    run(with_key.env("DEVART_SERVICE_KEY", &viewer.key))?.refused("permission denied");
    let said = run(stop()?.env("DATABASE_URL", other.url()))?.ok().stderr;
    assert!(said.contains(other.name()), "{said}");
    let mut list = laptop.command(&["task", "list"])?;
    run(list.env("DATABASE_URL", other.url()))?.refused("this command uses the API");
    assert_eq!(
        laptop.devart(&["resume"])?.ok().stdout,
        "Nothing to resume.\n"
    );

    let said = run(&mut stop()?)?.ok().stderr;
    assert_eq!(
        said,
        format!("API: {} (logged in as {EMAIL})\n", laptop.url)
    );
    assert_eq!(laptop.devart(&["resume"])?.ok().stdout, "Resumed.\n");
    Ok(())
}
