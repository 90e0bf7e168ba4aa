//! Notes on standard error that say what a report or a list leaves out.

use anyhow::Result;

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
    let option = match me["reads_all_costs"] == true {
        true => "--all-projects",
        false => "--project NAME",
    };
    warn!("note: this covers only the project {name}. For others, use {option}");
    Ok(())
}

/// Prints a note if a list without pages has reached its limit.
pub fn note_limit(rows: usize, limit: i64) {
    if rows as i64 >= limit {
        warn!("note: only the first {rows} are listed; there may be more");
    }
}
