//! A client's request. Only its top level is parsed: every member that the gateway does not change
//! reaches the provider byte for byte.

use std::collections::BTreeMap;
use std::fmt::Display;
use std::ops::Range;

use devart_core::replay::misses::NOT_IDENTIFYING;
use serde::Deserialize;
use serde::de::DeserializeOwned;
use serde_json::Value;
use serde_json::value::RawValue;
use uuid::Uuid;

use crate::digest::{self, Sha256};
use crate::endpoint::Endpoint;
use crate::error::GatewayError;
use crate::turn::Turn;
use crate::walk::{Found, Place, walk};
use crate::{estimate, gemini, usage, wire};

/// A call is refused if it cannot afford this many output tokens.
const LEAST_OUTPUT: u32 = 1024;

/// The maximum length of a service's name.
const LONGEST_MODEL: usize = 200;

/// Members that are large and rarely change between the calls of a conversation.
const STABLE: [&str; 4] = ["tools", "system", "instructions", "systemInstruction"];

/// The values with which a later attempt's request is compared.
pub struct Identity {
    /// Equal for requests that are equal as JSON, apart from [`NOT_IDENTIFYING`].
    pub digest: Uuid,
    pub turn: Turn,
}

/// A parsed request.
#[derive(Debug)]
pub struct ModelRequest {
    pub route: Endpoint,
    pub model: String,
    pub streamed: bool,
    /// Whether the client itself asked for usage in a chat stream.
    pub wants_usage: bool,
    /// The client's output cap; 0 on routes without output.
    pub cap: Option<u32>,
    /// The lowest cap that is still useful.
    pub least_output: u32,
    pub choices: u32,
    pub input_unit: &'static str,
    pub input: estimate::Input,
    body: String,
    /// The byte range of each member's value in the body, in the client's order.
    members: Vec<(String, Range<usize>)>,
}

impl ModelRequest {
    pub fn parse(route: Endpoint, body: Vec<u8>) -> Result<Self, GatewayError> {
        let not_json = |problem: &dyn Display| {
            GatewayError::invalid_request(format!("The body is not a JSON object: {problem}"))
        };
        let body = String::from_utf8(body).map_err(|_| not_json(&"it is not UTF-8"))?;
        let mut request = Self {
            route,
            model: String::new(),
            streamed: false,
            wants_usage: false,
            cap: Some(0),
            least_output: 0,
            choices: 1,
            input_unit: estimate::input_unit(&body),
            input: estimate::input(&body),
            members: members(&body).map_err(|error| not_json(&error))?,
            body,
        };
        if route != Endpoint::Conversations {
            request.read_model()?;
        }
        if route == Endpoint::GenerateContent {
            request.read_generation_config()?;
        } else if route.has_output() {
            request.read_output()?;
        }
        Ok(request)
    }

    fn read_model(&mut self) -> Result<(), GatewayError> {
        let model: Option<String> = self.member("model", "a string")?;
        self.model = model.filter(|it| is_model_name(it)).ok_or_else(|| {
            GatewayError::invalid_request("`model` must be the name of a model: devart model list")
        })?;
        Ok(())
    }

    fn read_output(&mut self) -> Result<(), GatewayError> {
        if self.route == Endpoint::Responses && self.value("background") == true {
            return Err(GatewayError::invalid_request(
                "`background` is not supported: the gateway could not meter the response.",
            ));
        }
        self.streamed = self.member("stream", "true or false")?.unwrap_or(false);
        self.wants_usage = self.value("stream_options")["include_usage"] == true;
        self.cap = None;
        for name in self.route.cap_members() {
            self.cap = self.cap.into_iter().chain(self.count(name)?).min();
        }
        if self.route == Endpoint::Chat {
            self.choices = self.count("n")?.unwrap_or(1);
        }
        // Anthropic refuses a cap that is not above the thinking budget.
        let thinking = self.value("thinking")["budget_tokens"].as_u64();
        self.least_output = thinking.map_or(0, |it| clamp(it.saturating_add(1)));
        self.least_output = self.least_output.max(LEAST_OUTPUT);
        Ok(())
    }

    fn read_generation_config(&mut self) -> Result<(), GatewayError> {
        let name = gemini::CONFIG.into_iter().find(|it| self.has(it));
        let config = name.map(|it| self.value(it)).unwrap_or_default();
        if !config.is_object() && !config.is_null() {
            return Err(GatewayError::invalid_request(
                "`generationConfig` must be an object.",
            ));
        }
        // Gemini takes 0 for no value.
        let count = |name: &str| {
            let value = gemini::field(&config, name);
            match gemini::number(value).filter(|it| *it >= 0.0 && it.fract() == 0.0) {
                None if !value.is_null() => Err(GatewayError::invalid_request(format!(
                    "`{name}` must be a positive integer."
                ))),
                number => Ok(number.map(|it| clamp(it as u64)).filter(|it| *it > 0)),
            }
        };
        self.cap = count("maxOutputTokens")?;
        self.choices = count("candidateCount")?.unwrap_or(1);
        // The cap includes thinking, so it must leave room for text. A budget of -1 is automatic.
        let budget = gemini::field(gemini::field(&config, "thinkingConfig"), "thinkingBudget");
        let budget = gemini::number(budget).map_or(0, |it| it as u64);
        self.least_output = clamp(budget.saturating_add(LEAST_OUTPUT.into()));
        Ok(())
    }

