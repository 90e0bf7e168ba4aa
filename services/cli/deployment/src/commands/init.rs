//! `devart init`: sets up devart in an empty database. It is safe to repeat.

use std::collections::BTreeMap;
use std::path::PathBuf;

use anyhow::{Context, Result, bail, ensure};
use devart_common::{env_dir, random};
use devart_core::libpq_url::LibpqUrlError;
use devart_operator::commands::migrate;
use devart_operator::people::{self, Role};
use devart_operator::target::Target;
use sqlx::{Connection, PgConnection};

use crate::environment::{Addresses, Environment, JWT_SECRET, Secrets, given};
use crate::files::{Files, Line};
use crate::logins::{self, API_ROLE, Server};
use crate::{requirements, variable};

/// The options of `devart init`.
#[derive(clap::Args)]
pub struct Init {
    /// A superuser's connection string
    #[arg(long, env = "DATABASE_URL", hide_env_values = true)]
    database_url: String,
    /// The first admin [default: admin@devart.local]; the password is ADMIN_PASSWORD, or generated
    #[arg(long, env = "ADMIN_EMAIL")]
    admin_email: Option<String>,
    /// Where the services reach the database, if not at the host of --database-url
    #[arg(long, env = "DEVART_SERVICE_DATABASE_HOST", value_name = "HOST:PORT")]
    service_database_host: Option<String>,
    #[command(flatten)]
    addresses: Addresses,
    /// The folder for the services' environment files
    #[arg(long, env = "DEVART_ENV_DIR", default_value = env_dir::DEFAULT)]
    env_dir: PathBuf,
    /// Write no files, and set only the passwords given as DEVART_PASSWORD_<LOGIN>
    #[arg(long, env = "DEVART_NO_ENV_FILES")]
    no_env_files: bool,
}

/// Checks the server and the input before it changes anything. Secrets are stored before the
/// database gets them, so that an interrupted run loses none.
pub async fn run(options: Init) -> Result<()> {
    let target = Target::given_or_found(Some(options.database_url.clone()))?;
    let mut connection = connect(&target).await?;
    check(&mut connection).await?;
    let (database, is_supabase): (String, bool) = sqlx::query_as(
        "select current_database()::text, to_regrole('supabase_auth_admin') is not null",
    )
    .fetch_one(&mut connection)
    .await?;
    if is_supabase {
        require_supabase_secrets()?;
    }
    let address = given(&options.service_database_host);
    let server = Server::of(&target.url, address, database)?;
    let files = (!options.no_env_files).then(|| Files(options.env_dir.clone()));
    let with_password: Vec<String> =
        sqlx::query_scalar("select rolname::text from pg_authid where rolpassword is not null")
            .fetch_all(&mut connection)
            .await
            .context("listing the logins")?;
    let mut passwords = logins::passwords(&server, files.as_ref(), &with_password)?;
    let admin = Admin::settle(&options, files.as_ref())?;
    if let Some(files) = &files {
        let environment = Environment {
            addresses: &options.addresses,
            server: &server,
            passwords: &passwords,
            secrets: &Secrets::settle(files)?,
            stored_public_url: files.read("api")?.get("API_PUBLIC_URL").cloned(),
        };
        write(files, &environment)?;
        let url = server.url(API_ROLE, &passwords[API_ROLE]);
        if files.read("api")?.get("API_DATABASE_URL") != Some(&url) {
            say!(
                "Kept the database addresses in the files; --service-database-host replaces them."
            );
        }
    }
    migrate::run(Some(target.url.clone())).await?;
    if is_supabase {
        // Supabase's own PostgREST logs in with it.
        passwords.remove(API_ROLE);
    }
    set_passwords(&mut connection, &target.url, &passwords).await?;
    admin.create(&mut connection, files.as_ref()).await?;
    connection.close().await.context("closing the connection")?;
    say!("The database is ready. Start the services, or restart those whose environment changed.");
    Ok(())
}

/// Connects. For common setup mistakes, the error says how to fix them.
async fn connect(target: &Target) -> Result<PgConnection> {
    const INVALID_CATALOG_NAME: &str = "3D000";
    let error = match target.connect().await {
        Ok(connection) => return Ok(connection),
        Err(error) => error,
    };
    if matches!(
        error.downcast_ref::<LibpqUrlError>(),
        Some(LibpqUrlError::Port | LibpqUrlError::Encoding(_))
    ) {
        bail!("{error:#}; percent-encode special characters in the password, such as / as %2F");
    }
    if let Some(sqlx::Error::Database(refusal)) = error.downcast_ref::<sqlx::Error>() {
        let message = refusal.message();
        if refusal.code().as_deref() == Some(INVALID_CATALOG_NAME) {
            bail!("{error}: {message}; {}", requirements::CREATE_DATABASE);
        }
        bail!("{error}: {message}");
    }
    Err(error)
}

