//! Creates a proposal's commit, and moves devart's own branch.

use devart_changes::proposal::Proposal;
use devart_changes::refusal::Refusal;
use devart_core::coding::commit;

use super::{Mirror, TRANSFER_FACTOR, of_disk};

/// A user's `updateInstead` would overwrite their files, and their hooks would run as the bridge.
const RECEIVE_PACK: &str = "--receive-pack=git -c receive.denyCurrentBranch=refuse \
    -c receive.denyDeleteCurrent=refuse -c receive.autogc=false -c core.hooksPath=/dev/null \
    -c core.fsmonitor=false receive-pack";

pub enum Pushed {
    /// With the address that the remote has printed, such as that of a merge request.
    Done {
        link: Option<String>,
    },
    /// The branch no longer has the expected head.
    Moved,
    CheckedOut,
}

impl Mirror<'_> {
    /// The same proposal always gives the same commit, so a lost mirror causes no second one.
    pub async fn create_commit(&self, proposal: &Proposal) -> Result<String, Refusal> {
        let verified = proposal.verify(self).await?;
        let (mut blobs, mut entries) = (Vec::new(), Vec::new());
        for change in &verified.changes {
            if let Some(new) = &change.new {
                blobs.extend(format!("blob\ndata {}\n", change.content.len()).bytes());
                blobs.extend(change.content);
                entries.push(format!("{} {}\t{}\0", new.mode, new.id, change.path));
            } else {
                // A deletion comes first, since a file may take the place of its folder.
                entries.insert(0, format!("0 {:040}\t{}\0", 0, change.path));
            }
        }
        self.git()
            .args(["fast-import", "--quiet"])
            .input(blobs)
            .bytes()
            .await?;
        let scratch = tempfile::tempdir_in(&self.directory).map_err(of_disk)?;
        let indexed = || {
            self.git()
                .env("GIT_INDEX_FILE", scratch.path().join("index"))
        };
        indexed()
            .args(["read-tree", &verified.trees.root])
            .bytes()
            .await?;
        let update = indexed().args(["update-index", "-z", "--index-info"]);
        update.input(entries.concat()).bytes().await?;
        let tree = indexed().args(["write-tree"]).text().await?;
        if tree != proposal.tree {
            return Err(Refusal::invalid(format!(
                "git built the tree {tree} instead of the approved {}, so nothing was published.",
                proposal.tree
            )));
        }
        let message = proposal
            .commit_message
            .as_deref()
            .or(proposal.title.as_deref());
        let commit = commit::text(
            &tree,
            &proposal.parents(),
            proposal.made_at,
            message.unwrap_or_default(),
        );
        let write = self
            .git()
            .args(["hash-object", "-t", "commit", "-w", "--stdin"]);
        write.input(commit).text().await
    }

    /// Moves a branch to `commit`, or deletes it, if its head is still `expected`.
    pub async fn push(
        &self,
        branch: &str,
        expected: Option<&str>,
        commit: Option<&str>,
    ) -> Result<Pushed, Refusal> {
        let name = format!("refs/heads/{branch}");
        let lease = format!("--force-with-lease={name}:{}", expected.unwrap_or_default());
        let mut git = self.toward_source(self.git(), self.timeout * TRANSFER_FACTOR);
        // The user's own settings for a push are meant for their own remotes.
        git = git.args([
            "-c",
            "push.pushOption=",
            "push",
            "--recurse-submodules=no",
            "--porcelain",
            "--no-follow-tags",
            "--no-signed",
            &lease,
        ]);
        if self.source.host.is_none() {
            git = git.args([RECEIVE_PACK]);
        } else if commit.is_some() {
            git = git.args(
                self.repository
                    .push_options
                    .iter()
                    .map(|it| format!("--push-option={it}")),
            );
        }
        let spec = format!("{}:{name}", commit.unwrap_or_default());
        let pushed = git
            .args(["--"])
            .args([&self.source.url])
            .args([spec])
            .output()
            .await?;
        let report = String::from_utf8_lossy(&pushed.stdout);
        match report
            .lines()
            .find_map(|it| it.strip_prefix("!\t")?.rsplit('\t').next())
        {
            None if pushed.code == Some(0) && report.contains(&name) => Ok(Pushed::Done {
                link: self.link_in(&pushed.stderr),
            }),
            None => Err(Refusal::temporary(format!(
                "Cannot push to {}. {}",
                self.repository.location,
                pushed.cause()
            ))),
            Some(it) if it.contains("stale info") => Ok(Pushed::Moved),
            Some(it) if it.contains("checked out") || it.contains("deletion of the current") => {
                Ok(Pushed::CheckedOut)
            }
            // Another git command may hold the ref's lock.
            Some(it) if it.contains("failed to update ref") => {
                Err(Refusal::temporary(pushed.cause()))
            }
            Some(it) => Err(Refusal::invalid(format!(
                "The push was refused: {it:.200} {}",
                pushed.cause()
            ))),
        }
    }

    /// The first address on the repository's own host.
    fn link_in(&self, printed: &str) -> Option<String> {
        let host = self.source.host.as_ref()?;
        let is_own = |word: &&str| {
            let address = word
                .strip_prefix("https://")
                .or(word.strip_prefix("http://"));
            word.len() < 2000 && address.and_then(|it| it.split(['/', ':']).next()) == Some(host)
        };
        let lines = printed.lines().filter_map(|it| it.strip_prefix("remote:"));
        lines
            .flat_map(str::split_whitespace)
            .find(is_own)
            .map(str::to_owned)
    }
}
