//! Each way out that `devart doctor` prints about the machine leads out. Other tests use the real
//! one meanwhile, so this has a cache, a console, packages and directories of PostgreSQL of its
//! own, and takes what cargo has built for the real one. All else that `devart setup` does is real.

use std::path::Path;

use anyhow::{Context, Result, ensure};
use devart_common::env_file::quote;
use devart_stack::postgres::Postgres;

use super::doctor::{Finding, as_printed};
use super::{Clone, free_ports, text};

const REMOVE: &str = "tools/dpkg --purge curl";

#[tokio::test]
async fn each_suggested_fix_for_the_machine_works() -> Result<()> {
    let clone = Clone::make(0o755)?;
    make_up_machine(&clone)?;
    let ports = free_ports()?;
    let with_ports = |command: &str| format!("{ports} {command}");
    clone.mend("extension", with_ports).await?;
    clone.must("echo '// changed' >> dashboards/console/compress.mjs")?;
    clone.mend("console", with_ports).await?;
    clone.must("devart down")?;

    package_is_missing(&clone).await?;
    sources_are_missing(&clone)?;
    clone.mend_in_shell("disk", "unset HOME; export NO_CACHE=yes")?;
    clone.mend_in_shell(
        "packages",
        r#"PATH=/nowhere; devart() { tools/devart "$@"; }"#,
    )
}

fn make_up_machine(clone: &Clone) -> Result<()> {
    let postgres = Postgres::require()?;
    let script = Path::new(env!("CARGO_MANIFEST_DIR")).join("installation/made_up_machine.sh");
    let paths = [script.as_path(), postgres.pg_config()];
    let paths = paths.map(|path| quote(&path.display().to_string()));
    clone.must(&format!("bash {}", paths.join(" "))).map(drop)
}

async fn package_is_missing(clone: &Clone) -> Result<()> {
    clone.must(REMOVE)?;
    let found = clone.finding("packages", "")?.context("curl is there")?;
    ensure!(found.what.ends_with("missing: curl"), "{found:?}");
    let other = found.other_command().context("no other way out")?;
    clone.mend("packages", |_| other.to_owned()).await?;
    Ok(())
}

#[tokio::test]
#[cfg_attr(no_root, ignore = "needs root: sudo would use the machine's packages")]
async fn setup_installs_a_package_that_doctor_reports_missing() -> Result<()> {
    let clone = Clone::make(0o755)?;
    make_up_machine(&clone)?;
    clone.must(REMOVE)?;
    clone.mend("packages", as_printed).await.map(drop)
}

/// Nobody but their owner knows what is to become of them: the way out shows which are gone.
fn sources_are_missing(clone: &Clone) -> Result<()> {
    clone.must(
        "git init -q && git add dashboards/console/compress.mjs && mv dashboards/console away",
    )?;
    let found = clone.finding("console", "")?.context("no console")?;
    let shown = clone.must(found.command())?;
    ensure!(shown.contains("deleted:"), "{shown}");
    clone.must("mv away dashboards/console").map(drop)
}

/// On a disk of 1,100 MiB, of which builds take 200.
#[test]
#[cfg_attr(no_namespaces, ignore = "needs user namespaces")]
fn the_fix_for_a_full_disk_frees_space() -> Result<()> {
    const SMALL: &str = r#"bwrap --dev-bind / / --size 1153433600 --tmpfs "$PWD/cache" --"#;
    let clone = Clone::make(0o755)?;
    make_up_machine(&clone)?;
    let full = "mkdir -p cache/devart/target; fallocate -l 200M cache/devart/target/build";
    let on_it = |script: &str| format!("{SMALL} bash -c {}", quote(&format!("{full}; {script}")));
    let said = text(&clone.shell(&on_it("devart doctor"))?);
    let found = Finding::of("disk", &said)?.context("no full disk")?;
    // What it deletes must be ours.
    let ours = clone.path("cache/devart/target").display().to_string();
    ensure!(found.command().contains(&ours), "{found:?}");
    let then = format!("{}; devart doctor", found.command());
    let said = text(&clone.shell(&on_it(&then))?);
    let left = Finding::of("disk", &said)?;
    ensure!(left.is_none(), "{then} did not help: {left:?}");
    Ok(())
}

impl Clone {
    /// For what is wrong with the shell that `before` leaves: the way out is taken in that one.
    fn mend_in_shell(&self, thing: &str, before: &str) -> Result<()> {
        let found = self.finding(thing, before)?.context(before.to_owned())?;
        let then = format!("{before}; {}", found.command());
        let left = self.finding(thing, &then)?;
        ensure!(left.is_none(), "{then} did not help: {left:?}");
        Ok(())
    }
}
