//! `devart group`: the roles that the identity provider's groups grant.

use anyhow::Result;
use clap::{Args, Subcommand};
use serde_json::json;

use crate::people::Role;
use crate::project;
use crate::remote::Remote;
use crate::table::{Column, Format};

const PATH: &str = "/api/group-roles";
const COLUMNS: &[Column] = &[
    ("GROUP", "group_name"),
    ("PROJECT", "project"),
    ("ROLE", "role"),
];

/// The subcommands of `devart group`.
#[derive(Debug, Subcommand)]
pub enum Group {
    /// Give a group's users a role in a project, or change that role
    Add {
        #[command(flatten)]
        mapping: Mapping,
        /// The role of the group's users in the project
        #[arg(long)]
        role: Role,
    },
    /// List the groups that grant roles
    List(Format),
    /// Stop giving a group's users a role in a project
    Remove(Mapping),
}

/// A group and a project.
#[derive(Debug, Args)]
pub struct Mapping {
    /// The group, exactly as the identity provider sends it
    #[arg(value_name = "GROUP")]
    group_name: String,
    /// The project's name
    #[arg(value_name = "PROJECT", value_parser = project::name)]
    project_name: String,
}

/// Runs the command through the API.
pub async fn run(command: Group) -> Result<()> {
    match command {
        Group::Add { mapping, role } => set(mapping, Some(role.name())).await,
        Group::Remove(mapping) => set(mapping, None).await,
        Group::List(format) => {
            let list = Remote::to_read().await?.get(PATH).await?;
            let items = list["items"].as_array().cloned().unwrap_or_default();
            let advice = "No groups. Add one: devart group add GROUP PROJECT --role viewer";
            format.list(items, COLUMNS, advice);
            Ok(())
        }
    }
}

async fn set(mapping: Mapping, role: Option<&str>) -> Result<()> {
    let (group, project) = (mapping.group_name, mapping.project_name);
    let body = json!({"group_name": group, "project": project, "role": role});
    Remote::to_change().await?.put(PATH, &body).await?;
    match role {
        Some(role) => say!("The group {group} grants the role {role} in {project}."),
        None => say!("The group {group} no longer grants a role in {project}."),
    }
    say!("This applies to each user at their next single sign-on.");
    Ok(())
}
