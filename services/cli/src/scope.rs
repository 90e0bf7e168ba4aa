//! Applies `--project` to each command.

use anyhow::{Result, ensure};
use devart_common::warn;
use devart_operator::commands::github::Github;
use devart_operator::commands::marketplace::Marketplace::{Deprecate, Restore, Yank};
use devart_operator::commands::model::Model;
use devart_operator::commands::outbox::Outbox;
use devart_operator::commands::recovery::Recovery;
use devart_operator::commands::settings::Settings;
use devart_operator::commands::user::User;
use devart_operator::project;

use crate::Command;

/// Selects the project. A command that changes the whole installation fails with `--project`. With
/// `DEVART_PROJECT`, which is set for a whole shell, it only prints a note.
pub fn enter(command: &Command, name: Option<&str>, is_option: bool) -> Result<()> {
    if let Some(name) = name.filter(|it| !matches!(*it, "" | project::DEFAULT)) {
        let fact =
            format!("this command applies to the whole installation, not to the project {name}");
        let is_change = changes_installation(command);
        let advice = match command {
            Command::User(_) => ". `devart user role EMAIL none` removes a user from one project",
            _ => "",
        };
        ensure!(
            !(is_change && is_option),
            "{fact}. Leave out --project{advice}"
        );
        if is_change || (is_option && has_no_project(command)) {
            warn!("note: {fact}");
        }
    }
    match precedes_projects(command) {
        true => Ok(()),
        false => project::select(name),
    }
}

/// Whether the command must work before the selected project exists.
fn precedes_projects(command: &Command) -> bool {
    matches!(
        command,
        Command::Project(_)
            | Command::Config(_)
            | Command::Login(_)
            | Command::Logout
            | Command::Init(_)
            | Command::Migrate { .. }
            | Command::Backup(_)
            | Command::Restore(_)
    )
}

/// Whether the command changes the whole installation, which would be harmful if the user believed
/// it to be confined to a project.
fn changes_installation(command: &Command) -> bool {
    match command {
        Command::User(it) => !matches!(
            it,
            User::Add { .. } | User::Invite { .. } | User::Role { .. } | User::List(_)
        ),
        Command::Model(it) => matches!(it, Model::Add(_) | Model::Remove { .. }),
        Command::Outbox(it) => !matches!(it, Outbox::List(_)),
        Command::Settings { command, .. } => !matches!(command, None | Some(Settings::Get(_))),
        Command::Recovery(it) => matches!(
            it,
            Recovery::Begin | Recovery::Resume | Recovery::Release { all: true, .. }
        ),
        Command::Config(_) | Command::Token { .. } | Command::Restore(_) => true,
        _ => false,
    }
}

fn has_no_project(command: &Command) -> bool {
    matches!(
        command,
        Command::Dev(_)
            | Command::Init(_)
            | Command::Migrate { .. }
            | Command::Backup(_)
            | Command::User(User::List(_))
            | Command::Model(Model::UpdatePrices { .. } | Model::Deployment(_))
            | Command::Github(Github::Redeliver { .. })
            | Command::Marketplace(Yank(_) | Deprecate(_) | Restore(_))
            | Command::Outbox(_)
            | Command::Settings { .. }
            | Command::Recovery(Recovery::Status)
            | Command::Telegram(_)
    )
}
