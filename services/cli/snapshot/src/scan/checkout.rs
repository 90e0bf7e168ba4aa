//! Identifies the files that a scan has found, so that changes are not applied to others.

use std::collections::BTreeMap;
use std::path::PathBuf;

use sha2::{Digest, Sha256};

use super::{Node, Scanner};
use crate::git;

impl Scanner {
    /// A digest of what the repositories have checked out. Their other files, such as those of a
    /// build, may vary. If git tracks nothing, all files count except these top-level names.
    pub fn checkout(&mut self, ignored: &[&str], counts_nested: bool) -> String {
        let (mut hasher, mut tracked) = (Sha256::new(), 0);
        for repository in self.repositories.clone() {
            if (counts_nested || repository.as_os_str().is_empty())
                && let Some(index) = self.index(&repository)
            {
                hasher.update(index.digest.clone().finalize());
                tracked += index.entries;
            }
        }
        let heads = self
            .heads()
            .into_iter()
            .filter(|it| counts_nested || it.0.is_empty());
        heads.for_each(|it| hasher.update(it.1));
        if tracked == 0 {
            hash(&self.tree, ignored, &mut hasher);
        }
        hex::encode(hasher.finalize())
    }

    /// The commit of each repository's HEAD, by its path.
    pub fn heads(&self) -> BTreeMap<String, String> {
        let head = |repository: &PathBuf| {
            let index = git::index_path(&self.root, &self.path, repository)?;
            Some((
                repository.display().to_string(),
                git::head(&self.root, &index)?,
            ))
        };
        self.repositories.iter().filter_map(head).collect()
    }
}

fn hash(folder: &Node, ignored: &[&str], hasher: &mut Sha256) {
    for (name, node) in &folder.children {
        let counts = name != ".git" && !ignored.iter().any(|it| name == it);
        if counts && let Some(state) = &node.state {
            let (kind, content) = state.content();
            hasher.update(name.as_encoded_bytes());
            hasher.update(format!("\0{kind}\0{content}\0"));
            hash(node, &[], hasher);
        }
    }
    hasher.update("/");
}
