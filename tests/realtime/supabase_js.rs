//! The unmodified client of Supabase follows changes, and learns when it missed some.

use std::process::Stdio;

use anyhow::{Context, Result, ensure};
use devart_stack::ports;
use serde_json::{Value, json};
use tokio::io::{AsyncBufReadExt, BufReader, Lines};
use tokio::process::{Child, ChildStdout};

use super::{World, token};
use crate::support::program;
use crate::support::queue::create;
use crate::support::realtime::Realtime;
use crate::support::wait::{TIMEOUT, ends_within, eventually};

/// A page of Node, which writes a line for whatever it learns (`follow.mjs`).
struct Client {
    _child: Child,
    lines: Lines<BufReader<ChildStdout>>,
}

impl Client {
    fn start(address: &str, token: &str, version: &str) -> Result<Self> {
        let folder = concat!(env!("CARGO_MANIFEST_DIR"), "/supabase/js");
        ensure!(
            std::path::Path::new(folder).join("node_modules").exists(),
            "{folder}/node_modules is missing: devart setup --tests"
        );
        let mut child = program::node()?
            .arg("follow.mjs")
            .current_dir(folder)
            .env("SERVICE_URL", format!("http://{address}"))
            .env("TOKEN", token)
            .env("VERSION", version)
            .env("NO_PROXY", "127.0.0.1")
            .stdin(Stdio::null())
            .stdout(Stdio::piped())
            .kill_on_drop(true)
            .spawn()?;
        let output = child.stdout.take().context("its output")?;
        Ok(Self {
            _child: child,
            lines: BufReader::new(output).lines(),
        })
    }

    /// Waits until changes are told, as a page does. At first the client may ask before it has its
    /// token.
    async fn subscribes(&mut self) -> Result<()> {
        while self.learns("status").await? != "SUBSCRIBED" {}
        Ok(())
    }

    /// The next that it learns of this kind.
    async fn learns(&mut self, kind: &str) -> Result<Value> {
        loop {
            let line = ends_within(TIMEOUT, "the client learns more", self.lines.next_line());
            let line = line.await?.context("it ended")?;
            let mut line: Value = serde_json::from_str(&line)?;
            if !line[kind].is_null() {
                return Ok(line[kind].take());
            }
        }
    }
}

#[tokio::test]
async fn the_client_of_supabase_follows_a_filtered_table_in_both_serializers() -> Result<()> {
    let world = World::start().await?;
    let viewer = token(world.db.person("viewer").await?);
    for version in ["1.0.0", "2.0.0"] {
        let mut client = Client::start(&world.realtime.address(), &viewer, version)?;
        client.subscribes().await?;
        assert_eq!(client.learns("system").await?["status"], "ok");
        create(&world.db.owner, json!({"title": "a", "priority": "LOW"})).await?;
        let id = create(&world.db.owner, json!({"title": "b", "priority": "HIGH"})).await?;
        let change = client.learns("change").await?;
        assert_eq!(change["eventType"], "INSERT");
        assert_eq!(change["new"]["id"], json!(id));
        assert_eq!(change["new"]["required_capabilities"], json!([]));
        world.sql("delete from devart.tasks").await?;
        let deleted = client.learns("change").await?;
        assert_eq!(deleted["eventType"], "DELETE");
    }
    Ok(())
}

#[tokio::test]
async fn client_resubscribes_after_a_restart_so_the_page_can_refetch() -> Result<()> {
    let World { realtime, db } = World::start().await?;
    let viewer = token(db.person("viewer").await?);
    let (address, port) = (realtime.address(), realtime.port());
    let mut client = Client::start(&address, &viewer, "2.0.0")?;
    client.subscribes().await?;
    drop(realtime);
    create(&db.owner, json!({"title": "missed", "priority": "HIGH"})).await?;
    eventually("the port is free", async || {
        ports::is_free(port).then_some(())
    })
    .await;
    let _realtime = Realtime::launch(&db.realtime_url(), port, &[])?;
    client.subscribes().await?;
    let id = create(&db.owner, json!({"title": "told", "priority": "HIGH"})).await?;
    assert_eq!(client.learns("change").await?["new"]["id"], json!(id));
    Ok(())
}
