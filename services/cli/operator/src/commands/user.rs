//! `devart user`: user accounts. With database access, it works even if the API is down or all
//! users are locked out.

pub(super) mod through_api;

use std::io::{BufRead, IsTerminal, Write};

use anyhow::{Context, Result};
use clap::{Subcommand, ValueEnum};
use devart_common::installation::Installation;
use devart_common::layout::Layout;
use devart_common::{database, random};
use devart_kit::mail::{MailArgs, Mailer, Template};
use devart_kit::password;
use devart_kit::secret::Secret;
use serde_json::Value;
use sqlx::{Connection, PgConnection};
use time::OffsetDateTime;

use crate::people::{self, Role};
use crate::remote::Remote;
use crate::table::{self, Format};
use crate::target::Target;
use crate::{given_keys, names, project};

/// The subcommands of `devart user`.
#[derive(Debug, Subcommand)]
pub enum User {
    /// Add an account, or change an account's role
    Add {
        #[arg(value_parser = names::new_email)]
        email: String,
        #[arg(long)]
        role: Role,
        /// Read the password from standard input instead of generating one
        #[arg(long)]
        password_stdin: bool,
    },
    /// Invite a user by email; with the database, also print the link
    Invite {
        #[arg(value_parser = names::new_email)]
        email: String,
        /// The role in the selected project; none for a member of other projects only
        #[arg(long, default_value = "viewer")]
        role: Permission,
    },
    /// Change a user's role
    Role {
        #[arg(value_parser = names::email)]
        email: String,
        role: Permission,
    },
    /// Reset a user's password and end their sessions
    Reset {
        #[arg(value_parser = names::email)]
        email: String,
        /// Read the password from standard input instead of generating one
        #[arg(long)]
        password_stdin: bool,
    },
    /// End a user's sessions, and block their sign-ins and personal keys
    Suspend {
        #[arg(value_parser = names::email)]
        email: String,
    },
    /// Let a suspended user sign in and use their keys again
    Unsuspend {
        #[arg(value_parser = names::email)]
        email: String,
    },
    /// List users and invitations with their roles
    List(Format),
    /// Remove an account or an invitation
    Remove {
        #[arg(value_parser = names::email)]
        email: String,
    },
}

/// A user's role, or no access.
#[derive(Debug, Clone, Copy, PartialEq, Eq, ValueEnum)]
pub enum Permission {
    /// Full access.
    Admin,
    /// Manages tasks, agents, budgets and approvals.
    Supervisor,
    /// Read-only access.
    Viewer,
    /// No access.
    None,
}

impl Permission {
    fn role(self) -> Option<&'static str> {
        match self {
            Self::Admin => Some(Role::Admin.name()),
            Self::Supervisor => Some(Role::Supervisor.name()),
            Self::Viewer => Some(Role::Viewer.name()),
            Self::None => None,
        }
    }
}

/// Runs the command on the database, or through the API.
pub async fn run(command: User) -> Result<()> {
    let is_read_only = matches!(command, User::List(_));
    if let Some(remote) = Remote::instead_of_database(is_read_only)? {
        return through_api::run(&remote, command).await;
    }
    let mut connection = super::connect_for(is_read_only).await?;
    match command {
        User::Add {
            email,
            role,
            password_stdin,
        } => add(&mut connection, &email, role, password_stdin).await?,
        User::Invite { email, role } => invite(&mut connection, &email, role).await?,
        User::Role { email, role } => set_role(&mut connection, &email, role).await?,
        User::Reset {
            email,
            password_stdin,
        } => reset(&mut connection, &email, password_stdin).await?,
        User::Suspend { email } => set_suspended(&mut connection, &email, true).await?,
        User::Unsuspend { email } => set_suspended(&mut connection, &email, false).await?,
        User::List(Format { json: true }) => list_as_json(&mut connection).await?,
        User::List(_) => list(&mut connection).await?,
        User::Remove { email } => remove(&mut connection, &email).await?,
    }
    connection.close().await.context("closing the connection")
}

