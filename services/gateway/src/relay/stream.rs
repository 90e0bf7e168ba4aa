//! Passing a streamed response on, event by event, while assembling it.

use std::io;
use std::pin::pin;
use std::time::Duration;

use axum::body::Body;
use bytes::Bytes;
use tokio::sync::mpsc;
use tokio::time::Instant;
use tokio_util::sync::CancellationToken;

use super::pace::Pace;
use super::{LARGEST_RESPONSE, abandoned, error_message};
use crate::deflated::Deflated;
use crate::ending::{DISCONNECTED, Ending, INTERRUPTED, PROVIDER_ERROR, SUCCEEDED};
use crate::providers::{self, Provider};
use crate::settlement::Held;
use crate::sse::{self, Splitter};
use crate::traffic::{Counted, TRAFFIC};
use crate::wire::{self, Event, Reply};

/// How many chunks are buffered for a slow client before reading from the provider pauses.
const BUFFERED_CHUNKS: usize = 8;

/// In bytes. The buffer of unwritten events is reused up to this size.
const KEPT_BUFFER: usize = 2048;

/// How long a provider may take to end its body after the last event.
const DRAIN_TIMEOUT: Duration = Duration::from_secs(1);

/// How long the head of a response is held back for the first event.
const FIRST_EVENT_TIMEOUT: Duration = Duration::from_secs(15);

/// How long keep-alive comments are held back for the first event. They exist to keep clients from
/// timing out.
const KEEP_ALIVE_TIMEOUT: Duration = Duration::from_secs(1);

/// A longer stream is replayed from its assembled response.
const LARGEST_STORED: usize = 16 * 1024 * 1024;

/// A stream that has been read up to its first event, so that an error can still go to a fallback.
pub(super) struct Opened {
    pub upstream: reqwest::Response,
    pub begins_with_error: bool,
    /// Whether the stream ended without an event.
    pub is_empty: bool,
    read: Vec<u8>,
    first_data: String,
}

impl Opened {
    pub async fn peek(mut upstream: reqwest::Response, held: &mut Held) -> reqwest::Result<Self> {
        let (mut read, mut splitter) = (Vec::new(), Splitter::default());
        let mut deadline = Instant::now() + FIRST_EVENT_TIMEOUT;
        let first_data = loop {
            let Ok(chunk) = tokio::time::timeout_at(deadline, upstream.chunk()).await else {
                break None;
            };
            let Some(chunk) = chunk? else {
                break Some(sse::data(&splitter.rest()).into_owned());
            };
            held.note_byte();
            deadline = deadline.min(Instant::now() + KEEP_ALIVE_TIMEOUT);
            read.extend_from_slice(&chunk);
            splitter.push(&chunk);
            let mut data =
                std::iter::from_fn(|| splitter.next_event()).map(|it| sse::data(&it).into_owned());
            let data = data.find(|it| !it.is_empty());
            if data.is_some() || read.len() >= LARGEST_STORED {
                break data;
            }
        };
        let is_empty = first_data.as_ref().is_some_and(String::is_empty);
        let first_data = first_data.unwrap_or_default();
        Ok(Self {
            is_empty,
            begins_with_error: Reply::new(held.request.route).push(&first_data) == Event::Error,
            upstream,
            read,
            first_data,
        })
    }

    /// The ending of a stream that begins with an error, and its events for the client.
    pub fn failure(&self, provider: &Provider) -> (Ending, String) {
        let error = provider.redact(&self.first_data);
        let ending = Ending {
            outcome: PROVIDER_ERROR,
            status_code: Some(200),
            error: Some(error_message(&error)),
            response: Some(error),
            ..Ending::default()
        };
        (
            ending,
            provider.redact(&String::from_utf8_lossy(&self.read)),
        )
    }
}

/// Why a stream ended.
enum End {
    /// The last event arrived. It has not been passed on yet.
    Complete(Bytes),
    /// An error event arrived. It has not been passed on yet.
    Failed(Bytes),
    Cut(String),
    Abandoned,
}

