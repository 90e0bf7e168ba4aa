//! Chooses the API that a command uses: an address in the environment, then this clone, then the
//! stored session.

use anyhow::{Context, Result, bail, ensure};
use devart_common::installation::Installation;
use devart_common::layout::Layout;
use sqlx::Connection;
use url::Url;

use super::{Credential, Remote};
use crate::api::Api;
use crate::people::{self, Role};
use crate::session::Session;
use crate::target::Target;

const API_URL: &str = "DEVART_API_URL";
/// The credential variables, in order of precedence. A command started by the runner has a task
/// token, and must not act as the logged-in user.
const CREDENTIALS: [&str; 3] = ["DEVART_TASK_TOKEN", "DEVART_TOKEN", "DEVART_SERVICE_KEY"];
const USER: &str = "DEVART_USER";
const JWT_SECRET: &str = "SUPABASE_JWT_SECRET";

impl Remote {
    /// For a command that can also use the database: the API, or `None` for the database.
    pub fn instead_of_database(is_read_only: bool) -> Result<Option<Self>> {
        let remote = match Target::find() {
            Ok(target) if !target.is_of_clone() => None,
            Ok(_) => match given_address() {
                // A token for the clone's own API is meant for agents and sandboxes, so use the
                // database.
                Ok(Some(url)) if is_of_clone(&url) && given_credential().is_some() => None,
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

    /// The API, for a command that changes something and cannot use the database.
    pub async fn to_change() -> Result<Self> {
        let remote = Self::to_read().await?;
        remote.announce();
        Ok(remote)
    }

    /// The API with the user's credential. A user who has the database instead gets a token for
    /// `DEVART_USER`; by default for admin@devart.local in a clone, and else for the first admin.
    pub async fn to_read() -> Result<Self> {
        let target = match Target::find() {
            Ok(target) => target,
            Err(error) => return Self::without_database()?.ok_or(error),
        };
        let given = given_address()?;
        if let Some(remote) = given.as_deref().map(Self::at).transpose()?.flatten() {
            return Ok(remote);
        }
        let (url, secret) = match (target.is_of_clone(), given) {
            (true, Some(url)) if !is_of_clone(&url) => bail!(not_logged_in(&url)),
            (true, _) => {
                let installation = Installation::open(&Layout::find()?)?;
                let secret = installation.get(JWT_SECRET)?.to_owned();
                (installation.get("API_URL")?.to_owned(), secret)
            }
            (false, given) => {
                let url = given.or_else(|| variable("API_URL"));
                url.zip(variable(JWT_SECRET)).context(
                    "this command uses the API, and DATABASE_URL alone does not reach it. Set \
                     DEVART_API_URL and DEVART_TOKEN (or SUPABASE_JWT_SECRET), or unset \
                     DATABASE_URL and run `devart login URL`",
                )?
            }
        };
        let mut connection = target.connect().await?;
        let (user, email) = match variable(USER) {
            Some(email) => (
                people::account(&mut connection, &email)
                    .await
                    .context(USER)?,
                email,
            ),
            None if target.is_of_clone() => {
                let email = Role::Admin.account();
                (
                    people::put(&mut connection, &email, None, Role::Admin).await?,
                    email,
                )
            }
            None => people::first_admin(&mut connection).await?,
        };
        connection.close().await?;
        let origin = format!("as {email}");
        let credential = Credential::Minted {
            secret,
            user,
            email,
        };
        Self::new(url.trim_end_matches('/'), credential, origin)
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
