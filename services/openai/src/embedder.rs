//! Computes embeddings with a provider, the in-process model or feature hashing.

use std::sync::{Arc, OnceLock};
use std::time::Duration;

use devart_core::feature_hashing::{self, DIMENSIONS};
use tokio::task::spawn_blocking;

use crate::batch::{Batch, Input, Outcome, PutOff};
use crate::config::{Config, HASHING};
use crate::local::{self, Model};
use crate::provider::Provider;
use crate::store::Offer;

/// The model of the mock provider. Like those of feature hashing, its vectors are placeholders.
const MOCK: &str = "stand-in";

/// The batch size for a provider.
const MOST_OUTSIDE: u16 = 256;

/// The batch size for in-process models.
const MOST_LOCAL: u16 = 16;

pub struct Embedder {
    provider: Option<Provider>,
    local: Local,
    offer: Offer,
}

/// The in-process model, loaded on first use.
struct Local {
    files: Option<local::Files>,
    model: OnceLock<Option<Arc<Model>>>,
}

impl Local {
    fn model(&self) -> Option<Arc<Model>> {
        let read = || match self.files.as_ref()?.read() {
            Ok(model) => Some(Arc::new(model)),
            Err(error) => {
                tracing::warn!("{} cannot be used: {error:#}", local::NAME);
                None
            }
        };
        self.model.get_or_init(read).clone()
    }
}

impl Embedder {
    /// # Errors
    /// When a setting is invalid.
    pub fn new(config: &Config) -> anyhow::Result<Self> {
        let outside = config.outside()?;
        let files = config.openai_model_dir.as_deref().map(local::Files::within);
        let local = Local {
            files,
            model: OnceLock::new(),
        };
        let free_models = vec![local::NAME.to_owned(), HASHING.to_owned()];
        let named = config.named_model();
        anyhow::ensure!(
            named != Some(local::NAME) || local.model().is_some(),
            "OPENAI_EMBEDDING_MODEL is {}, but OPENAI_MODEL_DIR does not contain its files",
            local::NAME
        );
        let (model, models) = match &outside {
            // A provider can serve any model, including those used earlier.
            Some(outside) => (outside.model.clone(), None),
            None if local.model().is_some() => {
                let model = named.filter(|it| *it == HASHING).unwrap_or(local::NAME);
                (model.to_owned(), Some(free_models.clone()))
            }
            None => (HASHING.to_owned(), Some(vec![HASHING.to_owned()])),
        };
        // A model chosen by default replaces only weaker ones: any model replaces placeholder
        // vectors, and a provider's model also replaces the local model's vectors.
        let replaces = (named != Some(model.as_str())).then(|| {
            let local = outside.is_some().then_some(local::NAME);
            let models = [HASHING, MOCK].into_iter().chain(local);
            models.map(str::to_owned).collect::<Vec<_>>()
        });
        let usd_per_million_tokens = outside
            .as_ref()
            .map(|outside| outside.usd_per_million_tokens.clone());
        Ok(Self {
            offer: Offer {
                model,
                models,
                free_models,
                service: config.service().to_owned(),
                usd_per_million_tokens,
                replaces,
            },
            provider: outside.map(Provider::new).transpose()?,
            local,
        })
    }

    /// The models and price to register in the database.
    pub fn offer(&self) -> Offer {
        self.offer.clone()
    }

    /// The number of texts to claim at once.
    pub fn batch_size(&self) -> u16 {
        match self.provider {
            Some(_) => MOST_OUTSIDE,
            None => MOST_LOCAL,
        }
    }

    /// Embeds a batch's texts with the batch's model.
    pub async fn embed(&self, batch: &Batch, inputs: Vec<Input>) -> Outcome {
        if batch.model == HASHING {
            return locally(inputs, feature_hashing::embed).await;
        }
        if batch.model == local::NAME {
            return match self.local.model() {
                Some(model) => locally(inputs, move |text| model.embed(text)).await,
                None => Outcome::refused(inputs, "the model files are missing"),
            };
        }
        match &self.provider {
            Some(provider) => provider.embed(batch, inputs).await,
            None => Outcome::refused(inputs, "this model no longer has a provider"),
        }
    }
}

/// Embeds on a blocking thread, so that network I/O is not stalled.
async fn locally(inputs: Vec<Input>, embed: impl Fn(&str) -> Vec<f32> + Send + 'static) -> Outcome {
    let digests = inputs.iter().map(|input| input.digest.clone()).collect();
    let work = move || {
        let embedded = inputs.into_iter().map(|input| {
            let vector = padded(embed(&input.text));
            (input.digest, vector)
        });
        Outcome {
            embedded: embedded.collect(),
            ..Outcome::default()
        }
    };
    // A panic is a bug. The texts are requeued and retried in smaller batches, which isolates the
    // one that causes it.
    spawn_blocking(work).await.unwrap_or_else(|error| {
        tracing::error!("embedding failed: {error}");
        Outcome {
            put_off: Some(PutOff {
                digests,
                reason: "the model failed".to_owned(),
                pause: Some(Duration::from_secs(1)),
                is_busy: false,
                is_open: false,
            }),
            ..Outcome::default()
        }
    })
}

/// Pads a vector with zeros to the stored length, which does not affect similarity.
pub fn padded(mut vector: Vec<f32>) -> Vec<f32> {
    vector.resize(DIMENSIONS, 0.0);
    vector
}
