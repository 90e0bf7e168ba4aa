//! The alerts of Prometheus.

use std::path::Path;
use std::process::Command;

use anyhow::{Context, Result};

use crate::support::grafana::directory;
use crate::support::promql::{emitted, metrics_of};

#[test]
fn each_alert_fires_when_due_and_not_before() -> Result<()> {
    let promtool = Path::new(env!("CARGO_MANIFEST_DIR")).join("../.devart/tools/promtool");
    for arguments in [
        ["check", "rules", "rules.yml"],
        ["test", "rules", "rules.test.yml"],
    ] {
        let output = Command::new(&promtool)
            .args(arguments)
            .current_dir(directory())
            .output()
            .context("promtool is not there: devart setup --tests")?;
        let said =
            String::from_utf8_lossy(&output.stdout) + String::from_utf8_lossy(&output.stderr);
        assert!(output.status.success(), "{said}");
    }
    Ok(())
}

#[test]
fn every_alert_uses_emitted_metrics_and_is_tested() -> Result<()> {
    let read = |file: &str| std::fs::read_to_string(directory().join(file));
    let (rules, tests) = (read("rules.yml")?, read("rules.test.yml")?);
    let emitted = emitted()?;
    for metric in metrics_of(&rules) {
        assert!(emitted.contains(&metric), "{metric}");
    }
    for alert in rules.split("- alert: ").skip(1) {
        let name = alert.lines().next().unwrap_or_default();
        assert!(tests.contains(name), "{name}");
    }
    Ok(())
}
