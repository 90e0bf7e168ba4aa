//! Providers: where calls go and with which key. They are configuration, never rows, so that no API
//! user can send a key elsewhere.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::{PoisonError, RwLock};
use std::time::Duration;

use anyhow::{Context, anyhow, bail, ensure};
use axum::http::header::CONTENT_TYPE;
use axum::http::{HeaderMap, HeaderValue};
use devart_kit::http_client;
use reqwest::{Client, ClientBuilder, Proxy, Response, Url};
use secrecy::{ExposeSecret, SecretString};
use serde_json::{Value, json};

use crate::config::Config;
use crate::endpoint::Endpoint;
use crate::fixed_headers::FixedHeaders;
use crate::gemini;
use crate::incoming::Call;
use crate::key_file::KeyFile;

const PREFIX: &str = "GATEWAY_PROVIDER_";
const CONNECT_TIMEOUT: Duration = Duration::from_secs(10);
const OLLAMA_PORT: u16 = 11434;
const ANTHROPIC_VERSION: &str = "2023-06-01";

/// A shorter key is a placeholder, such as `none`, and would match ordinary words.
const SHORTEST_SECRET: usize = 8;

/// Providers that need only a key: the name, the variables of the vendor's own client, and the URL.
const VENDORS: [(&str, &str, &str, &str); 3] = [
    (
        "OPENAI",
        "OPENAI_API_KEY",
        "OPENAI_BASE_URL",
        "https://api.openai.com/v1",
    ),
    (
        "ANTHROPIC",
        "ANTHROPIC_API_KEY",
        "ANTHROPIC_BASE_URL",
        "https://api.anthropic.com",
    ),
    (
        "GEMINI",
        "GEMINI_API_KEY",
        "GOOGLE_GEMINI_BASE_URL",
        "https://generativelanguage.googleapis.com",
    ),
];

type Environment = BTreeMap<String, String>;

/// The API that a provider implements.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
enum Kind {
    OpenAi,
    Anthropic,
    Gemini,
}

/// One provider.
pub(crate) struct Provider {
    pub name: String,
    kind: Kind,
    /// Up to and including the API version.
    base: Url,
    key: Option<SecretString>,
    /// Takes precedence over `key`.
    key_file: Option<KeyFile>,
    headers: FixedHeaders,
    client: Client,
    /// The models for which it has refused `stream_options`.
    without_stream_options: RwLock<BTreeSet<String>>,
}

/// All providers, by name.
pub struct Providers(BTreeMap<String, Provider>);

impl Providers {
    /// Reads the providers from the environment of this process.
    ///
    /// # Errors
    /// When a provider's settings are incomplete or unusable. No key is repeated.
    pub fn from_environment(config: &Config) -> anyhow::Result<Self> {
        let variables = std::env::vars_os().filter_map(|(name, value)| {
            Some((name.into_string().ok()?, value.to_str()?.trim().to_owned()))
        });
        Self::of(variables.filter(|it| !it.1.is_empty()).collect(), config)
    }

    fn of(mut environment: Environment, config: &Config) -> anyhow::Result<Self> {
        add_vendors(&mut environment);
        let mut names = BTreeSet::new();
        for variable in environment.keys().filter_map(|it| it.strip_prefix(PREFIX)) {
            match variable.rsplit_once('_') {
                Some((name, "URL" | "KEY" | "KIND" | "HEADERS")) => names.insert(name),
                _ if variable.ends_with("_KEY_FILE") => {
                    names.insert(variable.trim_end_matches("_KEY_FILE"))
                }
                _ => bail!(
                    "{PREFIX}{variable} is unknown: it must end in _URL, _KEY, _KEY_FILE, _KIND or \
                     _HEADERS"
                ),
            };
        }
        let providers = names.into_iter().map(|name| {
            let provider = Provider::of(name, &environment, config)?;
            Ok((provider.name.clone(), provider))
        });
        providers.collect::<anyhow::Result<_>>().map(Self)
    }

