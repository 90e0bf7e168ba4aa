//! A request body that tracks whether it was fully read.
//!
//! If it was not, the connection closes after the response, and the response must say so. Otherwise
//! a keep-alive client would send its next request on the closing connection and lose it (RFC 9112,
//! 9.6).

use std::pin::Pin;
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};
use std::task::{Context, Poll, ready};

use axum::http::{HeaderValue, Response, header};
use hyper::body::{Body, Frame, SizeHint};

/// Wraps a request body.
pub struct TrackedBody<B> {
    body: B,
    end: End,
}

/// Records whether the body was fully read.
#[derive(Clone)]
pub struct End(Arc<AtomicBool>);

impl<B: Body + Unpin> TrackedBody<B> {
    pub fn new(body: B) -> (Self, End) {
        let end = End(Arc::new(AtomicBool::new(body.is_end_stream())));
        let watched = Self {
            body,
            end: end.clone(),
        };
        (watched, end)
    }
}

impl End {
    /// Adds `Connection: close` to the response if part of the body is unread.
    pub fn announce<B>(&self, answer: &mut Response<B>) {
        if !self.0.load(Ordering::Acquire) {
            let close = HeaderValue::from_static("close");
            answer.headers_mut().insert(header::CONNECTION, close);
        }
    }
}

impl<B: Body + Unpin> Body for TrackedBody<B> {
    type Data = B::Data;
    type Error = B::Error;

    fn poll_frame(
        mut self: Pin<&mut Self>,
        context: &mut Context<'_>,
    ) -> Poll<Option<Result<Frame<B::Data>, B::Error>>> {
        let frame = ready!(Pin::new(&mut self.body).poll_frame(context));
        if frame.is_none() || self.body.is_end_stream() {
            self.end.0.store(true, Ordering::Release);
        }
        Poll::Ready(frame)
    }

    fn is_end_stream(&self) -> bool {
        self.body.is_end_stream()
    }

    fn size_hint(&self) -> SizeHint {
        self.body.size_hint()
    }
}

#[cfg(test)]
mod tests {
    use axum::body::{Body, to_bytes};

    use super::*;

    fn says_close(end: &End) -> bool {
        let mut answer = Response::new(());
        end.announce(&mut answer);
        answer.headers().get(header::CONNECTION).is_some()
    }

    #[tokio::test]
    async fn unread_body_closes_the_connection() {
        let (body, end) = TrackedBody::new(Body::from("something"));
        assert!(says_close(&end));
        let body = Body::new(body);
        to_bytes(body, 100).await.expect("it is small");
        assert!(!says_close(&end));
    }

    #[test]
    fn empty_body_keeps_the_connection_open() {
        let (_body, end) = TrackedBody::new(Body::empty());
        assert!(!says_close(&end));
    }
}
