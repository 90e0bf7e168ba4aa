//! A proxy between an agent and the API that keeps one answer to itself: what was asked for is done,
//! and the agent is in the middle of its work when it is killed.

use std::net::Ipv4Addr;
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};

use anyhow::{Context, Result};
use devart_kit::http_client;
use http_body_util::{BodyExt, Full};
use hyper::body::{Bytes, Incoming};
use hyper::header::{CONNECTION, CONTENT_LENGTH, HOST, TRANSFER_ENCODING};
use hyper::server::conn::http1;
use hyper::service::service_fn;
use hyper::{Request, Response};
use hyper_util::rt::TokioIo;
use reqwest::Client;
use tokio::net::TcpListener;
use tokio::task::JoinSet;

/// Passes everything on, as long as this value lives, but for one answer.
pub struct LossyProxy {
    /// Where it takes the place of the API.
    pub url: String,
    way: Arc<Way>,
    _server: JoinSet<()>,
}

struct Way {
    client: Client,
    api: String,
    /// With which the path ends whose answer is kept.
    end: &'static str,
    is_kept: AtomicBool,
}

impl LossyProxy {
    /// Takes the place of this API on a free port, and keeps the answer of the path with this end.
    pub async fn of(api: &str, end: &'static str) -> Result<Self> {
        let listener = TcpListener::bind((Ipv4Addr::LOCALHOST, 0)).await;
        let listener = listener.context("listening for the agent's calls")?;
        let address = listener.local_addr().context("looking up the port")?;
        let client = http_client::local().build();
        let way = Arc::new(Way {
            client: client.context("creating an HTTP client")?,
            api: api.to_owned(),
            end,
            is_kept: AtomicBool::new(false),
        });
        let mut server = JoinSet::new();
        server.spawn(accept(listener, Arc::clone(&way)));
        Ok(Self {
            url: format!("http://{address}"),
            way,
            _server: server,
        })
    }

    /// Whether somebody waits for it.
    pub fn is_waited_for(&self) -> bool {
        self.way.is_kept.load(Ordering::Relaxed)
    }
}

async fn accept(listener: TcpListener, way: Arc<Way>) {
    // They end with this future.
    let mut connections = JoinSet::new();
    while let Ok((stream, _)) = listener.accept().await {
        let way = Arc::clone(&way);
        connections.spawn(async move {
            let answer = service_fn(|request| way.pass(request));
            // Whoever was killed leaves in the middle of it.
            let _ = http1::Builder::new()
                .serve_connection(TokioIo::new(stream), answer)
                .await;
        });
    }
}

impl Way {
    /// An error closes the connection, as an API that is away does.
    async fn pass(&self, request: Request<Incoming>) -> Result<Response<Full<Bytes>>> {
        let (mut head, body) = request.into_parts();
        let body = body.collect().await.context("reading a call")?.to_bytes();
        for of_this_connection in [HOST, CONNECTION, CONTENT_LENGTH, TRANSFER_ENCODING] {
            head.headers.remove(of_this_connection);
        }
        let request = self
            .client
            .request(head.method, format!("{}{}", self.api, head.uri))
            .headers(head.headers)
            .body(body);
        let mut answer = request.send().await.context("forwarding a request")?;
        if answer.status().is_success() && head.uri.path().ends_with(self.end) {
            self.is_kept.store(true, Ordering::Relaxed);
            std::future::pending::<()>().await;
        }
        let (status, mut headers) = (answer.status(), std::mem::take(answer.headers_mut()));
        for of_this_connection in [CONNECTION, CONTENT_LENGTH, TRANSFER_ENCODING] {
            headers.remove(of_this_connection);
        }
        let body = answer.bytes().await.context("reading an answer")?;
        let mut passed = Response::new(Full::new(body));
        *passed.status_mut() = status;
        *passed.headers_mut() = headers;
        Ok(passed)
    }
}