/// Reads the password from standard input with `password_stdin`. Otherwise a new account gets a
/// generated password, which is printed once.
async fn add(
    connection: &mut PgConnection,
    email: &str,
    role: Role,
    password_stdin: bool,
) -> Result<()> {
    let is_new = !people::exists(connection, email).await?;
    let made_up = (is_new && !password_stdin).then(|| random::word(20));
    let given = password_stdin.then(read_password).transpose()?;
    let password = made_up.as_deref().or(given.as_deref());
    let mut change = connection.begin().await.context("beginning")?;
    let project = project::other_than_default();
    people::put(
        &mut change,
        email,
        password,
        project.is_none().then_some(role),
    )
    .await?;
    if let Some(project) = project {
        set_member(&mut change, project, email, Some(role.name())).await?;
    }
    change.commit().await.context("committing")?;
    let what = if is_new { "a new" } else { "now" };
    say!("{email} is {what} {}{}", role.name(), in_project());
    if let Some(password) = &made_up {
        say!("password: {password}");
    }
    if password.is_some() {
        explain_recovery(connection).await?;
    }
    // List the user's keys, which a previous holder of the account, or its previous role, may have
    // issued.
    given_keys::name(&given_keys::of(connection, email).await?);
    Ok(())
}

async fn invite(connection: &mut PgConnection, email: &str, role: Permission) -> Result<()> {
    let signs_in_elsewhere = setting("SUPABASE_URL").is_some();
    let token = (!signs_in_elsewhere).then(Secret::random);
    // Check the settings first, so that an invalid one does not leave an invitation behind.
    let link = token.as_ref().map(invitation_link).transpose()?;
    let mailer = if signs_in_elsewhere { None } else { mailer()? };
    let mut change = connection.begin().await.context("beginning")?;
    let project = project::other_than_default().filter(|_| role != Permission::None);
    let pending: Vec<(String, String)> = sqlx::query_as(
        "select p.name::text, m.role::text
         from devart_private.pending_roles($1) m join devart.projects p on p.id = m.project_id
         order by 1",
    )
    .bind(email)
    .fetch_all(&mut *change)
    .await
    .context("reading the pending roles")?;
    // A role in another project leaves the role in `default` as it is.
    let kept = pending.iter().find(|(name, _)| name == project::DEFAULT);
    let role_in_default = match project {
        Some(_) => kept.map(|(_, role)| role.as_str()),
        None => role.role(),
    };
    sqlx::query("select devart_private.invite_user($1, $2::devart.app_role, $3)")
        .bind(email)
        .bind(role_in_default)
        .bind(token.as_ref().map(|token| token.sha256().to_vec()))
        .execute(&mut *change)
        .await
        .map_err(database::explain)
        .with_context(|| format!("inviting {email}"))?;
    if let Some(project) = project {
        set_member(&mut change, project, email, role.role()).await?;
    }
    change.commit().await.context("committing")?;
    print_invited(email, role.role());
    for (name, role) in &pending {
        if name != project.unwrap_or(project::DEFAULT) {
            print_other_role(role, name);
        }
    }
    let Some(link) = link else {
        say!("and gets that role once Supabase Auth has confirmed the address: invite them there");
        return Ok(());
    };
    say!("link, single-use and valid for seven days: {link}");
    mail(mailer, email, &link).await
}

fn invitation_link(token: &Secret) -> Result<String> {
    let advice = "set it to the URL at which browsers reach the API";
    let address = setting("API_PUBLIC_URL").or_else(|| setting("API_URL"));
    let address = address.with_context(|| format!("API_PUBLIC_URL is not set: {advice}"))?;
    let address = crate::remote::address(&address).context("API_PUBLIC_URL")?;
    Ok(format!("{address}/auth/v1/verify?token={}", token.text()))
}

fn mailer() -> Result<Option<Mailer>> {
    let args = MailArgs {
        smtp_url: setting("SMTP_URL").unwrap_or_default().into(),
        mail_from: setting("MAIL_FROM").unwrap_or_else(|| "devart <devart@localhost>".to_owned()),
    };
    Mailer::new(&args)
}