    pub fn raw(&self, name: &str) -> Option<&str> {
        self.all().find(|it| it.0 == name).map(|(_, raw)| raw)
    }

    /// The name and the JSON of each member.
    pub fn all(&self) -> impl Iterator<Item = (&str, &str)> {
        let members = self.members.iter();
        members.map(|(name, at)| (name.as_str(), &self.body[at.clone()]))
    }

    pub fn has(&self, name: &str) -> bool {
        self.raw(name).is_some_and(|raw| raw != "null")
    }

    /// Whether the body has this text.
    pub fn contains(&self, text: &str) -> bool {
        self.body.contains(text)
    }

    /// The id of the stored response that it continues, or null.
    pub fn previous_response(&self) -> Value {
        match self.route.is_anthropic() {
            true => self.value("thread")["previous_message_id"].clone(),
            false => self.value("previous_response_id"),
        }
    }

    /// Whether Anthropic stores its response in a thread.
    pub fn has_thread(&self) -> bool {
        self.route == Endpoint::Messages && self.has("thread")
    }

    /// Its strings in this place, including those of tools that the conversation adds.
    pub fn find(&self, place: Place) -> impl Iterator<Item = Found<'_>> {
        self.walk().filter(move |it| it.place == place)
    }

    /// All strings and options on which the provider acts.
    pub fn walk(&self) -> impl Iterator<Item = Found<'_>> {
        walk(&self.body, self.route.is_gemini())
    }

    /// The body as the client sent it.
    pub fn text(&self) -> &str {
        &self.body
    }

    /// The size of the body, in bytes.
    pub fn size(&self) -> usize {
        self.body.len()
    }

    /// The input tokens to hold money for.
    pub fn held_input_tokens(&self) -> u64 {
        estimate::with_framing(self.input.tokens, self.has("tools"))
    }

    /// The service tiers that it asks for.
    pub fn tiers(&self) -> Vec<&'static str> {
        let tier = self.raw("service_tier").or(self.raw("serviceTier"));
        let tier = wire::parse(tier.unwrap_or("null"));
        usage::known_tiers(&tier, &self.value("speed"), &self.value("inference_geo"))
    }

    pub fn value(&self, name: &str) -> Value {
        let raw = self.raw(name).unwrap_or("null");
        wire::parse(raw)
    }

    fn member<'a, T: Deserialize<'a>>(
        &'a self,
        name: &str,
        expected: &str,
    ) -> Result<Option<T>, GatewayError> {
        serde_json::from_str(self.raw(name).unwrap_or("null"))
            .map_err(|_| GatewayError::invalid_request(format!("`{name}` must be {expected}.")))
    }

    fn count(&self, name: &str) -> Result<Option<u32>, GatewayError> {
        // `max_tokens: 0` only warms the cache. Some clients write 500 as 500.0.
        let least = if name == "max_tokens" { 0.0 } else { 1.0 };
        match self.member::<f64>(name, "a positive integer")? {
            Some(count) if count < least || count.fract() != 0.0 => Err(
                GatewayError::invalid_request(format!("`{name}` must be a positive integer.")),
            ),
            count => Ok(count.map(|it| clamp(it as u64))),
        }
    }

    /// The body with the `changed` members set to their JSON, and the `dropped` members removed.
    pub fn edited(&self, changed: &[(&str, impl Display)], dropped: &[&str]) -> Vec<u8> {
        join(&self.body, &self.members, changed, dropped).into_bytes()
    }

    /// Computes the identity for replay. This reads the whole request, so it is done only for
    /// tasks.
    pub fn identity(&self) -> Identity {
        let members: BTreeMap<&str, &str> = self.all().collect();
        let mut hash = Sha256::new_with_prefix(self.route.name());
        let mut parsed = Value::Null;
        for (name, raw) in members {
            if !NOT_IDENTIFYING.contains(&name) {
                let mut value = serde_json::from_str::<Value>(raw).ok();
                if let Some(contents) = value.as_mut().filter(|_| name == "contents") {
                    gemini::remove_call_ids(contents);
                }
                hash.update(format!("{name:?}:"));
                match &value {
                    Some(value) => digest::add_json(&mut hash, value),
                    None => hash.update(raw),
                }
                parsed[name] = value.unwrap_or_default();
            }
        }
        Identity {
            digest: digest::short(hash),
            turn: Turn::of(self.route, &parsed, self.raw("tools").unwrap_or_default()),
        }
    }

    /// The items of the conversation. Empty if it is not a list.
    pub fn messages(&self) -> Vec<&RawValue> {
        let list = self.raw(self.route.conversation_member());
        let messages = list.map(serde_json::from_str::<Vec<&RawValue>>);
        messages.and_then(Result::ok).unwrap_or_default()
    }

    /// Its members as they are stored. `without_list` leaves out the conversation.
    pub fn stored_members(&self, without_list: bool) -> Vec<String> {
        let (mut parts, mut rest) = (Vec::new(), String::new());
        for (name, raw) in self.all() {
            if STABLE.contains(&name) {
                parts.push(format!("\"{name}\":{raw}"));
            } else if !without_list || name != self.route.conversation_member() {
                push_member(&mut rest, name, raw);
            }
        }
        parts.push(rest);
        parts
    }
}

