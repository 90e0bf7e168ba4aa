//! A stand-in for Telegram: speaks as much of the Bot API as the bridge does, keeps what it
//! received, and misbehaves when it is told to.
//!
//! People write to the bot by HTTP: `POST /say` with `{"from": 42, "text": "/help"}`, and
//! `POST /press` with `{"from": 42, "message": 3, "button": "Approve"}`. `GET /messages` shows what
//! they see.

mod people;

use std::collections::VecDeque;
use std::io;
use std::net::SocketAddr;
use std::sync::{Arc, Mutex};
use std::time::Instant;

use anyhow::{Context, Result};
use http_body_util::Full;
use hyper::body::{Bytes, Incoming};
use hyper::{Method, Request, Response};
use serde::{Deserialize, Serialize};
use serde_json::{Value, json};
use time::OffsetDateTime;

use self::people::{People, Question, Webhook};
use super::markdown_v2;
use super::server::{Answer, AnswersHttp, Server, lock, read_body, remember};

/// The stand-in of an installation.
pub const STAND_IN: super::StandIn = super::StandIn {
    part: "telegram-stand-in",
    port: 8092,
    instead_of: "TELEGRAM_BOT_TOKEN",
    asked_for_by: None,
    takes: "messages",
    settings,
    serve: |port| Box::pin(serve(port)),
};

/// The token that an installation's bridge has as long as it has no other. Nobody's, and no secret.
const TOKEN: &str = "0:stand-in";

/// The bot's username.
pub const NAME: &str = "team_bot";

/// The chat that it writes to.
const CHAT: &str = "0";

/// Telegram's limit, in characters without markup.
const LONGEST_TEXT: usize = 4096;
const LONGEST_REQUEST: usize = 1 << 20;

/// What becomes of a request instead of a proper answer.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum Trouble {
    /// 429 with so many seconds to wait.
    Limited { retry_after: u64 },
    /// 400, since the chat is now another one.
    Moved { to: i64 },
    /// An answer with this status and description.
    Answer { status: u16, description: String },
    /// The connection is closed without an answer.
    Dropped,
    /// The message is accepted, but the answer never comes.
    Unanswered,
}

/// A message as it came, new or in the place of another.
#[derive(Debug, Clone)]
pub struct Received {
    /// When it had arrived.
    pub at: Instant,
    /// The token in its URL.
    pub token: String,
    /// The chat it is for.
    pub chat: String,
    /// The text as it came.
    pub markdown: String,
    /// What people read; none when it was not accepted.
    pub accepted: Option<String>,
}

/// A message that was accepted, as `GET /messages?after=N` lists it.
#[derive(Debug, Clone, Serialize, Deserialize)]
pub struct Message {
    /// Its number, counted from 1.
    pub number: usize,
    /// Where it is.
    #[serde(default)]
    pub chat: String,
    /// Its topic in a forum.
    pub topic: Option<u32>,
    /// What people read now.
    pub text: String,
    /// The buttons below it.
    #[serde(default)]
    pub buttons: Vec<Button>,
    /// Whether it says something else than at first.
    #[serde(default)]
    pub is_edited: bool,
}

/// A button below a message.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct Button {
    /// What people read.
    pub text: String,
    /// What the bot is told.
    pub callback_data: String,
}

/// A running stand-in; it ends when this is dropped.
pub struct StandIn {
    server: Server,
    book: Arc<Book>,
}

struct Book {
    received: Mutex<Vec<Received>>,
    messages: Mutex<Vec<Message>>,
    troubles: Mutex<VecDeque<Trouble>>,
    /// What people saw for a moment after they pressed buttons.
    notes: Mutex<Vec<String>>,
    people: Arc<People>,
    tells: bool,
}

/// For `sendMessage` and, with a `message_id`, for `editMessageText`.
#[derive(Deserialize)]
struct SendMessage {
    chat_id: String,
    message_id: Option<usize>,
    message_thread_id: Option<u32>,
    text: String,
    parse_mode: String,
    #[serde(default)]
    reply_markup: Keyboard,
}

#[derive(Default, Deserialize)]
struct Keyboard {
    inline_keyboard: Vec<Vec<Button>>,
}

#[derive(Deserialize)]
struct Note {
    text: String,
}

/// Somebody writes to the bot.
#[derive(Deserialize)]
struct Saying {
    from: i64,
    text: String,
}

