//! `devart knowledge import`: keeps a collection of documents equal to a folder.
//!
//! A document's source is `COLLECTION/PATH`; the later parts of a long one add `#2`, `#3` and so on.

use std::path::Path;

use anyhow::{Context, Result, bail, ensure};
use devart_common::progress::Stage;
use devart_common::{hash, output};
use serde_json::json;
use sqlx::{Connection, PgConnection};
use uuid::Uuid;

use super::{Import, refusal};
use crate::documents;

/// What an import did, in files.
#[derive(Debug, Default, PartialEq, Eq)]
pub struct Imported {
    pub new: usize,
    pub changed: usize,
    pub unchanged: usize,
    pub removed: u64,
    /// Each as its path and the reason.
    pub skipped: Vec<String>,
}

/// Where the documents of one folder go.
struct Collection<'a> {
    name: &'a str,
    folder: &'a Path,
    trust: &'a str,
}

pub(super) async fn run(db: &mut PgConnection, it: &Import) -> Result<()> {
    let folder = std::fs::canonicalize(&it.folder);
    let folder = folder.with_context(|| format!("looking for {}", it.folder.display()))?;
    let name = match &it.name {
        Some(name) => name.clone(),
        None => default_name(db, &folder).await?,
    };
    let stage = Stage::begin("import");
    let trust = if it.external { "external" } else { "internal" };
    let imported = import(db, &folder, &name, trust, it.remove_missing, &stage).await;
    let (done, failed) = stage.end(imported.map(|(done, failed)| {
        let summary = format!(
            "{} new, {} changed, {} unchanged, {} removed, {} skipped, as {name}/",
            done.new,
            done.changed,
            done.unchanged,
            done.removed,
            done.skipped.len()
        );
        ((done, failed), summary)
    }))?;
    done.skipped
        .iter()
        .for_each(|it| warn!("  skipped {}", output::one_line(it)));
    failed
        .iter()
        .for_each(|it| warn!("  failed {}", output::one_line(it)));
    ensure!(
        failed.is_empty(),
        "{} of the files could not be imported",
        failed.len()
    );
    Ok(())
}

/// The folder's name, as in `docs`; if another folder has that, `blog-docs`, and so on upwards.
async fn default_name(db: &mut PgConnection, folder: &Path) -> Result<String> {
    let mut parts = folder
        .ancestors()
        .filter_map(|it| Some(it.file_name()?.to_string_lossy()));
    let mut names = vec![parts.next().unwrap_or_default().into_owned()];
    for part in parts {
        names.push(format!("{part}-{}", names[names.len() - 1]));
    }
    let mut free = None;
    for name in &names {
        let documents: Vec<(String, Option<String>)> = sqlx::query_as(
            "select substr(k.source, char_length($1) + 2), k.metadata ->> 'folder_id'
             from devart.knowledge_base k where k.chunk_of is null and k.source ^@ ($1 || '/')",
        )
        .bind(name)
        .fetch_all(&mut *db)
        .await?;
        if documents.is_empty() {
            free = free.or(Some(name));
        } else if came_from(folder, &documents) {
            return Ok(name.clone());
        }
    }
    let Some(name) = free else {
        bail!(
            "another folder was imported as {}; choose a name with --as",
            names[0]
        );
    };
    if *name != names[0] {
        warn!(
            "Another folder was imported as {0}, so this one is {name}. If it is the same folder \
             in a new place, import it with --as {0}.",
            names[0]
        );
    }
    Ok(name.clone())
}

/// Imports before 0.4.0 recorded no folder: there, most of the paths must exist in this one.
fn came_from(folder: &Path, documents: &[(String, Option<String>)]) -> bool {
    let recorded: Vec<&String> = documents.iter().filter_map(|(_, id)| id.as_ref()).collect();
    let present = documents
        .iter()
        .filter(|(path, _)| folder.join(path).exists());
    match recorded.is_empty() {
        true => present.count() * 2 > documents.len(),
        false => recorded.contains(&&folder_id(folder)),
    }
}

