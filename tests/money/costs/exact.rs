//! To the cent, through holds, presumed spending, corrections, children and retries.

use anyhow::{Context, Result};
use rust_decimal::Decimal;
use serde_json::{Value, json};
use uuid::Uuid;

use super::{add_up, charge, close, of_tasks};
use crate::support::budget::{audit, correct, expire, hold_of, reserve_with, service, settle, usd};
use crate::support::queue::{Claim, claim, complete, create, expire_lease, fail, make_due};
use crate::support::{Agent, Database};

/// What all of [`spend`] comes to, what tasks have of it, and what was for nothing.
const ALL: &str = "8.4";
const OF_TASKS: &str = "8.3";
const WASTED: &str = "0.9";

struct World {
    db: Database,
    agent: Agent,
    service: Uuid,
}

impl World {
    async fn begin(&self, task: Value) -> Result<Claim> {
        create(&self.db.owner, task).await?;
        self.next().await
    }

    async fn next(&self) -> Result<Claim> {
        let next = claim(&self.db.owner, self.agent.id).await?;
        next.context("a task to claim")
    }

    async fn charge(&self, dollars: &str, claim: &Claim) -> Result<()> {
        charge(&self.db, &self.agent, self.service, dollars, claim).await
    }

    /// Sets a dollar aside for a call of this task.
    async fn reserve(&self, claim: &Claim) -> Result<Uuid> {
        let mut session = self.db.session_as(self.agent.caller()).await?;
        let arguments = json!({
            "estimate_usd": 1, "task_id": claim.task_id, "lease_token": claim.lease_token,
        });
        let answer = reserve_with(&mut session, self.service, arguments).await?;
        Ok(hold_of(&answer))
    }

    /// Saves a step of this task that has cost so much.
    async fn save_step(&self, dollars: &str, claim: &Claim) -> Result<()> {
        let hold = self.reserve(claim).await?;
        sqlx::query("select devart.begin_step($1, $2, 'plan')")
            .bind(claim.task_id)
            .bind(claim.lease_token)
            .execute(&self.db.owner)
            .await?;
        sqlx::query("select devart.complete_step($1, $2, 'plan', '1', $3, null, $4)")
            .bind(claim.task_id)
            .bind(claim.lease_token)
            .bind(hold)
            .bind(usd(dollars))
            .execute(&self.db.owner)
            .await?;
        Ok(())
    }
}

/// A task that succeeds at once, for 1.5: the first amount was wrong, the second beyond its hold.
async fn simple(world: &World) -> Result<()> {
    let task = world.begin(json!({"title": "simple"})).await?;
    let (wrong, beyond) = (world.reserve(&task).await?, world.reserve(&task).await?);
    settle(&world.db.owner, wrong, "1").await?;
    settle(&world.db.owner, beyond, "1.25").await?;
    correct(&world.db.owner, wrong, "0.25").await?;
    complete(&world.db.owner, &task).await?;
    Ok(())
}

/// A task that fails once, for 0.4, and then succeeds, for 0.6.
async fn retried(world: &World) -> Result<()> {
    let task = json!({"title": "retried", "required_capabilities": ["b", "a"]});
    let first = world.begin(task).await?;
    world.charge("0.4", &first).await?;
    fail(&world.db.owner, &first, true).await?;
    make_due(&world.db.owner, first.task_id).await?;
    world.db.maintain().await?;
    let second = world.next().await?;
    world.charge("0.6", &second).await?;
    complete(&world.db.owner, &second).await?;
    Ok(())
}

/// A task whose agent dies in a call that cost 0.5, as it says later; then it costs 1.4.
async fn lost(world: &World) -> Result<()> {
    let first = world.begin(json!({"title": "lost"})).await?;
    let hold = world.reserve(&first).await?;
    expire_lease(&world.db.owner, first.task_id).await?;
    world.db.maintain().await?;
    expire(&world.db.owner, hold).await?;
    world.db.maintain().await?;
    settle(&world.db.owner, hold, "0.5").await?;
    let second = world.next().await?;
    world.charge("1.4", &second).await?;
    complete(&world.db.owner, &second).await?;
    Ok(())
}

/// A task for which a dollar was set aside, and nobody says what became of it.
async fn silent(world: &World) -> Result<()> {
    let task = world.begin(json!({"title": "silent"})).await?;
    let hold = world.reserve(&task).await?;
    complete(&world.db.owner, &task).await?;
    expire(&world.db.owner, hold).await?;
    world.db.maintain().await?;
    Ok(())
}

