//! The send queue of one chat. When the rate limit allows a message, the waiting ones are merged
//! into it. Messages with buttons and edits are sent alone.

use std::collections::VecDeque;
use std::sync::Arc;

use devart_kit::outbox::HandlerError;
use tokio::sync::{mpsc, oneshot};

use crate::bot::{Answer, Bot};
use crate::message::{Message, Place};
use crate::rate_limit::RateLimit;

/// The Bot API's limit in characters, counted without markup. The bridge counts UTF-16 units with
/// markup, which is never less.
pub const LONGEST_MESSAGE: usize = 4096;

/// A group becomes a supergroup only once, so repeated migrations are treated as an error.
const MOST_MOVES: u32 = 3;

const BETWEEN_ALERTS: &str = "\n\n";

/// A handle to one chat's queue.
pub struct Chat {
    waiting: mpsc::UnboundedSender<Waiting>,
}

/// The result of sending, with the message's location if Telegram returned one.
type Outcome = Result<Option<Place>, HandlerError>;

/// A queued message.
struct Waiting {
    message: Message,
    /// Whether it must be sent alone: it is more than plain text, or its merged message was
    /// rejected.
    is_alone: bool,
    /// Closed when the sender stops waiting because the row's lease is lost.
    outcome: oneshot::Sender<Outcome>,
}

impl Chat {
    /// Starts a chat's queue, which ends when this is dropped.
    pub fn open(bot: Arc<Bot>, id: String) -> Self {
        let (waiting, queue) = mpsc::unbounded_channel();
        tokio::spawn(run(bot, id, queue));
        Self { waiting }
    }

    /// Sends a message. Returns when Telegram has accepted it, or the merged message that contains
    /// it.
    ///
    /// # Errors
    /// When Telegram does not accept it.
    pub async fn show(&self, message: Message) -> Outcome {
        let (outcome, told) = oneshot::channel();
        let waiting = Waiting {
            is_alone: !message.is_mere_text(),
            message,
            outcome,
        };
        let gone = || HandlerError::retry("the chat's queue has ended");
        self.waiting.send(waiting).map_err(|_| gone())?;
        told.await.unwrap_or_else(|_| Err(gone()))
    }
}

async fn run(bot: Arc<Bot>, mut id: String, mut arriving: mpsc::UnboundedReceiver<Waiting>) {
    let mut queue = VecDeque::new();
    let mut rate = RateLimit::new();
    let mut moves = 0;
    while let Some(batch) = next_message(&mut arriving, &mut queue, &mut rate).await {
        let answer = bot.show(&id, &merge(&batch)).await;
        rate.answered(&answer);
        match answer {
            Answer::Moved { to, .. } if moves < MOST_MOVES => {
                moves += 1;
                tracing::warn!(
                    "chat {id} has migrated to chat {to}, which now receives the alerts: change \
                     TELEGRAM_CHAT_ID"
                );
                id = to.to_string();
                batch.into_iter().rev().for_each(|it| queue.push_front(it));
            }
            answer => {
                moves = 0;
                tell_outcome(&id, batch, answer, &mut queue);
            }
        }
    }
}

/// Waits for the rate limit and returns the next batch. `None` when the chat is closed.
async fn next_message(
    arriving: &mut mpsc::UnboundedReceiver<Waiting>,
    queue: &mut VecDeque<Waiting>,
    rate: &mut RateLimit,
) -> Option<Vec<Waiting>> {
    loop {
        if queue.is_empty() {
            queue.push_back(arriving.recv().await?);
        }
        rate.wait().await;
        while let Ok(next) = arriving.try_recv() {
            queue.push_back(next);
        }
        queue.retain(|waiting| !waiting.outcome.is_closed());
        let batch = take_message(queue);
        if !batch.is_empty() {
            return Some(batch);
        }
    }
}

/// Takes as many queued messages as fit into one. A single alert always fits (see `wording`).
fn take_message(queue: &mut VecDeque<Waiting>) -> Vec<Waiting> {
    let mut batch: Vec<Waiting> = queue.pop_front().into_iter().collect();
    let text = |waiting: &Waiting| units(&waiting.message.markdown);
    let mut length: usize = batch.iter().map(text).sum();
    while let Some(next) = queue.front() {
        length += units(BETWEEN_ALERTS) + text(next);
        let is_alone = next.is_alone || batch.iter().any(|it| it.is_alone);
        if is_alone || length > LONGEST_MESSAGE {
            break;
        }
        batch.extend(queue.pop_front());
    }
    batch
}

