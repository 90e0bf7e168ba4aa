//! The end of a stream in memory, and all of a longer one in a temporary file.

use std::fs::File;
use std::io::{self, BufWriter, Seek, Write};
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};

use super::{CUT_MARK, readable};

/// Keeps a command that prints forever from filling the disk.
const MAX_SPOOLED_BYTES: usize = 1 << 30;

#[derive(Clone)]
pub struct Tail {
    kept: Arc<Mutex<Kept>>,
    limit: usize,
    spools: bool,
}

#[derive(Default)]
struct Kept {
    bytes: Vec<u8>,
    total: usize,
    spool: Option<io::Result<BufWriter<File>>>,
}

impl Tail {
    pub fn new(limit: usize) -> Self {
        Self {
            kept: Arc::default(),
            limit,
            spools: false,
        }
    }

    /// One that also has the whole stream.
    pub fn spooling(limit: usize) -> Self {
        Self {
            spools: true,
            ..Self::new(limit)
        }
    }

    fn lock(&self) -> MutexGuard<'_, Kept> {
        self.kept.lock().unwrap_or_else(PoisonError::into_inner)
    }

    pub fn push(&self, part: &[u8]) {
        let kept = &mut *self.lock();
        kept.total = kept.total.saturating_add(part.len());
        if self.spools && kept.total > self.limit {
            let spool = kept.spool.take().unwrap_or_else(|| {
                let mut spool = BufWriter::new(tempfile::tempfile()?);
                spool.write_all(&kept.bytes).map(|()| spool)
            });
            kept.spool = Some(spool.and_then(|mut spool| match kept.total {
                ..=MAX_SPOOLED_BYTES => spool.write_all(part).map(|()| spool),
                _ => Err(io::Error::other("it is larger than 1 GiB")),
            }));
        }
        kept.bytes.extend(part);
        if kept.bytes.len() > 2 * self.limit {
            let excess = kept.bytes.len() - self.limit;
            kept.bytes.drain(..excess);
        }
    }

    /// The text without its final line break, marked if its beginning is missing.
    pub fn text(&self, secrets: &[String]) -> String {
        let kept = self.lock();
        let start = kept.bytes.len().saturating_sub(self.limit);
        let mark = if kept.total > self.limit {
            CUT_MARK
        } else {
            ""
        };
        format!("{mark}{}", readable(&kept.bytes[start..], secrets))
    }

    /// The unmasked stream, if the text lacks its beginning.
    pub fn take_whole(&self) -> Option<io::Result<File>> {
        let rewound = |spool: BufWriter<File>| {
            let mut file = spool.into_inner()?;
            file.rewind().map(|()| file)
        };
        Some(self.lock().spool.take()?.and_then(rewound))
    }
}