/// A task for 1.1 whose child costs 1.3, and whose grandchild costs 0.5. Gives its id.
async fn family(world: &World) -> Result<Uuid> {
    let parent = world.begin(json!({"title": "parent"})).await?;
    world.charge("1.1", &parent).await?;
    let of_parent = json!({"title": "child", "parent_task_id": parent.task_id});
    let child = world.begin(of_parent).await?;
    world.charge("1.3", &child).await?;
    let of_child = json!({"title": "grandchild", "parent_task_id": child.task_id});
    let grandchild = world.begin(of_child).await?;
    world.charge("0.5", &grandchild).await?;
    for task in [&grandchild, &child, &parent] {
        complete(&world.db.owner, task).await?;
    }
    Ok(parent.task_id)
}

/// Everything above, and 0.1 without a task. Gives the parent.
async fn spend(world: &World) -> Result<Uuid> {
    simple(world).await?;
    retried(world).await?;
    lost(world).await?;
    silent(world).await?;
    crate::support::budget::charge(&world.db.owner, world.service, "0.1", None).await?;
    family(world).await
}

async fn world() -> Result<World> {
    let db = Database::create().await?;
    let agent = db.generalist(&["a", "b"]).await?;
    let service = service(&db.owner, "model", "100").await?;
    Ok(World { db, agent, service })
}

/// What every answer says.
async fn check(world: &World, when: &str) -> Result<()> {
    let db = &world.db.owner;
    let ledger: Decimal = sqlx::query_scalar(
        "select sum(amount_usd) from devart.charges
         where kind in ('settle', 'overage', 'adjustment')",
    )
    .fetch_one(db)
    .await?;
    let used: Decimal = sqlx::query_scalar("select sum(spent_usd) from devart.service_usage")
        .fetch_one(db)
        .await?;
    assert_eq!((ledger, used), (usd(ALL), usd(ALL)), "{when}");
    let expected = (usd(OF_TASKS), usd(WASTED), 7);
    assert_eq!(of_tasks(db).await?, expected, "{when}");
    let kinds: Vec<(String, i64, Decimal)> =
        sqlx::query_as("select kind, tasks, total_usd from devart.task_cost_summary order by kind")
            .fetch_all(db)
            .await?;
    let expected = [
        ("a, b".to_owned(), 1, usd("1")),
        ("any".to_owned(), 6, usd("7.3")),
    ];
    assert_eq!(kinds, expected, "{when}");
    Ok(())
}

#[tokio::test]
async fn reports_match_the_ledger_before_and_after_rollup() -> Result<()> {
    let world = world().await?;
    spend(&world).await?;
    let db = &world.db.owner;
    check(&world, "from the ledger").await?;
    add_up(db).await;
    check(&world, "from sums of open tasks").await?;
    assert_eq!(close(db).await?, 7);
    check(&world, "from sums of ended tasks").await?;
    // As if a day had passed.
    sqlx::query("update devart_private.task_totals set day = day - 1")
        .execute(db)
        .await?;
    let folded: i32 = sqlx::query_scalar("select devart_private.fold_totals(1000)")
        .fetch_one(db)
        .await?;
    assert_eq!(folded, 7);
    check(&world, "from sums of days").await?;
    audit(db).await;
    Ok(())
}

#[tokio::test]
async fn late_correction_counts_on_the_tasks_own_day() -> Result<()> {
    let world = world().await?;
    let db = &world.db.owner;
    let task = world.begin(json!({"title": "t"})).await?;
    let hold = world.reserve(&task).await?;
    settle(db, hold, "1").await?;
    complete(db, &task).await?;
    for (cost, when) in [("1", "at first"), ("0.25", "corrected"), ("7", "again")] {
        correct(db, hold, cost).await?;
        let expected = (usd(cost), Decimal::ZERO, 1);
        assert_eq!(of_tasks(db).await?, expected, "{when}");
        add_up(db).await;
        close(db).await?;
        sqlx::query("update devart_private.task_totals set day = '2026-01-02'")
            .execute(db)
            .await?;
        sqlx::query("select devart_private.fold_totals(1000)")
            .execute(db)
            .await?;
        assert_eq!(of_tasks(db).await?, expected, "{when}, added up");
        let on_its_day: i64 = sqlx::query_scalar(
            "select coalesce(sum(tasks), 0)::bigint
             from devart.costs_by_kind('2026-01-02', '2026-01-02')",
        )
        .fetch_one(db)
        .await?;
        assert_eq!(on_its_day, 1, "{when}");
    }
    Ok(())
}

