//! Knowledge over HTTP.

use anyhow::Result;
use serde_json::json;

use super::{database, until_embedded};
use crate::support::api::Api;
use crate::support::openai::Embedder;

#[tokio::test]
async fn a_document_is_taken_in_and_found_by_agents() -> Result<()> {
    let db = database().await?;
    let api = Api::start(&db).await?;
    let _bridge = Embedder::start(&db).await?;
    let supervisor = api.client(db.person("supervisor").await?);
    let document = json!({
        "title": "Leases", "content": "A worker that dies loses its lease.", "source": "a/b.md",
        "metadata": {"team": "red"},
    });
    let added = supervisor.post("/api/knowledge", document.clone()).await?;
    let id = added.expect(202)["id"].as_str().expect("an id").to_owned();
    let again = supervisor.post("/api/knowledge", document).await?;
    assert_eq!(again.expect(202)["id"], id.as_str());
    until_embedded(&db).await;
    let agent = api.agent(&db.agent(&[]).await?);
    let query = json!({"query": "dying workers", "filter": {"team": "red"}});
    let found = agent.post("/api/knowledge/search", query).await?;
    let found = found.expect(200);
    assert_eq!(found["embedding_model"], "feature-hashing");
    assert_eq!(found["items"][0]["document_id"], id.as_str());
    assert_eq!(found["items"][0]["vector_rank"], 1);
    let list = agent.get("/api/knowledge?source=a/b.md").await?;
    assert_eq!(list.expect(200)["items"][0]["status"], "READY");
    let path = format!("/api/knowledge/{id}");
    let text = agent.get(&path).await?;
    assert!(text.expect(200)["content"].is_string());
    assert_eq!(supervisor.delete(&path).await?.status, 204);
    assert_eq!(supervisor.delete(&path).await?.status, 404);
    Ok(())
}

#[tokio::test]
async fn search_uses_keywords_without_a_bridge() -> Result<()> {
    let db = database().await?;
    let api = Api::start(&db).await?;
    let supervisor = api.client(db.person("supervisor").await?);
    let document = json!({"title": "Leases", "content": "about leases"});
    supervisor
        .post("/api/knowledge", document)
        .await?
        .expect(202);
    // Its bridge is away.
    sqlx::raw_sql(
        "select devart_private.use_embedder('m', '{m}', '{m}', 's', null);
         update devart.knowledge_base
         set embedding = array_fill(0.1::real, array[1536]), embedding_model = 'm'
         where position is not null",
    )
    .execute(&db.owner)
    .await?;
    let query = json!({"query": "leases"});
    let found = supervisor.post("/api/knowledge/search", query).await?;
    let found = found.expect(200);
    assert_eq!(found["items"][0]["title"], "Leases");
    assert_eq!(found["embedding_model"], json!(null));
    for (body, field) in [
        (json!({"query": " "}), "query"),
        (json!({"query": "a", "max_results": 0}), "max_results"),
        (json!({"query": "a", "filter": []}), "filter"),
        (json!({"query": "a", "colour": "red"}), "colour"),
    ] {
        let refused = supervisor.post("/api/knowledge/search", body).await?;
        assert_eq!(refused.expect(422)["field"], field);
    }
    Ok(())
}
