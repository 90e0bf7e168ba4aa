//! Refuses `--sandbox` on systems other than Linux.

use std::path::Path;

use anyhow::{Result, bail};

use crate::launch::Launch;
use crate::options::SandboxOptions;
use crate::process::Process;
use crate::program::Program;

pub enum Sandbox {}

impl Sandbox {
    pub async fn new(_: &SandboxOptions, _: &Program) -> Result<Self> {
        bail!("--sandbox needs Linux; run the runner in a container instead")
    }

    pub async fn start(&self, _: Launch, _: &Path) -> Result<Process> {
        match *self {}
    }
}
