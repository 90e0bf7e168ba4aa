//! What all suites share: one API and one gateway on one database, for as long as this test process
//! lives.

use std::os::unix::process::CommandExt;
use std::process::{Child, Command, Stdio};

use anyhow::{Context, Result};
use devart_mocks::provider;
use devart_stack::ports;
use serde_json::json;
use sqlx::PgPool;
use tokio::sync::OnceCell;

use crate::support::api::Api;
use crate::support::database::Agent;
use crate::support::gateway::{Gateway, add_model};
use crate::support::http::Http;
use crate::support::wait::eventually;
use crate::support::{Database, program};

/// What the Python tests are given, so that none has a reason to be skipped.
pub struct Surroundings {
    db: Database,
    api: Api,
    admin: String,
    supervisor: String,
    /// For the template's own test, an agent that can do what its task requires.
    word_counter: Agent,
    gateway: Gateway,
    provider_url: String,
    /// The mock provider, as a process: a task would end with the runtime of the first test.
    _provider: Child,
    _guards: [Child; 3],
}

impl Surroundings {
    /// Those of this test process.
    pub async fn shared() -> Result<&'static Self> {
        static SHARED: OnceCell<Surroundings> = OnceCell::const_new();
        SHARED.get_or_try_init(Self::make).await
    }

    async fn make() -> Result<Self> {
        let db = Database::create().await?;
        // Each test spends all of a service's dollar, beside the agents of the others.
        db.set("max_held_percent", json!(100)).await?;
        // One admin registers an agent with a capability of its own for each test.
        db.set("max_lanes_per_caller", json!(1000)).await?;
        let token = async |role| {
            let person = db.person(role).await?;
            person.token().context("a person has a token")
        };
        let port = ports::any_free()?.to_string();
        let provider_url = format!("http://127.0.0.1:{port}");
        let provider = Command::new(program::path("devart")?)
            .args(["stand-in", provider::PART, "--port", &port])
            .stdout(Stdio::null())
            .spawn()?;
        let mock = Http::new(provider_url.clone());
        eventually("the mock provider answers", async || {
            mock.get("/served").await.ok()
        })
        .await;
        let gateway = Gateway::start(&db, &provider_url).await?;
        add_model(&db.owner, "mock", json!({})).await?;
        let variables = [("GATEWAY_URL", gateway.url.as_str())];
        let api = Api::start_with(&db.authenticator_url(), &variables).await?;
        Ok(Self {
            admin: token("admin").await?,
            supervisor: token("supervisor").await?,
            word_counter: db.agent(&["summarize"]).await?,
            _guards: [
                guard(api.process_id())?,
                guard(gateway.process_id())?,
                guard(provider.id())?,
            ],
            gateway,
            provider_url,
            _provider: provider,
            api,
            db,
        })
    }

    /// The variables that the Python tests read; `broker` is the address of a virtual host without
    /// a bridge, whose queues are the tests' own.
    pub fn variables<'a>(&'a self, broker: &'a str) -> [(&'static str, &'a str); 8] {
        [
            ("DEVART_API_URL", &self.api.url),
            ("DEVART_ADMIN_TOKEN", &self.admin),
            ("DEVART_TOKEN", &self.supervisor),
            ("DEVART_API_KEY", &self.word_counter.key),
            ("DEVART_TEST_RABBITMQ_URL", broker),
            ("DEVART_TEST_GATEWAY_URL", &self.gateway.url),
            ("DEVART_TEST_MOCK_PROVIDER_URL", &self.provider_url),
            ("NO_PROXY", "127.0.0.1"),
        ]
    }

    /// Connections of a suite's own: a pool works in the runtime that made it, and each test has its own.
    pub async fn connections(&self) -> sqlx::Result<PgPool> {
        PgPool::connect(&self.db.url()).await
    }
}

/// What is shared is never dropped: a shell that outlives this process, but only just, ends it.
fn guard(process_id: u32) -> Result<Child> {
    Command::new("sh")
        .args(["-c", r#"cat; kill -KILL "$0""#])
        .arg(process_id.to_string())
        .stdin(Stdio::piped())
        .stdout(Stdio::null())
        .stderr(Stdio::null())
        .process_group(0)
        .spawn()
        .context("starting a guard")
}
