//! Follows a guide: writes its files, and runs its commands in order.

use std::fmt::Write;
use std::fs;
use std::os::unix::fs::symlink;
use std::path::Path;

use anyhow::{Context, Result};
use tokio::process::Command;

use super::api::{Api, WEBHOOK_SECRET};
use super::{Database, program, run_sql};

/// Language and text of each block of code.
pub fn blocks(document: &str) -> Vec<(&str, &str)> {
    let fences: Vec<&str> = document.split("```").collect();
    let inside = fences.iter().skip(1).step_by(2);
    inside.filter_map(|block| block.split_once('\n')).collect()
}

/// What `make up` leaves behind, as far as the document names it.
fn installation(folder: &Path, db: &Database, api: &Api) -> Result<()> {
    let own = folder.join(".devart");
    fs::create_dir_all(own.join("bin"))?;
    symlink(program::path("devart")?, own.join("bin/devart"))?;
    let venv = Path::new(env!("CARGO_MANIFEST_DIR")).join("../.devart/venv");
    symlink(
        venv.canonicalize().context("devart setup --tests")?,
        own.join("venv"),
    )?;
    for name in ["agents", "dev"] {
        let original = Path::new(env!("CARGO_MANIFEST_DIR")).join("..").join(name);
        symlink(original.canonicalize()?, folder.join(name))?;
    }
    let record = super::cli::clone_record(&db.url(), api);
    let environment = format!("{record}GITHUB_WEBHOOK_SECRET='{WEBHOOK_SECRET}'\n");
    Ok(fs::write(own.join("env"), environment)?)
}

/// Does all that a document says; gives what was printed.
pub async fn follow(document: &str) -> Result<String> {
    let db = Database::create().await?;
    let api = Api::start(&db).await?;
    follow_with(&db, &api, document, "").await
}

/// The same with this API on this database, after a script that makes what the reader has.
pub async fn follow_with(db: &Database, api: &Api, document: &str, before: &str) -> Result<String> {
    let folder = std::env::temp_dir().join(format!("devart-{}", db.name()));
    let _ = fs::remove_dir_all(&folder);
    installation(&folder, db, api)?;
    let mut script = format!("set -euo pipefail\n{before}\n");
    for (language, text) in blocks(document) {
        match language {
            "sh" => writeln!(script, "{text}")?,
            "sql" => {
                run_sql(&mut db.session().await?, text.to_owned()).await?;
            }
            // The first line of a file, and nothing else.
            "yaml" if text.lines().count() == 1 => {
                assert!(text.contains("/api/workflows/schema"), "{text}");
                api.anonymous
                    .get("/api/workflows/schema")
                    .await?
                    .expect(200);
            }
            "yaml" | "python" => {
                let name = text.lines().next().and_then(|line| line.strip_prefix("# "));
                fs::write(
                    folder.join(name.context("a file begins with its name")?),
                    text,
                )?;
            }
            _ => {}
        }
    }
    let output = Command::new("bash")
        .args(["-c", &script])
        .current_dir(&folder)
        .env("DEVART_ROOT", &folder)
        .kill_on_drop(true)
        .output()
        .await?;
    let told = String::from_utf8_lossy(&output.stdout).into_owned();
    let errors = String::from_utf8_lossy(&output.stderr);
    assert!(output.status.success(), "{told}\n{errors}");
    fs::remove_dir_all(&folder)?;
    Ok(told)
}
