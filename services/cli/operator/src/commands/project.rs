//! `devart project`: projects, their members, and billing users.

use anyhow::Result;
use clap::{Args, Subcommand};
use rust_decimal::Decimal;
use serde_json::{Value, json};
use url::form_urlencoded::byte_serialize;

use super::model;
use crate::people::Role;
use crate::remote::Remote;
use crate::table::{Column, Format, number};
use crate::{names, project};

const PROJECTS: &[Column] = &[
    ("NAME", "name"),
    ("YOUR ROLE", "role"),
    ("PROMPT ROLE", "prompt_role"),
    ("CREATED", "created_at"),
    ("ARCHIVED", "archived_at"),
];
const MEMBERS: &[Column] = &[
    ("EMAIL", "email"),
    ("ROLE", "role"),
    ("PENDING", "is_pending"),
    ("FROM GROUP", "from_group"),
];

/// The subcommands of `devart project`.
#[derive(Debug, Subcommand)]
pub enum Project {
    /// Create a project
    Add {
        #[command(flatten)]
        named: Named,
        /// Dollars per day, week or month, such as 500/month; a plain amount never resets
        #[arg(long, value_name = "USD[/PERIOD]", value_parser = model::budget)]
        budget: Option<(Decimal, &'static str)>,
    },
    /// List your projects
    List(Format),
    /// Change who may read a project's prompts
    Set {
        #[command(flatten)]
        named: Named,
        /// The lowest role that may read prompts and tool results
        #[arg(long)]
        prompt_role: Role,
    },
    /// Rename a project; its keys keep working
    Rename {
        #[command(flatten)]
        named: Named,
        /// The new name
        #[arg(value_parser = project::name)]
        new_name: String,
    },
    /// Delete an empty project, with its memberships and configuration
    #[command(visible_alias = "delete")]
    Remove(Named),
    /// Archive a project: it keeps its history and accepts no new work
    Archive(Named),
    /// Let an archived project accept work again
    Restore(Named),
    /// Add, list and remove members
    #[command(subcommand)]
    Member(Member),
    /// Manage the users who read the costs and budgets of all projects
    #[command(subcommand)]
    Billing(Billing),
}

/// The subcommands of `devart project member`.
#[derive(Debug, Subcommand)]
pub enum Member {
    /// Add a member, or change their role
    Add {
        #[command(flatten)]
        named: Named,
        #[command(flatten)]
        user: User,
        /// The member's role in the project
        #[arg(long)]
        role: Role,
    },
    /// List a project's members
    List {
        #[command(flatten)]
        named: Named,
        #[command(flatten)]
        format: Format,
    },
    /// Remove a member
    Remove {
        #[command(flatten)]
        named: Named,
        #[command(flatten)]
        user: User,
    },
}

/// The subcommands of `devart project billing`.
#[derive(Debug, Subcommand)]
pub enum Billing {
    /// Let a user read the costs and budgets of all projects
    Add(User),
    /// List billing users
    List(Format),
    /// Remove a billing user; their account and roles stay
    Remove(User),
}

/// A project.
#[derive(Debug, Args)]
pub struct Named {
    /// The project's name
    #[arg(value_parser = project::name)]
    name: String,
}

/// A user.
#[derive(Debug, Args)]
pub struct User {
    /// The user's email address
    #[arg(value_parser = names::email)]
    email: String,
}

fn members_of(project: &str) -> String {
    format!("/api/projects/{project}/members")
}

fn path_in(list: &str, email: &str) -> String {
    let email: String = byte_serialize(email.as_bytes()).collect();
    format!("{list}/{email}")
}

/// Runs the command through the API.
pub async fn run(command: Project) -> Result<()> {
    match command {
        Project::Add { named, budget } => add(&named.name, budget).await?,
        Project::List(format) => {
            let advice = "You are not a member of any project. Ask an admin to add you.";
            format.list(items("/api/projects").await?, PROJECTS, advice);
        }
        Project::Set { named, prompt_role } => {
            let role = prompt_role.name();
            update(&named.name, &json!({"prompt_role": role})).await?;
            say!(
                "Reading prompts in {} now requires the role {role}.",
                named.name
            );
        }
        Project::Rename { named, new_name } => {
            update(&named.name, &json!({"name": new_name})).await?;
            say!("Renamed {} to {new_name}.", named.name);
            say!("Update DEVART_PROJECT, links and configuration files that have the old name.");
        }
        Project::Remove(Named { name }) => {
            let remote = Remote::to_change().await?;
            remote.delete(&format!("/api/projects/{name}")).await?;
            say!("Deleted the project {name}.");
        }
        Project::Archive(Named { name }) => {
            update(&name, &json!({"archived": true})).await?;
            say!("Archived {name}. To undo: devart project restore {name}");
        }
        Project::Restore(Named { name }) => {
            let projects = items("/api/projects").await?;
            let is_active = |it: &Value| it["name"] == name && it["archived_at"].is_null();
            update(&name, &json!({"archived": false})).await?;
            match projects.iter().any(is_active) {
                true => say!("Nothing changed: {name} is not archived."),
                false => say!("Restored {name}."),
            }
        }
        Project::Member(command) => member(command).await?,
        Project::Billing(command) => billing(command).await?,
    }
    Ok(())
}

async fn add(name: &str, budget: Option<(Decimal, &str)>) -> Result<()> {
    let mut body = json!({"name": name});
    if let Some((usd, period)) = budget {
        body["budget_usd"] = number(usd);
        body["period"] = json!(period);
    }
    let remote = Remote::to_change().await?;
    remote.post("/api/projects", &body).await?;
    say!("Created the project {name}.");
    say!("Add a member: devart project member add {name} EMAIL --role supervisor");
    Ok(())
}

async fn update(name: &str, changes: &Value) -> Result<()> {
    let remote = Remote::to_change().await?;
    let path = format!("/api/projects/{name}");
    remote.put(&path, changes).await.map(drop)
}

async fn member(command: Member) -> Result<()> {
    match command {
        Member::Add { named, user, role } => {
            let remote = Remote::to_change().await?;
            set_member(&remote, &named.name, &user.email, Some(role.name())).await?;
        }
        Member::List { named, format } => {
            let mut members = items(&members_of(&named.name)).await?;
            for member in &mut members {
                member["is_pending"] = Value::Bool(member["user_id"].is_null());
            }
            let advice = "No members. Admins of the installation have access to every project.";
            format.list(members, MEMBERS, advice);
        }
        Member::Remove { named, user } => {
            let remote = Remote::to_change().await?;
            set_member(&remote, &named.name, &user.email, None).await?;
        }
    }
    Ok(())
}

/// Adds a member or changes their role. Without a role, removes the member.
pub(super) async fn set_member(
    remote: &Remote,
    project: &str,
    email: &str,
    role: Option<&str>,
) -> Result<()> {
    let path = path_in(&members_of(project), email);
    let Some(role) = role else {
        remote.delete(&path).await?;
        say!("Removed {email} from {project}.");
        return Ok(());
    };
    let added = remote.put(&path, &json!({"role": role})).await?;
    say!("Added {email} to {project} as {role}.");
    if added["is_pending"] == true {
        explain_pending(&added, project, email, role);
    }
    if !added["invited_until"].is_null() {
        super::user::through_api::print_other_roles(remote, email, project).await?;
    }
    Ok(())
}

fn explain_pending(added: &Value, project: &str, email: &str, role: &str) {
    say!("This address has no account yet. The role begins at its first login.");
    if added["is_mailed"] == true {
        say!("An invitation is sent by email, and is valid for seven days.");
    } else if added["invited_until"].is_null() {
        say!(
            "Without single sign-on, an admin of the installation must invite it with this command."
        );
    } else {
        say!(
            "No email was sent. Without single sign-on, set SMTP_URL for the API and repeat this,"
        );
        say!("or print a link on the server:");
        say!("  devart --project {project} user invite {email} --role {role}");
    }
}

async fn billing(command: Billing) -> Result<()> {
    const LIST: &str = "/api/billing-users";
    match command {
        Billing::Add(user) => {
            let remote = Remote::to_change().await?;
            remote.put(&path_in(LIST, &user.email), &json!({})).await?;
            say!("{} can read the costs of all projects.", user.email);
        }
        Billing::List(format) => {
            format.list(
                items(LIST).await?,
                &[("EMAIL", "email")],
                "No billing users.",
            );
        }
        Billing::Remove(user) => {
            let remote = Remote::to_change().await?;
            let before = remote.get(LIST).await?;
            remote.delete(&path_in(LIST, &user.email)).await?;
            match remote.get(LIST).await? == before {
                true => say!("Nothing changed: {} is not a billing user.", user.email),
                false => say!("{} is no longer a billing user.", user.email),
            }
        }
    }
    Ok(())
}

async fn items(path: &str) -> Result<Vec<Value>> {
    let list = Remote::to_read().await?.get(path).await?;
    Ok(list["items"].as_array().cloned().unwrap_or_default())
}
