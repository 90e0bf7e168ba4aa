//! The files of a folder that Git ignores. They are often generated, or hold secrets.

use std::collections::HashSet;
use std::path::{Path, PathBuf};
use std::process::Command;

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
        let repository = root.ancestors().find(|it| it.join(".git").exists());
        let (is_in_repository, top) = (repository.is_some(), repository.unwrap_or(root));
        let ignores_case = git_config(top, "--bool", "core.ignoreCase");
        let mut builder = WalkBuilder::new(root);
        builder.current_dir(top);
        if let Some(file) = git_config(top, "--path", "core.excludesFile") {
            // Git also accepts a file that does not exist.
            let _ = builder.add_ignore(top.join(file));
        }
        let walk = builder
            .hidden(false)
            .ignore(false)
            .require_git(is_in_repository)
            .parents(is_in_repository)
            .ignore_case_insensitive(ignores_case.as_deref() == Some("true"))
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

/// A setting of Git in a folder, if Git is installed and has it.
fn git_config(folder: &Path, kind: &str, name: &str) -> Option<String> {
    let mut git = Command::new("git");
    git.current_dir(folder).args(["config", kind, name]);
    let output = git.output().ok().filter(|it| it.status.success())?;
    Some(String::from_utf8_lossy(&output.stdout).trim().to_owned())
}

#[cfg(test)]
mod tests {
    use anyhow::Result;

    use crate::documents::{IGNORED, find};

    #[test]
    fn the_settings_of_a_repository_apply() -> Result<()> {
        let top = std::env::temp_dir().join(format!("devart-{}", devart_common::random::word(8)));
        for folder in [".git/objects", ".git/refs", "wiki"] {
            std::fs::create_dir_all(top.join(folder))?;
        }
        for (name, text) in [
            (".git/HEAD", "ref: refs/heads/main\n"),
            (".git/config", "[core]\nignoreCase\nexcludesFile = .mine\n"),
            (".gitignore", "*.csv\n"),
            (".mine", "/wiki/secret.md\n"),
            ("wiki/PAY.CSV", "text"),
            ("wiki/a.md", "text"),
            ("wiki/secret.md", "text"),
        ] {
            std::fs::write(top.join(name), text)?;
        }
        let found = find(&top.join("wiki"), false)?;
        std::fs::remove_dir_all(&top)?;
        assert_eq!(found.files, [top.join("wiki/a.md")]);
        Ok(())
    }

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
