//! Company networks: the real services behind a proxy and a private CA, all on loopback.

mod proxy;
mod services;
mod settings;
mod webhooks;

use std::net::SocketAddr;
use std::sync::{Arc, Mutex};

use anyhow::Result;
use axum::{Json, Router};
use reqwest::Url;
use serde_json::Value;
use tokio::net::TcpListener;
use tokio_util::task::AbortOnDropHandle;

use crate::support::tls::Tls;

const PROXY: &str = "DEVART_PROXY_URL";
const CA: &str = "SSL_CERT_FILE";

/// A server that responds to every request with the same JSON, by HTTP and HTTPS.
struct Site {
    url: String,
    tls: Tls,
    body: Arc<Mutex<Value>>,
    _task: AbortOnDropHandle<std::io::Result<()>>,
}

impl Site {
    async fn start() -> Result<Self> {
        let listener = TcpListener::bind("127.0.0.1:0").await?;
        let (address, body) = (listener.local_addr()?, Arc::new(Mutex::new(Value::Null)));
        let shared = Arc::clone(&body);
        let app: Router = Router::new().fallback(move |_: axum::body::Bytes| {
            let body: Value = shared.lock().expect("no panic").clone();
            std::future::ready(Json(body))
        });
        Ok(Self {
            url: format!("http://{address}"),
            tls: Tls::before(address)?,
            body,
            _task: AbortOnDropHandle::new(tokio::spawn(axum::serve(listener, app).into_future())),
        })
    }

    fn respond_with(&self, body: Value) {
        *self.body.lock().expect("no panic") = body;
    }
}

fn address(url: &str) -> SocketAddr {
    let port = Url::parse(url).expect("a URL").port().expect("a port");
    SocketAddr::from(([127, 0, 0, 1], port))
}

/// A loopback URL under a name, since loopback itself bypasses the proxy.
fn named(name: &str, url: &str) -> String {
    url.replace("127.0.0.1", &format!("{name}.corp.test"))
}
