//! Our own programs, copied to where the servers' users can read them.

use std::collections::BTreeSet;
use std::os::unix::fs::PermissionsExt;
use std::path::Path;

use anyhow::{Context, Result};
use devart_common::env_file;
use devart_common::layout::Layout;

use crate::bridges::{BRIDGES, Bridge};
use crate::secrets::Secrets;
use crate::{gateway, realtime};

/// All programs that the supervisor can run, itself included.
pub fn names() -> Vec<String> {
    with(Bridge::programs)
}

/// Those that it runs for this installation. The others need not be compiled.
pub fn of_installation(layout: &Layout) -> Result<Vec<String>> {
    let recorded = env_file::read(&layout.env_file())?;
    let secrets = Secrets::settle(&crate::secrets::chosen(layout)?, &recorded);
    Ok(needed(|setting| secrets.is_set(setting)))
}

/// Those that it runs without any settings.
pub fn of_default_stack() -> Vec<String> {
    needed(|_| false)
}

fn needed(is_set: impl Fn(&str) -> bool) -> Vec<String> {
    with(|bridge| [bridge.program(&is_set)].into())
}

fn with(of_bridge: impl Fn(&Bridge) -> BTreeSet<String>) -> Vec<String> {
    let own = [
        "devart",
        "devart-dev",
        "devart-api",
        realtime::PROGRAM,
        gateway::PROGRAM,
    ]
    .map(str::to_owned);
    own.into_iter()
        .chain(BRIDGES.iter().flat_map(of_bridge))
        .collect()
}

/// Copies those of `programs` that differ from their copy; gives their names.
pub fn copy(programs: &[String], built: &Path, to: &Path) -> Result<Vec<String>> {
    let mut changed = Vec::new();
    for program in programs {
        if copy_if_changed(&built.join(program), &to.join(program))? {
            changed.push(program.clone());
        }
    }
    Ok(changed)
}

fn copy_if_changed(from: &Path, to: &Path) -> Result<bool> {
    let built = std::fs::read(from).with_context(|| format!("reading {}", from.display()))?;
    if std::fs::read(to).is_ok_and(|copy| copy == built) {
        // One that a narrow umask closed is opened.
        open_to_all(to)?;
        return Ok(false);
    }
    let draft = to.with_extension("new");
    std::fs::copy(from, &draft).with_context(|| format!("copying {}", from.display()))?;
    open_to_all(&draft)?;
    // A running program cannot be written over, but its name can be given to another file.
    std::fs::rename(&draft, to).with_context(|| format!("replacing {}", to.display()))?;
    Ok(true)
}

/// Each server's user runs it.
fn open_to_all(program: &Path) -> Result<()> {
    std::fs::set_permissions(program, std::fs::Permissions::from_mode(0o755))
        .with_context(|| format!("setting the mode of {}", program.display()))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn kubernetes_bridge_is_compiled_only_with_a_cluster_configured() {
        let has = |programs: Vec<String>| programs.contains(&"devart-kubernetes".to_owned());
        assert!(!has(needed(|_| false)));
        assert!(has(needed(|setting| setting == "KUBERNETES_CONFIG")));
        assert!(has(names()));
    }
}
