//! OpenTelemetry's standard variables. An empty one counts as unset.

use std::collections::BTreeMap;

use anyhow::{Context, Result, bail};
use percent_encoding::percent_decode_str;
use reqwest::Url;
use reqwest::header::{HeaderMap, HeaderName, HeaderValue};
use secrecy::{ExposeSecret, SecretString};

const SERVICE_NAME: &str = "service.name";

/// The settings of the trace exporter.
#[derive(Debug, Clone, clap::Args)]
pub struct TraceArgs {
    /// Base URL of an OTLP/HTTP backend. Traces are sent to its path /v1/traces.
    #[arg(long, env = "OTEL_EXPORTER_OTLP_ENDPOINT", hide_env_values = true)]
    otlp_endpoint: Option<String>,

    /// The complete URL for traces. It overrides the base URL.
    #[arg(
        long,
        env = "OTEL_EXPORTER_OTLP_TRACES_ENDPOINT",
        hide_env_values = true
    )]
    otlp_traces_endpoint: Option<String>,

    /// Headers for the backend, as NAME=VALUE pairs separated by commas.
    #[arg(long, env = "OTEL_EXPORTER_OTLP_HEADERS", hide_env_values = true)]
    otlp_headers: Option<SecretString>,

    /// Headers for traces. They replace OTEL_EXPORTER_OTLP_HEADERS.
    #[arg(
        long,
        env = "OTEL_EXPORTER_OTLP_TRACES_HEADERS",
        hide_env_values = true
    )]
    otlp_traces_headers: Option<SecretString>,

    /// Attributes of every trace, as NAME=VALUE pairs separated by commas.
    #[arg(long, env = "OTEL_RESOURCE_ATTRIBUTES")]
    otlp_resource_attributes: Option<String>,

    /// The service name in traces, if it is not devart.
    #[arg(long, env = "OTEL_SERVICE_NAME")]
    otlp_service_name: Option<String>,

    /// With true, traces include prompts, responses, and the arguments and results of tools.
    #[arg(long, env = "OTEL_INSTRUMENTATION_GENAI_CAPTURE_MESSAGE_CONTENT")]
    otlp_capture_content: Option<String>,
}

impl TraceArgs {
    pub(super) fn url(&self) -> Result<Option<Url>> {
        let (variable, url) = match (
            given(&self.otlp_traces_endpoint),
            given(&self.otlp_endpoint),
        ) {
            (Some(url), _) => ("OTEL_EXPORTER_OTLP_TRACES_ENDPOINT", url.to_owned()),
            (None, Some(base)) => (
                "OTEL_EXPORTER_OTLP_ENDPOINT",
                format!("{}/v1/traces", base.trim_end_matches('/')),
            ),
            (None, None) => return Ok(None),
        };
        match Url::parse(&url) {
            Ok(url) if matches!(url.scheme(), "http" | "https") => Ok(Some(url)),
            _ => bail!("{variable} must be an http:// or https:// URL"),
        }
    }

    pub(super) fn headers(&self) -> Result<HeaderMap> {
        let [traces, all] = [&self.otlp_traces_headers, &self.otlp_headers]
            .map(|list| list.as_ref().map_or("", |it| it.expose_secret().trim()));
        let (variable, list) = match traces {
            "" => ("OTEL_EXPORTER_OTLP_HEADERS", all),
            _ => ("OTEL_EXPORTER_OTLP_TRACES_HEADERS", traces),
        };
        let headers: Option<HeaderMap> = pairs(list).map(header).collect();
        headers.with_context(|| format!("{variable} must be NAME=VALUE pairs separated by commas"))
    }

    /// The attributes of the resource. A malformed list is not worth stopping webhooks for.
    pub(super) fn resource(&self) -> BTreeMap<String, String> {
        let list = given(&self.otlp_resource_attributes).unwrap_or_default();
        let mut resource = BTreeMap::from([(SERVICE_NAME.to_owned(), "devart".to_owned())]);
        match pairs(list).map(attribute).collect::<Option<Vec<_>>>() {
            Some(attributes) => resource.extend(attributes),
            None => tracing::error!(
                "ignoring OTEL_RESOURCE_ATTRIBUTES: it must be NAME=VALUE pairs separated by commas"
            ),
        }
        if let Some(name) = given(&self.otlp_service_name) {
            resource.insert(SERVICE_NAME.to_owned(), name.to_owned());
        }
        resource
    }

    pub(super) fn captures_content(&self) -> Result<bool> {
        let mode = given(&self.otlp_capture_content).unwrap_or("false");
        match mode.to_lowercase().as_str() {
            "true" | "span_only" | "span_and_event" => Ok(true),
            "false" | "no_content" | "event_only" => Ok(false),
            _ => bail!("OTEL_INSTRUMENTATION_GENAI_CAPTURE_MESSAGE_CONTENT must be true or false"),
        }
    }
}

fn given(value: &Option<String>) -> Option<&str> {
    value.as_deref().map(str::trim).filter(|it| !it.is_empty())
}

fn pairs(list: &str) -> impl Iterator<Item = &str> {
    list.split(',').filter(|pair| !pair.trim().is_empty())
}

fn attribute(pair: &str) -> Option<(String, String)> {
    let decode = |text: &str| {
        Some(
            percent_decode_str(text.trim())
                .decode_utf8()
                .ok()?
                .into_owned(),
        )
    };
    let (name, value) = pair.split_once('=')?;
    decode(name).filter(|it| !it.is_empty()).zip(decode(value))
}

fn header(pair: &str) -> Option<(HeaderName, HeaderValue)> {
    let (name, value) = pair.split_once('=')?;
    let bytes: Vec<u8> = percent_decode_str(value.trim()).collect();
    let mut value = HeaderValue::from_bytes(&bytes).ok()?;
    value.set_sensitive(true);
    Some((name.trim().parse().ok()?, value))
}
