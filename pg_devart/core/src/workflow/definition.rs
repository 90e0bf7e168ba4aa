//! A workflow definition as users write it, in JSON or YAML.

use serde::{Deserialize, Serialize};
use serde_json::{Number, Value};

use super::assign::Assign;
use crate::argument_error::ArgumentError;

/// A workflow. The defaults of omitted fields are listed in docs/guides/workflows.md.
#[derive(Debug, Clone, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct Definition {
    pub name: String,
    pub version: Option<i32>,
    pub description: Option<String>,
    /// JSON Schema of the variables.
    pub variables_schema: Option<Value>,
    pub timeout_seconds: Option<i64>,
    /// The budget of each run.
    pub budget_usd: Option<Number>,
    pub templates: Vec<Template>,
}

/// A task template.
#[derive(Debug, Clone, Deserialize, Serialize)]
#[serde(deny_unknown_fields)]
pub struct Template {
    pub key: String,
    /// Optional only with `assign`.
    pub title_template: Option<String>,
    pub description_template: Option<String>,
    #[serde(default = "no_payload")]
    pub payload_template: Value,
    pub priority: Option<String>,
    #[serde(default)]
    pub required_capabilities: Vec<String>,
    /// The service by its id, or by its name.
    pub service_id: Option<String>,
    pub service: Option<String>,
    pub estimated_cost_usd: Option<Number>,
    #[serde(default)]
    pub depends_on: Vec<String>,
    pub condition: Option<String>,
    /// Optional unless the template has a condition and dependents.
    pub when_unmet: Option<String>,
    pub for_each: Option<String>,
    pub max_items: Option<i64>,
    pub max_parallel: Option<i64>,
    pub min_success: Option<i64>,
    #[serde(default)]
    pub needs_approval: bool,
    #[serde(default = "three")]
    pub max_retries: i64,
    pub timeout_seconds: Option<i64>,
    /// May contain placeholders.
    pub concurrency_key: Option<String>,
    pub concurrency_limit: Option<i64>,
    #[serde(default = "fail_run", alias = "on_failure")]
    pub when_exhausted: String,
    /// With `when_exhausted: compensate`: the key of the template that runs then.
    pub compensate_with: Option<String>,
    pub assign: Option<Assign>,
}

fn no_payload() -> Value {
    Value::Object(serde_json::Map::new())
}

fn fail_run() -> String {
    "fail_run".to_owned()
}

fn three() -> i64 {
    3
}

/// Parses a definition.
///
/// # Errors
/// A missing, unknown or mistyped field, with its path, such as `templates.review.condition`.
pub fn read(definition: &Value) -> Result<Definition, ArgumentError> {
    serde_path_to_error::deserialize(definition).map_err(|error| {
        let place = place_of(definition, &error.path().to_string());
        let problem = error.into_inner().to_string();
        ArgumentError::new(place, format!("cannot be read: {problem}"))
    })
}

/// Rewrites serde's error path to use a template's key instead of its index.
fn place_of(definition: &Value, path: &str) -> String {
    let key_of = |number: &str| {
        let template = definition["templates"].get(number.parse::<usize>().ok()?)?;
        template.get("key")?.as_str().map(str::to_owned)
    };
    let Some((number, rest)) = path
        .strip_prefix("templates[")
        .and_then(|rest| rest.split_once(']'))
    else {
        return if path == "." { "definition" } else { path }.to_owned();
    };
    let key = key_of(number).unwrap_or_else(|| number.to_owned());
    format!("templates.{key}{rest}")
}

#[cfg(test)]
mod tests {
    use super::*;
    use serde_json::json;

    fn told(definition: Value) -> String {
        read(&definition).expect_err("refused").to_string()
    }

    #[test]
    fn omitted_fields_get_defaults() {
        let definition = read(&json!({
            "name": "w", "templates": [{"key": "a", "title_template": "A"}]
        }));
        let definition = definition.expect("valid");
        let template = &definition.templates[0];
        assert_eq!(template.when_exhausted, "fail_run");
        assert_eq!(template.payload_template, json!({}));
    }

    #[test]
    fn on_failure_and_when_exhausted_are_exclusive_aliases() {
        let with = |members: Value| {
            let mut template = json!({"key": "a", "title_template": "A"});
            let known = template.as_object_mut().expect("an object");
            known.extend(members.as_object().expect("an object").clone());
            json!({"name": "w", "templates": [template]})
        };
        for name in ["on_failure", "when_exhausted"] {
            let definition = read(&with(json!({name: "skip"}))).expect("valid");
            assert_eq!(definition.templates[0].when_exhausted, "skip", "{name}");
        }
        let both = json!({"on_failure": "skip", "when_exhausted": "fail_run"});
        let refused = told(with(both));
        assert!(
            refused.starts_with("templates.a") && refused.contains("duplicate field"),
            "{refused}"
        );
    }

    #[test]
    fn the_published_schema_has_the_same_fields() {
        let schema: Value = serde_json::from_str(super::super::JSON_SCHEMA).expect("JSON");
        let fields = |schema: &Value| -> Vec<String> {
            let properties = schema["properties"].as_object().expect("properties");
            properties.keys().cloned().collect()
        };
        let template = &schema["properties"]["templates"]["items"];
        let parsed: Template =
            serde_json::from_value(json!({"key": "a", "title_template": "A"})).expect("valid");
        let mut known: Vec<String> = serde_json::to_value(parsed)
            .expect("JSON")
            .as_object()
            .expect("an object")
            .keys()
            .cloned()
            .collect();
        // The other name of when_exhausted.
        known.push("on_failure".to_owned());
        known.sort_unstable();
        let mut published = fields(template);
        published.sort_unstable();
        assert_eq!(published, known);
        for field in fields(&schema) {
            let refused = read(&json!({field.clone(): {"never": 1}})).expect_err("no type has it");
            assert!(!refused.to_string().contains("unknown field"), "{field}");
        }
    }

    #[test]
    fn error_names_its_template() {
        let template = json!({"key": "review", "title_template": "R", "depends_on": "plan"});
        let place = "templates.review.depends_on cannot be read: ";
        assert!(told(json!({"name": "w", "templates": [template]})).starts_with(place));
        let template = json!({"key": "review", "title_template": "R", "contition": "true"});
        let text = told(json!({"name": "w", "templates": [template]}));
        assert!(
            text.starts_with("templates.review") && text.contains("unknown field `contition`"),
            "{text}"
        );
        assert_eq!(
            told(json!({"templates": []})),
            "definition cannot be read: missing field `name`"
        );
    }
}
