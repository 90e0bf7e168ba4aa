//! Workflows that start by the clock.

use anyhow::{Result, ensure};
use serde_json::json;
use sqlx::Connection;
use sqlx::types::time::OffsetDateTime;
use time::format_description::well_known::Rfc3339;

use super::{World, template};
use crate::support::functions::replace_in;
use crate::support::maintenance::maintain;
use crate::support::queue::complete;
use crate::support::wait::eventually;
use crate::support::{Database, refusal, run_sql, sqlstate};

const START_DUE: &str = "select devart_private.start_due_schedules(100)";

/// The next starts after a moment.
async fn starts(
    world: &World,
    cron: &str,
    zone: &str,
    after: &str,
    n: usize,
) -> Result<Vec<String>> {
    let mut after = OffsetDateTime::parse(after, &Rfc3339)?;
    let mut starts = Vec::new();
    for _ in 0..n {
        after = sqlx::query_scalar("select devart_private.next_start($1, $2, $3)")
            .bind(cron)
            .bind(zone)
            .bind(after)
            .fetch_one(&world.db.owner)
            .await?;
        starts.push(after.to_offset(time::UtcOffset::UTC).format(&Rfc3339)?);
    }
    Ok(starts)
}

#[tokio::test]
async fn skipped_and_repeated_dst_hours_each_start_once() -> Result<()> {
    let world = World::create().await?;
    for (cron, zone, after, expected) in [
        // 02:00 to 03:00 is left out.
        (
            "30 2 * * *",
            "Europe/Berlin",
            "2026-03-28T12:00:00Z",
            [
                "2026-03-29T01:00:00Z",
                "2026-03-30T00:30:00Z",
                "2026-03-31T00:30:00Z",
            ],
        ),
        (
            "*/20 * * * *",
            "Europe/Berlin",
            "2026-03-29T00:30:00Z",
            [
                "2026-03-29T00:40:00Z",
                "2026-03-29T01:00:00Z",
                "2026-03-29T01:20:00Z",
            ],
        ),
        (
            "30 2 * * *",
            "America/New_York",
            "2026-03-08T00:00:00Z",
            [
                "2026-03-08T07:00:00Z",
                "2026-03-09T06:30:00Z",
                "2026-03-10T06:30:00Z",
            ],
        ),
        // 02:00 to 03:00, in New York 01:00 to 02:00, comes twice.
        (
            "30 2 * * *",
            "Europe/Berlin",
            "2026-10-24T12:00:00Z",
            [
                "2026-10-25T01:30:00Z",
                "2026-10-26T01:30:00Z",
                "2026-10-27T01:30:00Z",
            ],
        ),
        (
            "0 * * * *",
            "Europe/Berlin",
            "2026-10-24T22:30:00Z",
            [
                "2026-10-24T23:00:00Z",
                "2026-10-25T00:00:00Z",
                "2026-10-25T01:00:00Z",
            ],
        ),
        (
            "*/15 * * * *",
            "Europe/Berlin",
            "2026-10-24T23:40:00Z",
            [
                "2026-10-24T23:45:00Z",
                "2026-10-25T00:00:00Z",
                "2026-10-25T00:15:00Z",
            ],
        ),
        (
            "*/15 * * * *",
            "America/New_York",
            "2026-11-01T05:30:00Z",
            [
                "2026-11-01T05:45:00Z",
                "2026-11-01T06:00:00Z",
                "2026-11-01T06:15:00Z",
            ],
        ),
        (
            "30 1 * * *",
            "America/New_York",
            "2026-11-01T00:00:00Z",
            [
                "2026-11-01T06:30:00Z",
                "2026-11-02T06:30:00Z",
                "2026-11-03T06:30:00Z",
            ],
        ),
        (
            "0 0 31 * *",
            "UTC",
            "2026-02-01T00:00:00Z",
            [
                "2026-03-31T00:00:00Z",
                "2026-05-31T00:00:00Z",
                "2026-07-31T00:00:00Z",
            ],
        ),
        (
            "0 0 29 2 *",
            "UTC",
            "2026-02-01T00:00:00Z",
            [
                "2028-02-29T00:00:00Z",
                "2032-02-29T00:00:00Z",
                "2036-02-29T00:00:00Z",
            ],
        ),
    ] {
        let found = starts(&world, cron, zone, after, 3).await?;
        assert_eq!(found, expected, "{cron} in {zone} after {after}");
    }
    Ok(())
}

