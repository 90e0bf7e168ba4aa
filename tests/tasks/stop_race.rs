//! Stops and pauses against many clients that begin whatever can begin: after the commit nothing of
//! their scope does, what was dispatched ends, and when they are over nothing is lost.
//!
//! By the order of commits, not by time: a transaction that stops something has a lock that all
//! need who commit what begins. So what it sees itself, with that lock, has begun before it, and
//! what is there later and was not then has begun after it.
//!
//! `DEVART_TEST_SEED` repeats the choices of a run.

use std::collections::BTreeSet;
use std::sync::Mutex;
use std::sync::atomic::{AtomicBool, AtomicU64, Ordering::SeqCst};

use anyhow::{Context, Result, bail};
use devart_tests::in_two_sizes;
use futures::future::{try_join, try_join_all};
use rust_decimal::Decimal;
use serde_json::{Value, json};
use sqlx::{PgConnection, PgExecutor};
use uuid::Uuid;

use crate::support::budget::{audit, extend, hold_of, mark_dispatched, service, settle, usd};
use crate::support::dice::{Dice, seed};
use crate::support::queue::{Claim, claim, complete, create, start};
use crate::support::wait::eventually;
use crate::support::{Agent, Database};

const CLIENTS: usize = 32;
const SCOPES: [&str; 5] = ["all", "service", "agent", "task", "run"];
/// So many new ones come before each stop.
const TASKS: i32 = 150;
/// More than any client needs.
const MOST_ROUNDS: u64 = 200_000;

/// How far a client is with its task, and with the hold for it.
enum Job {
    None,
    InHand(Claim),
    Held(Claim, Uuid),
    Extended(Claim, Uuid),
    Dispatched(Claim, Uuid),
}

/// What is stopped: a scope and its id, if it has one.
#[derive(Debug, Clone, Copy)]
struct Stop(&'static str, Option<Uuid>);

/// All of a scope that has ever begun.
#[derive(Debug, PartialEq, Eq, sqlx::FromRow)]
struct Begun {
    /// Claims and starts.
    attempts: i64,
    /// Reservations and extensions.
    held: i64,
    dispatched: i64,
}

impl Stop {
    /// Stops it, and sees what has begun until then.
    async fn begin(self, db: &Database) -> Result<Begun> {
        let mut stopping = db.owner.begin().await?;
        sqlx::query(
            "select case $1::text when 'all' then devart.emergency_stop('race')
                    else devart.pause($1, $2, 'race') end",
        )
        .bind(self.0)
        .bind(self.1)
        .execute(&mut *stopping)
        .await?;
        let begun = self.begun(&mut *stopping).await?;
        stopping.commit().await?;
        Ok(begun)
    }

    async fn end(self, db: &Database) -> Result<()> {
        let ended: bool = sqlx::query_scalar(
            "select case $1::text when 'all' then devart.resume_work()
                    else devart.resume($1, $2) end",
        )
        .bind(self.0)
        .bind(self.1)
        .fetch_one(&db.owner)
        .await?;
        assert!(ended, "{self:?} was in force");
        Ok(())
    }

    async fn begun(self, executor: impl PgExecutor<'_>) -> sqlx::Result<Begun> {
        sqlx::query_as(
            "with work as (
                 select t.id, t.attempt from devart.tasks t
                 where case $1::text
                     when 'all' then true
                     when 'service' then t.service_id = $2
                     when 'agent' then t.agent_id = $2
                     when 'task' then t.parent_task_id = $2
                     when 'run' then t.workflow_run_id = $2 end
             )
             select
                 coalesce((select sum(w.attempt) from work w), 0) as attempts,
                 (select count(*) from devart.charges c join work w on w.id = c.task_id
                  where c.kind = 'hold') as held,
                 (select count(*) from devart.holds h join work w on w.id = h.task_id
                  where h.dispatched) as dispatched",
        )
        .bind(self.0)
        .bind(self.1)
        .fetch_one(executor)
        .await
    }
}

/// What the clients share.
struct Race {
    db: Database,
    /// A task's title is the place of its service here.
    services: [Uuid; 2],
    run_id: Uuid,
    /// Half of the tasks descend from this one.
    parent: Claim,
    agents: Vec<Agent>,
    /// The tasks that came last, for who starts one by its id.
    latest: Mutex<Vec<Uuid>>,
    /// What was tried and stopped.
    stopped: Mutex<BTreeSet<&'static str>>,
    /// How often each client has tried to go on.
    rounds: Vec<AtomicU64>,
    is_over: AtomicBool,
}

impl Race {
    async fn create() -> Result<Self> {
        let db = Database::create().await?;
        // Nobody loses a task on a slow machine.
        db.set("lease_seconds", json!(86_400)).await?;
        let agents = try_join_all((0..CLIENTS).map(|_| db.agent(&[]))).await?;
        let services = [
            service(&db.owner, "first", "1000000").await?,
            service(&db.owner, "second", "1000000").await?,
        ];
        create(&db.owner, json!({"title": "parent"})).await?;
        let boss = db.agent(&[]).await?;
        let parent = claim(&db.owner, boss.id).await?.context("the parent")?;
        let race = Self {
            db,
            services,
            run_id: Uuid::now_v7(),
            parent,
            agents,
            latest: Mutex::default(),
            stopped: Mutex::default(),
            rounds: (0..CLIENTS).map(|_| AtomicU64::new(0)).collect(),
            is_over: AtomicBool::new(false),
        };
        race.add_tasks().await?;
        Ok(race)
    }

