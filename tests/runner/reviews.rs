//! A command reviews a pull request.

use anyhow::Result;
use devart_mocks::github::StandIn;
use serde_json::{Value, json};
use uuid::Uuid;

use super::World;
use crate::support::github::{PAYLOAD, topics};
use crate::support::github_bridge::GithubBridge;
use crate::support::pull_request::reviewed;
use crate::support::statements::sql;
use crate::support::wait::eventually;

const NAME: &str = "Codertocat/Hello-World#2";

impl World {
    /// Opens the example's pull request, with the mock's files by default. Returns its task.
    pub async fn open_pull_request(&self, github: &StandIn, files: Option<Value>) -> Result<Uuid> {
        self.db.set("outbox_topics", json!(topics())).await?;
        sql(
            &self.db,
            "select devart.set_github_rule('*', required_capabilities => '{coding}')",
        )
        .await?;
        let payload: Value = serde_json::from_str(PAYLOAD)?;
        let head = payload["pull_request"]["head"]["sha"].as_str();
        github.open_pull("Codertocat/Hello-World", 2, head.unwrap_or_default(), files);
        let deliver = "select (devart_private.receive_github_delivery('1', 'pull_request', $1) ->> 'task_id')::uuid";
        Ok(sqlx::query_scalar(deliver)
            .bind(payload)
            .fetch_one(&self.db.owner)
            .await?)
    }
}

#[tokio::test]
async fn a_command_waits_for_the_diff_and_its_printed_review_is_posted() -> Result<()> {
    let (world, github) = (World::start().await?, StandIn::start().await?);
    let id = world.open_pull_request(&github, None).await?;
    let script = r#"
        grep -q '"conclusion"' "$DEVART_PROMPT_FILE" || exit 1
        echo 'I found a password.'
        printf '{"review": {"body": "One bug", "comments": [
            {"path": "app/settings.py", "line": %s, "body": "A password"}]},
            "check": {"conclusion": "failure"}}' $(awk '/letmein/ {print $1}')"#;
    let _runner = world.run(&["--allow-untrusted"], script)?;
    world.prints("requeued: the pull request's diff").await;
    let _bridge = GithubBridge::start(&world.db, &github.url()).await?;
    let task = world.reaches(id, "DONE").await;
    assert_eq!(task.retry_count, 0);
    assert!(task.result.is_some_and(|it| it.is_string()));
    let seen = reviewed(&github.url(), NAME).await;
    assert_eq!(seen["reviews"][0]["comments"][0]["line"], 7, "{seen}");
    assert_eq!(seen["checks"][0]["conclusion"], "failure");
    Ok(())
}

#[tokio::test]
async fn a_coding_agent_reads_a_long_diff_from_a_file_and_posts_with_its_token() -> Result<()> {
    let (world, github) = (World::start().await?, StandIn::start().await?);
    let patch = format!("@@ -0,0 +1,20000 @@{}", "\n+added".repeat(20_000));
    let file = json!({"filename": "a.txt", "status": "added", "additions": 20_000, "deletions": 0, "patch": patch});
    world
        .open_pull_request(&github, Some(json!([file])))
        .await?;
    let _bridge = GithubBridge::start(&world.db, &github.url()).await?;
    let script = r#"
        lines=$(grep -c +added "$(grep -o pull-request.diff)")
        curl -fsS "$DEVART_API_URL/api/integrations/github/pr-feedback" \
            -H "Authorization: Bearer $DEVART_TASK_TOKEN" \
            --json '{"review": {"body": "'$lines' lines", "event": "REQUEST_CHANGES"}}'"#;
    let preset = world
        .folder
        .write("shell.toml", r#"command = ["sh", "-c"]"#)?;
    let arguments = ["--allow-untrusted", "--preset", &preset, "--", script];
    let _runner = world.command(&arguments)?.spawn()?;
    let seen = reviewed(&github.url(), NAME).await;
    assert_eq!(seen["reviews"][0]["body"], "20000 lines");
    assert_eq!(seen["checks"][0]["conclusion"], "failure");
    Ok(())
}

#[tokio::test]
async fn silence_passes_a_review_only_for_a_script_that_had_the_whole_diff() -> Result<()> {
    let too_large = json!([{"filename": "a", "status": "added", "additions": 1, "deletions": 0, "patch": null}]);
    for (is_preset, files, conclusion) in [
        (false, None, "success"),
        (true, None, "action_required"),
        (false, Some(too_large), "action_required"),
    ] {
        let (world, github) = (World::start().await?, StandIn::start().await?);
        world.open_pull_request(&github, files).await?;
        let _bridge = GithubBridge::start(&world.db, &github.url()).await?;
        let preset = world.folder.write("silent.toml", r#"command = ["true"]"#)?;
        let arguments = match is_preset {
            true => ["--allow-untrusted", "--preset", &preset],
            false => ["--allow-untrusted", "--", "true"],
        };
        let _runner = world.command(&arguments)?.spawn()?;
        let concluded = async || {
            github.seen()[NAME]["checks"][0]["conclusion"]
                .as_str()
                .map(str::to_owned)
        };
        assert_eq!(eventually("the check ends", concluded).await, conclusion);
    }
    Ok(())
}
