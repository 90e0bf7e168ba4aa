//! Estimates the pages of a PDF without parsing it, in bounded time and memory.

use std::io::Read;

use flate2::bufread::ZlibDecoder;
use pgrx::prelude::*;

/// The limits on the object streams that are read: their number, and their decompressed bytes.
const MAX_STREAMS: usize = 10_000;
const MAX_BYTES: usize = 32 << 20;

/// The assumed size of a page if none is found, as in an encrypted file.
const BYTES_PER_PAGE: usize = 50_000;

#[pg_schema]
mod devart_private {
    use super::*;

    /// Counts the page objects of a PDF, including those of its earlier revisions.
    #[pg_extern(immutable, parallel_safe)]
    fn pdf_pages(pdf: &[u8]) -> i32 {
        let pages = match page_objects(pdf) + page_objects(&object_streams(pdf)) {
            0 => pdf.len().div_ceil(BYTES_PER_PAGE),
            found => found,
        };
        i32::try_from(pages).unwrap_or(i32::MAX)
    }
}

fn page_objects(objects: &[u8]) -> usize {
    let mut previous: &[u8] = &[];
    let pages = objects.split(|byte| *byte == b'/').filter(|name| {
        std::mem::replace(&mut previous, name).trim_ascii() == b"Type"
            && name.starts_with(b"Page")
            && !name.get(4).is_some_and(u8::is_ascii_alphabetic)
    });
    pages.count()
}

/// Returns the decompressed object streams, in which a PDF 1.5 can keep its page objects.
fn object_streams(mut rest: &[u8]) -> Vec<u8> {
    let mut objects = Vec::new();
    for _ in 0..MAX_STREAMS {
        let Some(stream) = after(rest, b"/ObjStm").and_then(|it| after(it, b"stream")) else {
            break;
        };
        rest = stream.trim_ascii_start();
        let room = (MAX_BYTES - objects.len()) as u64;
        // A damaged or encrypted stream contributes whatever could be read.
        let _ = ZlibDecoder::new(&mut rest)
            .take(room)
            .read_to_end(&mut objects);
    }
    objects
}

fn after<'a>(bytes: &'a [u8], word: &[u8]) -> Option<&'a [u8]> {
    let start = bytes.windows(word.len()).position(|it| it == word)?;
    bytes.get(start + word.len()..)
}
