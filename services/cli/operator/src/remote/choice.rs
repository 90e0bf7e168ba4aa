//! Chooses the API that a command uses: an address in the environment, then this clone, then the
//! stored session.

use anyhow::{Context, Result, bail, ensure};
use devart_common::installation::Installation;
use devart_common::layout::Layout;
use sqlx::{Connection, PgConnection};
use url::Url;
use uuid::Uuid;

use super::{Credential, Remote};
use crate::api::Api;
use crate::people::{self, Role};
use crate::session::Session;
use crate::table::plain;
use crate::target::Target;

const API_URL: &str = "DEVART_API_URL";
/// The credential variables, in order of precedence. A command started by the runner has a task
/// token, and must not act as the logged-in user.
const CREDENTIALS: [&str; 3] = ["DEVART_TASK_TOKEN", "DEVART_TOKEN", "DEVART_SERVICE_KEY"];
const USER: &str = "DEVART_USER";
const JWT_SECRET: &str = "SUPABASE_JWT_SECRET";

/// An API, and the secret that signs its tokens.
struct Signer {
    url: String,
    secret: String,
}

impl Signer {
    /// The signer for the API of this database, if its address and secret are known.
    fn of(target: &Target) -> Result<Option<Self>> {
        let found = match (target.is_of_clone(), given_address()?) {
            (true, Some(url)) if !is_of_clone(&url) => None,
            (true, _) => {
                let installation = Installation::open(&Layout::find()?)?;
                let secret = installation.get(JWT_SECRET)?.to_owned();
                Some((installation.get("API_URL")?.to_owned(), secret))
            }
            (false, given) => given
                .or_else(|| variable("API_URL"))
                .zip(variable(JWT_SECRET)),
        };
        Ok(found.map(|(url, secret)| Self { url, secret }))
    }

    /// A client for a user who was looked up on `connection`, which is closed.
    async fn sign(self, connection: PgConnection, user: Uuid, email: String) -> Result<Remote> {
        connection.close().await?;
        let origin = format!("as {email}");
        let credential = Credential::Minted {
            secret: self.secret,
            user,
            email,
        };
        Remote::new(self.url.trim_end_matches('/'), credential, origin)
    }
}

impl Remote {
    /// For a command that also works with the database alone: the API, or `None` for the database.
    pub fn instead_of_database(is_read_only: bool) -> Result<Option<Self>> {
        let remote = match Target::find() {
            Ok(target) if !target.is_of_clone() => None,
            Ok(_) => match given_address() {
                Ok(Some(url)) if is_for_programs(&url) => None,
                Ok(Some(url)) => Self::at(&url)?,
                _ => None,
            },
            Err(_) => Self::without_database()?,
        };
        if let Some(remote) = remote.as_ref().filter(|_| !is_read_only) {
            remote.announce();
        }
        Ok(remote)
    }

    /// The API, for a command that changes something.
    pub async fn to_change() -> Result<Self> {
        let remote = Self::to_read().await?;
        remote.announce();
        Ok(remote)
    }

    /// The API with the user's credential. A user who has the database instead gets a token for
    /// `DEVART_USER`; by default for admin@devart.local in a clone, and else for the first admin.
    pub async fn to_read() -> Result<Self> {
        Self::choose(None).await
    }

    /// As [`Self::to_read`], but the owner of a clone acts as [`people::OPERATOR`].
    pub async fn to_operate(is_read_only: bool) -> Result<Self> {
        let remote = Self::choose(Some(people::OPERATOR)).await?;
        if !is_read_only {
            remote.announce();
        }
        Ok(remote)
    }

    /// As [`Self::to_read`], but the owner of a clone acts as [`people::APPROVER`].
    pub async fn as_approver() -> Result<Self> {
        Self::choose(Some(people::APPROVER)).await
    }

    /// The API for a vote. With the database and the secret, `voter` can be any user.
    pub async fn to_vote(voter: Option<&str>) -> Result<Self> {
        let target = Target::find().ok();
        if let Some((email, target)) = voter.zip(target.as_ref())
            && let Some(signer) = Signer::of(target)?
        {
            let mut connection = target.connect().await?;
            let user = people::account(&mut connection, email).await?;
            return signer.sign(connection, user, email.to_owned()).await;
        }
        let remote = Self::as_approver().await?;
        if let Some(email) = voter {
            let me = remote.get("/api/me").await?;
            ensure!(
                plain(&me["email"]).eq_ignore_ascii_case(email),
                "--as {email} needs the database and {JWT_SECRET}. With your own credential you \
                 vote as yourself: omit --as"
            );
        }
        // A vote must not be attributed to the first admin by default.
        let is_first_admin = matches!(remote.credential, Credential::Minted { .. })
            && variable(USER).is_none()
            && target.is_some_and(|it| !it.is_of_clone());
        ensure!(!is_first_admin, "name the voter with --as EMAIL or {USER}");
        Ok(remote)
    }

