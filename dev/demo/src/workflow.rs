//! The workflows of the examples.

use std::fs;

use anyhow::{Context, Result};
use devart_common::layout::Layout;
use devart_operator::api::{Api, text};
use devart_operator::yaml;
use serde_json::Value;

use super::steps::Steps;

/// Creates the workflow of a file in the clone, unless it is there; gives it.
pub async fn apply(layout: &Layout, api: &Api, path: &str, steps: &Steps) -> Result<Value> {
    let file = fs::read_to_string(layout.repo.join(path)).with_context(|| path.to_owned())?;
    let workflow = create(api, &file).await;
    let workflow = workflow.with_context(|| path.to_owned())?;
    steps.say(&format!(
        "workflow {}, version {}, is applied from {path}",
        text(&workflow, "name")?,
        workflow["version"]
    ));
    Ok(workflow)
}

/// The same for a definition that is none of the clone's files.
pub async fn create(api: &Api, definition: &str) -> Result<Value> {
    let definition = yaml::read(definition)?.value;
    let workflow = api.post("/api/workflows", &definition).await;
    workflow.context("creating the workflow")
}
