//! A provider counts what it served while agents die at random points: the ledger is never below
//! it, and equals it after all late settlements. Half of the calls cost more than was held for them:
//! their agents said before what they can come to at most, or see it coming and extend the hold.
//!
//! `DEVART_TEST_SEED` repeats the choices of a run; `DEVART_TEST_CALLS` sets how many calls there are.

use std::collections::HashMap;
use std::sync::atomic::{AtomicBool, AtomicU64, Ordering};
use std::sync::{Mutex, MutexGuard};
use std::time::Duration;

use anyhow::{Context, Result, ensure};
use devart_tests::in_two_sizes;
use futures::future::try_join_all;
use rust_decimal::Decimal;
use serde_json::{Value, json};
use sqlx::PgConnection;
use uuid::Uuid;

use crate::support::Database;
use crate::support::budget::{audit, extend, mark_dispatched, service, settle};
use crate::support::dice::{Dice, seed};
use crate::support::maintenance::MAINTAIN;

const AGENTS: u64 = 16;

/// What a call cost, in millionths of a dollar.
#[derive(Clone, Copy)]
struct Bill {
    hold: Uuid,
    cost: i64,
    /// By then.
    held: i64,
}

/// What each call cost, by the hold that it was made with.
#[derive(Default)]
struct Provider {
    served: Mutex<HashMap<Uuid, Bill>>,
}

impl Provider {
    fn serve(&self, bill: Bill) {
        let before = self.lock().insert(bill.hold, bill);
        assert!(before.is_none(), "a hold is for one call");
    }

    fn total(&self) -> Decimal {
        dollars(self.lock().values().map(|bill| bill.cost).sum())
    }

    /// What the call with this hold cost: nothing, if none went out.
    fn bill(&self, hold: Uuid) -> Bill {
        let nothing = Bill {
            hold,
            cost: 0,
            held: 0,
        };
        self.lock().get(&hold).copied().unwrap_or(nothing)
    }

    fn lock(&self) -> MutexGuard<'_, HashMap<Uuid, Bill>> {
        self.served.lock().expect("no agent panics here")
    }
}

/// What an agent knows of a call before it makes it.
#[derive(Clone, Copy)]
struct Foresight {
    held: i64,
    /// The most that it can come to, where that is more.
    most: Option<i64>,
    /// It is a stream, whose cost can be seen coming.
    is_stream: bool,
}

impl Foresight {
    fn draw(dice: &mut Dice) -> Self {
        let held = 1_000 + dice.roll(9_000) as i64;
        let kind = dice.roll(4);
        Foresight {
            held,
            most: (kind == 0).then_some(2 * held),
            is_stream: kind == 1,
        }
    }
}

fn dollars(millionths: i64) -> Decimal {
    Decimal::new(millionths, 6)
}

/// All that the agents share.
struct World {
    db: Database,
    service_id: Uuid,
    provider: Provider,
    calls: AtomicU64,
    wanted: u64,
    /// Settlements that came late, of calls that cost more than was held for them.
    late_overruns: AtomicU64,
}

/// What becomes of an agent by a call.
enum Fate {
    Lives,
    /// With what it has not reported, as far as it knows.
    Dies(Option<Bill>),
}

impl World {
    /// Agents one after the other, each until it dies, until there were calls enough.
    async fn agents(&self, mut dice: Dice) -> Result<()> {
        let mut unreported = Vec::new();
        while self.calls.load(Ordering::Relaxed) < self.wanted {
            let mut session = self.db.session().await?;
            // A successor may find what the dead have written down; some of it, after a while.
            for bill in std::mem::take(&mut unreported) {
                match dice.roll(4) {
                    0 => self.report(&mut session, bill).await?,
                    _ => unreported.push(bill),
                }
            }
            while self.calls.fetch_add(1, Ordering::Relaxed) < self.wanted {
                if let Fate::Dies(bill) = self.call(&mut session, &mut dice).await? {
                    unreported.extend(bill);
                    break;
                }
            }
            // Without a word: its connection is cut.
            drop(session);
        }
        Ok(())
    }

    /// One call of the provider.
    async fn call(&self, session: &mut PgConnection, dice: &mut Dice) -> Result<Fate> {
        let known = Foresight::draw(dice);
        let at_once = dice.roll(2) == 0;
        let hold = self.reserve(session, known, at_once).await?;
        if dice.roll(50) == 0 {
            return Ok(Fate::Dies(None));
        }
        if !at_once && !mark_dispatched(&mut *session, hold).await? {
            return Ok(Fate::Lives);
        }
        if dice.roll(50) == 0 {
            return Ok(Fate::Dies(None));
        }
        let bill = run_up(session, hold, known, dice).await?;
        self.provider.serve(bill);
        match dice.roll(50) {
            0 => Ok(Fate::Dies(Some(bill))),
            // Killed while it settles: nobody knows whether that came through.
            1 => {
                let killed = Duration::from_micros(dice.roll(2_000));
                let cost = dollars(bill.cost).to_string();
                drop(tokio::time::timeout(killed, settle(session, hold, &cost)).await);
                Ok(Fate::Dies(Some(bill)))
            }
            _ => {
                self.report(session, bill).await?;
                Ok(Fate::Lives)
            }
        }
    }

    async fn reserve(
        &self,
        session: &mut PgConnection,
        known: Foresight,
        dispatched: bool,
    ) -> Result<Uuid> {
        let answer: Value =
            sqlx::query_scalar("select devart.reserve_charge($1, $2, $3, dispatched => $4)")
                .bind(self.service_id)
                .bind(dollars(known.held))
                .bind(known.most.map(|most| json!({"millionth": most})))
                .bind(dispatched)
                .fetch_one(session)
                .await?;
        Ok(answer["hold_id"].as_str().context("a hold")?.parse()?)
    }

