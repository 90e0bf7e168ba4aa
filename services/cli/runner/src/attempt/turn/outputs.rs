//! The whole output of a failed script whose record has only the end. The cause of a failure is often
//! far from there, for example before a report on coverage.

use anyhow::Result;
use devart_snapshot::Folder;

use super::Turn;
use crate::api::Failure;
use crate::directory::OWN_FOLDER;
use crate::files::OUTPUT_PREFIX;
use crate::scripts::Run;

impl Turn<'_, '_> {
    /// Stores them with the task, for the approver. `id` is that of the tested tree or commit.
    pub(super) async fn store_outputs(&self, id: &str, runs: &mut [Run]) -> Result<()> {
        for (number, run) in (1..).zip(runs) {
            let Some(whole) = run.whole_output.as_mut() else {
                continue;
            };
            whole.name = format!("{OUTPUT_PREFIX}{id:.7}-{number}.log");
            match self.store(&whole.name, whole.text.as_bytes()).await {
                Ok(()) => run.output_file = Some(whole.name.clone()),
                Err(error) if error.downcast_ref().is_some_and(Failure::is_temporary) => {
                    return Err(error);
                }
                // The task may have reached its limit on files.
                Err(error) => self.attempt.log(&format!("{error:#}")).await,
            }
        }
        Ok(())
    }

    /// Writes them into the agent's directory, where the reports of the runs name them.
    pub(super) async fn give_outputs(&self, runs: &[&Run]) {
        let work = self.shell.directory.join("work");
        for whole in runs.iter().filter_map(|it| it.whole_output.as_ref()) {
            let path = format!("{OWN_FOLDER}/{}", whole.name);
            if let Err(error) = Folder::open(&work).and_then(|it| it.write(&path, &whole.text)) {
                let note = format!("{path} was not written: {error}");
                self.attempt.log(&note).await;
            }
        }
    }
}
