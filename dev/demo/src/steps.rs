//! A story step by step, with the time since its start.

use std::time::Instant;

use devart_common::output;

/// Prints steps with the time since the start.
pub struct Steps {
    started: Instant,
}

impl Steps {
    /// Prints the title, which is all that the first start shows. Time counts from here.
    pub fn begin(title: &str) -> Self {
        output::headline(title);
        say!("");
        Self {
            started: Instant::now(),
        }
    }

    /// Prints a step.
    pub fn say(&self, text: &str) {
        say!("  {:>6.2} s  {text}", self.started.elapsed().as_secs_f64());
    }
}

/// A text below a step.
pub fn quoted(text: &str) -> String {
    let lines: Vec<String> = text
        .lines()
        .map(|line| format!("             | {line}"))
        .collect();
    lines.join("\n")
}
