//! The embedding bridge for the knowledge base. It runs a small model in this process, or without
//! that model's files uses feature hashing. If a provider's model is named, or has made the stored
//! vectors, it uses OpenAI or a compatible provider instead, and charges the cost.
//!
//! An outbox message wakes `handler`, which claims a batch with a budget hold through `store` and
//! passes it to `embedder`. It then stores the vectors, their cost and any rejected texts.
//!
//! Any number of bridges may run. A batch is leased, and is requeued if its bridge dies.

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
use store::Store;

/// The retry interval for registering the model in the database.
const BETWEEN_ATTEMPTS: Duration = Duration::from_secs(1);

/// Runs the process from configuration to graceful shutdown. This is not in `main.rs`, where the
/// generic code of other crates would be compiled a second time.
///
/// # Errors
/// When a setting is invalid, the health and metrics address is in use, or the database role may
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
    let store = Store::new(sidecar.database.pool.clone());
    let handler = Arc::new(Embeddings::new(
        Arc::clone(&embedder),
        store.clone(),
        sidecar.shutdown.clone(),
    ));
    let asked = Arc::clone(&handler);
    let trouble: ReadyCheck = Arc::new(move || {
        let handler = Arc::clone(&asked);
        Box::pin(async move { handler.trouble().await })
    });
    let _endpoint = sidecar.open(trouble).await?;
    // Select the model before any work starts, because this process may be unable to embed with the
    // previous one.
    let selected = sidecar
        .shutdown
        .run_until_cancelled(select_model(&store, &embedder));
    selected.await.transpose()?;
    sidecar.deliver(handler).await
}

/// Makes the offered model the current one. Retries, because a new installation has no schema yet.
///
/// # Errors
/// When the database refuses the model or a setting.
async fn select_model(store: &Store, embedder: &Embedder) -> anyhow::Result<()> {
    let offer = embedder.offer();
    let model = offer.model.as_str();
    let mut attempts = 0_u64;
    let model = loop {
        let error = match store.use_embedder(&offer).await {
            Ok(selected) => break selected,
            Err(error) => error,
        };
        if let Some(refusal) = error.as_database_error() {
            let (code, reason) = (refusal.code().unwrap_or_default(), refusal.message());
            match &*code {
                "55000" => anyhow::bail!(
                    "{reason}. To keep the stored vectors, restore the settings of their model \
                     (OPENAI_MODEL_DIR for {}, otherwise OPENAI_API_KEY or OPENAI_BASE_URL). To \
                     re-embed everything, set OPENAI_EMBEDDING_MODEL={model}",
                    local::NAME
                ),
                // The login belongs to another bridge. The outbox worker reports that.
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
    };
    embedder.select(&model);
    tracing::info!(model, "knowledge is embedded by {model}");
    Ok(())
}
