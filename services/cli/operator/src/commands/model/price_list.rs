//! Reads the prices for `devart model update-prices`. The database converts and checks them.

use std::path::Path;
use std::time::Duration;

use anyhow::{Context, Result, anyhow, bail, ensure};
use devart_common::text_file;
use devart_kit::http_client;
use reqwest::redirect::Policy;
use serde_json::Value;
use url::Url;

/// The URL from which genai-prices' own packages download updates.
pub const GENAI_PRICES: &str = "https://genai-prices.pydantic.dev/v1/prices";
const TIMEOUT: Duration = Duration::from_secs(60);
const LARGEST_DOWNLOAD: usize = 32 << 20;
const MOST_REDIRECTS: usize = 5;
/// The members of a model that are kept. The others are mostly prose, and would exceed the API's
/// request size limit.
const USED: [&str; 4] = ["id", "match", "prices", "deprecated"];

/// The entries or providers in a file.
pub fn read(file: &Path) -> Result<Vec<Value>> {
    let name = file.display().to_string();
    ensure!(
        !name.starts_with("https://") && !name.starts_with("http://"),
        "--file takes a file; use --url for an address"
    );
    parse(&text_file::read(file)?).with_context(|| format!("could not use {name}"))
}

/// The entries or providers at a URL. Errors name only its host, since it may hold a secret.
pub async fn download(url: &str) -> Result<Vec<Value>> {
    let url = Url::parse(url).ok();
    let url = url.filter(|it| matches!(it.scheme(), "http" | "https"));
    let url = url.context("--url must begin with https:// or http://; use --file for a file")?;
    let host = url.host_str().unwrap_or_default();
    let body = get(&url).await;
    let body = body.with_context(|| format!("could not download the prices from {host}"))?;
    text_file::decode(&body, None)
        .and_then(|text| parse(&text))
        .with_context(|| format!("could not use the response of {host}"))
}

async fn get(url: &Url) -> Result<Vec<u8>> {
    let explain =
        |error: reqwest::Error| anyhow!("{}", http_client::root_cause(&error.without_url()));
    let client = http_client::toward(url.as_str())?
        .timeout(TIMEOUT)
        .redirect(Policy::limited(MOST_REDIRECTS))
        .https_only(url.scheme() == "https")
        .build()?;
    let mut response = client.get(url.clone()).send().await.map_err(explain)?;
    let status = response.status();
    ensure!(status.is_success(), "the server responded {status}");
    let mut body = Vec::new();
    while let Some(piece) = response.chunk().await.map_err(explain)? {
        body.extend_from_slice(&piece);
        ensure!(
            body.len() <= LARGEST_DOWNLOAD,
            "the response is larger than {} MiB",
            LARGEST_DOWNLOAD >> 20
        );
    }
    Ok(body)
}

fn parse(text: &str) -> Result<Vec<Value>> {
    // Some Windows tools end a file with Ctrl-Z.
    let text = text.trim_end_matches(|it: char| it.is_whitespace() || it == '\u{1a}');
    ensure!(!text.is_empty(), "it is empty");
    ensure!(
        !text.trim_start().starts_with('<'),
        "it is a web page, not JSON. Use the address of the raw file, and check for a proxy's \
         error or sign-in page"
    );
    let mut json: Value = serde_json::from_str(text).context("it is not valid JSON")?;
    let list = json.get_mut("providers").map(Value::take).unwrap_or(json);
    let Value::Array(mut list) = list else {
        bail!("it is neither the data of genai-prices nor an array of catalog entries");
    };
    for provider in list.iter_mut().filter_map(Value::as_object_mut) {
        let Some(Value::Array(models)) = provider.get_mut("models") else {
            continue;
        };
        for model in models.iter_mut().filter_map(Value::as_object_mut) {
            model.retain(|name, _| USED.contains(&name.as_str()));
        }
        provider.retain(|name, _| name == "id" || name == "models");
    }
    Ok(list)
}