/// A streamed response on its way from the provider to the client.
pub struct Stream {
    held: Held,
    upstream: reqwest::Response,
    client: mpsc::Sender<io::Result<Bytes>>,
    unwanted: Option<CancellationToken>,
    reply: Reply,
    /// The bytes that were read before the stream was passed on.
    peeked: Option<Bytes>,
    /// The events for the next write to the client.
    unsent: Vec<u8>,
    /// The events from the one that reports a budget's cap. A client would take them for the end.
    withheld: Vec<u8>,
    pace: Pace,
    /// The events so far, if the call can be replayed.
    events: Option<Vec<u8>>,
}

impl Stream {
    /// The body of the client's response, and the stream that fills it.
    pub(super) fn open(
        held: Held,
        opened: Opened,
        unwanted: Option<CancellationToken>,
    ) -> (Body, Self) {
        let (client, mut chunks) = mpsc::channel(BUFFERED_CHUNKS);
        let body = futures::stream::poll_fn(move |context| chunks.poll_recv(context));
        let stream = Self {
            reply: Reply::new(held.request.route),
            peeked: Some(opened.read.into()),
            unsent: Vec::new(),
            withheld: Vec::new(),
            pace: Pace::default(),
            events: unwanted.as_ref().map(|_| Vec::new()),
            held,
            upstream: opened.upstream,
            client,
            unwanted,
        };
        (Body::from_stream(body), stream)
    }

    /// Passes the stream on and settles the call. The last event is held back until then: a client
    /// that has the whole response finds the call in the ledger.
    pub async fn pump(mut self) {
        let (client, unwanted) = (self.client.clone(), self.unwanted.clone());
        let (gateway, call_id) = (self.held.gateway.clone(), self.held.admission.call_id);
        let end = tokio::select! {
            end = self.read() => end,
            () = abandoned(client.closed(), unwanted.as_ref(), &gateway, call_id) => End::Abandoned,
        };
        let (held, mut upstream) = (self.held, Some(self.upstream));
        if !matches!(end, End::Complete(_)) {
            // Closing the connection makes the provider stop generating.
            upstream = None;
        }
        let (tokens, response) = (self.reply.output.tokens(), self.reply.finish());
        let billed = |outcome| held.billed(outcome, &wire::parse(&response), tokens);
        let (mut ending, mut last) = match end {
            End::Complete(event) => {
                let mut ending = billed(SUCCEEDED);
                ending.deflated = self.events.and_then(|it| Deflated::of(&response, &it));
                (ending, Some(Ok(event)))
            }
            End::Abandoned => (billed(DISCONNECTED), None),
            End::Cut(cause) => {
                let mut ending = billed(INTERRUPTED);
                ending.error = Some(format!("the provider's stream was interrupted: {cause}"));
                (ending, Some(Err(io::Error::other(cause))))
            }
            End::Failed(event) => {
                let provider = held.gateway.providers.get(&held.admission.provider);
                let event = String::from_utf8_lossy(&event);
                let event = provider.map(|it| it.redact(&event)).unwrap_or_default();
                let mut ending = billed(INTERRUPTED);
                if tokens == 0 && wire::parse(&response)["usage"]["total_tokens"].is_null() {
                    ending = Ending::default();
                    ending.outcome = PROVIDER_ERROR;
                }
                let data = sse::data(event.as_bytes()).into_owned();
                let (mut partial, error) = (wire::parse(&response), wire::parse(&data));
                let inner = error.get("error").or(error.pointer("/response/error"));
                partial["error"] = inner.unwrap_or(&error).clone();
                ending.response = Some(partial.to_string());
                ending.error = Some(error_message(&data));
                (ending, Some(Ok(event.into())))
            }
        };
        ending.status_code = Some(200);
        if ending.deflated.is_none() {
            ending.response.get_or_insert(response);
        }
        let (route, is_complete) = (held.request.route, ending.outcome == SUCCEEDED);
        if let (_, Some(error)) = held.finish_reply(ending).await {
            last = Some(Ok(error.event(route).into()));
        } else if is_complete && !self.withheld.is_empty() {
            let _ = client.send(Ok(self.withheld.into())).await;
        }
        if let Some(last) = last {
            let _ = client.send(last).await;
        }
        drop((client, self.client));
        if let Some(mut upstream) = upstream {
            // A connection that was read to its end is used again.
            let _ = tokio::time::timeout(DRAIN_TIMEOUT, upstream.chunk()).await;
        }
    }

