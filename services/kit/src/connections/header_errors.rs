//! A stream that adds an explanation to hyper's responses to invalid headers.
//!
//! When a request's headers are too large or malformed, hyper responds with a bare status and calls
//! no handler. This stream replaces that response with the service's own.

use std::io::{self, IoSlice};
use std::pin::Pin;
use std::task::{Context, Poll, ready};

use axum::body;
use axum::http::StatusCode;
use axum::response::Response;
use futures::FutureExt;
use tokio::io::{AsyncRead, AsyncWrite, ReadBuf};

/// The maximum size of hyper's bare response.
const MOST_BARE_BYTES: usize = 200;

/// Builds the response to a request whose headers were rejected with this status.
pub type Words = fn(StatusCode) -> Response;

pub struct HeaderErrors<S> {
    stream: S,
    words: Words,
    /// The unwritten part of a replacement response.
    rest: Vec<u8>,
}

impl<S> HeaderErrors<S> {
    pub fn new(stream: S, words: Words) -> Self {
        Self {
            stream,
            words,
            rest: Vec::new(),
        }
    }

    /// If these bytes are a bare error response, queues its replacement and returns true.
    fn takes_over(&mut self, bytes: &[u8]) -> bool {
        let status = bare_refusal(bytes);
        if let Some(status) = status {
            self.rest = text_of((self.words)(status));
        }
        status.is_some()
    }
}

impl<S: AsyncWrite + Unpin> HeaderErrors<S> {
    fn poll_write_rest(&mut self, context: &mut Context<'_>) -> Poll<io::Result<()>> {
        while !self.rest.is_empty() {
            let written = ready!(Pin::new(&mut self.stream).poll_write(context, &self.rest))?;
            if written == 0 {
                return Poll::Ready(Err(io::ErrorKind::WriteZero.into()));
            }
            self.rest.drain(..written);
        }
        Poll::Ready(Ok(()))
    }
}

/// Returns the status if the bytes are hyper's bare response to invalid headers.
fn bare_refusal(bytes: &[u8]) -> Option<StatusCode> {
    if bytes.len() > MOST_BARE_BYTES || !bytes.ends_with(b"\r\n\r\n") {
        return None;
    }
    let head = std::str::from_utf8(bytes).ok()?;
    let status: StatusCode = head.strip_prefix("HTTP/1.")?.get(2..5)?.parse().ok()?;
    let is_of_a_head = matches!(
        status,
        StatusCode::BAD_REQUEST
            | StatusCode::URI_TOO_LONG
            | StatusCode::REQUEST_HEADER_FIELDS_TOO_LARGE
    );
    (is_of_a_head && head.contains("content-length: 0\r\n")).then_some(status)
}

/// Serializes a response that closes the connection.
fn text_of(answer: Response) -> Vec<u8> {
    let (head, body) = answer.into_parts();
    // The body is already in memory, so this does not wait.
    let body = body::to_bytes(body, usize::MAX).now_or_never();
    let body = body.and_then(Result::ok).unwrap_or_default();
    let mut text = format!("HTTP/1.1 {}\r\n", head.status).into_bytes();
    for (name, value) in &head.headers {
        text.extend([name.as_str().as_bytes(), b": ", value.as_bytes(), b"\r\n"].concat());
    }
    let end = format!(
        "content-length: {}\r\nconnection: close\r\n\r\n",
        body.len()
    );
    text.extend(end.as_bytes());
    text.extend(body);
    text
}

impl<S: AsyncRead + Unpin> AsyncRead for HeaderErrors<S> {
    fn poll_read(
        mut self: Pin<&mut Self>,
        context: &mut Context<'_>,
        buffer: &mut ReadBuf<'_>,
    ) -> Poll<io::Result<()>> {
        Pin::new(&mut self.stream).poll_read(context, buffer)
    }
}

impl<S: AsyncWrite + Unpin> AsyncWrite for HeaderErrors<S> {
    fn poll_write(
        mut self: Pin<&mut Self>,
        context: &mut Context<'_>,
        bytes: &[u8],
    ) -> Poll<io::Result<usize>> {
        if self.takes_over(bytes) {
            return Poll::Ready(Ok(bytes.len()));
        }
        Pin::new(&mut self.stream).poll_write(context, bytes)
    }

    fn poll_write_vectored(
        mut self: Pin<&mut Self>,
        context: &mut Context<'_>,
        parts: &[IoSlice<'_>],
    ) -> Poll<io::Result<usize>> {
        if let [only] = parts
            && self.takes_over(only)
        {
            return Poll::Ready(Ok(only.len()));
        }
        Pin::new(&mut self.stream).poll_write_vectored(context, parts)
    }

    fn is_write_vectored(&self) -> bool {
        self.stream.is_write_vectored()
    }

    fn poll_flush(mut self: Pin<&mut Self>, context: &mut Context<'_>) -> Poll<io::Result<()>> {
        ready!(self.poll_write_rest(context))?;
        Pin::new(&mut self.stream).poll_flush(context)
    }

    fn poll_shutdown(mut self: Pin<&mut Self>, context: &mut Context<'_>) -> Poll<io::Result<()>> {
        ready!(self.poll_write_rest(context))?;
        Pin::new(&mut self.stream).poll_shutdown(context)
    }
}

#[cfg(test)]
mod tests {
    use axum::response::IntoResponse;
    use tokio::io::{AsyncReadExt, AsyncWriteExt, duplex};

    use super::*;

    const BARE: &str = "HTTP/1.1 431 Request Header Fields Too Large\r\nconnection: close\r\n\
                        content-length: 0\r\ndate: Sun, 06 Nov 1994 08:49:37 GMT\r\n\r\n";

    /// What arrives of what the library writes.
    async fn sent(text: &str) -> String {
        let (ours, mut theirs) = duplex(16);
        let words: Words = |status| (status, "much too large").into_response();
        let mut ours = HeaderErrors::new(ours, words);
        let reader = tokio::spawn(async move {
            let mut text = String::new();
            theirs.read_to_string(&mut text).await.map(|_| text)
        });
        ours.write_all(text.as_bytes()).await.expect("written");
        ours.shutdown().await.expect("closed");
        drop(ours);
        reader.await.expect("ends").expect("read")
    }

    #[tokio::test]
    async fn bare_431_response_gets_a_body() {
        let answer = sent(BARE).await;
        assert!(answer.starts_with("HTTP/1.1 431 "), "{answer}");
        assert!(answer.contains("content-length: 14\r\n"), "{answer}");
        assert!(answer.ends_with("\r\n\r\nmuch too large"), "{answer}");
    }

    #[tokio::test]
    async fn other_responses_are_unchanged() {
        for text in [
            BARE.replace("431", "204").as_str(),
            BARE.replace("length: 0", "length: 3").as_str(),
            "{\"status\": 431}",
            "",
        ] {
            assert_eq!(sent(text).await, text);
        }
    }
}