/// Somebody answers a message, in its chat.
#[derive(Deserialize)]
struct Reply {
    from: i64,
    /// The message's number.
    message: usize,
    text: String,
}

/// Somebody presses a button.
#[derive(Deserialize)]
struct Press {
    from: i64,
    /// The message's number.
    message: usize,
    /// A part of what the button says.
    button: String,
}

/// Where a stand-in on this port answers.
pub fn url(port: u16) -> String {
    format!("http://127.0.0.1:{port}")
}

fn settings(port: u16) -> Vec<(&'static str, String)> {
    vec![
        ("TELEGRAM_BOT_TOKEN", TOKEN.to_owned()),
        ("TELEGRAM_CHAT_ID", CHAT.to_owned()),
        ("TELEGRAM_API_URL", url(port)),
    ]
}

async fn serve(port: u16) -> Result<()> {
    let mut stand_in = StandIn::open(port, true).await?;
    say!("mock of Telegram at {}", stand_in.url());
    stand_in.server.ended().await
}

impl StandIn {
    /// Starts a stand-in on a free port.
    pub async fn start() -> Result<Self> {
        Self::open(0, false).await
    }

    async fn open(port: u16, tells: bool) -> Result<Self> {
        let book = Arc::new(Book {
            received: Mutex::default(),
            messages: Mutex::default(),
            troubles: Mutex::default(),
            notes: Mutex::default(),
            people: Arc::new(People::new()),
            tells,
        });
        let server = Server::http(port, Arc::clone(&book)).await?;
        Ok(Self { server, book })
    }

    /// Where it answers.
    pub fn url(&self) -> String {
        url(self.server.address.port())
    }

    /// Where it listens.
    pub fn address(&self) -> SocketAddr {
        self.server.address
    }

    /// What becomes of the next messages, one after the other. Those after them are accepted.
    pub fn plan(&self, troubles: impl IntoIterator<Item = Trouble>) {
        lock(&self.book.troubles).extend(troubles);
    }

    /// Every message that came, accepted or not, in order.
    pub fn received(&self) -> Vec<Received> {
        lock(&self.book.received).clone()
    }

    /// What people read, in order.
    pub fn accepted(&self) -> Vec<String> {
        let received = self.received().into_iter();
        received.filter_map(|it| it.accepted).collect()
    }

    /// The messages as people see them now.
    pub fn messages(&self) -> Vec<Message> {
        lock(&self.book.messages).clone()
    }

    /// What people saw for a moment after they pressed buttons, in order.
    pub fn notes(&self) -> Vec<String> {
        lock(&self.book.notes).clone()
    }

    /// Somebody writes to the bot in private.
    pub fn say(&self, person: i64, text: &str) {
        self.book.say(person, text);
    }

    /// Somebody answers a message of the bot's, in its chat.
    ///
    /// # Errors
    /// When there is no such message.
    pub fn reply(&self, person: i64, message: usize, text: &str) -> Result<()> {
        self.book.reply(person, message, text)
    }

    /// Somebody presses the button that says so below a message.
    ///
    /// # Errors
    /// When there is no such message, or it has no such button.
    pub fn press(&self, person: i64, message: usize, button: &str) -> Result<()> {
        self.book.press(person, message, button)
    }

    /// Gives the next update this id, as Telegram may after a quiet week.
    pub fn restart_update_ids(&self, first: i64) {
        self.book.people.restart_ids(first);
    }

    /// How many updates the bot has not confirmed.
    pub fn unconfirmed_updates(&self) -> usize {
        self.book.people.unconfirmed()
    }

    /// Tells the bot of anything.
    pub fn tell(&self, update: Value) {
        self.book.people.tell(update);
    }
}

impl AnswersHttp for Book {
    async fn answer(&self, request: Request<Incoming>) -> Answer {
        let path = request.uri().path().to_owned();
        if request.method() == Method::GET && path == "/messages" {
            return Ok(self.list(request.uri().query().unwrap_or_default()));
        }
        if request.method() != Method::POST {
            return Ok(refusal(404, "Not Found"));
        }
        let body = read_body(request.into_body(), LONGEST_REQUEST).await?;
        let bots = path
            .strip_prefix("/bot")
            .and_then(|rest| rest.split_once('/'));
        let answer = match bots {
            Some((token, method)) => self.answer_bot(token, method, &body).await,
            None => self.answer_person(&path, &body),
        };
        answer.unwrap_or_else(|error| Ok(refusal(400, &format!("Bad Request: {error}"))))
    }
}

