//! The tools of `tools.json`, with their audiences and arguments.

use std::collections::BTreeMap;
use std::sync::{Arc, LazyLock};

use rmcp::model::Tool;
use serde::Deserialize;
use serde_json::{Value, json};

use crate::caller::{Audience, McpCaller};
use crate::coercion::coerce;
use crate::loopback::{Arguments, Outcome};

static TOOLS: LazyLock<Vec<Entry>> = LazyLock::new(|| {
    serde_json::from_str(include_str!("tools.json")).expect("tools.json is valid, as tests check")
});

/// A part of a task token's lease.
#[derive(Clone, Copy, Deserialize)]
#[serde(rename_all = "snake_case")]
enum LeasePart {
    TaskId,
    LeaseToken,
}

/// A tool and its audiences.
#[derive(Deserialize)]
#[serde(deny_unknown_fields)]
pub struct Entry {
    audiences: Vec<Audience>,
    /// Whether the tool needs an agent's key, because its routes refuse task tokens.
    #[serde(default)]
    needs_agent_key: bool,
    /// Arguments that a task token supplies, and that its holder is not shown.
    #[serde(default)]
    from_lease: BTreeMap<String, LeasePart>,
    tool: Tool,
}

/// The tools that are offered to the caller.
pub fn offered_to(caller: &McpCaller) -> impl Iterator<Item = &'static Entry> {
    TOOLS.iter().filter(|entry| {
        entry.audiences.contains(&caller.audience)
            && !(entry.needs_agent_key && caller.lease.is_some())
    })
}

impl Entry {
    pub fn name(&self) -> &str {
        &self.tool.name
    }

    /// The tool as the caller sees it.
    pub fn shown_to(&self, caller: &McpCaller) -> Tool {
        let mut tool = self.tool.clone();
        if caller.lease.is_some() {
            let is_shown = |name: &str| !self.from_lease.contains_key(name);
            let schema = Arc::make_mut(&mut tool.input_schema);
            if let Some(Value::Object(properties)) = schema.get_mut("properties") {
                properties.retain(|name, _| is_shown(name));
            }
            if let Some(Value::Array(required)) = schema.get_mut("required") {
                required.retain(|name| name.as_str().is_some_and(is_shown));
            }
        }
        tool
    }

    /// Checks the names of the arguments, and adds the defaults and the arguments that the lease
    /// supplies. The API checks the values.
    pub fn complete(&self, caller: &McpCaller, given: Arguments) -> Outcome<Arguments> {
        let schema = self.shown_to(caller).schema_as_json_value();
        let properties = schema["properties"]
            .as_object()
            .cloned()
            .unwrap_or_default();
        let mut arguments = coerce(&schema, given);
        if let Some(unknown) = arguments.keys().find(|it| !properties.contains_key(*it)) {
            let (tool, known) = (self.name(), Vec::from_iter(properties.keys()));
            return Err(format!(
                "{tool} has no argument {unknown:?}. Its arguments are {known:?}."
            ));
        }
        let required = schema["required"].as_array().into_iter().flatten();
        let mut required = required.filter_map(Value::as_str);
        if let Some(missing) = required.find(|name| !arguments.contains_key(*name)) {
            return Err(format!("The argument {missing} is required."));
        }
        for (name, property) in properties {
            if let Some(default) = property.get("default") {
                arguments.entry(name).or_insert_with(|| default.clone());
            }
        }
        if let Some(lease) = caller.lease {
            for (name, part) in &self.from_lease {
                let value = match part {
                    LeasePart::TaskId => json!(lease.task_id),
                    LeasePart::LeaseToken => json!(lease.lease_token),
                };
                arguments.insert(name.clone(), value);
            }
        }
        Ok(arguments)
    }
}
