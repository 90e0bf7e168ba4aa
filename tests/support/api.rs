//! The real API as a process of its own.

use std::io::{Read, Write};
use std::net::TcpStream;
use std::process::{Child, Command, ExitStatus};
use std::time::{Duration, Instant};

use crate::certificate::Certificate;
use anyhow::{Context, Result};
use devart_stack::ports;

use super::caller::{Caller, JWT_SECRET};
use super::database::{Account, Agent, Database};
use super::http::Http;
use super::wait::{eventually, within};
use super::{process_log, program};

/// The secret that the tests' webhooks are signed with.
pub const WEBHOOK_SECRET: &str = "a webhook secret of the tests";

/// A running API; dropping it kills it.
pub struct Api {
    command: Command,
    child: Child,
    port: u16,
    pub url: String,
    /// A client without a token.
    pub anonymous: Http,
}

impl Api {
    /// An API on the test's database.
    pub async fn start(database: &Database) -> Result<Self> {
        Self::start_with(&database.authenticator_url(), &[]).await
    }

    /// An API on any database, with further environment variables.
    pub async fn start_with(database_url: &str, variables: &[(&str, &str)]) -> Result<Self> {
        let mut api = Self::launch(database_url, variables, "http", Http::new)?;
        api.wait_until_ready().await?;
        Ok(api)
    }

    /// As [`Self::start_with`], for a caller that cannot await.
    pub fn start_blocking(database_url: &str, variables: &[(&str, &str)]) -> Result<Self> {
        let mut api = Self::launch(database_url, variables, "http", Http::new)?;
        let port = api.port;
        let is_ready = || -> std::io::Result<bool> {
            let (mut stream, mut response) =
                (TcpStream::connect(("127.0.0.1", port))?, String::new());
            stream.write_all(
                b"GET /readyz HTTP/1.1\r\nHost: localhost\r\nConnection: close\r\n\r\n",
            )?;
            stream.read_to_string(&mut response)?;
            Ok(response.starts_with("HTTP/1.1 200"))
        };
        let deadline = Instant::now() + Duration::from_secs(120);
        while !is_ready().unwrap_or_default() {
            let is_running = api.child.try_wait()?.is_none();
            anyhow::ensure!(
                is_running && Instant::now() < deadline,
                "the API is not ready: {}",
                api.log()
            );
            std::thread::sleep(Duration::from_millis(20));
        }
        Ok(api)
    }

    /// An API that shows a certificate.
    pub async fn start_with_tls(
        database_url: &str,
        certificate: &Certificate,
        variables: &[(&str, &str)],
    ) -> Result<Self> {
        let files = [&certificate.certificate, &certificate.key];
        let [file, key] = files.map(|path| path.display().to_string());
        let files = [("API_TLS_CERT", &*file), ("API_TLS_KEY", &*key)];
        let variables = [&files[..], variables].concat();
        let trusting = |url| Http::trusting(url, &certificate.authority);
        let mut api = Self::launch(database_url, &variables, "https", trusting)?;
        api.wait_until_ready().await?;
        Ok(api)
    }

    /// An API that need not be able to do its work: it answers whether it is alive.
    pub async fn start_unready(database_url: &str) -> Result<Self> {
        let api = Self::launch(database_url, &[], "http", Http::new)?;
        eventually("the API answers", async || {
            api.anonymous.get("/healthz").await.ok()
        })
        .await;
        Ok(api)
    }

    fn launch(
        database_url: &str,
        variables: &[(&str, &str)],
        scheme: &str,
        client: impl FnOnce(String) -> Http,
    ) -> Result<Self> {
        let port = ports::any_free()?;
        let bind = format!("127.0.0.1:{port}");
        let mut command = Command::new(program::path("devart-api")?);
        command
            .env_remove("SUPABASE_URL")
            .env("API_BIND", &bind)
            .env("API_DATABASE_URL", database_url)
            .env("SUPABASE_JWT_SECRET", JWT_SECRET)
            .env("GITHUB_WEBHOOK_SECRET", WEBHOOK_SECRET)
            // Only passed on to agents.
            .env("GATEWAY_URL", "http://gateway.invalid")
            .env("RUST_LOG", "warn")
            .envs(variables.iter().copied())
            .stdout(process_log::keep(port)?);
        let child = command.spawn().context("starting devart-api")?;
        let url = format!("{scheme}://{bind}");
        Ok(Self {
            command,
            child,
            port,
            anonymous: client(url.clone()),
            url,
        })
    }

    /// Waits until the API says that it can do its work.
    pub async fn wait_until_ready(&mut self) -> Result<()> {
        let (client, child) = (&self.anonymous, &mut self.child);
        eventually("the API is ready", async || {
            if let Some(status) = child.try_wait().expect("the API is our child") {
                return Some(Err(anyhow::anyhow!("devart-api ended with {status}")));
            }
            let answer = client.get("/readyz").await.ok()?;
            (answer.status == 200).then_some(Ok(()))
        })
        .await
    }

    /// A client for a person, or for an agent by its token.
    pub fn client(&self, caller: Caller) -> Http {
        match caller.token() {
            Some(token) => self.anonymous.with_token(&token),
            None => self.anonymous.clone(),
        }
    }

    /// A client for an agent with its key.
    pub fn agent(&self, agent: &Agent) -> Http {
        self.anonymous.with_key(&agent.key)
    }

    /// A client for a service account with its key.
    pub fn account(&self, account: &Account) -> Http {
        self.anonymous.with_service_key(&account.key)
    }

    /// The value of a metric without labels; zero before its first value.
    pub async fn metric(&self, name: &str) -> Result<f64> {
        let text = self.anonymous.get("/metrics").await?.text;
        let value = |line: &str| line.strip_prefix(name)?.trim().parse().ok();
        Ok(text.lines().find_map(value).unwrap_or(0.0))
    }

    /// All that it has written to its log.
    pub fn log(&self) -> String {
        process_log::all(self.port)
    }

    /// The number of its process.
    pub fn process_id(&self) -> u32 {
        self.child.id()
    }

    /// Ends it as a crash does.
    pub fn kill(&mut self) {
        let _ = self.child.kill();
        let _ = self.child.wait();
    }

    /// Starts one that was killed again, at its address.
    pub async fn resume(&mut self) -> Result<()> {
        // Somebody else may have the port for a moment.
        const ATTEMPTS: u32 = 10;
        for _ in 1..ATTEMPTS {
            self.child = self.command.spawn().context("starting devart-api")?;
            if self.wait_until_ready().await.is_ok() {
                return Ok(());
            }
        }
        anyhow::bail!("devart-api cannot be started again at {}", self.url)
    }

    /// Asks the API to stop, as a supervisor does.
    pub fn ask_to_stop(&self) {
        program::ask_to_stop(&self.child);
    }

    /// Waits for the end of an API that was asked to stop.
    pub async fn wait_for_end(&mut self) -> ExitStatus {
        let child = &mut self.child;
        within(Duration::from_secs(20), "the API ends", async || {
            child.try_wait().expect("the API is our child")
        })
        .await
    }
}

impl Drop for Api {
    fn drop(&mut self) {
        self.kill();
        process_log::forget(self.port);
    }
}
