//! A stand-in for GitHub: answers as its published description says, as far as the bridge asks, keeps
//! what a person would see on a pull request, and misbehaves when it is told to.
//!
//! It hears of a pull request as devart does: `POST /_deliveries` with the body of GitHub's delivery.
//! `GET /_seen` lists what is on the pull requests. `POST /_actions` acts as a user: see `actions`.

mod actions;
mod answers;
mod attachments;
mod bare;
mod deliveries;
mod git_data;
mod grants;
mod graphql;
mod graphql_pulls;
mod hosted;
mod hosted_pulls;
mod installations;
mod lines;
mod merges;
mod pull;
mod renames;
mod rulesets;
mod seen;
mod smart_http;
mod user_reviews;
mod world;

use std::io;
use std::sync::{Arc, Mutex};
use std::time::{Duration, Instant, SystemTime, UNIX_EPOCH};

use anyhow::{Context, Result};
use axum::response::IntoResponse;
use base64::Engine;
use base64::prelude::BASE64_STANDARD;
use http_body_util::Full;
use hyper::body::{Bytes, Incoming};
use hyper::header::{AUTHORIZATION, CONTENT_TYPE, HeaderValue};
use hyper::server::conn::http1;
use hyper::service::service_fn;
use hyper::{HeaderMap, Request, Response};
use hyper_util::rt::TokioIo;
use rsa::PrivateKey;
use rsa::pkcs1::EncodeRsaPrivateKey;
use serde_json::{Value, json};
use tokio::net::TcpStream;

pub use self::attachments::Attachment;
use self::world::{Asked, Reply, World};
use super::server::{Answer, Server, lock, read_body, remember};

/// The stand-in of an installation.
pub const STAND_IN: super::StandIn = super::StandIn {
    part: "github-stand-in",
    port: 8097,
    instead_of: "GITHUB_APP_ID",
    asked_for_by: None,
    takes: "reviews",
    settings,
    serve: |port| Box::pin(serve(port)),
};

const LONGEST_REQUEST: usize = 56 << 20;

/// What becomes of a request instead of a proper answer.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum Trouble {
    /// This status, with so many seconds to wait.
    Limited { status: u16, retry_after: u64 },
    /// 403, since none is left for so many seconds.
    Spent { seconds: u64 },
    /// GraphQL's error with the status 200, since no points are left for so many seconds.
    OutOfPoints { seconds: u64 },
    /// An answer with this status and message.
    Answer { status: u16, message: String },
    /// The repository has another name: this path is to be asked instead.
    Moved { to: String },
    /// A user runs git with these arguments in each hosted repository just before the request.
    AfterGit(Vec<String>),
    /// A proper answer, late.
    Slow(Duration),
    /// The connection is closed, and nothing done.
    Dropped,
    /// It is done, and the connection closed without an answer.
    HungUp,
    /// It is done, but the answer never comes.
    Unanswered,
}

/// A request as it came.
#[derive(Debug, Clone)]
pub struct Received {
    /// When it had arrived.
    pub at: Instant,
    /// Method, path and query.
    pub what: String,
    /// Who it said it was.
    pub authorization: String,
    /// Its JSON; null without any.
    pub body: Value,
    /// What was answered; none when nothing was.
    pub status: Option<u16>,
}

/// A running stand-in; it ends when this is dropped.
pub struct StandIn {
    server: Server,
    book: Arc<Book>,
}

struct Book {
    world: Mutex<World>,
    received: Mutex<Vec<Received>>,
    /// For requests with these words in method and path.
    troubles: Mutex<Vec<(String, Trouble)>>,
    latency: Mutex<Duration>,
    tells: bool,
}

/// Where a stand-in on this port answers.
pub fn url(port: u16) -> String {
    format!("http://127.0.0.1:{port}")
}

/// A private key for an App that nobody else knows, in one line.
///
/// # Panics
/// When the operating system gives no random numbers.
pub fn private_key() -> String {
    // Nobody checks its signatures, so it may be short, and is made at once.
    let key = PrivateKey::new(&mut rand::rng(), 1024).expect("a key");
    let key = key.to_pkcs1_der().expect("a key that was just made");
    BASE64_STANDARD.encode(key.as_bytes())
}

fn settings(port: u16) -> Vec<(&'static str, String)> {
    // A new key would make the supervisor restart the bridge at every reload.
    static KEY: std::sync::LazyLock<String> = std::sync::LazyLock::new(private_key);
    vec![
        ("GITHUB_APP_ID", world::APP.to_string()),
        ("GITHUB_APP_PRIVATE_KEY", KEY.clone()),
        ("GITHUB_API_URL", url(port)),
        ("GITHUB_BRIDGE_IS_DEMO", "true".to_owned()),
        // A campaign can then use a repository as soon as it is created on the mock.
        ("GITHUB_REPOSITORIES_INTERVAL_MS", "2000".to_owned()),
    ]
}

