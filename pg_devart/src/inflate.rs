//! Reads the streams that the gateway has compressed.

use std::io::Read;

use flate2::bufread::DeflateDecoder;
use pgrx::pg_sys::panic::ErrorReport;
use pgrx::prelude::*;

use crate::error::Error;

/// In bytes. The gateway stores a quarter of this at most.
const LONGEST: u64 = 64 << 20;

#[pg_schema]
mod devart_private {
    use super::*;

    /// The text in raw DEFLATE data.
    #[pg_extern(immutable, parallel_safe)]
    fn inflate_text(deflated: &[u8]) -> Result<String, ErrorReport> {
        let (mut decoder, mut text) = (DeflateDecoder::new(deflated).take(LONGEST), String::new());
        if decoder.read_to_string(&mut text).is_err() || decoder.limit() == 0 || text.contains('\0')
        {
            return Err(
                Error::invalid("deflated", "must be compressed text of under 64 MiB").into(),
            );
        }
        Ok(text)
    }
}
