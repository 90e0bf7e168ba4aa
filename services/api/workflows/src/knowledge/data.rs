//! Knowledge: documents, and searches in them.

use devart_api_base::data::page::{Limit, Listed, Page, page};
use sqlx::{PgConnection, Postgres, QueryBuilder};
use uuid::Uuid;

use super::model::{
    FoundPassage, KnowledgeDocument, KnowledgeFilter, KnowledgeSearch, KnowledgeText, NewKnowledge,
};

macro_rules! document_columns {
    () => {
        "id, title, source, devart.readable_json(metadata) as metadata, trust::text as trust,
         status::text as status, error,
         greatest(1, (
             select count(*) from devart.knowledge_base p where p.chunk_of = knowledge_base.id
         )) as passages,
         coalesce(embedding_model, (
             select p.embedding_model from devart.knowledge_base p
             where p.chunk_of = knowledge_base.id and p.embedding_model is not null limit 1
         )) as embedding_model,
         created_by, created_at, updated_at"
    };
}

const ALL: &str = concat!(
    "select ",
    document_columns!(),
    " from devart.knowledge_base where chunk_of is null"
);
const GET: &str = concat!(
    "select ",
    document_columns!(),
    ", content from devart.knowledge_base where id = $1 and chunk_of is null"
);
const SEARCH: &str = "
    select id, document_id, title, headings, content, highlights,
           devart.readable_json(metadata) as metadata, source, trust::text as trust, score,
           text_rank, vector_rank, similarity, embedding_model
    from devart.search_knowledge($1, $2, $3)";

impl Listed for KnowledgeDocument {
    type Place = Uuid;

    fn place(&self) -> Uuid {
        self.id
    }
}

/// The documents the caller may see, newest first.
pub async fn list(
    db: &mut PgConnection,
    filter: &KnowledgeFilter,
    limit: Limit,
) -> sqlx::Result<Page<KnowledgeDocument>> {
    let mut query = QueryBuilder::<Postgres>::new(ALL);
    if let Some(source) = &filter.source {
        query.push(" and source = ").push_bind(source.clone());
    }
    page(db, query, filter.cursor, limit).await
}

/// One document with its text.
pub async fn get(db: &mut PgConnection, id: Uuid) -> sqlx::Result<KnowledgeText> {
    sqlx::query_as(GET).bind(id).fetch_one(db).await
}

/// Adds a document, or replaces it.
pub async fn add(db: &mut PgConnection, document: &NewKnowledge) -> sqlx::Result<KnowledgeText> {
    let id = sqlx::query_scalar(
        "select id from devart.add_knowledge($1, $2, $3, $4, $5::text::devart.task_trust, $6, $7)",
    )
    .bind(&document.title)
    .bind(&document.content)
    .bind(document.metadata.argument())
    .bind(&document.source)
    .bind(document.trust.as_str())
    .bind(document.overwrite.unwrap_or(true))
    .bind(document.replaces)
    .fetch_one(&mut *db)
    .await?;
    get(db, id).await
}

/// Deletes a document. Returns false if it does not exist.
pub async fn delete(db: &mut PgConnection, id: Uuid) -> sqlx::Result<bool> {
    sqlx::query_scalar("select devart.delete_knowledge($1)")
        .bind(id)
        .fetch_one(db)
        .await
}

/// Returns whether the query has an embedding, and requests one if not.
pub async fn prepare_search(db: &mut PgConnection, query: &str) -> sqlx::Result<bool> {
    sqlx::query_scalar("select devart.prepare_search($1)")
        .bind(query)
        .fetch_one(db)
        .await
}

/// Returns the most relevant passages.
pub async fn search(
    db: &mut PgConnection,
    search: &KnowledgeSearch,
) -> sqlx::Result<Vec<FoundPassage>> {
    sqlx::query_as(SEARCH)
        .bind(&search.query)
        .bind(search.max_results)
        .bind(search.filter.argument())
        .fetch_all(db)
        .await
}
