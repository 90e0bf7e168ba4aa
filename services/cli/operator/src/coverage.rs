//! Notes on standard error that say what a report or a list leaves out.

use anyhow::Result;
use sqlx::PgConnection;

use crate::remote::Remote;

/// Says that a report covers only the current project, unless it is known to be the only one.
pub async fn note_project(remote: &Remote) -> Result<()> {
    let me = remote.get("/api/me").await?;
    if me["installation_role"] == "admin" && me["email"].is_string() {
        let projects = remote.get("/api/projects").await?;
        if projects["items"].as_array().is_some_and(|it| it.len() == 1) {
            return Ok(());
        }
    }
    let name = me["project"].as_str().unwrap_or(crate::project::DEFAULT);
    only(
        name,
        if me["reads_all_costs"] == true {
            "--all-projects"
        } else {
            "--project NAME"
        },
    );
    Ok(())
}

/// As [`note_project`], for a report from the database.
pub async fn note_project_of_database(db: &mut PgConnection) -> Result<()> {
    let has_others: bool = sqlx::query_scalar("select count(*) > 1 from devart.projects")
        .fetch_one(db)
        .await?;
    if has_others {
        only(
            crate::project::selected().unwrap_or(crate::project::DEFAULT),
            "--all-projects",
        );
    }
    Ok(())
}

fn only(project: &str, option: &str) {
    warn!("note: this covers only the project {project}. For others, use {option}");
}

/// Prints a note if a list from the database has reached its limit.
pub fn note_limit(rows: usize, limit: i64) {
    if rows as i64 >= limit {
        warn!("note: only the first {rows} are listed; there may be more");
    }
}
