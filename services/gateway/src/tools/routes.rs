//! `/mcp/SERVER`. No request depends on an earlier one, so any replica can serve it.

use std::collections::BTreeMap;
use std::sync::{Arc, OnceLock};

use axum::body::Body;
use axum::extract::{Path, Request, State};
use axum::http::{HeaderMap, StatusCode};
use axum::response::{IntoResponse, Response};
use axum::routing::any;
use axum::{Json, Router};
use devart_kit::db::Pool;
use rmcp::transport::streamable_http_server::session::never::NeverSessionManager;
use rmcp::transport::streamable_http_server::{StreamableHttpServerConfig, StreamableHttpService};
use serde::Deserialize;
use serde_json::{Value, json};
use tokio::task::JoinSet;

use super::call::Call;
use super::cancellations::Cancellations;
use super::config_file;
use super::handler::Handler;
use super::server::Server;
use super::store::Store;
use crate::body::{self, LARGEST_BODY};
use crate::config::Config;
use crate::credential::Credential;
use crate::error::GatewayError;
use crate::state::Gateway;
use crate::tags;

/// JSON-RPC's code for an error that the server defines.
const SERVER_ERROR: i32 = -32000;

const LONGEST_STEP_NAME: usize = 200;
const DEEPEST_STEP: usize = 100;

struct Proxy {
    gateway: Arc<Gateway>,
    store: Store,
    servers: BTreeMap<String, Arc<Server>>,
    cancellations: Cancellations,
    _maintenance: JoinSet<()>,
}

/// The parts of a message that are needed before it is handled.
#[derive(Default, Deserialize)]
#[serde(default)]
struct Envelope {
    id: Value,
    method: String,
    params: Params,
}

#[derive(Default, Deserialize)]
#[serde(default, rename_all = "camelCase")]
struct Params {
    request_id: Value,
}

/// Reads the servers' configuration, and lists their tools in the background. Also returns their
/// names.
pub fn router(
    gateway: Arc<Gateway>,
    pool: Pool,
    config: &Config,
) -> anyhow::Result<(Router, Vec<String>)> {
    let path = config.mcp_config.as_deref().filter(|it| !it.is_empty());
    let (store, mut servers) = (Store(pool), BTreeMap::new());
    for (name, entry) in path.map(config_file::read).transpose()?.unwrap_or_default() {
        servers.insert(
            name.clone(),
            Arc::new(Server::new(
                name,
                entry,
                store.clone(),
                gateway.tasks.clone(),
                config,
            )),
        );
    }
    let names = servers.keys().cloned().collect();
    let mut maintenance: JoinSet<()> = servers.values().cloned().map(Server::maintain).collect();
    let clients = servers.values().filter_map(|it| it.oauth.clone());
    for (index, oauth) in clients.filter(|it| it.account().is_some()).enumerate() {
        if index == 0 {
            maintenance.spawn(Arc::clone(&oauth).rotate_key());
        }
        maintenance.spawn(oauth.serve_authorizations(gateway.tasks.clone()));
    }
    let proxy = Proxy {
        _maintenance: maintenance,
        gateway,
        store,
        servers,
        cancellations: Cancellations::default(),
    };
    let paths = ["/mcp/{server}", "/mcp/{server}/", "/v1/mcp/{server}"].into_iter();
    let router = paths.fold(Router::new(), |router, path| router.route(path, any(serve)));
    Ok((router.with_state(Arc::new(proxy)), names))
}

async fn serve(
    State(proxy): State<Arc<Proxy>>,
    Path(name): Path<String>,
    request: Request,
) -> Response {
    let (head, body) = request.into_parts();
    let body = match body::read(body).await {
        Ok(body) => body,
        Err(error) => return refuse(&Value::Null, &error),
    };
    let envelope: Envelope = serde_json::from_slice(&body).unwrap_or_default();
    let response = proxy.handle(&name, &envelope, Request::from_parts(head, body.into()));
    response
        .await
        .unwrap_or_else(|error| refuse(&envelope.id, &error))
}

fn refuse(id: &Value, error: &GatewayError) -> Response {
    let body = json!({"jsonrpc": "2.0", "id": id, "error": {"code": SERVER_ERROR, "message": error.message}});
    (error.status, [("x-devart-error", error.code)], Json(body)).into_response()
}

