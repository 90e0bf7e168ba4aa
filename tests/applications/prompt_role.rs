//! A project's `prompt_role` also covers files and streams.

use anyhow::Result;
use reqwest::Method;
use serde_json::json;

use super::world::{World, refused, text};
use crate::support::http::Http;

#[tokio::test]
async fn role_below_the_prompt_role_reads_the_result_but_no_file_or_stream() -> Result<()> {
    let world = World::start().await?;
    world
        .create(json!({"title": "t", "conversation": "c"}))
        .await?;
    let task = world.claim().await?;
    task.say(0, "Hello").await?;
    let file = task.save(&world.agent, "a.txt", "text").await?.expect(201);
    let paths = [
        task.path(&format!("/files/{}", text(&file["id"]))),
        task.path("/stream"),
        "/api/transcripts?conversation=c".to_owned(),
    ];
    let statuses = async |caller: &Http| -> Result<Vec<u16>> {
        let mut all = Vec::new();
        for path in &paths {
            all.push(
                caller
                    .request(Method::GET, path)
                    .send()
                    .await?
                    .status()
                    .as_u16(),
            );
        }
        Ok(all)
    };
    let viewer = world.api.client(world.db.person("viewer").await?);
    let supervisor = world.api.client(world.db.person("supervisor").await?);
    assert_eq!(statuses(&viewer).await?, [200; 3]);
    world
        .sql("update devart.projects set prompt_role = 'admin'")
        .await?;
    assert_eq!(statuses(&viewer).await?, [403; 3]);
    let token = supervisor
        .post(&task.path("/access-token"), json!({}))
        .await?;
    refused(token, 403, "may not read prompts");
    // The task's creator, its customer and its agent are not affected.
    assert_eq!(statuses(&world.app).await?, [200; 3]);
    assert_eq!(
        statuses(&task.browser(&world.app).await?).await?[..2],
        [200; 2]
    );
    assert_eq!(statuses(&world.agent).await?[..2], [200; 2]);
    task.complete("Hello").await?;
    let output = viewer.get(&task.path("/output")).await?.expect(200);
    assert_eq!(output["result"], "Hello");
    let copy = supervisor.post(&task.path("/replay"), json!({})).await?;
    let stream = format!("/api/tasks/{}/stream", text(&copy.expect(201)["id"]));
    refused(supervisor.get(&stream).await?, 403, "may not read prompts");
    Ok(())
}
