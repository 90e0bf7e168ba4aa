//! The example in docs/guides/realtime.md prints a new task and its end.

use std::process::Stdio;

use anyhow::{Context, Result};
use serde_json::json;
use tokio::io::{AsyncBufReadExt, BufReader};

use super::{World, token};
use crate::support::documents::blocks;
use crate::support::program;
use crate::support::queue::create;
use crate::support::wait::{TIMEOUT, ends_within};

const GUIDE: &str = include_str!("../../docs/guides/realtime.md");

#[tokio::test]
async fn the_example_prints_a_new_task_and_its_end() -> Result<()> {
    let world = World::start().await?;
    let [example] = blocks(GUIDE, "js")[..] else {
        panic!("the guide has one example");
    };
    let mut child = program::node()?
        .args(["--input-type=module", "-e", example])
        .current_dir(concat!(env!("CARGO_MANIFEST_DIR"), "/supabase/js"))
        .env("API_URL", format!("http://{}", world.realtime.address()))
        .env("TOKEN", token(world.db.person("viewer").await?))
        .env("NO_PROXY", "127.0.0.1")
        .stdout(Stdio::piped())
        .kill_on_drop(true)
        .spawn()?;
    let mut lines = BufReader::new(child.stdout.take().context("its output")?).lines();
    let line = ends_within(TIMEOUT, "it subscribes", lines.next_line()).await?;
    assert_eq!(line.as_deref(), Some("SUBSCRIBED"));
    let id = create(&world.db.owner, json!({"title": "Hello"})).await?;
    let line = ends_within(TIMEOUT, "it prints the task", lines.next_line()).await?;
    assert_eq!(line.as_deref(), Some("INSERT Hello TODO"));
    let cancel = sqlx::query("select devart.cancel_task($1)").bind(id);
    cancel.execute(&world.db.owner).await?;
    let line = ends_within(TIMEOUT, "it prints the end", lines.next_line()).await?;
    assert_eq!(line.as_deref(), Some("UPDATE Hello CANCELLED"));
    Ok(())
}
