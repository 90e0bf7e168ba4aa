//! Names and short ids, resolved through the API.

use anyhow::{Context, Result};
use serde_json::Value;
use uuid::Uuid;

use super::Remote;
use crate::api;
use crate::ids::GivenId;

/// The kinds that have names, and their lists.
const NAMED: [(&str, &str); 2] = [("agent", "/api/agents"), ("service", "/api/services")];

impl Remote {
    /// Resolves an id or a name among the objects of these kinds.
    pub async fn resolve(&self, given: &GivenId, kinds: &[&str]) -> Result<Uuid> {
        if let Some(id) = given.full() {
            return Ok(id);
        }
        let name = given.to_string();
        let mut found = Vec::new();
        for (_, list) in NAMED.iter().filter(|(kind, _)| kinds.contains(kind)) {
            let items = self.all(list).await?.into_iter();
            found.extend(items.filter(|it| it["name"] == name));
        }
        if found.is_empty() && given.is_short() {
            let matches = self.get(&format!("/api/ids/{name}")).await?;
            let matches = matches["items"].as_array().into_iter().flatten();
            let is_wanted = |it: &&Value| kinds.iter().any(|kind| it["kind"] == *kind);
            found.extend(matches.filter(is_wanted).cloned());
        }
        let ids: Result<Vec<Uuid>> = found.iter().map(id_of).collect();
        given.only(&ids?, &kinds.join(" or "))
    }

    /// As [`Self::resolve`], for an option that may be absent.
    pub async fn resolve_option(
        &self,
        given: Option<&GivenId>,
        kind: &str,
    ) -> Result<Option<Uuid>> {
        match given {
            Some(given) => self.resolve(given, &[kind]).await.map(Some),
            None => Ok(None),
        }
    }

    /// The API path of the item of a list that has this name.
    pub async fn path_of(&self, list: &str, name: &str) -> Result<Option<String>> {
        let items = self.all(list).await?;
        let id = items.iter().find(|it| it["name"] == name).map(id_of);
        Ok(id.transpose()?.map(|id| format!("{list}/{id}")))
    }

    /// The id of the user with this email address.
    pub async fn user(&self, email: &str) -> Result<Uuid> {
        let users = self.all("/api/users").await?;
        let wanted = email.to_lowercase();
        let user = users.iter().find(|it| it["email"] == wanted);
        id_of(user.with_context(|| format!("there is no account {email}"))?)
    }
}

fn id_of(item: &Value) -> Result<Uuid> {
    Ok(api::text(item, "id")?.parse()?)
}
