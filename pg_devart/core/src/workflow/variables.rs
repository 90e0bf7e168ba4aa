//! Builds a run's variables from the supplied values and the schema's defaults.

use std::collections::HashSet;
use std::ptr;

use serde_json::{Map, Value};

use super::schema_parts::{self, ALWAYS};
use super::work::Work;
use crate::json::{MAX_DEPTH, MAX_TASK_BYTES};

/// The cost in [`Work`] of visiting one subschema.
const LOOK: usize = 16;

/// Keywords that can allow members that `properties` does not list.
const TELL_OF_MORE: [&str; 6] = [
    "additionalProperties",
    "patternProperties",
    "$ref",
    "allOf",
    "anyOf",
    "oneOf",
];

/// Returns the effective schema: an object that rejects undeclared members unless the schema allows
/// them. This catches misspelled names.
pub fn applied(schema: &Value) -> Value {
    let mut members = schema.as_object().cloned().unwrap_or_default();
    members.insert("type".to_owned(), Value::from("object"));
    let has_more = |keyword: &&str| schema.get(keyword).is_some();
    if schema["additionalProperties"] == false || !TELL_OF_MORE.iter().any(has_more) {
        members.insert("additionalProperties".to_owned(), Value::from(false));
        // Without `properties`, the validator's error does not name the unexpected member.
        let properties = members.entry("properties");
        properties.or_insert_with(|| Value::Object(Map::new()));
    }
    Value::Object(members)
}

/// Fills in the schema's `default` for each missing variable, including through `$ref`, `allOf` and
/// list elements. Stops adding defaults once they exceed the size limit for a run's variables.
///
/// # Errors
/// When the defaults are too deep or too expensive to apply.
pub fn with_defaults(schema: &Value, mut variables: Value, work: &Work) -> Result<Value, Unfilled> {
    let mut defaults = Defaults {
        schema,
        work,
        open: HashSet::new(),
        depth: 0,
        bytes: 0,
    };
    defaults.fill(schema, &mut variables)?;
    Ok(variables)
}

/// Why defaults cannot be filled in.
#[derive(Debug, PartialEq, Eq, thiserror::Error)]
pub enum Unfilled {
    #[error("must not be more than {MAX_DEPTH} levels deep with the defaults filled in")]
    TooDeep,
    #[error("has defaults that are too expensive to apply")]
    TooLong,
}

struct Defaults<'a> {
    schema: &'a Value,
    work: &'a Work<'a>,
    /// The parts of the schema that are being filled in.
    open: HashSet<*const Value>,
    /// The depth of the current value.
    depth: usize,
    /// The total size of the defaults added. References can repeat one default thousands of times.
    bytes: usize,
}

impl<'a> Defaults<'a> {
    fn fill(&mut self, part: &'a Value, value: &mut Value) -> Result<(), Unfilled> {
        let parts = self.with_referred(part)?;
        let opened = parts.iter().map(|it| ptr::from_ref(*it));
        let opened: Vec<_> = opened.filter(|it| self.open.insert(*it)).collect();
        self.depth += 1;
        for part in parts {
            match value {
                Value::Object(given) => self.fill_members(part, given)?,
                Value::Array(given) => self.fill_elements(part, given)?,
                _ => break,
            }
        }
        self.depth -= 1;
        for part in opened {
            self.open.remove(&part);
        }
        Ok(())
    }

    fn fill_elements(&mut self, part: &'a Value, given: &mut [Value]) -> Result<(), Unfilled> {
        self.spend(given.len())?;
        for (place, element) in given.iter_mut().enumerate() {
            if let Some(part) = schema_parts::of_element(part, place) {
                self.fill(part, element)?;
            }
        }
        Ok(())
    }

    fn fill_members(
        &mut self,
        part: &'a Value,
        given: &mut Map<String, Value>,
    ) -> Result<(), Unfilled> {
        for (name, part) in part["properties"].as_object().into_iter().flatten() {
            if !given.contains_key(name) {
                given.extend(self.default_of(part)?.map(|it| (name.clone(), it)));
            }
            if let Some(value) = given.get_mut(name) {
                self.fill(part, value)?;
            }
        }
        Ok(())
    }

    /// Returns the default of a subschema. A recursive one, such as the next node of a linked list,
    /// has none, because filling it in would never end.
    fn default_of(&mut self, part: &'a Value) -> Result<Option<Value>, Unfilled> {
        let parts = self.with_referred(part)?;
        let is_open = parts
            .iter()
            .any(|it| self.open.contains(&ptr::from_ref(*it)));
        let default = parts.iter().find_map(|it| it.get("default"));
        let Some(default) = default.filter(|_| !is_open && self.bytes <= MAX_TASK_BYTES) else {
            return Ok(None);
        };
        // Code that reads the value recurses through it, so its depth must be bounded.
        if self.depth + depth_of(default) > MAX_DEPTH {
            return Err(Unfilled::TooDeep);
        }
        self.bytes += default.to_string().len();
        Ok(Some(default.clone()))
    }

