//! From the outbox to the chats: alerts and questions to every one, answers to whoever asked.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};
use std::time::Duration;

use devart_kit::outbox::{Delivery, HandlerError, OutboxHandler};
use devart_messages::alert::Alert;
use devart_messages::text::Text;
use devart_messages::wording;
use futures::future::join_all;
use uuid::Uuid;

use crate::bot::Bot;
use crate::chats::Chats;
use crate::message::{Message, Place};
use crate::notification::Notification;
use crate::people::{People, Shown};
use crate::question::InTelegram;

/// Alerts of which some chat has to be told again. More than can be under way at a time.
const MOST_REMEMBERED: usize = 100_000;

/// Delivers what the database has for Telegram.
pub struct Alerts {
    way: Option<Way>,
}

struct Way {
    bot: Arc<Bot>,
    people: People,
    chats: Chats,
    /// Those that get alerts.
    told_of_all: Vec<String>,
    /// Whether somebody hears when a button is pressed.
    has_buttons: bool,
    told: Told,
}

/// What every chat is told.
enum ForAll {
    Message(Message),
    /// About an approval.
    Question(Uuid),
}

impl Alerts {
    /// Tells each of the chats, and whoever wants something of the bot.
    pub fn to(bot: Arc<Bot>, chats: Vec<String>, people: People, has_buttons: bool) -> Self {
        let way = Way {
            chats: Chats::new(Arc::clone(&bot)),
            bot,
            people,
            told_of_all: chats,
            has_buttons,
            told: Told::default(),
        };
        Self { way: Some(way) }
    }

    /// Tells nobody, but the log.
    pub fn only_logged() -> Self {
        Self { way: None }
    }
}

impl OutboxHandler for Alerts {
    const TOPIC: &'static str = "telegram.alert";
    type Message = Notification;

    async fn handle(&self, delivery: Delivery<Notification>) -> Result<(), HandlerError> {
        let id = delivery.id;
        match &self.way {
            Some(way) => way.deliver(id, delivery.message).await,
            None => {
                log(id, &delivery.message);
                Ok(())
            }
        }
    }

    async fn trouble(&self) -> Option<String> {
        let is_heard = self.way.as_ref().is_none_or(|way| way.bot.is_heard());
        (!is_heard).then(|| "Telegram did not accept the last message".to_owned())
    }
}

fn alert_text(alert: &Alert) -> Text {
    let text = wording::of(alert);
    match alert {
        Alert::Reminder(_) => text.plain("\nsend me /inbox in private to see and decide"),
        _ => text,
    }
}

fn log(id: i64, news: &Notification) {
    match news {
        Notification::Alert(alert) | Notification::MemberAlert { alert, .. } => {
            let line = wording::of(alert).to_string().replace('\n', "; ");
            tracing::info!(id, "alert {id}, not sent to any chat: {line}");
        }
        Notification::Question { approval_id, .. } => {
            tracing::info!(
                id,
                "approval {approval_id} is pending, not sent to any chat"
            );
        }
        Notification::QuestionChanged { .. } | Notification::Answer { .. } => {}
    }
}

impl Way {
    async fn deliver(&self, id: i64, news: Notification) -> Result<(), HandlerError> {
        match news {
            Notification::Alert(alert) => {
                let message = Message::text(alert_text(&alert).markdown());
                self.tell_all(id, &ForAll::Message(message)).await
            }
            Notification::MemberAlert {
                chat,
                project,
                alert,
            } => {
                let text = alert_text(&alert).plain("\nproject ").bold(&project);
                let message = Message::text(text.markdown());
                to_a_person(self.chats.get(&chat).show(message).await.map(drop))
            }
            Notification::Question {
                approval_id,
                chat: None,
            } => self.tell_all(id, &ForAll::Question(approval_id)).await,
            Notification::Question {
                approval_id,
                chat: Some(chat),
            } => to_a_person(self.ask(id, approval_id, &chat, true).await),
            Notification::QuestionChanged { approval_id } => self.show_changes(approval_id).await,
            Notification::Answer { chat, answer } => {
                let told = self.chats.get(&chat).show(answer.message()).await;
                to_a_person(told.map(drop))
            }
        }
    }

    /// Tells every chat that does not know it yet.
    async fn tell_all(&self, id: i64, what: &ForAll) -> Result<(), HandlerError> {
        let chats = self.told_of_all.iter().enumerate();
        let missing = chats.filter(|(number, _)| !self.told.contains(id, *number));
        let outcomes = join_all(missing.map(|(number, chat)| async move {
            match what {
                ForAll::Message(message) => {
                    self.chats.get(chat).show(message.clone()).await?;
                }
                ForAll::Question(approval_id) => {
                    self.ask(id, *approval_id, chat, false).await?;
                }
            }
            self.told.insert(id, number);
            Ok(())
        }));
        let outcome = together(outcomes.await);
        if !matches!(outcome, Err(HandlerError::Retry { .. })) {
            self.told.forget(id);
        }
        outcome
    }

