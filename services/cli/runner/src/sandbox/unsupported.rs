//! Refuses to start a sandbox on systems other than Linux.

use std::collections::BTreeSet;
use std::path::Path;

use anyhow::{Result, bail};

use crate::access::Access;
use crate::environment::Variables;
use crate::options::SandboxOptions;
use crate::process::Process;

pub enum Sandbox {}

impl Sandbox {
    pub fn new(_: &SandboxOptions, _: &Variables, _: &Path, _: &[&Path]) -> Result<Self> {
        bail!(
            "the sandbox needs Linux. Use a container, or start `devart agent run` with \
             --no-sandbox, whose command can read and change your files"
        )
    }

    pub async fn check(&self, _: &Path) -> Result<()> {
        match *self {}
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