async fn serve(port: u16) -> Result<()> {
    let mut stand_in = StandIn::open(port, true).await?;
    say!("mock of GitHub at {}", stand_in.url());
    stand_in.server.ended().await
}

impl StandIn {
    /// Starts a stand-in on a free port.
    pub async fn start() -> Result<Self> {
        Self::open(0, false).await
    }

    async fn open(port: u16, tells: bool) -> Result<Self> {
        let book = Arc::new(Book {
            world: Mutex::default(),
            received: Mutex::default(),
            troubles: Mutex::default(),
            latency: Mutex::default(),
            tells,
        });
        let served = Arc::clone(&book);
        let server = Server::open(port, move |stream| Arc::clone(&served).serve(stream)).await?;
        Ok(Self { server, book })
    }

    /// Where it answers.
    pub fn url(&self) -> String {
        url(self.server.address.port())
    }

    /// What becomes of the next requests whose method and path have these words in them, one after
    /// the other. Those after them are answered properly.
    pub fn plan(&self, requests: &str, troubles: impl IntoIterator<Item = Trouble>) {
        let troubles = troubles.into_iter().map(|it| (requests.to_owned(), it));
        lock(&self.book.troubles).extend(troubles);
    }

    /// Acts as a user or as CI, and returns the webhook as `{event, payload}`.
    pub fn act(&self, action: Value) -> Result<Value> {
        lock(&self.book.world).act(&action)
    }

    /// Pushes files to another repository. Returns its commit as a value for the `files` of a push,
    /// where it makes a submodule.
    pub fn submodule(&self, repository: &str, is_public: bool, files: Value) -> Result<Value> {
        let pushed = self.act(json!({
            "action": "push", "repository": repository, "public": is_public, "files": files,
        }))?;
        Ok(json!({"commit": pushed["payload"]["after"]}))
    }

    /// Uploads a file as a user does, and returns its address for a text.
    pub fn attach(&self, attachment: Attachment) -> String {
        lock(&self.book.world).attachments.add(attachment)
    }

    /// Runs git in a hosted repository, and returns its trimmed output.
    pub fn git(&self, repository: &str, arguments: &[&str]) -> Result<String> {
        let output = self.git_with_input(repository, arguments, b"")?;
        Ok(String::from_utf8_lossy(&output).trim().to_owned())
    }

    /// Like [`Self::git`], with standard input and the exact output.
    pub fn git_with_input(
        &self,
        repository: &str,
        arguments: &[&str],
        input: &[u8],
    ) -> Result<Vec<u8>> {
        let world = lock(&self.book.world);
        let hosted = world.hosted.get(repository).context("no such repository")?;
        hosted.bare.run(arguments, input)
    }

    /// Replaces GitHub's limits on writes to hosted repositories.
    pub fn limit_writes(&self, most: usize, period: Duration) {
        lock(&self.book.world).grants.limits = vec![(most, period)];
    }

    /// From now on, a new token gets 404 from hosted repositories for this long.
    pub fn delay_tokens(&self, delay: Duration) {
        lock(&self.book.world).grants.delay = delay;
    }

    /// From now on, every request waits this long, including those of git.
    pub fn add_latency(&self, latency: Duration) {
        *lock(&self.book.latency) = latency;
    }

    /// From now on, git gets 401 without a token, as it does from an address that GitHub throttles.
    pub fn throttle_anonymous_git(&self) {
        lock(&self.book.world).throttles_anonymous = true;
    }

    /// From now on every request is answered properly.
    pub fn recover(&self) {
        lock(&self.book.troubles).clear();
    }

    /// Every request that came, in order.
    pub fn received(&self) -> Vec<Received> {
        lock(&self.book.received).clone()
    }

    /// What people see on pull requests now, by `owner/name#number`: comments, reviews and checks.
    pub fn seen(&self) -> Value {
        lock(&self.book.world).seen()
    }

    /// A pull request with this commit, and files as GitHub lists them; none: those of the example.
    pub fn open_pull(&self, repository: &str, number: u64, head_sha: &str, files: Option<Value>) {
        lock(&self.book.world).open(repository, number, head_sha, files);
    }

    /// Somebody else writes on a pull request.
    pub fn comment(&self, repository: &str, number: u64, author: &str, body: &str) {
        lock(&self.book.world).comment_by(repository, number, author, body);
    }

    /// Somebody may read repositories, and not write to them, as all others may.
    pub fn only_reads(&self, login: &str) {
        lock(&self.book.world).readers.push(login.to_owned());
    }

    /// Makes the caller the author of every pull request, as the owner of a token can be.
    pub fn author_pulls(&self) {
        lock(&self.book.world).authors_pulls = true;
    }

