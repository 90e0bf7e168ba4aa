//! Runs all-MiniLM-L6-v2 in this process, from its published files. This small sentence embedding
//! model needs no key and no network.
//!
//! A text that exceeds the model's input length is split into parts, whose vectors are averaged.

mod matrix;
mod model;
mod weights;
mod word_pieces;

use std::path::{Path, PathBuf};

use anyhow::{Context, Result};

pub use model::Model;
use weights::Weights;
use word_pieces::WordPieces;

/// The model name that is stored with its vectors.
pub const NAME: &str = "all-MiniLM-L6-v2";

/// The paths of the model's files.
pub struct Files {
    weights: PathBuf,
    vocabulary: PathBuf,
}

impl Files {
    /// The files in a directory, under their published names.
    pub fn within(folder: &Path) -> Self {
        Self {
            weights: folder.join("model.safetensors"),
            vocabulary: folder.join("vocab.txt"),
        }
    }

    /// Loads the model, which uses 90 MB of memory.
    ///
    /// # Errors
    /// When a file is missing or belongs to another model.
    pub fn read(&self) -> Result<Model> {
        let vocabulary = std::fs::read_to_string(&self.vocabulary)
            .with_context(|| format!("reading {}", self.vocabulary.display()))?;
        let weights = std::fs::read(&self.weights)
            .with_context(|| format!("reading {}", self.weights.display()))?;
        let weights = Weights::parse(&weights).context("reading the weights")?;
        Model::new(WordPieces::parse(&vocabulary)?, weights)
    }
}
