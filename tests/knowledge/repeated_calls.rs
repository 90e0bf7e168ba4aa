//! A provider that knows idempotency keys embeds each text once, wherever the bridge dies, and the
//! ledger says what it charged.

use std::time::Duration;

use anyhow::Result;
use devart_mocks::openai::{StandIn, Trouble};
use rust_decimal::Decimal;
use serde_json::Value;
use sqlx::PgConnection;

use super::money::{cost, embedded, end_leases, spent};
use super::{add, database, until_embedded, with_paid_model};
use crate::support::budget::audit;
use crate::support::network::{Network, State};
use crate::support::openai::Embedder;
use crate::support::wait::eventually;
use crate::support::{Database, run_sql};

/// Where the bridge dies.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
enum Death {
    /// The provider has not begun.
    BeforeTheWork,
    /// It has done it.
    BeforeTheAnswer,
    /// It has, and hung up.
    WithoutAnAnswer,
    /// The vectors are on their way into the database.
    WhileStoring,
}

/// Whoever stores a vector waits for this lock.
const SLOW_STORE: &str = "
    create function public.wait() returns trigger language plpgsql security definer as $$
    begin
        perform pg_advisory_xact_lock(18);
        return new;
    end
    $$;
    grant usage on schema public to public;
    grant execute on function public.wait() to public;
    create trigger wait before update on devart_private.embeddings
        for each row when (new.embedding is not null) execute function public.wait()";

/// Who waits for it.
const STORING: &str = "
    select l.pid from pg_locks l join pg_database d on d.oid = l.database
    where l.locktype = 'advisory' and l.objid = 18 and not l.granted
      and d.datname = current_database()";

/// A session that has the lock.
async fn hold_stores_up(db: &Database) -> Result<PgConnection> {
    let mut session = db.session().await?;
    run_sql(&mut session, "select pg_advisory_lock(18)".to_owned()).await?;
    Ok(session)
}

async fn is_storing(db: &Database) -> sqlx::Result<bool> {
    let storing = sqlx::query(STORING).fetch_optional(&db.owner).await?;
    Ok(storing.is_some())
}

/// Ends the session that waits, as when its server has crashed, and lets others store.
async fn end_store(db: &Database, mut lock: PgConnection) -> Result<()> {
    eventually("nobody stores any more", async || {
        let waiting: Vec<i32> = sqlx::query_scalar(STORING)
            .fetch_all(&db.owner)
            .await
            .ok()?;
        for pid in &waiting {
            let end = sqlx::query("select pg_terminate_backend($1)").bind(pid);
            end.execute(&db.owner).await.ok()?;
        }
        waiting.is_empty().then_some(())
    })
    .await;
    run_sql(&mut lock, "select pg_advisory_unlock(18)".to_owned()).await?;
    Ok(())
}

/// A bridge takes the one text that waits, and dies there.
async fn die(db: &Database, openai: &StandIn, death: Death) -> Result<()> {
    openai.plan(match death {
        Death::BeforeTheWork => Some(Trouble::Slow(Duration::from_secs(3600))),
        Death::BeforeTheAnswer => Some(Trouble::Withheld),
        Death::WithoutAnAnswer => Some(Trouble::Unanswered),
        Death::WhileStoring => None,
    });
    let lock = hold_stores_up(db).await?;
    let before = openai.served().texts.len();
    let bridge = Embedder::outside(db, &openai.url()).await?;
    eventually("it is there", async || {
        db.maintain().await.ok()?;
        let is_there = match death {
            Death::BeforeTheWork => openai.planned() == 0,
            Death::BeforeTheAnswer | Death::WithoutAnAnswer => openai.served().texts.len() > before,
            Death::WhileStoring => is_storing(db).await.ok()?,
        };
        is_there.then_some(())
    })
    .await;
    drop(bridge);
    end_store(db, lock).await
}

