//! `devart knowledge import`: keeps a collection of documents equal to a folder.
//!
//! A document's source is `COLLECTION/PATH`; the later parts of a long one add `#2`, `#3` and so
//! on.

use std::path::Path;

use anyhow::{Context, Result, bail, ensure};
use devart_common::output;
use devart_common::progress::Stage;

use super::Import;
use super::collection::{Collection, Store, folder_id};
use crate::documents;

/// The result of an import, as numbers of files.
#[derive(Debug, Default, PartialEq, Eq)]
pub struct Imported {
    pub new: usize,
    pub changed: usize,
    pub unchanged: usize,
    pub removed: u64,
    /// The path of each skipped file, with the reason.
    pub skipped: Vec<String>,
}

pub(super) async fn run(db: &Store<'_>, it: &Import) -> Result<()> {
    let folder = std::fs::canonicalize(&it.folder);
    let folder = folder.with_context(|| format!("looking for {}", it.folder.display()))?;
    let name = match &it.name {
        Some(name) => name.clone(),
        None => default_name(db, &folder)?,
    };
    let stage = Stage::begin("import");
    let collection = Collection {
        name: &name,
        folder: &folder,
        trust: if it.external { "external" } else { "internal" },
        encoding: it.encoding,
    };
    let imported = import(
        db,
        &collection,
        it.remove_missing,
        it.include_ignored,
        &stage,
    )
    .await;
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

/// The default collection name: the folder's name, such as `docs`. If another folder uses that
/// name, parent folders' names are prepended until it is unique, as in `blog-docs`.
fn default_name(db: &Store<'_>, folder: &Path) -> Result<String> {
    let mut parts = folder
        .ancestors()
        .filter_map(|it| Some(it.file_name()?.to_string_lossy()));
    let mut names = vec![parts.next().unwrap_or_default().into_owned()];
    for part in parts {
        names.push(format!("{part}-{}", names[names.len() - 1]));
    }
    let mut free = None;
    for name in &names {
        let documents = db.paths(name);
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

/// Whether the documents were imported from this folder.
fn came_from(folder: &Path, documents: &[(String, Option<String>)]) -> bool {
    let id = Some(folder_id(folder));
    documents.iter().any(|(_, recorded)| *recorded == id)
}

/// Adds the documents of a folder as `name/path`. A file that cannot be imported does not stop the
/// others; the list says why each failed.
pub async fn import(
    db: &Store<'_>,
    collection: &Collection<'_>,
    remove_missing: bool,
    include_ignored: bool,
    stage: &Stage,
) -> Result<(Imported, Vec<String>)> {
    let Collection { name, folder, .. } = *collection;
    let found = documents::find(folder, include_ignored)?;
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
        match db.add(collection, file, &source).await {
            Ok((true, _)) => done.new += 1,
            Ok((false, true)) => done.changed += 1,
            Ok((false, false)) => done.unchanged += 1,
            Err(error) => failed.push(format!("{}: {error:#}", relative(file))),
        }
        sources.push(source);
    }
    if remove_missing {
        done.removed = db.remove_others(name, &sources).await?;
    } else {
        for (path, _) in db.paths(name) {
            if found.is_ignored(&folder.join(&path)) {
                devart_common::warn!(
                    "{} is ignored, but still searchable from an earlier import. \
                     --remove-missing deletes it.",
                    output::one_line(&path)
                );
            }
        }
    }
    Ok((done, failed))
}