async fn mail(mailer: Option<Mailer>, email: &str, link: &str) -> Result<()> {
    let Some(mailer) = mailer else {
        say!("No email was sent because SMTP_URL is not set. Send the link yourself.");
        return Ok(());
    };
    let sent = mailer.send(&Template::Invite.write(email, link)).await;
    sent.context("the email could not be sent: send the link yourself")?;
    say!("It was sent by email.");
    Ok(())
}

/// Returns a setting of this clone or, outside a clone, of the environment.
pub(super) fn setting(name: &str) -> Option<String> {
    let layout = Layout::find().ok();
    let chosen = layout.as_ref().and_then(|it| it.settings().ok());
    let chosen = chosen.and_then(|mut it| it.remove(name));
    let recorded = || {
        // The clone's recorded addresses apply only if the command uses the clone's database.
        Target::find().ok().filter(Target::is_of_clone)?;
        let installation = Installation::open(layout.as_ref()?).ok()?;
        installation.get(name).ok().map(str::to_owned)
    };
    let value = chosen
        .or_else(recorded)
        .or_else(|| std::env::var(name).ok());
    value.filter(|it| !it.is_empty())
}

async fn set_role(connection: &mut PgConnection, email: &str, role: Permission) -> Result<()> {
    if let Some(project) = project::other_than_default() {
        if set_member(connection, project, email, role.role()).await? {
            say!("This address has no account yet. The role begins at its first login.");
        }
    } else {
        sqlx::query("select devart_private.set_user_role($1, $2::devart.app_role)")
            .bind(email)
            .bind(role.role())
            .execute(&mut *connection)
            .await
            .map_err(database::explain)
            .with_context(|| format!("changing the role of {email}"))?;
    }
    print_role(email, role.role());
    given_keys::name(&given_keys::of(connection, email).await?);
    Ok(())
}

/// Sets a member's role or, without a role, removes the member. Returns whether the membership is
/// pending.
async fn set_member(
    connection: &mut PgConnection,
    project: &str,
    email: &str,
    role: Option<&str>,
) -> Result<bool> {
    sqlx::query_scalar("select devart.set_project_member($1, $2, $3::devart.app_role)")
        .bind(project)
        .bind(email)
        .bind(role)
        .fetch_one(connection)
        .await
        .map_err(database::explain)
}

/// Suspends or unsuspends a user. It works without the API, because it may be needed to restore an
/// admin's access.
async fn set_suspended(
    connection: &mut PgConnection,
    email: &str,
    is_suspended: bool,
) -> Result<()> {
    let id = people::account(connection, email).await?;
    sqlx::query("select devart.set_user_suspended($1, $2)")
        .bind(id)
        .bind(is_suspended)
        .execute(&mut *connection)
        .await
        .map_err(database::explain)?;
    print_suspended(email, is_suspended);
    if is_suspended {
        given_keys::name(&given_keys::of(connection, email).await?);
    }
    Ok(())
}

async fn explain_recovery(connection: &mut PgConnection) -> Result<()> {
    let are_on: bool = sqlx::query_scalar("select devart_private.passwords_are_on()")
        .fetch_one(connection)
        .await
        .context("reading the setting password_sign_in")?;
    if !are_on {
        warn!(
            "note: passwords are turned off. This one works for one hour, and only for an admin \
             of the installation: choose \"Admin recovery\" on the login page"
        );
    }
    Ok(())
}

fn print_suspended(email: &str, is_suspended: bool) {
    match is_suspended {
        true => say!("Suspended {email}. Their sessions and personal keys no longer work."),
        false => say!("{email} can sign in and use their personal keys again."),
    }
}

fn in_project() -> String {
    project::other_than_default().map_or_else(String::new, |name| format!(" in the project {name}"))
}

fn print_invited(email: &str, role: Option<&str>) {
    match role {
        Some(role) => say!("{email} is invited as {role}{}", in_project()),
        None => say!("{email} is invited without a role in the project default"),
    }
}

fn print_other_role(role: &str, project: &str) {
    say!("This address also has a pending role: {role} in the project {project}");
}