impl Proxy {
    async fn handle(
        &self,
        name: &str,
        envelope: &Envelope,
        request: Request,
    ) -> Result<Response, GatewayError> {
        let caller = Arc::new(Credential::of(request.headers())?);
        let key = |id: &Value| (caller.secret, name.to_owned(), id.to_string());
        if envelope.method == "notifications/cancelled" {
            self.cancellations.cancel(&key(&envelope.params.request_id));
        }
        let server = match self.servers.get(name) {
            // A call is checked in the transaction that admits it.
            Some(server) if envelope.method == "tools/call" => server,
            _ => self.server_for(&caller, name).await?,
        };
        if matches!(&*envelope.method, "initialize" | "server/discover")
            && server.account_kind().is_none()
        {
            // Listing the tools also loads the server's instructions. A failure is reported later,
            // when the client lists the tools.
            let _ = server.tools().await;
        }
        let registration = self.cancellations.register(key(&envelope.id));
        let query = request.uri().query().unwrap_or_default();
        let call = Call {
            gateway: Arc::clone(&self.gateway),
            server: Arc::clone(server),
            tags: tags::of(request.headers())?,
            resumed: query.split('&').any(|it| it == "resumed=true"),
            within: enclosing_work(request.headers())?,
            abandoned: registration.token.clone(),
            caller,
        };
        speak_mcp(call, request).await
    }

    /// Authenticates the caller. A server that is limited to other projects is unknown to it.
    async fn server_for(
        &self,
        caller: &Credential,
        name: &str,
    ) -> Result<&Arc<Server>, GatewayError> {
        let names = Vec::from_iter(self.servers.keys().cloned());
        let usable = self.store.usable_servers(caller, names).await;
        let usable = usable.map_err(|error| GatewayError::database(&error))?;
        let usable = usable.ok_or_else(|| caller.rejected())?;
        let server = self
            .servers
            .get(name)
            .filter(|it| usable.contains(&it.name));
        server.ok_or_else(|| Self::unknown_server(name, &usable.join(", ")))
    }

    fn unknown_server(name: &str, names: &str) -> GatewayError {
        let advice = match names.is_empty() {
            true => "Set GATEWAY_MCP_CONFIG to a file that lists it".to_owned(),
            false => format!("GATEWAY_MCP_CONFIG lists: {names}"),
        };
        let message = format!("The gateway has no tool server named {name}. {advice}.");
        GatewayError::new(StatusCode::NOT_FOUND, "tool_server_not_found", message)
    }
}

/// Reads the keys of the enclosing steps, and the ids of the enclosing tool calls.
fn enclosing_work(headers: &HeaderMap) -> Result<Option<Vec<String>>, GatewayError> {
    let Some(header) = headers.get("x-devart-within") else {
        return Ok(None);
    };
    let is_name = |it: &String| it.chars().count() <= LONGEST_STEP_NAME && !it.contains('\0');
    match serde_json::from_slice::<Vec<String>>(header.as_bytes()) {
        Ok(names) if names.len() <= DEEPEST_STEP && names.iter().all(is_name) => Ok(Some(names)),
        _ => Err(GatewayError::invalid_request(format!(
            "The header x-devart-within must be a JSON array of at most {DEEPEST_STEP} names of steps."
        ))),
    }
}

async fn speak_mcp(call: Call, request: Request) -> Result<Response, GatewayError> {
    let refusal = Arc::new(OnceLock::new());
    let handler = Handler {
        call,
        refusal: Arc::clone(&refusal),
    };
    // Any Host is accepted, since every request needs a key that a browser does not add.
    let config = StreamableHttpServerConfig::default()
        .disable_allowed_hosts()
        .with_legacy_session_mode(false)
        .with_json_response(true)
        .with_max_request_body_bytes(LARGEST_BODY);
    let sessions = Arc::new(NeverSessionManager::default());
    let service = StreamableHttpService::new(move || Ok(handler.clone()), sessions, config);
    let response = service.handle(request).await;
    refusal
        .get()
        .cloned()
        .map_or(Ok(response.map(Body::new)), Err)
}
