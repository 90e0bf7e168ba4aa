//! The bridge's settings, parsed once at start.

use std::path::PathBuf;

use anyhow::Context;
use clap::Parser;
use devart_core::feature_hashing::DIMENSIONS;
use devart_kit::sidecar::SidecarArgs;
use devart_kit::strong_secret::require_token;
use secrecy::{ExposeSecret, SecretString};

use crate::local;

/// The fallback model, which needs no files.
pub(crate) const HASHING: &str = "feature-hashing";

/// These models run in this process, even if a provider is configured.
pub(crate) const LOCAL: [&str; 2] = [local::NAME, HASHING];

/// OpenAI's API.
const OFFICIAL: &str = "https://api.openai.com/v1";

const SERVICE: &str = "embeddings";

/// The known prices, in US dollars per million tokens.
const PRICES: [(&str, &str); 3] = [
    ("text-embedding-ada-002", "0.10"),
    ("text-embedding-3-small", "0.02"),
    ("text-embedding-3-large", "0.13"),
];

/// Computes embeddings for documents and search queries.
#[derive(Debug, Clone, Parser)]
#[command(name = "devart-openai", version)]
pub struct Config {
    /// API key for OpenAI or for the provider at OPENAI_BASE_URL. Documents are sent there only
    /// if OPENAI_EMBEDDING_MODEL names one of its models.
    #[arg(long, env = "OPENAI_API_KEY", hide_env_values = true)]
    pub openai_api_key: Option<SecretString>,

    /// Base URL of an OpenAI-compatible API, including /v1. Default: OpenAI.
    #[arg(long, env = "OPENAI_BASE_URL", default_value = "")]
    pub openai_base_url: String,

    /// Proxy URL, such as http://user:password@host:port. Overrides DEVART_PROXY_URL.
    #[arg(long, env = "OPENAI_PROXY_URL", hide_env_values = true)]
    pub openai_proxy_url: Option<SecretString>,

    /// The embedding model: a provider's model, all-MiniLM-L6-v2 or feature-hashing. Default: the model
    /// of the stored vectors, otherwise the best local model. Setting a model other than the
    /// current one re-embeds the knowledge base.
    #[arg(long, env = "OPENAI_EMBEDDING_MODEL", default_value = "")]
    pub openai_embedding_model: String,

    /// The vector length to request, up to 1536, for a model whose vectors are longer by default.
    /// Not needed for text-embedding-3-large.
    #[arg(long, env = "OPENAI_EMBEDDING_DIMENSIONS", default_value = "")]
    pub openai_embedding_dimensions: String,

    /// Price per million tokens, in US dollars. Known for OpenAI's models; use 0 for your own
    /// server. Sets only the service's initial price.
    #[arg(long, env = "OPENAI_USD_PER_MILLION_TOKENS", default_value = "")]
    pub openai_usd_per_million_tokens: String,

    /// The service to charge. If missing, it is created with a budget of 10 US dollars a month.
    #[arg(long, env = "OPENAI_SERVICE", default_value = SERVICE)]
    pub openai_service: String,

    /// Directory with model.safetensors and vocab.txt of all-MiniLM-L6-v2. `devart up` downloads
    /// them.
    #[arg(long, env = "OPENAI_MODEL_DIR")]
    pub openai_model_dir: Option<PathBuf>,

    #[command(flatten)]
    pub sidecar: SidecarArgs,
}

/// The settings of an external embedding provider.
pub struct Outside {
    pub url: String,
    pub key: Option<SecretString>,
    pub proxy: Option<SecretString>,
    /// Its model that the operator has named, if any.
    pub model: Option<String>,
    /// The vector length to request from that model, or without one from that of the stored vectors.
    pub dimensions: Option<usize>,
    /// The price of the named model, as a decimal number.
    pub usd_per_million_tokens: Option<String>,
}

impl Config {
    /// Returns the provider's settings, or `None` if neither a key nor a URL is set.
    ///
    /// # Errors
    /// When the key or another setting is invalid, or the model's price is unknown.
    pub fn outside(&self) -> anyhow::Result<Option<Outside>> {
        let key = given(&self.openai_api_key);
        let url = self.openai_base_url.trim().trim_end_matches('/');
        if key.is_none() && url.is_empty() {
            return Ok(None);
        }
        let url = if url.is_empty() { OFFICIAL } else { url };
        if let Some(key) = &key {
            require_token("OPENAI_API_KEY", key.expose_secret(), url)?;
        }
        let model = self.named_model().filter(|it| !LOCAL.contains(it));
        let usd_per_million_tokens = model.map(|it| self.price(it)).transpose()?;
        Ok(Some(Outside {
            url: url.to_owned(),
            key,
            proxy: given(&self.openai_proxy_url),
            model: model.map(str::to_owned),
            dimensions: self.dimensions()?,
            usd_per_million_tokens,
        }))
    }

    /// The model that the operator asked for, if any.
    pub fn named_model(&self) -> Option<&str> {
        Some(self.openai_embedding_model.trim()).filter(|name| !name.is_empty())
    }

