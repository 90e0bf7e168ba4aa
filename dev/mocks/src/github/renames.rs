//! Renamed repositories. The API redirects an old name to the repository's id, and git serves it.

use std::collections::BTreeMap;

use anyhow::{Context, Result, ensure};

use super::hosted::Hosted;
use super::world::{Asked, Reply, World};

impl World {
    pub fn rename(&mut self, old: &str, new: &str) -> Result<()> {
        ensure!(new.contains('/'), "name must be OWNER/NAME");
        ensure!(!self.hosted.contains_key(new), "{new} exists already");
        let mut hosted = self.hosted.remove(old).context("no such repository")?;
        new.clone_into(&mut hosted.name);
        self.old_names.insert(old.to_owned(), hosted.id);
        self.hosted.insert(new.to_owned(), hosted);
        self.grants.rename(old, new);
        rename_keys(&mut self.pulls, old, new);
        rename_keys(&mut self.checks, old, new);
        rename_keys(&mut self.named, old, new);
        Ok(())
    }

    pub fn by_id(&self, id: u32) -> Option<&Hosted> {
        self.hosted.values().find(|it| it.id == id)
    }

    /// The repository that has this name, or else the one that had it last.
    pub fn by_any_name(&self, name: &str) -> Option<&Hosted> {
        let renamed = || self.by_id(*self.old_names.get(name)?);
        self.hosted.get(name).or_else(renamed)
    }

    /// The response to a request that has an old name.
    pub fn redirect(&self, name: &str, rest: &[&str], asked: &Asked) -> Option<Reply> {
        let id = self.by_any_name(name).filter(|it| it.name != name)?.id;
        let rest: String = rest.iter().flat_map(|it| ["/", it]).collect();
        let location = format!(
            "http://{}/repositories/{id}{rest}?{}",
            asked.host, asked.query
        );
        let status = if asked.method == "GET" { 301 } else { 307 };
        let reply = Reply::refusal(status, "Moved Permanently");
        Some(reply.with("location", location.trim_end_matches('?')))
    }
}

/// A key is `owner/name` or `owner/name#number`.
fn rename_keys<T>(map: &mut BTreeMap<String, T>, old: &str, new: &str) {
    let renamed = |key: String| match key.split('#').next() == Some(old) {
        true => key.replacen(old, new, 1),
        false => key,
    };
    let entries = std::mem::take(map).into_iter();
    *map = entries.map(|(key, it)| (renamed(key), it)).collect();
}
