//! The settings of a clone. `devart_deployment::settings` says which process gets which.

use anyhow::{Result, bail};
use devart_common::layout::Layout;
pub use devart_deployment::settings::{Settings, of_api, of_bridge, of_gateway, of_realtime};

use crate::ports::Ports;
use crate::secrets::Secrets;
use crate::setup::embedding_model;

/// Everything that is recorded, and what people wrote into `.env`.
pub fn all(layout: &Layout, ports: &Ports, secrets: &Secrets) -> Result<Settings> {
    let mut settings: Settings = secrets.entries(ports)?.into_iter().collect();
    for (name, value) in layout.env_overrides()? {
        settings.entry(name).or_insert(value);
    }
    let model = layout.resolved_state().join(embedding_model::FOLDER);
    settings
        .entry("OPENAI_MODEL_DIR".to_owned())
        .or_insert_with(|| model.display().to_string());
    Ok(settings)
}

/// Refuses what cannot be had here: this API is reached on 127.0.0.1 by our own programs, without
/// TLS.
pub fn refuse_tls(settings: &Settings) -> Result<()> {
    for name in ["API_TLS_CERT", "API_TLS_KEY"] {
        if settings.get(name).is_some_and(|value| !value.is_empty()) {
            bail!(
                "{name} is for an API that you start yourself; `devart up` serves 127.0.0.1 only, \
                 without TLS: remove it from .env"
            );
        }
    }
    Ok(())
}
