//! Input and output files.

use anyhow::Result;
use serde_json::json;

use super::World;

#[tokio::test]
async fn inputs_are_provided_and_outputs_collected_without_links() -> Result<()> {
    let world = World::start().await?;
    world.folder.write("elsewhere/private", "not an output")?;
    let script = format!(
        "cat; mkdir -p outputs/sub; tr a-z A-Z < 'inputs/a b.txt' > 'outputs/sub/a&b.txt'
         cd outputs; ln -s {0} folder; ln -s {0}/private link; mkfifo pipe; truncate -s 26M huge",
        world.folder.path("elsewhere")
    );
    let _runner = world.run(&[], &script)?;
    let create = "select id from devart.create_task('Shout',
        files => array[(devart.upload_file('a b.txt', 'hello') ->> 'id')::uuid])";
    let id = sqlx::query_scalar(create)
        .fetch_one(&world.db.owner)
        .await?;
    let prompt = json!("Shout\n\nAttached files:\ninputs/a b.txt");
    assert_eq!(world.reaches(id, "DONE").await.result, Some(prompt));
    let output = world.admin.get(&format!("/api/tasks/{id}/output")).await?;
    let files = &output.expect(200)["files"];
    assert!(
        files[0]["name"] == "sub/a&b.txt" && files[1].is_null(),
        "{files}"
    );
    let file = files[0]["id"].as_str().unwrap_or_default();
    assert_eq!(
        world
            .admin
            .get(&format!("/api/tasks/{id}/files/{file}"))
            .await?
            .text,
        "HELLO"
    );
    let log = world.log(id).await?.join("\n");
    for (name, cause) in [
        ("folder", "a link"),
        ("link", "a link"),
        ("pipe", "not a regular file"),
        ("huge", "larger than 25 MiB"),
    ] {
        let line = format!("outputs/{name} was not saved: it is {cause}");
        assert!(log.contains(&line), "{log}");
    }
    Ok(())
}
