//! Server-sent events: splitting a stream into them, unchanged, and writing them.

use bytes::{Bytes, BytesMut};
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
        let end = (self.searched..buffer.len()).find(|&at| {
            buffer[at] == b'\n'
                && (buffer[..at].ends_with(b"\n") || buffer[..at].ends_with(b"\n\r"))
        });
        self.searched = end.map_or(buffer.len(), |_| 0);
        Some(self.buffer.split_to(end? + 1).freeze())
    }

    /// What is left at the end of the stream: an event without its blank line, or nothing.
    pub fn rest(&mut self) -> Bytes {
        self.searched = 0;
        self.buffer.split().freeze()
    }
}

/// The data of an event.
pub fn data(event: &[u8]) -> String {
    let event = String::from_utf8_lossy(event);
    let lines = event.lines().filter_map(|it| it.strip_prefix("data:"));
    lines.map(str::trim_start).collect::<Vec<_>>().join("\n")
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
            let data: Vec<String> = events.iter().map(|it| data(it)).collect();
            assert_eq!(data, ["é", "", "a\nb", "last"], "chunks of {size}");
        }
    }
}
