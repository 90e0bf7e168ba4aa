//! A collection of imported documents, and how the database stores it.

use std::path::Path;

use anyhow::Result;
use devart_common::hash;
use serde_json::{Value, json};
use sqlx::{Connection, PgConnection};
use uuid::Uuid;

use super::refusal;
use crate::documents;

/// The collection into which one folder is imported.
pub struct Collection<'a> {
    pub name: &'a str,
    pub folder: &'a Path,
    /// `external` for untrusted input, else `internal`.
    pub trust: &'a str,
    /// The encoding of the text files that do not declare their own.
    pub encoding: Option<&'static encoding_rs::Encoding>,
}

/// The database or the API.
#[allow(
    async_fn_in_trait,
    reason = "its futures are never sent to another thread"
)]
pub trait Store {
    /// The path and the folder id of each document whose source begins with `name/`.
    async fn paths(&mut self, name: &str) -> Result<Vec<(String, Option<String>)>>;

    /// Adds a file. Returns whether it is new, and whether it has changed.
    async fn add(&mut self, to: &Collection<'_>, file: &Path, source: &str)
    -> Result<(bool, bool)>;

    /// Deletes the collection's files that have none of these sources. Returns their number.
    async fn remove_others(&mut self, name: &str, sources: &[String]) -> Result<u64>;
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

impl Store for PgConnection {
    async fn paths(&mut self, name: &str) -> Result<Vec<(String, Option<String>)>> {
        let documents: Vec<(String, Option<String>)> = sqlx::query_as(
            "select substr(k.source, char_length($1) + 2), k.metadata ->> 'folder_id'
             from devart.knowledge_base k where k.chunk_of is null and k.source ^@ ($1 || '/')
               and k.project_id = (select devart.current_project())",
        )
        .bind(name)
        .fetch_all(&mut *self)
        .await?;
        Ok(documents)
    }

    /// Adds all parts of a file, or none. Returns whether it is new, and whether it has changed.
    async fn add(
        &mut self,
        to: &Collection<'_>,
        file: &Path,
        source: &str,
    ) -> Result<(bool, bool)> {
        let parts = documents::read(file, to.encoding)?.into_parts();
        let mut transaction = self.begin().await?;
        let (mut is_new, mut is_changed) = (true, false);
        for (number, part) in (1..).zip(&parts) {
            let (source, metadata) = to.part(source, number);
            let (created, updated): (bool, bool) = sqlx::query_as(
                "select k.created_at = now(), k.updated_at = now()
                 from devart.add_knowledge($1, $2, $3, $4, $5::text::devart.task_trust) k",
            )
            .bind(&part.title)
            .bind(&part.content)
            .bind(metadata)
            .bind(source)
            .bind(to.trust)
            .fetch_one(&mut *transaction)
            .await
            .map_err(refusal)?;
            is_new &= created;
            is_changed |= updated;
        }
        // The file may have become shorter.
        for number in parts.len() + 1.. {
            let deleted = sqlx::query(
                "select devart.delete_knowledge(k.id) from devart.knowledge_base k
                 where k.chunk_of is null and k.source = $1
               and k.project_id = (select devart.current_project())",
            );
            let deleted = deleted.bind(format!("{source}#{number}"));
            if deleted.fetch_optional(&mut *transaction).await?.is_none() {
                break;
            }
            is_changed = true;
        }
        transaction.commit().await?;
        Ok((is_new, is_changed))
    }

    /// Deletes the collection's documents that have none of these sources. Each is deleted in its
    /// own transaction, to avoid a deadlock with bridges that are storing vectors of several
    /// documents.
    async fn remove_others(&mut self, name: &str, sources: &[String]) -> Result<u64> {
        let documents: Vec<(Uuid, bool)> = sqlx::query_as(
            "select k.id, not k.metadata ? 'part' from devart.knowledge_base k
             where k.chunk_of is null and k.source ^@ ($1 || '/')
               and k.metadata ->> 'collection' = $1
               and k.project_id = (select devart.current_project())
               and regexp_replace(k.source, '#[0-9]+$', '') <> all ($2)",
        )
        .bind(name)
        .bind(sources)
        .fetch_all(&mut *self)
        .await?;
        let mut removed = 0;
        for (id, is_first_part) in documents {
            let is_removed: bool = sqlx::query_scalar("select devart.delete_knowledge($1)")
                .bind(id)
                .fetch_one(&mut *self)
                .await?;
            removed += u64::from(is_removed && is_first_part);
        }
        Ok(removed)
    }
}
