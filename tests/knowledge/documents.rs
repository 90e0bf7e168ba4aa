//! Documents are added, replaced and deleted as a whole, whoever comes at the same time.

use anyhow::Result;
use futures::future::try_join_all;
use serde_json::json;
use uuid::Uuid;

use super::add;
use crate::support::{Caller, Database, refusal, sqlstate};

const ADD: &str = "select id from devart.add_knowledge($1, $2, source => 's')";

/// Paragraphs that fill a passage each.
fn paragraphs(words: &[&str]) -> String {
    let paragraphs = words.iter().map(|word| format!("{word} ").repeat(170));
    paragraphs.collect::<Vec<_>>().join("\n\n")
}

async fn passages(db: &Database) -> sqlx::Result<Vec<String>> {
    sqlx::query_scalar(
        "select split_part(content, ' ', 1) from devart.knowledge_base
         where position is not null order by position",
    )
    .fetch_all(&db.owner)
    .await
}

#[tokio::test]
async fn a_long_document_is_cut_and_replaced_under_its_source() -> Result<()> {
    let db = Database::create().await?;
    let put = async |text: String| -> sqlx::Result<Uuid> {
        sqlx::query_scalar(ADD)
            .bind("t")
            .bind(text)
            .fetch_one(&db.owner)
            .await
    };
    let id = put(paragraphs(&["one", "two", "three"])).await?;
    assert_eq!(passages(&db).await?, ["one", "two", "three"]);
    assert_eq!(put(paragraphs(&["one", "four"])).await?, id);
    assert_eq!(passages(&db).await?, ["one", "four"]);
    assert_eq!(put("short".to_owned()).await?, id);
    assert_eq!(passages(&db).await?, ["short"]);
    let deleted: bool = sqlx::query_scalar("select devart.delete_knowledge($1)")
        .bind(id)
        .fetch_one(&db.owner)
        .await?;
    assert!(deleted);
    assert!(passages(&db).await?.is_empty());
    Ok(())
}

#[tokio::test]
async fn concurrent_adds_of_one_document_store_it_once() -> Result<()> {
    let db = Database::create().await?;
    let text = paragraphs(&["one", "two"]);
    let ids = try_join_all((0..8).map(|_| add(&db, "t", &text))).await?;
    assert!(ids.iter().all(|id| *id == ids[0]));
    assert_eq!(passages(&db).await?, ["one", "two"]);
    let other = add(&db, "another title", &text).await?;
    assert_ne!(other, ids[0]);
    Ok(())
}

#[tokio::test]
async fn invalid_document_is_refused_by_argument_name() -> Result<()> {
    let db = Database::create().await?;
    for (arguments, field) in [
        ("null, 'c'", "title"),
        ("'', 'c'", "title"),
        ("repeat('t', 501), 'c'", "title"),
        ("'t', null", "content"),
        ("'t', e' \\n\\t'", "content"),
        ("'t', repeat('c', 1048577)", "content"),
        ("'t', 'c', '[]'", "metadata"),
        ("'t', 'c', null", "metadata"),
        (
            "'t', 'c', jsonb_build_object('a', repeat('x', 17000))",
            "metadata",
        ),
        ("'t', 'c', '{}', ''", "source"),
        ("'t', 'c', '{}', repeat('\u{4e2d}', 1000)", "source"),
        ("'t', 'c', '{}', 's', null", "trust"),
    ] {
        let sql = format!("select devart.add_knowledge({arguments})");
        let outcome = sqlx::query(sqlx::AssertSqlSafe(sql))
            .execute(&db.owner)
            .await;
        assert_eq!(sqlstate(&outcome), "22023", "{arguments}");
        let text = refusal(outcome);
        assert!(text.starts_with(field), "{arguments}: {text}");
    }
    Ok(())
}

