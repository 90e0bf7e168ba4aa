//! `devart knowledge` through the API.

use std::collections::BTreeMap;
use std::path::Path;

use anyhow::{Result, ensure};
use serde::Deserialize;
use serde_json::{Value, json};

use super::collection::{Collection, Store};
use super::{Knowledge, import, print_found};
use crate::remote::Remote;
use crate::{api, documents};

const DOCUMENTS: &str = "/api/knowledge";
/// A request is limited to 1 MiB, and JSON escaping can double the size of a text.
const MAX_PART_BYTES: usize = 500 * 1024;

pub(super) async fn run(remote: &Remote, command: Knowledge) -> Result<()> {
    match command {
        Knowledge::Import(it) => import::run(&mut Documents::list(remote).await?, &it).await,
        Knowledge::Search(it) => {
            let body = json!({"query": it.words.join(" "), "max_results": it.results});
            let found = remote.post("/api/knowledge/search", &body).await?;
            print_found(&Vec::deserialize(&found["items"])?, it.format)
        }
        Knowledge::Remove(it) => {
            let documents = Documents::list(remote).await?;
            let is_it = |file: &str, part: &Value| file == it.source || part["source"] == it.source;
            let deleted = documents.delete(is_it).await?;
            ensure!(
                !deleted.is_empty(),
                "there is no such document: {}",
                it.source
            );
            say!("{} is deleted", it.source);
            Ok(())
        }
        Knowledge::List(_) => unreachable!("the caller prints lists"),
    }
}

/// The documents that existed when the command began.
struct Documents<'a> {
    remote: &'a Remote,
    by_source: BTreeMap<String, Value>,
}

impl<'a> Documents<'a> {
    async fn list(remote: &'a Remote) -> Result<Self> {
        let all = remote.all(DOCUMENTS).await?.into_iter();
        let by_source = all.filter_map(|it| Some((it["source"].as_str()?.to_owned(), it)));
        Ok(Self {
            remote,
            by_source: by_source.collect(),
        })
    }

    /// Deletes and returns the documents that match. The predicate also gets their file's source.
    async fn delete(&self, matches: impl Fn(&str, &Value) -> bool) -> Result<Vec<&Value>> {
        let mut deleted = Vec::new();
        for (source, document) in &self.by_source {
            let file = source
                .rsplit_once('#')
                .filter(|_| part_number(document) > 1);
            if matches(file.map_or(source.as_str(), |it| it.0), document) {
                let id = api::text(document, "id")?;
                self.remote.delete(&format!("{DOCUMENTS}/{id}")).await?;
                deleted.push(document);
            }
        }
        Ok(deleted)
    }
}

impl Store for Documents<'_> {
    async fn paths(&mut self, name: &str) -> Result<Vec<(String, Option<String>)>> {
        let paths = self.by_source.iter().filter_map(|(source, document)| {
            let path = source.strip_prefix(name)?.strip_prefix('/')?;
            let folder_id = document["metadata"]["folder_id"].as_str();
            Some((path.to_owned(), folder_id.map(str::to_owned)))
        });
        Ok(paths.collect())
    }

    async fn add(
        &mut self,
        to: &Collection<'_>,
        file: &Path,
        source: &str,
    ) -> Result<(bool, bool)> {
        let parts = documents::read(file, to.encoding)?.into_parts_of(MAX_PART_BYTES);
        let mut is_changed = false;
        for (number, part) in (1..).zip(&parts) {
            let (source, metadata) = to.part(source, number);
            let body = json!({
                "title": part.title,
                "content": part.content,
                "metadata": metadata,
                "source": source,
                "trust": to.trust,
            });
            let added = self.remote.post(DOCUMENTS, &body).await?;
            let before = self.by_source.get(&source);
            is_changed |= before.is_none_or(|it| it["updated_at"] != added["updated_at"]);
        }
        // The file may have become shorter.
        let count = parts.len() as u64;
        if self
            .by_source
            .contains_key(&format!("{source}#{}", count + 1))
        {
            self.delete(|file, it| file == source && part_number(it) > count)
                .await?;
            is_changed = true;
        }
        Ok((!self.by_source.contains_key(source), is_changed))
    }

    async fn remove_others(&mut self, name: &str, sources: &[String]) -> Result<u64> {
        let prefix = format!("{name}/");
        let is_missing = |file: &str, document: &Value| {
            file.starts_with(&prefix)
                && document["metadata"]["collection"] == name
                && !sources.iter().any(|it| it == file)
        };
        let deleted = self.delete(is_missing).await?;
        Ok(deleted.iter().filter(|it| part_number(it) == 1).count() as u64)
    }
}

fn part_number(document: &Value) -> u64 {
    document["metadata"]["part"].as_u64().unwrap_or(1)
}
