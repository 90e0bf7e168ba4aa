//! Erasure and a project's retention: a marker is written everywhere, and then found nowhere.

mod batches;
mod calls;
mod leftovers;
mod neighbors;
mod retention;
mod subjects;

use anyhow::{Context, Result};
use reqwest::Method;
use serde_json::{Value, json};
use sqlx::AssertSqlSafe;

use crate::support::api::Api;
use crate::support::cli::{self, Folder, Ran};
use crate::support::gateway::{Gateway, MockProvider, add_model, create_key};
use crate::support::http::{Answer, Http, send};
use crate::support::wait::eventually;
use crate::support::{Caller, Database, run_sql};

struct World {
    admin: Http,
    /// The gateway, with an application's key.
    app: Http,
    api: Api,
    gateway: Gateway,
    _provider: MockProvider,
    db: Database,
}

impl World {
    async fn start() -> Result<Self> {
        let db = Database::create().await?;
        let provider = MockProvider::start(0).await?;
        let gateway = Gateway::start(&db, &provider.url).await?;
        add_model(&db.owner, "smart", json!({})).await?;
        db.agent(&[]).await?;
        let setup = concat!(env!("CARGO_MANIFEST_DIR"), "/erasure/world.sql");
        run_sql(&mut db.session().await?, std::fs::read_to_string(setup)?).await?;
        let settings = [("API_MAINTAIN_INTERVAL_MS", "200")];
        let api = Api::start_with(&db.authenticator_url(), &settings).await?;
        let admin = db.person("admin").await?;
        Ok(Self {
            app: gateway
                .http
                .with_token(&create_key(&db, admin, "'app', true").await?),
            admin: api.client(admin),
            api,
            gateway,
            _provider: provider,
            db,
        })
    }

    async fn value(&self, query: &str) -> Result<Value> {
        let query = AssertSqlSafe(format!("select coalesce(to_jsonb(({query})), 'null')"));
        Ok(sqlx::query_scalar(query).fetch_one(&self.db.owner).await?)
    }

    async fn text(&self, query: &str) -> Result<String> {
        Ok(self
            .value(query)
            .await?
            .as_str()
            .context("text")?
            .to_owned())
    }

    async fn sql(&self, sql: &str) -> Result<()> {
        Ok(run_sql(&mut self.db.session().await?, sql.to_owned()).await?)
    }

    async fn until(&self, condition: &str) {
        eventually(condition, async || {
            (self.value(condition).await.ok()? == true).then_some(())
        })
        .await;
    }

    /// The number of rows with the marker, by table; null if there are none.
    async fn find(&self, marker: &str) -> Result<Value> {
        self.value(&format!("probe.find('{marker}')")).await
    }

    /// A task of `user` with the marker in everything that it can have. Returns its id.
    async fn marked_task(&self, user: Caller, customer: &str, marker: &str) -> Result<String> {
        let user = self.api.client(user);
        let upload = user.request(Method::POST, &format!("/api/files?name={marker}.txt"));
        let file = send(upload.body(marker.repeat(2000))).await?.expect(201);
        let task = json!({
            "title": marker, "description": marker.repeat(500), "payload": {marker: marker},
            "customer": customer, "conversation": marker, "files": [file["id"]],
        });
        let create = user
            .request(Method::POST, "/api/tasks")
            .header("idempotency-key", marker);
        let task = send(create.json(&task)).await?.expect(201);
        let id = task["id"].as_str().context("an id")?;
        let token = self.text(&format!("probe.start('{id}')")).await?;
        let client = self.gateway.http.with_token(&token);
        let tags = format!("team=support, ticket={marker}");
        for text in [marker.to_owned(), format!("mock:say={marker}")] {
            chat(&client, &[("x-devart-tags", &tags)], &[&text])
                .await?
                .expect(200);
        }
        let refused = json!({"model": marker, "messages": [{"role": "user", "content": marker}]});
        let refused = client.post("/v1/chat/completions", refused).await?;
        refused.expect(404);
        self.settled().await;
        self.sql(&format!("select probe.work('{id}', '{marker}')"))
            .await?;
        self.sql(&format!("select devart.pause('task', '{id}', '{marker}')"))
            .await?;
        Ok(id.to_owned())
    }

    async fn settled(&self) {
        self.until("not exists (select from devart.model_calls where outcome = 'running')")
            .await;
    }

    async fn devart(&self, arguments: &str) -> Result<Ran> {
        let (_, token) = self.admin.credential().context("a token")?;
        let config = Folder::new()?;
        let mut command =
            cli::without_database(&config, &arguments.split(' ').collect::<Vec<_>>())?;
        command
            .stdin(std::process::Stdio::null())
            .env("DEVART_API_URL", &self.admin.base)
            .env("DEVART_TOKEN", token.trim_start_matches("Bearer "));
        tokio::task::spawn_blocking(move || cli::run(&mut command)).await?
    }

    async fn erase(&self, subject: Value) -> Result<()> {
        self.admin.post("/api/erasures", subject).await?.expect(202);
        self.erased().await
    }

    async fn erased(&self) -> Result<()> {
        self.until(
            "not exists (select from devart_private.erasures
             where finished_at is null and coalesce(waiting_for, '') not like '%failed%')",
        )
        .await;
        let failure = self.value("select min(waiting_for) from devart_private.erasures");
        assert_eq!(failure.await?, Value::Null);
        Ok(())
    }
}

/// A call whose messages follow a system prompt that all calls share.
async fn chat(client: &Http, headers: &[(&str, &str)], texts: &[&str]) -> Result<Answer> {
    let mut messages = vec![json!({"role": "system", "content": "Be brief."})];
    messages.extend(
        texts
            .iter()
            .map(|it| json!({"role": "user", "content": it})),
    );
    let mut request = client.request(Method::POST, "/v1/chat/completions");
    for (name, value) in headers {
        request = request.header(*name, *value);
    }
    send(request.json(&json!({"model": "smart", "messages": messages, "max_tokens": 100}))).await
}
