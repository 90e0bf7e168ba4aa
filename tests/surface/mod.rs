//! Programs that were written against a release keep working: nothing public of it is removed.

use std::collections::BTreeSet;

use anyhow::{Context, Result, ensure};

use crate::support::python::python;
use crate::support::{Database, program};

/// What `collect.py` printed for each release.
const RELEASED: [&str; 8] = [
    include_str!("0.3.0.txt"),
    include_str!("0.4.0.txt"),
    include_str!("0.5.0.txt"),
    include_str!("0.6.0.txt"),
    include_str!("0.7.0.txt"),
    include_str!("0.8.0.txt"),
    include_str!("0.9.0.txt"),
    include_str!("0.10.0.txt"),
];

/// Pairs of an object and one of its members.
fn members(surface: &str) -> BTreeSet<(&str, &str)> {
    let objects = surface.lines().filter_map(|line| line.split_once(": "));
    objects
        .flat_map(|(name, members)| members.split(" | ").map(move |member| (name, member)))
        .collect()
}

#[tokio::test]
async fn everything_public_of_each_release_is_still_there() -> Result<()> {
    let db = Database::create().await?;
    let devart = program::path("devart")?;
    let collected = python("..")?
        .arg("tests/surface/collect.py")
        .arg(db.cluster().postgres().bin("psql"))
        .arg(db.url())
        .arg(devart.parent().context("a folder")?)
        .arg(".")
        .output()
        .await?;
    let errors = String::from_utf8_lossy(&collected.stderr);
    ensure!(collected.status.success(), "{errors}");
    let today = String::from_utf8(collected.stdout)?;
    let today = members(&today);
    for released in RELEASED.map(members) {
        assert!(released.len() > 1000, "the record was read");
        let removed: Vec<_> = released.difference(&today).collect();
        assert!(removed.is_empty(), "removed: {removed:#?}");
    }
    Ok(())
}
