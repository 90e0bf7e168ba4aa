//! Whether code repeats a `once` call within one step or tool call. A replay could then give one of
//! the two calls the result of the other.

use serde::Deserialize;

use super::contexts::{Context, differing_fields};

#[derive(Deserialize)]
pub struct Call {
    /// Whether the SDK of this attempt names steps by what encloses them.
    has_unique_names: bool,
    /// Whether it was made inside another tool call.
    is_nested: bool,
    context: Option<Context>,
    /// How often the response before it names its tool. `None` while that response is streamed.
    times_requested: Option<u32>,
    /// How many calls of any tool that response asks for.
    calls_requested: u32,
}

/// Another call of the attempt with the same arguments, in the same place and after the same response.
#[derive(Deserialize)]
pub struct Twin {
    outcome: String,
    context: Option<Context>,
    /// It replays a method that changed its object, which a replay does not change again.
    replays_change: bool,
}

impl Call {
    /// A response that asks for several calls may know the tool by another name.
    fn is_by_code(&self) -> bool {
        self.times_requested == Some(0) && (self.calls_requested <= 1 || self.is_nested)
    }

    fn repeats(&self, twin: &Twin) -> bool {
        let contexts = twin.context.as_ref().zip(self.context.as_ref());
        matches!(twin.outcome.as_str(), "running" | "succeeded")
            && !twin.replays_change
            && contexts.is_none_or(|(earlier, own)| differing_fields(earlier, own).is_empty())
    }
}

pub fn is_repeated(call: &Call, twins: &[Twin]) -> bool {
    call.has_unique_names && call.is_by_code() && twins.iter().any(|it| call.repeats(it))
}

#[cfg(test)]
mod tests {
    use serde_json::{Value, json};

    use super::*;

    fn with<T: serde::de::DeserializeOwned>(mut facts: Value, changes: &Value) -> T {
        for (name, value) in changes.as_object().expect("an object") {
            facts[name] = value.clone();
        }
        serde_json::from_value(facts).expect("facts")
    }

    #[test]
    fn only_code_repeats_and_only_a_call_that_took_effect_on_the_same_item() {
        let call = json!({"has_unique_names": true, "is_nested": false, "context": {"item": "a"},
            "times_requested": 0, "calls_requested": 1});
        let twin =
            json!({"outcome": "succeeded", "context": {"item": "a"}, "replays_change": false});
        let cases = json!([
            [{}, {}, true],
            [{}, {"outcome": "running"}, true],
            [{}, {"context": null}, true],
            [{"calls_requested": 2, "is_nested": true}, {}, true],
            [{"calls_requested": 2}, {}, false],
            [{"times_requested": 1}, {}, false],
            [{"times_requested": null}, {}, false],
            [{"has_unique_names": false}, {}, false],
            [{}, {"outcome": "failed"}, false],
            [{}, {"context": {"item": "b"}}, false],
            [{}, {"replays_change": true}, false],
        ]);
        for case in cases.as_array().expect("a list") {
            let twins = [with(twin.clone(), &case[1])];
            let verdict = is_repeated(&with(call.clone(), &case[0]), &twins);
            assert_eq!(case[2], verdict, "{case}");
        }
        assert!(!is_repeated(&with(call, &json!({})), &[]));
    }
}
