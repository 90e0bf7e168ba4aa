//! The bridge, the runner and Postgres are killed at random, and the mirrors are deleted.

use std::time::Duration;

use anyhow::{Context, Result, ensure};
use devart_stack::cluster::StopMode;

use super::Site;
use crate::support::dice::{Dice, seed};

impl Site {
    async fn restart_git_bridge(&mut self) -> Result<()> {
        let mut old = self.git_bridge.take().context("no bridge")?;
        old.process.kill().await?;
        // A git of the killed bridge may still write there.
        self.sh("rm -rf ~/mirrors")?;
        self.sql("update devart_private.outbox set lease_expires_at = now() where lease_token is not null")?;
        self.start_git_bridge(&old.hosts)
    }
}

#[tokio::test(flavor = "multi_thread")]
#[cfg_attr(no_namespaces, ignore = "needs user namespaces")]
async fn each_assignment_gets_one_branch_with_one_commit() -> Result<()> {
    let mut dice = Dice::new(seed("git crashes")?);
    let mut site = Site::with_folder().await?;
    site.sql("select devart.set_setting('max_rescues', '20')")?;
    let mut runner = site.start_agent("")?;
    for word in ["four", "five", "six"] {
        site.api.wait_until_ready().await?;
        let id = site.out(&format!("devart assign 'Please add {word}'"))?;
        for (state, longest_pause) in [("needs_approval", 1500), ("on_branch", 200)] {
            site.approve_all()?;
            for _ in 0..3 {
                tokio::time::sleep(Duration::from_millis(dice.roll(longest_pause))).await;
                match dice.roll(4) {
                    0 => {
                        tokio::task::block_in_place(|| site.postgres.restart(StopMode::Immediate))?
                    }
                    1 => {
                        runner.kill().await?;
                        site.expire_leases().await;
                        site.api.wait_until_ready().await?;
                        runner = site.start_agent("")?;
                    }
                    _ => site.restart_git_bridge().await?,
                }
            }
            site.until_shown(&id, state).await;
        }
        let branch = site.assignment(&id)?["branch"].take();
        ensure!(site.out(&format!("git rev-list --count main..{branch}"))? == "1");
        assert_eq!(
            site.out(&format!("git show {branch}:code"))?,
            format!("one\nfixed\nthree\nadd {word}")
        );
    }
    assert_eq!(
        site.out("git fsck --no-dangling; git branch --list 'devart/*' | wc -l")?,
        "3"
    );
    Ok(())
}