    fn dimensions(&self) -> anyhow::Result<Option<usize>> {
        let given = self.openai_embedding_dimensions.trim();
        if given.is_empty() {
            return Ok(None);
        }
        let number = given
            .parse::<usize>()
            .ok()
            .filter(|it| (1..=DIMENSIONS).contains(it));
        number.map(Some).with_context(|| {
            format!("OPENAI_EMBEDDING_DIMENSIONS must be a number from 1 to {DIMENSIONS}")
        })
    }

    /// The name of the service to charge.
    pub fn service(&self) -> &str {
        let name = self.openai_service.trim();
        if name.is_empty() { SERVICE } else { name }
    }

    fn price(&self, model: &str) -> anyhow::Result<String> {
        let given = self.openai_usd_per_million_tokens.trim();
        if !given.is_empty() {
            let is_price = given
                .parse::<f64>()
                .is_ok_and(|it| (0.0..1e6).contains(&it));
            let is_plain = given.bytes().all(|it| it.is_ascii_digit() || it == b'.');
            anyhow::ensure!(
                is_price && is_plain,
                "OPENAI_USD_PER_MILLION_TOKENS must be a number such as 0.02"
            );
            return Ok(given.to_owned());
        }
        let known = PRICES.iter().find(|(name, _)| *name == model);
        let known = known.map(|(_, price)| (*price).to_owned());
        known.with_context(|| {
            format!(
                "OPENAI_USD_PER_MILLION_TOKENS must be set to the price of {model}, or 0 if it is \
                 free"
            )
        })
    }
}

/// Treats an empty variable, common in `.env` files, as unset.
fn given(secret: &Option<SecretString>) -> Option<SecretString> {
    let text = secret.as_ref()?.expose_secret().trim();
    (!text.is_empty()).then(|| text.into())
}

#[cfg(test)]
mod tests {
    use super::*;

    const KEY: &str = "sk-of-the-unit-tests";

    fn parse(arguments: &[&str]) -> Config {
        let always = ["devart-openai", "--database-url", "postgres://a@b/c"];
        Config::parse_from(always.iter().chain(arguments))
    }

    #[test]
    fn no_external_provider_is_used_without_a_key_or_url() {
        let config = parse(&["--openai-api-key", " "]);
        assert!(config.outside().expect("usable").is_none());
    }

    #[test]
    fn placeholder_key_is_accepted_only_for_a_local_server() {
        let refusal = parse(&["--openai-api-key", "any"]).outside();
        let refusal = refusal.err().expect("refused").to_string();
        assert!(refusal.contains("OPENAI_API_KEY"), "{refusal}");
        let here = "http://127.0.0.1:1/v1";
        let config = parse(&["--openai-api-key", "any", "--openai-base-url", here]);
        assert!(config.outside().expect("usable").is_some());
    }

    #[test]
    fn prices_are_known_for_the_models_of_openai_and_must_be_given_for_others() {
        let ada = "--openai-embedding-model=text-embedding-ada-002";
        let config = parse(&["--openai-api-key", KEY, ada]);
        let outside = config.outside().expect("usable").expect("a provider");
        assert_eq!(outside.url, OFFICIAL);
        assert_eq!(outside.usd_per_million_tokens.as_deref(), Some("0.10"));
        // As `.env` files have what is left out.
        let blank = ["--openai-embedding-model=", "--openai-service="];
        let config = parse(&[&["--openai-api-key", KEY][..], &blank].concat());
        let outside = config.outside().expect("usable").expect("a provider");
        assert_eq!((outside.model, config.service()), (None, SERVICE));
        let own = [
            "--openai-embedding-model",
            "own",
            "--openai-base-url",
            "http://127.0.0.1:1/",
        ];
        let refusal = parse(&own).outside().err().expect("refused").to_string();
        assert!(
            refusal.contains("OPENAI_USD_PER_MILLION_TOKENS"),
            "{refusal}"
        );
        let price = |price: &str| {
            // In one word, as -1 would be taken for another option.
            let price = format!("--openai-usd-per-million-tokens={price}");
            let config = parse(&[&own[..], &[price.as_str()]].concat());
            let outside = config.outside().ok().flatten();
            outside.and_then(|it| it.usd_per_million_tokens)
        };
        assert_eq!(price("0").as_deref(), Some("0"));
        for nonsense in ["much", "nan", "-1", "1e3", "1e9"] {
            assert_eq!(price(nonsense), None, "{nonsense}");
        }
    }

    #[test]
    fn dimensions_must_fit_into_the_database() {
        let dimensions = |text: &str| {
            parse(&["--openai-embedding-dimensions", text])
                .dimensions()
                .ok()
        };
        assert_eq!(dimensions(" "), Some(None));
        assert_eq!(dimensions("1536"), Some(Some(1536)));
        for wrong in ["0", "3072", "many"] {
            assert_eq!(dimensions(wrong), None, "{wrong}");
        }
    }
}