    /// Logs the key files that are unusable. The program that writes one may not have started yet.
    pub(crate) async fn read_key_files(&self) {
        for provider in self.0.values() {
            if let Some(file) = &provider.key_file {
                let _ = file.key().await;
            }
        }
    }

    pub(crate) fn get(&self, name: &str) -> Option<&Provider> {
        self.0.get(name)
    }

    /// The provider for a request that names no model: `openai`, or else the only one of that kind.
    pub(crate) fn for_conversations(&self) -> Option<&Provider> {
        let mut of_kind = self.0.values().filter(|it| it.kind == Kind::OpenAi);
        let only = of_kind.next().filter(|_| of_kind.next().is_none());
        self.get("openai").or(only)
    }

    pub(crate) fn names(&self) -> String {
        let names: Vec<&str> = self.0.keys().map(String::as_str).collect();
        match names.is_empty() {
            true => "none".to_owned(),
            false => names.join(", "),
        }
    }

    /// The details of each provider that users may see, which exclude its URL and key.
    pub(crate) fn summary(&self) -> Value {
        let summary = |it: &Provider| {
            let kind = format!("{:?}", it.kind).to_lowercase();
            (
                it.name.clone(),
                json!({"kind": kind, "has_key": it.key.is_some() || it.key_file.is_some()}),
            )
        };
        self.0.values().map(summary).collect()
    }

    /// Each provider's kind, as `begin_model_call` takes them.
    pub(crate) fn kinds(&self) -> Value {
        let kind = |it: &Provider| (it.name.clone(), format!("{:?}", it.kind));
        self.0.values().map(kind).collect()
    }
}

/// Adds the providers that are configured by a vendor's own variables. A vendor's key goes to the
/// vendor's base URL variable, if that is set, and never to a URL that was configured separately.
fn add_vendors(environment: &mut Environment) {
    for (name, key_variable, url_variable, default_url) in VENDORS {
        let (key, url) = (format!("{PREFIX}{name}_KEY"), format!("{PREFIX}{name}_URL"));
        if environment.contains_key(&url) {
            continue;
        }
        let kind = format!("{PREFIX}{name}_KIND");
        // Ignore a devart key in a vendor's variable: it is meant for a client of the gateway.
        let is_vendors = |key: &&String| !matches!(key.get(..4), Some("dva_" | "dvg_" | "dvk_"));
        if environment.contains_key(&key) || environment.contains_key(&format!("{key}_FILE")) {
            environment.insert(url, default_url.to_owned());
        } else if let Some(value) = environment.get(key_variable).filter(is_vendors).cloned() {
            let base = environment.get(url_variable).cloned();
            environment.insert(url, base.unwrap_or_else(|| default_url.to_owned()));
            environment.insert(key, value);
        } else {
            continue;
        }
        // A provider `gemini` with a URL of its own has the kind openai by default.
        environment.entry(kind).or_insert(name.to_owned());
    }
}

impl Provider {
    fn of(name: &str, environment: &Environment, config: &Config) -> anyhow::Result<Self> {
        let setting = |what: &str| environment.get(&format!("{PREFIX}{name}_{what}"));
        let kind = match setting("KIND").map(|it| it.to_lowercase()).as_deref() {
            Some("anthropic") => Kind::Anthropic,
            None if name == "ANTHROPIC" => Kind::Anthropic,
            Some("gemini") => Kind::Gemini,
            Some("openai") | None => Kind::OpenAi,
            Some(_) => bail!("{PREFIX}{name}_KIND must be openai, anthropic or gemini"),
        };
        let url = setting("URL").with_context(|| format!("{PREFIX}{name}_URL is not set"))?;
        let base = base_url(url, kind).with_context(|| {
            format!("{PREFIX}{name}_URL must be a URL such as http://localhost:11434/v1")
        })?;
        let key = setting("KEY");
        ensure!(
            key.is_none_or(|key| key.bytes().all(|byte| byte.is_ascii_graphic())),
            "{PREFIX}{name}_KEY has a space or a character that is not ASCII"
        );
        let variable = format!("{PREFIX}{name}_KEY_FILE");
        let key_file = setting("KEY_FILE").map(|path| KeyFile::new(variable, path));
        let headers = FixedHeaders::parse(setting("HEADERS").map_or("", String::as_str));
        Ok(Self {
            name: name.to_lowercase(),
            headers: headers.map_err(|problem| anyhow!("{PREFIX}{name}_HEADERS {problem}"))?,
            key_file,
            kind,
            client: client(&base, config)?,
            base,
            without_stream_options: RwLock::default(),
            key: key.map(|key| key.as_str().into()),
        })
    }

