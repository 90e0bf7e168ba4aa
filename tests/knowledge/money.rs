//! What embedding costs is held before and settled after, once for each text, also when bridges die.

use std::collections::BTreeSet;
use std::time::Duration;

use anyhow::Result;
use devart_mocks::openai::{StandIn, Trouble};
use rust_decimal::Decimal;

use super::{add, database, until_embedded, with_paid_model};
use crate::support::Database;
use crate::support::budget::audit;
use crate::support::openai::Embedder;
use crate::support::wait::eventually;

/// What the ledger says was spent, in US dollars.
pub async fn spent(db: &Database) -> sqlx::Result<Decimal> {
    sqlx::query_scalar(
        "select coalesce(sum(amount_usd) filter (where kind in ('settle', 'overage', 'adjustment')), 0)
         from devart.charges",
    )
    .fetch_one(&db.owner)
    .await
}

/// What so many tokens cost at 0.10 US dollars for a million.
pub fn cost(tokens: u64) -> Decimal {
    Decimal::from(tokens) / Decimal::from(10_000_000)
}

/// What bridges have taken comes again, as when their leases end, and the next one hears about it.
pub async fn end_leases(db: &Database) -> sqlx::Result<()> {
    sqlx::raw_sql(
        "update devart_private.embeddings set due_at = now() where embedding is null;
         update devart_private.embedder set paused_until = now() where is_only_row;
         select devart_private.call_embedder(false)",
    )
    .execute(&db.owner)
    .await
    .map(drop)
}

async fn fill(db: &Database, documents: i32) -> Result<()> {
    sqlx::query(
        "select devart.add_knowledge('t' || n, repeat('word ' || n || ' ', 20))
         from generate_series(1, $1) n",
    )
    .bind(documents)
    .execute(&db.owner)
    .await?;
    Ok(())
}

#[tokio::test]
async fn each_text_is_embedded_and_paid_once() -> Result<()> {
    let (db, openai) = (database().await?, StandIn::start().await?);
    fill(&db, 300).await?;
    let _bridge = Embedder::outside(&db, &openai.url()).await?;
    until_embedded(&db).await;
    let served = openai.served();
    assert!(served.batches.iter().all(|it| *it <= 256) && served.batches.len() < 10);
    let distinct: BTreeSet<&String> = served.texts.iter().collect();
    assert_eq!((served.texts.len(), distinct.len()), (300, 300));
    // Each settlement is rounded up to a millionth.
    let more = spent(&db).await? - cost(served.tokens);
    let most = Decimal::new(served.batches.len() as i64, 6);
    assert!(more >= Decimal::ZERO && more <= most, "{more}");
    audit(&db.owner).await;
    // Under another source and with other metadata a text has its vector, also when it is deleted in
    // one of two documents and added there again.
    sqlx::raw_sql(
        "select devart.add_knowledge(title, content, '{\"a\": 1}', 'again ' || title)
         from devart.knowledge_base where title in ('t1', 't2');
         select devart.delete_knowledge(id) from devart.knowledge_base
         where title = 't1' and source is null",
    )
    .execute(&db.owner)
    .await?;
    fill(&db, 1).await?;
    let waiting: i64 =
        sqlx::query_scalar("select count(*) from devart.knowledge_base where status <> 'READY'")
            .fetch_one(&db.owner)
            .await?;
    assert_eq!(waiting, 0);
    assert_eq!(openai.served(), served);
    Ok(())
}

/// Puts a document in place of the last one. Gives whether it has its vector at once.
async fn put(db: &Database, title: &str, text: &str) -> sqlx::Result<bool> {
    let put = "select status = 'READY' from devart.add_knowledge($1, $2, source => 's')";
    let put = sqlx::query_scalar(put).bind(title).bind(text);
    put.fetch_one(&db.owner).await
}

