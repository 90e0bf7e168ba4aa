//! Parses the request's JWT claims.

use pgrx::datum::Uuid;
use serde_json::Value;

use crate::error::Error;
use crate::ids;
use crate::pg::session_user;

/// The claims of a request.
pub struct Claims {
    /// The claim `sub`.
    pub subject: Uuid,
    all: Value,
}

/// The lease that a task token was issued for.
pub struct TaskLease {
    pub task_id: Uuid,
    pub lease_token: Uuid,
}

impl Claims {
    /// The claims of this request; `None` unless `sub` is a UUID.
    pub fn of_request() -> Option<Self> {
        let claims = session_user::setting(c"request.jwt.claims")?;
        let all: Value = serde_json::from_str(&claims).ok()?;
        Some(Claims {
            subject: ids::in_json(&all, "sub")?,
            all,
        })
    }

    /// Returns the id of the agent key that the token was issued from.
    pub fn key_id(&self) -> Option<&str> {
        self.all.get("key_id")?.as_str()
    }

    /// Returns the id of the service account's key. A user's token has none.
    pub fn service_key_id(&self) -> Option<&str> {
        // A non-string value becomes an empty id, which matches no key.
        let key_id = self.all.get("service_key_id")?;
        Some(key_id.as_str().unwrap_or_default())
    }

    /// Returns the session of a user's token.
    pub fn session_id(&self) -> Option<Uuid> {
        ids::in_json(&self.all, "session_id")
    }

    /// Returns the lease of a task token.
    ///
    /// # Errors
    /// [`Error::Forbidden`] when the claims name a task or a lease, but not both.
    pub fn task_lease(&self) -> Result<Option<TaskLease>, Error> {
        if self.all.get("task_id").is_none() && self.all.get("lease_token").is_none() {
            return Ok(None);
        }
        let lease = ids::in_json(&self.all, "task_id").zip(ids::in_json(&self.all, "lease_token"));
        let (task_id, lease_token) = lease.ok_or(Error::Forbidden(
            "the token does not identify a task and its lease",
        ))?;
        Ok(Some(TaskLease {
            task_id,
            lease_token,
        }))
    }

    /// Returns the sandbox of a token that was issued to a sandboxed program.
    ///
    /// # Errors
    /// [`Error::Forbidden`] when the claim is not a UUID.
    pub fn sandbox_id(&self) -> Result<Option<Uuid>, Error> {
        if self.all.get("sandbox_id").is_none() {
            return Ok(None);
        }
        let id = ids::in_json(&self.all, "sandbox_id");
        id.map(Some)
            .ok_or(Error::Forbidden("the token does not identify a sandbox"))
    }
}
