//! Authentication errors.

/// The result of checking a credential.
pub type AuthResult<T> = Result<T, AuthError>;

/// A credential was rejected, or could not be checked or issued.
#[derive(Debug, thiserror::Error)]
pub enum AuthError {
    /// The caller's fault. The message is safe to show to the caller.
    #[error("{0}")]
    Refused(String),
    /// The key lookup in the database failed.
    #[error("the key cannot be looked up: {0}")]
    Database(#[from] sqlx::Error),
    /// The token cannot be verified, because its issuer's keys are temporarily unavailable.
    #[error("the keys that verify this token are temporarily unavailable; try again")]
    KeysUnavailable,
    /// A token could not be signed.
    #[error("a token could not be signed: {0}")]
    Unsigned(#[from] jsonwebtoken::errors::Error),
}

impl AuthError {
    pub(super) fn refused(sentence: impl Into<String>) -> Self {
        Self::Refused(sentence.into())
    }
}