    /// Half of them are of each service, of the run, and of the parent, in all combinations.
    async fn add_tasks(&self) -> Result<()> {
        let ids: Vec<Uuid> = sqlx::query_scalar(
            "insert into devart.tasks (title, service_id, workflow_run_id, parent_task_id)
             select (n % 2)::text, ($1::uuid[])[n % 2 + 1],
                    case when n / 2 % 2 = 0 then $2::uuid end,
                    case when n / 4 % 2 = 0 then $3::uuid end
             from generate_series(1, $4::int) n
             returning id",
        )
        .bind(self.services.to_vec())
        .bind(self.run_id)
        .bind(self.parent.task_id)
        .bind(TASKS)
        .fetch_all(&self.db.owner)
        .await?;
        *self.latest.lock().expect("nobody panics with it") = ids;
        Ok(())
    }

    async fn client(&self, number: usize, mut dice: Dice) -> Result<()> {
        let agent = &self.agents[number];
        let mut session = self.db.session_as(agent.caller()).await?;
        let mut job = Job::None;
        for _ in 0..MOST_ROUNDS {
            if self.is_over.load(SeqCst) {
                return Ok(());
            }
            job = match job {
                Job::None => self.take(&mut session, agent.id, &mut dice).await?,
                job => self.go_on(&mut session, job, &mut dice).await?,
            };
            self.rounds[number].fetch_add(1, SeqCst);
        }
        bail!("there is work after {MOST_ROUNDS} rounds of one client")
    }

    /// The next task, or one by its id.
    async fn take(
        &self,
        session: &mut PgConnection,
        agent_id: Uuid,
        dice: &mut Dice,
    ) -> Result<Job> {
        let taken = match dice.roll(2) {
            0 => self.unless_stopped("claim", claim(session, agent_id).await)?,
            _ => {
                let task_id = self.one_of_the_latest(dice);
                self.unless_stopped("start", start(session, task_id, agent_id).await)?
            }
        };
        Ok(taken.flatten().map_or(Job::None, Job::InHand))
    }

    fn one_of_the_latest(&self, dice: &mut Dice) -> Uuid {
        let latest = self.latest.lock().expect("nobody panics with it");
        latest[dice.roll(latest.len() as u64) as usize]
    }

    /// Does the next thing for its task. What is stopped is tried again in the next round.
    async fn go_on(&self, session: &mut PgConnection, job: Job, dice: &mut Dice) -> Result<Job> {
        Ok(match job {
            Job::None => Job::None,
            Job::InHand(task) if dice.roll(2) == 0 => {
                let sql = "select devart.reserve_charge($1, 1, task_id => $2, dispatched => false)";
                let answer = self.ask(session, sql, &task).await?;
                match self.admitted("reserve_charge", answer)? {
                    Some(hold) => Job::Held(task, hold),
                    None => Job::InHand(task),
                }
            }
            Job::InHand(task) => {
                let sql = "select devart.dispatch_task($1, 1, task_id => $2)";
                let answer = self.ask(session, sql, &task).await?;
                match self.admitted("dispatch_task", answer)? {
                    Some(hold) => Job::Dispatched(task, hold),
                    None => Job::InHand(task),
                }
            }
            Job::Held(task, hold) => {
                let answer = extend(session, hold, "0.5").await;
                match self.admitted("extend_charge", answer)? {
                    Some(hold) => Job::Extended(task, hold),
                    None => Job::Held(task, hold),
                }
            }
            Job::Extended(task, hold) => {
                let marked = mark_dispatched(session, hold).await;
                match self.unless_stopped("mark_dispatched", marked)? {
                    Some(marked) => {
                        assert!(marked, "its hold is alive");
                        Job::Dispatched(task, hold)
                    }
                    None => Job::Extended(task, hold),
                }
            }
            // Whatever is stopped.
            Job::Dispatched(task, hold) => {
                settle(&mut *session, hold, "0.5").await?;
                assert_eq!(complete(session, &task).await?, "DONE");
                Job::None
            }
        })
    }

    /// Asks the task's service for money.
    async fn ask(
        &self,
        session: &mut PgConnection,
        sql: &'static str,
        task: &Claim,
    ) -> Result<sqlx::Result<Value>> {
        let place: usize = task.title.parse()?;
        let asked = sqlx::query_scalar(sql)
            .bind(self.services[place])
            .bind(task.task_id);
        Ok(asked.fetch_one(session).await)
    }

    /// The hold, unless it was stopped.
    fn admitted(
        &self,
        what: &'static str,
        answer: sqlx::Result<Value>,
    ) -> sqlx::Result<Option<Uuid>> {
        let Some(answer) = self.unless_stopped(what, answer)? else {
            return Ok(None);
        };
        if answer["code"] == "stopped" || answer["code"] == "paused" {
            self.note_stopped(what);
            return Ok(None);
        }
        Ok(Some(hold_of(&answer)))
    }

