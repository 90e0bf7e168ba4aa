//! The rate of a short run without its beginning and its end.

use anyhow::{Result, ensure};

/// Events per second, from their times. Leaves out the first fifth, when connections and plans are
/// cold, and the last tenth, when some clients have finished.
pub fn steady_rate(mut times_us: Vec<u64>) -> Result<f64> {
    ensure!(times_us.len() > 1, "too few events for a rate");
    times_us.sort_unstable();
    let (first, last) = (times_us.len() / 5, times_us.len() * 9 / 10);
    Ok((last - first) as f64 * 1e6 / (times_us[last] - times_us[first]) as f64)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_slow_beginning_and_end_do_not_count() -> Result<()> {
        let steady = (0..98).map(|event| 5_000_000 + event * 1000);
        assert_eq!(steady_rate(steady.chain([0, 9_000_000]).collect())?, 1000.0);
        Ok(())
    }
}
