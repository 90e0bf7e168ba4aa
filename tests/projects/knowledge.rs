//! Each project has its own documents, and pays for their embeddings.

use anyhow::Result;
use devart_mocks::openai::StandIn;
use serde_json::json;

use super::two_teams::{Session, two_teams};
use crate::support::Database;
use crate::support::cli::{Folder, in_clone};
use crate::support::openai::Embedder;
use crate::support::wait::eventually;

#[tokio::test]
async fn two_projects_import_a_document_of_the_same_name() -> Result<()> {
    let db = Database::create().await?;
    let (mut a, mut b) = two_teams(&db).await?;
    let folder = Folder::new()?;
    let docs = folder.path("manual");
    for name in ["a", "b"] {
        folder.write("manual/policy.md", format!("Refunds in {name}"))?;
        in_clone(&db, &["--project", name, "knowledge", "import", &docs])?.ok();
    }
    let source = a.lead.get("source from devart.knowledge_base").await?;
    assert_eq!(
        b.lead.get("source from devart.knowledge_base").await?,
        source
    );
    let search = "content from devart.search_knowledge('refunds')";
    assert_eq!(b.lead.get(search).await?, "Refunds in b");
    assert_eq!(a.operator.get(search).await?, "Refunds in a");

    let id = a.lead.get("id from devart.knowledge_base").await?;
    assert_eq!(
        b.lead
            .get(&format!("devart.delete_knowledge('{id}')"))
            .await?,
        "false"
    );
    in_clone(&db, &["--project", "b", "knowledge", "remove", &source])?.ok();
    assert_eq!(b.lead.get(search).await?, "null");
    assert_eq!(a.lead.get(search).await?, "Refunds in a");
    Ok(())
}

async fn until_ready(db: &Database, documents: i64) {
    eventually("the documents are embedded", async || {
        db.maintain().await.ok()?;
        let count = "select count(*) from devart.knowledge_base where status = 'READY'";
        let ready: i64 = sqlx::query_scalar(count).fetch_one(&db.owner).await.ok()?;
        (ready == documents).then_some(())
    })
    .await;
}

#[tokio::test]
async fn a_project_over_budget_waits_for_its_embeddings_alone() -> Result<()> {
    let (db, openai) = (Database::create().await?, StandIn::start().await?);
    let (mut a, mut b) = two_teams(&db).await?;
    sqlx::query(
        "insert into devart.budgets (scope, scope_id, budget_usd) values ('project', $1, 0)",
    )
    .bind(a.project.id)
    .execute(&db.owner)
    .await?;
    db.set("outbox_topics", json!(["openai.embedding"])).await?;
    let _bridge = Embedder::outside(&db, &openai.url()).await?;
    let add = "devart.add_knowledge('Policy', 'The same text')";
    a.lead.get(add).await?;
    b.lead.get(add).await?;
    until_ready(&db, 1).await;
    let charges = "count(*) from devart.charges where kind = 'settle' and amount_usd > 0";
    assert_eq!(
        a.lead.get("status from devart.knowledge_base").await?,
        "PENDING"
    );
    assert_eq!(a.lead.get(charges).await?, "0");
    assert_eq!(b.lead.get(charges).await?, "1");
    let paused = "paused_until > now() from devart_private.embedder";
    assert_eq!(b.operator.get(paused).await?, "false");

    sqlx::raw_sql(
        "update devart.budgets set budget_usd = 1; delete from devart_private.embedding_pauses",
    )
    .execute(&db.owner)
    .await?;
    until_ready(&db, 2).await;
    assert_eq!(a.lead.get(charges).await?, "1");
    Ok(())
}

#[tokio::test]
async fn a_small_project_beside_a_large_one_has_full_recall() -> Result<()> {
    let db = Database::create().await?;
    let (a, mut b) = two_teams(&db).await?;
    sqlx::raw_sql(include_str!("knowledge_sizes.sql"))
        .execute(&db.owner)
        .await?;
    let nearest = "string_agg(title, ' ') from devart.match_knowledge(public.direction(0), -1, 5)";
    let by_words = "count(*) from devart.knowledge_with_words('refund')";
    let agent = a.project.agent(&db, "reader", &[]).await?;
    for mut session in [
        Session::of(&db, agent.caller()).await?,
        Session::operator(&db, "a").await?,
    ] {
        assert_eq!(session.get(nearest).await?, "a1 a2 a3 a4 a5");
        assert_eq!(session.get(by_words).await?, "30");
    }
    assert_eq!(b.lead.get(nearest).await?.matches('b').count(), 5);
    Ok(())
}