    pub fn is_anthropic(&self) -> bool {
        self.kind == Kind::Anthropic
    }

    pub fn is_gemini(&self) -> bool {
        self.kind == Kind::Gemini
    }

    /// The member for a cap that the gateway adds to a chat completion. OpenAI's reasoning models
    /// refuse `max_tokens` wherever they are hosted, and many other servers know nothing else.
    pub fn chat_cap_name(&self, upstream: &str) -> &'static str {
        let host = self.base.host_str().unwrap_or_default();
        let is_openai = matches!(self.name.as_str(), "openai" | "azure")
            || host.ends_with(".openai.com")
            || host.ends_with(".azure.com");
        let is_reasoning = matches!(
            upstream.as_bytes(),
            [b'o', b'1'..=b'9', ..] | [b'g', b'p', b't', b'-', b'5'..=b'9', ..]
        );
        match (is_openai || is_reasoning) && !self.obeys_only_max_tokens() {
            true => "max_completion_tokens",
            false => "max_tokens",
        }
    }

    /// Whether it accepts `max_completion_tokens` but ignores it, which would break a budget.
    pub fn obeys_only_max_tokens(&self) -> bool {
        let host = self.base.host_str().unwrap_or_default();
        let is = |vendor: &str| self.name.contains(vendor) || host.contains(vendor);
        is("ollama") || is("deepseek") || self.base.port() == Some(OLLAMA_PORT)
    }

    pub fn takes_stream_options(&self, upstream: &str) -> bool {
        let refused = self.without_stream_options.read();
        !refused
            .unwrap_or_else(PoisonError::into_inner)
            .contains(upstream)
    }

    pub fn refuse_stream_options(&self, upstream: &str) {
        let refused = self.without_stream_options.write();
        refused
            .unwrap_or_else(PoisonError::into_inner)
            .insert(upstream.to_owned());
    }

    /// The message for a client when this provider responds with 401.
    pub fn key_problem(&self) -> String {
        let (name, upper) = (&self.name, self.name.to_uppercase());
        if let Some(file) = &self.key_file {
            return format!(
                "The provider {name} rejected the gateway's provider key. Your devart key is \
                 valid. Renew the key in {}.",
                file.variable
            );
        }
        let vendor = VENDORS.iter().find(|it| it.0 == upper);
        let vendor = vendor.map(|it| format!("{} or ", it.1)).unwrap_or_default();
        let problem = match self.key {
            Some(_) => "rejected the gateway's provider key",
            None => "requires a provider key, and the gateway has none",
        };
        format!(
            "The provider {name} {problem}. Your devart key is valid. Set \
             {vendor}{PREFIX}{upper}_KEY and restart the gateway."
        )
    }

    /// Adds this provider's fixed headers and its key. Fails with the reason if its key file is
    /// unusable.
    pub async fn authorize(
        &self,
        route: Endpoint,
        mut headers: HeaderMap,
    ) -> Result<HeaderMap, String> {
        self.headers.apply(&mut headers);
        let key = match &self.key_file {
            Some(file) => Some(file.key().await?),
            None => self.key.clone(),
        };
        if let Some(key) = key.as_ref().map(ExposeSecret::expose_secret) {
            let (name, value) = if key.starts_with("Bearer ") {
                ("authorization", key.to_owned())
            } else if self.is_anthropic() && route.is_anthropic() {
                ("x-api-key", key.to_owned())
            } else if route.is_gemini() {
                ("x-goog-api-key", key.to_owned())
            } else {
                ("authorization", format!("Bearer {key}"))
            };
            let mut value = HeaderValue::try_from(value).expect("the key was checked when read");
            value.set_sensitive(true);
            headers.insert(name, value);
        }
        Ok(headers)
    }

    /// Sends a request with the headers that [`Self::authorize`] returned.
    pub async fn post(
        &self,
        call: &Call,
        upstream: &str,
        mut headers: HeaderMap,
        body: Vec<u8>,
    ) -> reqwest::Result<Response> {
        let (route, mut query) = (call.request.route, call.query.as_deref());
        let mut url = self.base.clone();
        let base = self.base.path().trim_end_matches('/');
        // Google serves OpenAI's API one level below its own.
        url.set_path(&if route.is_gemini() {
            query = call.request.streamed.then_some("alt=sse");
            let base = base.strip_suffix("/openai").unwrap_or(base);
            format!("{base}{}", gemini::path(&call.request, upstream))
        } else if self.is_gemini() {
            format!("{base}/openai{}", route.path())
        } else {
            format!("{base}{}", route.path())
        });
        let queries: Vec<&str> = self.base.query().into_iter().chain(query).collect();
        url.set_query(Some(queries.join("&").as_str()).filter(|it| !it.is_empty()));
        headers.insert(CONTENT_TYPE, HeaderValue::from_static("application/json"));
        let is_native = self.kind == Kind::Anthropic && route.is_anthropic();
        if is_native {
            let version = HeaderValue::from_static(ANTHROPIC_VERSION);
            headers.entry("anthropic-version").or_insert(version);
        }
        let request = self.client.post(url).headers(headers).body(body);
        request.send().await
    }

    /// The text without this provider's key, which some providers repeat in their errors.
    pub fn redact(&self, text: &str) -> String {
        let recent = self.key_file.as_ref().map(KeyFile::recent_keys);
        let keys = self.key.iter().chain(recent.iter().flatten());
        let mut keys: Vec<&str> = keys
            .map(|it| it.expose_secret().trim_start_matches("Bearer "))
            .collect();
        keys.extend(self.headers.secrets());
        keys.retain(|it| it.len() >= SHORTEST_SECRET);
        // Longest first, because a key file that was read during a write yields a prefix of the
        // real key.
        keys.sort_by_key(|it| std::cmp::Reverse(it.len()));
        keys.into_iter()
            .fold(text.to_owned(), |text, key| text.replace(key, "[redacted]"))
    }
}

