//! Detects outliers among comparable costs.

/// The minimum sample size.
pub const LEAST_COSTS: usize = 20;

/// Scales the median absolute deviation so that it equals the standard deviation for a normal
/// distribution.
const MEDIAN_TO_STANDARD: f64 = 1.482_602_218_505_602;
/// The corresponding factor for the mean absolute deviation.
const MEAN_TO_STANDARD: f64 = 1.253_314_137_315_5;

/// How the baseline is computed.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Method {
    /// By mean and standard deviation.
    Mean,
    /// By median and median absolute deviation, which outliers themselves do not move.
    Median,
}

/// The baseline of a sample, and the threshold for outliers.
#[derive(Debug, Clone, Copy, PartialEq)]
pub struct Usual {
    /// The mean or the median.
    pub center: f64,
    /// The standard deviation, or a robust estimate of it.
    pub spread: f64,
    /// A cost above this is an outlier.
    pub most: f64,
}

/// The decision about a task's flag.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Verdict {
    /// The task is an outlier.
    Flag,
    /// The task is not an outlier, so any flag ends.
    Clear,
    /// The task's earlier verdict stands.
    Keep,
}

impl Verdict {
    /// The name that SQL uses.
    pub fn as_str(self) -> &'static str {
        match self {
            Self::Flag => "flag",
            Self::Clear => "clear",
            Self::Keep => "keep",
        }
    }
}

impl Usual {
    /// Judges a task's cost. A task that was judged before keeps its verdict when the baseline
    /// moves, unless `judges_all` is set.
    pub fn judge(self, cost: f64, was_judged: bool, judges_all: bool) -> Verdict {
        if was_judged && !judges_all {
            Verdict::Keep
        } else if cost > self.most {
            Verdict::Flag
        } else {
            Verdict::Clear
        }
    }
}

impl Method {
    /// Parses the name that the settings use for a method.
    pub fn named(name: &str) -> Option<Self> {
        match name {
            "mean" => Some(Self::Mean),
            "mad" => Some(Self::Median),
            _ => None,
        }
    }

    /// Computes the baseline, with the threshold at `deviations` spreads above the center. Returns
    /// `None` for fewer than [`LEAST_COSTS`] costs.
    pub fn usual(self, costs: &[f64], deviations: f64) -> Option<Usual> {
        if costs.len() < LEAST_COSTS {
            return None;
        }
        let (center, spread) = match self {
            Self::Mean => by_mean(costs),
            Self::Median => by_median(costs),
        };
        Some(Usual {
            center,
            spread,
            most: center + deviations * spread,
        })
    }
}

/// Mean and sample standard deviation.
fn by_mean(costs: &[f64]) -> (f64, f64) {
    let center = mean(costs);
    let squares = costs.iter().map(|cost| (cost - center).powi(2));
    let variance = squares.sum::<f64>() / (costs.len() - 1) as f64;
    (center, variance.sqrt())
}

/// Sums the differences from the first cost, so that the mean of equal costs is exact.
fn mean(costs: &[f64]) -> f64 {
    let first = costs[0];
    first + costs.iter().map(|cost| cost - first).sum::<f64>() / costs.len() as f64
}

/// Returns the median and the scaled median absolute deviation. That deviation is 0 when more than
/// half of the costs are equal. The mean absolute deviation is then used instead, so that one extra
/// cent is not an outlier.
fn by_median(costs: &[f64]) -> (f64, f64) {
    let center = median(costs.to_vec());
    let distances: Vec<f64> = costs.iter().map(|cost| (cost - center).abs()).collect();
    let spread = match median(distances.clone()) {
        0.0 => MEAN_TO_STANDARD * mean(&distances),
        distance => MEDIAN_TO_STANDARD * distance,
    };
    (center, spread)
}

fn median(mut numbers: Vec<f64>) -> f64 {
    numbers.sort_unstable_by(f64::total_cmp);
    let middle = numbers.len() / 2;
    match numbers.len() % 2 {
        0 => numbers[middle - 1].midpoint(numbers[middle]),
        _ => numbers[middle],
    }
}

#[cfg(test)]
mod tests {
    use proptest::prelude::*;

    use super::*;

    fn outliers(method: Method, costs: &[f64]) -> Vec<f64> {
        let usual = method.usual(costs, 2.0).expect("enough costs");
        let standing_out = costs.iter().filter(|cost| **cost > usual.most);
        standing_out.copied().collect()
    }

    /// `common` as often as it takes to have 20 with `others`.
    fn mostly(common: f64, others: &[f64]) -> Vec<f64> {
        let mut costs = vec![common; LEAST_COSTS - others.len()];
        costs.extend(others);
        costs
    }

    #[test]
    fn a_cost_above_the_threshold_is_flagged_unless_its_earlier_verdict_stands() {
        let usual = Usual {
            center: 1.0,
            spread: 0.5,
            most: 2.0,
        };
        for (cost, was_judged, judges_all, expected) in [
            (0.0, false, false, Verdict::Clear),
            (2.0, false, false, Verdict::Clear),
            (2.000_001, false, false, Verdict::Flag),
            (9.0, false, true, Verdict::Flag),
            (1.0, true, false, Verdict::Keep),
            (9.0, true, false, Verdict::Keep),
            (1.0, true, true, Verdict::Clear),
            (9.0, true, true, Verdict::Flag),
        ] {
            let verdict = usual.judge(cost, was_judged, judges_all);
            assert_eq!(verdict, expected, "{cost} {was_judged} {judges_all}");
        }
    }

    #[test]
    fn nineteen_costs_are_too_few_for_outliers() {
        let costs = mostly(1.0, &[100.0]);
        assert_eq!(outliers(Method::Mean, &costs), [100.0]);
        assert_eq!(Method::Mean.usual(&costs[1..], 2.0), None);
        assert_eq!(Method::Median.usual(&costs[1..], 2.0), None);
    }

    #[test]
    fn median_finds_outliers_that_mask_each_other_in_the_mean() {
        let usual = (0..16).map(|number| 1.0 + f64::from(number) / 100.0);
        let mut costs: Vec<f64> = usual.collect();
        costs.extend([50.0; 4]);
        assert!(outliers(Method::Mean, &costs).is_empty());
        assert_eq!(outliers(Method::Median, &costs), [50.0; 4]);
    }

    #[test]
    fn one_cent_above_the_usual_cost_is_not_an_outlier_beside_larger_ones() {
        let costs = mostly(1.0, &[1.01, 2.0, 2.0]);
        assert_eq!(outliers(Method::Median, &costs), [2.0, 2.0]);
    }

    #[test]
    fn methods_have_the_names_of_the_setting() {
        assert_eq!(Method::named("mean"), Some(Method::Mean));
        assert_eq!(Method::named("mad"), Some(Method::Median));
        assert_eq!(Method::named("median"), None);
    }

    proptest! {
        #[test]
        fn equal_costs_are_never_outliers(cost in 0.0..1e12, count in LEAST_COSTS..300) {
            let costs = vec![cost; count];
            prop_assert!(outliers(Method::Mean, &costs).is_empty());
            prop_assert!(outliers(Method::Median, &costs).is_empty());
        }
    }
}
