//! A provider's usage in the ledger's units, which do not overlap.

use std::collections::BTreeMap;

use rust_decimal::Decimal;
use serde::Serialize;
use serde_json::{Value, json};

use crate::endpoint::Endpoint;
use crate::gemini;

pub const INPUT: &str = "input_token";
pub const OUTPUT: &str = "output_token";

/// Items of a response that OpenAI bills per call, and their units.
const BILLED_TOOLS: [(&str, &str); 3] = [
    ("web_search_call", "web_search"),
    ("file_search_call", "file_search"),
    ("code_interpreter_call", "code_interpreter"),
];

/// Service tiers, speeds and regions that change the price of a token.
const TIERS: [&str; 5] = ["flex", "priority", "fast", "ultrafast", "us"];

/// The JSON pointers at which providers other than OpenAI report cached input tokens.
const CACHED: [&str; 5] = [
    "/prompt_cache_hit_tokens",
    "/cached_tokens",
    "/num_cached_tokens",
    "/cached_prompt_text_tokens",
    "/cache_read_input_tokens",
];

/// A stated cost this large is assumed not to be in dollars.
const IMPLAUSIBLE_USD: u32 = 10_000;

/// The usage of a call.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct Usage {
    pub units: BTreeMap<&'static str, u64>,
    /// The reasoning tokens, which are included in the output tokens.
    pub reasoning_tokens: Option<u64>,
    /// The usage of other models, which is not included in the units.
    pub other_models: Vec<OtherModel>,
}

/// The usage of an advisor, a server-side fallback or the image tool.
#[derive(Debug, Clone, PartialEq, Eq, Serialize)]
pub struct OtherModel {
    pub model: String,
    pub tokens: BTreeMap<&'static str, u64>,
    pub is_image_tool: bool,
}

impl OtherModel {
    pub fn new(model: &str, usage: Usage) -> Self {
        Self {
            model: model.replace('\0', ""),
            tokens: usage.units,
            is_image_tool: false,
        }
    }
}

impl Usage {
    /// The usage that a non-streamed response reports, or `None` if it reports no tokens.
    pub fn reported(route: Endpoint, response: &Value) -> Option<Self> {
        let reported = match &response["usage"] {
            Value::Null => &response["x_groq"]["usage"],
            reported => reported,
        };
        let mut usage = Self::default();
        match route {
            Endpoint::Embeddings => {
                let names = ["prompt_tokens", "input_tokens", "total_tokens"];
                usage.add(
                    INPUT,
                    names
                        .iter()
                        .map(|it| count(&reported[it]))
                        .fold(0, u64::max),
                );
            }
            Endpoint::Chat
                if reported["prompt_tokens"].is_null() && reported["input_tokens"].is_number() =>
            {
                usage.add_openai(reported, "input", "output");
            }
            Endpoint::Chat => usage.add_openai(reported, "prompt", "completion"),
            Endpoint::Responses | Endpoint::Compact => {
                usage.add_openai(reported, "input", "output")
            }
            Endpoint::Messages => usage.add_anthropic(reported),
            // The other routes are free, or Gemini's.
            _ => (),
        }
        if usage.units.is_empty() {
            return None;
        }
        for (kind, unit) in BILLED_TOOLS {
            let calls = items(&response["output"]).filter(|it| it["type"] == kind);
            // Opening a page and finding text in it are part of a search.
            let is_free = |it: &Value| {
                matches!(
                    it["action"]["type"].as_str(),
                    Some("open_page" | "find" | "find_in_page")
                )
            };
            usage.add(unit, calls.filter(|it| !is_free(it)).count() as u64);
        }
        Some(usage)
    }

    pub fn add(&mut self, unit: &'static str, quantity: u64) {
        if quantity > 0 {
            let sum = self.units.entry(unit).or_default();
            *sum = sum.saturating_add(quantity);
        }
    }

