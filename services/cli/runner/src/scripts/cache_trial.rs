//! Tells whether the cache or an agent's change has made `setup` fail.

use anyhow::Result;
use tokio::task::block_in_place;

use super::{Scripts, Start};
use crate::cache::Cache;
use crate::checkout::{GitFailed, Repository, Stage};
use crate::directory::Directory;
use crate::environment::Variables;
use crate::shell::Shell;

impl Scripts<'_> {
    /// Runs `setup` with the cache on the base branch. If that passes, the cache is sound, and
    /// dropping it would only download everything again.
    pub(super) async fn may_blame_cache(
        &self,
        shell: &mut Shell<'_>,
        cache: &Cache<'_>,
        script: &str,
        variables: &Variables,
    ) -> Result<bool> {
        let checkout = self.repository.checkout;
        if checkout.is_at_base() && !self.repository.has("carried") {
            return Ok(true);
        }
        let note = "setup failed with the cache; trying it on the base branch";
        shell.log.note(note).await;
        let base = checkout.at_base();
        let directory = Directory::for_verification(shell.directory, "trial", false)?;
        let shell = &mut shell.within(&directory.path);
        let fresh = Repository::create(&base, &directory.path)?;
        let source = self.repository.as_remote();
        fresh.run(shell, Stage::Fetch(&source)).await?;
        for path in checkout.submodules.iter().flatten().map(|it| &it.path) {
            // One that the turn lacks is missing here too.
            match fresh.run(shell, Stage::Submodule(&source, path)).await {
                Err(error) if !error.is::<GitFailed>() => return Err(error),
                _ => (),
            }
        }
        if block_in_place(|| cache.restore(&directory.path.join("home"))).is_err() {
            return Ok(true);
        }
        let mut scripts = Scripts::new(self.file, &fresh, Start::Clean, variables.clone());
        let has_failed = scripts.run_setup(shell, script).await?.is_some();
        if !has_failed {
            let note = "setup works on the base branch, so the cache stays";
            shell.log.note(note).await;
        }
        Ok(has_failed)
    }
}
