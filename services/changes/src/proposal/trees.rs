//! The folders of a commit that contain the given paths. They are read one by one, because
//! GitHub truncates the recursive listing of a large repository.

use std::collections::{BTreeMap, BTreeSet};

use futures::future::try_join_all;

use super::objects::tree_id;
use super::{CONCURRENT_READS, Change};
use crate::host::{Entry, FOLDER, Host, SUBMODULE, Tree};
use crate::refusal::Refusal;

pub struct Trees {
    /// The id by which the root was read.
    pub root: String,
    /// By path, which is empty for the root.
    folders: BTreeMap<String, Tree>,
}

impl Trees {
    pub async fn read(host: &impl Host, root: String, paths: &[&str]) -> Result<Self, Refusal> {
        let wanted: BTreeSet<&str> = paths.iter().flat_map(|it| ancestors(it)).collect();
        let mut folders = BTreeMap::new();
        let mut pending = vec![(String::new(), root.clone())];
        while !pending.is_empty() {
            let batch = pending.split_off(pending.len().saturating_sub(CONCURRENT_READS));
            let trees = try_join_all(batch.iter().map(|(path, id)| host.tree(path, id))).await?;
            for ((folder, _), tree) in batch.into_iter().zip(trees) {
                for (name, entry) in &tree {
                    let path = join(&folder, name);
                    if entry.mode == FOLDER && wanted.contains(path.as_str()) {
                        pending.push((path, entry.id.clone()));
                    }
                }
                folders.insert(folder, tree);
            }
        }
        Ok(Self { root, folders })
    }

    /// The parent's file, link or submodule at a path.
    pub fn file(&self, path: &str) -> Option<&Entry> {
        let (folder, name) = split(path);
        self.folders
            .get(folder)?
            .get(name)
            .filter(|it| it.mode != FOLDER)
    }

    /// Computes the id of the changed tree. No file may disappear without a listed deletion.
    pub(super) fn id_after(&self, changes: &[Change]) -> Result<String, Refusal> {
        let mut folders = self.folders.clone();
        // First remove each entry that gets a new value, so that any later collision is an error.
        let changed = changes
            .iter()
            .filter(|it| it.old.is_some())
            .map(|it| it.path);
        for (folder, name) in changed
            .chain(self.folders.keys().map(String::as_str))
            .map(split)
        {
            folders.entry(folder.to_owned()).or_default().remove(name);
        }
        for change in changes {
            if let Some(new) = &change.new {
                insert(&mut folders, change.path, new.clone())?;
            }
        }
        // A folder sorts after its parent, so the root comes last.
        loop {
            let (path, tree) = folders.pop_last().unwrap_or_default();
            let id = tree_id(&tree)?;
            if path.is_empty() {
                return Ok(id);
            }
            if !tree.is_empty() {
                insert(
                    &mut folders,
                    &path,
                    Entry {
                        mode: FOLDER.to_owned(),
                        id,
                        size: 0,
                    },
                )?;
            }
        }
    }
}

/// The paths that differ between two commits, each with whether it is a submodule in either. GitHub's
/// own comparison has no modes, and stops at 300 files.
pub async fn differences(
    host: &impl Host,
    from: &str,
    to: &str,
) -> Result<BTreeMap<String, bool>, Refusal> {
    let roots = [
        Some(host.commit(from).await?.tree),
        Some(host.commit(to).await?.tree),
    ];
    let (mut pending, mut found) = (vec![(String::new(), roots)], BTreeMap::new());
    while let Some((folder, ids)) = pending.pop() {
        let mut entries = BTreeMap::<String, [Option<Entry>; 2]>::new();
        for (side, id) in ids.into_iter().enumerate() {
            let Some(id) = id else { continue };
            for (name, entry) in host.tree(&folder, &id).await? {
                entries.entry(join(&folder, &name)).or_default()[side] = Some(entry);
            }
        }
        for (path, pair) in entries.into_iter().filter(|(_, it)| it[0] != it[1]) {
            if pair.iter().flatten().any(|it| it.mode != FOLDER) {
                found.insert(
                    path.clone(),
                    pair.iter().flatten().any(|it| it.mode == SUBMODULE),
                );
            }
            let folders = pair.map(|it| it.filter(|it| it.mode == FOLDER).map(|it| it.id));
            pending.push((path, folders));
        }
    }
    Ok(found)
}

fn insert(folders: &mut BTreeMap<String, Tree>, path: &str, entry: Entry) -> Result<(), Refusal> {
    let (folder, name) = split(path);
    match folders
        .entry(folder.to_owned())
        .or_default()
        .insert(name.to_owned(), entry)
    {
        None => Ok(()),
        Some(_) => Err(Refusal::invalid(format!(
            "{path:?} would be both a file and a folder. List each replaced file as deleted."
        ))),
    }
}

/// The folders that contain a path, from the nearest to the root.
pub fn ancestors(path: &str) -> impl Iterator<Item = &str> {
    path.rmatch_indices('/')
        .map(|(end, _)| &path[..end])
        .chain([""])
}

pub fn join(folder: &str, name: &str) -> String {
    format!("{folder}/{name}")
        .trim_start_matches('/')
        .to_owned()
}

fn split(path: &str) -> (&str, &str) {
    path.rsplit_once('/').unwrap_or(("", path))
}
