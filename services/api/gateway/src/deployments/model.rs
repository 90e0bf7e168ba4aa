//! The deployments of models.

use devart_api_base::model::Validate;
use devart_api_base::model::scalar::Timestamp;
use serde::{Deserialize, Serialize};
use sqlx::FromRow;
use utoipa::ToSchema;
use uuid::Uuid;

use crate::models::model::ModelHealth;

/// One provider that serves a model.
#[derive(Debug, Serialize, FromRow, ToSchema)]
pub struct ModelDeployment {
    pub id: Uuid,
    pub model_id: Uuid,
    /// The model's name.
    pub model: String,
    pub provider: String,
    /// The provider's name for the model.
    pub upstream: String,
    /// New conversations are spread in proportion to the weights.
    pub weight: i32,
    /// Whether the deployment has the model's own provider and upstream.
    pub is_primary: bool,
    pub health: ModelHealth,
    /// Until this time, calls go to the other deployments.
    pub cooling_until: Option<Timestamp>,
    /// Kept after the deployment recovers.
    pub last_error: Option<String>,
    pub created_at: Timestamp,
}

/// A deployment to add, or a new weight for the one with this provider and upstream.
#[derive(Debug, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub struct NewModelDeployment {
    /// The name of one of the gateway's providers.
    pub provider: String,
    /// The provider's name for the model. Defaults to the upstream of the provider's only
    /// deployment of the model, or else to the model's upstream.
    pub upstream: Option<String>,
    /// Default: 1, or unchanged.
    #[schema(minimum = 1, maximum = 1000000)]
    pub weight: Option<i32>,
}

impl Validate for NewModelDeployment {}
