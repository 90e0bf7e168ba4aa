//! Reads the streams that the gateway has compressed.

use std::io::Read;

use flate2::bufread::DeflateDecoder;
use pgrx::pg_sys::panic::ErrorReport;
use pgrx::prelude::*;

use crate::error::Error;

/// The maximum decompressed size in bytes. The gateway stores at most a quarter of this.
const LONGEST: u64 = 64 << 20;

#[pg_schema]
mod devart_private {
    use super::*;

    /// Decompresses raw DEFLATE data to text.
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