async fn schedule(world: &World, cron: &str, more: serde_json::Value) -> Result<()> {
    world
        .apply(json!({"name": "w", "templates": [template("a", json!({}))]}))
        .await?;
    sqlx::query("select devart.create_schedule('s', 'w', $1)")
        .bind(cron)
        .execute(&world.db.owner)
        .await?;
    sqlx::query("select devart.update_schedule(id, $1) from devart.schedules")
        .bind(more)
        .execute(&world.db.owner)
        .await?;
    Ok(())
}

/// Lets a new version break its schedule, as in a database from before 0.13.0.
async fn allow_broken_schedules(world: &World) -> Result<()> {
    let sql = "alter table devart.workflows disable trigger workflows_after_insert";
    sqlx::query(sql).execute(&world.db.owner).await?;
    Ok(())
}

/// As if the schedule had last been looked at so long ago.
async fn look_back(world: &World, interval: &str) -> Result<()> {
    sqlx::query(
        "update devart.schedules s
         set next_at = devart_private.next_start(s.cron, s.time_zone, now() - $1::text::interval),
             due_at = now() - $1::text::interval",
    )
    .bind(interval)
    .execute(&world.db.owner)
    .await?;
    Ok(())
}

/// What became of each start: `run`, or the reason for none.
async fn outcomes(world: &World) -> Result<Vec<String>> {
    let sql = "select case when run_id is null then reason else 'run' end
               from devart.schedule_starts order by planned_at";
    Ok(sqlx::query_scalar(sql).fetch_all(&world.db.owner).await?)
}

#[tokio::test]
async fn a_late_run_knows_the_local_time_for_which_it_was_planned() -> Result<()> {
    let world = World::create().await?;
    let late = json!({"time_zone": "Pacific/Marquesas", "catch_up_seconds": 90_000});
    schedule(&world, "55 23 * * *", late).await?;
    let title = json!({"title_template": "{{ run.planned_at[:10] }} {{ run.planned_at }}"});
    let workflow = json!({"name": "w", "templates": [template("a", title)]});
    world.apply(workflow).await?;
    look_back(&world, "24 hours").await?;
    sqlx::query(START_DUE).execute(&world.db.owner).await?;
    let (title, day): (String, String) = sqlx::query_as(
        "select t.title::text, (s.planned_at at time zone 'Pacific/Marquesas')::date::text
         from devart.tasks t, devart.schedule_starts s where s.run_id is not null",
    )
    .fetch_one(&world.db.owner)
    .await?;
    assert_eq!(title, format!("{day} {day}T23:55:00-09:30"));
    Ok(())
}

#[tokio::test]
async fn concurrent_schedulers_start_nothing_twice() -> Result<()> {
    two_maintainers(Database::create().await?).await
}

/// The second comes before the first has committed.
pub async fn two_maintainers(db: Database) -> Result<()> {
    let world = World::of(db).await?;
    let often = json!({"overlap": "allow", "catch_up_seconds": 600});
    schedule(&world, "* * * * *", often).await?;
    look_back(&world, "3 minutes").await?;
    let (mut one, mut other) = (world.db.session().await?, world.db.session().await?);
    let mut first = one.begin().await?;
    sqlx::query(START_DUE).execute(&mut *first).await?;
    let second = tokio::spawn(async move { sqlx::query(START_DUE).execute(&mut other).await });
    world.db.commit_beside(first, second).await??;
    let runs: i64 = sqlx::query_scalar("select count(*) from devart.workflow_runs")
        .fetch_one(&world.db.owner)
        .await?;
    let starts = outcomes(&world).await?.len();
    ensure!(runs as usize == starts, "{runs} runs of {starts} starts");
    ensure!((3..=4).contains(&runs), "{runs} runs in three minutes");
    Ok(())
}

#[tokio::test]
async fn locked_version_starts_later_and_blocks_no_other() -> Result<()> {
    started_while_locked(Database::create().await?).await
}

