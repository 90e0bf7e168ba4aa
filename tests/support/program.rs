//! Our own programs, as processes.

use std::io::Read;
use std::path::{Path, PathBuf};
use std::process::Child;
use std::thread::JoinHandle;

use anyhow::{Context, Result, ensure};
use devart_common::layout::Layout;
use devart_stack::setup::node;
use tokio::process::Command;

/// Where cargo puts programs: in the profile's folder, above this test binary. Cargo does not build
/// other packages' programs for a test, so the Makefile does.
pub fn path(name: &str) -> Result<PathBuf> {
    let tests = std::env::current_exe().context("where am I?")?;
    let mut places = tests.ancestors().map(|folder| folder.join(name));
    let program = places.find(|it| it.is_file());
    program.with_context(|| format!("{name} is missing: cargo build --locked --bins"))
}

/// A copy of one of our programs. Another process writes it: what this one has open for writing, all
/// that other tests start at that moment have, too, and nobody can run a program that is open so.
pub fn copy(name: &str, to: &Path) -> Result<()> {
    let copying = std::process::Command::new("cp")
        .arg(path(name)?)
        .arg(to)
        .status();
    ensure!(copying?.success(), "{name} was not copied");
    Ok(())
}

/// Node.js, as `devart setup --tests` has it.
pub fn node() -> Result<Command> {
    let repo = Path::new(env!("CARGO_MANIFEST_DIR")).join("..");
    let repo = repo.canonicalize()?;
    Ok(node::command(&Layout { repo }, "node").into())
}

/// Asks a program to stop, as a supervisor does.
pub fn ask_to_stop(child: &Child) {
    // SAFETY: the child is ours and was not waited for.
    unsafe { libc::kill(child.id() as i32, libc::SIGTERM) };
}

/// Reads what a program writes to the end, so that it never waits for us.
pub fn collect(mut pipe: impl Read + Send + 'static) -> JoinHandle<String> {
    std::thread::spawn(move || {
        let mut bytes = Vec::new();
        let _ = pipe.read_to_end(&mut bytes);
        String::from_utf8_lossy(&bytes).into_owned()
    })
}
