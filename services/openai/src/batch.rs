//! A batch of texts to embed, and its outcome.

use std::time::Duration;

use serde::Deserialize;
use uuid::Uuid;

/// The result of claiming texts to embed.
#[derive(Debug, Deserialize)]
#[serde(untagged)]
pub enum Claimed {
    Batch(Batch),
    /// Texts are waiting, but the service is over budget.
    Refused {
        refused: String,
    },
}

#[derive(Debug, Deserialize)]
pub struct Batch {
    pub model: String,
    pub inputs: Vec<Input>,
    /// The budget hold for the batch. `None` if the model is free.
    pub hold_id: Option<Uuid>,
    /// Reused when the same texts were sent together before with an unknown result.
    pub idempotency_key: Option<String>,
}

/// A text, identified by its digest.
#[derive(Debug, Clone, PartialEq, Eq, Deserialize)]
pub struct Input {
    pub digest: String,
    pub text: String,
}

/// The outcome of a batch. Texts in none of the lists are retried when their lease expires.
#[derive(Debug, Default, PartialEq)]
pub struct Outcome {
    /// Digests and vectors.
    pub embedded: Vec<(String, Vec<f32>)>,
    /// The digests of texts that can never be embedded, with the reasons.
    pub refused: Vec<(String, String)>,
    /// The deferred texts, if any.
    pub put_off: Option<PutOff>,
    /// The tokens to charge for.
    pub tokens: Tokens,
    /// Whether the provider replayed a stored idempotent response.
    pub is_replay: bool,
}

/// The provider's token count.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Tokens {
    Counted(u64),
    /// The request was sent, but its response was lost.
    Unknown,
}

impl Default for Tokens {
    fn default() -> Self {
        Self::Counted(0)
    }
}

impl Tokens {
    /// The count for the database, or `None` if it is unknown.
    pub fn known(self) -> Option<i64> {
        match self {
            Self::Counted(tokens) => Some(i64::try_from(tokens).unwrap_or(i64::MAX)),
            Self::Unknown => None,
        }
    }
}

/// Texts that are deferred for a retry.
#[derive(Debug, PartialEq, Eq)]
pub struct PutOff {
    pub digests: Vec<String>,
    pub reason: String,
    /// How long to wait before calling the provider again. `None` if one of the texts caused the
    /// error, in which case they are retried immediately in smaller batches.
    pub pause: Option<Duration>,
    /// Whether the provider asked for the pause.
    pub is_busy: bool,
    /// Whether the result is unknown, so that the same request must be repeated.
    pub is_open: bool,
}

impl Outcome {
    /// The outcome when none of the texts can be embedded.
    pub fn refused(inputs: Vec<Input>, reason: &str) -> Self {
        let refused = inputs.into_iter();
        Self {
            refused: refused
                .map(|input| (input.digest, reason.to_owned()))
                .collect(),
            ..Self::default()
        }
    }
}
