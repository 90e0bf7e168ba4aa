//! OpenTelemetry's standard variables. An empty one counts as unset.

use anyhow::{Context, Result, bail};
use percent_encoding::percent_decode_str;
use reqwest::Url;
use reqwest::header::{HeaderMap, HeaderName, HeaderValue};
use secrecy::{ExposeSecret, SecretString};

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
        let list = self
            .otlp_headers
            .as_ref()
            .map_or("", |it| it.expose_secret());
        let pairs = list.split(',').filter(|pair| !pair.trim().is_empty());
        let headers: Option<HeaderMap> = pairs.map(header).collect();
        headers.context("OTEL_EXPORTER_OTLP_HEADERS must be NAME=VALUE pairs separated by commas")
    }

    pub(super) fn service_name(&self) -> &str {
        given(&self.otlp_service_name).unwrap_or("devart")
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

fn header(pair: &str) -> Option<(HeaderName, HeaderValue)> {
    let (name, value) = pair.split_once('=')?;
    let bytes: Vec<u8> = percent_decode_str(value.trim()).collect();
    let mut value = HeaderValue::from_bytes(&bytes).ok()?;
    value.set_sensitive(true);
    Some((name.trim().parse().ok()?, value))
}
