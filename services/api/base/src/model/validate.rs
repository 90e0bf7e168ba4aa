//! What a request must satisfy beyond its shape.

use crate::error::ApiResult;

/// What a body must satisfy beyond its shape. Deeper rules are the database's.
pub trait Validate {
    /// The size limit of a request that changes something with this body.
    const BODY_MEBIBYTES: usize = 1;

    /// # Errors
    /// 422 naming the field.
    fn validate(&self) -> ApiResult<()> {
        Ok(())
    }
}