/// Whoever starts the first run of a version, or changes it, may take their time to commit.
pub async fn started_while_locked(db: Database) -> Result<()> {
    let world = World::of(db).await?;
    schedule(&world, "* * * * *", json!({"overlap": "allow"})).await?;
    let mut maintainer = world.db.session().await?;
    run_sql(&mut maintainer, "set lock_timeout = '2s'".to_owned()).await?;
    for at_work in [
        "update devart.task_templates set title_template = 'b'",
        "select devart.trigger_workflow(id) from devart.workflows",
    ] {
        look_back(&world, "61 seconds").await?;
        let mut person = world.db.session().await?;
        let mut open = person.begin().await?;
        sqlx::query(at_work).execute(&mut *open).await?;
        let done = maintain(&mut maintainer).await?;
        let failed = &done["failed"];
        ensure!(failed.is_null(), "it waited for {at_work}: {failed}");
        let early = outcomes(&world).await?;
        ensure!(early.is_empty(), "beside {at_work} came {early:?}");
        open.commit().await?;
    }
    world.db.maintain().await?;
    let starts = outcomes(&world).await?;
    ensure!(
        starts.contains(&"run".to_owned()),
        "afterwards came {starts:?}"
    );
    Ok(())
}

/// What tells schedules the time.
const TOLD_THE_TIME: [&str; 4] = [
    "start_due_schedules",
    "pass_over_starts",
    "make_start",
    "schedules_before_change",
];

/// Schedules go by a clock of the test's own from now on.
async fn with_own_clock(db: &Database) -> Result<()> {
    sqlx::raw_sql(
        "create table public.clock (at timestamptz);
         insert into public.clock values ('2026-03-28T12:00Z');
         grant select on public.clock to public;
         create function public.clock() returns timestamptz language sql volatile
             as 'select at from public.clock'",
    )
    .execute(&db.owner)
    .await?;
    for name in TOLD_THE_TIME {
        let function = format!("devart_private.{name}");
        replace_in(&db.owner, &function, "now()", "public.clock()").await?;
    }
    let function = "devart_private.start_schedules";
    replace_in(&db.owner, function, "clock_timestamp()", "public.clock()").await
}

async fn set_clock(world: &World, now: &str) -> Result<()> {
    sqlx::query("update public.clock set at = $1::text::timestamptz")
        .bind(now)
        .execute(&world.db.owner)
        .await?;
    Ok(())
}

/// The next start is the first one from now on, as for whoever paused a schedule.
async fn begin_again(world: &World) -> Result<()> {
    for is_active in [false, true] {
        sqlx::query("select devart.update_schedule(id, $1) from devart.schedules")
            .bind(json!({"is_active": is_active}))
            .execute(&world.db.owner)
            .await?;
    }
    Ok(())
}

/// Maintains at each of these times, and compares what was started then, or left out.
async fn walk(world: &World, readings: &[(&str, &[&str])]) -> Result<()> {
    let owner = &world.db.owner;
    for (now, expected) in readings {
        let known = outcomes_by_time(world).await?;
        set_clock(world, now).await?;
        sqlx::query(START_DUE).execute(owner).await?;
        let mut new = outcomes_by_time(world).await?;
        new.retain(|it| !known.contains(it));
        assert_eq!(new, *expected, "at {now}");
    }
    Ok(())
}

async fn outcomes_by_time(world: &World) -> Result<Vec<String>> {
    let sql = "select to_char(planned_at at time zone 'UTC', 'MM-DD HH24:MI')
                   || case when run_id is null then ' late' else ' run' end
               from devart.schedule_starts order by planned_at";
    Ok(sqlx::query_scalar(sql).fetch_all(&world.db.owner).await?)
}