fn units(text: &str) -> usize {
    text.encode_utf16().count()
}

fn merge(batch: &[Waiting]) -> Message {
    if let [alone] = batch {
        return alone.message.clone();
    }
    let texts = batch.iter().map(|it| it.message.markdown.as_str());
    Message::text(texts.collect::<Vec<_>>().join(BETWEEN_ALERTS))
}

fn tell_outcome(chat: &str, batch: Vec<Waiting>, answer: Answer, queue: &mut VecDeque<Waiting>) {
    let outcome = match answer {
        Answer::Accepted(message) => {
            let count = batch.len();
            tracing::info!(
                chat,
                count,
                "told chat {chat} of {count} alerts in one message"
            );
            Ok(Place::of(&message))
        }
        Answer::Limited { error, after } => Err(HandlerError::Retry { error, after }),
        Answer::Failed { error } => Err(HandlerError::retry(error)),
        Answer::Refused {
            is_about_message: true,
            ..
        } if batch.len() > 1 => {
            return again_one_by_one(batch, queue);
        }
        Answer::Refused { reason, .. } | Answer::Moved { reason, .. } => {
            Err(HandlerError::Permanent(reason))
        }
    };
    for waiting in batch {
        // The receiver is gone if the lease was lost. The message is then redelivered.
        let _ = waiting.outcome.send(outcome.clone());
    }
}

/// Requeues a rejected batch as separate messages, so that one bad message does not fail the rest.
fn again_one_by_one(batch: Vec<Waiting>, queue: &mut VecDeque<Waiting>) {
    for mut waiting in batch.into_iter().rev() {
        waiting.is_alone = true;
        queue.push_front(waiting);
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    type Told = oneshot::Receiver<Outcome>;

    fn waiting(markdown: &str, is_alone: bool) -> (Waiting, Told) {
        let (outcome, told) = oneshot::channel();
        let waiting = Waiting {
            message: Message::text(markdown),
            is_alone,
            outcome,
        };
        (waiting, told)
    }

    fn queue(texts: &[(&str, bool)]) -> VecDeque<Waiting> {
        texts
            .iter()
            .map(|(text, is_alone)| waiting(text, *is_alone).0)
            .collect()
    }

    fn messages(mut queue: VecDeque<Waiting>) -> Vec<String> {
        let mut messages = Vec::new();
        while !queue.is_empty() {
            messages.push(merge(&take_message(&mut queue)).markdown);
        }
        messages
    }

    #[test]
    fn queued_texts_are_merged_in_order() {
        let queue = queue(&[("a", false), ("b", false), ("c", false)]);
        assert_eq!(messages(queue), ["a\n\nb\n\nc"]);
    }

    #[test]
    fn a_message_is_never_too_long() {
        let (long, longest) = ("🙂".repeat(1000), "ü".repeat(LONGEST_MESSAGE));
        let texts = [
            (long.as_str(), false),
            (&long, false),
            (&long, false),
            (&longest, false),
            ("", false),
        ];
        let lengths: Vec<usize> = messages(queue(&texts)).iter().map(|it| units(it)).collect();
        assert_eq!(lengths, [4002, 2000, 4096, 0]);
    }

    #[test]
    fn a_message_with_buttons_goes_alone() {
        let queue = queue(&[("a", false), ("b", false), ("asks", true), ("c", false)]);
        assert_eq!(messages(queue), ["a\n\nb", "asks", "c"]);
    }

    #[test]
    fn refused_batch_is_retried_one_by_one() {
        let mut queue = queue(&[("later", false)]);
        let (one, mut told) = waiting("one", false);
        let (two, _told) = waiting("two", false);
        let refused = |reason: &str| Answer::Refused {
            reason: reason.to_owned(),
            is_about_message: true,
        };
        tell_outcome("1", vec![one, two], refused("bad"), &mut queue);
        assert!(told.try_recv().is_err(), "not decided yet");
        let alone = take_message(&mut queue);
        assert_eq!(merge(&alone).markdown, "one");
        tell_outcome("1", alone, refused("bad"), &mut queue);
        let outcome = told.try_recv().expect("decided");
        assert_eq!(outcome, Err(HandlerError::Permanent("bad".to_owned())));
        assert_eq!(messages(queue), ["two", "later"]);
    }
}
