//! The tools of tests and checks. Each command installs only its own, side by side.

use std::panic::resume_unwind;
use std::path::Path;

use anyhow::Result;
use devart_common::layout::Layout;
use devart_common::progress::Stage;

use super::{cargo_deny, kubernetes, node, pgbouncer, promtool, python};

/// What is installed in addition to the local stack. Each includes those before it.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub enum Tools {
    /// Nothing.
    None,
    /// For `make test`: a few Python packages.
    Core,
    /// For `make check`: linters, and the packages whose types they read.
    Checks,
    /// For all tests: a browser, poolers, promtool and Kubernetes.
    All,
}

type Install = fn(&Layout, Tools, &Stage, &Path) -> Result<((), String)>;

/// Each stage, with the least that needs it.
const STAGES: [(&str, Tools, Install); 6] = [
    ("python", Tools::None, python::ensure),
    ("node", Tools::Checks, node::for_tests),
    ("cargo-deny", Tools::Checks, |_, _, stage, log| {
        cargo_deny::ensure(stage, log)
    }),
    ("pgbouncer", Tools::All, |_, _, stage, log| {
        pgbouncer::ensure(stage, log)
    }),
    ("promtool", Tools::All, |layout, _, stage, log| {
        promtool::ensure(layout, stage, log)
    }),
    ("kubernetes", Tools::All, |layout, _, stage, log| {
        kubernetes::ensure(layout, stage, log)
    }),
];

/// Runs each stage on a thread and with a log of its own. Returns the first error once all have
/// ended.
pub fn ensure(layout: &Layout, tools: Tools) -> Result<()> {
    let run = |name: &'static str, install: Install| {
        let stage = Stage::begin_beside_others(name);
        let log = layout.log_file(&format!("setup-{name}"));
        let outcome = install(layout, tools, &stage, &log);
        stage.end(outcome)
    };
    std::thread::scope(|scope| {
        let needed = STAGES.into_iter().filter(|(_, least, _)| tools >= *least);
        let threads: Vec<_> = needed
            .map(|(name, _, install)| scope.spawn(move || run(name, install)))
            .collect();
        threads
            .into_iter()
            .try_for_each(|thread| thread.join().unwrap_or_else(|it| resume_unwind(it)))
    })
}
