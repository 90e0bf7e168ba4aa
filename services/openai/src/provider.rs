//! The client for OpenAI and compatible providers: `POST embeddings` with up to 256 texts.

use std::sync::OnceLock;
use std::time::Duration;

use devart_core::feature_hashing::DIMENSIONS;
use devart_kit::http_client::{HttpAnswer, HttpClient, HttpError, HttpOptions};
use devart_kit::retry_after;
use reqwest::StatusCode;
use reqwest::header::HeaderMap;
use secrecy::{ExposeSecret, SecretString};
use serde::Deserialize;
use serde_json::{Value, json};

use crate::batch::{Batch, Input, Outcome, PutOff, Tokens};
use crate::config::Outside;
use crate::embedder::padded;

/// The response size limit. 256 vectors of 1536 numbers take 8 MB as text.
const LARGEST_ANSWER: usize = 64 << 20;

/// The retry delay when the provider specifies none.
const PAUSE: Duration = Duration::from_secs(10);

/// The retry delay for errors that need an operator, such as an unpaid bill or a wrong setting.
const LONG_PAUSE: Duration = Duration::from_secs(300);

/// The error for a text whose vector is unusable.
const NO_VECTOR: &str = "the provider returned an invalid vector";

/// The maximum delay that a provider may request.
const LONGEST_PAUSE: Duration = Duration::from_secs(86_400);

pub struct Provider {
    api: HttpClient,
    /// Empty for a server that needs no key.
    key: SecretString,
    model: Option<String>,
    /// The vector length to request from that model.
    dimensions: Option<usize>,
    /// A model whose vectors were too long, and the error. Further requests would be billed and
    /// discarded, so none is sent until the bridge restarts with other settings.
    unusable: OnceLock<(String, String)>,
}

/// The result of a request.
#[derive(Debug, PartialEq)]
enum Answer {
    /// One entry per text, which is `None` if its vector is invalid.
    Vectors(Vec<Option<Vec<f32>>>, Tokens),
    /// The provider rejects at least one of the texts.
    Refused(String),
    /// The vectors were billed, but are longer than the database holds.
    TooLong(String, Tokens),
    /// A retry may succeed.
    Failed {
        reason: String,
        pause: Duration,
        is_busy: bool,
        /// Whether the provider may have processed the request.
        is_open: bool,
        tokens: Tokens,
    },
}

#[derive(Deserialize)]
struct Reply {
    data: Vec<Datum>,
    #[serde(default)]
    usage: Option<Usage>,
}

#[derive(Deserialize)]
struct Datum {
    index: usize,
    /// Servers write null for NaN. With `f32`, one oversized number would fail the whole batch.
    embedding: Vec<Option<f64>>,
}

#[derive(Deserialize)]
struct Usage {
    total_tokens: Option<u64>,
}

impl Provider {
    /// # Errors
    /// When a URL is invalid, or this machine has no CA certificates for HTTPS.
    pub fn new(outside: Outside) -> anyhow::Result<Self> {
        let options = HttpOptions {
            timeout: Duration::from_secs(60),
            largest_answer: LARGEST_ANSWER,
            proxy: outside.proxy,
            ..HttpOptions::default()
        };
        Ok(Self {
            api: HttpClient::new(&outside.url, options)?,
            key: outside.key.unwrap_or_default(),
            model: outside.model,
            dimensions: outside.dimensions,
            unusable: OnceLock::new(),
        })
    }

    /// The `dimensions` of a request. Most models reject the parameter, so it is sent only if
    /// needed.
    fn dimensions(&self, model: &str) -> Option<usize> {
        let is_chosen = self.model.as_deref().is_none_or(|it| it == model);
        let configured = self.dimensions.filter(|_| is_chosen);
        // Proxies add prefixes, as in openai/text-embedding-3-large.
        configured.or(model
            .contains("text-embedding-3-large")
            .then_some(DIMENSIONS))
    }