fn print_role(email: &str, role: Option<&str>) {
    match role {
        Some(role) => say!("{email} is now {role}{}", in_project()),
        None => say!(
            "{email} no longer has access to the project {}",
            project::selected().unwrap_or(project::DEFAULT)
        ),
    }
}

async fn reset(connection: &mut PgConnection, email: &str, password_stdin: bool) -> Result<()> {
    let made_up = (!password_stdin).then(|| random::word(20));
    let new = match &made_up {
        Some(made_up) => made_up.clone(),
        None => read_password()?,
    };
    sqlx::query("select devart_private.reset_password($1, $2)")
        .bind(email)
        .bind(password::hash(&new)?)
        .execute(&mut *connection)
        .await
        .map_err(database::explain)
        .with_context(|| format!("changing the password of {email}"))?;
    say!("{email} has a new password, and every session has ended");
    say!("Any personal gateway keys of this user are revoked.");
    if let Some(password) = made_up {
        say!("password: {password}");
    }
    explain_recovery(connection).await?;
    // Anyone with access to the account could have issued these keys.
    given_keys::name(&given_keys::of(connection, email).await?);
    Ok(())
}

#[derive(sqlx::FromRow)]
struct Line {
    email: String,
    role: Option<String>,
    last_sign_in_at: Option<OffsetDateTime>,
    invited_until: Option<OffsetDateTime>,
    known_at: Vec<String>,
    suspended_at: Option<OffsetDateTime>,
}

async fn list(connection: &mut PgConnection) -> Result<()> {
    let lines: Vec<Line> = sqlx::query_as(
        "select email, role::text, last_sign_in_at, invited_until, known_at, suspended_at
         from devart_private.list_users() left join devart.suspended_users() on user_id = id
         order by email",
    )
    .fetch_all(connection)
    .await
    .context("reading accounts")?;
    for it in lines {
        let since = match (it.last_sign_in_at, it.invited_until) {
            _ if it.suspended_at.is_some() => "suspended".to_owned(),
            (_, Some(until)) => format!("invited until {}", until.date()),
            (Some(at), None) => format!("last log-in {}", at.date()),
            (None, None) => "never logged in".to_owned(),
        };
        let role = it.role.as_deref().unwrap_or("none");
        let known = match &it.known_at[..] {
            [] => String::new(),
            places => format!(" (known at {})", places.join(", ")),
        };
        say!("{role:<10} {since:<26} {}{known}", it.email);
    }
    Ok(())
}

async fn list_as_json(connection: &mut PgConnection) -> Result<()> {
    let users: Value = sqlx::query_scalar(
        "select coalesce(json_agg(r), '[]') from (
             select id, email, role, last_sign_in_at, invited_until, known_at, suspended_at
             from devart_private.list_users() left join devart.suspended_users() on user_id = id
             order by email) r",
    )
    .fetch_one(connection)
    .await
    .context("reading accounts")?;
    table::print_json(&users);
    Ok(())
}

async fn remove(connection: &mut PgConnection, email: &str) -> Result<()> {
    // One transaction: the removal erases who issued the keys, and none may be issued in between.
    let mut removal = connection.begin().await.context("beginning")?;
    let keys = given_keys::of(&mut removal, email).await?;
    sqlx::query("select devart_private.remove_user($1)")
        .bind(email)
        .execute(&mut *removal)
        .await
        .map_err(database::explain)
        .with_context(|| format!("removing {email}"))?;
    removal.commit().await.context("committing")?;
    say!("{email} is gone");
    given_keys::name(&keys);
    Ok(())
}

fn read_password() -> Result<String> {
    let input = std::io::stdin();
    if input.is_terminal() {
        // The prompt goes to standard error, because standard output may be redirected.
        let _ = write!(std::io::stderr(), "password (will be shown): ");
    }
    let mut line = String::new();
    input
        .lock()
        .read_line(&mut line)
        .context("reading the password")?;
    let password = line.trim_end_matches(['\r', '\n']);
    people::require_password(password)?;
    Ok(password.to_owned())
}
