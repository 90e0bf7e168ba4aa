//! An API key presented by an agent or a service account.

use devart_core::api_key::{self, Holder};
use uuid::Uuid;

use super::error::{AuthError, AuthResult};
use crate::db::{self, OneTrip, Pool};

/// A key of the right form and checksum. Keeps the hash, not the key.
#[derive(Debug, Clone)]
pub struct PresentedKey {
    holder: Holder,
    key_id: String,
    sha256: [u8; 32],
}

impl PresentedKey {
    /// Parses an agent key. Rejects a mistyped key without querying the database.
    ///
    /// # Errors
    /// `Refused` when the format or checksum is wrong, or it is a service account key.
    pub fn parse(text: &str) -> AuthResult<Self> {
        Self::parse_for(Holder::Agent, text)
    }

    /// Parses a key of the given holder type.
    ///
    /// # Errors
    /// `Refused` when the format or checksum is wrong, or the key is of another type.
    pub fn parse_for(holder: Holder, text: &str) -> AuthResult<Self> {
        let parsed = api_key::parse(text).map_err(|error| AuthError::refused(error.to_string()))?;
        if parsed.holder != holder {
            return Err(AuthError::refused(
                "send an agent key (dva_) in X-Agent-Key and a service account key (dvs_) in \
                 X-Service-Key",
            ));
        }
        Ok(Self {
            holder,
            key_id: parsed.key_id,
            sha256: api_key::sha256(text),
        })
    }

    /// The public part that identifies the key.
    pub fn id(&self) -> &str {
        &self.key_id
    }

    /// The hash of the whole key.
    pub fn sha256(&self) -> [u8; 32] {
        self.sha256
    }

    /// Looks up the key's owner in the database, as the login role.
    ///
    /// # Errors
    /// `Refused` when the key is unknown, expired or revoked.
    pub async fn authenticate(&self, pool: &Pool) -> AuthResult<Uuid> {
        let query = match self.holder {
            Holder::Agent => "select devart_private.authenticate_agent_key($1, $2)",
            Holder::ServiceAccount => "select devart_private.authenticate_service_key($1, $2)",
        };
        let holder: Option<Uuid> = db::retrying(pool, || {
            sqlx::query_scalar(query)
                .bind(&self.key_id)
                .bind(&self.sha256[..])
                .fetch_one(OneTrip::Alone(pool))
        })
        .await?;
        holder.ok_or_else(|| AuthError::refused("this key is unknown, expired or revoked"))
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_typo_is_refused_before_any_query() {
        let key = api_key::generate();
        assert!(PresentedKey::parse(&key).is_ok());
        let refused = PresentedKey::parse(&key[..key.len() - 1]);
        assert!(matches!(refused, Err(AuthError::Refused(_))));
    }

    #[test]
    fn service_account_key_is_not_an_agent_key() {
        let key = api_key::generate_for(Holder::ServiceAccount);
        assert!(PresentedKey::parse(&key).is_err());
        assert!(PresentedKey::parse_for(Holder::ServiceAccount, &key).is_ok());
    }

    #[test]
    fn the_key_itself_is_not_kept() {
        let key = api_key::generate();
        let presented = PresentedKey::parse(&key).expect("valid");
        assert!(!format!("{presented:?}").contains(&key[17..49]));
    }
}
