//! A provider's own rate limit. As Azure OpenAI does, it counts the input and the output cap when a
//! request arrives, and refunds nothing.

use std::time::{Duration, Instant};

use serde_json::{Value, json};

const WINDOW: Duration = Duration::from_secs(60);

/// The most requests and tokens in any minute.
pub struct Quota {
    requests: usize,
    tokens: u64,
    admitted: Vec<(Instant, u64)>,
}

fn tokens_of(request: &Value, input_tokens: u64) -> u64 {
    let names = ["max_tokens", "max_completion_tokens", "max_output_tokens"];
    let cap = names.into_iter().find_map(|it| request[it].as_u64());
    input_tokens.saturating_add(cap.unwrap_or(0))
}

impl Quota {
    pub fn new(requests: usize, tokens: u64) -> Self {
        Self {
            requests,
            tokens,
            admitted: Vec::new(),
        }
    }

    /// OpenAI's error for a request that would not fit into an unused minute.
    pub fn too_large(&self, request: &Value, input_tokens: u64) -> Option<Value> {
        let (limit, tokens) = (self.tokens, tokens_of(request, input_tokens));
        let message = format!(
            "Request too large for mock on tokens per min (TPM): Limit {limit}, Requested \
             {tokens}. The input or output tokens must be reduced in order to run successfully."
        );
        let error = json!({"message": message, "type": "tokens", "code": "rate_limit_exceeded"});
        (tokens > limit).then(|| json!({"error": error}))
    }

    /// Counts the request if it fits.
    pub fn admits(&mut self, request: &Value, input_tokens: u64) -> bool {
        let tokens = tokens_of(request, input_tokens);
        self.admitted.retain(|(at, _)| at.elapsed() < WINDOW);
        let fits =
            self.admitted.len() < self.requests && tokens <= self.tokens - self.tokens_used();
        if fits {
            self.admitted.push((Instant::now(), tokens));
        }
        fits
    }

    /// The used share of the fuller of the two limits, at the latest request.
    pub fn share_used(&self) -> f64 {
        let requests = self.admitted.len() as f64 / self.requests as f64;
        requests.max(self.tokens_used() as f64 / self.tokens as f64)
    }

    fn tokens_used(&self) -> u64 {
        self.admitted.iter().map(|(_, tokens)| tokens).sum()
    }
}
