//! Without `--workspace`, the files outside `outputs/` are saved when the command has succeeded.

use anyhow::Result;
use serde_json::json;

use super::{World, download, result, shell};

#[tokio::test]
async fn a_file_outside_outputs_is_saved_and_a_preset_is_told_about_that_folder() -> Result<()> {
    let world = World::start().await?;
    let preset = "command = ['sh', '-c', 'read -r line; eval \"$line\"; cat']";
    let preset = world.folder.write("own.toml", preset)?;
    let setup = "mkdir outputs; echo 1 > given";
    let flags = ["--preset", &preset, "--setup", setup, "--env=KEY=is-hidden"];
    let _runner = world.command(&flags)?.spawn()?;

    let tidy = json!({"title": "touch outputs/a $TMPDIR/b"});
    let tidy = world.create(tidy).await?;
    assert!(
        result(&world, tidy)
            .await?
            .ends_with("write it to outputs/.")
    );
    assert!(!world.log(tidy).await?.concat().contains("devart:"));
    download(&world, tidy, &[])
        .await?
        .refused("no saved workspace");

    let title = "echo Key $KEY > report.md; mkdir target; touch target/a outputs/b";
    let id = world.create(json!({"title": title})).await?;
    result(&world, id).await?;
    world.logs(id, "left report.md outside outputs/").await;
    world.logs(id, "were not saved: target").await;
    download(&world, id, &[]).await?.ok();
    let got = shell(&world.folder.path("got"), "find . -type f; cat report.md")?;
    assert_eq!(got, "./report.md\nKey *********");
    Ok(())
}
