//! Validation of request bodies.

use crate::error::ApiResult;

/// Checks a body after it is deserialized. Business rules are checked in the database.
pub trait Validate {
    /// The size limit of a request that changes something with this body.
    const BODY_MEBIBYTES: usize = 1;

    /// # Errors
    /// 422 naming the field.
    fn validate(&self) -> ApiResult<()> {
        Ok(())
    }
}
