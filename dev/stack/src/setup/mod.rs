//! Everything that must be on the machine before the servers start. Each stage first finds out, fast, whether there is
//! anything to do.

pub mod assertions;
mod atomic_install;
mod cargo_deny;
pub mod compile;
mod conda_programs;
pub mod console;
mod debian_program;
mod debian_source;
mod download;
pub mod embedding_model;
pub mod extension;
mod go_programs;
pub mod kubernetes;
mod lacking;
mod no_servers;
pub mod node;
pub mod open_cache;
pub mod packages;
pub mod pgbouncer;
pub mod pgvector;
pub mod private_postgres;
pub mod programs;
pub mod promtool;
pub mod python;
mod tools;

use anyhow::{Context, Result};
use devart_common::layout::Layout;
use devart_common::progress::stage;

use crate::lock;
pub use compile::Changed;
pub use lacking::has_namespaces;
pub use tools::Tools;

/// Runs the stages, with cargo in the background. Starts no server. Returns what changed, so that
/// running servers know to restart.
pub fn run(layout: &Layout, tools: Tools) -> Result<Changed> {
    let with_tests = tools != Tools::None;
    layout.create()?;
    let _lock = lock::wait_for_lock(&layout.run_dir().join("setup.lock"), || {
        say!("  waiting for another set-up of this clone to finish");
    })?;
    let log = layout.log_file("setup");
    let programs = match tools {
        Tools::None => programs::of_installation(layout)?,
        Tools::Core | Tools::Checks => programs::of_default_stack(),
        Tools::All => programs::names(),
    };
    let build = compile::Build::start(layout, programs)?;
    let postgres = stage("packages", |it| packages::ensure(layout, it, &log))?;
    layout.create_state()?;
    stage("console", |it| {
        console::ensure(layout, with_tests, it, &log)
    })?;
    let extension = (!extension::is_current(layout, &postgres)?).then_some(&postgres);
    build.proceed(extension);
    stage("pgvector", |it| pgvector::ensure(&postgres, it, &log))?;
    let has_new_model = stage("model", |it| embedding_model::ensure(layout, it))?;
    tools::ensure(layout, tools)?;
    if with_tests {
        stage("tests", |_| lacking::record(layout))?;
    }
    let changed = stage("compile", |it| build.finish(layout, extension, it, &log))?;
    Ok(Changed {
        // Its bridge has to start again.
        programs: changed.programs || has_new_model,
        ..changed
    })
}

/// Instead of [`run`]: takes the programs beside this one as they are.
pub fn take_built(layout: &Layout) -> Result<Changed> {
    layout.create()?;
    layout.create_state()?;
    let this = std::env::current_exe().context("looking for this program")?;
    let built = this
        .parent()
        .context("the executable has no parent directory")?;
    let programs = programs::of_installation(layout)?;
    let changed = programs::copy(&programs, built, &layout.bin_dir())?;
    Ok(Changed {
        extension: false,
        programs: !changed.is_empty(),
    })
}
