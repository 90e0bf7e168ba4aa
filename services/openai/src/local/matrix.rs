//! The matrix operations that the model needs.

/// Weights and bias of a layer: `outputs` rows of `inputs` numbers.
pub struct Dense {
    pub weight: Vec<f32>,
    pub bias: Vec<f32>,
    pub inputs: usize,
}

impl Dense {
    /// `rows * weight^T + bias`.
    pub fn apply(&self, rows: &[f32]) -> Vec<f32> {
        let (inputs, outputs) = (self.inputs, self.bias.len());
        let count = rows.len() / inputs;
        let mut result = self.bias.repeat(count);
        let weight = Matrix {
            numbers: &self.weight,
            row: 1,
            column: inputs,
        };
        let rows = Matrix {
            numbers: rows,
            row: inputs,
            column: 1,
        };
        multiply([count, inputs, outputs], 1.0, rows, weight, &mut result);
        result
    }
}

/// A strided matrix view. `row` and `column` are the distances to the next row and column.
#[derive(Clone, Copy)]
pub struct Matrix<'a> {
    pub numbers: &'a [f32],
    pub row: usize,
    pub column: usize,
}

impl Matrix<'_> {
    fn holds(&self, rows: usize, columns: usize) -> bool {
        (rows - 1) * self.row + (columns - 1) * self.column < self.numbers.len()
    }
}

/// Adds `factor * one * other` to `to`. `one` is `rows` by `inner`, and `other` is `inner` by
/// `columns`.
pub fn multiply(
    [rows, inner, columns]: [usize; 3],
    factor: f32,
    one: Matrix,
    other: Matrix,
    to: &mut [f32],
) {
    assert!(rows > 0 && inner > 0 && columns > 0, "an empty matrix");
    assert!(one.holds(rows, inner) && other.holds(inner, columns) && to.len() == rows * columns);
    let step = |it: usize| isize::try_from(it).expect("memory is smaller");
    // SAFETY: the assertions above ensure that the slices cover the given dimensions.
    unsafe {
        matrixmultiply::sgemm(
            rows,
            inner,
            columns,
            factor,
            one.numbers.as_ptr(),
            step(one.row),
            step(one.column),
            other.numbers.as_ptr(),
            step(other.row),
            step(other.column),
            1.0,
            to.as_mut_ptr(),
            step(columns),
            1,
        );
    }
}

/// Scale and shift of a normalisation.
pub struct Norm {
    pub weight: Vec<f32>,
    pub bias: Vec<f32>,
}

impl Norm {
    /// Gives each row a mean of 0 and a variance of 1, then scales and shifts it.
    pub fn apply(&self, rows: &mut [f32]) {
        let size = self.weight.len();
        for row in rows.chunks_exact_mut(size) {
            let mean = row.iter().sum::<f32>() / size as f32;
            let variance = row.iter().map(|it| (it - mean).powi(2)).sum::<f32>() / size as f32;
            let scale = 1.0 / (variance + 1e-12).sqrt();
            for ((it, weight), bias) in row.iter_mut().zip(&self.weight).zip(&self.bias) {
                *it = (*it - mean) * scale * weight + bias;
            }
        }
    }
}

/// Adds `more` to `to`, element by element.
pub fn add(to: &mut [f32], more: &[f32]) {
    to.iter_mut().zip(more).for_each(|(it, more)| *it += more);
}

/// Applies softmax to each row of `size` numbers.
pub fn softmax(rows: &mut [f32], size: usize) {
    for row in rows.chunks_exact_mut(size) {
        let most = row.iter().copied().fold(f32::MIN, f32::max);
        row.iter_mut().for_each(|it| *it = (*it - most).exp());
        let sum: f32 = row.iter().sum();
        row.iter_mut().for_each(|it| *it /= sum);
    }
}

/// BERT's activation function.
pub fn gelu(numbers: &mut [f32]) {
    for it in numbers {
        *it = *it * 0.5 * (1.0 + erf(*it * std::f32::consts::FRAC_1_SQRT_2));
    }
}

/// The error function, exact to 1.5e-7 (Abramowitz and Stegun, 7.1.26).
fn erf(x: f32) -> f32 {
    let t = 1.0 / (1.0 + 0.327_591_1 * x.abs());
    let sum = t
        * (0.254_829_6
            + t * (-0.284_496_74 + t * (1.421_413_7 + t * (-1.453_152 + t * 1.061_405_4))));
    (1.0 - sum * (-x * x).exp()).copysign(x)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_layer_multiplies_and_adds() {
        let dense = Dense {
            weight: vec![1.0, 2.0, 3.0, 4.0, 5.0, 6.0],
            bias: vec![0.5, 0.0, -1.0],
            inputs: 2,
        };
        assert_eq!(
            dense.apply(&[1.0, 1.0, 0.0, 2.0]),
            [3.5, 7.0, 10.0, 4.5, 8.0, 11.0]
        );
    }

    #[test]
    fn softmax_and_erf_match_known_values() {
        let mut row = [0.0, 0.0, 100.0, 100.0];
        softmax(&mut row, 2);
        assert_eq!(row, [0.5; 4]);
        for (x, value) in [(0.0, 0.0), (0.5, 0.520_5), (-1.0, -0.842_7), (4.0, 1.0)] {
            assert!((erf(x) - value).abs() < 1e-4, "{x}");
        }
    }
}
