//! Stores what a successful command has made. If something would be lost, the task is not done.

use std::fs::File;
use std::io::{self, Read, Seek};
use std::path::Path;

use anyhow::{Context, Error, Result};
use tokio::task::block_in_place;

use super::{Attempt, Outcome};
use crate::api::Failure;
use crate::files;
use crate::launch::Launcher;
use crate::output::{self, COMMAND_BYTES};
use crate::secrets;
use crate::workspace::Leftovers;

const RESULT_BYTES: usize = 128 * 1024;
/// The output file with all of a result that is longer, or with its first part.
const WHOLE_RESULT_FILE: &str = "devart-stdout.txt";
/// The API takes 256 KiB, and JSON needs six bytes for each escape character of colored output.
const RESULT_JSON_BYTES: usize = 255 * 1024;

impl Attempt<'_> {
    /// Stores the output files, and a result that is too long for the task. `whole` is standard
    /// output, if `result` lacks its beginning.
    pub(super) async fn store_results(
        &self,
        launcher: &Launcher<'_>,
        result: &str,
        whole: Option<io::Result<File>>,
    ) -> Result<Outcome> {
        let (api, lease, secrets) = (self.api, self.lease, launcher.secrets());
        let (work, folder) = (launcher.directory.join("work"), launcher.own_folder());
        let uploading = files::upload_outputs(api, lease, &work, folder, &launcher.lasting_secrets);
        let mut problems = Vec::from_iter(uploading.await?);
        let limit = if result.len() > RESULT_BYTES {
            RESULT_BYTES
        } else {
            RESULT_JSON_BYTES
        };
        let end = output::end_of(result, limit);
        let stored = match whole {
            Some(Ok(file)) => self.store_parts(&file, &secrets, &work).await,
            Some(Err(error)) => Err(error.into()),
            None if end != result => self.store_part(1, result).await,
            None => Ok(()),
        };
        if let Err(error) = stored {
            problems.push(format!(
                "standard output was not saved: {:#}. Print less, or print progress to standard \
                 error",
                permanent(error)?
            ));
        }
        Ok(match problems.is_empty() {
            true => Outcome::Completed(end),
            false => Outcome::Unsaved(secrets::masked(&problems.join("\n"), &secrets)),
        })
    }

    /// After a failure, `work` has the output, so that it is kept with the other files.
    async fn store_parts(&self, mut whole: &File, secrets: &[String], work: &Path) -> Result<()> {
        let mut bytes = Vec::new();
        for number in 1.. {
            let mut part = whole.take(COMMAND_BYTES as u64);
            let size = block_in_place(|| part.read_to_end(&mut bytes))?;
            if bytes.is_empty() {
                break;
            }
            let rest = match size {
                COMMAND_BYTES => output::split_off_unfinished(&mut bytes, secrets),
                _ => Vec::new(),
            };
            let text = block_in_place(|| output::storable(&bytes, secrets));
            if let Err(error) = self.store_part(number, &text).await {
                let mut kept = File::create_new(work.join(WHOLE_RESULT_FILE))?;
                whole.rewind()?;
                block_in_place(|| io::copy(&mut whole, &mut kept))?;
                return Err(error);
            }
            bytes = rest;
        }
        Ok(())
    }

    async fn store_part(&self, number: u32, text: &str) -> Result<()> {
        let (name, role) = match number {
            1 => (WHOLE_RESULT_FILE.to_owned(), "has its beginning"),
            _ => (format!("devart-stdout-{number}.txt"), "continues it"),
        };
        let stored = files::store(self.api, self.lease, &name, text.as_bytes()).await;
        stored.with_context(|| format!("uploading {name}"))?;
        self.log(&format!("the result is cut; the file {name} {role}"))
            .await;
        Ok(())
    }

    pub(super) fn watch_leftovers(&self, launcher: &Launcher<'_>) -> Result<Leftovers> {
        let is_checkout = launcher.has_checkout();
        let is_resumed = self.options.resume && !is_checkout && self.task["attempt"] != 1;
        let selection = self.options.workspace.selection(is_checkout);
        Leftovers::watch(&launcher.directory.join("work"), selection, is_resumed)
    }

    pub(super) async fn store_leftovers(
        &self,
        launcher: &Launcher<'_>,
        leftovers: Leftovers,
    ) -> Result<(), Outcome> {
        let (folder, secrets) = (launcher.own_folder(), launcher.secrets());
        let Err(error) = leftovers.save(self.api, self.lease, folder, &secrets).await else {
            return Ok(());
        };
        let error = permanent(error)?;
        let problem = format!("the files outside outputs/ were not saved: {error:#}");
        Err(Outcome::Unsaved(secrets::masked(&problem, &secrets)))
    }
}

/// Fails with the error if a later attempt may store the files.
fn permanent(error: Error) -> Result<Error> {
    match error.downcast_ref::<Failure>() {
        Some(failure) if failure.is_temporary() || failure.is_lease_lost() => Err(error),
        _ => Ok(error),
    }
}
