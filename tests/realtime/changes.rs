//! Rows as pages get them.

use anyhow::Result;
use serde_json::{Value, json};

use super::{World, brief};
use crate::support::queue::create;

#[tokio::test]
async fn each_change_comes_with_as_much_of_the_old_row_as_its_table_gives() -> Result<()> {
    let world = World::start().await?;
    let viewer = world.db.person("viewer").await?;
    let mut page = world.follows(viewer, &["tasks", "agents"]).await?;
    let agent = world.db.agent(&[]).await?.id;
    let task = create(&world.db.owner, json!({"title": "before"})).await?;
    world.sql("update devart.tasks set title = 'after'").await?;
    world.sql("update devart.agents set name = 'new'").await?;
    world
        .sql("delete from devart.tasks; delete from devart.agents")
        .await?;
    let told = world.told(&mut page).await?;
    let of =
        |table: &str| -> Vec<&Value> { told.iter().filter(|it| it["table"] == table).collect() };
    let (tasks, agents) = (of("tasks"), of("agents"));
    for (changes, id) in [(&tasks, task), (&agents, agent)] {
        let brief: Vec<_> = changes.iter().map(|change| brief(change)).collect();
        let expected = ["INSERT", "UPDATE", "DELETE"].map(|it| (it.to_owned(), json!(id)));
        assert_eq!(brief, expected);
        assert_eq!(changes[0]["old_record"], Value::Null);
        assert_eq!(changes[2]["record"], Value::Null);
    }
    assert_eq!(tasks[1]["record"]["title"], "after");
    assert_eq!(tasks[1]["old_record"], json!({"id": task}));
    assert_eq!(tasks[2]["old_record"], json!({"id": task}));
    assert_eq!(agents[1]["old_record"]["name"], agents[0]["record"]["name"]);
    assert_eq!(agents[2]["old_record"]["name"], "new");
    Ok(())
}

/// Each value as SQL writes it.
const ODD: &str = r#"
    create type public.pair as (a text, b numeric[]);
    create domain public.document as jsonb check (value <> '0');
    create table public.odd (
        id int primary key, whole bigint, number numeric, float float8, flag boolean,
        line text, words text[], grid int[][], document public.document, documents jsonb[],
        plain json, pair public.pair, pairs public.pair[], at timestamptz, ats timestamptz[],
        local timestamp, day date, took interval, bytes bytea, scope int4range, state devart.task_status);
    grant select on public.odd to authenticated;
    alter publication supabase_realtime add table public.odd;
"#;

const ODD_ROWS: &str = r#"
    insert into public.odd values
    (1, 9223372036854775807, 'NaN', '-Infinity', true, E'a "b"\\ \n\u2028\U0001F600',
     array['x,y', 'a "b"', '{}', 'null', '', null, E'\\'], '{{1,2},{3,null}}',
     '{"a": [1.50, "x"], "b": null}', array['{"a": "b"}', '"x"']::jsonb[], '{"a":  1, "a": 2}',
     row('(x, "y")', '{1,NaN}'), array[row(null, null)::public.pair, row('', '{}')::public.pair],
     '2026-03-29 01:30:00.123456+00', array['infinity'::timestamptz, '2026-01-01 00:00:00+05'],
     '0044-03-15 12:00:00 BC', '9999-12-31', '-1 day 03:04:05.6', '\x00ff', '[1,5)', 'TODO'),
    (2, -1, 1e-20, 1e300, false, '', '{}', '{}', '"text"', '{}', '[]', null, '{}',
     '-infinity', '[0:0]={2026-01-01}', 'infinity', '-infinity', '1 year', '', 'empty', null),
    (3, null, 12345678901234567890123456789.5, 'NaN', null, 'null', null, null, null, null, null,
     row(null, null), null, null, null, null, null, null, null, null, 'DONE')
"#;

#[tokio::test]
async fn values_match_to_jsonb() -> Result<()> {
    let world = World::start().await?;
    world.sql(ODD).await?;
    let viewer = world.db.person("viewer").await?;
    let mut page = world.realtime.page().await?;
    let entries = json!([{"event": "*", "schema": "public"}]);
    page.follow("odd", &super::token(viewer), &entries).await?;
    world.sql(ODD_ROWS).await?;
    let expected: Vec<Value> =
        sqlx::query_scalar("select to_jsonb(o) from public.odd o order by id")
            .fetch_all(&world.db.owner)
            .await?;
    let told = world.told(&mut page).await?;
    assert_eq!(told.len(), expected.len());
    for (told, expected) in told.iter().zip(expected) {
        for (name, expected) in expected.as_object().into_iter().flatten() {
            let value = &told["record"][name];
            let is_same_number = value.as_f64().is_some() && value.as_f64() == expected.as_f64();
            assert!(
                value == expected || is_same_number,
                "{name}: {value} is {expected}"
            );
        }
    }
    let columns = told[0]["columns"].as_array().cloned().unwrap_or_default();
    let types = columns.iter().filter_map(|it| it["type"].as_str());
    let types: Vec<_> = types.collect();
    assert_eq!(
        types[..10],
        [
            "int4", "int8", "numeric", "float8", "bool", "text", "_text", "_int4", "document",
            "_jsonb"
        ]
    );
    Ok(())
}

#[tokio::test]
async fn large_values_are_left_out_where_they_did_not_change_or_are_too_large() -> Result<()> {
    let world = World::start().await?;
    let viewer = world.db.person("viewer").await?;
    world
        .sql(
            "create table public.large (id int primary key, name text, body text);
             alter table public.large alter body set storage external;
             grant select on public.large to authenticated;
             alter publication supabase_realtime add table public.large",
        )
        .await?;
    let mut page = world.realtime.page().await?;
    let entries = json!([{"event": "*", "schema": "public"}]);
    page.follow("large", &super::token(viewer), &entries)
        .await?;
    world
        .sql(
            "insert into public.large values (1, 'small', repeat('x', 100000));
             update public.large set name = 'renamed';
             alter table public.large replica identity full;
             update public.large set name = 'again';
             update public.large set body = repeat('y', 1100000)",
        )
        .await?;
    let told = world.told(&mut page).await?;
    let length = |change: &Value| change["record"]["body"].as_str().map(str::len);
    let lengths: Vec<_> = told.iter().map(length).collect();
    assert_eq!(lengths, [Some(100_000), None, Some(100_000), None]);
    assert_eq!(told[1]["record"], json!({"id": 1, "name": "renamed"}));
    assert_eq!(told[3]["record"], json!({"id": 1, "name": "again"}));
    assert_eq!(told[3]["errors"], json!(["Error 413: Payload Too Large"]));
    assert_eq!(told[2]["errors"], Value::Null);
    Ok(())
}

#[tokio::test]
async fn changes_have_only_the_selected_columns_and_the_key() -> Result<()> {
    let world = World::start().await?;
    let viewer = world.db.person("viewer").await?;
    let mut page = world.realtime.page().await?;
    let entries = json!([
        {"event": "*", "schema": "devart", "table": "tasks", "select": ["title"]},
    ]);
    page.follow("titles", &super::token(viewer), &entries)
        .await?;
    let id = create(&world.db.owner, json!({"title": "a"})).await?;
    let change = page.change().await?;
    assert_eq!(change["record"], json!({"id": id, "title": "a"}));
    assert_eq!(change["columns"].as_array().map(Vec::len), Some(2));
    Ok(())
}
