//! The marketplace: the workflows and an agent of this clone's examples are published, and one
//! workflow is installed.

use std::fs;

use anyhow::{Context, Result, anyhow, ensure};
use devart_common::hash;
use devart_common::layout::Layout;
use devart_operator::api::{Api, text};
use devart_operator::yaml;
use reqwest::Url;
use serde_json::{Value, json};

use super::steps::Steps;

const VERSION: &str = "1.0.0";

/// Publishes what an earlier run has not, and prints each step.
pub async fn run(layout: &Layout, api: &Api) -> Result<()> {
    let steps = Steps::begin("Marketplace: publish and install workflows and agents.");
    let review = workflow(layout, "code_review")?;
    let research = workflow(layout, "research")?;
    let items = [
        ("devart/code-review", "WORKFLOW", "review", review),
        ("devart/research", "WORKFLOW", "research", research),
        ("devart/code-reviewer", "AGENT", "review", reviewer(layout)?),
    ];
    for (name, kind, tag, manifest) in items {
        let item = json!({
            "name": name, "version": VERSION, "type": kind, "tags": [tag, "example"],
            "description": description(kind), "manifest": manifest,
        });
        publish(api, &item, &steps).await?;
    }
    let path = format!("/api/marketplace/devart/research/{VERSION}/install");
    let installed = api.post(&path, &json!({})).await?;
    let name = text(&installed, "name")?;
    steps.say(&format!("{name} is installed: devart workflow run {name}"));
    Ok(())
}

/// Workflows bring theirs.
fn description(kind: &str) -> Option<&'static str> {
    (kind == "AGENT").then_some("Reviews pull requests by rules, without a model.")
}

/// The workflow of an example.
fn workflow(layout: &Layout, example: &str) -> Result<Value> {
    let file = format!("agents/examples/{example}/workflow.yaml");
    let text = fs::read_to_string(layout.repo.join(&file)).with_context(|| file.clone())?;
    Ok(yaml::read(&text).context(file)?.value)
}

/// The example of this clone, as it is now.
fn reviewer(layout: &Layout) -> Result<Value> {
    let program = layout.repo.join("agents/examples/code_review/agent.py");
    let url = Url::from_file_path(&program);
    let url = url.map_err(|()| anyhow!("{} is not an absolute path", program.display()))?;
    Ok(json!({
        "capabilities": ["code-review"],
        "estimated_cost_usd": 0.002,
        "repository": {
            "url": url.as_str(),
            "digest": format!("sha256:{}", hash::file_sha256(&program)?),
        },
        "configuration_schema": {
            "properties": {
                "DEVART_SERVICE_ID": {
                    "type": "string",
                    "description": "The service that pays when a task names none.",
                },
            },
        },
    }))
}

async fn publish(api: &Api, item: &Value, steps: &Steps) -> Result<()> {
    let (status, answer) = api.ask("/api/marketplace", item).await?;
    ensure!(
        matches!(status, 201 | 409),
        "publishing returned {status}: {answer}"
    );
    let done = match status {
        201 => "is published",
        _ => "was published before",
    };
    let name = text(item, "name")?;
    steps.say(&format!("{name} {VERSION} {done}"));
    Ok(())
}
