//! The real `devart-gateway` as a process of its own, and models for it.

use std::process::{Child, Command};

use anyhow::{Context, Result};
pub use devart_mocks::provider::MockProvider;
use devart_stack::ports;
use serde_json::Value;
use sqlx::{AssertSqlSafe, PgExecutor};
use uuid::Uuid;

use super::database::Database;
use super::http::Http;
use super::wait::eventually;
use super::{Caller, process_log, program};

/// The key of the provider `mock`.
pub const PROVIDER_KEY: &str = "the-key-of-the-mock-provider";

/// A running gateway; dropping it kills it.
pub struct Gateway {
    child: Child,
    port: u16,
    /// Without `/v1`.
    pub url: String,
    /// A client without a key.
    pub http: Http,
}

impl Gateway {
    /// One whose provider `mock` is at this URL.
    pub async fn start(db: &Database, provider_url: &str) -> Result<Self> {
        Self::start_with(db, provider_url, &[]).await
    }

    /// The same with further environment variables. It inherits none, so it has no real provider.
    pub async fn start_with(
        db: &Database,
        provider_url: &str,
        variables: &[(&str, &str)],
    ) -> Result<Self> {
        Self::start_at(&db.gateway_url(), provider_url, variables).await
    }

    /// The same on any database.
    pub async fn start_at(
        database_url: &str,
        provider_url: &str,
        variables: &[(&str, &str)],
    ) -> Result<Self> {
        let port = match variables.iter().find(|(name, _)| *name == "GATEWAY_BIND") {
            Some((_, bind)) => bind.parse::<std::net::SocketAddr>()?.port(),
            None => ports::any_free()?,
        };
        let url = format!("http://127.0.0.1:{port}");
        let child = Command::new(program::path("devart-gateway")?)
            .env_clear()
            .env("GATEWAY_BIND", format!("127.0.0.1:{port}"))
            .env("GATEWAY_DATABASE_URL", database_url)
            .env("GATEWAY_PROVIDER_MOCK_URL", provider_url)
            .env("GATEWAY_PROVIDER_MOCK_KEY", PROVIDER_KEY)
            .env("DATABASE_MAX_CONNECTIONS", "4")
            // Some tests queue 64 clients for these connections, on a machine that may stall.
            .env("DATABASE_ACQUIRE_TIMEOUT_MS", "60000")
            .env("RUST_LOG", "info,devart_gateway=debug")
            .envs(variables.iter().copied())
            .stdout(process_log::keep(port)?)
            .spawn()
            .context("starting devart-gateway")?;
        let http = Http::new(url.clone());
        let mut gateway = Self {
            child,
            port,
            url,
            http,
        };
        eventually("the gateway is ready", async || {
            let ended = gateway.child.try_wait().expect("it is our child");
            assert!(ended.is_none(), "devart-gateway ended: {ended:?}");
            let answer = gateway.http.get("/readyz").await.ok()?;
            (answer.status == 200).then_some(())
        })
        .await;
        Ok(gateway)
    }

    /// All that it has written to its log.
    pub fn log(&self) -> String {
        process_log::all(self.port)
    }

    /// The number of its process.
    pub fn process_id(&self) -> u32 {
        self.child.id()
    }

    /// Ends it with SIGKILL.
    pub fn kill(&mut self) {
        let _ = self.child.kill();
        let _ = self.child.wait();
    }
}

impl Drop for Gateway {
    fn drop(&mut self) {
        self.kill();
        process_log::forget(self.port);
    }
}

/// Adds a model from the arguments of `add_model`. Unless they say otherwise it is of the provider
/// `mock`, at $1 for a million input tokens and $4 for a million output tokens.
pub async fn add_model(executor: impl PgExecutor<'_>, name: &str, more: Value) -> Result<Uuid> {
    let id = sqlx::query_scalar(
        "select devart.add_model(
             $1, coalesce(a.provider, 'mock'), a.upstream, coalesce(a.input_price, 1),
             coalesce(a.output_price, 4), a.cached_input_price, a.cache_write_price,
             a.max_output_tokens, a.budget_usd, fallback => a.fallback)
         from jsonb_to_record($2) as a (
             provider text, upstream text, input_price numeric, output_price numeric,
             cached_input_price numeric, cache_write_price numeric, max_output_tokens int,
             budget_usd numeric, fallback text)",
    );
    Ok(id.bind(name).bind(more).fetch_one(executor).await?)
}

/// The secret of a new gateway key of this user. `arguments`: those of `create_gateway_key`, as SQL.
pub async fn create_key(db: &Database, user: Caller, arguments: &str) -> Result<String> {
    let create = format!("select devart.create_gateway_key({arguments}) ->> 'api_key'");
    let mut session = db.session_as(user).await?;
    Ok(sqlx::query_scalar(AssertSqlSafe(create))
        .fetch_one(&mut session)
        .await?)
}

/// The names that `/v1/models` lists.
pub async fn listed_models(client: &Http) -> Result<Vec<Value>> {
    let list = client.get("/v1/models").await?.expect(200);
    let models = list["data"].as_array().context("models")?;
    Ok(models.iter().map(|it| it["id"].clone()).collect())
}
