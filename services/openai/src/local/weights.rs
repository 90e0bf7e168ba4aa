//! Parses the safetensors format: the length of a JSON header, the header, and the tensor data.

use std::collections::HashMap;

use anyhow::{Context, Result, ensure};
use serde::Deserialize;
use serde_json::Value;

/// Tensors by name.
pub struct Weights(HashMap<String, Vec<f32>>);

#[derive(Deserialize)]
struct Tensor {
    dtype: String,
    shape: Vec<usize>,
    data_offsets: [usize; 2],
}

impl Weights {
    /// # Errors
    /// When the file has another format or is truncated.
    pub fn parse(file: &[u8]) -> Result<Self> {
        let (length, rest) = file.split_first_chunk().context("the file is empty")?;
        let length = usize::try_from(u64::from_le_bytes(*length))?;
        let (header, data) = rest.split_at_checked(length).context("no header")?;
        let header: HashMap<String, Value> = serde_json::from_slice(header).context("no header")?;
        let mut tensors = HashMap::new();
        for (name, described) in header {
            if let Ok(tensor) = serde_json::from_value::<Tensor>(described)
                && tensor.dtype == "F32"
            {
                tensors.insert(name, numbers(&tensor, data)?);
            }
        }
        Ok(Self(tensors))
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

fn numbers(tensor: &Tensor, data: &[u8]) -> Result<Vec<f32>> {
    let [from, to] = tensor.data_offsets;
    let bytes = data.get(from..to).context("the file is truncated")?;
    let (numbers, rest) = bytes.as_chunks();
    let expected: usize = tensor.shape.iter().product();
    ensure!(
        rest.is_empty() && numbers.len() == expected,
        "invalid tensor size"
    );
    Ok(numbers.iter().map(|it| f32::from_le_bytes(*it)).collect())
}
