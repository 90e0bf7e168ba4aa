//! What the stand-ins have in common: how they take connections and requests, and how much of what
//! came they remember.

use std::io;
use std::net::{Ipv4Addr, SocketAddr};
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};

use anyhow::{Context, Result};
use http_body_util::{BodyExt, Full, Limited};
use hyper::body::{Bytes, Incoming};
use hyper::server::conn::http1;
use hyper::service::service_fn;
use hyper::{Request, Response};
use hyper_util::rt::TokioIo;
use tokio::net::{TcpListener, TcpStream};
use tokio::task::{JoinHandle, JoinSet};

/// What is remembered of a kind; older things are forgotten.
const MOST_KEPT: usize = 10_000;

/// A server at work; it ends when this is dropped, and its connections with it.
pub(super) struct Server {
    /// Where it listens.
    pub(super) address: SocketAddr,
    accepting: JoinHandle<()>,
}

/// An error makes hyper close the connection.
pub(super) type Answer = io::Result<Response<Full<Bytes>>>;

/// Who answers requests.
pub(super) trait AnswersHttp: Send + Sync + 'static {
    fn answer(&self, request: Request<Incoming>) -> impl Future<Output = Answer> + Send;
}

impl Server {
    /// Has requests to this port answered; 0: to a free one.
    pub(super) async fn http(port: u16, book: Arc<impl AnswersHttp>) -> Result<Self> {
        Self::open(port, move |stream| answer_all(stream, Arc::clone(&book))).await
    }

    /// Does this with each connection to the port; 0: to a free one.
    pub(super) async fn open<C>(
        port: u16,
        converse: impl Fn(TcpStream) -> C + Send + 'static,
    ) -> Result<Self>
    where
        C: Future<Output = ()> + Send + 'static,
    {
        let listener = TcpListener::bind((Ipv4Addr::LOCALHOST, port)).await;
        let listener = listener.with_context(|| format!("listening on port {port}"))?;
        Ok(Self {
            address: listener.local_addr().context("looking up the port")?,
            accepting: tokio::spawn(accept(listener, converse)),
        })
    }

    /// Waits for its end, which comes only with a panic.
    pub(super) async fn ended(&mut self) -> Result<()> {
        let ended = &mut self.accepting;
        ended.await.context("the mock panicked")
    }
}

impl Drop for Server {
    fn drop(&mut self) {
        self.accepting.abort();
    }
}

async fn accept<C>(listener: TcpListener, converse: impl Fn(TcpStream) -> C)
where
    C: Future<Output = ()> + Send + 'static,
{
    // Ends with this future, and the connections with it.
    let mut connections = JoinSet::new();
    loop {
        tokio::select! {
            accepted = listener.accept() => {
                if let Ok((stream, _)) = accepted {
                    connections.spawn(converse(stream));
                }
            }
            Some(_) = connections.join_next() => {}
        }
    }
}

async fn answer_all(stream: TcpStream, book: Arc<impl AnswersHttp>) {
    let answer = service_fn(move |request| {
        let book = Arc::clone(&book);
        async move { book.answer(request).await }
    });
    // An error is a connection that broke off, or that we were told to drop.
    let _ = http1::Builder::new()
        .serve_connection(TokioIo::new(stream), answer)
        .await;
}

/// The body of a request, if it is no longer than this.
pub(super) async fn read_body(body: Incoming, longest: usize) -> io::Result<Bytes> {
    let body = Limited::new(body, longest).collect().await;
    Ok(body.map_err(io::Error::other)?.to_bytes())
}

pub(super) fn remember<T>(list: &mut Vec<T>, item: T) {
    if list.len() == MOST_KEPT {
        list.remove(0);
    }
    list.push(item);
}

/// What is locked is whole between any two statements, so a panic elsewhere does not spoil it.
pub(super) fn lock<T>(mutex: &Mutex<T>) -> MutexGuard<'_, T> {
    mutex.lock().unwrap_or_else(PoisonError::into_inner)
}
