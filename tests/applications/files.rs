//! Input and output files.

use anyhow::Result;
use reqwest::Method;
use serde_json::json;
use tokio::io::AsyncWriteExt;
use tokio::net::TcpStream;

use super::world::{World, column, refused, text, upload};
use crate::support::http::send;
use crate::support::projects::Project;
use crate::support::wait::eventually;

#[tokio::test]
async fn files_arrive_whole_and_all_content_is_deleted_with_its_task() -> Result<()> {
    let world = World::start().await?;
    let content: String = (0..200_000).map(|n| format!("{n},")).collect();
    let mut created = Vec::new();
    for _ in 0..2 {
        let file = upload(&world.app, "Bücher 1.csv", &content)
            .await?
            .expect(201);
        let task =
            json!({"title": "t", "files": [file["id"]], "customer": "a", "conversation": "c"});
        let request = world.app.request(Method::POST, "/api/tasks").json(&task);
        let task = send(request.header("idempotency-key", "k"))
            .await?
            .expect(201);
        created.push((text(&task["id"]), text(&file["id"])));
        world.sql("delete from devart_private.idempotency").await?;
    }
    assert_eq!(created[0], created[1]);
    let task = world.claim().await?;
    let input = task.path(&format!("/files/{}", created[0].1));
    let download = world.agent.get(&input).await?;
    assert!(download.text == content);
    let disposition = "attachment; filename*=UTF-8''B%C3%BCcher%201.csv";
    assert_eq!(download.header("content-disposition"), disposition);

    let browser = task.browser(&world.app).await?;
    let other = world.api.agent(&world.db.agent(&[]).await?);
    let team = Project::create(&world.db, "team").await?;
    let foreign = world.api.agent(&team.agent(&world.db, "a", &[]).await?);
    for caller in [&world.api.anonymous, &browser, &other, &foreign, &world.app] {
        let response = task.save(caller, "x", "").await?;
        assert!([401, 403, 404].contains(&response.status), "{response:?}");
    }
    task.save(&world.agent, "a/b.html", "").await?.expect(201);
    let page = task
        .save(&world.agent, "a/b.html", "<script>")
        .await?
        .expect(201);
    task.say(0, "word").await?;
    task.complete("done").await?;
    refused(
        task.save(&world.agent, "late", "").await?,
        409,
        "lease_lost",
    );
    assert_eq!(
        browser.get(&task.path("/files")).await?.body["items"],
        json!([page])
    );
    let download = browser
        .get(&task.path(&format!("/files/{}", text(&page["id"]))))
        .await?;
    assert_eq!(download.text, "<script>");
    assert_eq!(download.header("content-type"), "application/octet-stream");
    browser.get(&input).await?.problem(404);

    other.get(&input).await?.problem(403);
    world
        .create(json!({"title": "next", "customer": "a", "conversation": "c"}))
        .await?;
    other.post("/api/tasks/claim", json!({})).await?.expect(200);
    assert!(other.get(&input).await?.text == content);
    world
        .app
        .post(&task.path("/replay"), json!({}))
        .await?
        .expect(201);
    world.app.delete(&task.path("")).await?.expect(204);
    let copied = input.replace(&task.id, &world.claim().await?.id);
    assert!(world.agent.get(&copied).await?.text == content);

    let delete = "delete from devart.tasks;
                  update devart_private.files set created_at = now() - interval '61 minutes'";
    world.sql(delete).await?;
    world.db.maintain().await?;
    for table in
        "files file_parts streams stream_chunks customer_tasks conversation_turns".split(' ')
    {
        let count = format!("select count(*) from devart_private.{table}");
        assert_eq!(world.value(&count).await?, 0, "{table}");
    }
    Ok(())
}

#[tokio::test]
async fn a_bad_upload_names_its_cause_and_loses_nothing() -> Result<()> {
    let world = World::start().await?;
    let task = world.running().await?;
    task.save(&world.agent, "kept", "old").await?.expect(201);
    let address = world.api.url.trim_start_matches("http://");
    let (header, key) = world.agent.credential().expect("a key");
    let start = format!(
        "POST {} HTTP/1.1\r\nhost: {address}\r\n{header}: {key}\r\nx-lease-token: {}\r\n\
         content-length: 2000000\r\n\r\n{}",
        task.path("/files?name=kept"),
        task.lease,
        "x".repeat(600_000)
    );
    let mut broken = TcpStream::connect(address).await?;
    broken.write_all(start.as_bytes()).await?;
    eventually("a part is stored", async || {
        let parts = world.value("select count(*) from devart_private.file_parts");
        (parts.await.ok()? == 2).then_some(())
    })
    .await;
    drop(broken);
    for name in [
        "../x",
        "/x",
        "a//b",
        "..",
        "a%5Cb",
        "a%0Ab",
        "",
        &"n".repeat(256),
    ] {
        refused(upload(&world.app, name, "").await?, 422, "name must");
        refused(task.save(&world.agent, name, "").await?, 422, "name must");
    }
    let large = "x".repeat((25 << 20) + 1);
    refused(upload(&world.app, "a/b", &large).await?, 422, "slash");
    refused(
        task.save(&world.agent, "kept", &large).await?,
        413,
        "25 MiB",
    );
    let files = world.app.get(&task.path("/files")).await?.expect(200);
    assert_eq!(column(&files, "size"), json!([3]));
    world
        .sql("update devart_private.files set size = 100 << 20")
        .await?;
    refused(task.save(&world.agent, "more", "x").await?, 422, "100 MiB");

    let one = upload(&world.app, "a", "1").await?.expect(201);
    let two = upload(&world.app, "a", "2").await?.expect(201);
    let both = json!({"title": "t", "files": [one["id"], two["id"]]});
    refused(
        world.app.post("/api/tasks", both).await?,
        422,
        "different names",
    );
    let single = json!({"title": "t", "files": [one["id"]]});
    let admin = world.api.client(world.db.person("admin").await?);
    refused(
        admin.post("/api/tasks", single.clone()).await?,
        422,
        "no unused upload",
    );
    world.create(single.clone()).await?;
    refused(
        world.app.post("/api/tasks", single).await?,
        422,
        "no unused upload",
    );
    assert_eq!(world.value("select count(*) from devart.tasks").await?, 2);
    Ok(())
}