#[tokio::test]
async fn a_clock_that_jumps_makes_each_start_once_and_none_that_is_long_past() -> Result<()> {
    let world = World::create().await?;
    with_own_clock(&world.db).await?;
    let in_berlin = json!({"time_zone": "Europe/Berlin", "overlap": "allow"});
    schedule(&world, "30 2 * * *", in_berlin).await?;
    // 02:30 is left out on this day; then the clock is set back.
    let spring: &[(&str, &[&str])] = &[
        ("2026-03-29T00:59Z", &[]),
        ("2026-03-29T01:00Z", &["03-29 01:00 run"]),
        ("2026-03-29T00:00Z", &[]),
        ("2026-03-29T01:00Z", &[]),
        ("2026-03-29T00:10Z", &[]),
    ];
    walk(&world, spring).await?;
    begin_again(&world).await?;
    let days_away: &[(&str, &[&str])] = &[
        ("2026-03-29T01:05Z", &[]),
        // It is set ahead by an hour, then nobody maintains for days.
        ("2026-03-30T00:00Z", &[]),
        ("2026-03-30T01:00Z", &["03-30 00:30 run"]),
        (
            "2026-04-02T01:00Z",
            &["03-31 00:30 late", "04-01 00:30 late", "04-02 00:30 run"],
        ),
    ];
    walk(&world, days_away).await?;
    // 02:30 comes twice, and counts the second time.
    let autumn: &[(&str, &[&str])] = &[
        ("2026-10-25T00:30Z", &[]),
        ("2026-10-25T01:30Z", &["10-25 01:30 run"]),
        ("2026-10-25T02:30Z", &[]),
    ];
    set_clock(&world, "2026-10-24T12:00Z").await?;
    begin_again(&world).await?;
    walk(&world, autumn).await?;
    let runs: i64 = sqlx::query_scalar("select count(*) from devart.workflow_runs")
        .fetch_one(&world.db.owner)
        .await?;
    assert_eq!(runs, 4);
    Ok(())
}

#[tokio::test]
async fn after_a_day_of_downtime_only_the_last_hour_is_made_up_for() -> Result<()> {
    let world = World::create().await?;
    with_own_clock(&world.db).await?;
    set_clock(&world, "2026-03-01T10:30Z").await?;
    schedule(&world, "0 * * * *", json!({"overlap": "allow"})).await?;
    set_clock(&world, "2026-03-02T10:30Z").await?;
    world.db.maintain().await?;
    let outcomes = outcomes(&world).await?;
    let late = "it could not be started in time, and is older than catch_up_seconds";
    let (last, passed_over) = outcomes.split_last().expect("starts");
    assert_eq!(last, "run");
    assert_eq!(passed_over, vec![late; 23], "each is a row");
    Ok(())
}

#[tokio::test]
async fn each_of_many_skipped_starts_is_recorded_with_its_reason() -> Result<()> {
    let world = World::create().await?;
    schedule(&world, "* * * * *", json!({"catch_up_seconds": 0})).await?;
    look_back(&world, "2 days").await?;
    eventually("all are looked at", async || {
        world.db.maintain().await.ok()?;
        let is_through = sqlx::query_scalar("select next_at > now() from devart.schedules");
        let is_through: bool = is_through.fetch_one(&world.db.owner).await.ok()?;
        is_through.then_some(())
    })
    .await;
    let (starts, minutes, without_reason): (i64, i64, i64) = sqlx::query_as(
        "select count(*), (extract(epoch from max(planned_at) - min(planned_at)) / 60)::bigint + 1,
                count(*) filter (where run_id is null and reason is null)
         from devart.schedule_starts",
    )
    .fetch_one(&world.db.owner)
    .await?;
    assert!(minutes > 2_875, "two days have more than {minutes} minutes");
    assert_eq!((starts, without_reason), (minutes, 0));
    Ok(())
}

#[tokio::test]
async fn start_is_skipped_while_the_previous_run_is_open() -> Result<()> {
    let world = World::create().await?;
    schedule(&world, "* * * * *", json!({})).await?;
    for overlap in ["skip", "cancel_previous"] {
        sqlx::query("select devart.update_schedule(id, jsonb_build_object('overlap', $1::text)) from devart.schedules")
            .bind(overlap)
            .execute(&world.db.owner)
            .await?;
        sqlx::raw_sql("delete from devart.schedule_starts")
            .execute(&world.db.owner)
            .await?;
        look_back(&world, "130 seconds").await?;
        world.db.maintain().await?;
        let outcomes = outcomes(&world).await?;
        let left_out = outcomes
            .iter()
            .filter(|it| it.contains("is still open"))
            .count();
        assert_eq!(left_out > 0, overlap == "skip", "{outcomes:?}");
    }
    let open: i64 =
        sqlx::query_scalar("select count(*) from devart.workflow_runs where status = 'RUNNING'")
            .fetch_one(&world.db.owner)
            .await?;
    assert_eq!(open, 1);
    Ok(())
}

