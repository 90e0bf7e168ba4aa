//! A real tool server with OAuth: `tests/tools/oauth/server.py`.

use anyhow::Result;
use devart_stack::ports;
use serde_json::{Value, json};
use tokio::process::{Child, Command};

use super::http::Http;
use super::wait::eventually;

/// A value for `GATEWAY_OAUTH_KEY`.
pub const OAUTH_KEY: &str = "5f1c9a7e3b8d4026c7e1a9f35d8b2c40";

/// Dropping it kills it.
pub struct NotesServer {
    _child: Child,
    http: Http,
}

impl NotesServer {
    /// With `has_other_origin`, its authorization server has a port of its own.
    pub async fn start(has_other_origin: bool) -> Result<Self> {
        let (folder, port) = (env!("CARGO_MANIFEST_DIR"), ports::any_free()?);
        let other = if has_other_origin {
            ports::any_free()?
        } else {
            port
        };
        let mut child = Command::new(format!("{folder}/../.devart/venv/bin/python"))
            .arg(format!("{folder}/tools/oauth/server.py"))
            .args([port.to_string(), other.to_string()])
            .env("FASTMCP_CHECK_FOR_UPDATES", "off")
            .env("FASTMCP_LOG_LEVEL", "ERROR")
            .kill_on_drop(true)
            .spawn()?;
        let http = Http::new(format!("http://127.0.0.1:{port}"));
        eventually("the notes server responds", async || {
            assert!(
                child.try_wait().is_ok_and(|it| it.is_none()),
                "the notes server ended"
            );
            http.post("/control", json!({})).await.ok()
        })
        .await;
        Ok(Self {
            _child: child,
            http,
        })
    }

    /// Its entry in `mcp.json`.
    pub fn entry(&self, oauth: Value) -> Value {
        json!({"url": format!("{}/mcp", self.http.base), "oauth": oauth})
    }

    /// Sets switches. Returns the requests for tokens, the tokens and the number of clients.
    pub async fn control(&self, changes: Value) -> Result<Value> {
        Ok(self.http.post("/control", changes).await?.expect(200))
    }
}
