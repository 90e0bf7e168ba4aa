//! The list of issues, and their totals by repository.

use anyhow::Result;
use serde_json::json;
use uuid::Uuid;

use super::{Issues, event, issue_event};
use crate::gateway::devart;
use crate::support::api::Api;
use crate::support::budget::{charge_spent, service};
use crate::support::projects::Project;

#[tokio::test]
async fn the_cost_of_a_merge_includes_the_issues_that_were_not_merged() -> Result<()> {
    let mut it = Issues::create().await?;
    let (merged, branch) = it.published().await?;
    let state = "select state from devart.list_issues() where task_id = $1";
    assert_eq!(it.read(state, merged).await?, "in_review");
    let head = json!({"sha": "c", "ref": branch, "repo": {"full_name": "acme/app"}});
    let pull = json!({"pull_request": {"number": 7, "head": head, "merged": true}});
    it.send("pull_request", event("closed", pull)).await?;
    let (rejected, proposal) = it.proposed(2, "a").await?;
    it.decide(proposal, "reject").await?;
    let (returned, proposal) = it.proposed(3, "a").await?;
    it.decide(proposal, "revise").await?;
    it.proposed(4, "a").await?;
    let mut elsewhere = issue_event("labeled", 1);
    elsewhere["repository"] = json!({"id": 2, "full_name": "acme/lib"});
    it.send("issues", elsewhere).await?;
    let copy = it
        .read("select id from devart.replay_task($1)", merged)
        .await?;
    let copy: Uuid = serde_json::from_value(copy)?;
    let db = &it.world.db;
    let model = service(&db.owner, "model", "100").await?;
    for (task, usd) in [
        (merged, "1"),
        (rejected, "2"),
        (returned, "0.5"),
        (copy, "4"),
    ] {
        charge_spent(&db.owner, model, usd, Some(task)).await?;
    }

    let api = Api::start(db).await?;
    let viewer = api.client(db.person("viewer").await?);
    let text = devart(&viewer, "github issues").await?;
    for row in [
        "acme/app 1 merged 7 1 $1 ",
        "acme/app 2 rejected - 1 $2 ",
        "acme/app 3 queued - 2 $0.5 ",
        "acme/app 4 needs_approval - 1 $0 ",
        "PER MERGE acme/app 4 1 1 (25%) $3.5 $3.5 acme/lib 1 0 0 (0%) $0 -",
    ] {
        assert!(text.contains(row), "{row}: {text}");
    }
    let text = devart(&viewer, "github issues --repository ACME/lib").await?;
    assert!(
        text.contains("acme/lib 1 queued") && !text.contains("acme/app"),
        "{text}"
    );
    let page = viewer.get("/api/issues?limit=4").await?.expect(200);
    let cursor = page["next_cursor"].as_str().unwrap_or_default();
    let rest = viewer.get(&format!("/api/issues?cursor={cursor}")).await?;
    assert_eq!(rest.expect(200)["items"][0]["task_id"], json!(merged));

    let other = Project::create(db, "other").await?;
    let outsider = api.client(other.member(db, "admin").await?);
    for path in ["/api/issues", "/api/issues/totals"] {
        assert_eq!(outsider.get(path).await?.expect(200)["items"], json!([]));
    }
    Ok(())
}