/// How many texts are known, with their vectors or waiting for them.
async fn known(db: &Database) -> sqlx::Result<i64> {
    let known = sqlx::query_scalar("select count(*) from devart_private.embeddings");
    known.fetch_one(&db.owner).await
}

#[tokio::test]
async fn a_text_is_not_paid_again_under_another_title_or_when_it_comes_back() -> Result<()> {
    let (db, openai) = (database().await?, StandIn::start().await?);
    let text = "what this says is the same under any title ".repeat(20);
    let _bridge = Embedder::outside(&db, &openai.url()).await?;
    put(&db, "first", &text).await?;
    until_embedded(&db).await;
    assert!(put(&db, "second", &text).await?);
    put(&db, "third", "something else").await?;
    until_embedded(&db).await;
    assert!(put(&db, "fourth", &text).await?);
    assert_eq!(openai.served().texts.len(), 2);
    // What it said in between is forgotten after a time, what it says is not.
    assert_eq!(known(&db).await?, 2);
    sqlx::query("update devart_private.embeddings set created_at = now() - interval '31 days'")
        .execute(&db.owner)
        .await?;
    db.maintain().await?;
    assert_eq!(known(&db).await?, 1);
    assert!(put(&db, "fifth", &text).await?);
    Ok(())
}

#[tokio::test]
async fn deleted_document_leaves_no_text_or_vector() -> Result<()> {
    let (db, openai) = (database().await?, StandIn::start().await?);
    let bridge = Embedder::outside(&db, &openai.url()).await?;
    for text in ["a secret", "shared", "changed"] {
        put(&db, "t", text).await?;
        until_embedded(&db).await;
    }
    drop(bridge);
    // This one waits for its vector.
    put(&db, "t", "the last one").await?;
    let other = add(&db, "t", "shared").await?;
    assert_eq!(known(&db).await?, 4);
    let delete = "select devart.delete_knowledge(id) from devart.knowledge_base where source = 's'";
    sqlx::query(delete).execute(&db.owner).await?;
    let left: Vec<bool> = sqlx::query_scalar(
        "select k.id = $1 from devart_private.embeddings e
         left join devart.knowledge_base k using (input_sha256)",
    )
    .bind(other)
    .fetch_all(&db.owner)
    .await?;
    assert_eq!(left, [true]);
    Ok(())
}

#[tokio::test]
async fn embedding_locked_during_replacement_is_deleted_with_its_document() -> Result<()> {
    let db = with_paid_model().await?;
    put(&db, "t", "first").await?;
    let mut somebody = db.owner.begin().await?;
    sqlx::query("select from devart_private.embeddings for update")
        .execute(&mut *somebody)
        .await?;
    put(&db, "t", "second").await?;
    somebody.commit().await?;
    assert_eq!(known(&db).await?, 2);
    sqlx::query("select devart.delete_knowledge(id) from devart.knowledge_base")
        .execute(&db.owner)
        .await?;
    assert_eq!(known(&db).await?, 0);
    Ok(())
}

/// Texts that have a vector.
pub async fn embedded(db: &Database) -> sqlx::Result<i64> {
    sqlx::query_scalar("select count(*) from devart.knowledge_base where embedding is not null")
        .fetch_one(&db.owner)
        .await
}