/// Why a request failed, without the URL, which may hold a secret.
pub(crate) fn cause(error: reqwest::Error) -> String {
    http_client::root_cause(&error.without_url())
}

/// Parses a base URL, and appends the API version if it is missing. Anthropic's clients take the
/// base URL without `/v1`, and users often leave it out for others.
fn base_url(text: &str, kind: Kind) -> Option<Url> {
    let mut url: Url = text.parse().ok()?;
    let path = url.path().trim_end_matches('/').to_owned();
    if kind == Kind::Gemini && !path.contains("/v1") {
        url.set_path(&format!("{path}/v1beta"));
    } else if path.is_empty() || (kind == Kind::Anthropic && !path.ends_with("/v1")) {
        url.set_path(&format!("{path}/v1"));
    }
    matches!(url.scheme(), "http" | "https").then_some(url)
}

/// The proxy and timeouts for a provider or a tool server.
pub(crate) fn client_builder(url: &Url, config: &Config) -> anyhow::Result<ClientBuilder> {
    Ok(http_client::through(own_proxy(config)?, url.as_str())?
        .connect_timeout(CONNECT_TIMEOUT)
        .read_timeout(Duration::from_secs(config.timeout_seconds)))
}

pub(crate) fn own_proxy(config: &Config) -> anyhow::Result<Option<Proxy>> {
    let proxy = config.proxy_url.as_ref().map(ExposeSecret::expose_secret);
    let proxy = proxy.filter(|it| !it.is_empty()).map(Proxy::https);
    proxy
        .transpose()
        .ok()
        .context("GATEWAY_PROXY_URL is not a valid URL")
}

