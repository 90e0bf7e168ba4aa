//! Estimates of the audio in Chat Completions, for holds and for calls without reported usage.

use base64::Engine;
use base64::engine::general_purpose::STANDARD;
use serde_json::Value;

use crate::endpoint::Endpoint;
use crate::request::ModelRequest;
use crate::usage::{Usage, items};
use crate::{estimate, wire};

const INPUT_TOKENS_PER_SECOND: u64 = 10;
const OUTPUT_TOKENS_PER_SECOND: u64 = 20;

/// Compressed speech rarely has less than 32 kbit/s.
const COMPRESSED_BYTES_PER_SECOND: u64 = 4000;

/// The lowest bit rate of MP3 is 8 kbit/s.
const FEWEST_BYTES_PER_SECOND: u64 = 1000;

/// Streamed audio has 16 bits at 24 kHz.
const STREAMED_BYTES_PER_SECOND: u64 = 48_000;

/// The assumed length of an earlier reply that a request names by its id.
const EARLIER_REPLY_SECONDS: u64 = 60;

/// A reply has at most 16,384 tokens.
const MOST_REPLY_TOKENS: u64 = 16_384;

/// Whether the request asks for a spoken reply.
pub fn is_requested(request: &ModelRequest) -> bool {
    items(&request.value("modalities")).any(|it| it == "audio")
}

/// The audio tokens in a request's messages.
pub fn input_tokens(request: &ModelRequest) -> u64 {
    let reply = EARLIER_REPLY_SECONDS * OUTPUT_TOKENS_PER_SECOND;
    tokens_at(request, COMPRESSED_BYTES_PER_SECOND, reply)
}

/// How many more audio tokens than [`input_tokens`] the messages can have.
pub fn most_further_tokens(request: &ModelRequest) -> u64 {
    tokens_at(request, FEWEST_BYTES_PER_SECOND, MOST_REPLY_TOKENS) - input_tokens(request)
}

fn tokens_at(request: &ModelRequest, bytes_per_second: u64, reply_tokens: u64) -> u64 {
    if request.route != Endpoint::Chat || !request.contains("audio\"") {
        return 0;
    }
    let mut tokens = 0;
    for message in request.messages() {
        if !message.get().contains("audio\"") {
            continue;
        }
        let message = wire::parse(message.get());
        if message["audio"]["id"].is_string() {
            tokens += reply_tokens;
        }
        for data in items(&message["content"]).filter_map(|it| it["input_audio"]["data"].as_str()) {
            tokens += seconds(data, bytes_per_second) * INPUT_TOKENS_PER_SECOND;
        }
    }
    tokens
}

/// Adds the audio of a call whose provider reported no usage. Returns `output_tokens`, which counts
/// the audio's base64 as text, corrected.
pub fn add_estimate(
    usage: &mut Usage,
    request: &ModelRequest,
    response: &Value,
    output_tokens: u64,
) -> u64 {
    let (mut text, mut audio) = (output_tokens, 0);
    for choice in items(&response["choices"]) {
        if let Some(data) = choice["message"]["audio"]["data"].as_str() {
            text = text.saturating_sub(estimate::tokens(data.len()));
            audio += seconds(data, STREAMED_BYTES_PER_SECOND) * OUTPUT_TOKENS_PER_SECOND;
        }
    }
    usage.add_audio("audio_input_token", input_tokens(request));
    usage.add_audio("audio_output_token", audio);
    text + audio
}

/// The length of a recording. `bytes_per_second` applies unless it has the header of a WAV file.
fn seconds(base64: &str, bytes_per_second: u64) -> u64 {
    let stated = || {
        let header = STANDARD.decode(base64.get(..44)?).ok()?;
        let rate = u32::from_le_bytes(header.get(28..32)?.try_into().ok()?);
        (header.get(8..16)? == b"WAVEfmt " && rate > 0).then_some(u64::from(rate))
    };
    (base64.len() as u64 / 4 * 3).div_ceil(stated().unwrap_or(bytes_per_second))
}
