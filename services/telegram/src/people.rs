//! The bridge's database calls, one method per SQL function. The database identifies users, checks
//! their permissions and deduplicates their commands.

use devart_kit::db::{OneTrip, Pool};
use serde::de::DeserializeOwned;
use serde_json::Value;
use uuid::Uuid;

use crate::answer::Answer;
use crate::intent::Intent;
use crate::message::Place;
use crate::question::Question;

/// Calls the Telegram functions of the database.
#[derive(Debug, Clone)]
pub struct People {
    pool: Pool,
}

/// An approval's summary, parsed and as the original JSON that is passed back to the database.
#[derive(Debug, Clone)]
pub struct Shown {
    pub question: Question,
    words: Value,
}

type Result<T> = std::result::Result<T, sqlx::Error>;

impl People {
    pub fn new(pool: Pool) -> Self {
        Self { pool }
    }

    /// Runs a user's command once. Returns `None` for a duplicate, or if there is no reply.
    pub async fn take(&self, bot: i64, wish: &Intent) -> Result<Option<Answer>> {
        let mut arguments = wish.arguments.clone();
        if let Some(topic) = wish.topic {
            arguments["topic"] = topic.into();
        }
        if let Some(sent_at) = wish.sent_at {
            arguments["sent_at"] = sent_at.into();
        }
        let answer: Option<String> = sqlx::query_scalar(
            "select devart_private.take_telegram_update($1, $2, $3, $4, $5, $6)::text",
        )
        .bind(bot)
        .bind(wish.update_id)
        .bind(wish.sender)
        .bind(wish.chat)
        .bind(wish.command)
        .bind(arguments)
        .fetch_one(OneTrip::Alone(&self.pool))
        .await?;
        answer.map(|answer| parse(&answer)).transpose()
    }

    /// Acquires or renews the bot's polling lease for `seconds`, and returns whether this process
    /// holds it. 0 releases the lease.
    pub async fn take_turn(&self, bot: i64, holder: Uuid, seconds: u64) -> Result<bool> {
        sqlx::query_scalar("select devart_private.take_telegram_turn($1, $2, $3)")
            .bind(bot)
            .bind(holder)
            .bind(i32::try_from(seconds).unwrap_or(i32::MAX))
            .fetch_one(OneTrip::Alone(&self.pool))
            .await
    }

    /// Returns the approval request to send to a chat, or `None` if none is needed. `is_wanted` is
    /// true if a user in that chat asked for it.
    pub async fn ask(
        &self,
        approval_id: Uuid,
        outbox_id: i64,
        chat: &str,
        is_wanted: bool,
    ) -> Result<Option<Shown>> {
        let words: Option<String> =
            sqlx::query_scalar("select devart_private.ask_by_telegram($1, $2, $3, $4)::text")
                .bind(approval_id)
                .bind(outbox_id)
                .bind(chat)
                .bind(is_wanted)
                .fetch_one(OneTrip::Alone(&self.pool))
                .await?;
        words.map(|words| Shown::read(&words)).transpose()
    }

    /// Returns an approval's outdated messages, with their new content.
    pub async fn outdated(&self, approval_id: Uuid) -> Result<Vec<(Place, Shown)>> {
        let rows: Vec<(i64, i64, String)> = sqlx::query_as(
            "select chat_id, message_id, words::text
             from devart_private.outdated_telegram_questions($1)",
        )
        .bind(approval_id)
        .fetch_all(OneTrip::Alone(&self.pool))
        .await?;
        let outdated = rows.into_iter().map(|(chat_id, message_id, words)| {
            let place = Place {
                chat_id,
                message_id,
            };
            Ok((place, Shown::read(&words)?))
        });
        outdated.collect()
    }

    /// Records the content that a message shows.
    pub async fn shown(&self, place: Place, shown: &Shown) -> Result<()> {
        sqlx::query("select devart_private.telegram_question_shown($1, $2, $3)")
            .bind(place.chat_id)
            .bind(place.message_id)
            .bind(&shown.words)
            .execute(OneTrip::Alone(&self.pool))
            .await
            .map(drop)
    }
}

impl Shown {
    fn read(words: &str) -> Result<Self> {
        Ok(Self {
            question: parse(words)?,
            words: parse(words)?,
        })
    }
}

fn parse<T: DeserializeOwned>(text: &str) -> Result<T> {
    serde_json::from_str(text).map_err(|error| sqlx::Error::Decode(Box::new(error)))
}
