//! The files of a folder that Git ignores. They are often generated, or hold secrets.

use std::collections::HashSet;
use std::path::{Path, PathBuf};

use ignore::{DirEntry, WalkBuilder};

/// Tells which paths below a folder are ignored.
pub struct Ignored {
    kept: HashSet<PathBuf>,
    root: PathBuf,
}

impl Ignored {
    /// Reads the rules for a canonical path. Outside a repository, as in an unpacked archive, the
    /// folders above it have no effect.
    pub fn below(root: &Path) -> Self {
        let is_in_repository = root.ancestors().any(|it| it.join(".git").exists());
        let walk = WalkBuilder::new(root)
            .hidden(false)
            .ignore(false)
            .require_git(is_in_repository)
            .parents(is_in_repository)
            .git_global(is_in_repository)
            .filter_entry(|it| it.file_name() != ".git" && it.file_name() != "node_modules")
            .build();
        Self {
            kept: walk.flatten().map(DirEntry::into_path).collect(),
            root: root.to_owned(),
        }
    }

    /// Whether a relative path is ignored, or is a link to an ignored file.
    pub fn contains(&self, relative: &Path) -> bool {
        let path = self.root.join(relative);
        !self.kept.contains(&path) || path.canonicalize().is_ok_and(|it| !self.kept.contains(&it))
    }
}

#[cfg(test)]
mod tests {
    use anyhow::Result;

    use crate::documents::{IGNORED, find};

    #[test]
    fn the_rules_of_a_repository_apply_and_those_above_it_do_not() -> Result<()> {
        let top = std::env::temp_dir().join(format!("devart-{}", devart_common::random::word(8)));
        let docs = top.join("repo/docs");
        for folder in ["../.git", "build", "node_modules"] {
            std::fs::create_dir_all(docs.join(folder))?;
        }
        for (name, text) in [
            ("../../.gitignore", "*"),
            ("../.gitignore", "/docs/build/\n"),
            (".gitignore", "\u{feff}*.txt\r\n!public.txt\r\n"),
            ("build/a.md", "text"),
            ("node_modules/b.md", "text"),
            ("public.txt", "text"),
            ("secret.txt", "text"),
        ] {
            std::fs::write(docs.join(name), text)?;
        }
        std::os::unix::fs::symlink("secret.txt", docs.join("link.md"))?;
        let (found, all) = (find(&docs, false)?, find(&docs, true)?);
        std::fs::remove_dir(top.join("repo/.git"))?;
        let unpacked = find(&top.join("repo"), false)?;
        std::fs::remove_dir_all(&top)?;

        assert_eq!(found.files, [docs.join("public.txt")]);
        let ignored = ["build", "link.md", "node_modules", "secret.txt"];
        assert_eq!(
            found.skipped[1..],
            ignored.map(|it| (docs.join(it), IGNORED))
        );
        assert_eq!(unpacked.files, found.files);
        assert_eq!(all.files.len(), 5);
        Ok(())
    }
}