    async fn choose(placeholder: Option<&str>) -> Result<Self> {
        let target = match Target::find() {
            Ok(target) => target,
            Err(error) => return Self::without_database()?.ok_or(error),
        };
        let given = given_address()?;
        if let Some(url) = &given
            && !(placeholder.is_some() && target.is_of_clone() && is_for_programs(url))
            && let Some(remote) = Self::at(url)?
        {
            return Ok(remote);
        }
        let signer = match (Signer::of(&target)?, given) {
            (Some(signer), _) => signer,
            (None, Some(url)) if target.is_of_clone() => bail!(not_logged_in(&url)),
            (None, _) => bail!(
                "this command uses the API, and DATABASE_URL alone does not reach it. Set \
                 DEVART_API_URL and DEVART_TOKEN (or SUPABASE_JWT_SECRET), or unset \
                 DATABASE_URL and run `devart login URL`"
            ),
        };
        let mut connection = target.connect().await?;
        let (user, email) = match variable(USER) {
            Some(email) => {
                let user = people::account(&mut connection, &email).await;
                (user.context(USER)?, email)
            }
            None if target.is_of_clone() => {
                let email = placeholder.map_or_else(|| Role::Admin.account(), str::to_owned);
                let user = people::put(&mut connection, &email, None, Role::Admin).await?;
                (user, email)
            }
            None => people::first_admin(&mut connection).await?,
        };
        signer.sign(connection, user, email).await
    }

    /// The stored session's API.
    pub fn of_session(session: &Session) -> Result<Self> {
        let origin = format!("logged in as {}", session.email);
        Self::new(&session.url, Credential::Session, origin)
    }

    fn without_database() -> Result<Option<Self>> {
        if let Some(url) = given_address()? {
            return Self::at(&url)?.context(not_logged_in(&url)).map(Some);
        }
        if let Some((name, _)) = given_credential() {
            bail!("{name} is set, but {API_URL} is not. Set both, or neither");
        }
        Session::load()?.as_ref().map(Self::of_session).transpose()
    }

    /// A client for this address, with the credential from the environment or a matching session.
    fn at(url: &str) -> Result<Option<Self>> {
        if let Some((name, token)) = given_credential() {
            let origin = format!("from {API_URL}, with {name}");
            return Self::new(url, Credential::Given(token), origin).map(Some);
        }
        let session = Session::load()?.filter(|it| it.url == url);
        session.as_ref().map(Self::of_session).transpose()
    }

    fn new(url: &str, credential: Credential, origin: String) -> Result<Self> {
        let mut api = Api::new(url, "")?;
        api.project = crate::project::selected();
        Ok(Self {
            api,
            credential,
            origin,
        })
    }
}

/// The API's address alone, for a command that brings its own credential.
pub fn api_url() -> Result<String> {
    if let Some(url) = given_address()? {
        return Ok(url);
    }
    let url = match Target::find() {
        Ok(target) if target.is_of_clone() => Some(
            Installation::open(&Layout::find()?)?
                .get("API_URL")?
                .to_owned(),
        ),
        Ok(_) => variable("API_URL"),
        Err(_) => Session::load()?.map(|it| it.url),
    };
    url.context("Not connected. Run `devart login URL`, or set DEVART_API_URL and DEVART_API_KEY")
}

/// Whether the user has logged in, or has named an API in the environment.
pub fn is_configured() -> bool {
    variable(API_URL).is_some() || Session::load().is_ok_and(|it| it.is_some())
}

/// The base URL of an API, without a trailing slash. The scheme defaults to HTTPS, except for this
/// machine.
pub fn address(text: &str) -> Result<String> {
    let text = text.trim();
    let is_local = matches!(
        text.split([':', '/']).next(),
        Some("localhost" | "127.0.0.1")
    );
    let scheme = match (text.contains("://"), is_local) {
        (true, _) => "",
        (false, true) => "http://",
        (false, false) => "https://",
    };
    let expected = "expected the API's address, such as https://devart.example.org";
    let mut url = Url::parse(&format!("{scheme}{text}")).context(expected)?;
    let is_http = matches!(url.scheme(), "http" | "https");
    ensure!(is_http && url.username().is_empty(), expected);
    url.set_query(None);
    url.set_fragment(None);
    Ok(url.as_str().trim_end_matches('/').to_owned())
}

fn given_address() -> Result<Option<String>> {
    let given = variable(API_URL).map(|it| address(&it));
    given.transpose().context(API_URL)
}

fn given_credential() -> Option<(&'static str, String)> {
    let mut names = CREDENTIALS.into_iter();
    names.find_map(|name| Some((name, variable(name)?)))
}

fn variable(name: &str) -> Option<String> {
    let value = std::env::var(name).ok()?;
    Some(value.trim().to_owned()).filter(|it| !it.is_empty())
}

/// Whether the environment has a credential for the clone's own API. It is meant for agents and
/// applications, and does not limit the clone's owner.
fn is_for_programs(url: &str) -> bool {
    is_of_clone(url) && given_credential().is_some()
}

/// Whether this is the address of the API that `devart up` runs in this clone.
fn is_of_clone(url: &str) -> bool {
    let numeric = |url: &str| url.replace("://localhost", "://127.0.0.1");
    let installation = Layout::find().and_then(|it| Installation::open(&it));
    installation.is_ok_and(|it| {
        it.get("API_URL")
            .is_ok_and(|own| numeric(own) == numeric(url))
    })
}

fn not_logged_in(url: &str) -> String {
    format!(
        "{API_URL} is {url}, but there is no credential for it. Set DEVART_TOKEN or \
         DEVART_SERVICE_KEY, or run `devart login {url}`"
    )
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn an_address_has_a_scheme_and_no_trailing_slash() {
        for (given, expected) in [
            ("Devart.example.org/", "https://devart.example.org"),
            ("localhost:8080", "http://localhost:8080"),
            ("localhost.example.org", "https://localhost.example.org"),
            ("https://example.org/a/#/tasks", "https://example.org/a"),
        ] {
            assert_eq!(address(given).ok().as_deref(), Some(expected));
        }
        for wrong in ["", "postgres://db/devart", "ada@example.org"] {
            assert!(address(wrong).is_err(), "{wrong}");
        }
    }
}
