//! People with a private chat.

use std::sync::atomic::{AtomicI64, Ordering};
use std::time::Duration;

use anyhow::{Context, Result};
use devart_mocks::telegram::Message;
use uuid::Uuid;

use super::Alerting;
use crate::support::Caller;
use crate::support::wait::within;

/// Answers to one person are a second apart.
const TIMEOUT: Duration = Duration::from_secs(60);

/// Somebody at Telegram.
pub struct Person<'a> {
    it: &'a Alerting,
    /// Their number there, and that of their chat.
    pub number: i64,
}

impl Alerting {
    /// Somebody whom nobody knows.
    pub fn stranger(&self) -> Person<'_> {
        static NUMBER: AtomicI64 = AtomicI64::new(1000);
        Person {
            it: self,
            number: NUMBER.fetch_add(1, Ordering::Relaxed),
        }
    }

    /// Somebody new with this role who is linked, and their account.
    pub async fn linked(&self, role: &str) -> Result<(Person<'_>, Uuid)> {
        let (person, account) = (self.stranger(), self.db.person(role).await?);
        let account = account.id().context("a person")?;
        sqlx::query(
            "insert into devart_private.telegram_links (telegram_user_id, user_id) values ($1, $2)",
        )
        .bind(person.number)
        .bind(account)
        .execute(&self.db.owner)
        .await?;
        Ok((person, account))
    }

    /// What the caller sends the bot to be linked.
    pub async fn link_code(&self, caller: Caller) -> Result<String> {
        let mut session = self.db.session_as(caller).await?;
        let code = sqlx::query_scalar("select code from devart.create_telegram_link_code()");
        Ok(code.fetch_one(&mut session).await?)
    }

    /// The messages in a chat.
    pub fn chat(&self, id: i64) -> Vec<Message> {
        let messages = self.telegram.messages().into_iter();
        messages.filter(|it| it.chat == id.to_string()).collect()
    }

    /// Waits until a chat has a message like this.
    pub async fn message(
        &self,
        chat: i64,
        what: &str,
        is_it: impl Fn(&Message) -> bool,
    ) -> Message {
        within(TIMEOUT, what, async || {
            self.chat(chat).into_iter().find(&is_it)
        })
        .await
    }

    /// Waits until people have seen so many notes after pressing buttons; gives the last one.
    pub async fn note(&self, count: usize) -> String {
        within(TIMEOUT, "the press is answered", async || {
            let notes = self.telegram.notes();
            (notes.len() >= count).then(|| notes[count - 1].clone())
        })
        .await
    }
}

impl Person<'_> {
    /// Writes to the bot.
    pub fn say(&self, text: &str) {
        self.it.telegram.say(self.number, text);
    }

    /// Writes to the bot; gives its answer.
    pub async fn ask(&self, text: &str) -> String {
        let before = self.it.chat(self.number).len();
        self.say(text);
        within(TIMEOUT, text, async || {
            let messages = self.it.chat(self.number);
            messages.get(before).map(|message| message.text.clone())
        })
        .await
    }

    /// Waits until the bot has written this, with all that it wrote.
    pub async fn reads(&self, words: &str) -> String {
        within(TIMEOUT, words, async || {
            let messages = self.it.chat(self.number).into_iter();
            let all: Vec<String> = messages.map(|it| it.text).collect();
            let all = all.join("\n");
            all.contains(words).then_some(all)
        })
        .await
    }
}
