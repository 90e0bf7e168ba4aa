//! `github.permission`: checks whether a user who requests a review in a comment has write access
//! to the repository.

use std::sync::Arc;

use devart_kit::outbox::{Delivery, HandlerError, OutboxHandler};
use serde::Deserialize;

use super::{Bridge, with_lag_retry};
use crate::github::Github;
use crate::refusal::Refusal;
use crate::repository::{Repository, encoded};

pub struct Permissions(pub Arc<Bridge>);

#[derive(Debug, Deserialize)]
pub struct Requester {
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
    type Message = Requester;

    async fn handle(&self, delivery: Delivery<Requester>) -> Result<(), HandlerError> {
        let requester = &delivery.message;
        let Some(github) = self
            .0
            .github(|| format!("{} wants a review", requester.login))
        else {
            let why = "there is neither a GitHub App nor a token";
            return self.deliver(requester, Err(why)).await;
        };
        let error = match with_lag_retry(|| requester.permission(github)).await {
            Ok(permission) => return self.deliver(requester, Ok(&permission)).await,
            Err(error) => error,
        };
        // Record the reason, so that users can see why no review started.
        if let HandlerError::Permanent(why) = &error {
            self.deliver(requester, Err(why)).await?;
        }
        Err(error)
    }
}

impl Permissions {
    async fn deliver(
        &self,
        requester: &Requester,
        permission: Result<&str, &str>,
    ) -> Result<(), HandlerError> {
        let (delivery, login) = (&requester.delivery_id, &requester.login);
        self.0.store.permitted(delivery, login, permission).await
    }
}

impl Requester {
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
