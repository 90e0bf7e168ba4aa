//! A provider's usage in the ledger's units, which do not overlap.

use std::collections::BTreeMap;

use serde_json::Value;

use crate::endpoint::Endpoint;

pub const INPUT: &str = "input_token";
pub const OUTPUT: &str = "output_token";

/// Items of a response that OpenAI bills per call, and their units.
const BILLED_TOOLS: [(&str, &str); 4] = [
    ("web_search_call", "web_search"),
    ("file_search_call", "file_search"),
    ("code_interpreter_call", "code_interpreter"),
    ("image_generation_call", "image_generation"),
];

/// What a call used.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct Usage {
    pub units: BTreeMap<&'static str, u64>,
    /// Part of the output.
    pub reasoning_tokens: Option<u64>,
}

impl Usage {
    /// What a non-streamed response reports; `None` if it reports no tokens.
    pub fn reported(route: Endpoint, response: &Value) -> Option<Self> {
        let (mut usage, reported) = (Self::default(), &response["usage"]);
        match route {
            Endpoint::Chat | Endpoint::Embeddings => usage.add_openai(reported, "prompt", "completion"),
            Endpoint::Responses => usage.add_openai(reported, "input", "output"),
            Endpoint::Messages | Endpoint::CountTokens => usage.add_anthropic(reported),
        }
        if usage.units.is_empty() {
            return None;
        }
        for (kind, unit) in BILLED_TOOLS {
            let calls = items(&response["output"]).filter(|it| it["type"] == kind);
            usage.add(unit, calls.count() as u64);
        }
        // These cost more per token than the model's prices say.
        let tiers = [&response["service_tier"], &reported["speed"]];
        let is_premium = tiers.iter().any(|it| *it == "priority" || *it == "fast");
        usage.add("priority_request", is_premium.into());
        Some(usage)
    }

    pub fn add(&mut self, unit: &'static str, quantity: u64) {
        if quantity > 0 {
            let sum = self.units.entry(unit).or_default();
            *sum = sum.saturating_add(quantity);
        }
    }

    /// Input includes what was read from or written to the cache.
    fn add_openai(&mut self, usage: &Value, input: &str, output: &str) {
        let [read, written] = [input, output].map(|it| &usage[format!("{it}_tokens_details")]);
        let [input, output] = [input, output].map(|it| count(&usage[format!("{it}_tokens")]));
        let cached = count(&read["cached_tokens"]).min(input);
        let cache_write = count(&read["cache_write_tokens"]).min(input - cached);
        self.add(INPUT, input - cached - cache_write);
        self.add("cached_input_token", cached);
        self.add("cache_write_token", cache_write);
        // Some providers count reasoning only in the total.
        let rest = count(&usage["total_tokens"]).saturating_sub(input);
        self.add(OUTPUT, output.max(rest));
        // Also counted as input or output: a price for this unit is a surcharge.
        self.add("audio_token", count(&read["audio_tokens"]));
        self.add("audio_token", count(&written["audio_tokens"]));
        self.reasoning_tokens = written["reasoning_tokens"].as_u64();
    }

    /// Input excludes the cache, and the totals exclude compaction.
    fn add_anthropic(&mut self, usage: &Value) {
        let compactions = items(&usage["iterations"]).filter(|it| it["type"] == "compaction");
        for part in std::iter::once(usage).chain(compactions) {
            let cache_write = count(&part["cache_creation_input_tokens"]);
            let for_an_hour = count(&part["cache_creation"]["ephemeral_1h_input_tokens"]);
            self.add(INPUT, count(&part["input_tokens"]));
            self.add(
                "cached_input_token",
                count(&part["cache_read_input_tokens"]),
            );
            self.add("cache_write_token", cache_write.saturating_sub(for_an_hour));
            self.add("cache_write_1h_token", for_an_hour);
            self.add(OUTPUT, count(&part["output_tokens"]));
        }
        let searches = &usage["server_tool_use"]["web_search_requests"];
        self.add("web_search", count(searches));
        self.reasoning_tokens = usage["output_tokens_details"]["thinking_tokens"].as_u64();
    }
}

fn count(value: &Value) -> u64 {
    value.as_u64().unwrap_or_default()
}

/// The items of an array; none of anything else.
pub fn items(value: &Value) -> impl Iterator<Item = &Value> {
    value.as_array().into_iter().flatten()
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;

    fn units(route: Endpoint, response: Value) -> Value {
        json!(Usage::reported(route, &response).map(|it| it.units))
    }

    #[test]
    fn openais_input_includes_the_cache() {
        let usage = json!({
            "input_tokens": 100, "output_tokens": 30, "total_tokens": 130,
            "input_tokens_details": {"cached_tokens": 60, "cache_write_tokens": 15},
            "output_tokens_details": {"reasoning_tokens": 20},
        });
        let response = json!({"usage": usage, "output": [{"type": "web_search_call"}]});
        assert_eq!(
            units(Endpoint::Responses, response),
            json!({
                "input_token": 25, "cached_input_token": 60, "cache_write_token": 15,
                "output_token": 30, "web_search": 1,
            })
        );
    }

    #[test]
    fn anthropics_cache_writes_are_split_by_lifetime_and_compaction_is_added() {
        let usage = json!({
            "input_tokens": 10, "output_tokens": 5, "cache_read_input_tokens": 60,
            "cache_creation_input_tokens": 30, "cache_creation": {"ephemeral_1h_input_tokens": 12},
            "iterations": [
                {"type": "compaction", "input_tokens": 1000, "output_tokens": 100},
                {"type": "message", "input_tokens": 10, "output_tokens": 5},
            ],
        });
        assert_eq!(
            units(Endpoint::Messages, json!({"usage": usage})),
            json!({
                "input_token": 1010, "cached_input_token": 60, "cache_write_token": 18,
                "cache_write_1h_token": 12, "output_token": 105,
            })
        );
    }

    #[test]
    fn usage_of_nothing_is_no_report() {
        let zeros = json!({"usage": {"prompt_tokens": 0, "completion_tokens": 0}});
        assert_eq!(units(Endpoint::Chat, zeros), Value::Null);
        assert_eq!(units(Endpoint::Chat, json!([])), Value::Null);
    }
}
