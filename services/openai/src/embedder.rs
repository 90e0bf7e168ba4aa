//! Computes embeddings with a provider, the in-process model or feature hashing.

use std::sync::{Arc, OnceLock};
use std::time::Duration;

use devart_core::feature_hashing::{self, DIMENSIONS};
use tokio::task::spawn_blocking;

use crate::batch::{Batch, Input, Outcome, PutOff};
use crate::config::{Config, HASHING, LOCAL};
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
    is_outside: OnceLock<bool>,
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
        let free_models = LOCAL.map(str::to_owned).to_vec();
        let named = config.named_model();
        anyhow::ensure!(
            named != Some(local::NAME) || local.model().is_some(),
            "OPENAI_EMBEDDING_MODEL is {}, but OPENAI_MODEL_DIR does not contain its files",
            local::NAME
        );
        // A key alone selects no model, since it may be meant only for the gateway.
        let model = match outside.as_ref().and_then(|it| it.model.as_deref()) {
            Some(model) => model,
            None if named == Some(HASHING) || local.model().is_none() => HASHING,
            None => local::NAME,
        };
        let models = match &outside {
            // A provider can serve any model, including those used earlier.
            Some(_) => None,
            None if local.model().is_some() => Some(free_models.clone()),
            None => Some(vec![HASHING.to_owned()]),
        };
        // A model chosen by default replaces only placeholder vectors.
        let replaces = (named != Some(model)).then(|| [HASHING, MOCK].map(str::to_owned).to_vec());
        let usd_per_million_tokens = outside
            .as_ref()
            .and_then(|outside| outside.usd_per_million_tokens.clone());
        let model = model.to_owned();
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
            is_outside: OnceLock::new(),
        })
    }

    /// The models and price to register in the database.
    pub fn offer(&self) -> Offer {
        self.offer.clone()
    }

    /// Records the model that the database has selected.
    pub fn select(&self, model: &str) {
        self.is_outside.get_or_init(|| !LOCAL.contains(&model));
    }

    /// The number of texts to claim at once.
    pub fn batch_size(&self) -> u16 {
        match self.is_outside.get() {
            Some(true) => MOST_OUTSIDE,
            _ => MOST_LOCAL,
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
