//! A streamed reply as it is stored. `devart_private.inflate_text` reads it.

use std::io::Write;

use flate2::Compression;
use flate2::write::DeflateEncoder;

/// The assembled response and the provider's events, as raw DEFLATE data.
#[derive(Debug)]
pub struct Deflated {
    pub response: Vec<u8>,
    pub events: Vec<u8>,
}

impl Deflated {
    /// Compresses a reply. Returns `None` if Postgres could not read the events as text.
    pub fn of(response: &str, events: &[u8]) -> Option<Self> {
        str::from_utf8(events)
            .ok()
            .filter(|it| !it.contains('\0'))?;
        let mut encoder = DeflateEncoder::new(Vec::new(), Compression::new(2));
        encoder.write_all(response.as_bytes()).ok()?;
        let response = encoder.reset(Vec::new()).ok()?;
        encoder.write_all(events).ok()?;
        let events = encoder.finish().ok()?;
        Some(Self { response, events })
    }
}