pub fn is_model_name(name: &str) -> bool {
    (1..=LONGEST_MODEL).contains(&name.chars().count()) && !name.contains(char::is_control)
}

/// Parses a part of a request. If a member is repeated, the last one counts, as for providers.
pub fn read<T: DeserializeOwned>(json: &str) -> Option<T> {
    serde_json::from_str(json)
        .or_else(|_| serde_json::from_value(wire::parse(json)))
        .ok()
}

/// The body with this `model` in place of its own, for routes with it in the path. Invalid JSON
/// stays as it is.
pub fn with_model(body: Vec<u8>, model: &str) -> Vec<u8> {
    let Ok(members) = serde_json::from_slice::<BTreeMap<String, &RawValue>>(&body) else {
        return body;
    };
    let mut text = format!("\"model\":{}", Value::from(model));
    for (name, raw) in members.iter().filter(|it| it.0 != "model") {
        push_member(&mut text, name, raw.get());
    }
    format!("{{{text}}}").into_bytes()
}

/// [`ModelRequest::edited`] for an object within a request. Anything else stays as it is.
pub fn edited(json: &str, changed: &[(&str, impl Display)], dropped: &[&str]) -> String {
    match members(json) {
        Ok(members) => join(json, &members, changed, dropped),
        Err(_) => json.to_owned(),
    }
}

fn join(
    json: &str,
    members: &[(String, Range<usize>)],
    changed: &[(&str, impl Display)],
    dropped: &[&str],
) -> String {
    let is_kept = |name: &str| !dropped.contains(&name) && changed.iter().all(|it| it.0 != name);
    let mut object = String::with_capacity(json.len() + 256);
    object.push('{');
    for (name, at) in members.iter().filter(|it| is_kept(&it.0)) {
        push_member(&mut object, name, &json[at.clone()]);
    }
    for (name, value) in changed {
        push_member(&mut object, name, &value.to_string());
    }
    object.push('}');
    object
}

/// Locates the top-level members. If one is repeated, only the last is kept, so that the provider
/// and the gateway read the same value.
fn members(body: &str) -> serde_json::Result<Vec<(String, Range<usize>)>> {
    let members: BTreeMap<String, &RawValue> = serde_json::from_str(body)?;
    let place = |raw: &str| {
        let start = raw.as_ptr().addr() - body.as_ptr().addr();
        start..start + raw.len()
    };
    let members = members.into_iter();
    let mut members: Vec<_> = members.map(|(name, it)| (name, place(it.get()))).collect();
    members.sort_by_key(|(_, at)| at.start);
    Ok(members)
}

fn push_member(members: &mut String, name: &str, raw: &str) {
    if !matches!(members.as_str(), "" | "{") {
        members.push(',');
    }
    members.push_str(&Value::from(name).to_string());
    members.push(':');
    members.push_str(raw);
}

/// Clamps a count to the range of a Postgres `int`.
fn clamp(count: u64) -> u32 {
    u32::try_from(count)
        .unwrap_or(u32::MAX)
        .min(i32::MAX as u32)
}

#[cfg(test)]
mod tests {
    use super::*;

    fn chat(body: &str) -> ModelRequest {
        ModelRequest::parse(Endpoint::Chat, body.into()).expect("valid")
    }

    #[test]
    fn unchanged_fields_reach_the_provider_byte_for_byte() {
        let request = chat(r#"{"z": {"b": 1.50, "a": "\u00e9"}, "model": "m", "n": 9, "n": 8}"#);
        assert_eq!(
            request.edited(&[("model", Value::from("up"))], &[]),
            br#"{"z":{"b": 1.50, "a": "\u00e9"},"n":8,"model":"up"}"#
        );
    }

    #[test]
    fn identical_means_equal_json_whatever_the_streaming_and_metadata() {
        let digest = chat(r#"{"model":"m","messages":[{"a":1,"b":"é"}]}"#)
            .identity()
            .digest;
        let same =
            r#"{"messages": [{"b":"\u00e9", "a":1}], "model":"m", "stream":true, "user":"u"}"#;
        assert_eq!(chat(same).identity().digest, digest);
        assert_ne!(
            chat(r#"{"model":"m","messages":[{"a":2,"b":"é"}]}"#)
                .identity()
                .digest,
            digest
        );
    }
}
