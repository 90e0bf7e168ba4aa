//! A stand-in for OpenAI: embeds texts and answers questions as its published description says,
//! counts what it has served, and misbehaves when it is told to.
//!
//! An installation without a key has it when `OPENAI_STAND_IN` asks for it: its bridge embeds better
//! by itself.

use std::collections::{HashMap, VecDeque};
use std::io;
use std::sync::{Arc, Mutex};
use std::time::Duration;

use anyhow::Result;
use base64::Engine;
use base64::engine::general_purpose::STANDARD as BASE64;
use devart_core::feature_hashing;
use http_body_util::Full;
use hyper::body::{Bytes, Incoming};
use hyper::header::{AUTHORIZATION, HeaderMap, HeaderValue};
use hyper::{Method, Request, Response};
use serde::Deserialize;
use serde_json::{Value, json};

use super::server::{Answer, AnswersHttp, Server, lock, read_body, remember};

/// The stand-in of an installation.
pub const STAND_IN: super::StandIn = super::StandIn {
    part: "openai-stand-in",
    port: 8099,
    instead_of: "OPENAI_API_KEY",
    asked_for_by: Some("OPENAI_STAND_IN"),
    takes: "texts",
    settings,
    serve: |port| Box::pin(serve(port)),
};

/// A text with this in it is refused, and with it the whole request, as by OpenAI.
pub const REFUSED: &str = "which nobody embeds";

/// A text with this in it makes each request fail, as by servers that stumble over one.
pub const FATAL: &str = "that nobody survives";

const EMBEDDINGS: &str = "/v1/embeddings";
const CHAT: &str = "/v1/chat/completions";

const LONGEST_REQUEST: usize = 16 << 20;

/// What becomes of a request instead of a proper answer.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum Trouble {
    /// 429 with so many seconds to wait.
    Limited { retry_after: u64 },
    /// An answer with this status.
    Answer { status: u16 },
    /// A proper answer, late.
    Slow(Duration),
    /// Vectors of so many numbers.
    Dimensions(usize),
    /// The work is done and counted, and the connection closed without an answer.
    Unanswered,
    /// The work is done and counted, and the answer never comes.
    Withheld,
}

/// What was served, and would be billed.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct Served {
    /// Each text as often as it was embedded, in order.
    pub texts: Vec<String>,
    /// How many texts each request had.
    pub batches: Vec<usize>,
    /// What a model was asked, the last message of each request.
    pub questions: Vec<String>,
    pub tokens: u64,
}

/// A running stand-in; it ends when this is dropped.
pub struct StandIn {
    server: Server,
    book: Arc<Book>,
}

#[derive(Default)]
struct Book {
    served: Mutex<Served>,
    troubles: Mutex<VecDeque<Trouble>>,
    /// What it answers to questions.
    words: Mutex<String>,
    /// What it has answered under each idempotency key; none when it knows no such keys, of which
    /// OpenAI's description says nothing.
    answers: Mutex<Option<HashMap<String, Answered>>>,
    tells: bool,
}

/// A request, and its answer.
#[derive(Clone)]
struct Answered {
    body: Bytes,
    answer: Value,
}

#[derive(Deserialize)]
struct Question {
    model: String,
    messages: Vec<Message>,
}

#[derive(Deserialize)]
struct Message {
    content: String,
}

#[derive(Deserialize)]
#[serde(deny_unknown_fields)]
struct Asked {
    model: String,
    input: Texts,
    #[serde(default)]
    encoding_format: Format,
    dimensions: Option<usize>,
    #[serde(rename = "user")]
    _user: Option<String>,
}

/// One text or several. Numbers of tokens, which may stand there, too, it does not take.
#[derive(Deserialize)]
#[serde(untagged)]
enum Texts {
    One(String),
    Several(Vec<String>),
}

#[derive(Clone, Copy, Default, Deserialize)]
#[serde(rename_all = "lowercase")]
enum Format {
    #[default]
    Float,
    Base64,
}

fn settings(port: u16) -> Vec<(&'static str, String)> {
    vec![
        // Nobody's, and no secret.
        ("OPENAI_API_KEY", "stand-in".to_owned()),
        ("OPENAI_BASE_URL", url(port)),
        // Not OpenAI's, whose vectors would later be taken for there already.
        ("OPENAI_EMBEDDING_MODEL", "stand-in".to_owned()),
        ("OPENAI_USD_PER_MILLION_TOKENS", "0.10".to_owned()),
    ]
}

