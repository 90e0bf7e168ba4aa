//! The values that a policy's expressions read, from the recorded text of calls.

use std::collections::BTreeMap;

use serde_json::{Map, Value};

use super::reads::Uses;
use crate::json;

/// The facts of one call.
#[derive(Debug)]
pub struct Facts {
    pub(super) context: Value,
    /// Why the arguments could not be loaded.
    arguments_problem: Option<String>,
    /// Why a tool's results could not be loaded, by tool.
    result_problems: BTreeMap<String, String>,
}

impl Facts {
    /// `plain` has the facts other than `args` and `results`.
    pub fn new(mut plain: Map<String, Value>) -> Self {
        plain.insert("results".to_owned(), Value::Object(Map::new()));
        Facts {
            context: Value::Object(plain),
            arguments_problem: None,
            result_problems: BTreeMap::new(),
        }
    }

    /// Sets `args` from the call's JSON text.
    pub fn set_arguments(&mut self, text: &str) {
        match parse(text) {
            Ok(arguments) => self.context["args"] = arguments,
            Err(problem) => {
                self.arguments_problem =
                    Some(format!("cannot read the arguments, which {problem}"));
            }
        }
    }

    /// Appends a recorded result to the tool's list. `None` means that the tool's results were too
    /// large to load.
    pub fn add_result(&mut self, tool: &str, text: Option<&str>) {
        let value = match text {
            Some(text) => result_value(tool, text).map_err(|problem| format!("which {problem}")),
            None => Err("which are too large".to_owned()),
        };
        match (value, &mut self.context["results"][tool]) {
            (Ok(value), Value::Array(results)) => results.push(value),
            (Ok(value), missing) => *missing = Value::Array(vec![value]),
            (Err(problem), _) => {
                let problem = format!("cannot read the results of {tool}, {problem}");
                self.result_problems.insert(tool.to_owned(), problem);
            }
        }
    }

    /// Checks that the facts of an expression were loaded. A tool without results gets an empty
    /// list.
    pub(super) fn prepare(&mut self, uses: &Uses) -> Result<(), String> {
        if let Some(problem) = &self.arguments_problem
            && uses.facts.contains("args")
        {
            return Err(problem.clone());
        }
        for tool in &uses.results {
            if let Some(problem) = self.result_problems.get(tool) {
                return Err(problem.clone());
            }
            let results = &mut self.context["results"][tool];
            if results.is_null() {
                *results = Value::Array(Vec::new());
            }
        }
        Ok(())
    }
}

/// A recorded result as expressions see it. `tool` has a slash if it is a tool server's, whose
/// result is in MCP's format.
///
/// # Errors
/// When the text exceeds a limit of [`json`]. The message follows "which".
pub fn result_value(tool: &str, text: &str) -> Result<Value, String> {
    let mut result = parse(text)?;
    if !tool.contains('/') {
        return Ok(decoded(result));
    }
    if let Some(structured) = result
        .get_mut("structuredContent")
        .filter(|it| !it.is_null())
    {
        // MCP's Python SDK wraps the text that a tool returns in {"result": TEXT}.
        let is_wrapper = structured.as_object().is_some_and(|it| it.len() == 1);
        let text = structured["result"].as_str().filter(|_| is_wrapper);
        return Ok(text
            .and_then(json::container_in)
            .unwrap_or_else(|| structured.take()));
    }
    let blocks = result["content"].as_array().into_iter().flatten();
    let texts = blocks.filter_map(|block| block.get("text"));
    let mut values: Vec<Value> = texts.cloned().map(decoded).collect();
    Ok(match values.len() {
        1 => values.remove(0),
        _ => Value::Array(values),
    })
}

fn decoded(value: Value) -> Value {
    value.as_str().and_then(json::container_in).unwrap_or(value)
}

fn parse(text: &str) -> Result<Value, String> {
    json::check_text(text, usize::MAX).map_err(|problem| problem.to_string())?;
    serde_json::from_str(text).map_err(|_| "must be valid JSON".to_owned())
}
