//! Runs an assignment's script in the checkout. Like `setup`, it has no token of the task.

use std::fs::{self, Permissions};
use std::os::unix::fs::PermissionsExt;
use std::process::Command;

use anyhow::Result;
use devart_core::coding::goal::cleaned;
use devart_snapshot::Folder;
use tokio::task::block_in_place;

use super::{Run, Scripts, strict};
use crate::access::Access;
use crate::directory::OWN_FOLDER;
use crate::executable;
use crate::shell::Shell;

impl Scripts<'_> {
    /// A script without `#!` is for bash, and stops at its first failure.
    pub async fn run_codemod(&self, shell: &mut Shell<'_>, script: &str) -> Result<Run> {
        let checkout = self.repository.checkout;
        let (bash, path) = (executable::find("bash")?, shell.directory.join("script"));
        let mut text = cleaned(script.trim_start_matches('\u{feff}'));
        let mut command = Command::new(&bash);
        if text.starts_with("#!") {
            // The shell says which interpreter is missing, and exits with 126 or 127.
            command.args(["-c", r#""$0""#]);
        } else {
            text = block_in_place(|| strict::with_checks(&bash, &text))?;
            command.args(["-eo", "pipefail"]);
        }
        Folder::open(shell.directory)?.write("script", text + "\n")?;
        fs::set_permissions(&path, Permissions::from_mode(0o755))?;
        let inputs = shell.directory.join("work").join(OWN_FOLDER).join("inputs");
        command
            .arg(&path)
            .envs(&self.variables)
            .envs(checkout.plan.variables())
            .env("DEVART_REPOSITORY", &checkout.repository)
            .env("DEVART_INPUTS", inputs);
        shell.log.note("running the script").await;
        let access = Access {
            readable: Some(path),
            ..Access::for_scripts()
        };
        let mut group = shell.open(&access).await?;
        let ended = shell.run_script(&mut group, command).await;
        group.end().await;
        let run = Run::new("script", "", &ended?, 1);
        shell.log.note(&run.summary()).await;
        Ok(run)
    }
}
