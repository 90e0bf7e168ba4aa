//! What the tests of the gateway share.

pub use anyhow::{Context, Result, ensure};
pub use reqwest::Method;
pub use rust_decimal::Decimal;
pub use serde_json::{Value, json};
pub use uuid::Uuid;

pub use crate::support::gateway::{Gateway, MockProvider, PROVIDER_KEY, add_model};
pub use crate::support::http::{Answer, Http};
pub use crate::support::queue::{self, Claim};
pub use crate::support::wait::eventually;
pub use crate::support::{Agent, Database, program};

pub const CHAT: &str = "/v1/chat/completions";
pub const RESPONSES: &str = "/v1/responses";
pub const MESSAGES: &str = "/v1/messages";
pub const ROUTES: [&str; 3] = [CHAT, RESPONSES, MESSAGES];

/// A gateway with the model `smart`, and an agent.
pub struct World {
    pub gateway: Gateway,
    pub provider: MockProvider,
    pub agent: Agent,
    /// A client with the agent's key.
    pub client: Http,
    pub smart: Uuid,
    pub db: Database,
}

impl World {
    pub async fn start() -> Result<Self> {
        Self::start_with(&[]).await
    }

    pub async fn start_with(variables: &[(&str, &str)]) -> Result<Self> {
        let db = Database::create().await?;
        db.set("lease_seconds", json!(3600)).await?;
        let (provider, agent) = (MockProvider::start(0).await?, db.agent(&[]).await?);
        let gateway = Gateway::start_with(&db, &provider.url, variables).await?;
        Ok(Self {
            smart: add_model(&db.owner, "smart", json!({})).await?,
            client: gateway.http.with_token(&agent.key),
            gateway,
            provider,
            agent,
            db,
        })
    }

    /// With a strict provider, also under the names of real ones, and as `keyless` without its key.
    pub async fn strict() -> Result<Self> {
        let provider = MockProvider::start(0).await?;
        provider.be_strict();
        let names = ["MOCK", "OPENAI", "ANTHROPIC", "AZURE", "MISTRAL", "OLLAMA"];
        let names =
            names.map(|name| ["URL", "KEY"].map(|it| format!("GATEWAY_PROVIDER_{name}_{it}")));
        let mut variables = vec![("GATEWAY_PROVIDER_KEYLESS_URL", provider.url.as_str())];
        for [url, key] in &names {
            variables.extend([
                (url.as_str(), provider.url.as_str()),
                (key.as_str(), PROVIDER_KEY),
            ]);
        }
        let world = Self::start_with(&variables).await?;
        Ok(Self { provider, ..world })
    }

    pub async fn sql(&self, statement: &'static str) -> Result<()> {
        sqlx::query(statement).execute(&self.db.owner).await?;
        Ok(())
    }

    /// Adds or changes a model.
    pub async fn model(&self, name: &str, arguments: Value) -> Result<Uuid> {
        add_model(&self.db.owner, name, arguments).await
    }

    /// A new task that the agent has claimed, and a client with its token.
    pub async fn task(&self) -> Result<(Claim, Http)> {
        queue::create(&self.db.owner, json!({"title": "t"})).await?;
        self.claim().await
    }

    pub async fn claim(&self) -> Result<(Claim, Http)> {
        let claim = queue::claim(&self.db.owner, self.agent.id).await?;
        let claim = claim.context("a task to claim")?;
        let token: String = sqlx::query_scalar("select devart.gateway_token($1, $2)")
            .bind(claim.task_id)
            .bind(claim.lease_token)
            .fetch_one(&self.db.owner)
            .await?;
        Ok((claim, self.gateway.http.with_token(&token)))
    }

    /// The next attempt, after the lease of this one has expired.
    pub async fn after_crash(&self, claim: &Claim) -> Result<(Claim, Http)> {
        queue::expire_lease(&self.db.owner, claim.task_id).await?;
        self.db.maintain().await?;
        self.claim().await
    }