#[tokio::test]
async fn agents_see_untrusted_documents_only_with_an_untrusted_task() -> Result<()> {
    let db = Database::create().await?;
    add(&db, "ours", "about releases").await?;
    sqlx::query("select devart.add_knowledge('theirs', 'about releases', trust => 'external')")
        .execute(&db.owner)
        .await?;
    let agent = db.agent(&[]).await?;
    let seen = async |caller: Caller| -> sqlx::Result<Vec<String>> {
        let mut session = db.session_as(caller).await?;
        sqlx::query_scalar("select title from devart.search_knowledge('releases') order by 1")
            .fetch_all(&mut session)
            .await
    };
    assert_eq!(seen(agent.caller()).await?, ["ours"]);
    assert_eq!(seen(db.person("viewer").await?).await?, ["ours", "theirs"]);
    sqlx::query("insert into devart.tasks (title, trust) values ('t', 'external')")
        .execute(&db.owner)
        .await?;
    sqlx::query("select devart.claim_next_task($1)")
        .bind(agent.id)
        .execute(&db.owner)
        .await?;
    assert_eq!(seen(agent.caller()).await?, ["ours", "theirs"]);
    Ok(())
}

#[tokio::test]
async fn document_changes_are_audited_with_their_actor() -> Result<()> {
    let db = Database::create().await?;
    let script = db.account("supervisor", &["knowledge"]).await?;
    let mut session = db.session_as(script.caller()).await?;
    for sql in [
        "select devart.add_knowledge('t', 'first', source => 's', trust => 'external')",
        "select devart.add_knowledge('t', 'second', source => 's')",
        // Which changes nothing.
        "select devart.add_knowledge('t', 'second', source => 's')",
        "select devart.delete_knowledge(id) from devart.knowledge_base",
    ] {
        sqlx::query(sql).execute(&mut session).await?;
    }
    let told: Vec<(String, Option<String>, Option<String>)> = sqlx::query_as(
        "select action, before ->> 'trust', after ->> 'trust' from devart.audit_log
         where table_name = 'knowledge_base' and actor = $1 order by id",
    )
    .bind(format!("service:{}", script.id))
    .fetch_all(&db.owner)
    .await?;
    let (external, internal) = (Some("external".to_owned()), Some("internal".to_owned()));
    let expected = [
        ("insert".to_owned(), None, external.clone()),
        ("update".to_owned(), external, internal.clone()),
        ("delete".to_owned(), internal, None),
    ];
    assert_eq!(told, expected);
    Ok(())
}

#[tokio::test]
async fn scoped_service_accounts_can_add_documents_and_agents_cannot() -> Result<()> {
    let db = Database::create().await?;
    for (caller, expected) in [
        (
            db.account("supervisor", &["knowledge"]).await?.caller(),
            "ok",
        ),
        (db.account("admin", &["tasks"]).await?.caller(), "42501"),
        (db.agent(&[]).await?.caller(), "42501"),
        (db.person("viewer").await?, "42501"),
    ] {
        let mut session = db.session_as(caller).await?;
        let added = sqlx::query("select devart.add_knowledge('t', 'c', $1)");
        let added = added.bind(json!({})).execute(&mut session).await;
        assert_eq!(sqlstate(&added), expected);
    }
    Ok(())
}

#[tokio::test]
async fn an_embedded_image_is_stored_but_only_its_alternative_text_is_searched() -> Result<()> {
    let db = super::database().await?;
    let data = "iVB+R/0K".repeat(7500);
    let content =
        format!("See ![the sales chart][image1]\n\n[image1]: <data:image/png;base64,{data}>");
    let id = add(&db, "Report", &content).await?;
    let found = sqlx::query_scalar("select content from devart.search_knowledge('sales')");
    let found: Vec<String> = found.fetch_all(&db.owner).await?;
    assert_eq!(found, ["See the sales chart"]);
    let stored = sqlx::query_scalar("select content from devart.knowledge_base where id = $1");
    let stored: String = stored.bind(id).fetch_one(&db.owner).await?;
    assert!(stored == content);
    Ok(())
}