#[tokio::test]
async fn task_cost_includes_each_descendant_once() -> Result<()> {
    let world = world().await?;
    let parent = family(&world).await?;
    let costs: (Decimal, Decimal, Decimal, Decimal) = sqlx::query_as(
        "select own_usd, children_usd, total_usd, wasted_usd from devart.task_costs($1)",
    )
    .bind(parent)
    .fetch_one(&world.db.owner)
    .await?;
    assert_eq!(costs, (usd("1.1"), usd("1.8"), usd("2.9"), Decimal::ZERO));
    Ok(())
}

#[tokio::test]
async fn saved_steps_of_a_failed_attempt_are_waste_only_if_the_task_fails() -> Result<()> {
    let world = world().await?;
    let db = &world.db.owner;
    let task = json!({"title": "t", "max_retries": 1});
    let task = world.begin(task).await?;
    world.save_step("0.75", &task).await?;
    world.charge("0.25", &task).await?;
    fail(db, &task, true).await?;
    assert_eq!(of_tasks(db).await?, (usd("1"), usd("0.25"), 1));
    make_due(db, task.task_id).await?;
    world.db.maintain().await?;
    fail(db, &world.next().await?, false).await?;
    assert_eq!(of_tasks(db).await?, (usd("1"), usd("1"), 1));
    Ok(())
}

#[tokio::test]
async fn free_retry_reverses_the_failure_and_waste() -> Result<()> {
    for day in ["today", "2026-01-02"] {
        let world = world().await?;
        let db = &world.db.owner;
        let figures = async || {
            let all = "select tasks, failed_percent, wasted_usd from devart.task_cost_summary";
            let all = sqlx::query_as::<_, (i64, Decimal, Decimal)>(all);
            all.fetch_one(db).await
        };
        let count = async || {
            add_up(db).await;
            close(db).await?;
            sqlx::query("update devart_private.task_totals set day = $1::text::date")
                .bind(day)
                .execute(db)
                .await?;
            let fold = sqlx::query("select devart_private.fold_totals(1000)");
            fold.execute(db).await
        };
        let task = world.begin(json!({"title": "t"})).await?;
        world.save_step("1", &task).await?;
        fail(db, &task, false).await?;
        count().await?;
        assert_eq!(figures().await?, (1, usd("100"), usd("1")), "{day}");
        sqlx::query("select devart.retry_task($1)")
            .bind(task.task_id)
            .execute(db)
            .await?;
        complete(db, &world.next().await?).await?;
        assert_eq!(figures().await?, (1, usd("0"), usd("0")), "{day}");
        count().await?;
        assert_eq!(figures().await?, (1, usd("0"), usd("0")), "{day}, counted");
    }
    Ok(())
}

#[tokio::test]
async fn a_charge_from_a_clock_that_was_behind_counts_when_its_day_is_over() -> Result<()> {
    let world = world().await?;
    world.db.writes_money();
    let db = &world.db.owner;
    crate::support::budget::charge(db, world.service, "1", None).await?;
    add_up(db).await;
    sqlx::query(
        "with yesterday as (
             update devart_private.ledger_progress set recounted_to = recounted_to - 1
             returning (recounted_to + 1)::timestamp at time zone 'UTC' + interval '1 hour' as at)
         insert into devart.charges (id, service_id, window_id, amount_usd, kind, created_at)
         select devart_private.first_id_at(y.at), s.id, s.window_id, 0.25, 'settle', y.at
         from devart.service_registry s, yesterday y",
    )
    .execute(db)
    .await?;
    sqlx::query("select devart_private.recount_day()")
        .execute(db)
        .await?;
    let used: Vec<Decimal> =
        sqlx::query_scalar("select spent_usd from devart.usage_by('{day}') order by day")
            .fetch_all(db)
            .await?;
    // In the first hour after midnight yesterday is not over yet.
    let is_over: bool =
        sqlx::query_scalar("select extract(hour from now() at time zone 'UTC') >= 1")
            .fetch_one(db)
            .await?;
    if is_over {
        assert_eq!(used, [usd("0.25"), usd("1")]);
    }
    Ok(())
}