fn client(base: &Url, config: &Config) -> anyhow::Result<Client> {
    let client = client_builder(base, config)?.build();
    client.map_err(|error| anyhow!("cannot create an HTTP client: {}", cause(error)))
}

#[cfg(test)]
mod tests {
    use clap::Parser;

    use super::*;

    fn providers(variables: &[(&str, &str)]) -> anyhow::Result<Providers> {
        http_client::install_ring();
        let config = Config::parse_from(["gateway", "--database-url", "postgres://"]);
        let pair = |(name, value): &(&str, &str)| ((*name).to_owned(), (*value).to_owned());
        Providers::of(variables.iter().map(pair).collect(), &config)
    }

    #[test]
    fn a_vendors_key_is_enough_and_goes_where_its_own_client_would_send_it() {
        let providers = providers(&[
            ("ANTHROPIC_API_KEY", "a"),
            ("OPENAI_API_KEY", "o"),
            ("OPENAI_BASE_URL", "http://localhost:1/proxy"),
            ("GATEWAY_PROVIDER_MY_OLLAMA_URL", "http://localhost:11434"),
        ])
        .expect("valid");
        let base = |name| providers.get(name).expect(name).base.to_string();
        assert_eq!(base("anthropic"), "https://api.anthropic.com/v1");
        assert_eq!(base("openai"), "http://localhost:1/proxy");
        assert_eq!(base("my_ollama"), "http://localhost:11434/v1");
        assert_eq!(providers.kinds()["anthropic"], "Anthropic");
    }

    #[test]
    fn a_provider_gemini_with_its_own_url_keeps_the_kind_openai() {
        let key = ("GEMINI_API_KEY", "g");
        let native = providers(&[key]).expect("valid");
        assert_eq!(native.kinds()["gemini"], "Gemini");
        let base = &native.get("gemini").expect("gemini").base;
        assert_eq!(
            base.as_str(),
            "https://generativelanguage.googleapis.com/v1beta"
        );
        let url = (
            "GATEWAY_PROVIDER_GEMINI_URL",
            "http://localhost:1/v1beta/openai",
        );
        let kinds = providers(&[key, url]).expect("valid").kinds();
        assert_eq!(kinds["gemini"], "OpenAi");
    }

    #[test]
    fn a_key_for_the_gateway_itself_gives_no_provider() {
        let providers = providers(&[("OPENAI_API_KEY", "dva_x")]).expect("valid");
        assert_eq!(providers.names(), "none");
    }

    #[test]
    fn a_wrong_setting_is_named_and_its_value_is_not() {
        for (variable, named) in [
            ("GATEWAY_PROVIDER_X_KEY", "GATEWAY_PROVIDER_X_URL"),
            ("GATEWAY_PROVIDER_X_URL", "GATEWAY_PROVIDER_X_URL"),
            ("GATEWAY_PROVIDER_X_KIND", "GATEWAY_PROVIDER_X_KIND"),
            ("GATEWAY_PROVIDER_X_TOKEN", "GATEWAY_PROVIDER_X_TOKEN"),
        ] {
            let error = providers(&[(variable, "hunter2")]).err().expect("refused");
            let error = format!("{error:#}");
            assert!(
                error.contains(named) && !error.contains("hunter2"),
                "{error}"
            );
        }
    }
}
