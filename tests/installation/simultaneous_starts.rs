//! Several clones that start at once, and choose their ports themselves.

use std::collections::BTreeSet;
use std::thread;

use anyhow::Result;
use devart_common::env_file;

use super::Clone;

#[test]
fn clones_that_start_at_once_get_servers_of_their_own() -> Result<()> {
    let clones = [Clone::make(0o755)?, Clone::make(0o755)?];
    thread::scope(|scope| {
        let starts = clones
            .each_ref()
            .map(|it| scope.spawn(|| it.must("devart up")));
        starts
            .into_iter()
            .try_for_each(|it| it.join().expect("no panic").map(drop))
    })?;
    let mut chosen = BTreeSet::new();
    for clone in &clones {
        clone.must("devart status")?;
        for (name, port) in env_file::read(&clone.path(".devart/ports"))? {
            assert!(chosen.insert(port), "both clones have the port of {name}");
        }
    }
    Ok(())
}