    /// Embeds texts in one request. A rejected batch is retried in ever smaller batches, so that
    /// one bad text does not block the others (return_embeddings).
    pub async fn embed(&self, batch: &Batch, inputs: Vec<Input>) -> Outcome {
        let (answer, is_replay) = match self.unusable.get() {
            Some((model, reason)) if *model == batch.model => {
                (Answer::TooLong(reason.clone(), Tokens::Counted(0)), false)
            }
            _ => self.ask(batch, &inputs).await,
        };
        match answer {
            Answer::Vectors(vectors, tokens) => Outcome {
                tokens,
                is_replay,
                ..told_apart(inputs, vectors)
            },
            Answer::TooLong(reason, tokens) => {
                self.unusable
                    .get_or_init(|| (batch.model.clone(), reason.clone()));
                Outcome {
                    put_off: Some(PutOff {
                        digests: digests(inputs),
                        reason,
                        pause: Some(LONG_PAUSE),
                        is_busy: false,
                        is_open: false,
                    }),
                    tokens,
                    is_replay,
                    ..Outcome::default()
                }
            }
            Answer::Refused(reason) if inputs.len() == 1 => Outcome::refused(inputs, &reason),
            Answer::Refused(reason) => Outcome {
                put_off: Some(PutOff {
                    digests: digests(inputs),
                    reason,
                    pause: None,
                    is_busy: false,
                    is_open: false,
                }),
                ..Outcome::default()
            },
            Answer::Failed {
                reason,
                pause,
                is_busy,
                is_open,
                tokens,
            } => Outcome {
                put_off: Some(PutOff {
                    digests: digests(inputs),
                    reason,
                    pause: Some(pause),
                    is_busy,
                    is_open,
                }),
                tokens,
                ..Outcome::default()
            },
        }
    }

    /// Sends the request. Returns its result, and whether the response was an idempotent replay.
    async fn ask(&self, batch: &Batch, inputs: &[Input]) -> (Answer, bool) {
        let texts: Vec<&str> = inputs.iter().map(|input| input.text.as_str()).collect();
        let mut body = json!({"model": batch.model, "input": texts, "encoding_format": "float"});
        if let Some(dimensions) = self.dimensions(&batch.model) {
            body["dimensions"] = json!(dimensions);
        }
        let key = batch.idempotency_key.as_deref();
        let sent = self.api.post_json_as("embeddings", &body, &self.key, key);
        let (answer, is_replay) = match sent.await {
            Ok(answer) => {
                let is_replay = is_replay(&answer.headers);
                (understand(&answer, inputs, &self.key), is_replay)
            }
            Err(error) => (lost(&error), false),
        };
        let outcome = match &answer {
            Answer::Vectors(..) if is_replay => "replayed",
            Answer::Vectors(..) => "embedded",
            Answer::Refused(_) => "refused",
            Answer::Failed { is_busy: true, .. } => "busy",
            Answer::Failed { .. } | Answer::TooLong(..) => "failed",
        };
        metrics::counter!("devart_openai_requests_total", "outcome" => outcome).increment(1);
        (answer, is_replay)
    }
}

fn digests(inputs: Vec<Input>) -> Vec<String> {
    inputs.into_iter().map(|input| input.digest).collect()
}

/// Separates the texts with a valid vector from those that failed permanently.
fn told_apart(inputs: Vec<Input>, vectors: Vec<Option<Vec<f32>>>) -> Outcome {
    let mut outcome = Outcome::default();
    for (input, vector) in inputs.into_iter().zip(vectors) {
        match vector {
            Some(vector) => outcome.embedded.push((input.digest, vector)),
            None => outcome.refused.push((input.digest, NO_VECTOR.to_owned())),
        }
    }
    outcome
}

/// Whether the provider replayed its response for the idempotency key, which is not billed again.
fn is_replay(headers: &HeaderMap) -> bool {
    let said = headers.get("idempotent-replayed");
    said.is_some_and(|it| it.as_bytes().eq_ignore_ascii_case(b"true"))
}

