//! The reads of a mirror, for the code that both bridges share.

use devart_changes::base_branch::{Origin, Submodule};
use devart_changes::host::{Commit, Entry, Host, Tree};
use devart_changes::refusal::Refusal;

use super::Mirror;

impl Host for Mirror<'_> {
    fn name(&self) -> String {
        self.repository.name.clone()
    }

    async fn head(&self, branch: &str) -> Result<Option<String>, Refusal> {
        Ok(self.listed_head(branch).cloned())
    }

    async fn commit(&self, id: &str) -> Result<Commit, Refusal> {
        let text = self.git().args(["cat-file", "commit", id]).text().await?;
        let headers = text.lines().take_while(|it| !it.is_empty());
        let values = |name| {
            headers
                .clone()
                .filter_map(move |it| Some(it.strip_prefix(name)?.to_owned()))
        };
        Ok(Commit {
            tree: values("tree ").collect(),
            parents: values("parent ").collect(),
        })
    }

    async fn tree(&self, _: &str, id: &str) -> Result<Tree, Refusal> {
        let listed = self
            .git()
            .args(["ls-tree", "--long", "-z", id])
            .bytes()
            .await?;
        let entry = |line: &str| {
            let (fields, name) = line.split_once('\t')?;
            let [mode, _, id, size] = Vec::from_iter(fields.split_whitespace())[..] else {
                return None;
            };
            let (mode, id, size) = (
                mode.to_owned(),
                id.to_owned(),
                size.parse().unwrap_or_default(),
            );
            Some((name.to_owned(), Entry { mode, id, size }))
        };
        Ok(String::from_utf8_lossy(&listed)
            .split('\0')
            .filter_map(entry)
            .collect())
    }

    async fn blob(&self, id: &str) -> Result<Vec<u8>, Refusal> {
        self.git().args(["cat-file", "blob", id]).bytes().await
    }

    /// The mirror has all ancestors of a head, so a commit that it lacks is none of them.
    async fn contains(&self, head: &str, commit: &str) -> Result<bool, Refusal> {
        let is_ancestor = self
            .git()
            .args(["merge-base", "--is-ancestor", commit, head]);
        Ok(head == commit || is_ancestor.passes().await?)
    }

    async fn fork_point(&self, base: &str, head: &str) -> Result<String, Refusal> {
        let found = self.git().args(["merge-base", base, head]).text().await;
        found.map_err(|_| Refusal::invalid("The branch and its base have no commit in common."))
    }

    async fn submodule(&self, path: &str, url: &str) -> Result<Submodule, Refusal> {
        let problem = "The git bridge serves no submodules, so fetch it in setup and allow its \
            host with the runner's --egress.";
        Ok(Submodule {
            path: path.to_owned(),
            url: url.to_owned(),
            origin: Origin::Unsupported { problem },
        })
    }
}

impl Mirror<'_> {
    pub async fn has_commit(&self, id: &str) -> Result<bool, Refusal> {
        self.git()
            .args(["cat-file", "-e", &format!("{id}^{{commit}}")])
            .passes()
            .await
    }

    /// The tree that merging `head` into `base` gives, or `None` after a conflict.
    pub async fn merged_tree(&self, base: &str, head: &str) -> Result<Option<String>, Refusal> {
        let merged = self.git().args(["merge-tree", "--write-tree", base, head]);
        let merged = merged.output().await?;
        match merged.code {
            Some(0) => Ok(Some(
                String::from_utf8_lossy(&merged.stdout).trim().to_owned(),
            )),
            Some(1) => Ok(None),
            _ => Err(Refusal::temporary(merged.cause())),
        }
    }
}