async fn check(connection: &mut PgConnection) -> Result<()> {
    let (user, is_superuser): (String, bool) =
        sqlx::query_as("select current_user::text, current_setting('is_superuser')::bool")
            .fetch_one(&mut *connection)
            .await?;
    let mut fatal = Vec::new();
    if !is_superuser {
        fatal.push(format!(
            "{user} is not a superuser, and only a superuser can install pg_devart: connect as \
             one, such as postgres"
        ));
    }
    for problem in requirements::unmet(connection).await? {
        let text = format!("{}: {}", problem.what, problem.fix);
        if problem.is_fatal {
            fatal.push(text);
        } else {
            warn!("warning: {text}");
        }
    }
    ensure!(
        fatal.is_empty(),
        "this database cannot be initialized:\n  {}",
        fatal.join("\n  ")
    );
    Ok(())
}

fn require_supabase_secrets() -> Result<()> {
    let password = logins::password_variable(API_ROLE);
    ensure!(
        variable(&password).is_some() && variable(JWT_SECRET).is_some(),
        "this is a Supabase database: set {password} to its POSTGRES_PASSWORD, and {JWT_SECRET} to \
         its JWT_SECRET"
    );
    Ok(())
}

fn write(files: &Files, environment: &Environment<'_>) -> Result<()> {
    for (service, lines) in environment.by_service() {
        if files.update(service, &lines)? {
            say!("  wrote {}", files.path(service).display());
        }
    }
    Ok(())
}

async fn set_passwords(
    connection: &mut PgConnection,
    database_url: &str,
    passwords: &BTreeMap<String, String>,
) -> Result<()> {
    let roles: Vec<String> = sqlx::query_scalar("select rolname::text from pg_roles")
        .fetch_all(connection)
        .await?;
    let mut count = 0;
    for (role, password) in passwords.iter().filter(|(role, _)| roles.contains(role)) {
        devart_migrate::set_login_password(database_url, role, password).await?;
        count += 1;
    }
    say!("Set the passwords of {count} logins.");
    Ok(())
}

/// The account that is created while the database has no admin.
struct Admin {
    email: String,
    /// If `None`, a password is generated.
    password: Option<String>,
}

impl Admin {
    fn settle(options: &Init, files: Option<&Files>) -> Result<Self> {
        let stored = files.map(|it| it.read("admin")).transpose()?;
        let mut stored = stored.unwrap_or_default();
        let email = given(&options.admin_email).map(str::to_owned);
        let email = email.or_else(|| stored.remove("ADMIN_EMAIL"));
        let email = email.unwrap_or_else(|| Role::Admin.account());
        ensure!(
            email.contains('@') && !email.contains(char::is_whitespace),
            "--admin-email must be an email address"
        );
        let password = variable("ADMIN_PASSWORD").or_else(|| stored.remove("ADMIN_PASSWORD"));
        if let Some(password) = &password {
            people::require_password(password).context("ADMIN_PASSWORD")?;
        }
        Ok(Self { email, password })
    }

    async fn create(&self, connection: &mut PgConnection, files: Option<&Files>) -> Result<()> {
        // The account that `devart token --role admin` creates has no password, so it does not
        // count.
        let (keeps_accounts, has_admin): (bool, bool) = sqlx::query_as(
            "select devart_private.keeps_accounts(), exists (
                 select from devart.user_roles r join auth.users u on u.id = r.user_id
                 where r.role = 'admin' and (u.email <> $1 or u.encrypted_password <> ''))",
        )
        .bind(Role::Admin.account())
        .fetch_one(&mut *connection)
        .await
        .context("looking for an admin")?;
        if has_admin {
            say!("The database already has an admin; no account was changed.");
            return Ok(());
        }
        if !keeps_accounts {
            say!("Create an account in Supabase, then run `devart user add EMAIL --role admin`.");
            return Ok(());
        }
        let password = self.password.clone().unwrap_or_else(|| random::word(20));
        let source = match files {
            Some(files) => {
                let lines = [
                    Line::set("ADMIN_EMAIL", &self.email),
                    Line::set("ADMIN_PASSWORD", &password),
                ];
                files.update("admin", &lines)?;
                format!("in {}", files.path("admin").display())
            }
            None if self.password.is_some() => "in ADMIN_PASSWORD".to_owned(),
            None => format!("{password} (shown only once)"),
        };
        people::put(connection, &self.email, Some(&password), Role::Admin).await?;
        say!("Created the admin {}. The password is {source}", self.email);
        Ok(())
    }
}
