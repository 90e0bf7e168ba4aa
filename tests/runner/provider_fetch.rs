//! A sandbox restricts the command's gateway token, and changes a preset's arguments.

use anyhow::Result;
use serde_json::json;

use super::{PRELUDE, World};
use crate::support::gateway::add_model;

const SEARCHES: &str = r#"
import sys
assert "lease_token" not in task
chat("smart")
body = {"model": "smart", "messages": [{"role": "user", "content": "Hi"}], "web_search_options": {}}
try:
    post(os.environ["OPENAI_BASE_URL"] + "/chat/completions", body)
    print(200, *sys.argv[1:], end="")
except urllib.error.HTTPError as error:
    print(error.code, *sys.argv[1:], end="")
"#;

#[tokio::test]
#[cfg_attr(no_namespaces, ignore = "needs user namespaces")]
async fn a_sandbox_refuses_a_search_unless_a_flag_allows_it() -> Result<()> {
    for (more, result) in [
        (None, "403 offline"),
        (Some("--allow-provider-fetch"), "200"),
    ] {
        let world = World::start().await?;
        add_model(&world.db.owner, "smart", json!({})).await?;
        let script = world
            .folder
            .write("agent.py", format!("{PRELUDE}{SEARCHES}"))?;
        let preset =
            format!("command = ['python3', '{script}']\nno_provider_fetch.arguments = ['offline']");
        let preset = world.folder.write("preset.toml", preset)?;
        let id = world.create(json!({"title": "t"})).await?;
        let mut runner = world.command_with_only(&["--general-tasks", "--preset", &preset])?;
        let _runner = runner.args(more).spawn()?;
        assert_eq!(world.reaches(id, "DONE").await.result, Some(json!(result)));
    }
    Ok(())
}