#[tokio::test]
async fn a_bridge_that_dies_anywhere_loses_nothing_and_the_money_adds_up() -> Result<()> {
    let (db, openai) = (database().await?, StandIn::start().await?);
    for round in 0..8 {
        add(&db, &format!("{round}"), "a text").await?;
        let before = openai.served().texts.len();
        // The answer is late, lost, or there; then the bridge dies: before the call, while it waits,
        // and behind the answer.
        let trouble = match round % 3 {
            0 => Some(Trouble::Slow(Duration::from_millis(200))),
            1 => Some(Trouble::Unanswered),
            _ => None,
        };
        openai.plan(trouble);
        let bridge = Embedder::outside(&db, &openai.url()).await?;
        if round % 4 != 0 {
            eventually("the provider has the text", async || {
                db.maintain().await.ok()?;
                (openai.served().texts.len() > before).then_some(())
            })
            .await;
        }
        drop(bridge);
        end_leases(&db).await?;
    }
    let (known, served) = (embedded(&db).await?, openai.served().texts.len());
    let _bridge = Embedder::outside(&db, &openai.url()).await?;
    until_embedded(&db).await;
    assert_eq!(embedded(&db).await?, 8);
    // What had a vector was not embedded again.
    let more = openai.served().texts.len() - served;
    assert!(more as i64 <= 8 - known + 1, "{more} more for {known} of 8");
    sqlx::query("update devart.holds set expires_at = now() where status = 'HELD'")
        .execute(&db.owner)
        .await?;
    db.maintain().await?;
    // What nobody said the cost of is presumed: no call is free.
    assert!(spent(&db).await? >= cost(openai.served().tokens));
    audit(&db.owner).await;
    Ok(())
}

#[tokio::test]
async fn hold_covers_the_maximum_cost_of_a_text() -> Result<()> {
    let db = with_paid_model().await?;
    // Of some writing each byte is a token.
    let text = "\u{1200}".repeat(100);
    add(&db, "t", &text).await?;
    sqlx::query("select devart_private.claim_embeddings(false, 10, '1 minute')")
        .execute(&db.owner)
        .await?;
    let held: Decimal = sqlx::query_scalar("select amount_usd from devart.holds")
        .fetch_one(&db.owner)
        .await?;
    assert!(held >= cost(text.len() as u64), "{held}");
    audit(&db.owner).await;
    Ok(())
}

#[tokio::test]
async fn over_budget_texts_wait_and_are_found_by_keyword() -> Result<()> {
    let (db, openai) = (database().await?, StandIn::start().await?);
    sqlx::query("insert into devart.service_registry (name, budget_usd) values ('embeddings', 0)")
        .execute(&db.owner)
        .await?;
    add(&db, "t", "waits for money").await?;
    let bridge = Embedder::outside(&db, &openai.url()).await?;
    eventually("the bridge says so", async || {
        db.maintain().await.ok()?;
        let said = bridge.readiness().await.ok()?;
        said.contains("waiting for budget").then_some(())
    })
    .await;
    assert_eq!(super::titles(&db, "money").await?, ["t"]);
    assert!(openai.served().texts.is_empty());
    sqlx::raw_sql(
        "select devart.increase_budget(id, 5) from devart.service_registry;
         update devart_private.embedder set paused_until = now() where is_only_row",
    )
    .execute(&db.owner)
    .await?;
    until_embedded(&db).await;
    Ok(())
}

#[tokio::test]
async fn searches_do_not_wait_for_a_deferred_provider() -> Result<()> {
    let db = database().await?;
    add(&db, "t", "c").await?;
    sqlx::raw_sql(
        "select devart_private.use_embedder('m', null, '{}', 'embeddings', 0);
         update devart.knowledge_base
         set embedding = array_fill(0.1::real, array[1536]), embedding_model = 'm'",
    )
    .execute(&db.owner)
    .await?;
    let is_ready = async || -> sqlx::Result<bool> {
        let prepared = sqlx::query_scalar("select devart.prepare_search('a question')");
        prepared.fetch_one(&db.owner).await
    };
    assert!(!is_ready().await?);
    sqlx::query("update devart_private.embedder set paused_until = 'infinity' where is_only_row")
        .execute(&db.owner)
        .await?;
    assert!(is_ready().await?);
    // Nor for what was refused.
    sqlx::raw_sql(
        "update devart_private.embedder set paused_until = now() where is_only_row;
         select devart_private.return_embeddings('m', array[e.input_sha256], 'no', true)
         from devart_private.embeddings e where e.is_query",
    )
    .execute(&db.owner)
    .await?;
    assert!(is_ready().await?);
    Ok(())
}
