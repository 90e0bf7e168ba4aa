//! Keeps the meaning of stored policies that were written for fewer facts.

use std::collections::BTreeSet;

use serde_json::{Value, json};

use super::{Facts, Policy};
use crate::workflow::expression;

impl Policy {
    /// A copy of the facts if this policy defines `calls` itself, or reads the field `result` of a
    /// tool whose results were unwrapped. A value that has such a field itself is wrapped only with
    /// `wraps_all`.
    pub(super) fn adapt(&self, facts: &Facts, wraps_all: bool) -> Option<Facts> {
        let tools = match facts.unwrapped.is_empty() {
            true => BTreeSet::new(),
            false => self.tools_with_wrapper(),
        };
        let defines_calls = self.with.contains_key("calls");
        let mut copy = (defines_calls || !tools.is_empty()).then(|| facts.clone())?;
        if defines_calls {
            copy.context.as_object_mut()?.remove("calls");
        }
        for (tool, index) in facts.unwrapped.iter().filter(|(it, _)| tools.contains(it)) {
            let value = &mut copy.context["results"][tool][index];
            let first: &Value = value.get(0).unwrap_or(value);
            if wraps_all || first.get("result").is_none() {
                *value = json!({"result": value.take()});
            }
        }
        Some(copy)
    }

    fn tools_with_wrapper(&self) -> BTreeSet<String> {
        let of_total = self
            .total
            .iter()
            .flat_map(|it| [&it.sum, &it.max].into_iter().chain(&it.per));
        let texts = self
            .require
            .iter()
            .chain(self.with.values())
            .chain(of_total);
        let mut tools = BTreeSet::new();
        for path in texts.flat_map(|text| expression::paths_to_field(text, "result")) {
            match path[0].as_str() {
                "results" => tools.extend(path.get(1).cloned()),
                name => tools.extend(self.uses(name, name).unwrap_or_default().results),
            }
        }
        tools
    }
}
