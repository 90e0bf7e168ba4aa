//! The names that templates and expressions may read: declared variables, earlier results and the
//! run.

use std::collections::{BTreeMap, BTreeSet};

use serde_json::{Value, json};

use super::json_text::Held;
use super::schema_parts::{self, ALWAYS, MAYBE};
use crate::template;

/// The readable fields of a finished task.
const OF_TASKS: [&str; 3] = ["status", "result", "items"];
/// The fields of an assignment's result, and of its pull request.
const OF_ASSIGNMENTS: [&str; 3] = ["outcome", "repository", "pull_request"];
const OF_PULL_REQUESTS: [&str; 3] = ["number", "url", "state"];
/// The readable fields of a run.
const OF_RUNS: [&str; 5] = ["id", "workflow", "version", "started_at", "planned_at"];

/// The maximum number of subschemas checked for one segment of a path.
const MOST_PARTS: usize = 50;

/// The names that can be read in one place.
pub struct Names<'d> {
    pub variables: &'d Declared<'d>,
    /// The keys of the templates before this one.
    pub tasks: &'d BTreeSet<&'d str>,
    /// The keys of the templates with `assign`.
    pub assigning: &'d BTreeSet<&'d str>,
    /// Whether there is an element of a list: `item` and `index`.
    pub has_item: bool,
}

impl Names<'_> {
    /// Validates a path, and adds the key of the template that it reads to `read`.
    ///
    /// # Errors
    /// When the path is not available here. The message is meant to follow a field's name.
    pub fn check(&self, path: &str, read: &mut BTreeSet<String>) -> Result<(), String> {
        let mut steps = path.split('.');
        let (root, name) = (steps.next().unwrap_or_default(), steps.next());
        match (root, name) {
            ("variables", Some(_)) => self.variables.check(&path[root.len() + 1..]),
            ("tasks", Some(key)) => {
                let part = steps.next();
                self.check_task(key, part, read)?;
                match part == Some("result") && self.assigning.contains(key) {
                    true => check_assignment_result(path, steps),
                    false => Ok(()),
                }
            }
            ("tasks", None) => Err("must name a task by its key: tasks.<key>".to_owned()),
            ("run", Some(name)) if OF_RUNS.contains(&name) => Ok(()),
            ("item" | "index", _) if self.has_item => Ok(()),
            ("item" | "index", _) => Err(format!(
                "uses {root}, which is available only with for_each"
            )),
            _ => Err(format!(
                "reads {path}, but only variables.<name>, tasks.<key> and run.<{}> are available",
                OF_RUNS.join("|")
            )),
        }
    }

    fn check_task(
        &self,
        key: &str,
        part: Option<&str>,
        read: &mut BTreeSet<String>,
    ) -> Result<(), String> {
        if !self.tasks.contains(key) {
            return Err(format!("reads tasks.{key}, which it does not depend on"));
        }
        match part {
            Some(part) if OF_TASKS.contains(&part) => {
                read.insert(key.to_owned());
                Ok(())
            }
            _ => Err(format!("must read tasks.{key}.<{}>", OF_TASKS.join("|"))),
        }
    }
}

/// An agent chooses the fields of any other result. `steps` are those after `result`.
fn check_assignment_result<'p>(
    path: &str,
    steps: impl Iterator<Item = &'p str>,
) -> Result<(), String> {
    let fields = Vec::from_iter(steps.skip_while(|it| it.parse::<i64>().is_ok()));
    match fields[..] {
        [] => Ok(()),
        [field] if OF_ASSIGNMENTS.contains(&field) => Ok(()),
        ["pull_request", field] if OF_PULL_REQUESTS.contains(&field) => Ok(()),
        _ => Err(format!(
            "reads {path}, but an assignment's result has only outcome, repository and \
             pull_request.<{}>",
            OF_PULL_REQUESTS.join("|")
        )),
    }
}

/// The values that one placeholder or expression can read.
#[derive(Clone, Copy)]
pub struct Scope<'v> {
    /// `variables`, `tasks` and `run`.
    pub context: &'v Value,
    /// `index` and `item`, in a fan-out.
    pub element: Option<(&'v Value, &'v Value)>,
    /// Texts of the context with the JSON that they hold, so that a fan-out parses each only once.
    pub decoded: &'v [(&'v str, Held)],
}