    /// `None` for what was refused with an error (55000), or taken back at its commit (40001): it
    /// is as if it had never been asked for.
    fn unless_stopped<T>(
        &self,
        what: &'static str,
        outcome: sqlx::Result<T>,
    ) -> sqlx::Result<Option<T>> {
        match outcome {
            Err(sqlx::Error::Database(error))
                if matches!(error.code().as_deref(), Some("40001" | "55000")) =>
            {
                self.note_stopped(what);
                Ok(None)
            }
            outcome => outcome.map(Some),
        }
    }

    fn note_stopped(&self, what: &'static str) {
        let mut stopped = self.stopped.lock().expect("nobody panics with it");
        stopped.insert(what);
    }

    fn any_of(&self, scope: &'static str, dice: &mut Dice) -> Stop {
        let id = match scope {
            "service" => Some(self.services[dice.roll(2) as usize]),
            "agent" => Some(self.agents[dice.roll(CLIENTS as u64) as usize].id),
            "task" => Some(self.parent.task_id),
            "run" => Some(self.run_id),
            _ => None,
        };
        Stop(scope, id)
    }

    async fn stop_again_and_again(&self, turns: i32, mut dice: Dice) -> Result<()> {
        for _ in 0..turns {
            for scope in SCOPES {
                self.add_tasks().await?;
                self.wait_for_rounds(1 + dice.roll(5)).await;
                let stop = self.any_of(scope, &mut dice);
                let before = stop.begin(&self.db).await?;
                self.wait_for_rounds(5).await;
                let after = stop.begun(&self.db.owner).await?;
                assert_eq!(after, before, "something began after {stop:?}");
                assert_eq!(self.under_way(stop).await?, 0, "{stop:?} let nothing end");
                stop.end(&self.db).await?;
            }
        }
        eventually("all is done", async || {
            let open = "select count(*) from devart.tasks where status <> 'DONE' and id <> $1";
            let open = sqlx::query_scalar(open).bind(self.parent.task_id);
            let open: i64 = open.fetch_one(&self.db.owner).await.ok()?;
            (open == 0).then_some(())
        })
        .await;
        self.is_over.store(true, SeqCst);
        Ok(())
    }

    /// How many calls are under way that were dispatched before all was stopped. While only a part
    /// is, others go on.
    async fn under_way(&self, stop: Stop) -> Result<i64> {
        let count = sqlx::query_scalar(
            "select count(*) from devart.holds
             where $1 = 'all' and status = 'HELD' and dispatched",
        );
        Ok(count.bind(stop.0).fetch_one(&self.db.owner).await?)
    }

    /// Until each client has tried so many times more.
    async fn wait_for_rounds(&self, more: u64) {
        let now = |count: &AtomicU64| count.load(SeqCst);
        let before: Vec<u64> = self.rounds.iter().map(now).collect();
        eventually("every client has tried", async || {
            let rounds = self.rounds.iter().map(now);
            let all = rounds
                .zip(&before)
                .all(|(now, before)| now >= before + more);
            all.then_some(())
        })
        .await;
    }

    /// Each task was taken once and paid for once.
    async fn nothing_is_lost(&self, turns: i32) -> Result<()> {
        let tasks = i64::from(TASKS * (1 + turns * SCOPES.len() as i32));
        let (attempts, holds, spent): (i64, i64, Decimal) = sqlx::query_as(
            "select (select sum(attempt) from devart.tasks where id <> $1),
                    (select count(*) from devart.holds where status = 'SETTLED'),
                    (select sum(spent_usd) from devart.service_registry)",
        )
        .bind(self.parent.task_id)
        .fetch_one(&self.db.owner)
        .await?;
        assert_eq!((attempts, holds), (tasks, tasks));
        assert_eq!(spent, usd("0.5") * Decimal::from(tasks));
        Ok(())
    }
}

in_two_sizes!(
    after_the_commit_of_a_stop_nothing_begins_and_after_its_end_nothing_is_lost,
    1,
    2
);

/// Each scope is stopped `turns` times.
async fn after_the_commit_of_a_stop_nothing_begins_and_after_its_end_nothing_is_lost(
    turns: i32,
) -> Result<()> {
    let seed = seed("race of stops")?;
    let race = Race::create().await?;
    let dice = |number: usize| Dice::new(seed.wrapping_add(number as u64));
    let clients = try_join_all((0..CLIENTS).map(|number| race.client(number, dice(number))));
    try_join(clients, race.stop_again_and_again(turns, dice(CLIENTS))).await?;
    assert_eq!(complete(&race.db.owner, &race.parent).await?, "DONE");
    race.nothing_is_lost(turns).await?;
    let stopped = race.stopped.lock().expect("nobody panics with it").clone();
    assert!(stopped.len() > 1, "stops met clients at {stopped:?} alone");
    audit(&race.db.owner).await;
    Ok(())
}
