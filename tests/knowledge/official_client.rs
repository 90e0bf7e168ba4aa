//! What stands in for OpenAI answers as OpenAI's own client expects.

use std::path::Path;

use anyhow::{Context, Result, ensure};
use devart_mocks::openai::{StandIn, Trouble};
use serde_json::{Value, json};
use tokio::process::Command;

#[tokio::test]
async fn official_openai_client_accepts_the_mocks_responses() -> Result<()> {
    let openai = StandIn::start().await?;
    openai.say("an answer");
    // The text of the third request is refused.
    openai.plan([
        Trouble::Limited { retry_after: 1 },
        Trouble::Answer { status: 500 },
    ]);
    let tests = Path::new(env!("CARGO_MANIFEST_DIR"));
    let output = Command::new(tests.join("../.devart/venv/bin/python"))
        .arg(tests.join("knowledge/official_client.py"))
        .arg(openai.url())
        .output()
        .await
        .context("starting Python: devart setup --tests brings it")?;
    let said = String::from_utf8_lossy(&output.stderr);
    ensure!(output.status.success(), "{said}");
    let answered: Value = serde_json::from_slice(&output.stdout)?;
    let expected = json!({
        "refusals": ["RateLimitError", "InternalServerError", "BadRequestError"],
        "lengths": [1536, 1536, 10, 1536, 1536], "tokens": 2, "words": "an answer",
    });
    assert_eq!(answered, expected);
    let served = openai.served();
    assert_eq!(served.texts, ["a", "b c", "a", "a", "b c"]);
    assert_eq!(served.questions, ["a question"]);
    Ok(())
}