impl<'v> Scope<'v> {
    /// The scope outside of a fan-out.
    pub fn of(context: &'v Value) -> Self {
        Scope {
            context,
            element: None,
            decoded: &[],
        }
    }

    /// As [`read`], with `item` and `index`.
    pub fn read<'p>(self, path: impl Iterator<Item = &'p str>) -> Option<&'v Value> {
        let mut path = path.peekable();
        match (path.peek().copied(), self.element) {
            (Some("index"), Some((index, _))) => read_part(path.skip(1), index),
            (Some("item"), Some((_, item))) => read_part(path.skip(1), item),
            _ => read(path, self.context),
        }
    }
}

static NULL: Value = Value::Null;

/// Returns the value at a path in the context, or `None` if it is missing. Placeholders and
/// expressions both use this.
///
/// An omitted variable is null, and every member of null is null. So any path into the result of a
/// skipped task returns null.
pub fn read<'p, 'v>(path: impl Iterator<Item = &'p str>, context: &'v Value) -> Option<&'v Value> {
    let mut is_variable = false;
    path.enumerate().try_fold(context, |value, (place, name)| {
        let is_left_out = is_variable && place == 1;
        is_variable = place == 0 && name == "variables";
        step(value, name).or(is_left_out.then_some(&NULL))
    })
}

/// As [`read`], within a value.
pub fn read_part<'p, 'v>(
    mut path: impl Iterator<Item = &'p str>,
    value: &'v Value,
) -> Option<&'v Value> {
    path.try_fold(value, step)
}

/// Returns the member with this key or index. Every member of null is null.
pub fn step<'v>(value: &'v Value, name: &str) -> Option<&'v Value> {
    match value {
        Value::Null => Some(&NULL),
        _ => template::step(value, name),
    }
}

/// The variables of a schema.
pub struct Declared<'s> {
    schema: &'s Value,
    /// The names declared in all subschemas, or `None` if the schema allows any name.
    names: Option<BTreeSet<&'s str>>,
}

impl<'s> Declared<'s> {
    pub fn by(schema: &'s Value) -> Self {
        let parts = schema_parts::with_others(schema, vec![schema], MAYBE, usize::MAX);
        let is_open = parts.iter().any(|part| {
            let lets_in = |keyword| part.get(keyword).is_some_and(|it| *it != false);
            [
                "additionalProperties",
                "unevaluatedProperties",
                "dependentSchemas",
                "patternProperties",
            ]
            .into_iter()
            .any(lets_in)
        });
        let properties = parts.iter().filter_map(|it| it["properties"].as_object());
        let names = properties.flat_map(|it| it.keys().map(String::as_str));
        let required = parts.iter().filter_map(|it| it["required"].as_array());
        let required = required.flatten().filter_map(Value::as_str);
        let names = (!is_open).then(|| names.chain(required).collect());
        Self { schema, names }
    }

    /// Rejects a variable path that no run can have. Nested objects may have undeclared members
    /// unless their schema forbids that.
    fn check(&self, path: &str) -> Result<(), String> {
        let mut parts = vec![self.schema];
        for (depth, step) in path.split('.').enumerate() {
            let all = schema_parts::with_others(self.schema, parts, ALWAYS, MOST_PARTS);
            let is_unknown = depth == 0 && self.names.as_ref().is_some_and(|it| !it.contains(step));
            if is_unknown || all.iter().any(|part| rules_out(part, step)) {
                let name = path
                    .split('.')
                    .take(depth + 1)
                    .collect::<Vec<_>>()
                    .join(".");
                return Err(format!(
                    "uses the variable {name}, which variables_schema does not declare"
                ));
            }
            let below = all.iter().filter_map(|it| schema_parts::below(it, step));
            parts = below.collect();
        }
        Ok(())
    }
}

/// Whether this subschema makes a member named `step` impossible.
fn rules_out(part: &Value, step: &str) -> bool {
    let is_plain = ["string", "integer", "number", "boolean"]
        .iter()
        .any(|it| part["type"] == *it);
    let is_closed =
        part["additionalProperties"] == false && part.get("patternProperties").is_none();
    is_plain || is_closed && schema_parts::below(part, step).is_none()
}

