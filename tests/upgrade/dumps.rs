//! `devart restore` with a plain `pg_dump` of an earlier release.

use std::process::Command;

use anyhow::{Context, Result, ensure};
use devart_stack::postgres::Postgres;
use devart_tests::in_two_sizes;

use super::{ROWS, assert_like_a_fresh_one, install, value};
use crate::support::cli::{Folder, devart};
use crate::support::{Database, run_sql};

const COUNTS: &str = "array[(select count(*) from devart.tasks),
    (select count(*) from devart.charges), (select count(*) from devart.agents)]";

in_two_sizes!(dump_of_each_release_is_restored, false, true);

/// The small form restores the first and the last release.
async fn dump_of_each_release_is_restored(is_full: bool) -> Result<()> {
    let mut versions = Vec::new();
    for file in std::fs::read_dir(concat!(env!("CARGO_MANIFEST_DIR"), "/upgrade"))? {
        let name = file?.file_name().to_string_lossy().into_owned();
        versions.extend(name.strip_suffix(".sql.gz").map(str::to_owned));
    }
    versions.sort_by_key(|it| Vec::from_iter(it.split('.').map(|it| it.parse::<u32>().ok())));
    if !is_full {
        versions.drain(1..versions.len() - 1);
    }
    for version in versions {
        restores(&version).await.context(version)?;
    }
    Ok(())
}

async fn restores(version: &str) -> Result<()> {
    let (old, new) = (Database::empty().await?, Database::empty().await?);
    old.breaks_schema();
    install(&mut old.session().await?, version).await?;
    if version == "0.1.0" {
        new.writes_money();
        run_sql(&mut old.session().await?, ROWS.to_owned()).await?;
    }
    let folder = Folder::new()?;
    let dump = folder.path(&format!("{version}.dump"));
    let mut pg_dump = Command::new(Postgres::require()?.bin("pg_dump"));
    ensure!(
        pg_dump
            .args(["-Fc", "-f", &dump, &old.url()])
            .status()?
            .success()
    );

    let restored = devart(&new.url(), &["restore", &dump])?.ok();

    let (_, kept) = restored
        .stdout
        .split_once("To delete it: ")
        .context("the kept database")?;
    run_sql(&mut old.session().await?, kept.to_owned()).await?;
    // The restore ended the pool's one connection. Using it makes the pool open another.
    assert!(value(&new, "1").await.is_err());
    assert_eq!(value(&new, COUNTS).await?, value(&old, COUNTS).await?);
    assert_like_a_fresh_one(&new).await
}
