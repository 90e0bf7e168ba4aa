//! `github.permission`: checks whether a user who requests a review in a comment has write access
//! to the repository.

use std::sync::Arc;

use devart_kit::outbox::{Delivery, HandlerError, OutboxHandler};
use serde::Deserialize;

use super::check::encoded;
use super::{Bridge, patiently};
use crate::github::Github;
use crate::refusal::Refusal;
use crate::repository::Repository;

pub struct Permissions(pub Arc<Bridge>);

#[derive(Debug, Deserialize)]
pub struct Asker {
    installation_id: Option<u64>,
    repository: Repository,
    login: String,
    /// The webhook delivery of the comment.
    delivery_id: String,
}

/// A user's permission as returned by GitHub.
#[derive(Debug, Deserialize)]
struct Granted {
    permission: String,
}

impl OutboxHandler for Permissions {
    const TOPIC: &'static str = "github.permission";
    type Message = Asker;

    async fn handle(&self, delivery: Delivery<Asker>) -> Result<(), HandlerError> {
        let asker = &delivery.message;
        let Some(github) = self.0.github(|| format!("{} wants a review", asker.login)) else {
            let why = "there is neither a GitHub App nor a token";
            return self.tell(asker, Err(why)).await;
        };
        let error = match patiently(|| asker.permission(github)).await {
            Ok(permission) => return self.tell(asker, Ok(&permission)).await,
            Err(error) => error,
        };
        // Record the reason, so that users can see why no review started.
        if let HandlerError::Permanent(why) = &error {
            self.tell(asker, Err(why)).await?;
        }
        Err(error)
    }
}

impl Permissions {
    async fn tell(
        &self,
        asker: &Asker,
        permission: Result<&str, &str>,
    ) -> Result<(), HandlerError> {
        let (delivery, login) = (&asker.delivery_id, &asker.login);
        self.0.store.permitted(delivery, login, permission).await
    }
}

impl Asker {
    async fn permission(&self, github: &Github) -> Result<String, Refusal> {
        let access = github.access(&self.repository, self.installation_id);
        let access = access.await?;
        let login = encoded(&self.login);
        let path = format!(
            "/repos/{}/collaborators/{login}/permission",
            self.repository
        );
        let Granted { permission } = access.get(&path).await?;
        Ok(permission)
    }
}
