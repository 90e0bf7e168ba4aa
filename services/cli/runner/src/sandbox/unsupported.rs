//! Refuses `--sandbox` on systems other than Linux.

use std::collections::BTreeSet;
use std::path::Path;

use anyhow::{Result, bail};

use crate::access::Access;
use crate::environment::Variables;
use crate::options::SandboxOptions;
use crate::process::Process;

pub enum Sandbox {}

impl Sandbox {
    pub async fn new(_: &SandboxOptions, _: &Variables, _: &Path, _: &[&Path]) -> Result<Self> {
        bail!("--sandbox needs Linux; run the runner in a container instead")
    }

    pub fn discover_egress(&mut self) {
        match *self {}
    }

    pub fn discovered(&self) -> Option<(BTreeSet<String>, BTreeSet<String>)> {
        match *self {}
    }

    pub fn shows(&self, _: &Path) -> bool {
        match *self {}
    }

    pub async fn open(&self, _: &Path, _: &Access) -> Result<Process> {
        match *self {}
    }
}