/// Builds sample variables for type inference. Variables without a simple type are omitted, as are
/// task results. `given` lists the variables that every run has, because they are required or have
/// a default.
pub fn sample(schema: &Value) -> Value {
    let properties = schema.get("properties").and_then(Value::as_object);
    let properties = || properties.into_iter().flatten();
    let variables: BTreeMap<&String, Value> = properties()
        .filter_map(|(name, schema)| Some((name, sample_of(schema)?)))
        .collect();
    let required = schema.get("required").and_then(Value::as_array);
    let given: BTreeMap<&str, bool> = required
        .into_iter()
        .flatten()
        .filter_map(Value::as_str)
        .chain(
            properties()
                .filter(|(_, schema)| schema.get("default").is_some_and(|it| !it.is_null()))
                .map(|(name, _)| name.as_str()),
        )
        .map(|name| (name, true))
        .collect();
    json!({"variables": variables, "given": given})
}

fn sample_of(schema: &Value) -> Option<Value> {
    Some(match schema.get("type")?.as_str()? {
        "string" => json!("text"),
        "integer" => json!(1),
        "number" => json!(1.5),
        "boolean" => json!(true),
        "array" => json!([]),
        _ => return None,
    })
}

#[cfg(test)]
mod tests {
    use super::*;

    fn check(path: &str) -> Result<Vec<String>, String> {
        let schema = json!({"properties": {"name": {}}});
        let tasks = BTreeSet::from(["plan", "fix"]);
        let names = Names {
            variables: &Declared::by(&schema),
            tasks: &tasks,
            assigning: &BTreeSet::from(["fix"]),
            has_item: false,
        };
        let mut read = BTreeSet::new();
        names.check(path, &mut read)?;
        Ok(read.into_iter().collect())
    }

    #[test]
    fn only_declared_variables_and_earlier_tasks_are_readable() {
        assert_eq!(check("variables.name.deeper"), Ok(vec![]));
        assert_eq!(
            check("tasks.plan.result.files.0"),
            Ok(vec!["plan".to_owned()])
        );
        assert_eq!(check("run.id"), Ok(vec![]));
        for path in [
            "variables.other",
            "tasks.later.result",
            "tasks.plan.payload",
            "tasks",
            "name",
            "item.x",
            "run.secret",
            "variables",
        ] {
            assert!(check(path).is_err(), "{path}");
        }
    }

    #[test]
    fn an_assignments_result_has_only_its_own_fields() {
        for path in [
            "result",
            "result.outcome",
            "result.0.pull_request.url",
            "items.0.status",
        ] {
            assert!(check(&format!("tasks.fix.{path}")).is_ok(), "{path}");
        }
        for path in [
            "result.files",
            "result.0.files",
            "result.pull_request.title",
        ] {
            let error = check(&format!("tasks.fix.{path}")).expect_err(path);
            assert!(error.contains("has only outcome"), "{error}");
        }
    }

    #[test]
    fn path_through_null_reads_as_null() {
        let context = json!({"variables": {"pr": null}, "tasks": {"a": {"result": [null, 1]}}});
        let read = |path: &str| super::read(path.split('.'), &context);
        for path in [
            "variables.pr.n",
            "variables.left_out.n",
            "tasks.a.result.0.n",
        ] {
            assert_eq!(read(path), Some(&Value::Null), "{path}");
        }
        for path in ["tasks.a.result.1.n", "tasks.a.result.2", "tasks.b", "run"] {
            assert_eq!(read(path), None, "{path}");
        }
    }

    #[test]
    fn open_schema_does_not_restrict_variable_names() {
        let names = |schema: Value| Declared::by(&schema).names.map(|it| it.len());
        assert_eq!(names(json!({})), Some(0));
        assert_eq!(names(json!({"anyOf": [{"required": ["a"]}]})), Some(1));
        assert_eq!(names(json!({"additionalProperties": true})), None);
        assert_eq!(names(json!({"anyOf": [{"patternProperties": {}}]})), None);
    }

    #[test]
    fn nested_path_is_refused_only_if_the_schema_excludes_it() {
        let schema = json!({"$defs": {"shut": {"properties": {"a": {}}, "additionalProperties": false}},
            "properties": {"open": {"properties": {"n": {"type": "integer"}}}, "shut": {"$ref": "#/$defs/shut"}},
        });
        for (path, is_taken) in [
            ("open.other.more", true),
            ("open.n.more", false),
            ("shut.a.more", true),
            ("shut.b", false),
        ] {
            assert_eq!(
                Declared::by(&schema).check(path).is_ok(),
                is_taken,
                "{path}"
            );
        }
    }
}