fn lost(error: &HttpError) -> Answer {
    Answer::Failed {
        reason: format!("the provider {error}"),
        pause: PAUSE,
        is_busy: false,
        // Repeating the same request would return the oversized response again.
        is_open: !matches!(error, HttpError::Unreachable(_) | HttpError::TooLarge(_)),
        tokens: match error {
            HttpError::Unreachable(_) => Tokens::Counted(0),
            // The provider may have processed and billed the request.
            _ => Tokens::Unknown,
        },
    }
}

/// Interprets a response from the provider or from a proxy.
fn understand(answer: &HttpAnswer, inputs: &[Input], key: &SecretString) -> Answer {
    let status = answer.status;
    if status.is_success() {
        return vectors(&answer.body, inputs);
    }
    let said: Value = serde_json::from_slice(&answer.body).unwrap_or_default();
    let error = &said["error"];
    let reason = match error["message"].as_str() {
        Some(message) => {
            let message: String = without(key, message).chars().take(500).collect();
            format!("the provider returned {status}: {message}")
        }
        None => format!("the provider returned {status}"),
    };
    // A proxy timed out, but the provider may still process the request. Cloudflare uses 524.
    let is_lost = matches!(status.as_u16(), 504 | 524);
    let failed = |pause, is_busy| Answer::Failed {
        reason: reason.clone(),
        pause,
        is_busy,
        // 409 means that an earlier request with the same idempotency key is still running.
        is_open: is_lost || status == StatusCode::CONFLICT,
        tokens: match is_lost {
            true => Tokens::Unknown,
            false => Tokens::Counted(0),
        },
    };
    let asked = retry_after::of(&answer.headers).map(|it| it.min(LONGEST_PAUSE));
    match status {
        StatusCode::TOO_MANY_REQUESTS if error["code"] == "insufficient_quota" => {
            failed(asked.unwrap_or(LONG_PAUSE), true)
        }
        StatusCode::TOO_MANY_REQUESTS => failed(asked.unwrap_or(PAUSE), true),
        StatusCode::BAD_REQUEST
        | StatusCode::PAYLOAD_TOO_LARGE
        | StatusCode::UNPROCESSABLE_ENTITY => Answer::Refused(reason),
        StatusCode::CONFLICT => failed(asked.unwrap_or(PAUSE), false),
        // The key, the address or the model is wrong.
        _ if status.is_client_error() => failed(LONG_PAUSE, false),
        _ => failed(asked.unwrap_or(PAUSE), asked.is_some()),
    }
}

/// Redacts the key, which some servers echo in errors that are shown and logged. A short key is
/// left alone: it is not a real secret, and could match parts of words.
fn without(key: &SecretString, message: &str) -> String {
    let key = key.expose_secret();
    if key.len() < 8 {
        return message.to_owned();
    }
    message.replace(key, "(the key)")
}

fn vectors(body: &[u8], inputs: &[Input]) -> Answer {
    let failed = |reason: String| Answer::Failed {
        reason,
        pause: LONG_PAUSE,
        is_busy: false,
        is_open: false,
        tokens: Tokens::Unknown,
    };
    let Ok(mut reply) = serde_json::from_slice::<Reply>(body) else {
        return failed("the provider returned no vectors".to_owned());
    };
    reply.data.sort_by_key(|datum| datum.index);
    let indexes = reply.data.iter().map(|datum| datum.index);
    if !indexes.eq(0..inputs.len()) {
        return failed("the provider returned vectors that do not match the inputs".to_owned());
    }
    let tokens = reply.usage.as_ref().and_then(|usage| usage.total_tokens);
    let tokens = Tokens::Counted(counted(tokens, inputs));
    if let Some(longest) = reply.data.iter().map(|datum| datum.embedding.len()).max()
        && longest > DIMENSIONS
    {
        let reason = format!(
            "the model returns vectors of {longest} numbers, and the limit is {DIMENSIONS}. Set \
             OPENAI_EMBEDDING_DIMENSIONS={DIMENSIONS} or choose another model, then restart the bridge"
        );
        return Answer::TooLong(reason, tokens);
    }
    let vectors: Vec<_> = reply.data.into_iter().map(usable).collect();
    // If every vector is invalid, the fault is the provider's and not the texts'.
    if vectors.len() > 1 && vectors.iter().all(Option::is_none) {
        return failed(NO_VECTOR.to_owned());
    }
    Answer::Vectors(vectors, tokens)
}

