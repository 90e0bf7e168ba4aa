//! Sends encoded spans to the backend, in batches.

use std::time::Duration;

use devart_kit::http_client;
use devart_kit::outbox::HandlerError;
use devart_kit::reconnect::Pauses;
use reqwest::header::{CONTENT_TYPE, HeaderMap};
use reqwest::{Client, Url};
use tokio::sync::{mpsc, oneshot};
use tokio_util::sync::CancellationToken;

use crate::retry_after;

/// A batch of this many bytes takes no more spans.
const FULL_BATCH: usize = 512 * 1024;

const TIMEOUT: Duration = Duration::from_secs(10);

type Outcome = Result<(), HandlerError>;
type Export = (Vec<u8>, oneshot::Sender<Outcome>);

pub struct Backend(mpsc::Sender<Export>);

impl Backend {
    pub fn start(
        url: Url,
        headers: HeaderMap,
        shutdown: CancellationToken,
    ) -> anyhow::Result<Self> {
        let builder = http_client::toward(url.as_str())?;
        let client = builder.default_headers(headers).timeout(TIMEOUT).build()?;
        let (exports, queue) = mpsc::channel(1000);
        tokio::spawn(
            Sender {
                client,
                url,
                shutdown,
            }
            .run(queue),
        );
        Ok(Self(exports))
    }

    /// Returns once the backend has accepted or refused the request.
    pub async fn export(&self, request: Vec<u8>) -> Outcome {
        let (done, outcome) = oneshot::channel();
        self.0
            .send((request, done))
            .await
            .map_err(HandlerError::retry)?;
        outcome.await.map_err(HandlerError::retry)?
    }
}

struct Sender {
    client: Client,
    url: Url,
    shutdown: CancellationToken,
}

impl Sender {
    async fn run(self, mut queue: mpsc::Receiver<Export>) {
        while let Some((mut batch, done)) = queue.recv().await {
            let mut waiting = vec![done];
            while batch.len() < FULL_BATCH
                && let Ok((request, done)) = queue.try_recv()
            {
                batch.extend(request);
                waiting.push(done);
            }
            let outcome = self.send(&batch).await;
            for done in waiting {
                // The receiver is gone if its lease was lost.
                let _ = done.send(outcome.clone());
            }
        }
    }

    /// Sends a batch, and retries here while the backend is down. Retries through the outbox would
    /// make the database build the spans of the whole backlog repeatedly.
    async fn send(&self, batch: &[u8]) -> Outcome {
        let mut pauses = Pauses::new(Duration::from_millis(200), Duration::from_secs(30));
        loop {
            let request = self.client.post(self.url.clone()).body(batch.to_vec());
            let request = request.header(CONTENT_TYPE, "application/x-protobuf");
            let (error, after) = match request.send().await {
                Ok(response) => {
                    let error = format!("the trace backend responded with {}", response.status());
                    match response.status().as_u16() {
                        200..300 => return Ok(()),
                        400 | 413 | 422 => return Err(HandlerError::Permanent(error)),
                        // The batch itself may be the cause, so it must not block the others.
                        500 => return Err(HandlerError::retry(error)),
                        _ => (error, retry_after::of(response.headers())),
                    }
                }
                Err(error) => {
                    let cause = http_client::root_cause(&error.without_url());
                    (format!("cannot reach the trace backend: {cause}"), None)
                }
            };
            let pause = pauses.after(Duration::ZERO).max(after.unwrap_or_default());
            tracing::warn!("{error}; retrying in {pause:?}");
            let paused = self.shutdown.run_until_cancelled(tokio::time::sleep(pause));
            if paused.await.is_none() {
                return Err(HandlerError::retry(error));
            }
        }
    }
}