impl Book {
    async fn answer_bot(&self, token: &str, method: &str, body: &[u8]) -> Read<Answer> {
        let done = || Ok(reply(200, &json!({"ok": true, "result": true})));
        Ok(match method {
            "sendMessage" | "editMessageText" => {
                self.show(token, serde_json::from_slice(body)?).await
            }
            "getMe" => {
                let me = json!({"id": 1, "is_bot": true, "first_name": "devart", "username": NAME});
                Ok(reply(200, &json!({"ok": true, "result": me})))
            }
            "answerCallbackQuery" => {
                let Note { text } = serde_json::from_slice(body)?;
                remember(&mut lock(&self.notes), text);
                done()
            }
            "getUpdates" => {
                let question: Question = serde_json::from_slice(body)?;
                Ok(match self.people.ask(&question).await {
                    Ok(updates) => reply(200, &json!({"ok": true, "result": updates})),
                    Err(conflict) => refusal(409, conflict),
                })
            }
            "setWebhook" => {
                let webhook: Webhook = serde_json::from_slice(body)?;
                self.people.set_webhook(Some(webhook));
                done()
            }
            "deleteWebhook" => {
                self.people.set_webhook(None);
                done()
            }
            _ => Ok(refusal(404, "Not Found")),
        })
    }

    fn answer_person(&self, path: &str, body: &[u8]) -> Read<Answer> {
        let done = match path {
            "/say" => {
                let Saying { from, text } = serde_json::from_slice(body)?;
                self.say(from, &text);
                Ok(())
            }
            "/reply" => {
                let it: Reply = serde_json::from_slice(body)?;
                self.reply(it.from, it.message, &it.text)
            }
            "/press" => {
                let press: Press = serde_json::from_slice(body)?;
                self.press(press.from, press.message, &press.button)
            }
            _ => return Ok(Ok(refusal(404, "Not Found"))),
        };
        Ok(Ok(match done {
            Ok(()) => reply(200, &json!({"ok": true})),
            Err(error) => refusal(404, &error.to_string()),
        }))
    }

    fn say(&self, person: i64, text: &str) {
        self.people.tell(json!({"message": {
            "message_id": 1, "date": OffsetDateTime::now_utc().unix_timestamp(), "text": text,
            "from": {"id": person, "is_bot": false, "first_name": "somebody"},
            "chat": {"id": person, "type": "private"},
        }}));
    }

    fn reply(&self, person: i64, message: usize, text: &str) -> Result<()> {
        let messages = lock(&self.messages);
        let message = messages.iter().find(|it| it.number == message);
        let message = message.context("there is no such message")?;
        self.people.tell(json!({"message": {
            "message_id": 1, "date": OffsetDateTime::now_utc().unix_timestamp(), "text": text,
            "from": {"id": person, "is_bot": false, "first_name": "somebody"},
            "chat": chat(&message.chat),
            "reply_to_message": {"message_id": message.number, "chat": chat(&message.chat)},
        }}));
        Ok(())
    }

    fn press(&self, person: i64, message: usize, button: &str) -> Result<()> {
        let messages = lock(&self.messages);
        let message = messages.iter().find(|it| it.number == message);
        let message = message.context("there is no such message")?;
        let mut buttons = message.buttons.iter();
        let button = buttons.find(|it| it.text.contains(button));
        let button = button.context("the message has no such button")?;
        self.people.tell(json!({"callback_query": {
            "id": message.number.to_string(), "data": button.callback_data,
            "from": {"id": person, "is_bot": false, "first_name": "somebody"},
            "message": {
                "message_id": message.number, "date": 0, "text": message.text,
                "chat": chat(&message.chat),
            },
        }}));
        Ok(())
    }

    async fn show(&self, token: &str, message: SendMessage) -> Answer {
        let trouble = lock(&self.troubles).pop_front();
        let read = read(&message);
        let text = match trouble {
            None | Some(Trouble::Unanswered) => read.clone().ok(),
            Some(_) => None,
        };
        let shown = text.map(|text| self.write_down(&message, text));
        let received = Received {
            at: Instant::now(),
            token: token.to_owned(),
            chat: message.chat_id,
            markdown: message.text,
            accepted: shown.iter().flatten().map(|it| it.text.clone()).next(),
        };
        remember(&mut lock(&self.received), received);
        match (trouble, read, shown) {
            (Some(trouble), ..) => trouble.answer().await,
            (None, Ok(_), Some(Some(shown))) => {
                let result = json!({"message_id": shown.number, "chat": chat(&shown.chat)});
                Ok(reply(200, &json!({"ok": true, "result": result})))
            }
            (None, Err(description), _) => Ok(refusal(400, &description)),
            (None, Ok(_), _) => Ok(refusal(400, "Bad Request: message to edit not found")),
        }
    }

