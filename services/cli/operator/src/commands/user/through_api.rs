//! `devart user` through the API, which never gives an admin another user's password or link: the
//! admin could sign in as that user and approve their own requests.

use anyhow::{Result, bail};
use serde::Deserialize;
use serde_json::{Value, json};

use super::{User, print_invited, print_other_role, print_role, print_suspended};
use crate::commands::project::set_member;
use crate::given_keys::{self, GivenKey};
use crate::project;
use crate::remote::Remote;
use crate::table::{Column, plain};

const COLUMNS: &[Column] = &[
    ("EMAIL", "email"),
    ("ROLE", "role"),
    ("LAST LOGIN", "last_sign_in_at"),
    ("SUSPENDED", "suspended_at"),
];

pub(super) async fn run(remote: &Remote, command: User) -> Result<()> {
    match command {
        User::Add {
            password_stdin: true,
            ..
        }
        | User::Reset {
            password_stdin: true,
            ..
        } => bail!(
            "setting another user's password needs the database. Set DATABASE_URL, or omit \
             --password-stdin to email a link"
        ),
        User::Add { email, role, .. } if project::other_than_default().is_some() => {
            set_role(remote, &email, Some(role.name())).await
        }
        User::Add { email, role, .. } => {
            let users = remote.all("/api/users").await?;
            match users.iter().any(|it| it["email"] == email.to_lowercase()) {
                true => set_role(remote, &email, Some(role.name())).await,
                false => invite(remote, &email, Some(role.name())).await,
            }
        }
        User::Invite { email, role } => invite(remote, &email, role.role()).await,
        User::Role { email, role } => set_role(remote, &email, role.role()).await,
        User::Reset { email, .. } => reset(remote, &email).await,
        User::Suspend { email } => {
            let path = format!("/api/users/{}/suspension", remote.user(&email).await?);
            let response = remote.put(&path, &json!({})).await?;
            print_suspended(&email, true);
            print_keys(&response)
        }
        User::Unsuspend { email } => {
            let path = format!("/api/users/{}/suspension", remote.user(&email).await?);
            remote.delete(&path).await?;
            print_suspended(&email, false);
            Ok(())
        }
        User::Remove { email } => {
            let id = remote.user(&email).await?;
            let response = remote.delete(&format!("/api/users/{id}")).await?;
            say!("Removed {email}.");
            print_keys(&response)
        }
        User::List(format) => {
            format.list(remote.all("/api/users").await?, COLUMNS, "No users.");
            Ok(())
        }
    }
}

async fn invite(remote: &Remote, email: &str, role: Option<&str>) -> Result<()> {
    if let Some(project) = project::other_than_default().filter(|_| role.is_some()) {
        return set_member(remote, project, email, role).await;
    }
    let body = json!({"email": email, "role": role});
    let invited = remote.post("/api/users", &body).await?;
    print_invited(email, role);
    match invited["is_mailed"] == true {
        true => say!("The link is sent by email, and is valid for seven days."),
        false => say!(
            "No email was sent. Set SMTP_URL for the API, or run `devart user invite` on the \
             server to print a link. With Supabase Auth, invite the user there."
        ),
    }
    print_other_roles(remote, email, project::DEFAULT).await
}

/// Prints the roles that an invited address has in other projects than `except`.
pub async fn print_other_roles(remote: &Remote, email: &str, except: &str) -> Result<()> {
    let filter = json!({"with_projects": true});
    let users = remote.list("/api/users", &filter).await?;
    let email = email.to_lowercase();
    let invited = users.iter().find(|it| it["email"] == email);
    let projects = invited.and_then(|it| it["projects"].as_array());
    for it in projects.into_iter().flatten() {
        if it["project"] != except {
            print_other_role(&plain(&it["role"]), &plain(&it["project"]));
        }
    }
    Ok(())
}

async fn set_role(remote: &Remote, email: &str, role: Option<&str>) -> Result<()> {
    if let Some(project) = project::other_than_default() {
        return set_member(remote, project, email, role).await;
    }
    let path = format!("/api/users/{}/role", remote.user(email).await?);
    let response = remote.put(&path, &json!({"role": role})).await?;
    print_role(email, role);
    print_keys(&response)
}

async fn reset(remote: &Remote, email: &str) -> Result<()> {
    // The recovery route does not reveal whether an account exists.
    remote.user(email).await?;
    remote
        .post("/auth/v1/recover", &json!({"email": email}))
        .await?;
    say!("Requested a password reset link for {email}. The API emails it if SMTP_URL is set.");
    say!("The password and sessions still work. To block access: devart user suspend {email}");
    Ok(())
}

fn print_keys(response: &Value) -> Result<()> {
    given_keys::name(&Vec::<GivenKey>::deserialize(&response["keys"])?);
    Ok(())
}
