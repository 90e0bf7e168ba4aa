//! Embeddings without a model, the fallback when no embedding service is available.
//!
//! Each word, and each four-letter sequence in it, is hashed to one dimension. Texts that share
//! words get similar vectors.

/// The number of dimensions. It matches `knowledge_base.embedding`.
pub const DIMENSIONS: usize = 1536;

/// The weight of a four-letter sequence, relative to a whole word.
const WEIGHT_OF_RUNS: f32 = 0.3;

/// Returns the embedding of a text as a unit vector.
pub fn embed(text: &str) -> Vec<f32> {
    let mut vector = vec![0.0; DIMENSIONS];
    for word in text.split(|letter: char| !letter.is_alphanumeric()) {
        let letters: Vec<char> = word.to_lowercase().chars().collect();
        if letters.is_empty() {
            continue;
        }
        add(&mut vector, &letters, 1.0);
        for run in letters.windows(4) {
            add(&mut vector, run, WEIGHT_OF_RUNS);
        }
    }
    normalise(&mut vector);
    vector
}

fn add(vector: &mut [f32], letters: &[char], weight: f32) {
    // FNV-1a is stable across machines and versions.
    let hash = letters
        .iter()
        .fold(0xcbf2_9ce4_8422_2325_u64, |hash, letter| {
            (hash ^ u64::from(u32::from(*letter))).wrapping_mul(0x0100_0000_01b3)
        });
    let place = usize::try_from(hash % DIMENSIONS as u64).unwrap_or_default();
    vector[place] += if hash >> 63 == 0 { weight } else { -weight };
}

/// Scales a vector to length 1. A zero vector has no similarity to anything, even itself, so it
/// becomes a fixed unit vector.
pub fn normalise(vector: &mut [f32]) {
    let length = vector.iter().map(|it| it * it).sum::<f32>().sqrt();
    if length > 0.0 {
        vector.iter_mut().for_each(|it| *it /= length);
    } else if let Some(first) = vector.first_mut() {
        *first = 1.0;
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn similarity(one: &str, other: &str) -> f32 {
        let (one, other) = (embed(one), embed(other));
        one.iter().zip(&other).map(|(a, b)| a * b).sum()
    }

    #[test]
    fn similarity_follows_shared_words() {
        assert!(similarity("Stop the agents", "stop, the AGENTS!") > 0.999);
        let near = similarity("how agents are stopped", "stop an agent");
        let far = similarity("how agents are stopped", "prices of a service");
        assert!(near > far + 0.05, "{near} {far}");
    }

    #[test]
    fn text_without_words_has_a_vector() {
        assert!((similarity("", "...") - 1.0).abs() < 1e-6);
    }
}