    /// Chat Completions reports cache writes without their lifetimes. They get the unit in which
    /// the input was held.
    pub fn assume_lifetime(&mut self, held_unit: &'static str, reported: &Value) {
        let lifetimes = [
            "/input_tokens_details/cache_write_tokens_details",
            "/prompt_tokens_details/cache_write_tokens_details",
            "/cache_creation",
            "/iterations",
        ];
        let is_reported = |it: &str| reported.pointer(it).is_some_and(|it| !it.is_null());
        if held_unit != INPUT
            && !lifetimes.into_iter().any(is_reported)
            && let Some(tokens) = self.units.remove("cache_write_token")
        {
            self.add(held_unit, tokens);
        }
    }

    /// Adds audio in OpenAI's format to its own unit and to the total, `audio_token`. It is also
    /// counted as input or output, so its price is a surcharge.
    pub fn add_audio(&mut self, unit: &'static str, tokens: u64) {
        self.add(unit, tokens);
        self.add("audio_token", tokens);
    }

    /// Adds usage in OpenAI's format, whose input count includes cache reads and writes.
    fn add_openai(&mut self, usage: &Value, input: &str, output: &str) {
        let [read, written] = [input, output].map(|it| &usage[format!("{it}_tokens_details")]);
        let [input, output] = [input, output].map(|it| count(&usage[format!("{it}_tokens")]));
        let elsewhere = CACHED.iter().filter_map(|it| usage.pointer(it)).map(count);
        let cached = elsewhere
            .fold(count(&read["cached_tokens"]), u64::max)
            .min(input);
        let cache_write = count(&read["cache_write_tokens"])
            .max(count(&usage["cache_creation_input_tokens"]))
            .min(input - cached);
        self.add(INPUT, input - cached - cache_write);
        self.add("cached_input_token", cached);
        let for_12_hours =
            count(&read["cache_write_tokens_details"]["ttl_12h_tokens"]).min(cache_write);
        self.add("cache_write_token", cache_write - for_12_hours);
        self.add("cache_write_12h_token", for_12_hours);
        // Some providers count reasoning only in the total.
        let rest = count(&usage["total_tokens"]).saturating_sub(input);
        self.add(OUTPUT, output.max(rest));
        let audio = count(&read["audio_tokens"]);
        let cached_audio = audio.saturating_sub(input - cached).min(cached);
        self.add_audio("audio_input_token", audio - cached_audio);
        self.add_audio("audio_cached_token", cached_audio);
        self.add_audio("audio_output_token", count(&written["audio_tokens"]));
        self.reasoning_tokens = written["reasoning_tokens"].as_u64();
    }

    /// Adds tokens in Anthropic's format, whose input count excludes cache reads and writes.
    fn add_anthropic_tokens(&mut self, part: &Value) {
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

    fn add_other_model(&mut self, part: &Value) {
        let mut other = Self::default();
        other.add_anthropic_tokens(part);
        let model = part["model"].as_str().unwrap_or_default();
        self.other_models.push(OtherModel::new(model, other));
        self.units.entry(INPUT).or_default();
    }

    /// Adds usage in Anthropic's format. Its totals exclude compaction and advisors. After a
    /// fallback they cover only the last model, so each attempt is counted instead. An attempt that
    /// was declined before any output is usually free.
    fn add_anthropic(&mut self, usage: &Value) {
        let parts = || items(&usage["iterations"]);
        let has_fallback = parts().any(|it| it["type"] == "fallback_message");
        if !has_fallback {
            // After a compaction, only a stream's iterations have the lifetimes of cache writes.
            let own = parts().filter(|it| it["type"] == "message");
            let hourly = own.map(|it| count(&it["cache_creation"]["ephemeral_1h_input_tokens"]));
            let mut totals = usage.clone();
            if let Some(totals) = totals.as_object_mut() {
                let hourly = hourly.fold(0, u64::saturating_add);
                totals
                    .entry("cache_creation")
                    .or_insert(json!({"ephemeral_1h_input_tokens": hourly}));
            }
            self.add_anthropic_tokens(&totals);
        }
        for part in parts() {
            match part["type"].as_str().unwrap_or_default() {
                "message" if !has_fallback || count(&part["output_tokens"]) == 0 => (),
                "compaction" => self.add_anthropic_tokens(part),
                "message" if part["model"].is_null() => self.add_anthropic_tokens(part),
                _ => self.add_other_model(part),
            }
        }
        let searches = &usage["server_tool_use"]["web_search_requests"];
        self.add("web_search", count(searches));
        self.reasoning_tokens = usage["output_tokens_details"]["thinking_tokens"].as_u64();
    }
}

/// Whether it is one of OpenAI's chat models that search once per call, and do not report it.
pub fn always_searches(model: &str) -> bool {
    model.contains("gpt-") && model.contains("-search-")
}

/// The service tiers in which a response was served.
pub fn tiers(response: &Value) -> Vec<&'static str> {
    let usage = &response["usage"];
    let of_gemini = gemini::usage::tier(response);
    let tier = response.get("service_tier").unwrap_or(&of_gemini);
    known_tiers(tier, &usage["speed"], &usage["inference_geo"])
}

