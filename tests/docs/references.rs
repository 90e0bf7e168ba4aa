//! Everything public in SQL has a description, and docs/reference matches the source.

use std::env;

use anyhow::{Context, Result, ensure};

use crate::support::python::python;
use crate::support::{Database, program};

#[tokio::test]
async fn every_public_function_table_and_view_has_a_comment() -> Result<()> {
    let db = Database::create().await?;
    let missing: Vec<String> = sqlx::query_scalar(
        "select oid::regprocedure::text from pg_proc
         where pronamespace = 'devart'::regnamespace and obj_description(oid, 'pg_proc') is null
         union all
         select oid::regclass::text from pg_class
         where relnamespace = 'devart'::regnamespace and relkind in ('r', 'p', 'v')
           and not relispartition and obj_description(oid, 'pg_class') is null",
    )
    .fetch_all(&db.owner)
    .await?;
    assert!(
        missing.is_empty(),
        "describe these in sql/idempotent/comments: {missing:?}"
    );
    Ok(())
}

#[tokio::test]
async fn the_reference_is_what_make_docs_writes() -> Result<()> {
    let db = Database::create().await?;
    let devart = program::path("devart")?;
    let folder = devart.parent().context("a folder")?.display().to_string();
    let generator = concat!(env!("CARGO_MANIFEST_DIR"), "/docs/reference/generate.py");
    let output = python("sdk")?
        .args([generator, "--check"])
        .env("PATH", format!("{folder}:{}", env::var("PATH")?))
        .env("DATABASE_URL", db.url())
        .output()
        .await?;
    let errors = String::from_utf8_lossy(&output.stderr);
    ensure!(output.status.success(), "{errors}");
    Ok(())
}
