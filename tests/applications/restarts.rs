//! A stream across crashes of the API and of Postgres.

use anyhow::{Context, Result};
use devart_stack::cluster::StopMode;
use serde_json::json;

use super::reader::Reader;
use super::world::Attempt;
use crate::support::Caller;
use crate::support::api::Api;
use crate::support::cluster::{self, DATABASE};
use crate::support::wait::eventually;

#[tokio::test(flavor = "multi_thread")]
async fn a_stream_loses_and_repeats_nothing() -> Result<()> {
    let cluster = cluster::durable().await?;
    let sql = |sql| cluster.psql(DATABASE, sql);
    sql("select devart.set_setting('lease_seconds', '3600')")?;
    let admin = sql("select devart_private.put_user('a@b.c', null, 'admin')")?;
    let key = sql("select devart.register_agent('a') ->> 'api_key'")?;
    let url = cluster.authenticator_url(DATABASE);
    let (api, mut replica) = (
        Api::start_with(&url, &[]).await?,
        Api::start_with(&url, &[]).await?,
    );
    let app = replica.client(Caller::Person(admin.trim().parse()?));
    app.post("/api/tasks", json!({"title": "t"}))
        .await?
        .expect(201);
    let task = Attempt::claim(&api.anonymous.with_key(key.trim()))
        .await?
        .context("a task")?;
    let browser = task.browser(&app).await?;
    let mut reader = Reader::open(&browser, &task, "").await?;
    task.say(0, "a b").await?;
    reader.sees("a").await?;

    replica.kill();
    task.say(2, "c").await?;
    replica.resume().await?;
    let mut reader = Reader::open(&browser.reconnected(), &task, &reader.last_id).await?;
    reader.sees("b c").await?;

    task.say(3, "d").await?;
    tokio::task::block_in_place(|| cluster.restart(StopMode::Immediate))?;
    eventually("the write is repeated", async || {
        task.say(3, "d e").await.ok()
    })
    .await;
    task.complete("done").await?;
    reader.sees("d e <end>").await
}
