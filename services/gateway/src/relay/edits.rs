//! The gateway's changes to a request, and how they are adjusted when a provider refuses them.

use serde_json::{Value, json};

use super::thinking;
use crate::endpoint::Endpoint;
use crate::gemini;
use crate::providers::Provider;
use crate::request::ModelRequest;
use crate::store::Admission;

const OLD_CAP: &str = "max_tokens";
const NEW_CAP: &str = "max_completion_tokens";

/// How providers say that they do not take a member.
const UNSUPPORTED: [&str; 5] = [
    "unsupported",
    "not supported",
    "not permitted",
    "unrecognized",
    "unknown",
];

/// How providers say that a cap exceeds the context or the model's longest reply.
const TOO_LARGE: [&str; 7] = [
    "context length",
    "context window",
    "context size",
    "too large",
    "must be <=",
    "less than or equal",
    "supported range",
];

/// The values that replace the client's members in the request to the provider.
pub struct Edits<'a> {
    request: &'a ModelRequest,
    provider: &'a Provider,
    upstream: &'a str,
    /// `None` leaves the client's cap, or its absence, as it is.
    cap: Option<u32>,
    cap_names: Vec<&'static str>,
    is_cap_renamed: bool,
    asks_for_usage: bool,
    is_usage_refused: bool,
    is_task: bool,
    /// The member `thinking` with the option to drop blocks.
    thinking: Option<Value>,
}

impl<'a> Edits<'a> {
    pub fn new(
        request: &'a ModelRequest,
        admission: &'a Admission,
        provider: &'a Provider,
        is_task: bool,
    ) -> Self {
        let (upstream, is_chat) = (&admission.upstream, request.route == Endpoint::Chat);
        let mut cap = gemini::sent_cap(request, upstream, admission.output_cap)
            .filter(|_| request.route != Endpoint::Compact);
        let mut cap_names = request.route.cap_members().to_vec();
        if is_chat {
            cap_names.retain(|name| request.has(name));
        }
        if is_chat && cap_names.is_empty() {
            cap_names.push(provider.chat_cap_name(upstream));
        } else if cap_names == [NEW_CAP] && provider.obeys_only_max_tokens() {
            cap_names.push(OLD_CAP);
        } else if cap == request.cap && cap_names.len() <= 1 {
            cap = None;
        }
        let lacks_usage = is_chat && request.streamed && !request.wants_usage;
        Self {
            request,
            provider,
            upstream,
            cap,
            cap_names,
            is_cap_renamed: false,
            asks_for_usage: lacks_usage && provider.takes_stream_options(upstream),
            is_usage_refused: false,
            is_task,
            thinking: match admission.drops_thinking {
                true => thinking::with_option(request),
                false => None,
            },
        }
    }

    /// Whether the body has the gateway's option to drop thinking blocks.
    pub fn drops_thinking(&self) -> bool {
        self.thinking.is_some()
    }

    /// Whether the body has an output cap.
    pub fn has_cap(&self) -> bool {
        self.cap.or(self.request.cap).is_some()
    }

    /// The body for the provider.
    pub fn body(&self) -> Vec<u8> {
        if self.request.route.is_gemini() {
            return gemini::body(self.request, self.upstream, self.cap);
        }
        let mut changed = vec![("model", json!(self.upstream))];
        let mut dropped: &[&str] = &[];
        if let Some(cap) = self.cap {
            dropped = self.request.route.cap_members();
            changed.extend(self.cap_names.iter().map(|name| (*name, json!(cap))));
        }
        if self.asks_for_usage {
            let options = self.request.value("stream_options");
            let mut options = options.as_object().cloned().unwrap_or_default();
            options.insert("include_usage".to_owned(), true.into());
            changed.push(("stream_options", options.into()));
        }
        changed.extend(self.thinking.clone().map(|it| ("thinking", it)));
        self.request.edited(&changed, dropped)
    }

    /// Adjusts to the provider's refusal of the body. Returns whether to send it again. Each of the
    /// four adjustments is made at most once.
    pub fn adjust(&mut self, error: &str) -> bool {
        let error = error.to_lowercase();
        let says = |phrases: &[&str]| phrases.iter().any(|it| error.contains(it));
        let (request, cap) = (self.request, self.cap.or(self.request.cap));
        let adds_options = self.asks_for_usage && !request.has("stream_options");
        let adds_cap = cap.is_some() && request.cap.is_none() && !request.route.is_anthropic();
        let can_rename = cap.is_some() && request.route == Endpoint::Chat && !self.is_cap_renamed;
        if self.is_task && self.thinking.is_none() && says(&[thinking::REFUSAL]) {
            self.thinking = thinking::with_option(request);
            return self.drops_thinking();
        }
        if adds_options && says(&["stream_options", "include_usage"]) {
            (self.asks_for_usage, self.is_usage_refused) = (false, true);
        } else if can_rename && says(&self.cap_names) && says(&UNSUPPORTED) {
            self.cap_names = vec![if self.cap_names == [OLD_CAP] {
                NEW_CAP
            } else {
                OLD_CAP
            }];
            (self.cap, self.is_cap_renamed) = (cap, true);
        } else if adds_cap && says(&TOO_LARGE) {
            // No reply can reach the cap, so the hold covers the call without it.
            self.cap = None;
        } else if adds_options {
            // Some servers do not say which member they refuse.
            self.asks_for_usage = false;
        } else {
            return false;
        }
        true
    }

    /// The provider has accepted the body: later calls skip the attempt with `stream_options`.
    pub fn accepted(&self) {
        if self.is_usage_refused {
            self.provider.refuse_stream_options(self.upstream);
        }
    }
}
