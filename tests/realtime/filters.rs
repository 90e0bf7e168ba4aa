//! Filters compare as Postgres does, by the type of the column.

use std::collections::{BTreeMap, BTreeSet};

use anyhow::{Context, Result};
use serde_json::{Value, json};

use super::{World, token};

const ROWS: &str = "
    create table public.rows (id int primary key, n int, x numeric, line text, flag boolean,
                              state devart.task_status, at timestamptz);
    alter table public.rows replica identity full;
    grant select on public.rows to authenticated;
    alter publication supabase_realtime add table public.rows";

const FILL: &str = "insert into public.rows values
    (1, 9, 1.0, 'one', true, 'TODO', '2026-01-01'),
    (2, 10, 1.50, 'Two, too', false, 'DONE', '2026-06-01'),
    (3, 100, 'NaN', 'a.b', null, 'FAILED', 'infinity'),
    (4, null, null, null, null, null, null)";

/// A filter, and the rows that it lets through.
const FILTERS: &[(&str, &[i64])] = &[
    ("n=eq.10", &[2]),
    ("n=eq. 10 ", &[2]),
    ("n=neq.10", &[1, 3]),
    ("n=gt.9", &[2, 3]),
    ("n=gte.9", &[1, 2, 3]),
    ("n=lt.100", &[1, 2]),
    ("n=lte.10", &[1, 2]),
    ("x=eq.1", &[1]),
    ("x=eq.1.5", &[2]),
    ("x=in.(1.00,1.5)", &[1, 2]),
    ("x=gt.1", &[2, 3]),
    ("n=in.(9,100)", &[1, 3]),
    ("n=not.in.(9,100)", &[2]),
    ("n=in.()", &[]),
    ("line=eq.Two, too", &[2]),
    (r#"line=in.("Two, too",one)"#, &[1, 2]),
    ("line=like.%o%", &[1, 2]),
    ("line=ilike.TWO%", &[2]),
    ("line=not.like.%o%", &[3]),
    ("line=match.^a\\.b$", &[3]),
    ("line=imatch.^(ONE|TWO)", &[1, 2]),
    ("line=is.null", &[4]),
    ("line=not.is.null", &[1, 2, 3]),
    ("flag=is.true", &[1]),
    ("flag=eq.true", &[1]),
    ("flag=not.is.true", &[2, 3, 4]),
    ("flag=is.unknown", &[3, 4]),
    ("line=isdistinct.one", &[2, 3, 4]),
    ("n=not.isdistinct.9", &[1]),
    ("state=eq.TODO", &[1]),
    ("state=neq.TODO", &[2, 3]),
    ("at=gte.2026-06-01T02:00:00+02:00", &[2, 3]),
    ("at=eq.2026-01-01T05:00:00+05", &[1]),
    ("n=gte.10,flag=is.false", &[2]),
];

#[tokio::test]
async fn each_operator_compares_by_the_type_of_its_column() -> Result<()> {
    let world = World::start().await?;
    world.sql(ROWS).await?;
    let viewer = world.db.person("viewer").await?;
    let mut page = world.realtime.page().await?;
    let mut names = BTreeMap::new();
    // Many to a channel, and all in one connection.
    for (place, filters) in FILTERS.chunks(10).enumerate() {
        let entry = |(filter, _): &(&str, _)| json!({"event": "*", "schema": "public", "table": "rows", "filter": filter});
        let entries: Value = filters.iter().map(entry).collect();
        let name = format!("part {place}");
        let answer = page.join(&name, &token(viewer), &entries).await?;
        let said = page.hear_of("system").await?.payload;
        assert_eq!(said["status"], "ok", "{said}");
        let answered = answer["response"]["postgres_changes"].as_array();
        for (answered, (filter, _)) in answered.context("entries")?.iter().zip(filters) {
            names.insert(answered["id"].as_u64().context("an id")?, *filter);
        }
    }
    let marks = json!([{"event": "*", "schema": "public", "table": "marks"}]);
    page.follow("marks", &token(viewer), &marks).await?;
    world.sql(FILL).await?;
    world.sql("delete from public.rows").await?;
    world.sql("insert into public.marks default values").await?;

    let mut told: BTreeMap<(&str, &str), BTreeSet<i64>> = BTreeMap::new();
    loop {
        let heard = page.hear_of("postgres_changes").await?;
        let data = &heard.payload["data"];
        if data["table"] == "marks" {
            break;
        }
        let (happened, row) = match data["type"].as_str() {
            Some("INSERT") => ("INSERT", &data["record"]),
            _ => ("DELETE", &data["old_record"]),
        };
        for id in heard.payload["ids"].as_array().context("ids")? {
            let filter = names[&id.as_u64().context("an id")?];
            let rows = told.entry((filter, happened)).or_default();
            rows.insert(row["id"].as_i64().context("a row")?);
        }
    }
    for (filter, expected) in FILTERS {
        let expected: BTreeSet<i64> = expected.iter().copied().collect();
        for happened in ["INSERT", "DELETE"] {
            let told = told.remove(&(filter, happened)).unwrap_or_default();
            assert_eq!(told, expected, "{happened} {filter}");
        }
    }
    Ok(())
}

#[tokio::test]
async fn a_filter_that_takes_too_long_ends_its_channel_and_no_other() -> Result<()> {
    let world = World::start().await?;
    world.sql(ROWS).await?;
    let token = token(world.db.person("viewer").await?);
    let mut greedy = world.realtime.page().await?;
    // An odd number of letters cannot be doubled, whichever of all ways to divide them is tried.
    let filter = r"line=match.^(a*)(a*)(a*)\1\2\3b$";
    let entries = json!([{"event": "*", "schema": "public", "table": "rows", "filter": filter}]);
    greedy.follow("slow", &token, &entries).await?;
    let mut modest = world.realtime.page().await?;
    let all = json!([{"event": "*", "schema": "public"}]);
    modest.follow("all", &token, &all).await?;
    for id in 1..=3 {
        let line = "repeat('a', 2001) || 'b'";
        let insert = format!("insert into public.rows (id, line) values ({id}, {line})");
        world.sql(&insert).await?;
        assert_eq!(modest.change().await?["record"]["id"], id);
        if id < 3 {
            greedy.hear_of("phx_error").await?;
            greedy.follow("slow", &token, &entries).await?;
        }
    }
    greedy.hear_of("phx_close").await?;
    Ok(())
}

/// Entries of twenty conditions each, which all hold, and which nobody else has.
fn patterns(of: &str, conditions: usize) -> Value {
    let entries = (0..conditions.div_ceil(20)).map(|entry| {
        let conditions = (entry * 20..conditions.min(entry * 20 + 20))
            .map(|n| format!("line=not.like.{of}{n}%"))
            .collect::<Vec<_>>();
        json!({"event": "*", "schema": "public", "table": "rows", "filter": conditions.join(",")})
    });
    entries.collect()
}

#[tokio::test]
async fn conditions_are_batched_and_limited_per_client() -> Result<()> {
    let world = World::start().await?;
    world.sql(ROWS).await?;
    let token = token(world.db.person("viewer").await?);
    let (mut one, mut other) = (world.realtime.page().await?, world.realtime.page().await?);
    one.follow("many", &token, &patterns("one", 100)).await?;
    other
        .follow("many", &token, &patterns("other", 100))
        .await?;
    let more = one.join("more", &token, &patterns("more", 1)).await?;
    assert_eq!(more["status"], "error");
    let reason = more["response"]["reason"].as_str().unwrap_or_default();
    assert!(reason.contains("at most 100 conditions"), "{more}");
    world
        .sql("insert into public.rows (id, line) values (1000, 'a line')")
        .await?;
    for page in [&mut one, &mut other] {
        assert_eq!(page.change().await?["record"]["id"], 1000);
    }
    Ok(())
}

#[tokio::test]
async fn a_filters_first_timeout_does_not_close_it_with_anothers_last() -> Result<()> {
    let world = World::start().await?;
    world.sql(ROWS).await?;
    let token = token(world.db.person("viewer").await?);
    let slow = |end: &str| {
        let filter = format!(r"line=match.^(a*)(a*)(a*)\1\2\3{end}$");
        json!([{"event": "*", "schema": "public", "table": "rows", "filter": filter}])
    };
    let (mut early, mut late) = (world.realtime.page().await?, world.realtime.page().await?);
    for id in 1..=3 {
        early.follow("slow", &token, &slow("b")).await?;
        if id == 3 {
            late.follow("slow", &token, &slow("[bc]")).await?;
        }
        let row = format!("({id}, repeat('a', 2001) || 'b')");
        let insert = format!("insert into public.rows (id, line) values {row}");
        world.sql(&insert).await?;
        early.hear().await?;
    }
    assert_eq!(late.hear().await?.event, "phx_error");
    Ok(())
}

#[tokio::test]
async fn a_join_that_waits_fails_unless_it_is_subscribed() -> Result<()> {
    let world = World::start().await?;
    let token = token(world.db.person("viewer").await?);
    let mut page = world.realtime.page().await?;
    for (table, filter, wait, status) in [
        ("marks", "n=eq.1", true, "ok"),
        ("marks", "missing=eq.1", true, "error"),
        ("missing", "", true, "error"),
        ("missing", "", false, "ok"),
    ] {
        let config = json!({
            "postgres_changes": [{"event": "*", "table": table, "filter": filter}],
            "postgres_changes_options": {"wait": wait, "timeout": 1e300},
        });
        let join = json!({"config": config, "access_token": token});
        let reference = page.say("realtime:a", "phx_join", join).await?;
        let answer = page.answer(&reference).await?;
        assert_eq!(answer["status"], status, "{answer}");
    }
    Ok(())
}
