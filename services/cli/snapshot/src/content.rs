//! Hashes content while it is streamed.

use std::io::{self, Read};

use sha2::{Digest, Sha256};

pub struct Hashing<R>(R, Sha256);

impl<R> Hashing<R> {
    pub fn new(reader: R) -> Self {
        Self(reader, Sha256::new())
    }

    /// The SHA-256 of what was read.
    pub fn finish(self) -> String {
        hex::encode(self.1.finalize())
    }
}

impl<R: Read> Read for Hashing<R> {
    fn read(&mut self, buffer: &mut [u8]) -> io::Result<usize> {
        let count = self.0.read(buffer)?;
        self.1.update(&buffer[..count]);
        Ok(count)
    }
}