#[tokio::test]
async fn run_whose_last_task_is_done_does_not_block_the_next_start() -> Result<()> {
    let world = World::create().await?;
    schedule(&world, "* * * * *", json!({})).await?;
    for _ in 0..2 {
        sqlx::raw_sql("delete from devart.schedule_starts")
            .execute(&world.db.owner)
            .await?;
        look_back(&world, "130 seconds").await?;
        world.db.maintain().await?;
        assert_eq!(outcomes(&world).await?[0], "run");
        complete(&world.db.owner, &world.take().await?).await?;
    }
    Ok(())
}

#[tokio::test]
async fn runs_that_overlap_pause_their_schedule_though_one_is_always_open() -> Result<()> {
    let world = World::create().await?;
    let terms = json!({"pause_after_failures": 2, "overlap": "allow"});
    schedule(&world, "* * * * *", terms).await?;
    let is_active_after_a_start = async || -> Result<bool> {
        sqlx::raw_sql("delete from devart.schedule_starts")
            .execute(&world.db.owner)
            .await?;
        look_back(&world, "60 seconds").await?;
        world.db.maintain().await?;
        let is_active = sqlx::query_scalar("select is_active from devart.schedules");
        Ok(is_active.fetch_one(&world.db.owner).await?)
    };
    assert!(is_active_after_a_start().await?);
    for _ in 0..2 {
        assert!(is_active_after_a_start().await?);
        world.lose("a").await?;
    }
    assert!(!is_active_after_a_start().await?);
    Ok(())
}

#[tokio::test]
async fn a_schedule_whose_runs_keep_failing_pauses_itself() -> Result<()> {
    let world = World::create().await?;
    let topics = json!(["telegram.alert"]);
    world.db.set("outbox_topics", topics).await?;
    schedule(&world, "* * * * *", json!({"pause_after_failures": 2})).await?;
    for _ in 0..2 {
        sqlx::raw_sql("delete from devart.schedule_starts")
            .execute(&world.db.owner)
            .await?;
        look_back(&world, "61 seconds").await?;
        world.db.maintain().await?;
        world.lose("a").await?;
    }
    look_back(&world, "61 seconds").await?;
    world.db.maintain().await?;
    let state: (bool, Option<String>) =
        sqlx::query_as("select is_active, reason from devart.schedules")
            .fetch_one(&world.db.owner)
            .await?;
    assert_eq!(
        state,
        (false, Some("2 runs in a row have failed".to_owned()))
    );
    let told: i64 =
        sqlx::query_scalar("select count(*) from devart_private.outbox where payload @> $1::jsonb")
            .bind(json!({"kind": "schedule_paused", "schedule": "s", "workflow": "w"}))
            .fetch_one(&world.db.owner)
            .await?;
    assert_eq!(told, 1);
    // Resuming makes up for nothing.
    let is_to_come: bool = sqlx::query_scalar(
        r#"select r.next_at > now()
           from devart.schedules s, devart.update_schedule(s.id, '{"is_active": true}') r"#,
    )
    .fetch_one(&world.db.owner)
    .await?;
    assert!(is_to_come);
    Ok(())
}

#[tokio::test]
async fn a_schedule_pauses_when_its_runs_have_failed_and_not_only_at_its_next_start() -> Result<()>
{
    for is_due_first in [false, true] {
        let world = World::create().await?;
        schedule(&world, "@yearly", json!({"pause_after_failures": 1})).await?;
        let make_due = "update devart.schedules set next_at = now(), due_at = now()";
        sqlx::query(make_due).execute(&world.db.owner).await?;
        world.db.maintain().await?;
        world.lose("a").await?;
        let mut expected = vec!["run"];
        if is_due_first {
            sqlx::query(make_due).execute(&world.db.owner).await?;
            sqlx::query(START_DUE).execute(&world.db.owner).await?;
            expected.push("1 runs in a row have failed");
        }
        world.db.maintain().await?;
        let is_active = sqlx::query_scalar::<_, bool>("select is_active from devart.schedules");
        assert!(!is_active.fetch_one(&world.db.owner).await?);
        assert_eq!(outcomes(&world).await?, expected);
    }
    Ok(())
}