/// Returns the padded vector, unless it is zero or has invalid numbers.
fn usable(datum: Datum) -> Option<Vec<f32>> {
    let numbers = datum.embedding.into_iter();
    let vector: Vec<f32> = numbers
        .map(|it| it.map(|it| it as f32))
        .collect::<Option<_>>()?;
    let length: f32 = vector.iter().map(|number| number * number).sum();
    length.is_normal().then(|| padded(vector))
}

/// The provider's token count, or an estimate. The count is capped so that a wrong one cannot drain
/// the budget: a token is at least one byte, and servers add only a few per text.
fn counted(tokens: Option<u64>, inputs: &[Input]) -> u64 {
    let sum = |of_text: fn(u64) -> u64| -> u64 {
        let texts = inputs.iter().map(|input| input.text.len() as u64);
        texts.map(of_text).sum()
    };
    match tokens {
        Some(tokens) => tokens.min(sum(|bytes| bytes + 16)),
        None => sum(|bytes| bytes / 3 + 1),
    }
}

#[cfg(test)]
mod tests {
    use reqwest::header::RETRY_AFTER;

    use super::*;

    fn answer(status: u16, retry_after: Option<&str>, body: &str) -> Answer {
        let mut headers = HeaderMap::new();
        if let Some(value) = retry_after {
            headers.insert(RETRY_AFTER, value.parse().expect("a header"));
        }
        let input = Input {
            digest: "00".to_owned(),
            text: "seven b".to_owned(),
        };
        let answer = HttpAnswer {
            status: StatusCode::from_u16(status).expect("a status"),
            headers,
            body: body.as_bytes().to_vec(),
        };
        understand(&answer, &[input], &"key-of-the-tests".into())
    }

    fn pause(status: u16, retry_after: Option<&str>, body: &str) -> Option<(u64, bool)> {
        match answer(status, retry_after, body) {
            Answer::Failed { pause, is_busy, .. } => Some((pause.as_secs(), is_busy)),
            _ => None,
        }
    }

    #[test]
    fn vectors_are_padded_and_billed_by_reported_usage() {
        let body =
            r#"{"data": [{"index": 0, "embedding": [0.5, 1]}], "usage": {"total_tokens": 9}}"#;
        let Answer::Vectors(vectors, tokens) = answer(200, None, body) else {
            panic!("no vectors");
        };
        let vector = vectors[0].as_ref().expect("a vector");
        assert_eq!((vector.len(), vector[1]), (DIMENSIONS, 1.0));
        assert_eq!(tokens, Tokens::Counted(9));
        // "seven b" has 7 bytes.
        for (usage, tokens) in [
            ("null", 3),
            (r#"{"prompt_tokens": 9}"#, 3),
            (r#"{"total_tokens": 9223372036854775808}"#, 23),
        ] {
            let body =
                format!(r#"{{"data": [{{"index": 0, "embedding": [0.5]}}], "usage": {usage}}}"#);
            let Answer::Vectors(_, counted) = answer(200, None, &body) else {
                panic!("no vectors: {usage}");
            };
            assert_eq!(counted, Tokens::Counted(tokens), "{usage}");
        }
    }

    #[test]
    fn invalid_vector_fails_only_its_own_text() {
        let inputs = ["0", "1"].map(|digest| Input {
            digest: digest.to_owned(),
            text: "text".to_owned(),
        });
        for nonsense in ["[null]", "[]", "[0, 0]", "[1e39]", "[1e-30]"] {
            let body = |second: &str| {
                format!(
                    r#"{{"data": [{{"index": 0, "embedding": {nonsense}}},
                                  {{"index": 1, "embedding": {second}}}]}}"#
                )
            };
            let Answer::Vectors(made, _) = vectors(body("[1]").as_bytes(), &inputs) else {
                panic!("no vectors: {nonsense}");
            };
            assert!(made[0].is_none() && made[1].is_some(), "{nonsense}");
            let all = vectors(body(nonsense).as_bytes(), &inputs);
            assert!(matches!(all, Answer::Failed { .. }), "{nonsense}");
        }
    }