    /// Asks in a chat, unless nothing is asked any more.
    async fn ask(
        &self,
        id: i64,
        approval_id: Uuid,
        chat: &str,
        is_wanted: bool,
    ) -> Result<(), HandlerError> {
        let asked = self.people.ask(approval_id, id, chat, is_wanted).await;
        let Some(shown) = asked.map_err(HandlerError::retry)? else {
            return Ok(());
        };
        let place = self
            .chats
            .get(chat)
            .show(self.message(&shown, None))
            .await?;
        match place {
            Some(place) => self.note(place, &shown).await,
            None => Ok(()),
        }
    }

    /// Brings the messages about an approval up to date.
    async fn show_changes(&self, approval_id: Uuid) -> Result<(), HandlerError> {
        let outdated = self.people.outdated(approval_id).await;
        let outdated = outdated.map_err(HandlerError::retry)?;
        let changes = outdated.iter();
        let changes = changes.map(|(place, shown)| self.change(*place, shown));
        together(join_all(changes).await)
    }

    async fn change(&self, place: Place, shown: &Shown) -> Result<(), HandlerError> {
        let chat = self.chats.get(&place.chat_id.to_string());
        match chat.show(self.message(shown, Some(place))).await {
            // Somebody deleted it, or it is too old, or in a group that became another.
            Ok(_) | Err(HandlerError::Permanent(_)) => self.note(place, shown).await,
            Err(error) => Err(error),
        }
    }

    fn message(&self, shown: &Shown, replaces: Option<Place>) -> Message {
        let question = &shown.question;
        Message {
            markdown: question.text().markdown(),
            buttons: if self.has_buttons {
                question.buttons()
            } else {
                Vec::new()
            },
            replaces: replaces.map(|place| place.message_id),
            takes_answers: self.has_buttons && question.takes_answers(),
        }
    }

    async fn note(&self, place: Place, shown: &Shown) -> Result<(), HandlerError> {
        let noted = self.people.shown(place, shown).await;
        noted.map_err(HandlerError::retry)
    }
}

/// Who has blocked the bot gets no answer, and it is no message that an operator must look after.
fn to_a_person(outcome: Result<(), HandlerError>) -> Result<(), HandlerError> {
    match outcome {
        Err(HandlerError::Permanent(why)) => {
            tracing::info!("could not reply to a user: {why}");
            Ok(())
        }
        outcome => outcome,
    }
}

/// One outcome of all: as long as one chat may still be told, the alert is tried again.
fn together(outcomes: Vec<Result<(), HandlerError>>) -> Result<(), HandlerError> {
    let worst = outcomes
        .into_iter()
        .filter_map(Result::err)
        .max_by_key(|error| match error {
            HandlerError::Permanent(_) => (0, Duration::ZERO),
            HandlerError::Retry { after, .. } => (1, after.unwrap_or_default()),
        });
    worst.map_or(Ok(()), Err)
}

/// Which chats know of which alert, while another chat does not yet: trouble with one chat must not
/// repeat the alert in the others. What a crash forgets is told again.
#[derive(Default)]
struct Told(Mutex<BTreeMap<i64, BTreeSet<usize>>>);

impl Told {
    fn contains(&self, id: i64, chat: usize) -> bool {
        self.alerts()
            .get(&id)
            .is_some_and(|chats| chats.contains(&chat))
    }

    fn insert(&self, id: i64, chat: usize) {
        let mut alerts = self.alerts();
        alerts.entry(id).or_default().insert(chat);
        // The oldest: another process may have told the rest.
        if alerts.len() > MOST_REMEMBERED {
            alerts.pop_first();
        }
    }

    fn forget(&self, id: i64) {
        self.alerts().remove(&id);
    }

    fn alerts(&self) -> MutexGuard<'_, BTreeMap<i64, BTreeSet<usize>>> {
        self.0.lock().unwrap_or_else(PoisonError::into_inner)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn retry(after: Option<u64>) -> HandlerError {
        HandlerError::Retry {
            error: "later".to_owned(),
            after: after.map(Duration::from_secs),
        }
    }

    #[test]
    fn an_alert_is_delivered_when_every_chat_has_it() {
        assert_eq!(together(vec![Ok(()), Ok(())]), Ok(()));
        let gone = HandlerError::Permanent("gone".to_owned());
        assert_eq!(together(vec![Ok(()), Err(gone.clone())]), Err(gone.clone()));
        assert_eq!(
            together(vec![Err(gone), Err(retry(None))]),
            Err(retry(None))
        );
    }

    #[test]
    fn the_longest_silence_that_was_asked_for_counts() {
        let outcomes = vec![Err(retry(Some(3))), Err(retry(Some(7))), Err(retry(None))];
        assert_eq!(together(outcomes), Err(retry(Some(7))));
    }
}