#[tokio::test]
async fn wherever_a_bridge_dies_each_text_is_embedded_and_paid_once() -> Result<()> {
    let (db, openai) = (database().await?, StandIn::start().await?);
    openai.know_idempotency_keys();
    run_sql(&mut db.session().await?, SLOW_STORE.to_owned()).await?;
    let deaths = [
        Death::BeforeTheWork,
        Death::BeforeTheAnswer,
        Death::WithoutAnAnswer,
        Death::WhileStoring,
    ];
    for (round, death) in deaths.into_iter().enumerate() {
        add(&db, &format!("{death:?}"), "a text").await?;
        die(&db, &openai, death).await?;
        end_leases(&db).await?;
        let _bridge = Embedder::outside(&db, &openai.url()).await?;
        until_embedded(&db).await;
        let served = openai.served().texts;
        assert_eq!(served.len(), round + 1, "{death:?}: {served:?}");
    }
    sqlx::query("update devart.holds set expires_at = now() where status = 'HELD'")
        .execute(&db.owner)
        .await?;
    db.maintain().await?;
    // Nobody can tell that a call never went out.
    let (presumed, presumed_usd): (i64, Decimal) = sqlx::query_as(
        "select count(*), coalesce(sum(amount_usd), 0) from devart.holds where presumed",
    )
    .fetch_one(&db.owner)
    .await?;
    assert_eq!(presumed, 1);
    // Each settlement is rounded up to a millionth.
    let more = spent(&db).await? - presumed_usd - cost(openai.served().tokens);
    let most = Decimal::new(deaths.len() as i64, 6);
    assert!(more >= Decimal::ZERO && more <= most, "{more}");
    audit(&db.owner).await;
    Ok(())
}

/// Takes what waits, for a bridge that is slower than its lease.
async fn claim(db: &Database) -> sqlx::Result<Value> {
    let claim = "select devart_private.claim_embeddings(false, 10, '0 seconds')";
    sqlx::query_scalar(claim).fetch_one(&db.owner).await
}

/// Stores a vector for the one text of a call.
async fn store(db: &Database, call: &Value, is_replay: bool) -> sqlx::Result<()> {
    sqlx::query(
        "select devart_private.store_embeddings(
             'm', array[decode($1::jsonb #>> '{inputs,0,digest}', 'hex')],
             array_fill(0.1::real, array[1536]), ($1::jsonb ->> 'hold_id')::uuid, 100, $2)",
    )
    .bind(call)
    .bind(is_replay)
    .execute(&db.owner)
    .await
    .map(drop)
}

#[tokio::test]
async fn response_received_by_two_bridges_is_paid_once() -> Result<()> {
    let db = with_paid_model().await?;
    for (round, first_is_last) in [false, true].into_iter().enumerate() {
        add(&db, &format!("{round}"), "a text").await?;
        let (first, second) = (claim(&db).await?, claim(&db).await?);
        assert_eq!(first["idempotency_key"], second["idempotency_key"]);
        let mut calls = [(first, false), (second, true)];
        if first_is_last {
            calls.reverse();
        }
        for (call, is_replay) in &calls {
            store(&db, call, *is_replay).await?;
        }
        assert_eq!(spent(&db).await?, cost(100 * (round as u64 + 1)));
    }
    audit(&db.owner).await;
    Ok(())
}

#[tokio::test]
async fn zero_cost_call_is_free_even_if_reported_late() -> Result<()> {
    let db = with_paid_model().await?;
    add(&db, "t", "c").await?;
    let call = claim(&db).await?;
    // As when the database was away for longer than money is held.
    sqlx::query("update devart.holds set expires_at = now()")
        .execute(&db.owner)
        .await?;
    db.maintain().await?;
    assert!(spent(&db).await? > Decimal::ZERO);
    sqlx::query(
        "select devart_private.store_embeddings(
             'm', '{}', '{}', ($1::jsonb ->> 'hold_id')::uuid, 0)",
    )
    .bind(&call)
    .execute(&db.owner)
    .await?;
    assert_eq!(spent(&db).await?, Decimal::ZERO);
    audit(&db.owner).await;
    Ok(())
}

#[tokio::test]
async fn stopping_bridge_finishes_calls_in_flight_and_starts_none() -> Result<()> {
    let db = database().await?;
    run_sql(&mut db.session().await?, SLOW_STORE.to_owned()).await?;
    // Three batches of the bridge's own model.
    for number in 0..40 {
        add(&db, &format!("{number}"), "a text").await?;
    }
    let mut lock = hold_stores_up(&db).await?;
    let bridge = Embedder::start(&db).await?;
    eventually("it stores vectors", async || {
        db.maintain().await.ok()?;
        is_storing(&db).await.ok()?.then_some(())
    })
    .await;
    bridge.ask_to_stop();
    eventually("it has heard", async || {
        let said = bridge.readiness().await.ok()?;
        said.contains("it is stopping").then_some(())
    })
    .await;
    run_sql(&mut lock, "select pg_advisory_unlock(18)".to_owned()).await?;
    bridge.until_it_ends().await;
    let embedded = embedded(&db).await?;
    assert!((16..40).contains(&embedded), "{embedded} of 40");
    Ok(())
}