    #[test]
    fn oversized_or_missing_vector_is_refused() {
        let long = format!(
            r#"{{"data": [{{"index": 0, "embedding": [{}]}}]}}"#,
            vec!["1"; DIMENSIONS + 1].join(",")
        );
        let too_long = answer(200, None, &long);
        assert!(matches!(too_long, Answer::TooLong(_, Tokens::Counted(3))));
        for body in [
            "<html>",
            r#"{"data": []}"#,
            r#"{"data": [{"index": 1, "embedding": [1]}]}"#,
        ] {
            assert_eq!(pause(200, None, body), Some((300, false)), "{body:.60}");
        }
    }

    #[test]
    fn busy_provider_is_deferred_for_the_requested_time() {
        assert_eq!(pause(429, Some("7"), ""), Some((7, true)));
        assert_eq!(pause(429, Some("1e9"), ""), Some((10, true)));
        assert_eq!(pause(429, Some("99999999"), ""), Some((86_400, true)));
        for nonsense in ["inf", "nan", "-5", "Wed, 21 Oct 2015 07:28:00 GMT"] {
            assert_eq!(pause(429, Some(nonsense), ""), Some((10, true)));
        }
        let later = "Tue, 01 Jan 2999 00:00:00 GMT";
        assert_eq!(pause(429, Some(later), ""), Some((86_400, true)));
        let quota = r#"{"error": {"code": "insufficient_quota", "message": "pay"}}"#;
        assert_eq!(pause(429, None, quota), Some((300, true)));
        assert_eq!(pause(503, Some("3"), ""), Some((3, true)));
        assert_eq!(pause(502, None, "<html>"), Some((10, false)));
        assert_eq!(pause(401, None, ""), Some((300, false)));
    }

    #[test]
    fn call_is_retried_only_while_its_outcome_is_unknown() {
        let is_open = |answer| matches!(answer, Answer::Failed { is_open: true, .. });
        for (error, expected) in [
            (HttpError::Unreachable(String::new()), false),
            (HttpError::HungUp(String::new()), true),
            (HttpError::TimedOut(Duration::ZERO), true),
            (HttpError::BrokenOff(String::new()), true),
            (HttpError::TooLarge(1), false),
        ] {
            assert_eq!(is_open(lost(&error)), expected, "{error}");
        }
        for (status, expected) in [
            (409, true),
            (429, false),
            (500, false),
            (504, true),
            (524, true),
        ] {
            assert_eq!(is_open(answer(status, None, "")), expected, "{status}");
        }
    }

    #[test]
    fn gateway_timeout_may_have_a_cost() {
        for (status, expected) in [(504, true), (524, true), (502, false), (429, false)] {
            let Answer::Failed { tokens, .. } = answer(status, None, "<html>") else {
                panic!("{status} is no failure");
            };
            assert_eq!(tokens == Tokens::Unknown, expected, "{status}");
        }
    }

    #[test]
    fn refusal_quotes_the_providers_message() {
        let body = r#"{"error": {"message": "too long"}}"#;
        let Answer::Refused(reason) = answer(400, None, body) else {
            panic!("not refused");
        };
        assert!(reason.ends_with("400 Bad Request: too long"), "{reason}");
    }

    #[test]
    fn api_key_is_never_revealed() {
        let body = r#"{"error": {"message": "no such key: key-of-the-tests"}}"#;
        let Answer::Failed { reason, .. } = answer(401, None, body) else {
            panic!("not put off");
        };
        assert!(reason.ends_with("no such key: (the key)"), "{reason}");
    }
}