    /// None when there is no such message to edit.
    fn write_down(&self, message: &SendMessage, text: String) -> Option<Message> {
        let buttons = message.reply_markup.inline_keyboard.concat();
        if self.tells {
            let labels = buttons.iter().map(|it| format!(" [{}]", it.text));
            say!("{text}{}\n", labels.collect::<String>());
        }
        let mut messages = lock(&self.messages);
        let chat = message.chat_id.clone();
        if let Some(id) = message.message_id {
            let mut known = messages.iter_mut();
            let known = known.find(|it| it.number == id && it.chat == chat)?;
            (known.text, known.buttons, known.is_edited) = (text, buttons, true);
            return Some(known.clone());
        }
        let shown = Message {
            number: messages.last().map_or(1, |last| last.number + 1),
            chat,
            topic: message.message_thread_id,
            text,
            buttons,
            is_edited: false,
        };
        remember(&mut messages, shown.clone());
        Some(shown)
    }

    fn list(&self, query: &str) -> Response<Full<Bytes>> {
        let after = query.strip_prefix("after=").and_then(|it| it.parse().ok());
        let messages = lock(&self.messages);
        let later = |message: &&Message| message.number > after.unwrap_or(0);
        let later: Vec<&Message> = messages.iter().filter(later).collect();
        reply(200, &json!(later))
    }
}

/// What was read of a body, or why it could not be.
type Read<T> = serde_json::Result<T>;

/// A chat as Telegram describes it: those with a person have positive ids.
fn chat(id: &str) -> Value {
    match id.parse::<i64>() {
        Ok(id) if id >= 0 => json!({"id": id, "type": "private"}),
        Ok(id) => json!({"id": id, "type": "supergroup"}),
        Err(_) => json!({"id": -1, "type": "channel"}),
    }
}

impl Trouble {
    async fn answer(self) -> Answer {
        match self {
            Self::Limited { retry_after } => {
                let description = format!("Too Many Requests: retry after {retry_after}");
                let parameters = json!({"retry_after": retry_after});
                Ok(reply(
                    429,
                    &json!({"ok": false, "error_code": 429, "description": description, "parameters": parameters}),
                ))
            }
            Self::Moved { to } => {
                let description = "Bad Request: group chat was upgraded to a supergroup chat";
                let parameters = json!({"migrate_to_chat_id": to});
                Ok(reply(
                    400,
                    &json!({"ok": false, "error_code": 400, "description": description, "parameters": parameters}),
                ))
            }
            Self::Answer {
                status,
                description,
            } => Ok(refusal(status, &description)),
            Self::Dropped => Err(io::Error::other("dropped")),
            Self::Unanswered => std::future::pending().await,
        }
    }
}

/// What people would read, or what Telegram says of it.
fn read(message: &SendMessage) -> Result<String, String> {
    if message.parse_mode != "MarkdownV2" {
        return Err("Bad Request: unsupported parse_mode".to_owned());
    }
    if message.chat_id.contains(':') {
        return Err("Bad Request: chat not found".to_owned());
    }
    // The topic General has the id 1, but takes only messages without a topic.
    if message.message_thread_id == Some(1) {
        return Err("Bad Request: message thread not found".to_owned());
    }
    let text = markdown_v2::parse(&message.text)?;
    match text.encode_utf16().count() {
        0 => Err("Bad Request: message text is empty".to_owned()),
        1..=LONGEST_TEXT => Ok(text),
        _ => Err("Bad Request: message is too long".to_owned()),
    }
}

fn refusal(status: u16, description: &str) -> Response<Full<Bytes>> {
    reply(
        status,
        &json!({"ok": false, "error_code": status, "description": description}),
    )
}

fn reply(status: u16, body: &Value) -> Response<Full<Bytes>> {
    let mut response = Response::new(Full::from(body.to_string()));
    *response.status_mut() = hyper::StatusCode::from_u16(status).unwrap_or_default();
    response
}
