//! The App's installations, and the lists of repositories. Installation 1 has every owner that the
//! action `install` has not given another one.

use std::collections::{BTreeMap, HashMap};

use anyhow::{Context, Result};
use serde_json::{Value, json};

use super::answers::AT;
use super::grants::forbidden;
use super::hosted::Hosted;
use super::world::{Asked, Reply, World};

#[derive(Default)]
pub struct Installations {
    /// By owner: the id, and whether it is suspended.
    others: BTreeMap<String, (u64, bool)>,
    /// The installation of each token that was issued.
    pub tokens: HashMap<String, u64>,
}

impl Installations {
    pub fn id_of(&self, repository: &str) -> u64 {
        self.others.get(owner(repository)).map_or(1, |it| it.0)
    }

    pub fn suspended_at(&self, id: u64) -> Option<&'static str> {
        self.others
            .values()
            .any(|it| *it == (id, true))
            .then_some(AT)
    }

    /// Gives the repository's owner the installation `id`, which may be `suspended`.
    pub fn install(&mut self, repository: &str, fields: &Value) -> Result<()> {
        let id = fields["id"].as_u64().context("id is missing")?;
        let state = (id, fields["suspended"] == true);
        self.others.insert(owner(repository).to_owned(), state);
        Ok(())
    }
}

impl World {
    pub fn list_installations(&self, asked: &Asked) -> Reply {
        let mut names = self.hosted.keys();
        let first = names.find(|it| self.installations.id_of(it) == 1);
        let mut all = vec![self.installation(first.map_or("octo/hello", String::as_str))];
        let others = self.installations.others.keys();
        all.extend(others.map(|owner| self.installation(&format!("{owner}/"))));
        asked.page(all)
    }

    pub fn repositories_of_installation(&self, asked: &Asked) -> Reply {
        let Some(id) = self.installations.tokens.get(&asked.token) else {
            let words = "You must authenticate with an installation access token in order to list \
                         repositories for an installation.";
            return Reply::refusal(403, words);
        };
        let all = self.hosted.values();
        let all = Vec::from_iter(all.filter(|it| self.installations.id_of(&it.name) == *id));
        let mut reply = asked.page(all.iter().map(|it| it.json()).collect());
        reply.body = json!({"total_count": all.len(), "repositories": reply.body});
        reply
    }

    pub fn repositories_of_user(&self, asked: &Asked) -> Reply {
        if self.installations.tokens.contains_key(&asked.token) {
            return forbidden(asked);
        }
        let (hidden, shown): (Vec<_>, Vec<_>) = self.hosted.values().partition(|it| it.needs_sso);
        let reply = asked.page(shown.into_iter().map(Hosted::json).collect());
        match hidden.is_empty() {
            true => reply,
            false => reply.with("x-github-sso", "partial-results; organizations=1"),
        }
    }
}

fn owner(repository: &str) -> &str {
    repository.split('/').next().unwrap_or_default()
}
