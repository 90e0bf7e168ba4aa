//! `devart --help`: every command is listed under a job, and has an example that it accepts.

use std::process::Command;

use anyhow::{Context, Result, ensure};

use crate::support::program;

/// The help for these arguments, which a shell splits. Arguments before `--help` are parsed first.
fn help(arguments: &str) -> Result<String> {
    let output = Command::new("sh")
        .arg("-c")
        .arg(format!("\"$0\" {arguments} --help"))
        .arg(program::path("devart")?)
        .output()?;
    let error = String::from_utf8_lossy(&output.stderr);
    ensure!(output.status.success(), "devart {arguments}: {error}");
    Ok(String::from_utf8(output.stdout)?)
}

#[test]
fn every_command_is_listed_under_a_job_and_accepts_its_example() -> Result<()> {
    let overview = help("")?;
    ensure!(!overview.contains("Other commands:"), "{overview}");
    let names: Vec<&str> = overview
        .lines()
        .filter_map(|line| line.strip_prefix("  ")?.split_once("  "))
        .map(|(name, _)| name)
        .filter(|name| name.starts_with(|first: char| first.is_ascii_lowercase()))
        .collect();
    ensure!(
        names.contains(&"up") && names.contains(&"schema"),
        "{overview}"
    );
    for name in names {
        let text = help(name)?;
        let (_, example) = text
            .split_once("Example:\n  devart ")
            .with_context(|| format!("no example: {text}"))?;
        ensure!(example.starts_with(name), "{text}");
        help(example.trim())?;
    }
    Ok(())
}