#[tokio::test]
async fn zone_named_like_an_abbreviation_observes_dst() -> Result<()> {
    let world = World::create().await?;
    let noon = starts(&world, "0 12 1 7 *", "CET", "2026-01-01T00:00:00Z", 1).await?;
    assert_eq!(noon, ["2026-07-01T10:00:00Z"]);
    let day = sqlx::query_scalar::<_, bool>(
        "select window_start = '2026-06-30T22:00Z'
         from devart_private.budget_window('day', 'CET', '2026-07-01T12:00Z')",
    );
    assert!(day.fetch_one(&world.db.owner).await?, "also for money");
    Ok(())
}

#[tokio::test]
async fn schedule_that_can_never_start_is_refused() -> Result<()> {
    let world = World::create().await?;
    schedule(&world, "@daily", json!({})).await?;
    for (changes, told) in [
        (
            json!({"cron": "0 0 30 2 *"}),
            "cron does not match any date",
        ),
        (json!({"cron": "0 0 * *"}), "cron must have five fields"),
        (
            json!({"time_zone": "Mars/Base"}),
            "time_zone is not a known time zone: Mars/Base",
        ),
        (
            json!({"workflow": "x"}),
            "workflow does not exist or is not active: x",
        ),
        (
            json!({"variables": {"n": 1}}),
            "variables has an unknown field \"n\"",
        ),
    ] {
        let changed = sqlx::query("select devart.update_schedule(id, $1) from devart.schedules")
            .bind(&changes)
            .execute(&world.db.owner)
            .await;
        assert_eq!(sqlstate(&changed), "22023", "{changes}");
        let refused = refusal(changed);
        assert!(refused.contains(told), "{refused}");
    }
    Ok(())
}

#[tokio::test]
async fn a_start_that_is_late_only_by_jitter_or_maintenance_is_made() -> Result<()> {
    let world = World::create().await?;
    let never_late = json!({"catch_up_seconds": 0, "jitter_seconds": 86_400, "overlap": "allow"});
    // Its own next start is far, whatever day it is.
    let month = u8::from(time::OffsetDateTime::now_utc().month());
    let yearly = format!("0 0 1 {} *", (month + 5) % 12 + 1);
    schedule(&world, &yearly, never_late).await?;
    sqlx::raw_sql(
        "update devart.schedules
         set next_at = now() - interval '20 hours', due_at = now() - interval '1 second'",
    )
    .execute(&world.db.owner)
    .await?;
    world.db.maintain().await?;
    assert_eq!(outcomes(&world).await?, ["run"]);
    Ok(())
}

#[tokio::test]
async fn a_schedule_that_can_start_nothing_any_more_pauses_itself() -> Result<()> {
    let world = World::create().await?;
    schedule(&world, "* * * * *", json!({"pause_after_failures": 2})).await?;
    allow_broken_schedules(&world).await?;
    let needs_one = json!({"required": ["x"], "properties": {"x": {}}});
    world
        .apply(json!({"name": "w", "variables_schema": needs_one,
                      "templates": [template("a", json!({}))]}))
        .await?;
    look_back(&world, "150 seconds").await?;
    world.db.maintain().await?;
    look_back(&world, "61 seconds").await?;
    world.db.maintain().await?;
    let is_active: bool = sqlx::query_scalar("select is_active from devart.schedules")
        .fetch_one(&world.db.owner)
        .await?;
    assert!(!is_active, "{:?}", outcomes(&world).await?);
    Ok(())
}

#[tokio::test]
async fn name_must_be_one_printable_line() -> Result<()> {
    let world = World::create().await?;
    schedule(&world, "@daily", json!({})).await?;
    for name in ["", " \t", "a\nb", "a\u{1b}[2J"] {
        let changed = sqlx::query("select devart.update_schedule(id, $1) from devart.schedules")
            .bind(json!({"name": name}))
            .execute(&world.db.owner)
            .await;
        assert_eq!(sqlstate(&changed), "23514", "{name:?}");
    }
    Ok(())
}