/// Returns the given values that change the price. OpenAI's tier `fast` is `priority` by another
/// name; Anthropic's speed `fast` has its own price.
pub fn known_tiers(tier: &Value, speed: &Value, region: &Value) -> Vec<&'static str> {
    let tier = if tier == "fast" {
        Some("priority")
    } else {
        tier.as_str()
    };
    let given = [tier, speed.as_str(), region.as_str()];
    let is_given = |name: &&str| {
        given
            .iter()
            .flatten()
            .any(|it| it.eq_ignore_ascii_case(name))
    };
    TIERS.into_iter().filter(is_given).collect()
}

/// The cost that a provider states in its usage, as OpenRouter, Perplexity and xAI do.
pub fn billed_usd(usage: &Value) -> Option<Decimal> {
    let amount = |value: &Value| {
        let amount = value.as_f64().filter(|it| (0.0..1e15).contains(it))?;
        format!("{amount:.12}").parse::<Decimal>().ok()
    };
    let ticks = || Some(amount(&usage["cost_in_usd_ticks"])? * Decimal::new(1, 10));
    let cost = &usage["cost"];
    let mut usd = amount(cost.get("total_cost").unwrap_or(cost)).or_else(ticks)?;
    if usage["is_byok"] == true {
        // With the user's own key, `cost` is only OpenRouter's fee.
        usd += amount(&usage["cost_details"]["upstream_inference_cost"])?;
    }
    // Some proxies write 0 for a cost that they do not know.
    let is_known = !usd.is_zero() || usage["is_byok"] == false;
    (is_known && usd < IMPLAUSIBLE_USD.into()).then(|| usd.normalize())
}

pub fn count(value: &Value) -> u64 {
    value.as_f64().unwrap_or_default() as u64
}

/// The items of an array. Any other value has none.
pub fn items(value: &Value) -> impl Iterator<Item = &Value> {
    value.as_array().into_iter().flatten()
}

#[cfg(test)]
mod tests {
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
    fn a_cache_write_without_a_lifetime_has_the_unit_that_was_held() {
        let long = "cache_write_12h_token";
        for (lifetimes, held, unit) in [
            (Value::Null, long, long),
            (Value::Null, INPUT, "cache_write_token"),
            (json!({"ttl_30m_tokens": 90}), long, "cache_write_token"),
        ] {
            let details =
                json!({"cache_write_tokens": 90, "cache_write_tokens_details": lifetimes});
            let response =
                json!({"usage": {"prompt_tokens": 100, "prompt_tokens_details": details}});
            let mut usage = Usage::reported(Endpoint::Chat, &response).expect("tokens");
            usage.assume_lifetime(held, &response["usage"]);
            assert_eq!(json!(usage.units), json!({"input_token": 10, unit: 90}));
        }
    }

    #[test]
    fn zero_usage_counts_as_unreported() {
        let zeros = json!({"usage": {"prompt_tokens": 0, "completion_tokens": 0}});
        assert_eq!(units(Endpoint::Chat, zeros), Value::Null);
        assert_eq!(units(Endpoint::Chat, json!([])), Value::Null);
    }
}