    async fn read(&mut self) -> End {
        let end = self.read_events().await;
        self.flush().await;
        end
    }

    async fn flush(&mut self) {
        if !self.unsent.is_empty() {
            let events = Bytes::copy_from_slice(&self.unsent);
            self.unsent.clear();
            self.unsent.shrink_to(KEPT_BUFFER);
            let is_busy = TRAFFIC.is_busy(std::time::Instant::now());
            self.pace.written(self.reply.output.has_begun(), is_busy);
            // A client that has disconnected is handled by `abandoned`.
            let _ = self.client.send(Ok(events)).await;
        }
    }

    async fn read_events(&mut self) -> End {
        let (mut splitter, mut bytes) = (Splitter::default(), 0);
        let mut counted = Counted::default();
        let mut timer = pin!(tokio::time::sleep(Duration::ZERO));
        loop {
            let chunk = match self.peeked.take().filter(|it| !it.is_empty()) {
                Some(peeked) => Ok(Some(peeked)),
                None => tokio::select! {
                    chunk = self.upstream.chunk() => chunk,
                    () = &mut timer, if !self.unsent.is_empty() => {
                        self.flush().await;
                        continue;
                    }
                },
            };
            let chunk = match chunk {
                Ok(Some(chunk)) => chunk,
                Ok(None) => return self.end_of_body(splitter.rest()),
                Err(error) => return End::Cut(providers::cause(error)),
            };
            self.held.note_byte();
            bytes += chunk.len();
            if bytes > LARGEST_RESPONSE {
                return End::Cut("it is too large".to_owned());
            }
            splitter.push(&chunk);
            let earlier = self.unsent.len();
            while let Some(event) = splitter.next_event() {
                self.keep(&event);
                match self.reply.push(&sse::data(&event)) {
                    Event::End => return End::Complete(event),
                    Event::Error => return End::Failed(event),
                    // Only the gateway asked for usage. Clients that did not ask expect a choice in
                    // each chunk.
                    Event::OnlyUsage if !self.held.request.wants_usage => (),
                    _ if self.must_withhold(&event) => self.withheld.extend_from_slice(&event),
                    Event::OnlyUsage | Event::Other => self.unsent.extend_from_slice(&event),
                }
            }
            if self.unsent.len() > earlier {
                let now = Instant::now();
                TRAFFIC.count(&mut counted, now.into_std());
                match self.pace.wait_until(now) {
                    None => self.flush().await,
                    Some(deadline) if deadline != timer.deadline() => {
                        timer.as_mut().reset(deadline)
                    }
                    Some(_) => (),
                }
            }
        }
    }

    fn must_withhold(&self, event: &[u8]) -> bool {
        self.held.admission.has_budget_cap
            && (!self.withheld.is_empty() || wire::reports_cap(&sse::data(event)))
    }

    fn keep(&mut self, event: &[u8]) {
        self.events
            .take_if(|it| it.len() + event.len() > LARGEST_STORED);
        if let Some(events) = &mut self.events {
            for piece in sse::around_padding(event) {
                events.extend_from_slice(piece);
            }
        }
    }

    fn end_of_body(&mut self, rest: Bytes) -> End {
        self.keep(&rest);
        match self.reply.push(&sse::data(&rest)) {
            Event::End => End::Complete(rest),
            Event::Error => End::Failed(rest),
            _ if self.reply.is_whole() => End::Complete(rest),
            _ => End::Cut("it ended before its last event".to_owned()),
        }
    }
}