#[tokio::test]
async fn batch_is_retried_with_the_same_texts() -> Result<()> {
    let (db, openai) = (database().await?, StandIn::start().await?);
    openai.know_idempotency_keys();
    for number in 0..5 {
        add(&db, &format!("{number}"), "a text").await?;
    }
    openai.plan([Trouble::Withheld]);
    let bridge = Embedder::outside(&db, &openai.url()).await?;
    eventually("the provider has them", async || {
        db.maintain().await.ok()?;
        (openai.served().texts.len() == 5).then_some(())
    })
    .await;
    drop(bridge);
    end_leases(&db).await?;
    // Others that came meanwhile go by themselves, and somebody has one of the five for a moment.
    add(&db, "new", "a text").await?;
    let mut somebody = db.owner.begin().await?;
    sqlx::query(
        "select from devart_private.embeddings where hold_ids is not null limit 1 for update",
    )
    .execute(&mut *somebody)
    .await?;
    let _bridge = Embedder::outside(&db, &openai.url()).await?;
    eventually("the new one is embedded", async || {
        db.maintain().await.ok()?;
        (openai.served().batches == [5, 1]).then_some(())
    })
    .await;
    somebody.commit().await?;
    until_embedded(&db).await;
    assert_eq!(openai.served().batches, [5, 1]);
    Ok(())
}

#[tokio::test]
async fn hanging_call_does_not_block_others() -> Result<()> {
    let (db, openai) = (database().await?, StandIn::start().await?);
    for number in 0..3 {
        add(&db, &format!("{number}"), "a text").await?;
    }
    openai.plan(vec![Trouble::Unanswered; 5]);
    let _bridge = Embedder::outside(&db, &openai.url()).await?;
    eventually("they are embedded", async || {
        end_leases(&db).await.ok()?;
        db.maintain().await.ok()?;
        let left = "select count(*) from devart.knowledge_base where status <> 'READY'";
        let left: i64 = sqlx::query_scalar(left).fetch_one(&db.owner).await.ok()?;
        (left == 0).then_some(())
    })
    .await;
    Ok(())
}

#[tokio::test(flavor = "multi_thread")]
async fn vectors_survive_a_database_outage() -> Result<()> {
    let (db, openai) = (database().await?, StandIn::start().await?);
    run_sql(&mut db.session().await?, SLOW_STORE.to_owned()).await?;
    add(&db, "t", "c").await?;
    let lock = hold_stores_up(&db).await?;
    let mut network = Network::new();
    let target = db.cluster().port();
    let port = network.lead_to(target).await?;
    let url = db.bridge_url("openai");
    let through = url.replace(&format!(":{target}/"), &format!(":{port}/"));
    let (base, key) = (openai.url(), "key");
    let variables = [
        ("OPENAI_API_KEY", key),
        ("OPENAI_BASE_URL", base.as_str()),
        ("OPENAI_EMBEDDING_MODEL", "text-embedding-ada-002"),
        ("BRIDGE_DATABASE_URL", through.as_str()),
        ("OUTBOX_LEASE_SECONDS", "5"),
    ];
    let _bridge = Embedder::start_with(&db, &variables).await?;
    eventually("the vector is being stored", async || {
        db.maintain().await.ok()?;
        is_storing(&db).await.ok()?.then_some(())
    })
    .await;
    network.set(State::Cut);
    end_store(&db, lock).await?;
    // What it does about a message ends with the lease of that; storing goes on.
    eventually("the bridge has lost all messages", async || {
        let held =
            "select exists (select from devart_private.outbox where lease_expires_at > now())";
        let held: bool = sqlx::query_scalar(held).fetch_one(&db.owner).await.ok()?;
        (!held).then_some(())
    })
    .await;
    network.set(State::Whole);
    // Long before the lease of the text ends.
    until_embedded(&db).await;
    assert_eq!(openai.served().texts, ["t\nc"]);
    Ok(())
}
