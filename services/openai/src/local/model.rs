//! A six-layer BERT encoder with mean pooling.

use anyhow::Result;
use devart_core::feature_hashing::normalise;

use super::matrix::{Dense, Matrix, Norm, add, gelu, multiply, softmax};
use super::weights::Weights;
use super::word_pieces::WordPieces;

const LAYERS: usize = 6;
/// The hidden size per token.
const SIZE: usize = 384;
const HEADS: usize = 12;
const OF_HEAD: usize = SIZE / HEADS;
const INNER: usize = 1536;
const VOCABULARY: usize = 30522;
const POSITIONS: usize = 512;

/// The input length that the model was trained on, without the start and end tokens.
const MOST_PIECES: usize = 254;

/// A model that is ready to embed.
pub struct Model {
    pieces: WordPieces,
    words: Vec<f32>,
    positions: Vec<f32>,
    kind: Vec<f32>,
    norm: Norm,
    layers: Vec<Layer>,
}

struct Layer {
    query: Dense,
    key: Dense,
    value: Dense,
    output: Dense,
    after_attention: Norm,
    widen: Dense,
    narrow: Dense,
    after_all: Norm,
}

impl Model {
    /// # Errors
    /// When the weights are those of another model.
    pub fn new(pieces: WordPieces, mut weights: Weights) -> Result<Self> {
        let it = &mut weights;
        Ok(Self {
            pieces,
            words: it.take("embeddings.word_embeddings.weight", VOCABULARY * SIZE)?,
            positions: it.take("embeddings.position_embeddings.weight", POSITIONS * SIZE)?,
            kind: it.take("embeddings.token_type_embeddings.weight", 2 * SIZE)?,
            norm: norm(it, "embeddings")?,
            layers: (0..LAYERS)
                .map(|number| Layer::new(it, number))
                .collect::<Result<_>>()?,
        })
    }

    /// Embeds a text as a unit vector.
    pub fn embed(&self, text: &str) -> Vec<f32> {
        let pieces = self.pieces.split(text);
        let mut sum = vec![0.0; SIZE];
        let parts: Vec<&[u32]> = match pieces.is_empty() {
            true => vec![&[][..]],
            false => pieces.chunks(MOST_PIECES).collect(),
        };
        for part in parts {
            let mut vector = self.embed_part(part);
            let weight = part.len().max(1) as f32;
            vector.iter_mut().for_each(|it| *it *= weight);
            add(&mut sum, &vector);
        }
        normalise(&mut sum);
        sum
    }

    fn embed_part(&self, pieces: &[u32]) -> Vec<f32> {
        let ends = (self.pieces.first, self.pieces.last);
        let numbers = [ends.0]
            .into_iter()
            .chain(pieces.iter().copied())
            .chain([ends.1]);
        let mut rows = Vec::with_capacity((pieces.len() + 2) * SIZE);
        for (place, number) in numbers.enumerate() {
            let word = &self.words[number as usize * SIZE..][..SIZE];
            let position = &self.positions[place * SIZE..][..SIZE];
            let parts = word.iter().zip(position).zip(&self.kind);
            rows.extend(parts.map(|((word, position), kind)| word + position + kind));
        }
        self.norm.apply(&mut rows);
        for layer in &self.layers {
            layer.apply(&mut rows);
        }
        let mut vector = vec![0.0; SIZE];
        rows.as_chunks::<SIZE>()
            .0
            .iter()
            .for_each(|row| add(&mut vector, row));
        normalise(&mut vector);
        vector
    }
}

impl Layer {
    fn new(weights: &mut Weights, number: usize) -> Result<Self> {
        let name = |part: &str| format!("encoder.layer.{number}.{part}");
        Ok(Self {
            query: dense(weights, &name("attention.self.query"), SIZE, SIZE)?,
            key: dense(weights, &name("attention.self.key"), SIZE, SIZE)?,
            value: dense(weights, &name("attention.self.value"), SIZE, SIZE)?,
            output: dense(weights, &name("attention.output.dense"), SIZE, SIZE)?,
            after_attention: norm(weights, &name("attention.output"))?,
            widen: dense(weights, &name("intermediate.dense"), SIZE, INNER)?,
            narrow: dense(weights, &name("output.dense"), INNER, SIZE)?,
            after_all: norm(weights, &name("output"))?,
        })
    }

    fn apply(&self, rows: &mut [f32]) {
        let attention = self.output.apply(&self.attend(rows));
        add(rows, &attention);
        self.after_attention.apply(rows);
        let mut inner = self.widen.apply(rows);
        gelu(&mut inner);
        add(rows, &self.narrow.apply(&inner));
        self.after_all.apply(rows);
    }

    /// Multi-head self-attention.
    fn attend(&self, rows: &[f32]) -> Vec<f32> {
        let count = rows.len() / SIZE;
        let (query, key, value) = (
            self.query.apply(rows),
            self.key.apply(rows),
            self.value.apply(rows),
        );
        let mut result = vec![0.0; rows.len()];
        for head in 0..HEADS {
            let of_head = |numbers| by_rows(numbers, head * OF_HEAD);
            let mut shares = vec![0.0; count * count];
            let turned = Matrix {
                row: 1,
                column: SIZE,
                ..of_head(&key)
            };
            let scale = 1.0 / (OF_HEAD as f32).sqrt();
            let sizes = [count, OF_HEAD, count];
            multiply(sizes, scale, of_head(&query), turned, &mut shares);
            softmax(&mut shares, count);
            let shares = Matrix {
                numbers: &shares,
                row: count,
                column: 1,
            };
            let mut taken = vec![0.0; count * OF_HEAD];
            let sizes = [count, count, OF_HEAD];
            multiply(sizes, 1.0, shares, of_head(&value), &mut taken);
            for (row, taken) in taken.as_chunks::<OF_HEAD>().0.iter().enumerate() {
                result[row * SIZE + head * OF_HEAD..][..OF_HEAD].copy_from_slice(taken);
            }
        }
        result
    }
}

/// A view of a matrix's columns, starting at `from`.
fn by_rows(numbers: &[f32], from: usize) -> Matrix<'_> {
    Matrix {
        numbers: &numbers[from..],
        row: SIZE,
        column: 1,
    }
}

fn dense(weights: &mut Weights, name: &str, inputs: usize, outputs: usize) -> Result<Dense> {
    Ok(Dense {
        weight: weights.take(&format!("{name}.weight"), inputs * outputs)?,
        bias: weights.take(&format!("{name}.bias"), outputs)?,
        inputs,
    })
}

fn norm(weights: &mut Weights, name: &str) -> Result<Norm> {
    Ok(Norm {
        weight: weights.take(&format!("{name}.LayerNorm.weight"), SIZE)?,
        bias: weights.take(&format!("{name}.LayerNorm.bias"), SIZE)?,
    })
}
