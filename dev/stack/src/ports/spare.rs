//! Ports for temporary servers, which keep theirs while they restart.

use std::net::{Ipv4Addr, UdpSocket};
use std::ops::Range;
use std::sync::{Mutex, PoisonError};

use anyhow::{Context, Result};

use super::is_free;

/// The kernel gives outgoing connections the ports from 32768 on.
const ALL: Range<u16> = 12_000..32_000;
const BLOCK: u16 = 200;

/// A free port that no other caller gets while this process runs, not even in another process.
pub fn any_free() -> Result<u16> {
    static BLOCKS: Mutex<Blocks> = Mutex::new(Blocks::NONE);
    BLOCKS.lock().unwrap_or_else(PoisonError::into_inner).take()
}

struct Blocks {
    /// A block belongs to whoever has bound its first number as a UDP port.
    claims: Vec<UdpSocket>,
    unused: Range<u16>,
}

impl Blocks {
    const NONE: Self = Self {
        claims: Vec::new(),
        unused: 0..0,
    };

    fn take(&mut self) -> Result<u16> {
        loop {
            if let Some(port) = self.unused.find(|port| is_free(*port)) {
                return Ok(port);
            }
            let (first, claim) = ALL
                .step_by(BLOCK.into())
                .find_map(|it| Some((it, UdpSocket::bind((Ipv4Addr::LOCALHOST, it)).ok()?)))
                .with_context(|| format!("no port in {ALL:?} is free"))?;
            self.claims.push(claim);
            self.unused = first..first + BLOCK;
        }
    }
}

#[cfg(test)]
mod tests {
    use std::collections::HashSet;

    use super::*;

    #[test]
    fn two_owners_never_get_the_same_port() -> Result<()> {
        let (mut owners, mut taken) = ([Blocks::NONE; 2], HashSet::new());
        for _ in 0..=BLOCK {
            for owner in &mut owners {
                assert!(taken.insert(owner.take()?));
            }
        }
        Ok(())
    }
}
