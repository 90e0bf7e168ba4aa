//! Deliveries that failed: GitHub is asked for each once, and by people as often as they like.

use std::collections::HashMap;
use std::process::Command;

use anyhow::Result;
use serde_json::json;
use uuid::Uuid;

use super::World;
use crate::support::{program, sqlstate};

async fn missed(world: &World, guids: &[&str]) -> sqlx::Result<Vec<String>> {
    let attempts = (7..).zip(guids);
    let failed: HashMap<&str, i32> = attempts.map(|(id, guid)| (*guid, id)).collect();
    sqlx::query_scalar("select devart_private.github_missed($1)")
        .bind(json!(failed))
        .fetch_one(&world.db.owner)
        .await
}

#[tokio::test]
async fn each_missed_delivery_is_requested_once_and_received_ones_are_not() -> Result<()> {
    let world = World::create().await?;
    world.deliver_as("came", "ping", json!({})).await?;
    sqlx::query("update devart_private.maintenance set succeeded_at = now() - interval '1 hour'")
        .execute(&world.db.owner)
        .await?;
    let away = missed(&world, &["failed"]).await?;
    assert!(away.is_empty(), "nobody would take it");
    world.db.maintain().await?;
    let asked = missed(&world, &["came", "failed", "other"]).await?;
    assert_eq!(asked, ["failed", "other"]);
    assert!(missed(&world, &["failed"]).await?.is_empty());
    let message = |guid: &str, id: i32| json!({"guid": guid, "delivery_id": id, "once": true});
    assert_eq!(
        world.messages("redelivery").await?,
        [message("failed", 8), message("other", 9)]
    );
    Ok(())
}

#[tokio::test]
async fn user_can_request_any_redelivery_if_a_bridge_exists() -> Result<()> {
    let world = World::create().await?;
    let guid = Uuid::new_v4().to_string();
    let ask = async |id: &str| {
        let query = sqlx::query("select devart.redeliver_github($1)").bind(id);
        query.execute(&world.db.owner).await
    };
    for id in [&*guid, &*guid, "12345678901"] {
        assert_eq!(sqlstate(&ask(id).await), "ok", "{id}");
    }
    let messages = world.messages("redelivery").await?;
    assert_eq!(messages.len(), 3);
    assert_eq!(
        (&messages[0]["guid"], &messages[2]["delivery_id"]),
        (&json!(guid), &json!(12_345_678_901_u64))
    );
    assert_eq!(sqlstate(&ask("that one").await), "22023");
    world.db.set("outbox_topics", json!([])).await?;
    assert_eq!(sqlstate(&ask(&guid).await), "55000");
    Ok(())
}

#[tokio::test]
async fn ids_keep_all_their_digits_even_above_the_range_of_bigint() -> Result<()> {
    let world = World::create().await?;
    world.db.maintain().await?;
    let ids = [
        3_812_345_678_901_234_567,
        9_999_999_999_999_999_999,
        u64::MAX,
    ];
    for id in ids {
        sqlx::query("select devart_private.github_missed($1), devart.redeliver_github($2)")
            .bind(json!({format!("guid-{id}"): id}))
            .bind(id.to_string())
            .execute(&world.db.owner)
            .await?;
    }
    let messages = world.messages("redelivery").await?;
    let found = Vec::from_iter(messages.iter().map(|it| it["delivery_id"].as_u64()));
    assert_eq!(found, ids.map(|id| [Some(id); 2]).concat());
    let too_large = sqlx::query("select devart.redeliver_github('18446744073709551616')");
    assert_eq!(sqlstate(&too_large.execute(&world.db.owner).await), "22023");
    Ok(())
}

#[tokio::test]
async fn cli_requests_redelivery() -> Result<()> {
    let world = World::create().await?;
    let guid = Uuid::new_v4().to_string();
    for (id, succeeds) in [(guid.as_str(), true), ("that one", false)] {
        let output = Command::new(program::path("devart")?)
            .args(["github", "redeliver", id])
            .envs(world.db.clone_variables()?)
            .output()?;
        assert_eq!(output.status.success(), succeeds, "{output:?}");
    }
    let messages = world.messages("redelivery").await?;
    assert_eq!((messages.len(), &messages[0]["guid"]), (1, &json!(guid)));
    Ok(())
}
