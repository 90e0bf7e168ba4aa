//! Limits the size of a JSON Schema with its references expanded.
//!
//! Two references to one subschema make a validator evaluate it twice. Twenty levels of that take a
//! minute and gigabytes of memory, and no timeout can interrupt it.

use std::ptr;

use serde_json::Value;

/// About as many parts as a schema of 32 KiB can have without references.
const MOST_PARTS: usize = 5000;

/// The maximum depth. A validator recurses this deep, and a recursive reference repeats that for
/// each level of the value.
const DEEPEST: usize = 128;

const TOO_DEEP: &str = "is too deep when its references are expanded";
const TOO_LARGE: &str = "is too large when its references are expanded";
const LOOPS: &str = "may have only one recursive reference";
const STRANGE: &str = "must use only local references, such as #/$defs/name";

/// Rejects a schema that would make validation too slow.
///
/// # Errors
/// The reason, worded to follow the schema's name.
pub fn check(schema: &Value) -> Result<(), &'static str> {
    let mut walk = Walk {
        schema,
        parts: 0,
        depth: 0,
        open: Vec::new(),
        loops: Vec::new(),
        has_references: false,
    };
    walk.follow(schema)?;
    // A nested `$id` changes how the references below it resolve.
    match walk.has_references && has_named_parts(schema) {
        true => Err(STRANGE),
        false => Ok(()),
    }
}

fn has_named_parts(schema: &Value) -> bool {
    // Draft 4 spells `$id` as `id`.
    let may_be_id = schema.to_string().contains("draft-04");
    children(schema).any(|it| is_named(it, may_be_id))
}

fn is_named(part: &Value, may_be_id: bool) -> bool {
    part["$id"].is_string()
        || may_be_id && part["id"].is_string()
        || children(part).any(|it| is_named(it, may_be_id))
}

fn children(part: &Value) -> impl Iterator<Item = &Value> {
    let members = part.as_object().into_iter().flat_map(|it| it.values());
    members.chain(part.as_array().into_iter().flatten())
}

struct Walk<'a> {
    schema: &'a Value,
    /// The number of subschemas visited, including repeat visits.
    parts: usize,
    /// The depth of the current subschema.
    depth: usize,
    /// The reference targets being expanded, starting with the root schema.
    open: Vec<&'a Value>,
    /// The targets of recursive references, which point into `open`.
    loops: Vec<&'a Value>,
    has_references: bool,
}

impl<'a> Walk<'a> {
    fn follow(&mut self, target: &'a Value) -> Result<(), &'static str> {
        if self.open.iter().any(|it| ptr::eq(*it, target)) {
            self.loops.push(target);
            return Ok(());
        }
        let before = self.loops.len();
        self.open.push(target);
        self.visit(target)?;
        self.open.pop();
        // One recursive reference visits each level of a value once. Two double the work at each
        // level.
        match self.loops.len() - before {
            0 => {}
            1 => self.loops.retain(|it| !ptr::eq(*it, target)),
            _ => return Err(LOOPS),
        }
        Ok(())
    }

    fn visit(&mut self, part: &'a Value) -> Result<(), &'static str> {
        if self.depth == DEEPEST {
            return Err(TOO_DEEP);
        }
        self.depth += 1;
        self.look_at(part)?;
        self.depth -= 1;
        Ok(())
    }

    fn look_at(&mut self, part: &'a Value) -> Result<(), &'static str> {
        if part.is_object() || part.is_boolean() {
            self.parts += 1;
        }
        if self.parts > MOST_PARTS {
            return Err(TOO_LARGE);
        }
        let is_whole = ptr::eq(part, self.schema);
        if let Some(members) = part.as_object() {
            for (name, member) in members {
                // Top-level definitions count only where they are referenced.
                if !(is_whole && matches!(name.as_str(), "$defs" | "definitions")) {
                    self.visit(member)?;
                }
            }
            return self.refer(part);
        }
        children(part).try_for_each(|it| self.visit(it))
    }

    fn refer(&mut self, part: &'a Value) -> Result<(), &'static str> {
        if part["$dynamicRef"].is_string() || part["$recursiveRef"].is_string() {
            return Err(STRANGE);
        }
        let Some(reference) = part["$ref"].as_str() else {
            return Ok(());
        };
        self.has_references = true;
        let schema = self.schema;
        // Validators percent-decode references, so such a reference could resolve differently here.
        let place = reference.strip_prefix('#').filter(|it| !it.contains('%'));
        let target = place.and_then(|it| schema.pointer(it));
        self.follow(target.ok_or(STRANGE)?)
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use serde_json::json;

    /// Each part refers to the next one twice.
    fn doubling(levels: usize) -> Value {
        let part = |n: usize| json!({"$ref": format!("#/$defs/{n}")});
        let parts = (0..levels).map(|n| {
            let twice = json!({"anyOf": [part(n + 1), part(n + 1)]});
            (n.to_string(), twice)
        });
        let mut parts: serde_json::Map<String, Value> = parts.collect();
        parts.insert(levels.to_string(), json!({"type": "integer"}));
        json!({"$defs": parts, "properties": {"a": part(0)}})
    }

    #[test]
    fn bounded_local_references_are_accepted() {
        let tree = json!({"properties": {
            "name": {"type": "string"}, "children": {"items": {"$ref": "#"}},
        }});
        let list = json!({
            "$defs": {"list": {"properties": {"next": {"$ref": "#/$defs/list"}}}},
            "properties": {"a": {"$ref": "#/$defs/list"}, "b": {"$ref": "#/$defs/list"}},
        });
        let named = json!({"$id": "https://example.org/s", "properties": {"$ref": {}, "id": {}}});
        for schema in [json!({}), json!(true), tree, list, named, doubling(8)] {
            assert_eq!(check(&schema), Ok(()), "{schema}");
        }
    }

    #[test]
    fn explosive_looping_or_unsupported_references_are_refused() {
        let two =
            json!({"properties": {"a": {"$ref": "#"}}, "additionalProperties": {"$ref": "#"}});
        let around = json!({
            "$defs": {
                "a": {"anyOf": [{"$ref": "#/$defs/b"}, {"$ref": "#/$defs/b"}]},
                "b": {"properties": {"a": {"$ref": "#/$defs/a"}}},
            },
            "$ref": "#/$defs/a",
        });
        let elsewhere = json!({"$ref": "https://json-schema.org/draft/2020-12/schema"});
        let named = json!({
            "$defs": {"a": {"$id": "b", "$ref": "#/c"}}, "c": {}, "$ref": "#/$defs/a",
        });
        for (schema, problem) in [
            (doubling(20), TOO_LARGE),
            (two, LOOPS),
            (around, LOOPS),
            (elsewhere, STRANGE),
            (json!({"$ref": "#name"}), STRANGE),
            (json!({"$ref": "#/%24defs"}), STRANGE),
            (json!({"not": {"$dynamicRef": "#"}}), STRANGE),
            (named, STRANGE),
        ] {
            assert_eq!(check(&schema), Err(problem), "{schema}");
        }
    }
}