fn url(port: u16) -> String {
    format!("http://127.0.0.1:{port}/v1")
}

async fn serve(port: u16) -> Result<()> {
    let mut stand_in = StandIn::open(port, true).await?;
    say!("mock of OpenAI at {}", stand_in.url());
    stand_in.server.ended().await
}

impl StandIn {
    /// Starts a stand-in on a free port.
    pub async fn start() -> Result<Self> {
        Self::open(0, false).await
    }

    async fn open(port: u16, tells: bool) -> Result<Self> {
        let book = Arc::new(Book {
            tells,
            ..Book::default()
        });
        let server = Server::http(port, Arc::clone(&book)).await?;
        Ok(Self { server, book })
    }

    /// What `OPENAI_BASE_URL` is to be.
    pub fn url(&self) -> String {
        url(self.server.address.port())
    }

    /// What becomes of the next requests, one after the other.
    pub fn plan(&self, troubles: impl IntoIterator<Item = Trouble>) {
        lock(&self.book.troubles).extend(troubles);
    }

    /// What it answers to questions from now on; nothing unless it was told.
    pub fn say(&self, words: &str) {
        words.clone_into(&mut lock(&self.book.words));
    }

    /// How many requests are still to meet with trouble.
    pub fn planned(&self) -> usize {
        lock(&self.book.troubles).len()
    }

    /// From now on it knows idempotency keys: a request that comes again under its key has the
    /// same answer, marked as a repetition, and is not counted again.
    pub fn know_idempotency_keys(&self) {
        lock(&self.book.answers).get_or_insert_default();
    }

    /// What it has served so far.
    pub fn served(&self) -> Served {
        lock(&self.book.served).clone()
    }
}

impl AnswersHttp for Book {
    async fn answer(&self, request: Request<Incoming>) -> Answer {
        let path = request.uri().path().to_owned();
        if request.method() != Method::POST || ![EMBEDDINGS, CHAT].contains(&path.as_str()) {
            return Ok(refusal(404, "there is nothing at this path"));
        }
        let key = request.headers().get(AUTHORIZATION);
        let key = key.and_then(|it| it.to_str().ok()?.strip_prefix("Bearer "));
        if key.is_none_or(str::is_empty) {
            return Ok(refusal(401, "You didn't provide an API key."));
        }
        let idempotency_key = key_of(request.headers());
        let body = read_body(request.into_body(), LONGEST_REQUEST).await?;
        if path == CHAT {
            return Ok(match serde_json::from_slice(&body) {
                Ok(question) => self.chat(&question),
                Err(error) => refusal(400, &error.to_string()),
            });
        }
        match serde_json::from_slice::<Asked>(&body) {
            Ok(asked) => self.embed(asked, idempotency_key, body).await,
            Err(error) => Ok(refusal(400, &error.to_string())),
        }
    }
}

impl Book {
    fn chat(&self, question: &Question) -> Response<Full<Bytes>> {
        let words = lock(&self.words).clone();
        let asked: u64 = question.messages.iter().map(|it| tokens(&it.content)).sum();
        let answered = tokens(&words);
        let mut served = lock(&self.served);
        served.tokens += asked + answered;
        if let Some(last) = question.messages.last() {
            remember(&mut served.questions, last.content.clone());
        }
        let message = json!({"role": "assistant", "content": words, "refusal": null});
        let choice = json!({
            "index": 0, "message": message, "logprobs": null, "finish_reason": "stop",
        });
        reply(
            200,
            &json!({
                "id": "chatcmpl-1", "object": "chat.completion", "created": 0,
                "model": question.model, "choices": [choice],
                "usage": {
                    "prompt_tokens": asked, "completion_tokens": answered,
                    "total_tokens": asked + answered,
                },
            }),
        )
    }

    async fn embed(&self, asked: Asked, key: Option<String>, body: Bytes) -> Answer {
        let trouble = lock(&self.troubles).pop_front();
        match trouble {
            Some(Trouble::Limited { retry_after }) => {
                let mut answer = refusal(429, "Rate limit reached");
                answer
                    .headers_mut()
                    .insert("retry-after", retry_after.into());
                return Ok(answer);
            }
            Some(Trouble::Answer { status }) => return Ok(refusal(status, "told to fail")),
            Some(Trouble::Slow(time)) => tokio::time::sleep(time).await,
            _ => {}
        }
        if let Some(earlier) = self.earlier(key.as_ref()) {
            return Ok(earlier.again(&body));
        }
        let dimensions = match trouble {
            Some(Trouble::Dimensions(number)) => Some(number),
            _ if asked.model == "text-embedding-3-large" => asked.dimensions.or(Some(3072)),
            _ => asked.dimensions,
        };
        let answer = match self.vectors(asked, dimensions) {
            Ok(answer) => answer,
            Err(refusal) => return Ok(*refusal),
        };
        self.keep(key, &body, &answer);
        match trouble {
            Some(Trouble::Unanswered) => Err(io::Error::other("told to hang up")),
            Some(Trouble::Withheld) => std::future::pending().await,
            _ => Ok(reply(200, &answer)),
        }
    }