    /// All calls, oldest first, once none is running.
    pub async fn calls(&self) -> Vec<Value> {
        eventually("no call is running", async || {
            let all = "select to_jsonb(c) from devart.model_calls c order by c.created_at";
            let calls: Vec<Value> = sqlx::query_scalar(all)
                .fetch_all(&self.db.owner)
                .await
                .ok()?;
            calls
                .iter()
                .all(|it| it["outcome"] != "running")
                .then_some(calls)
        })
        .await
    }

    pub async fn last_call(&self) -> Value {
        self.calls().await.pop().expect("a call")
    }

    /// What the ledger has as spent. Nothing may be held.
    pub async fn spent(&self) -> Result<Decimal> {
        let (spent, held): (Decimal, Decimal) =
            sqlx::query_as("select sum(spent_usd), sum(held_usd) from devart.service_registry")
                .fetch_one(&self.db.owner)
                .await?;
        assert_eq!(held, Decimal::ZERO, "money is still held");
        Ok(spent)
    }

    /// What the provider has served, at the default prices.
    pub fn served_usd(&self) -> Decimal {
        let served = self.provider.served();
        Decimal::new((served.input_tokens + 4 * served.output_tokens) as i64, 6)
    }

    /// The body of the provider's latest request.
    pub fn sent(&self) -> Value {
        let latest = self.provider.latest().expect("a request");
        serde_json::from_slice(&latest.body).expect("JSON")
    }
}

/// A request to `smart` in the route's format.
pub fn request(route: &str, text: &str) -> Value {
    let messages = json!([{"role": "user", "content": text}]);
    match route {
        RESPONSES => json!({"model": "smart", "input": messages}),
        MESSAGES => json!({"model": "smart", "messages": messages, "max_tokens": 128_000}),
        _ => json!({"model": "smart", "messages": messages}),
    }
}

/// The request with further or other members.
pub fn with(mut request: Value, members: Value) -> Value {
    for (name, value) in members.as_object().expect("an object") {
        request[name] = value.clone();
    }
    request
}

pub fn streamed(route: &str, text: &str) -> Value {
    with(request(route, text), json!({"stream": true}))
}

pub async fn chat(client: &Http, text: &str) -> Result<Answer> {
    client.post(CHAT, request(CHAT, text)).await
}

/// A stream of which the first chunk has arrived.
pub async fn open_stream(client: &Http, route: &str, text: &str) -> Result<reqwest::Response> {
    let sent = client
        .request(Method::POST, route)
        .json(&streamed(route, text));
    let mut response = sent.send().await?.error_for_status()?;
    response.chunk().await?.context("a first chunk")?;
    Ok(response)
}

/// A stream of these events.
pub fn events(data: &[Value]) -> String {
    data.iter().map(|it| format!("data: {it}\n\n")).collect()
}

/// Runs `devart` with this client's token. Returns its output, with single spaces.
pub async fn devart(user: &Http, arguments: &str) -> Result<String> {
    let (_, token) = user.credential().context("a token")?;
    let output = tokio::process::Command::new(program::path("devart")?)
        .args(arguments.split(' '))
        .current_dir("/")
        .env_clear()
        .env("DEVART_API_URL", &user.base)
        .env("DEVART_TOKEN", token.trim_start_matches("Bearer "))
        .output()
        .await?;
    ensure!(
        output.status.success(),
        "{arguments}: {}",
        String::from_utf8_lossy(&output.stderr)
    );
    Ok(String::from_utf8(output.stdout)?
        .split_whitespace()
        .collect::<Vec<_>>()
        .join(" "))
}

/// What `devart doctor` prints about a database.
pub async fn doctor(db: &Database) -> Result<String> {
    let mut command = tokio::process::Command::new(program::path("devart")?);
    command
        .arg("doctor")
        .current_dir("/")
        .env_clear()
        .env("DATABASE_URL", db.url());
    Ok(String::from_utf8(command.output().await?.stdout)?)
}

/// The stored request and response of the latest call.
pub async fn stored(world: &World) -> Result<(Value, Value)> {
    let query = "select b.request, b.response from devart.model_call_bodies($1::uuid) b";
    let call = world.last_call().await;
    let query = sqlx::query_as(query).bind(call["id"].as_str());
    Ok(query.fetch_one(&world.db.owner).await?)
}
