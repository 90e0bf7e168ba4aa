//! A machine that can make no sandboxes says so, instead of pretending.

use anyhow::Result;
use serde_json::json;

use super::World;
use crate::support::local_runner::{LocalRunner, trouble};
use crate::support::sandboxes::request;
use crate::support::{Database, refusal};

#[tokio::test]
#[cfg_attr(no_namespaces, ignore = "needs user namespaces")]
async fn request_is_refused_with_a_reason_without_user_namespaces() -> Result<()> {
    let db = Database::create().await?;
    let _runner = LocalRunner::start_unable(&db).await?;
    let trouble = trouble(&db).await?.expect("it cannot");
    assert!(
        trouble.starts_with("this machine cannot create sandboxes: "),
        "{trouble}"
    );
    let agent = db.agent(&[]).await?;
    let refused = request(&db.owner, json!({"agent_id": agent.id, "image": "host"})).await;
    let words = refusal(refused);
    assert!(words.contains(&trouble), "{words}");
    Ok(())
}

#[tokio::test]
#[cfg_attr(no_namespaces, ignore = "needs user namespaces")]
async fn unavailable_image_or_class_is_refused_with_a_reason() -> Result<()> {
    let world = World::create().await?;
    for (wishes, words) in [
        (json!({"image": "python:3.14"}), "has no image python:3.14"),
        (
            json!({"runtime_class": "gvisor"}),
            "runtime class gvisor requires a Kubernetes cluster",
        ),
    ] {
        let mut all = json!({"agent_id": world.agent.id, "image": "host"});
        let wishes = wishes.as_object().cloned().expect("an object");
        all.as_object_mut().expect("an object").extend(wishes);
        let id = request(&world.db.owner, all).await?;
        let row = world.becomes(id, "FAILED").await;
        let reason = row["phase_reason"].as_str().expect("a reason");
        assert!(reason.contains(words), "{reason}");
    }
    Ok(())
}
