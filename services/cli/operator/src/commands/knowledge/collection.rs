//! A collection of imported documents, and the store that has them.

use std::collections::BTreeMap;
use std::path::Path;

use anyhow::Result;
use devart_common::hash;
use serde_json::{Value, json};

use crate::remote::Remote;
use crate::{api, documents};

pub(super) const DOCUMENTS: &str = "/api/knowledge";

/// The collection into which one folder is imported.
pub struct Collection<'a> {
    pub name: &'a str,
    pub folder: &'a Path,
    /// `external` for untrusted input, else `internal`.
    pub trust: &'a str,
    /// The encoding of the text files that do not declare their own.
    pub encoding: Option<&'static encoding_rs::Encoding>,
}

impl Collection<'_> {
    /// The source and the metadata of a file's part. Parts are numbered from 1.
    pub fn part(&self, source: &str, number: usize) -> (String, Value) {
        let mut metadata = json!({"collection": self.name, "folder_id": folder_id(self.folder)});
        if number == 1 {
            return (source.to_owned(), metadata);
        }
        metadata["part"] = json!(number);
        (format!("{source}#{number}"), metadata)
    }
}

/// Identifies a folder without showing its path to the agents that read the metadata.
pub fn folder_id(folder: &Path) -> String {
    let folder = std::fs::canonicalize(folder).unwrap_or_else(|_| folder.to_owned());
    hash::text_sha256(&folder.to_string_lossy())[..16].to_owned()
}

/// The documents that existed when the command began.
pub struct Store<'a> {
    remote: &'a Remote,
    by_source: BTreeMap<String, Value>,
}

impl<'a> Store<'a> {
    /// Reads the list of documents.
    pub async fn open(remote: &'a Remote) -> Result<Self> {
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

    /// Deletes a file with all its parts, or one part. Returns whether it existed.
    pub async fn remove(&self, source: &str) -> Result<bool> {
        let is_it = |file: &str, part: &Value| file == source || part["source"] == source;
        Ok(!self.delete(is_it).await?.is_empty())
    }

    /// The path and the folder id of each document whose source begins with `name/`.
    pub fn paths(&self, name: &str) -> Vec<(String, Option<String>)> {
        let paths = self.by_source.iter().filter_map(|(source, document)| {
            let path = source.strip_prefix(name)?.strip_prefix('/')?;
            let folder_id = document["metadata"]["folder_id"].as_str();
            Some((path.to_owned(), folder_id.map(str::to_owned)))
        });
        paths.collect()
    }

    /// Adds a file. Returns whether it is new, and whether it has changed.
    pub async fn add(
        &self,
        to: &Collection<'_>,
        file: &Path,
        source: &str,
    ) -> Result<(bool, bool)> {
        let parts = documents::read(file, to.encoding)?.into_parts();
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

    /// Deletes the collection's files that have none of these sources. Returns their number.
    pub async fn remove_others(&self, name: &str, sources: &[String]) -> Result<u64> {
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
