//! `devart marketplace`, and what docs/guides/marketplace.md says of it.

use std::fs;
use std::process::Command;

use anyhow::Result;

use crate::support::guides;
use crate::support::{Database, program};

const WORKFLOW: &str = "\
name: greet
description: Greets somebody.
templates:
  - key: greet
    title_template: Say hello
";

const AGENT: &str = "\
capabilities: [greet]
image: registry.example/greeter@sha256:0123456789abcdef0123456789abcdef0123456789abcdef0123456789abcdef
configuration_schema:
  properties:
    language: {type: string, default: en}
";

#[tokio::test]
async fn new_user_publishes_finds_and_installs() -> Result<()> {
    let db = Database::create().await?;
    let folder = std::env::temp_dir().join(format!("marketplace-{}", db.name()));
    fs::create_dir_all(&folder)?;
    fs::write(folder.join("greet.yaml"), WORKFLOW)?;
    fs::write(folder.join("greeter.yaml"), AGENT)?;
    fs::write(folder.join("wrong.yaml"), AGENT.replace("@sha256", ""))?;
    let devart = |arguments: &str| -> Result<(bool, String)> {
        let output = Command::new(program::path("devart")?)
            .arg("marketplace")
            .args(arguments.split(' '))
            .current_dir(&folder)
            .envs(db.clone_variables()?)
            .output()?;
        let said = [output.stdout, output.stderr].concat();
        Ok((output.status.success(), String::from_utf8(said)?))
    };
    for (arguments, succeeds, expected) in [
        ("search", true, "No matching items"),
        (
            "publish greet.yaml acme/greet",
            false,
            "a version is required",
        ),
        (
            "publish greet.yaml acme/greet@1.0.0 --tag hello",
            true,
            "can be installed",
        ),
        (
            "publish greet.yaml acme/greet@1.0.0",
            false,
            "is already published",
        ),
        (
            "publish greeter.yaml acme/greeter@0.1.0",
            true,
            "can be installed",
        ),
        (
            "publish wrong.yaml acme/wrong@1.0.0",
            false,
            "wrong.yaml, line 2: image must match the pattern",
        ),
        (
            "search hello",
            true,
            "acme/greet 1.0.0  workflow\n    Greets somebody.",
        ),
        ("search --type agent", true, "acme/greeter 0.1.0"),
        ("search hello --type agent", true, "No matching items"),
        ("install acme/greet", true, "devart workflow run acme/greet"),
        (
            "install acme/greeter --set language=de --as hans",
            true,
            "\"language\": \"de\"",
        ),
        ("install acme/greeter --as hans", false, "it already exists"),
        ("yank acme/greet@1.0.0 --reason rude", true, "is yanked"),
        ("install acme/greet@1.0.0", false, "was yanked: rude"),
        ("show acme/greet@1.0.0", true, "yanked: rude"),
        ("restore acme/greet@1.0.0", true, "is active"),
        (
            "card acme/greeter --url https://a.example",
            true,
            "\"protocolVersion\": \"1.0\"",
        ),
        (
            "card acme/greet --url https://a.example",
            false,
            "is not an agent",
        ),
        ("schema", true, "devart agent"),
    ] {
        let (succeeded, said) = devart(arguments)?;
        assert_eq!(succeeded, succeeds, "{arguments}: {said}");
        assert!(said.contains(expected), "{arguments}: {said}");
    }
    fs::remove_dir_all(&folder)?;
    Ok(())
}

#[tokio::test]
async fn documented_commands_work() -> Result<()> {
    let told = guides::follow(include_str!("../../docs/guides/marketplace.md")).await?;
    for expected in [
        "devart workflow run acme/greet",
        "\nrun ",
        "DEVART_API_KEY=dva_",
    ] {
        assert!(told.contains(expected), "{told}");
    }
    Ok(())
}
