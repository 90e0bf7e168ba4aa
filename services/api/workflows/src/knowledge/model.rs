//! Knowledge: documents, and passages that are found in them.

use devart_api_base::error::{ApiError, ApiResult};
use devart_api_base::model::Validate;
use devart_api_base::model::json::SmallJson;
use devart_api_base::model::scalar::Timestamp;
use devart_api_base::model::task::Trust;
use serde::{Deserialize, Serialize};
use serde_json::Value;
use sqlx::FromRow;
use utoipa::{IntoParams, ToSchema};
use uuid::Uuid;

/// A document.
#[derive(Debug, Serialize, FromRow, ToSchema)]
pub struct KnowledgeDocument {
    pub id: Uuid,
    pub title: String,
    /// Identifies the document, such as a path or a URL.
    pub source: Option<String>,
    /// Metadata that searches can filter on.
    #[schema(value_type = Object)]
    pub metadata: Value,
    /// `external` marks untrusted input. Agents see it only while working on an untrusted task.
    #[schema(value_type = Trust)]
    pub trust: String,
    /// PENDING until it is embedded, then READY; FAILED when that cannot be done. Keyword search
    /// works in every state.
    pub status: String,
    /// Why it cannot be embedded.
    pub error: Option<String>,
    /// The number of chunks.
    pub passages: i64,
    pub embedding_model: Option<String>,
    pub created_by: Option<Uuid>,
    pub created_at: Timestamp,
    pub updated_at: Timestamp,
}

/// A document with its text.
#[derive(Debug, Serialize, FromRow, ToSchema)]
pub struct KnowledgeText {
    #[serde(flatten)]
    #[sqlx(flatten)]
    pub document: KnowledgeDocument,
    pub content: String,
}

/// A document to add.
#[derive(Debug, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub struct NewKnowledge {
    /// 1 to 500 characters.
    pub title: String,
    /// Text or Markdown. The whole request is limited to 1 MiB.
    pub content: String,
    /// An object that searches can filter on, at most 16 KiB.
    #[serde(default = "SmallJson::empty_object")]
    #[schema(value_type = Object)]
    pub metadata: SmallJson,
    /// Identifies the document. Adding one with the same source replaces it.
    pub source: Option<String>,
    #[serde(default)]
    pub trust: Trust,
    /// If false, a source that has other content is refused with 409. Default: true.
    pub overwrite: Option<bool>,
    /// The id of the document to replace, which keeps its source.
    pub replaces: Option<Uuid>,
}

/// Which documents to list, newest first.
#[derive(Debug, Deserialize, IntoParams)]
#[serde(deny_unknown_fields)]
#[into_params(parameter_in = Query)]
pub struct KnowledgeFilter {
    /// Only the document with this source.
    pub source: Option<String>,
    #[param(minimum = 1, maximum = 200, default = 50)]
    pub limit: Option<u32>,
    /// `next_cursor` of the previous page.
    pub cursor: Option<Uuid>,
}

/// A search request.
#[derive(Debug, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub struct KnowledgeSearch {
    /// A natural-language query of 1 to 2000 characters.
    #[schema(example = "How do I stop all agents?")]
    pub query: String,
    /// The maximum number of passages to return.
    #[serde(default = "ten")]
    #[schema(minimum = 1, maximum = 200, default = 10)]
    pub max_results: i32,
    /// Only documents whose metadata contain this.
    #[serde(default = "SmallJson::empty_object")]
    #[schema(value_type = Object)]
    pub filter: SmallJson,
}

/// The most relevant passages, best first.
#[derive(Debug, Serialize, ToSchema)]
pub struct FoundKnowledge {
    pub items: Vec<FoundPassage>,
    /// The embedding model; null if only keyword search was used.
    pub embedding_model: Option<String>,
}

/// A passage that was found.
#[derive(Debug, Serialize, FromRow, ToSchema)]
pub struct FoundPassage {
    pub id: Uuid,
    pub document_id: Uuid,
    /// The title of its document.
    pub title: String,
    /// The headings above it in the document.
    pub headings: String,
    pub content: String,
    /// An excerpt with matches between `**`.
    pub highlights: String,
    #[schema(value_type = Object)]
    pub metadata: Value,
    pub source: Option<String>,
    #[schema(value_type = Trust)]
    pub trust: String,
    /// The sum of 1 / (60 + rank) over the keyword rank and the semantic rank.
    pub score: f64,
    /// Its rank in keyword search; null if no keyword matches.
    pub text_rank: Option<i32>,
    /// Its rank in semantic search.
    pub vector_rank: Option<i32>,
    /// The cosine similarity of the embeddings.
    pub similarity: Option<f64>,
    /// The embedding model; null if only keyword search was used.
    pub embedding_model: Option<String>,
}

fn ten() -> i32 {
    10
}

impl Validate for NewKnowledge {}

impl Validate for KnowledgeSearch {
    fn validate(&self) -> ApiResult<()> {
        match self.query.trim().is_empty() {
            true => Err(ApiError::invalid("query", "query must be given")),
            false => Ok(()),
        }
    }
}
