//! How the whole branch differs from its base, in a fresh checkout of its change.

use std::collections::BTreeSet;

use anyhow::{Context, Result};
use devart_core::coding::test_files::{ChangedFile, edits_test_settings, is_manifest};

use super::{Repository, Stage};
use crate::shell::Shell;

impl Repository<'_> {
    /// `base` is the commit at which the branch left, or last merged, the base branch.
    pub async fn changes_since(
        &self,
        shell: &mut Shell<'_>,
        base: &str,
    ) -> Result<Vec<ChangedFile>> {
        self.run(shell, Stage::ListChanges(base)).await?;
        let listed = self.read("changes")?;
        let listed = listed.context("the branch changes too many files to list")?;
        let listed = String::from_utf8_lossy(&listed);
        let fields = Vec::from_iter(listed.split('\0'));
        let mut files = Vec::new();
        for [status, path] in fields.as_chunks::<2>().0 {
            let mut file = ChangedFile {
                path: (*path).to_owned(),
                is_new: *status == "A",
                edits_test_settings: false,
            };
            if !file.is_new && is_manifest(path) {
                self.run(shell, Stage::ShowChange(base, path)).await?;
                file.edits_test_settings = edits_test_settings(path, &self.text("hunks")?);
            }
            files.push(file);
        }
        Ok(files)
    }

    /// Undoes what scripts have done since [`Stage::Remember`], and makes these paths as they are
    /// in `base`.
    pub async fn take_from(
        &self,
        shell: &mut Shell<'_>,
        base: &str,
        paths: &BTreeSet<&str>,
    ) -> Result<()> {
        let list = String::from_iter(paths.iter().flat_map(|it| [*it, "\0"]));
        self.write("old-paths", list.as_bytes())?;
        self.run(shell, Stage::TakeOldTests(base)).await
    }
}