#[tokio::test]
async fn start_pending_during_a_schedule_change_is_made_or_recorded() -> Result<()> {
    let other_times = "its schedule changed before the run was created";
    for (change, outcome) in [
        (json!({"jitter_seconds": 0}), "run"),
        (json!({"cron": "@yearly"}), other_times),
    ] {
        let world = World::create().await?;
        schedule(&world, "* * * * *", json!({"jitter_seconds": 86400})).await?;
        look_back(&world, "60 seconds").await?;
        let planned: OffsetDateTime = sqlx::query_scalar("select next_at from devart.schedules")
            .fetch_one(&world.db.owner)
            .await?;
        sqlx::query("select devart.update_schedule(id, $1) from devart.schedules")
            .bind(change)
            .execute(&world.db.owner)
            .await?;
        world.db.maintain().await?;
        let first = "select min(planned_at) from devart.schedule_starts";
        let first: Option<OffsetDateTime> =
            sqlx::query_scalar(first).fetch_one(&world.db.owner).await?;
        assert_eq!(first, Some(planned));
        assert_eq!(outcomes(&world).await?[0], outcome);
    }
    Ok(())
}

#[tokio::test]
async fn the_first_of_several_failed_starts_sends_an_alert() -> Result<()> {
    let world = World::create().await?;
    schedule(&world, "@yearly", json!({"overlap": "allow"})).await?;
    let start = format!("update devart.schedules set next_at = now(), due_at = now(); {START_DUE}");
    let alerts = "select payload ->> 'message' from devart.alerts where kind = 'schedule_failed'";
    allow_broken_schedules(&world).await?;
    for (needs_team, expected) in [(false, 0), (true, 1), (true, 1), (false, 1), (true, 2)] {
        let schema = json!({"required": Vec::from_iter(needs_team.then_some("team"))});
        let templates = [template("a", json!({}))];
        let definition = json!({"name": "w", "variables_schema": schema, "templates": templates});
        world.apply(definition).await?;
        run_sql(&mut world.db.session().await?, start.clone()).await?;
        let alerts: Vec<String> = sqlx::query_scalar(alerts)
            .fetch_all(&world.db.owner)
            .await?;
        assert_eq!(alerts.len(), expected);
        assert!(alerts.iter().all(|it| it.contains("team")), "{alerts:?}");
    }
    Ok(())
}

#[tokio::test]
async fn a_skipped_start_sends_one_alert_a_day_and_is_the_schedules_reason() -> Result<()> {
    let world = World::create().await?;
    schedule(&world, "@yearly", json!({})).await?;
    let state = async || -> Result<(Option<String>, i64)> {
        let sql =
            "select reason, (select count(*) from devart.alerts where kind = 'schedule_skipped')
            from devart.schedules";
        Ok(sqlx::query_as(sql).fetch_one(&world.db.owner).await?)
    };
    let start = async |late: &str| {
        let due = format!(
            "update devart.schedules set next_at = now(), due_at = now() - interval '{late}'"
        );
        run_sql(
            &mut world.db.session().await?,
            format!("{due}; {START_DUE}"),
        )
        .await?;
        state().await
    };
    assert_eq!(start("0").await?, (None, 0));
    for _ in 0..2 {
        let (reason, alerts) = start("0").await?;
        let is_open = reason
            .as_ref()
            .is_some_and(|it| it.ends_with("is still open"));
        assert!(is_open && alerts == 1, "{reason:?}, {alerts}");
    }
    world.finish("a", json!(1)).await?;
    assert_eq!(start("0").await?, (None, 1));

    let next_day =
        "update devart.alerts set id = devart_private.first_id_at(now() - interval '1 day')
        where kind = 'schedule_skipped'";
    sqlx::query(next_day).execute(&world.db.owner).await?;
    let missed = "its last start was skipped: it could not be started in time, and is older than \
        catch_up_seconds";
    assert_eq!(start("2 hours").await?, (Some(missed.to_owned()), 2));
    let pause =
        r#"select devart.update_schedule(id, '{"is_active": false}') from devart.schedules"#;
    sqlx::query(pause).execute(&world.db.owner).await?;
    assert_eq!(state().await?, (None, 2), "it has not paused itself");
    Ok(())
}
