//! Input and output files.

use anyhow::{Context, Result};
use serde_json::json;

use super::World;

#[tokio::test]
async fn inputs_are_provided_and_outputs_collected_without_links() -> Result<()> {
    let world = World::start().await?;
    world.folder.write("elsewhere/private", "not an output")?;
    let script = format!(
        "cat; mkdir -p outputs/sub; tr a-z A-Z < 'inputs/a b.txt' > 'outputs/sub/a&b.txt'
         cd outputs; ln -s {0} folder; ln -s {0}/private link; mkfifo pipe; ln -s sub latest",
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
        ("latest", "a link"),
    ] {
        let line = format!("outputs/{name} was not saved: it is {cause}");
        assert!(log.contains(&line), "{log}");
    }
    Ok(())
}

#[tokio::test]
async fn an_output_that_cannot_be_stored_fails_the_task_and_is_kept() -> Result<()> {
    let world = World::start().await?;
    let _runner = world.run(
        &["--resume", "--env=NPM_TOKEN=npm_hidden"],
        "mkdir outputs; cd outputs; sh",
    )?;
    for (script, cause, kept) in [
        (
            "truncate -s 27M huge",
            "outputs/huge was not saved: it is larger",
            "outputs/huge",
        ),
        ("env >report", "contains a secret", "outputs/report"),
        ("touch $(seq 101)", "more than 100 files", "outputs/101"),
        (
            "touch ../report; ln -s ../report .",
            "it is a link",
            "report",
        ),
        (
            "touch proposal.progress",
            "needs that name",
            "outputs/proposal.progress",
        ),
    ] {
        let id = world.create(json!({"title": script})).await?;
        let task = world.reaches(id, "FAILED").await;
        world.prints(&format!("task {id}: failed")).await;
        let error = task.last_error.context("an error")?;
        assert!(task.attempt == 1 && error.contains(cause), "{error}");
        let folder = error.split_once("keeps the files in ").context("a path")?.1;
        assert!(std::fs::exists(format!("{folder}/{kept}"))?, "{error}");
    }
    Ok(())
}

#[tokio::test]
async fn standard_output_of_over_16_mib_is_stored_whole_or_fails_the_task() -> Result<()> {
    let world = World::start().await?;
    // The secret spans the end of the first part.
    let script = r#"read files; mkdir outputs; (cd outputs; touch $(seq $files))
        echo start; head -c $(((16 << 20) - 10)) /dev/zero | tr '\0' .; echo "$KEY end""#;
    let _runner = world.run(&["--env=KEY=is-hidden", "--concurrency=2"], script)?;
    let id = world.create(json!({"title": "1"})).await?;
    let full = world.create(json!({"title": "99"})).await?;
    world.reaches(id, "DONE").await;
    let output = world.admin.get(&format!("/api/tasks/{id}/output")).await?;
    let (output, mut text) = (output.expect(200), String::new());
    for name in ["devart-stdout.txt", "devart-stdout-2.txt"] {
        let mut files = output["files"].as_array().into_iter().flatten();
        let file = files.find(|it| it["name"] == name).context(name)?;
        let file = file["id"].as_str().context("an id")?;
        let path = format!("/api/tasks/{id}/files/{file}");
        text += &world.admin.get(&path).await?.text;
    }
    let dots = ".".repeat((16 << 20) - 10);
    assert!(text == format!("start\n{dots}[token] end\n"));

    let error = world.reaches(full, "FAILED").await.last_error;
    let error = error.context("an error")?;
    assert!(error.contains("standard output was not saved"), "{error}");
    let folder = error.split_once("keeps the files in ").context("a path")?.1;
    let kept = std::fs::metadata(format!("{folder}/devart-stdout.txt"))?;
    assert_eq!(kept.len(), (16 << 20) + 10);
    Ok(())
}
