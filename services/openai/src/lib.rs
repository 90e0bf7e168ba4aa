//! The bridge that embeds knowledge: texts that the database wants vectors of go to OpenAI, or to
//! whoever speaks like it, and are paid for; without either a small model in this process does it,
//! and without its file a hash of the words.
//!
//! ```text
//! outbox ("there is work") ──► handler ──► store: claim a batch, with money held for it
//!                                 │            ▲ vectors, what they cost, what was refused
//!                                 └──► embedder (provider or local) ──┘
//! ```
//!
//! Any number may run: a batch is taken by a lease, and comes back when its bridge dies.

mod batch;
pub mod config;
mod embedder;
mod handler;
pub mod local;
mod provider;
mod store;

use std::sync::Arc;
use std::time::Duration;

use clap::Parser;
use devart_kit::endpoint::ReadyCheck;
use devart_kit::outbox::OutboxHandler;
use devart_kit::sidecar::Sidecar;

use config::Config;
use embedder::Embedder;
use handler::Embeddings;
use store::{Offer, Store};

/// How often the database is told what embeds, until it has heard it.
const BETWEEN_ATTEMPTS: Duration = Duration::from_secs(1);

/// The process, from its settings to its orderly end. Here and not in `main.rs`, where all that
/// this library has compiled of other crates would be compiled again.
///
/// # Errors
/// When a setting is unusable, the address of health and metrics is taken, or the database role may
/// not deliver the topic.
#[tokio::main]
pub async fn main() -> anyhow::Result<()> {
    let config = Config::parse();
    let sidecar = Sidecar::start(config.sidecar.clone(), "devart-openai")?;
    sidecar.lead(|sidecar| run(&config, sidecar)).await
}

/// Embeds until the process is asked to stop. Needs neither a provider nor the database to be up.
async fn run(config: &Config, mut sidecar: Sidecar) -> anyhow::Result<()> {
    let embedder = Arc::new(Embedder::new(config)?);
    let (offer, store) = (embedder.offer(), Store::new(sidecar.database.pool.clone()));
    let handler = Arc::new(Embeddings::new(
        embedder,
        store.clone(),
        sidecar.shutdown.clone(),
    ));
    let asked = Arc::clone(&handler);
    let trouble: ReadyCheck = Arc::new(move || {
        let handler = Arc::clone(&asked);
        Box::pin(async move { handler.trouble().await })
    });
    let _endpoint = sidecar.open(trouble).await?;
    // Before any work: this process may be unable to embed with the previous model.
    let selected = sidecar
        .shutdown
        .run_until_cancelled(select_model(&store, &offer));
    selected.await.transpose()?;
    sidecar.deliver(handler).await
}

/// Makes the offered model the current one. At the first start of an installation there is no schema
/// yet, so this retries.
///
/// # Errors
/// When the database refuses the model or a setting.
async fn select_model(store: &Store, offer: &Offer) -> anyhow::Result<()> {
    let model = offer.model.as_str();
    let mut attempts = 0_u64;
    while let Err(error) = store.use_embedder(offer).await {
        if let Some(refusal) = error.as_database_error() {
            let (code, reason) = (refusal.code().unwrap_or_default(), refusal.message());
            match &*code {
                "55000" => anyhow::bail!(
                    "{reason}. To keep the stored vectors, restore the settings of their model \
                     (OPENAI_MODEL_DIR for {}, otherwise OPENAI_API_KEY, OPENAI_BASE_URL and \
                     OPENAI_EMBEDDING_MODEL). To re-embed everything, set \
                     OPENAI_EMBEDDING_MODEL={model}",
                    local::NAME
                ),
                // Another bridge's login, which the outbox worker reports.
                "42501" => return Ok(()),
                code if code.starts_with("22") || code == "23514" => {
                    anyhow::bail!("the database refused the embedding settings: {reason}")
                }
                _ => {}
            }
        }
        attempts += 1;
        if attempts.is_multiple_of(60) {
            tracing::warn!(%error, "cannot select the embedding model yet: {error}");
        }
        tokio::time::sleep(BETWEEN_ATTEMPTS).await;
    }
    tracing::info!(model, "knowledge is embedded by {model}");
    Ok(())
}
