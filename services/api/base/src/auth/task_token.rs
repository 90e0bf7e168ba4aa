//! A task token that lasts as long as its lease: `dvt_<task>_<key id>_<secret>`.

use std::fmt;

use uuid::Uuid;

use crate::error::{ApiError, ApiResult};

/// The first part of such a token.
pub const PREFIX: &str = "dvt";

/// The parts of a task token. The database derives and checks the secret.
pub struct LeaseBoundToken {
    pub task_id: Uuid,
    /// The id of the API key that requested the token. Revoking the key revokes the token.
    pub key_id: String,
    pub secret: Vec<u8>,
}

impl LeaseBoundToken {
    /// # Errors
    /// 401 for a malformed token.
    pub fn parse(text: &str) -> ApiResult<Self> {
        let parts: Vec<&str> = text.split('_').collect();
        let parsed = || match parts[..] {
            [PREFIX, task_id, key_id, secret] => Some(Self {
                task_id: task_id.parse().ok()?,
                key_id: key_id.to_owned(),
                secret: hex::decode(secret).ok()?,
            }),
            _ => None,
        };
        parsed().ok_or_else(|| ApiError::unauthenticated("this task token is malformed"))
    }
}

impl fmt::Display for LeaseBoundToken {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        let (task_id, secret) = (self.task_id.simple(), hex::encode(&self.secret));
        write!(formatter, "{PREFIX}_{task_id}_{}_{secret}", self.key_id)
    }
}
