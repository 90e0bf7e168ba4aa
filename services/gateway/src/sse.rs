//! Server-sent events: splitting a stream into them, unchanged, and writing them.

use std::borrow::Cow;
use std::sync::LazyLock;

use bytes::{Bytes, BytesMut};
use memchr::memmem::Finder;
use serde_json::Value;

/// Collects chunks until an event is complete.
#[derive(Default)]
pub struct Splitter {
    buffer: BytesMut,
    /// No event ends before this offset.
    searched: usize,
}

impl Splitter {
    pub fn push(&mut self, chunk: &[u8]) {
        self.buffer.extend_from_slice(chunk);
    }

    /// The next complete event, with the blank line that ends it.
    pub fn next_event(&mut self) -> Option<Bytes> {
        let buffer = &self.buffer;
        let end = memchr::memchr_iter(b'\n', &buffer[self.searched..])
            .map(|at| self.searched + at)
            .find(|&at| buffer[..at].ends_with(b"\n") || buffer[..at].ends_with(b"\n\r"));
        self.searched = end.map_or(buffer.len(), |_| 0);
        Some(self.buffer.split_to(end? + 1).freeze())
    }

    /// The remainder at the end of the stream: an event without its blank line, or nothing.
    pub fn rest(&mut self) -> Bytes {
        self.searched = 0;
        self.buffer.split().freeze()
    }
}

/// The data of an event. Gemini ends a failed stream with a bare JSON error, which counts as data.
pub fn data(event: &[u8]) -> Cow<'_, str> {
    let Ok(event) = str::from_utf8(event) else {
        return data(String::from_utf8_lossy(event).as_bytes())
            .into_owned()
            .into();
    };
    if event.starts_with('{') && event.contains("\"error\"") {
        return event.into();
    }
    let lines = event.lines().filter_map(|it| it.strip_prefix("data:"));
    let lines = lines.map(|it| Cow::from(it.trim_start()));
    lines
        .reduce(|all, line| all + "\n" + line)
        .unwrap_or_default()
}

/// The parts of an event before and after the random padding with which OpenAI hides the length of
/// a token.
pub fn around_padding(event: &[u8]) -> [&[u8]; 2] {
    static NAME: LazyLock<Finder> = LazyLock::new(|| Finder::new(r#","obfuscation":""#));
    let Some(start) = NAME.find(event).map(|at| at + NAME.needle().len()) else {
        return [event, b""];
    };
    let (head, rest) = event.split_at(start);
    let tail = &rest[rest
        .iter()
        .take_while(|it| it.is_ascii_alphanumeric())
        .count()..];
    // Only a member of the event itself is padding. A nested one is the user's data.
    let is_top_level = tail.iter().filter(|it| **it == b'}').count() == 1;
    [
        head,
        if tail.starts_with(b"\"") && is_top_level {
            tail
        } else {
            rest
        },
    ]
}

/// Appends an event that is named after its `type`, if it has one.
pub fn write(stream: &mut String, event: &Value) {
    if let Some(name) = event["type"].as_str() {
        stream.push_str(&format!("event: {name}\n"));
    }
    stream.push_str(&format!("data: {event}\n\n"));
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_the_padding_of_the_event_itself_is_left_out() {
        let event = br#"{"a":"b","obfuscation":"xY1","c":2}"#;
        assert_eq!(
            around_padding(event).concat(),
            br#"{"a":"b","obfuscation":"","c":2}"#
        );
        let nested = br#"{"metadata":{"a":"b","obfuscation":"on"}}"#;
        assert_eq!(around_padding(nested).concat(), nested);
    }

    #[test]
    fn events_are_the_same_however_the_stream_is_chunked() {
        let stream = "data: é\n\n: ping\r\n\r\nevent: x\r\ndata:a\r\ndata: b\r\n\r\ndata: last";
        for size in 1..=stream.len() {
            let (mut splitter, mut events) = (Splitter::default(), Vec::new());
            for chunk in stream.as_bytes().chunks(size) {
                splitter.push(chunk);
                events.extend(std::iter::from_fn(|| splitter.next_event()));
            }
            events.push(splitter.rest());
            assert_eq!(events.concat(), stream.as_bytes());
            let data: Vec<_> = events.iter().map(|it| data(it)).collect();
            assert_eq!(data, ["é", "", "a\nb", "last"], "chunks of {size}");
        }
    }
}
