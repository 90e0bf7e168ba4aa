//! The command `devart` where nothing is set up: what it is given and where it prints.

use std::fs::File;
use std::io::Read;
use std::process::{Command, Output, Stdio};

use anyhow::{Context, Result};

use crate::support::cli::{Folder, run};
use crate::support::program;

/// `devart` in a directory where nothing is set up.
fn devart(arguments: &[&str]) -> Result<Command> {
    let mut command = Command::new(program::path("devart")?);
    command
        .args(arguments)
        .env("DEVART_ROOT", "/tmp")
        .env_remove("DATABASE_URL")
        .stdin(Stdio::null());
    Ok(command)
}

fn said(output: &Output) -> String {
    String::from_utf8_lossy(&output.stderr).into_owned()
}

#[test]
fn closed_stdout_pipe_is_not_an_error() -> Result<()> {
    for arguments in [&["schema"][..], &["--help"], &["doctor"]] {
        let mut child = devart(arguments)?
            .stdout(Stdio::piped())
            .stderr(Stdio::piped())
            .spawn()?;
        let mut output = child.stdout.take().context("a pipe")?;
        output.read_exact(&mut [0; 10])?;
        drop(output);
        let output = child.wait_with_output()?;
        assert!(!said(&output).contains("panicked"), "{}", said(&output));
        let is_trouble = said(&output).contains("could not write the output");
        assert!(!is_trouble && output.status.code().is_some(), "{output:?}");
    }
    Ok(())
}

#[test]
fn full_disk_on_stdout_fails_without_a_panic() -> Result<()> {
    for arguments in [&["schema"][..], &["doctor"]] {
        let full = File::options().write(true).open("/dev/full")?;
        let output = devart(arguments)?.stdout(full).output()?;
        assert!(!output.status.success());
        assert!(!said(&output).contains("panicked"), "{}", said(&output));
        let is_told = said(&output).contains("No space left") || arguments == ["doctor"];
        assert!(is_told, "{}", said(&output));
    }
    Ok(())
}

#[test]
fn invalid_arguments_give_an_error_message_without_a_panic() -> Result<()> {
    let long = "x".repeat(201);
    for arguments in [
        &[
            "token",
            "--role",
            "viewer",
            "--hours",
            "18446744073709551615",
        ][..],
        &["token", "--role", "viewer", "--hours", "4294967295"],
        &["token", "--role", "viewer", "--hours", "0"],
        &["agent", "register", "a\nb"],
        &["agent", "register", "a", "--capability", "b\r\nc"],
        &["agent", "register", ""],
        &["agent", "register", &long],
        &["user", "add", "a@b\n", "--role", "viewer"],
        &["user", "add", "nobody", "--role", "viewer"],
        &["outbox", "replay", "--topic", "a\nb"],
        &["outbox", "list", "--limit", "-1"],
        &["logs", "../../etc/passwd\n"],
        &["logs", "api", "-n", "18446744073709551616"],
        &["stand-in", "a\nb", "--port", "1"],
    ] {
        let output = devart(arguments)?.output()?;
        let said = said(&output);
        assert_eq!(
            output.status.code(),
            Some(if said.starts_with("error:") { 2 } else { 1 }),
            "{said}"
        );
        assert!(
            said.starts_with("error:") || said.starts_with("devart:"),
            "{said}"
        );
        assert!(!said.contains("panicked"), "{said}");
    }
    Ok(())
}

#[test]
fn an_installed_devart_explains_the_commands_of_a_clone() -> Result<()> {
    let folder = Folder::new()?;
    let installed = folder.path("devart");
    program::copy("devart", installed.as_ref())?;
    let command = |arguments: &[&str]| {
        let mut command = Command::new(&installed);
        command
            .args(arguments)
            .current_dir(folder.path(""))
            .env_clear();
        run(command.env("CARGO_TARGET_DIR", folder.path("target")))
    };
    assert!(
        command(&["up", "--help"])?
            .ok()
            .stdout
            .contains("--no-demo")
    );
    command(&["up"])?.refused("not inside a devart clone");
    folder.write("pg_devart/Cargo.toml", "")?;
    command(&["down"])?.refused("make devart");
    std::fs::create_dir_all(folder.path("target/debug"))?;
    let built = folder.path("target/debug/devart-dev");
    std::os::unix::fs::symlink(program::path("devart-dev")?, built)?;
    assert!(command(&["down"])?.ok().stdout.contains("not running"));
    Ok(())
}
