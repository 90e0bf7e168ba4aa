//! Failed requests by cause, which tells a fault of the servers from a limit of the load generator.

use std::collections::BTreeMap;

use crate::report::Report;

/// The number of failures and the first message for each cause.
#[derive(Default)]
pub struct Failures(BTreeMap<String, (u64, String)>);

impl Failures {
    /// A response's cause is its status, since the body after the colon can name a task.
    pub fn add(&mut self, error: &anyhow::Error) {
        let message = error.root_cause().to_string();
        let cause = message.split(':').next().unwrap_or_default().to_owned();
        self.0.entry(cause).or_insert((0, message)).0 += 1;
    }

    pub fn count(&self) -> u64 {
        self.0.values().map(|(count, _)| count).sum()
    }

    /// Adds one row for each cause.
    pub fn report(&self, what: &str, report: &mut Report) {
        for (count, message) in self.0.values() {
            let what = format!("{what} that failed like this: {message}");
            report.note(&what, count.to_string());
        }
    }
}

#[cfg(test)]
mod tests {
    use anyhow::anyhow;

    use super::*;

    #[test]
    fn responses_with_one_status_are_one_cause() {
        let mut failures = Failures::default();
        failures.add(&anyhow!("401 Unauthorized: task a"));
        failures.add(&anyhow!("401 Unauthorized: task b"));
        failures.add(&anyhow!("Too many open files").context("error sending request"));
        let causes: Vec<_> = failures.0.values().map(|(n, it)| (*n, &**it)).collect();
        let expected = [(2, "401 Unauthorized: task a"), (1, "Too many open files")];
        assert_eq!(causes, expected);
        assert_eq!(failures.count(), 3);
    }
}
