//! Masks a runner's secrets in a request, before it is recorded, compared for replay or sent.

use std::borrow::Cow;

use devart_masking::{Fingerprints, TooCostly};
use serde_json::Value;

use crate::error::GatewayError;
use crate::request::ModelRequest;
use crate::walk::string_length;
use crate::wire;

/// A secret in these members is meant for the provider, such as the token of an MCP server.
const UNMASKED: [&str; 3] = ["model", "tools", "mcp_servers"];

/// The bytes that a search may hash: a multiple of the body's size, and a fixed amount.
const HASHED_PER_BYTE: usize = 8;
const HASHED_ANYWAY: usize = 4 << 20;

/// A request without a secret stays as it is, byte for byte.
pub fn mask(request: ModelRequest, secrets: &Fingerprints) -> Result<ModelRequest, GatewayError> {
    let mut allowance = request.size() * HASHED_PER_BYTE + HASHED_ANYWAY;
    let mut changed = Vec::new();
    for (name, json) in request.all().filter(|it| !UNMASKED.contains(&it.0)) {
        let masked = mask_strings(json, secrets, &mut allowance).map_err(|TooCostly| {
            GatewayError::invalid_request(
                "The request repeats the end of one of the runner's secrets too often to be \
                 masked. If that value is no secret, pass it with --plain-env.",
            )
        })?;
        changed.extend(masked.map(|it| (name, it)));
    }
    if changed.is_empty() {
        return Ok(request);
    }
    ModelRequest::parse(request.route, request.edited(&changed, &[]))
}

/// Masks the values, however the client has escaped them. `None` if none has a secret.
fn mask_strings(
    json: &str,
    secrets: &Fingerprints,
    allowance: &mut usize,
) -> Result<Option<String>, TooCostly> {
    let (mut masked, mut copied, mut end) = (String::new(), 0, 0);
    while let Some(start) = json[end..].find('"').map(|it| end + it)
        && let Some(length) = string_length(&json.as_bytes()[start..])
    {
        end = start + length;
        if json[end..].trim_ascii_start().starts_with(':') {
            continue;
        }
        let quoted = &json[start..end];
        let text = match quoted.contains('\\').then(|| wire::parse(quoted)) {
            Some(Value::String(text)) => Cow::Owned(text),
            _ => Cow::Borrowed(&quoted[1..length - 1]),
        };
        if let Some(text) = secrets.mask(&text, allowance)? {
            masked.extend([&json[copied..start], &Value::from(text).to_string()]);
            copied = end;
        }
    }
    Ok((copied > 0).then(|| masked + &json[copied..]))
}

#[cfg(test)]
mod tests {
    use devart_masking::MASK;

    use super::*;
    use crate::endpoint::Endpoint;

    fn masked(secrets: &[&str], input: &str) -> Option<String> {
        let secrets = Vec::from_iter(secrets.iter().map(|it| (*it).to_owned()));
        let sent = Fingerprints::of(&secrets, [7; 16]).to_string();
        let secrets = Fingerprints::parse(&sent, [7; 16])?;
        let body = format!(r#"{{"model": "m", "input": {input}, "tools": {input}}}"#);
        let request = ModelRequest::parse(Endpoint::Responses, body.into()).ok()?;
        let request = mask(request, &secrets).ok()?;
        assert_eq!(request.raw("tools"), Some(input));
        Some(request.raw("input")?.replace(MASK, "*"))
    }

    #[test]
    fn a_secret_is_masked_in_any_spelling_and_the_rest_stays_as_it_is() {
        let secrets = ["https://me:p/ü&ss@a.example", "me:p/ü&ss", "\"quoted\\ one"];
        let token = format!(
            "\"A=dvt_{0}_k3y_{0}\\nB=dvg_{0}_{0}_01ab\"",
            "0f".repeat(16)
        );
        for (input, expected) in [
            (r#""<https://me:p/ü&ss@a.example>""#, r#""<*>""#),
            (r#"["me:p\/\u00fc\u0026ss", 1.50]"#, r#"["*", 1.50]"#),
            (r#"{"a": "\"quoted\\ one\nme:p/ü&ss"}"#, r#"{"a": "*\n*"}"#),
            (r#""me:p/ü&ssme:p/ü&ss""#, r#""**""#),
            (r#""me:p/\u00fc&s \ud83c""#, r#""me:p/\u00fc&s \ud83c""#),
            (&token, r#""A=*\nB=*""#),
        ] {
            assert_eq!(masked(&secrets, input).as_deref(), Some(expected));
        }
    }

    #[test]
    fn a_search_that_would_take_too_long_is_refused() {
        let (secret, text) = (format!("b{}", "a".repeat(60_000)), "a".repeat(1000));
        assert_eq!(masked(&[&secret], &format!("\"{text}\"")), None);
    }
}
