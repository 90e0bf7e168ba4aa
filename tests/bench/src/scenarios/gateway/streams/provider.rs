//! A provider that streams at a model's pace. Each event says when it was sent.

use std::convert::Infallible;
use std::sync::LazyLock;
use std::time::{Duration, Instant};

use anyhow::Result;
use axum::Router;
use axum::body::{Body, Bytes};
use axum::http::Uri;
use axum::serve::ListenerExt;
use futures::{StreamExt, stream};
use tokio::task::JoinHandle;

use super::events::Events;

/// An event's text is the time of sending, after this character and before a space.
const MARK: char = '@';

/// The time between two events, in milliseconds.
const GAP: std::ops::RangeInclusive<u64> = 14..=24;

static EPOCH: LazyLock<Instant> = LazyLock::new(Instant::now);

/// A running provider; dropping it ends it.
pub struct PacedProvider {
    pub url: String,
    server: JoinHandle<std::io::Result<()>>,
}

impl PacedProvider {
    /// Each reply opens at once, is silent while the model `thinks`, and then has so many texts.
    pub async fn start(thinks: Duration, texts: u32) -> Result<Self> {
        let reply = async move |uri: Uri, _request: Bytes| {
            let mut events = Events::of(uri.path());
            let opening = stream::iter([events.opening()]);
            let texts = stream::unfold((events, 1), move |(mut events, number)| async move {
                if number > texts {
                    return None;
                }
                let gap = Duration::from_millis(rand::random_range(GAP));
                tokio::time::sleep(if number == 1 { thinks } else { gap }).await;
                let mut text = events.text(&format!("{MARK}{} ", EPOCH.elapsed().as_micros()));
                if number == texts {
                    text += &events.closing();
                }
                Some((text, (events, number + 1)))
            });
            let body = Body::from_stream(opening.chain(texts).map(Ok::<_, Infallible>));
            ([("content-type", "text/event-stream")], body)
        };
        devart_kit::descriptors::raise_limit();
        let listener = tokio::net::TcpListener::bind("127.0.0.1:0").await?;
        let url = format!("http://{}", listener.local_addr()?);
        let listener = listener.tap_io(|stream| drop(stream.set_nodelay(true)));
        let routes = Router::new().fallback(reply);
        let server = tokio::spawn(axum::serve(listener, routes).into_future());
        Ok(Self { url, server })
    }
}

impl Drop for PacedProvider {
    fn drop(&mut self) {
        self.server.abort();
    }
}

/// The microseconds that a reply's parts took from the provider to its reader.
pub struct Delays {
    pub texts: Vec<u64>,
    /// That of the end of the body, which waits for the settlement.
    pub end: u64,
}

/// Reads a reply to its end.
pub async fn delays(mut response: reqwest::Response) -> Result<Delays> {
    let (mut texts, mut sent, mut unread) = (Vec::new(), 0, String::new());
    while let Some(chunk) = response.chunk().await? {
        let now = EPOCH.elapsed().as_micros() as u64;
        unread.push_str(str::from_utf8(&chunk)?);
        let (lines, rest) = unread.rsplit_once('\n').unwrap_or(("", &unread));
        for text in lines.split(MARK).skip(1) {
            sent = text.split(' ').next().unwrap_or_default().parse()?;
            texts.push(now.saturating_sub(sent));
        }
        unread = rest.to_owned();
    }
    let end = (EPOCH.elapsed().as_micros() as u64).saturating_sub(sent);
    Ok(Delays { texts, end })
}
