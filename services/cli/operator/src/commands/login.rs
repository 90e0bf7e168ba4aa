//! `devart login` and `devart logout`.

mod browser;

use std::io::{BufRead, IsTerminal, Write, stderr, stdin};

use anyhow::{Context, Result, ensure};
use clap::Args;
use rustix::termios::{LocalModes, OptionalActions, tcgetattr, tcsetattr};
use url::{Host, Url};

use crate::api::Api;
use crate::names;
use crate::remote::{self, Refusal, Remote};
use crate::session::Session;
use crate::target::Target;

/// The arguments of `devart login`.
#[derive(Debug, Args)]
pub struct Login {
    /// The API's address, such as https://devart.example.org
    url: String,
    /// Print the code and the page to confirm it on, without opening a browser
    #[arg(long, conflicts_with_all = ["email", "with_password"])]
    no_browser: bool,
    /// Prompt for an email address and password instead of using a browser
    #[arg(long)]
    with_password: bool,
    /// Your email address; implies --with-password
    #[arg(long, value_parser = names::email)]
    email: Option<String>,
    /// Read the password from standard input instead of prompting for it
    #[arg(long, requires = "email")]
    password_stdin: bool,
}

/// Starts a session and stores it.
pub async fn login(it: &Login) -> Result<()> {
    let url = remote::address(&it.url)?;
    let settings = Api::new(&url, "")?.get("/auth/v1/settings").await;
    settings.with_context(|| format!("found no devart login at {url}"))?;
    if is_unencrypted(&url) {
        warn!("warning: {url} does not use HTTPS, so your credentials are sent unencrypted");
    }
    let session = begin(it, &url).await;
    let session = session.with_context(|| format!("could not log in to {url}"))?;
    session.store()?;
    let me = Remote::of_session(&session)?.get("/api/me").await?;
    let role = me["role"].as_str().unwrap_or("no role yet");
    say!("Logged in to {url} as {} ({role}).", session.email);
    warn_of_precedence(&url);
    Ok(())
}

async fn begin(it: &Login, url: &str) -> Result<Session> {
    let uses_password = it.with_password || it.email.is_some();
    if !uses_password && let Some(session) = browser::login(url, !it.no_browser).await? {
        return Ok(session);
    }
    ensure!(
        it.password_stdin || stdin().is_terminal(),
        "there is no terminal to prompt on. Pass --email and --password-stdin"
    );
    let email = match &it.email {
        Some(email) => email.clone(),
        None => prompt("Email: ")?,
    };
    let password = match it.password_stdin {
        true => prompt("")?,
        false => prompt_hidden("Password: ")?,
    };
    Session::begin(url, email.trim(), &password).await
}

/// Ends the session on the server and deletes it here.
pub async fn logout() -> Result<()> {
    if let Ok(Some(session)) = Session::load() {
        let remote = Remote::of_session(&session)?;
        match remote.post_empty("/auth/v1/logout?scope=local").await {
            Err(error) if !Refusal::is_final(&error) => {
                warn!("warning: could not end the session on the server: {error:#}");
            }
            _ => {}
        }
        Session::remove()?;
        say!("Logged out of {}.", session.url);
    } else {
        // The file may be damaged.
        Session::remove()?;
        say!("Not logged in.");
    }
    Ok(())
}

fn warn_of_precedence(url: &str) {
    if let Ok(database) = Target::find().and_then(|it| it.describe()) {
        warn!(
            "note: in this shell, commands use the database {database}, not the session. To use \
             the session, unset DATABASE_URL, and in a clone set DEVART_API_URL={url}"
        );
    }
}

fn is_unencrypted(url: &str) -> bool {
    Url::parse(url).is_ok_and(|url| {
        let is_local = match url.host() {
            Some(Host::Ipv4(address)) => address.is_loopback(),
            Some(Host::Ipv6(address)) => address.is_loopback(),
            host => host == Some(Host::Domain("localhost")),
        };
        url.scheme() == "http" && !is_local
    })
}

fn prompt(label: &str) -> Result<String> {
    let _ = write!(stderr(), "{label}");
    let mut line = String::new();
    let read = stdin().lock().read_line(&mut line);
    read.context("reading standard input")?;
    let line = line.trim_start_matches('\u{feff}');
    Ok(line.trim_end_matches(['\r', '\n']).to_owned())
}

/// Prompts with echo off. Ctrl-C restores the terminal too.
fn prompt_hidden(label: &'static str) -> Result<String> {
    let normal = tcgetattr(stdin())?;
    let mut hidden = normal.clone();
    hidden.local_modes.remove(LocalModes::ECHO);
    hidden.local_modes.insert(LocalModes::ECHONL);
    tcsetattr(stdin(), OptionalActions::Now, &hidden)?;
    let restore = move || tcsetattr(stdin(), OptionalActions::Now, &normal);
    let on_interrupt = restore.clone();
    tokio::spawn(async move {
        if tokio::signal::ctrl_c().await.is_ok() {
            let _ = on_interrupt();
            std::process::exit(130);
        }
    });
    let line = prompt(label);
    restore()?;
    line
}
