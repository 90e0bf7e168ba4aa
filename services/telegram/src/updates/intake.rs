//! Passes updates to the database.

use std::sync::Arc;
use std::time::Duration;

use devart_kit::reconnect::Pauses;
use serde_json::Value;

use super::{FIRST_PAUSE, LONGEST_PAUSE};
use crate::bot::Bot;
use crate::intent::Intent;
use crate::people::People;

/// The number of times that the database may reject an update before it is dropped.
const MOST_ATTEMPTS: u32 = 5;

/// SQLSTATEs and classes that the command did not cause: the database is unavailable, full,
/// read-only or older than this program.
const ABOUT_THE_DATABASE: [&str; 9] = ["08", "25", "42", "3F", "531", "532", "533", "57P", "58"];

/// Runs users' commands.
pub struct Intake {
    people: People,
    bot: Arc<Bot>,
}

impl Intake {
    pub fn new(people: People, bot: Arc<Bot>) -> Self {
        Self { people, bot }
    }

    /// Runs an update's command once. A button press is acknowledged in the background, so that
    /// other updates are not delayed.
    ///
    /// # Errors
    /// When the database call fails. The update can be retried.
    pub async fn take(&self, update: &Value) -> Result<(), sqlx::Error> {
        match Intent::of(update) {
            Some(wish) => self.fulfil(&wish).await,
            None => Ok(()),
        }
    }

    /// Like `take`, but retries until it succeeds. An update that the database keeps rejecting is
    /// dropped, so that it does not block the others.
    pub async fn take_patiently(&self, update: &Value) {
        let Some(wish) = Intent::of(update) else {
            return;
        };
        let mut pauses = Pauses::new(FIRST_PAUSE, LONGEST_PAUSE);
        let mut refusals = 0;
        while let Err(error) = self.fulfil(&wish).await {
            refusals += u32::from(is_about_the_wish(&error));
            let (id, command) = (wish.update_id, wish.command);
            if refusals == MOST_ATTEMPTS {
                tracing::error!(%error, "dropped /{command} of update {id}: {error}");
                let _ = self.fulfil(&wish.given_up()).await;
                return;
            }
            tracing::warn!(%error, "trying /{command} of update {id} again: {error}");
            tokio::time::sleep(pauses.after(Duration::ZERO)).await;
        }
    }

    async fn fulfil(&self, wish: &Intent) -> Result<(), sqlx::Error> {
        if let Some(name) = &wish.addressee
            && self.bot.is_another(name).await
        {
            return Ok(());
        }
        let answer = self.people.take(self.bot.id(), wish).await?;
        tracing::info!(
            update = wish.update_id,
            is_new = answer.is_some(),
            "took /{} from a person at Telegram",
            wish.command
        );
        if let Some(press) = wish.press.clone() {
            let note = answer.map_or(String::new(), |it| it.text().to_string());
            tokio::spawn(note_press(Arc::clone(&self.bot), press, note));
        }
        Ok(())
    }
}

/// Acknowledges a button press. Failures are ignored, because the chat also shows the result.
async fn note_press(bot: Arc<Bot>, press: String, note: String) {
    bot.answer_press(&press, &note).await;
}

fn is_about_the_wish(error: &sqlx::Error) -> bool {
    let code = error.as_database_error().and_then(|error| error.code());
    code.is_some_and(|code| !ABOUT_THE_DATABASE.iter().any(|it| code.starts_with(it)))
}
