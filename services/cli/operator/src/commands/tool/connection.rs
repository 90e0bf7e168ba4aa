//! `devart tool connect`, `disconnect` and `connections`.

use std::time::{Duration, Instant};

use anyhow::{Context, Result, bail, ensure};
use clap::Args;
use serde_json::{Value, json};
use url::Url;

use super::items;
use crate::remote::Remote;
use crate::table::{Column, Format, plain};

const PATH: &str = "/api/tool-connections";
const COLUMNS: &[Column] = &[
    ("SERVER", "server"),
    ("ACCOUNT", "account"),
    ("OWNER", "owner"),
    ("STATUS", "status"),
    ("CONNECTED", "connected_at"),
    ("WAITING TASKS", "waiting_tasks"),
];
const POLL_INTERVAL: Duration = Duration::from_secs(1);
const TIMEOUT: Duration = Duration::from_secs(600);

/// The server to connect to.
#[derive(Debug, Args)]
pub struct Connect {
    /// The server's name
    name: String,
    /// Print the link without opening a browser
    #[arg(long)]
    no_browser: bool,
}

/// The connection to remove. The default is yours, or the project's.
#[derive(Debug, Args)]
pub struct Disconnect {
    /// The server's name
    name: String,
    /// This user's connection
    #[arg(long, value_name = "EMAIL", conflicts_with = "customer")]
    user: Option<String>,
    /// This customer's connection
    #[arg(long)]
    customer: Option<String>,
    /// Every connection to the server that you can see
    #[arg(long, conflicts_with_all = ["user", "customer"])]
    all: bool,
}

/// The arguments of `devart tool connections`.
#[derive(Debug, Args)]
pub struct List {
    /// Only those at this server
    name: Option<String>,
    /// Only those of this customer
    #[arg(long)]
    customer: Option<String>,
    #[command(flatten)]
    format: Format,
}

impl Connect {
    /// Connects an account. Consent goes through the console, because only the console knows which
    /// user is at the browser.
    pub async fn run(self) -> Result<()> {
        let (remote, name) = (Remote::to_change().await?, &self.name);
        let servers = items(&remote.get("/api/tools").await?, "servers");
        let server = servers.iter().find(|it| it["name"] == *name);
        let server = server.with_context(|| {
            format!("No tool server has the name {name}. See `devart tool list`.")
        })?;
        let me = remote.get("/api/me").await?;
        let mut query = vec![("server", name.clone())];
        match (server["account"].as_str(), server["last_error"].as_str()) {
            (Some("user"), _) => query.push(("user", plain(&me["id"]))),
            (Some("shared"), _) => {
                ensure!(
                    me["role"] == "admin",
                    "Only an admin can connect the project's account."
                );
            }
            (Some(_), _) => bail!("Customers connect to {name} in your application."),
            (None, Some(error)) => bail!("The server {name} is unavailable: {error}"),
            (None, None) => bail!("The server {name} needs no connection."),
        }
        let project = me["project"]
            .as_str()
            .filter(|it| *it != crate::project::DEFAULT);
        let project = project.map(|it| format!("/p/{it}")).unwrap_or_default();
        let page = format!("{}{project}/connect", remote.api().await?.url);
        let page = Url::parse_with_params(&page, query)?;
        let filter = json!({"server": name, "own": true});
        let connected_at = async || {
            let mut all = remote.list(PATH, &filter).await?;
            all.retain(|it| it["account"] == server["account"] && it["status"] == "connected");
            anyhow::Ok(all.pop().map(|mut it| it["connected_at"].take()))
        };
        let (before, started) = (connected_at().await?, Instant::now());
        warn!("Open {page} as {}", plain(&me["email"]));
        if !self.no_browser {
            crate::browser::open(&page);
        }
        while connected_at().await?.is_none_or(|it| Some(it) == before) {
            ensure!(
                started.elapsed() < TIMEOUT,
                "Nothing was connected within ten minutes."
            );
            tokio::time::sleep(POLL_INTERVAL).await;
        }
        say!("Connected to {name}.");
        Ok(())
    }
}

impl Disconnect {
    pub async fn run(self) -> Result<()> {
        let (remote, name) = (Remote::to_change().await?, &self.name);
        let own = !self.all && self.user.is_none() && self.customer.is_none();
        let filter = json!({"server": name, "customer": self.customer, "own": own});
        let mut found = remote.list(PATH, &filter).await?;
        if let Some(email) = &self.user {
            let is_theirs = |it: &Value| plain(&it["owner"]).eq_ignore_ascii_case(email);
            found.retain(|it| it["account"] == "user" && is_theirs(it));
        }
        ensure!(
            !found.is_empty(),
            "There is no such connection to {name}. See `devart tool connections`."
        );
        if !self.all {
            // After the server's `account` setting has changed, both a personal and a shared
            // connection can exist. Remove the personal one first.
            found.sort_by_key(|it| it["account"] == "shared");
            found.truncate(1);
        }
        for it in &found {
            remote
                .delete(&format!("{PATH}/{}", plain(&it["id"])))
                .await?;
        }
        let accounts = if found.len() == 1 {
            "account"
        } else {
            "accounts"
        };
        say!(
            "Disconnected {} {accounts} from {name}. Revoke devart's access there too.",
            found.len()
        );
        Ok(())
    }
}

impl List {
    pub async fn run(self) -> Result<()> {
        let filter = json!({"server": self.name, "customer": self.customer});
        let found = Remote::to_read().await?.list(PATH, &filter).await?;
        let advice = "No connections. Connect an account with `devart tool connect NAME`.";
        self.format.list(found, COLUMNS, advice);
        Ok(())
    }
}
