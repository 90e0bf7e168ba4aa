//! The outbox handler. Sends alerts and approval requests to all alert chats, and replies to the
//! chat that sent a command.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};
use std::time::Duration;

use devart_kit::outbox::{Delivery, HandlerError, OutboxHandler};
use devart_messages::alert::Alert;
use devart_messages::links::Links;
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

/// The limit on tracked, partly delivered alerts. It exceeds the number that can be in flight.
const MOST_REMEMBERED: usize = 100_000;

/// Delivers the outbox's Telegram messages.
pub struct Alerts {
    way: Option<Way>,
}

struct Way {
    bot: Arc<Bot>,
    people: People,
    chats: Chats,
    /// The chats that receive alerts.
    told_of_all: Vec<String>,
    /// Whether the bridge receives updates, without which buttons would do nothing.
    has_buttons: bool,
    links: Option<Links>,
    told: Told,
}

/// A message for all alert chats.
enum ForAll {
    Message(Message),
    /// An approval request.
    Question(Uuid),
}

impl Alerts {
    /// A handler that sends alerts to `chats` and replies to users.
    pub fn to(
        bot: Arc<Bot>,
        chats: Vec<String>,
        people: People,
        has_buttons: bool,
        links: Option<Links>,
    ) -> Self {
        let way = Way {
            chats: Chats::new(Arc::clone(&bot)),
            bot,
            people,
            told_of_all: chats,
            has_buttons,
            links,
            told: Told::default(),
        };
        Self { way: Some(way) }
    }

    /// A handler that only logs.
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

    /// Sends a message to every alert chat that has not received it yet.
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

    /// Sends an approval request to a chat, unless it is not needed any more.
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
            .show(self.message(approval_id, &shown, None))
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
        let changes = changes.map(|(place, shown)| self.change(approval_id, *place, shown));
        together(join_all(changes).await)
    }

    async fn change(
        &self,
        approval_id: Uuid,
        place: Place,
        shown: &Shown,
    ) -> Result<(), HandlerError> {
        let chat = self.chats.get(&place.chat_id.to_string());
        match chat
            .show(self.message(approval_id, shown, Some(place)))
            .await
        {
            // An edit fails permanently if the message was deleted or is too old, or its group
            // migrated.
            Ok(_) | Err(HandlerError::Permanent(_)) => self.note(place, shown).await,
            Err(error) => Err(error),
        }
    }

    fn message(&self, approval_id: Uuid, shown: &Shown, replaces: Option<Place>) -> Message {
        let question = &shown.question;
        let mut text = question.text();
        if question.is_open && question.proposal_id.is_some() {
            text = text.plain("\nread the diff and decide: ");
            text = match &self.links {
                Some(links) => text.plain(links.approval(question.project.as_deref(), approval_id)),
                None => text.code(&format!("devart inbox {approval_id}")),
            };
        }
        Message {
            markdown: text.markdown(),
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

/// Ignores a permanent error for a private chat. A user may block the bot, and that needs no dead
/// letter for an operator.
fn to_a_person(outcome: Result<(), HandlerError>) -> Result<(), HandlerError> {
    match outcome {
        Err(HandlerError::Permanent(why)) => {
            tracing::info!("could not reply to a user: {why}");
            Ok(())
        }
        outcome => outcome,
    }
}

/// Combines the chats' outcomes. The alert is retried if any chat may still accept it.
fn together(outcomes: Vec<Result<(), HandlerError>>) -> Result<(), HandlerError> {
    let worst = outcomes
        .into_iter()
        .filter_map(Result::err)
        .max_by_key(|error| match error {
            HandlerError::Permanent(_) => (0, Duration::ZERO),
            HandlerError::Retry { after, .. } => (1, after.unwrap_or_default()),
            HandlerError::Deferred { after, .. } => (1, *after),
        });
    worst.map_or(Ok(()), Err)
}

/// Tracks which chats have received each partly delivered alert, so that a retry for one chat does
/// not repeat it in the others. After a crash the alert is sent to all of them again.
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
        // Evict the oldest entry, which another process may have completed.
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
    fn longest_requested_retry_delay_wins() {
        let outcomes = vec![Err(retry(Some(3))), Err(retry(Some(7))), Err(retry(None))];
        assert_eq!(together(outcomes), Err(retry(Some(7))));
    }
}
