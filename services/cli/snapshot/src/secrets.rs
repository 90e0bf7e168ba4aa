//! Keeps secrets out of an archive. Its files have asterisks in their place, and its manifest has
//! the values, encrypted with a key that only an attempt of the task gets.

use std::collections::BTreeMap;
use std::io::{self, Read};

use anyhow::{Context, Result, anyhow};
use memchr::memmem;
use ring::aead::{Aad, CHACHA20_POLY1305, LessSafeKey, NONCE_LEN, Nonce, UnboundKey};
use ring::rand::{SystemRandom, generate};
use serde::{Deserialize, Serialize};
use sha2::{Digest, Sha256};

const CHUNK_BYTES: u64 = 1 << 20;

/// The values to mask.
#[derive(Default)]
pub struct Secrets {
    pub values: Vec<String>,
    /// Without it the values are left out, so a masked archive can only be exported.
    pub key: Option<String>,
}

/// What one archive has masked.
#[derive(Default, Serialize, Deserialize)]
pub struct Masked {
    /// By blob, in ascending order: the offset of each secret, and its index in `values`.
    places: BTreeMap<String, Vec<(u64, usize)>>,
    /// The nonce and the encrypted `values`, in hexadecimal.
    sealed: Option<String>,
    /// The secrets that occur. Empty until a stored archive is unsealed.
    #[serde(skip)]
    pub values: Vec<String>,
}

impl Masked {
    pub fn is_empty(&self) -> bool {
        self.places.is_empty()
    }

    pub fn has(&self, sha256: &str) -> bool {
        self.places.contains_key(sha256)
    }

    /// Notes where a blob has these secrets.
    pub fn search(&mut self, sha256: &str, mut blob: impl Read, secrets: &[String]) -> Result<()> {
        let longest = secrets.iter().map(String::len).max().unwrap_or(0);
        let (mut chunk, mut offset, mut places) = (Vec::new(), 0, Vec::new());
        while (&mut blob).take(CHUNK_BYTES).read_to_end(&mut chunk)? > 0 {
            for secret in secrets {
                for at in memmem::find_iter(&chunk, secret) {
                    places.push((offset + at as u64, self.index_of(secret)));
                }
            }
            // The end is searched again, with the next chunk.
            let searched = chunk.len().saturating_sub(longest);
            chunk.drain(..searched);
            offset += searched as u64;
        }
        places.sort_unstable();
        places.dedup();
        if !places.is_empty() {
            self.places.insert(sha256.to_owned(), places);
        }
        Ok(())
    }

    fn index_of(&mut self, secret: &str) -> usize {
        let known = self.values.iter().position(|it| it == secret);
        known.unwrap_or_else(|| {
            self.values.push(secret.to_owned());
            self.values.len() - 1
        })
    }

    pub fn seal(&mut self, key: &str) -> Result<()> {
        let failed = |_| anyhow!("cannot encrypt the workspace's secrets");
        let nonce: [u8; NONCE_LEN] = generate(&SystemRandom::new()).map_err(failed)?.expose();
        let mut bytes = serde_json::to_vec(&self.values)?;
        cipher(key)?
            .seal_in_place_append_tag(
                Nonce::assume_unique_for_key(nonce),
                Aad::empty(),
                &mut bytes,
            )
            .map_err(failed)?;
        self.sealed = Some(hex::encode(nonce) + &hex::encode(bytes));
        Ok(())
    }

    pub fn unseal(&mut self, key: &str) -> Result<()> {
        let mut bytes = hex::decode(self.sealed.as_deref().unwrap_or_default())?;
        let (nonce, bytes) = bytes.split_first_chunk_mut().context("it lacks them")?;
        let json = cipher(key)?
            .open_in_place(Nonce::assume_unique_for_key(*nonce), Aad::empty(), bytes)
            .map_err(|_| anyhow!("they were encrypted with another key"))?;
        self.values = serde_json::from_slice(json)?;
        Ok(())
    }

    /// A blob with asterisks in place of its secrets.
    pub fn hiding<R>(&self, sha256: &str, blob: R) -> Overlay<'_, R> {
        self.overlay(sha256, blob, true)
    }

    /// A masked blob with those of its secrets that have been unsealed.
    pub fn showing<R>(&self, sha256: &str, blob: R) -> Overlay<'_, R> {
        self.overlay(sha256, blob, false)
    }

    fn overlay<R>(&self, sha256: &str, blob: R, hides: bool) -> Overlay<'_, R> {
        let places = self.places.get(sha256).into_iter().flatten();
        let patch = |(at, index): &(u64, usize)| Some((*at, self.values.get(*index)?.as_bytes()));
        Overlay {
            blob,
            patches: places.rev().filter_map(patch).collect(),
            hides,
            offset: 0,
        }
    }
}

fn cipher(key: &str) -> Result<LessSafeKey> {
    let key = UnboundKey::new(&CHACHA20_POLY1305, &Sha256::digest(key));
    Ok(LessSafeKey::new(key.ok().context("the key is invalid")?))
}

/// Overwrites parts of a blob while it is read. Its size stays the same.
pub struct Overlay<'a, R> {
    blob: R,
    /// The offsets and values of the secrets that are still ahead, with the next one last.
    patches: Vec<(u64, &'a [u8])>,
    hides: bool,
    offset: u64,
}

impl<R: Read> Read for Overlay<'_, R> {
    fn read(&mut self, buffer: &mut [u8]) -> io::Result<usize> {
        let count = self.blob.read(buffer)?;
        let read = self.offset..self.offset + count as u64;
        for (start, secret) in self.patches.iter().rev().take_while(|it| it.0 < read.end) {
            for (at, byte) in (*start..).zip(*secret).filter(|it| read.contains(&it.0)) {
                buffer[(at - read.start) as usize] = if self.hides { b'*' } else { *byte };
            }
        }
        self.offset = read.end;
        let is_passed = |it: &mut (u64, &[u8])| it.0.saturating_add(it.1.len() as u64) <= read.end;
        while self.patches.pop_if(is_passed).is_some() {}
        Ok(count)
    }
}
