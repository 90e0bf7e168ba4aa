//! The send queues of all chats, each created on first use.

use std::collections::HashMap;
use std::sync::{Arc, Mutex, PoisonError};

use crate::bot::Bot;
use crate::chat::Chat;

/// At this size, unused queues are closed. They only hold the time of their last message.
const MOST_OPEN: usize = 1000;

/// The chats of a bot, by their ids.
pub struct Chats {
    bot: Arc<Bot>,
    open: Mutex<HashMap<String, Arc<Chat>>>,
}

impl Chats {
    pub fn new(bot: Arc<Bot>) -> Self {
        Self {
            bot,
            open: Mutex::default(),
        }
    }

    /// Returns a chat's queue, which stays open while it is referenced.
    pub fn get(&self, id: &str) -> Arc<Chat> {
        // Poisoning is harmless, because the map is consistent between any two statements.
        let mut open = self.open.lock().unwrap_or_else(PoisonError::into_inner);
        if let Some(chat) = open.get(id) {
            return Arc::clone(chat);
        }
        if open.len() >= MOST_OPEN {
            open.retain(|_, chat| Arc::strong_count(chat) > 1);
        }
        let chat = Arc::new(Chat::open(Arc::clone(&self.bot), id.to_owned()));
        open.insert(id.to_owned(), Arc::clone(&chat));
        chat
    }
}

#[cfg(test)]
mod tests {
    use devart_kit::http_client::HttpOptions;

    use super::*;

    #[tokio::test]
    async fn idle_chats_are_evicted() {
        let bot = Bot::new("http://h", "1:a", HttpOptions::default()).expect("a bot");
        let chats = Chats::new(Arc::new(bot));
        let kept = chats.get("kept");
        for id in 1..=MOST_OPEN {
            chats.get(&id.to_string());
        }
        assert!(Arc::ptr_eq(&kept, &chats.get("kept")));
        let open = chats.open.lock().expect("nobody panicked").len();
        assert_eq!(open, 2);
    }
}