    /// From now on a check run that has ended is not opened again. GitHub's description says
    /// otherwise, but it has been seen to do so.
    pub fn reopen_no_checks(&self) {
        lock(&self.book.world).reopens_no_checks = true;
    }

    /// From now on a check run that has ended is not opened again, nor gets another conclusion.
    pub fn keep_ended_checks(&self) {
        lock(&self.book.world).keeps_ended_checks = true;
    }

    /// From now on a check run is only found by its id, as one may be that was just made.
    pub fn let_lists_lag(&self) {
        lock(&self.book.world).lists_lag = true;
    }

    /// From now on the tokens of installations end after so many minutes.
    pub fn end_tokens_after(&self, minutes: i64) {
        lock(&self.book.world).life_of_tokens = Some(time::Duration::minutes(minutes));
    }

    /// Gives the App's webhook a host under `.invalid`. Later actions go into its delivery log.
    pub fn remove_url(&self) {
        lock(&self.book.world).deliveries.has_no_url = true;
    }

    /// Makes a webhook appear in the delivery log `age` after its time. Returns its GUID.
    pub fn log_delivery(&self, webhook: &Value, age: Duration) -> String {
        lock(&self.book.world).deliveries.record_event(webhook, age)
    }

    /// The id of an event's newest attempt.
    pub fn attempt_of(&self, guid: &str) -> Option<u64> {
        lock(&self.book.world).deliveries.id_of(guid)
    }

    /// An event that devart has not heard about; gives the number of the attempt.
    pub fn fail_to_deliver(&self, guid: &str) -> u64 {
        lock(&self.book.world).deliveries.record_attempt(guid, 503)
    }

    /// The attempts after which it was asked to deliver again.
    pub fn asked_again(&self) -> Vec<u64> {
        lock(&self.book.world).deliveries.asked_again.clone()
    }
}

impl Book {
    async fn serve(self: Arc<Self>, stream: TcpStream) {
        let _ = stream.set_nodelay(true);
        let service = service_fn(|request| Arc::clone(&self).route(request));
        // An error is a connection that broke off, or that a test wanted dropped.
        let _ = http1::Builder::new()
            .serve_connection(TokioIo::new(stream), service)
            .await;
    }

    async fn route(
        self: Arc<Self>,
        request: Request<Incoming>,
    ) -> io::Result<axum::response::Response> {
        let latency = *lock(&self.latency);
        if !latency.is_zero() {
            tokio::time::sleep(latency).await;
        }
        let path = request.uri().path();
        if let Some(job) = path.strip_prefix("/_logs/") {
            let log = job.parse().ok().and_then(|it| lock(&self.world).log(it));
            // The storage refuses GitHub's tokens.
            let log = log.filter(|_| !request.headers().contains_key(AUTHORIZATION));
            return Ok(log.ok_or(hyper::StatusCode::FORBIDDEN).into_response());
        }
        if let Some(name) = path.strip_prefix("/_pictures/") {
            let has_token = request.headers().contains_key(AUTHORIZATION);
            let attachments = &lock(&self.world).attachments;
            return Ok(attachments.serve(name, request.uri().query(), has_token));
        }
        if !path.contains(".git/") {
            return Ok(self.answer(request).await?.into_response());
        }
        let (head, body) = request.into_parts();
        let body = read_body(body, LONGEST_REQUEST).await?;
        smart_http::serve(&lock(&self.world), &head, &body)
    }

    async fn answer(&self, request: Request<Incoming>) -> Answer {
        let (head, body) = request.into_parts();
        let body = read_body(body, LONGEST_REQUEST).await?;
        // Where GitHub Enterprise Server has its API.
        let path = head.uri.path().trim_start_matches("/api/v3");
        let asked = Asked {
            method: head.method.to_string(),
            path: path.replace("%2F", "/"),
            host: text(&head.headers, "host"),
            token: text(&head.headers, "authorization").replace("Bearer ", ""),
            query: head.uri.query().unwrap_or_default().to_owned(),
            body: serde_json::from_slice(&body).unwrap_or_default(),
        };
        if asked.path.starts_with("/_") {
            return Ok(self.answer_people(&asked, &head.headers));
        }
        let authorization = text(&head.headers, AUTHORIZATION.as_str());
        let trouble = self.trouble(&format!("{} {}", asked.method, asked.path));
        if let Some(Trouble::AfterGit(arguments)) = &trouble {
            let arguments = Vec::from_iter(arguments.iter().map(String::as_str));
            for hosted in lock(&self.world).hosted.values() {
                hosted.bare.git(&arguments).map_err(io::Error::other)?;
            }
        }
        let mut reply = match &trouble {
            Some(trouble) if !trouble.is_done() => None,
            _ => Some(self.do_it(&asked, &authorization)),
        };
        let wants_html = text(&head.headers, "accept") == "application/vnd.github.full+json";
        if let Some(reply) = reply.as_mut().filter(|_| wants_html) {
            let world = lock(&self.world);
            world.attachments.render(&mut reply.body, &asked.host);
        }
        let reply = reply.map(|it| match asked.method == "GET" && it.status == 200 {
            true => it.unless_cached(&text(&head.headers, "if-none-match")),
            false => it,
        });
        let received = Received {
            at: Instant::now(),
            what: format!("{} {}?{}", asked.method, head.uri.path(), asked.query),
            authorization,
            body: asked.body,
            status: reply.as_ref().map(|it| it.status),
        };
        remember(&mut lock(&self.received), received);
        match (trouble, reply) {
            (Some(trouble), reply) => trouble.answer(reply).await,
            (None, Some(reply)) => Ok(response(reply)),
            (None, None) => Err(io::Error::other("it has no answer")),
        }
    }