    /// Returns the subschema and all others that always apply with it.
    fn with_referred(&self, part: &'a Value) -> Result<Vec<&'a Value>, Unfilled> {
        let parts = schema_parts::with_others(self.schema, vec![part], ALWAYS, usize::MAX);
        self.spend(parts.len())?;
        Ok(parts)
    }

    fn spend(&self, looks: usize) -> Result<(), Unfilled> {
        self.work.spend(looks * LOOK).map_err(|_| Unfilled::TooLong)
    }
}

fn depth_of(value: &Value) -> usize {
    match value {
        Value::Object(members) => 1 + members.values().map(depth_of).max().unwrap_or(0),
        Value::Array(elements) => 1 + elements.iter().map(depth_of).max().unwrap_or(0),
        _ => 0,
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use serde_json::json;

    fn tried(schema: &Value, variables: Value) -> Result<Value, Unfilled> {
        super::with_defaults(schema, variables, &Work::of_a_call(&|| ()))
    }

    fn with_defaults(schema: &Value, variables: Value) -> Value {
        tried(schema, variables).expect("it can be filled in")
    }

    #[test]
    fn defaults_fill_what_is_missing_at_any_depth() {
        let schema = json!({"properties": {
            "n": {"default": 3},
            "pr": {"properties": {"draft": {"default": false}}},
            "name": {"type": "string"},
        }});
        assert_eq!(
            with_defaults(&schema, json!({"pr": {"number": 7}, "name": "x"})),
            json!({"n": 3, "pr": {"number": 7, "draft": false}, "name": "x"})
        );
        assert_eq!(with_defaults(&schema, json!([])), json!([]));
    }

    #[test]
    fn referenced_default_applies_unless_a_sibling_default_overrides_it() {
        let schema = json!({
            "$defs": {
                "n": {"default": 7}, "same": {"$ref": "#/$defs/n"},
                "pr": {"properties": {"n": {"$ref": "#/$defs/n"}}},
            },
            "properties": {
                "far": {"$ref": "#/$defs/same"}, "own": {"$ref": "#/$defs/n", "default": 1},
                "pr": {"$ref": "#/$defs/pr"},
            },
        });
        assert_eq!(
            with_defaults(&schema, json!({"pr": {}})),
            json!({"far": 7, "own": 1, "pr": {"n": 7}})
        );
    }

    #[test]
    fn recursive_schema_is_filled_to_the_depth_of_the_input() {
        let schema = json!({"properties": {
            "n": {"default": 1}, "next": {"$ref": "#", "default": {}},
            "loop": {"$ref": "#/properties/loop"},
        }});
        assert_eq!(
            with_defaults(&schema, json!({"next": {}})),
            json!({"n": 1, "next": {"n": 1}})
        );
    }

    #[test]
    fn recursive_list_gets_its_default_once() {
        let schema = json!({"properties": {"more": {"items": {"$ref": "#"}, "default": [{}]}}});
        assert_eq!(with_defaults(&schema, json!({})), json!({"more": [{}]}));
    }

    #[test]
    fn defaults_from_references_are_bounded_in_size() {
        let mut parts = Map::new();
        for n in 0..10 {
            let next = json!({"$ref": format!("#/$defs/{}", n + 1)});
            let both = json!({"default": {}, "properties": {"a": next, "b": next}});
            parts.insert(n.to_string(), both);
        }
        parts.insert("10".to_owned(), json!({"default": "x".repeat(20_000)}));
        let schema = json!({"$defs": parts, "$ref": "#/$defs/0"});
        let bytes = with_defaults(&schema, json!({})).to_string().len();
        assert!((MAX_TASK_BYTES..2 * MAX_TASK_BYTES).contains(&bytes));
    }

    #[test]
    fn nested_defaults_respect_the_json_depth_limit() {
        let chain = |levels: usize| {
            let part = |n: usize| {
                let next = json!({"$ref": format!("#/$defs/{}", n + 1)});
                (
                    n.to_string(),
                    json!({"default": {}, "properties": {"a": next}}),
                )
            };
            let parts: Map<_, _> = (0..levels).map(part).collect();
            tried(&json!({"$defs": parts, "$ref": "#/$defs/0"}), json!({}))
        };
        assert_eq!(chain(MAX_DEPTH).map(|it| depth_of(&it)), Ok(MAX_DEPTH));
        assert_eq!(chain(MAX_DEPTH + 1), Err(Unfilled::TooDeep));
    }

    #[test]
    fn large_schema_over_a_large_list_exceeds_the_work_limit() {
        let schema = json!({"items": {"allOf": vec![json!({}); 1200]}});
        let many = json!(vec![json!({}); 12_000]);
        assert_eq!(tried(&schema, many), Err(Unfilled::TooLong));
    }

    #[test]
    fn undeclared_variables_are_refused_unless_the_schema_allows_them() {
        assert_eq!(applied(&json!({}))["additionalProperties"], false);
        let open = json!({"additionalProperties": {"type": "string"}});
        assert_eq!(
            applied(&open)["additionalProperties"],
            json!({"type": "string"})
        );
    }
}