    /// Settles what a call really cost, in time or late.
    async fn report(&self, session: &mut PgConnection, bill: Bill) -> Result<()> {
        let settled = settle(session, bill.hold, &dollars(bill.cost).to_string()).await?;
        if settled["late"] == true && bill.cost > bill.held {
            self.late_overruns.fetch_add(1, Ordering::Relaxed);
        }
        Ok(())
    }

    /// Lets the time of some holds be up, of dead agents and of slow ones, and looks at the ledger.
    async fn watch(&self, done: &AtomicBool) -> Result<()> {
        let mut session = self.db.session().await?;
        while !done.load(Ordering::Relaxed) {
            end_some(&mut session, 20).await?;
            let served = self.provider.total();
            ensure!(
                self.in_the_ledger(&mut session).await? >= served,
                "the ledger is below what was served"
            );
        }
        Ok(())
    }

    /// What is spent, or may be by a call that may have gone out.
    async fn in_the_ledger(&self, session: &mut PgConnection) -> sqlx::Result<Decimal> {
        sqlx::query_scalar(
            "select s.spent_usd + coalesce((
                 select sum(greatest(h.amount_usd, h.most_usd)) from devart.holds h
                 where h.status = 'HELD' and h.dispatched), 0)
             from devart.service_registry s where s.id = $1",
        )
        .bind(self.service_id)
        .fetch_one(session)
        .await
    }

    async fn spent(&self) -> sqlx::Result<Decimal> {
        sqlx::query_scalar("select s.spent_usd from devart.service_registry s where s.id = $1")
            .bind(self.service_id)
            .fetch_one(&self.db.owner)
            .await
    }
}

/// What a call comes to: half of them cost more than was thought.
async fn run_up(
    session: &mut PgConnection,
    hold: Uuid,
    known: Foresight,
    dice: &mut Dice,
) -> Result<Bill> {
    let held = known.held;
    let more = 1 + dice.roll(held as u64) as i64;
    let (cost, held) = match known {
        Foresight { most: Some(_), .. } => (held + more, held),
        Foresight {
            is_stream: true, ..
        } => match extend(session, hold, &dollars(more).to_string()).await?["admitted"] == true {
            true => (held + more, held + more),
            // Its time was up: the stream ends here.
            false => (held, held),
        },
        _ => (dice.roll(held as u64 + 1) as i64, held),
    };
    Ok(Bill { hold, cost, held })
}

/// Lets the time of up to so many open holds be up; maintenance ends them. Whether any are left.
async fn end_some(session: &mut PgConnection, most: i64) -> Result<bool> {
    sqlx::query(
        "update devart.holds h set expires_at = clock_timestamp() - interval '1 second'
         where h.id in (select o.id from devart.holds o where o.status = 'HELD'
                        order by random() limit $1 for no key update skip locked)",
    )
    .bind(most)
    .execute(&mut *session)
    .await?;
    sqlx::raw_sql(MAINTAIN).execute(&mut *session).await?;
    let any_left = "select exists (select from devart.holds where status = 'HELD')";
    Ok(sqlx::query_scalar(any_left).fetch_one(session).await?)
}

in_two_sizes!(
    the_ledger_is_never_below_what_was_served_and_equals_it_in_the_end,
    2_000,
    10_000
);

async fn the_ledger_is_never_below_what_was_served_and_equals_it_in_the_end(
    size: u64,
) -> Result<()> {
    let calls = std::env::var("DEVART_TEST_CALLS").ok();
    let wanted = calls.and_then(|calls| calls.parse().ok());
    let wanted = wanted.unwrap_or(size);
    let seed = seed(&format!("mock provider, {wanted} calls"))?;
    let db = Database::create().await?;
    let service_id = service(&db.owner, "model", "1000000").await?;
    sqlx::query("select devart.set_service_price($1, 'millionth', 0.000001)")
        .bind(service_id)
        .execute(&db.owner)
        .await?;
    let world = World {
        db,
        service_id,
        provider: Provider::default(),
        calls: AtomicU64::new(0),
        wanted,
        late_overruns: AtomicU64::new(0),
    };
    let done = AtomicBool::new(false);
    let agents = async {
        let each = (0..AGENTS).map(|n| world.agents(Dice::new(seed.wrapping_add(n))));
        let outcome = try_join_all(each).await;
        done.store(true, Ordering::Relaxed);
        outcome
    };
    tokio::try_join!(agents, world.watch(&done))?;
    let mut session = world.db.session().await?;
    while end_some(&mut session, 1_000).await? {}
    let total = world.provider.total();
    ensure!(world.spent().await? >= total, "presumed too little");
    settle_late(&world, &mut session).await?;
    assert_eq!(world.spent().await?, total, "with DEVART_TEST_SEED={seed}");
    let late_overruns = world.late_overruns.load(Ordering::Relaxed);
    ensure!(
        late_overruns > 0 || wanted < size,
        "nothing was late and dearer than what was held"
    );
    audit(&world.db.owner).await;
    Ok(())
}

/// What is still presumed, those settle who made the calls: at nothing, if none went out.
async fn settle_late(world: &World, session: &mut PgConnection) -> Result<()> {
    let presumed: Vec<Uuid> = sqlx::query_scalar("select id from devart.holds where presumed")
        .fetch_all(&mut *session)
        .await?;
    ensure!(!presumed.is_empty(), "no agent died");
    for hold in presumed {
        world.report(session, world.provider.bill(hold)).await?;
    }
    Ok(())
}