    fn do_it(&self, asked: &Asked, authorization: &str) -> Reply {
        if !authorization.starts_with("Bearer ") {
            return Reply::refusal(401, "Requires authentication");
        }
        let mut world = lock(&self.world);
        let reply = world.answer(asked);
        if let Some(news) = world.news.take().filter(|_| self.tells) {
            say!("{news}\n");
        }
        reply
    }

    fn answer_people(&self, asked: &Asked, headers: &HeaderMap) -> Response<Full<Bytes>> {
        let mut world = lock(&self.world);
        response(match asked.path.as_str() {
            "/_seen" => Reply::new(200, world.seen()),
            "/_actions" => match world.act(&asked.body) {
                Ok(webhook) => Reply::new(200, webhook),
                Err(error) => Reply::refusal(422, &format!("{error:#}")),
            },
            "/_deliveries" => world.hear(&asked.body, &text(headers, "x-github-delivery")),
            _ => Reply::refusal(404, "Not Found"),
        })
    }

    fn trouble(&self, request: &str) -> Option<Trouble> {
        let mut troubles = lock(&self.troubles);
        let planned = troubles
            .iter()
            .position(|(words, _)| request.contains(words));
        planned.map(|at| troubles.remove(at).1)
    }
}

impl Trouble {
    /// Whether the request is carried out.
    fn is_done(&self) -> bool {
        matches!(
            self,
            Self::AfterGit(_) | Self::Slow(_) | Self::HungUp | Self::Unanswered
        )
    }

    async fn answer(self, reply: Option<Reply>) -> Answer {
        Ok(response(match (self, reply) {
            (
                Self::Limited {
                    status,
                    retry_after,
                },
                _,
            ) => {
                let words = "You have exceeded a secondary rate limit. Please wait a few minutes.";
                let reply = match status {
                    200 => graphql::failure(None, words),
                    422 => Reply::invalid("was submitted too quickly"),
                    _ => Reply::refusal(status, words),
                };
                reply.with("retry-after", retry_after)
            }
            (Self::Spent { seconds }, _) => {
                let reply = Reply::refusal(403, "API rate limit exceeded for installation ID 1.");
                let reset = now() + seconds;
                let reply = reply.with("x-ratelimit-remaining", 0);
                reply.with("x-ratelimit-reset", reset)
            }
            (Self::OutOfPoints { seconds }, _) => {
                let words = "API rate limit already exceeded for user ID 1.";
                let reply = graphql::failure(Some("RATE_LIMIT"), words);
                let reply = reply.with("x-ratelimit-remaining", 0);
                reply.with("x-ratelimit-reset", now() + seconds)
            }
            (Self::Answer { status, message }, _) => Reply::refusal(status, &message),
            (Self::Moved { to }, _) => Reply::refusal(307, "Moved").with("location", to),
            (Self::AfterGit(_), Some(reply)) => reply,
            (Self::Slow(time), Some(reply)) => {
                tokio::time::sleep(time).await;
                reply
            }
            (Self::Unanswered, _) => std::future::pending().await,
            _ => return Err(io::Error::other("told to hang up")),
        }))
    }
}

fn response(reply: Reply) -> Response<Full<Bytes>> {
    let mut response = Response::new(Full::from(reply.body.to_string()));
    *response.status_mut() = hyper::StatusCode::from_u16(reply.status).unwrap_or_default();
    let json = HeaderValue::from_static("application/json; charset=utf-8");
    response.headers_mut().insert(CONTENT_TYPE, json);
    for (name, value) in reply.headers {
        if let Ok(value) = value.parse() {
            response.headers_mut().insert(name, value);
        }
    }
    response
}

fn text(headers: &HeaderMap, name: &str) -> String {
    let value = headers.get(name).and_then(|it| it.to_str().ok());
    value.unwrap_or_default().to_owned()
}

fn now() -> u64 {
    let since_1970 = SystemTime::now().duration_since(UNIX_EPOCH);
    since_1970.map_or(0, |it| it.as_secs())
}
