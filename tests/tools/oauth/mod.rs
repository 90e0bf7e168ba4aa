//! Tool servers with OAuth, against `fastmcp`.

mod consent;
mod owners;
mod providers;
mod tokens;

use reqwest::Url;

use super::*;
use crate::support::Caller;
use crate::support::api::Api;
use crate::support::notes_server::{NotesServer, OAUTH_KEY};

const CONNECTIONS: &str = "/api/tool-connections";
const AWAITS: &str = "waiting for an account to be connected";

/// The notes server as `customers`, `users` and `team`, an API, and an application.
struct Setup {
    world: World,
    notes: NotesServer,
    api: Api,
    app: Http,
}

impl Setup {
    async fn start() -> Result<Self> {
        Self::start_with(NotesServer::start(false).await?).await
    }

    async fn start_with(notes: NotesServer) -> Result<Self> {
        let world = World::start().await?;
        let api = Api::start(&world.db).await?;
        let app = api.account(&world.db.account("supervisor", &["tasks"]).await?);
        let mut setup = Self {
            world,
            notes,
            api,
            app,
        };
        let entry = |account: &str| setup.notes.entry(json!({"account": account}));
        let servers = json!({
            "customers": entry("customer"), "users": entry("user"), "team": entry("shared"),
        });
        setup.configure(servers, &[]).await?;
        Ok(setup)
    }

    /// Replaces the gateway.
    async fn configure(&mut self, servers: Value, variables: &[(&str, &str)]) -> Result<()> {
        let names = Vec::from_iter(servers.as_object().context("servers")?.keys().cloned());
        self.world
            .folder
            .write("mcp.json", json!({"mcpServers": servers}).to_string())?;
        self.world.gateway.kill();
        self.world.sql("delete from devart.gateways").await?;
        self.world.gateway = self.replica(variables).await?;
        let online = format!(
            "select count(*) = {} from devart.tool_servers s, devart.gateways g
             where s.id = any (g.tool_server_ids)",
            names.len()
        );
        self.world.until(&online).await;
        Ok(())
    }

    async fn replica(&self, more: &[(&str, &str)]) -> Result<Gateway> {
        let variables = [
            ("GATEWAY_OAUTH_KEY", OAUTH_KEY),
            ("API_PUBLIC_URL", &self.api.url),
        ];
        self.world.replica(&[&variables[..], more].concat()).await
    }

    /// A task that this client has created and the agent has claimed.
    async fn task(&self, creator: &Http, customer: Option<&str>) -> Result<(Claim, Http)> {
        let task = json!({"title": "t", "customer": customer});
        creator.post("/api/tasks", task).await?.expect(201);
        self.world.claim().await
    }

    async fn user(&self, role: &str) -> Result<(Caller, Http)> {
        let user = self.world.db.person(role).await?;
        Ok((user, self.api.client(user)))
    }

    /// The customer signs in at `customers` under their own name.
    async fn connect_customer(&self, customer: &str) -> Result<()> {
        let page = authorize(&self.app, "customers", Some(customer)).await?;
        let consent = browse(&page, customer).await?;
        confirm(&self.app, &consent, Some(customer))
            .await?
            .expect(200);
        Ok(())
    }

    async fn status(&self, claim: &Claim) -> Result<String> {
        Ok(queue::status(&self.world.db.owner, claim.task_id).await?)
    }

    async fn refreshes(&self) -> Result<usize> {
        let seen = self.notes.control(json!({})).await?;
        let requests = seen["requests"].as_array().context("requests")?.iter();
        Ok(requests
            .filter(|it| it["grant_type"][0] == "refresh_token")
            .count())
    }
}

fn request_for(server: &str, customer: Option<&str>) -> Value {
    let return_url = customer.map(|_| "http://shop.invalid/back?chat=1");
    json!({"server": server, "customer": customer, "return_url": return_url})
}

/// The URL of the consent page.
async fn authorize(client: &Http, server: &str, customer: Option<&str>) -> Result<String> {
    let path = format!("{CONNECTIONS}/authorize");
    let page = client
        .post(&path, request_for(server, customer))
        .await?
        .expect(200);
    Ok(page["url"].as_str().context("a URL")?.to_owned())
}

/// Signs in with this name as a browser would, or denies access without one. Returns the parameter
/// with which the browser arrives at the console or the application.
async fn browse(url: &str, name: &str) -> Result<String> {
    let client = devart_kit::http_client::local().build()?;
    let next = async |request: reqwest::RequestBuilder| {
        let response = request.send().await?;
        let (url, location) = (
            response.url().clone(),
            response.headers().get("location").cloned(),
        );
        let text = response.text().await?;
        anyhow::Ok(
            url.join(
                location
                    .with_context(|| format!("{url}: {text}"))?
                    .to_str()?,
            )?,
        )
    };
    let sign_in = next(client.get(url)).await?;
    let form = if name.is_empty() {
        "deny=1".to_owned()
    } else {
        format!("name={name}")
    };
    let signed_in = client.post(sign_in).body(form);
    let callback =
        next(signed_in.header("content-type", "application/x-www-form-urlencoded")).await?;
    let page: Url = next(client.get(callback)).await?;
    let consent = page.query_pairs().find(|(name, _)| name == "tool_consent");
    Ok(consent.context("tool_consent")?.1.into_owned())
}

async fn confirm(client: &Http, consent: &str, customer: Option<&str>) -> Result<Answer> {
    let body = json!({"tool_consent": consent, "customer": customer});
    client.post(&format!("{CONNECTIONS}/confirm"), body).await
}

async fn connect(client: &Http, server: &str, name: &str) -> Result<()> {
    let consent = browse(&authorize(client, server, None).await?, name).await?;
    confirm(client, &consent, None).await?.expect(200);
    Ok(())
}

async fn notes_of(client: &Http, server: &str) -> Result<String> {
    call(client, &format!("{server}/list_notes"), json!({})).await
}

/// The response to a listing, as text.
async fn listing(client: &Http, server: &str) -> Result<String> {
    Ok(rpc(client, server, "tools/list", json!({})).await?.text)
}

/// The owner and the status of each connection that the client sees.
async fn connections(client: &Http) -> Result<Value> {
    let page = client.get(CONNECTIONS).await?.expect(200);
    let items = page["items"].as_array().context("items")?.iter();
    Ok(items.map(|it| json!([it["owner"], it["status"]])).collect())
}

#[track_caller]
fn refused(answer: Answer, status: u16, cause: &str) {
    assert!(
        answer.status == status && answer.text.contains(cause),
        "{}",
        answer.said()
    );
}