    /// Does the work, which counts; or says why not.
    fn vectors(
        &self,
        asked: Asked,
        dimensions: Option<usize>,
    ) -> Result<Value, Box<Response<Full<Bytes>>>> {
        let texts = match asked.input {
            Texts::One(text) => vec![text],
            Texts::Several(texts) => texts,
        };
        let is_refused = |text: &String| text.is_empty() || text.contains(REFUSED);
        if !(1..=2048).contains(&texts.len()) || texts.iter().any(is_refused) {
            return Err(Box::new(refusal(400, "'$.input' is invalid.")));
        }
        if texts.iter().any(|it| it.contains(FATAL)) {
            return Err(Box::new(refusal(500, "the server had an error")));
        }
        let tokens = self.count(&texts);
        let data = texts.iter().enumerate().map(|(index, text)| {
            let embedding = asked.encoding_format.write(&vector(text, dimensions));
            json!({"object": "embedding", "index": index, "embedding": embedding})
        });
        let data: Vec<Value> = data.collect();
        Ok(json!({
            "object": "list", "data": data, "model": asked.model,
            "usage": {"prompt_tokens": tokens, "total_tokens": tokens},
        }))
    }

    fn earlier(&self, key: Option<&String>) -> Option<Answered> {
        lock(&self.answers).as_ref()?.get(key?).cloned()
    }

    fn keep(&self, key: Option<String>, body: &Bytes, answer: &Value) {
        if let (Some(answers), Some(key)) = (lock(&self.answers).as_mut(), key) {
            let answered = Answered {
                body: body.clone(),
                answer: answer.clone(),
            };
            answers.insert(key, answered);
        }
    }

    fn count(&self, texts: &[String]) -> u64 {
        let tokens = texts.iter().map(|text| tokens(text)).sum();
        let mut served = lock(&self.served);
        served.tokens += tokens;
        remember(&mut served.batches, texts.len());
        for text in texts {
            remember(&mut served.texts, text.clone());
        }
        if self.tells {
            say!("texts: {}, tokens so far: {}", texts.len(), served.tokens);
        }
        tokens
    }
}

impl Answered {
    /// The same answer to the same request.
    fn again(&self, body: &Bytes) -> Response<Full<Bytes>> {
        if self.body != *body {
            return refusal(422, "The idempotency key was used for another request.");
        }
        let mut answer = reply(200, &self.answer);
        let replayed = HeaderValue::from_static("true");
        answer.headers_mut().insert("idempotent-replayed", replayed);
        answer
    }
}

impl Format {
    fn write(self, vector: &[f32]) -> Value {
        match self {
            Self::Float => json!(vector),
            Self::Base64 => {
                let bytes = vector.iter().flat_map(|number| number.to_le_bytes());
                json!(BASE64.encode(bytes.collect::<Vec<u8>>()))
            }
        }
    }
}

fn key_of(headers: &HeaderMap) -> Option<String> {
    Some(headers.get("idempotency-key")?.to_str().ok()?.to_owned())
}

/// Of so many numbers; else as many as there are.
fn vector(text: &str, dimensions: Option<usize>) -> Vec<f32> {
    let mut vector = feature_hashing::embed(text);
    vector.resize(dimensions.unwrap_or(feature_hashing::DIMENSIONS), 0.5);
    vector
}

/// About as many as OpenAI would count.
fn tokens(text: &str) -> u64 {
    text.len() as u64 / 4 + 1
}

fn refusal(status: u16, message: &str) -> Response<Full<Bytes>> {
    let error = json!({
        "message": message, "type": "invalid_request_error", "param": null, "code": null,
    });
    reply(status, &json!({"error": error}))
}

fn reply(status: u16, body: &Value) -> Response<Full<Bytes>> {
    Response::builder()
        .status(status)
        .header("content-type", "application/json")
        .body(Full::new(Bytes::from(body.to_string())))
        .expect("the answer is well-formed")
}
