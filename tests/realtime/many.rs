//! Many changes, many services, and pages that read slowly.

use anyhow::Result;
use devart_tests::page::Page;
use futures::future::try_join_all;
use serde_json::json;

use super::{World, token};
use crate::support::queue::create;
use crate::support::realtime::Realtime;

#[tokio::test]
async fn ten_thousand_rows_at_once_disconnect_no_client() -> Result<()> {
    const ROWS: i64 = 10_000;
    let world = World::start().await?;
    let viewer = world.db.person("viewer").await?;
    let mut pages = Vec::new();
    for _ in 0..3 {
        pages.push(world.follows(viewer, &["tasks"]).await?);
    }
    world
        .sql(&format!(
            "insert into devart.tasks (title) select 'task ' || n from generate_series(1, {ROWS}) n"
        ))
        .await?;
    let mark = world.mark().await?;
    let told = pages.iter_mut().map(|page| tasks_before(page, mark));
    assert_eq!(try_join_all(told).await?, [ROWS; 3]);
    Ok(())
}

/// How many tasks a page hears about before a mark.
async fn tasks_before(page: &mut Page, mark: i32) -> Result<i64> {
    let mark = format!("\"n\":{mark}");
    let mut count = 0;
    loop {
        let text = page.hear_text().await?;
        if text.contains("\"table\":\"tasks\"") {
            count += 1;
        } else if text.contains(&mark) {
            return Ok(count);
        }
    }
}

#[tokio::test]
async fn slow_client_is_told_to_refetch_then_disconnected_without_affecting_others() -> Result<()> {
    const CHANGES: i64 = 200;
    let limits = [
        ("REALTIME_QUEUE_BYTES", "1000000"),
        ("REALTIME_WRITE_TIMEOUT_MS", "3000"),
    ];
    let world = World::start_with(&limits).await?;
    world
        .sql(
            "create table public.large (id int primary key, body text);
             grant select on public.large to authenticated;
             alter publication supabase_realtime add table public.large",
        )
        .await?;
    let token = token(world.db.person("viewer").await?);
    let entries = json!([{"event": "*", "schema": "public"}]);
    let (mut slow, mut quick) = (world.realtime.page().await?, world.realtime.page().await?);
    slow.follow("all", &token, &entries).await?;
    quick.follow("all", &token, &entries).await?;
    for id in 0..CHANGES {
        let body = "repeat('x', 200000)";
        world
            .sql(&format!("insert into public.large values ({id}, {body})"))
            .await?;
        assert_eq!(quick.change().await?["record"]["id"], id);
    }
    // What lay in buffers on the way comes first.
    let ended = loop {
        match slow.hear().await {
            Ok(heard) if heard.event == "phx_error" => break "told",
            Ok(_) => {}
            Err(_) => break "cut",
        }
    };
    if ended == "told" {
        slow.follow("all", &token, &entries).await?;
    }
    let cut = world.realtime.http.get("/metrics").await?.text;
    assert!(
        cut.contains("devart_realtime_slow_clients_total 1"),
        "{ended}"
    );
    assert!(world.told(&mut quick).await?.is_empty());
    Ok(())
}

#[tokio::test]
async fn users_of_one_role_share_one_visibility_query() -> Result<()> {
    const PEOPLE: usize = 30;
    let world = World::start().await?;
    let mut pages = Vec::new();
    for _ in 0..PEOPLE {
        let viewer = world.db.person("viewer").await?;
        pages.push(world.follows(viewer, &["tasks"]).await?);
    }
    // What the last of them was told, the others are told as well.
    let mark = world.mark().await?;
    try_join_all(pages.iter_mut().map(|page| tasks_before(page, mark))).await?;
    let before = questions(&world).await?;
    create(&world.db.owner, json!({"title": "for all"})).await?;
    for page in &mut pages {
        assert_eq!(page.change().await?["table"], "tasks");
    }
    let asked = questions(&world).await?;
    assert!((1..=before + 1).contains(&asked), "{before}, then {asked}");
    Ok(())
}

/// How often the database was asked who may see something.
async fn questions(world: &World) -> Result<u64> {
    let metrics = world.realtime.http.get("/metrics").await?.text;
    let count = |line: &str| {
        let count = line.strip_prefix("devart_realtime_check_seconds_count ")?;
        count.trim().parse().ok()
    };
    Ok(metrics.lines().find_map(count).unwrap_or(0))
}

#[tokio::test]
async fn two_replicas_send_the_same_changes() -> Result<()> {
    let world = World::start().await?;
    let second = Realtime::start(&world.db.realtime_url()).await?;
    let viewer = world.db.person("viewer").await?;
    let mut first = world.follows(viewer, &["tasks"]).await?;
    let mut other = second.page().await?;
    other
        .follow("board", &token(viewer), &super::all_of(&["tasks"]))
        .await?;
    create(&world.db.owner, json!({"title": "for all"})).await?;
    assert_eq!(first.hear().await?.payload, other.hear().await?.payload);
    Ok(())
}
