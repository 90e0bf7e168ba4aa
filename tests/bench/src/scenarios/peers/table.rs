//! The figures of all rounds, their targets, and the table with one column per contender.

use std::collections::HashMap;

use super::contenders::{DBOS, DEVART, GRAPHILE, PGMQ, RAW};
use crate::compare::Compared;
use crate::report::verdict;

#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub enum Measure {
    Drain,
    Batch,
    Create,
    CreateBulk,
    Pickup,
    Python,
    NodeDefaults,
    NodeEqual,
    NodeTuned,
}

/// What a figure measures, and for which contender.
type Series = (Measure, &'static str);

struct Line {
    what: &'static str,
    measure: Measure,
    /// Each figure is divided by this one of the same round.
    baseline: Series,
    target: &'static str,
    met: fn(f64) -> Option<bool>,
}

const LINES: [Line; 9] = [
    Line {
        what: "claim + complete one by one, tasks/s",
        measure: Measure::Drain,
        baseline: (Measure::Drain, RAW),
        target: "0.41 × raw",
        met: |ratio| Some(ratio >= 0.41),
    },
    Line {
        what: "the same in batches of 100",
        measure: Measure::Batch,
        baseline: (Measure::Drain, RAW),
        target: "3.6 × raw one by one",
        met: |ratio| Some(ratio >= 3.6),
    },
    Line {
        what: "create one by one, tasks/s",
        measure: Measure::Create,
        baseline: (Measure::Create, RAW),
        target: "0.25 × raw",
        met: |ratio| Some(ratio >= 0.25),
    },
    Line {
        what: "create 1,000 per call, tasks/s",
        measure: Measure::CreateBulk,
        baseline: (Measure::CreateBulk, GRAPHILE),
        target: "",
        met: |_| None,
    },
    Line {
        what: "enqueue to claimed, p50 ms",
        measure: Measure::Pickup,
        baseline: (Measure::Pickup, PGMQ),
        target: "",
        met: |_| None,
    },
    Line {
        what: "Python worker, 32 at a time, tasks/s",
        measure: Measure::Python,
        baseline: (Measure::Python, DBOS),
        target: "1.6 × DBOS",
        met: |ratio| Some(ratio >= 1.6),
    },
    Line {
        what: "TypeScript worker, 32 at a time, tasks/s; graphile-worker's defaults (1 at a time)",
        measure: Measure::NodeDefaults,
        baseline: (Measure::NodeDefaults, GRAPHILE),
        target: "1 × graphile-worker",
        met: |ratio| Some(ratio >= 1.0),
    },
    Line {
        what: "the same; graphile-worker 32 at a time",
        measure: Measure::NodeEqual,
        baseline: (Measure::NodeEqual, GRAPHILE),
        target: "",
        met: |_| None,
    },
    Line {
        what: "the same; graphile-worker 32 at a time, with its batching on",
        measure: Measure::NodeTuned,
        baseline: (Measure::NodeTuned, GRAPHILE),
        target: "",
        met: |_| None,
    },
];

/// One figure per round in each series.
#[derive(Default)]
pub struct Table(HashMap<Series, Vec<f64>>);

impl Table {
    pub fn add(&mut self, measure: Measure, contender: &'static str, figure: f64) {
        eprintln!("{measure:?}, {contender}: {figure:.2}");
        self.0.entry((measure, contender)).or_default().push(figure);
    }

    /// Leaves out the lines and columns that were not measured.
    pub fn markdown(&self) -> String {
        let mut columns = vec![RAW, GRAPHILE, PGMQ, DBOS, DEVART];
        columns.retain(|column| self.0.keys().any(|(_, contender)| contender == column));
        let mut rows = vec![
            format!("| measure | {} | target | met |", columns.join(" | ")),
            format!("{}|", "|---".repeat(columns.len() + 3)),
        ];
        let measured = |line: &&Line| self.0.contains_key(&(line.measure, DEVART));
        rows.extend(
            LINES
                .iter()
                .filter(measured)
                .map(|line| self.row(line, &columns)),
        );
        rows.join("\n")
    }

    fn row(&self, line: &Line, columns: &[&'static str]) -> String {
        let cell = |contender| self.cell(line, contender).unwrap_or_default();
        let cells: Vec<String> = columns.iter().copied().map(cell).collect();
        let met = self
            .compared(line, DEVART)
            .and_then(|it| (line.met)(it.ratio()));
        let (what, target) = (line.what, line.target);
        format!(
            "| {what} | {} | {target} | {} |",
            cells.join(" | "),
            verdict(met)
        )
    }

    /// The median figure, and its ratio to the baseline: `2700, 0.54 × (0.41 to 0.71)`.
    fn cell(&self, line: &Line, contender: &'static str) -> Option<String> {
        let mut figures = self.0.get(&(line.measure, contender))?.clone();
        figures.sort_by(f64::total_cmp);
        let decimals = if line.measure == Measure::Pickup {
            2
        } else {
            0
        };
        let median = format!("{:.decimals$}", figures[figures.len() / 2]);
        Some(match self.compared(line, contender) {
            Some(compared) if (line.measure, contender) != line.baseline => {
                format!("{median}, {}", compared.text_as_factor())
            }
            _ => median,
        })
    }

    fn compared(&self, line: &Line, contender: &'static str) -> Option<Compared> {
        let figures = self.0.get(&(line.measure, contender))?;
        Some(Compared::of(self.0.get(&line.baseline)?, figures))
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_line_is_judged_only_if_its_baseline_was_measured() {
        let mut table = Table::default();
        table.add(Measure::Drain, RAW, 1000.0);
        table.add(Measure::Drain, DEVART, 500.0);
        table.add(Measure::Python, DEVART, 9000.0);
        assert_eq!(
            table.markdown(),
            "| measure | raw | devart | target | met |\n\
             |---|---|---|---|---|\n\
             | claim + complete one by one, tasks/s | 1000 | 500, 0.50 × (0.50 to 0.50) | 0.41 × raw | yes |\n\
             | Python worker, 32 at a time, tasks/s |  | 9000 | 1.6 × DBOS |  |"
        );
    }
}
