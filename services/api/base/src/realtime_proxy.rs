//! A proxy to `devart-realtime`, which sends row changes to browsers. It lets a page use the API's
//! origin for everything.

use std::net::IpAddr;
use std::sync::Arc;

use anyhow::{Context, ensure};
use axum::body::Body;
use axum::extract::Request;
use axum::http::{HeaderMap, HeaderName, HeaderValue, StatusCode, header};
use axum::response::Response;
use devart_kit::http_client;
use hyper::upgrade::{self, OnUpgrade};
use hyper_util::rt::TokioIo;
use reqwest::Client;
use tokio::io::{AsyncWriteExt, copy, split};
use tokio::sync::Semaphore;
use tokio_util::sync::CancellationToken;
use url::Url;

use crate::error::{ApiError, ApiResult};

/// The headers that are forwarded for the WebSocket handshake.
const PASSED_ON: [HeaderName; 8] = [
    header::HOST,
    header::ORIGIN,
    header::CONNECTION,
    header::UPGRADE,
    header::SEC_WEBSOCKET_KEY,
    header::SEC_WEBSOCKET_VERSION,
    header::SEC_WEBSOCKET_PROTOCOL,
    header::SEC_WEBSOCKET_EXTENSIONS,
];

/// A proxy to the `devart-realtime` server.
pub struct RealtimeProxy {
    client: Client,
    url: Url,
    /// One permit for each open WebSocket.
    slots: Arc<Semaphore>,
}

impl RealtimeProxy {
    /// Returns `None` if `url` is empty. `most` is the maximum number of open WebSockets.
    ///
    /// # Errors
    /// When `url` is not a valid `http://` URL.
    pub fn new(url: &str, most: usize) -> anyhow::Result<Option<Self>> {
        if url.trim().is_empty() {
            return Ok(None);
        }
        let url = Url::parse(url.trim()).context("REALTIME_URL is not a valid URL")?;
        ensure!(
            url.scheme() == "http",
            "REALTIME_URL must begin with http://"
        );
        let client = http_client::local().build();
        let client = client.context("cannot create the HTTP client")?;
        Ok(Some(Self {
            client,
            url,
            slots: Arc::new(Semaphore::new(most)),
        }))
    }

    /// Forwards a WebSocket handshake, and then relays the traffic until one side disconnects or
    /// this process shuts down.
    ///
    /// # Errors
    /// 503 when the server does not respond, or too many WebSockets are open.
    pub async fn pass(
        &self,
        mut request: Request,
        caller: IpAddr,
        shutdown: &CancellationToken,
    ) -> ApiResult<Response> {
        let slot = Arc::clone(&self.slots).try_acquire_owned();
        let slot = slot.map_err(|_| {
            ApiError::unavailable_because("too many realtime connections; try again")
        })?;
        let mut url = self.url.clone();
        url.set_path(request.uri().path());
        url.set_query(request.uri().query());
        let headers = passed_on(request.headers(), caller);
        let answer = self.client.get(url).headers(headers).send().await;
        let answer = answer.map_err(|error| {
            let error = error.without_url();
            tracing::debug!(%error, "devart-realtime does not answer: {error}");
            ApiError::unavailable_because("realtime is temporarily unavailable; try again")
        })?;
        let answer: axum::http::Response<reqwest::Body> = answer.into();
        let mut answer = answer.map(Body::new);
        if answer.status() == StatusCode::SWITCHING_PROTOCOLS {
            let (browser, server) = (upgrade::on(&mut request), upgrade::on(&mut answer));
            let shutdown = shutdown.clone();
            tokio::spawn(async move {
                join(browser, server, &shutdown).await;
                drop(slot);
            });
            // After the upgrade, the connection no longer carries HTTP.
            *answer.body_mut() = Body::empty();
        }
        Ok(answer)
    }
}

fn passed_on(asked: &HeaderMap, caller: IpAddr) -> HeaderMap {
    let mut headers = HeaderMap::new();
    for name in PASSED_ON {
        if let Some(value) = asked.get(&name) {
            headers.insert(name, value.clone());
        }
    }
    if let Ok(caller) = HeaderValue::from_str(&caller.to_string()) {
        headers.insert("x-forwarded-for", caller);
    }
    headers
}

/// Copies data in both directions. A failed upgrade or a disconnect is not logged, because the
/// browser reconnects.
async fn join(browser: OnUpgrade, server: OnUpgrade, shutdown: &CancellationToken) {
    let (Ok(browser), Ok(server)) = tokio::join!(browser, server) else {
        return;
    };
    let (mut from_browser, mut to_browser) = split(TokioIo::new(browser));
    let (mut from_server, mut to_server) = split(TokioIo::new(server));
    tokio::select! {
        _ = copy(&mut from_browser, &mut to_server) => {}
        _ = copy(&mut from_server, &mut to_browser) => {}
        () = shutdown.cancelled() => {}
    }
    let _ = to_server.shutdown().await;
    let _ = to_browser.shutdown().await;
}
