//! What the demo shows of knowledge: devart's own documents, and a question that they answer.

use anyhow::{Context, Result};
use devart_common::layout::Layout;
use devart_common::progress::Stage;
use devart_operator::api::Api;
use devart_operator::commands::knowledge::{Collection, Store};
use serde_json::json;

use super::steps::Steps;

/// What somebody might ask who has just come; no title says it in these words.
const QUESTION: &str = "What happens to a task when its worker crashes?";

/// A few pages, because the local model needs seconds of CPU to embed each.
const PAGES: [&str; 3] = ["guides/tasks.md", "guides/steps.md", "guides/approvals.md"];

/// Adds the documents. They are embedded in the background.
pub async fn import(layout: &Layout, api: &Api) -> Result<()> {
    let folder = layout.repo.join("docs");
    let collection = Collection {
        name: "devart",
        folder: &folder,
        trust: "internal",
        encoding: None,
    };
    let remote = api.into();
    let store = Store::open(&remote).await?;
    let stage = Stage::begin("knowledge");
    let imported = async {
        for page in PAGES {
            let source = format!("{}/{page}", collection.name);
            store.add(&collection, &folder.join(page), &source).await?;
        }
        Ok(((), format!("{} documents of devart", PAGES.len())))
    };
    stage.end(imported.await)
}

/// Asks, and prints what was found.
pub async fn ask(api: &Api) -> Result<()> {
    let steps = Steps::begin("Knowledge: a search of devart's own docs.");
    steps.say(QUESTION);
    let body = json!({"query": QUESTION, "max_results": 3});
    let answer = api.post("/api/knowledge/search", &body).await?;
    let found = answer["items"]
        .as_array()
        .context("the response has no items")?;
    for passage in found {
        let text = |name: &str| passage[name].as_str().unwrap_or_default();
        let place = format!("{} > {}", text("title"), text("headings"));
        steps.say(&format!("{}: {place}", text("source")));
    }
    steps.say(&match answer["embedding_model"].as_str() {
        Some(model) => format!("found by keyword search, and by semantic search with {model}"),
        None => {
            "found by keyword search; embeddings are being computed in the background".to_owned()
        }
    });
    Ok(())
}