/// Identifies a folder without showing its path to the agents that read the metadata.
fn folder_id(folder: &Path) -> String {
    let folder = std::fs::canonicalize(folder).unwrap_or_else(|_| folder.to_owned());
    hash::text_sha256(&folder.to_string_lossy())[..16].to_owned()
}

/// Adds the documents of a folder as `name/path`. A file that cannot be imported does not stop the
/// others; the list says why each failed. trust: `external` for untrusted input, else `internal`.
pub async fn import(
    db: &mut PgConnection,
    folder: &Path,
    name: &str,
    trust: &str,
    remove_missing: bool,
    stage: &Stage,
) -> Result<(Imported, Vec<String>)> {
    let found = documents::find(folder)?;
    let collection = Collection {
        name,
        folder,
        trust,
    };
    let relative = |file: &Path| {
        file.strip_prefix(folder)
            .unwrap_or(file)
            .display()
            .to_string()
    };
    let skipped = found
        .skipped
        .iter()
        .map(|(file, reason)| format!("{}: {reason}", relative(file)));
    let mut done = Imported {
        skipped: skipped.collect(),
        ..Imported::default()
    };
    let (mut failed, mut sources) = (Vec::new(), Vec::new());
    for (number, file) in found.files.iter().enumerate() {
        stage.progress(format!("{number} of {} documents", found.files.len()));
        let source = format!("{name}/{}", relative(file));
        match collection.add(db, file, &source).await {
            Ok((true, _)) => done.new += 1,
            Ok((false, true)) => done.changed += 1,
            Ok((false, false)) => done.unchanged += 1,
            Err(error) => failed.push(format!("{}: {error:#}", relative(file))),
        }
        sources.push(source);
    }
    if remove_missing {
        done.removed = collection.remove_others(db, &sources).await?;
    }
    Ok((done, failed))
}

impl Collection<'_> {
    /// Adds all parts of a file, or none. Returns whether it is new, and whether it has changed.
    async fn add(&self, db: &mut PgConnection, file: &Path, source: &str) -> Result<(bool, bool)> {
        let parts = documents::read(file)?.into_parts();
        let mut transaction = db.begin().await?;
        let (mut is_new, mut is_changed) = (true, false);
        for (number, part) in (1..).zip(&parts) {
            let mut metadata =
                json!({"collection": self.name, "folder_id": folder_id(self.folder)});
            let mut source = source.to_owned();
            if number > 1 {
                metadata["part"] = json!(number);
                source += &format!("#{number}");
            }
            let (created, updated): (bool, bool) = sqlx::query_as(
                "select k.created_at = now(), k.updated_at = now()
                 from devart.add_knowledge($1, $2, $3, $4, $5::text::devart.task_trust) k",
            )
            .bind(&part.title)
            .bind(&part.content)
            .bind(metadata)
            .bind(source)
            .bind(self.trust)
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
                 where k.chunk_of is null and k.source = $1",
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

    /// Deletes the collection's documents that have none of these sources. Each is deleted by itself,
    /// since it waits for bridges that are storing its vectors, which may wait for those of another.
    async fn remove_others(&self, db: &mut PgConnection, sources: &[String]) -> sqlx::Result<u64> {
        let documents: Vec<(Uuid, bool)> = sqlx::query_as(
            "select k.id, not k.metadata ? 'part' from devart.knowledge_base k
             where k.chunk_of is null and k.source ^@ ($1 || '/')
               and k.metadata ->> 'collection' = $1
               and regexp_replace(k.source, '#[0-9]+$', '') <> all ($2)",
        )
        .bind(self.name)
        .bind(sources)
        .fetch_all(&mut *db)
        .await?;
        let mut removed = 0;
        for (id, is_first_part) in documents {
            let is_removed: bool = sqlx::query_scalar("select devart.delete_knowledge($1)")
                .bind(id)
                .fetch_one(&mut *db)
                .await?;
            removed += u64::from(is_removed && is_first_part);
        }
        Ok(removed)
    }
}
