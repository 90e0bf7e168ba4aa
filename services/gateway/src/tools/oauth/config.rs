//! The member `oauth` of a server's entry.

use anyhow::{Result, anyhow, bail, ensure};
use reqwest::Url;
use serde_json::Value;

const ACCOUNTS: [&str; 3] = ["shared", "user", "customer"];

/// The accepted members. The last two belong to other clients, and are ignored.
const MEMBERS: [&str; 9] = [
    "account",
    "clientId",
    "clientSecret",
    "scopes",
    "grant",
    "resource",
    "issuer",
    "callbackPort",
    "redirectUri",
];

#[derive(Clone)]
pub struct OAuthConfig {
    account: &'static str,
    pub client_id: Option<String>,
    pub client_secret: Option<String>,
    /// If empty, the scopes that the server names are used.
    pub scopes: Vec<String>,
    has_client_credentials: bool,
    /// Replaces the parameter of RFC 8707. If it is empty, none is sent.
    pub resource: Option<String>,
    /// The only issuer to accept, even if the authorization server is named otherwise.
    pub issuer: Option<String>,
}

impl OAuthConfig {
    /// Parses the member. Returns `None` without `account`, since other clients have a member
    /// `oauth` too. Errors never contain a value.
    pub fn of(oauth: &Value) -> Result<Option<Self>> {
        let Some(members) = oauth.as_object().filter(|_| !oauth["account"].is_null()) else {
            return Ok(None);
        };
        if let Some(name) = members.keys().find(|it| !MEMBERS.contains(&it.as_str())) {
            bail!(
                "has oauth.{name}, which is none of {}",
                MEMBERS[..7].join(", ")
            );
        }
        let text = |name: &str| match &oauth[name] {
            Value::Null => Ok(None),
            Value::String(text) => Ok(Some(text.clone())),
            Value::Number(number) => Ok(Some(number.to_string())),
            _ => Err(anyhow!("must have a string as oauth.{name}")),
        };
        let Some(account) = ACCOUNTS.into_iter().find(|it| oauth["account"] == *it) else {
            bail!("must set oauth.account to shared, user or customer");
        };
        let scopes = match oauth["scopes"].is_array() {
            true => serde_json::from_value(oauth["scopes"].clone())
                .map_err(|_| anyhow!("must have strings as oauth.scopes"))?,
            false => Vec::from_iter(text("scopes")?),
        };
        let config = Self {
            account,
            client_id: text("clientId")?,
            client_secret: text("clientSecret")?,
            scopes: scopes
                .join(" ")
                .split_whitespace()
                .map(str::to_owned)
                .collect(),
            has_client_credentials: match text("grant")?.as_deref() {
                None | Some("authorization_code") => false,
                Some("client_credentials") => true,
                _ => bail!("must set oauth.grant to authorization_code or client_credentials"),
            },
            resource: text("resource")?,
            issuer: text("issuer")?,
        };
        ensure!(
            config
                .issuer
                .iter()
                .all(|it| Url::parse(it).is_ok_and(|it| it.has_host())),
            "must have a URL as oauth.issuer"
        );
        ensure!(
            config.client_id.is_some() || config.client_secret.is_none(),
            "has oauth.clientSecret without oauth.clientId"
        );
        ensure!(
            !config.has_client_credentials || account == "shared" && config.client_secret.is_some(),
            "has the grant client_credentials, which needs the account shared, clientId and \
             clientSecret"
        );
        Ok(Some(config))
    }

    pub fn account(&self) -> Option<&'static str> {
        (!self.has_client_credentials).then_some(self.account)
    }
}
