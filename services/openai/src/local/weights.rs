//! The tensors of a safetensors file.

use std::collections::HashMap;

use anyhow::{Context, Result, ensure};
use safetensors::{Dtype, SafeTensors};

/// Tensors by name.
pub struct Weights(HashMap<String, Vec<f32>>);

impl Weights {
    /// # Errors
    /// When the file has another format or is truncated.
    pub fn parse(file: &[u8]) -> Result<Self> {
        let file = SafeTensors::deserialize(file).context("it is not a valid safetensors file")?;
        let floats = file.iter().filter(|(_, it)| it.dtype() == Dtype::F32);
        let tensors = floats.map(|(name, it)| (name.to_owned(), numbers(it.data())));
        Ok(Self(tensors.collect()))
    }

    /// Removes and returns a tensor with `size` elements.
    ///
    /// # Errors
    /// When it is missing or has another size.
    pub fn take(&mut self, name: &str, size: usize) -> Result<Vec<f32>> {
        let tensor = self.0.remove(name);
        let tensor = tensor.with_context(|| format!("there is no {name}"))?;
        ensure!(tensor.len() == size, "{name} has an unexpected size");
        Ok(tensor)
    }
}

fn numbers(bytes: &[u8]) -> Vec<f32> {
    let (numbers, _) = bytes.as_chunks();
    numbers.iter().map(|it| f32::from_le_bytes(*it)).collect()
}
