//! A program that follows the last release's docs keeps working, or has an upgrade step.

use anyhow::{Context, Result, ensure};

use crate::support::python::python;
use crate::support::{Database, program};

#[tokio::test]
async fn each_documented_name_is_still_there_or_has_an_upgrade_step() -> Result<()> {
    assert!(include_str!("released.txt").lines().count() > 1000);
    let db = Database::create().await?;
    let devart = program::path("devart")?;
    let checked = python("..")?
        .args(["tests/surface/collect.py", "check"])
        .arg(db.cluster().postgres().bin("psql"))
        .arg(db.url())
        .arg(devart.parent().context("a folder")?)
        .arg(".")
        .output()
        .await?;
    let errors = String::from_utf8_lossy(&checked.stderr);
    ensure!(checked.status.success(), "{errors}");
    let removed = String::from_utf8(checked.stdout)?;
    assert!(removed.is_empty(), "removed without a step:\n{removed}");
    Ok(())
}
