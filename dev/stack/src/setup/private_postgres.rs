//! The PostgreSQL of the embedded installation's archive, from Debian's source package. It needs no
//! library but glibc and zlib, and brings its own time zones.

use std::path::Path;
use std::process::Command;

use anyhow::{Context, Result};
use devart_common::layout::Layout;
use devart_common::run_as;

use super::assertions::make;
use super::{debian_source, open_cache, packages};
use crate::postgres::Postgres;
use crate::shell::run_logged;

const PACKAGES: [&str; 4] = ["bison", "build-essential", "flex", "zlib1g-dev"];

/// Builds it unless it is there. Prints the folder that has its `lib` and `share`, which are laid
/// out as in Debian's `/usr`. It has the minor version that the extension was built for, because an
/// older one can lack a function that the extension calls.
pub fn run(layout: &Layout) -> Result<()> {
    let (major, log) = (Postgres::require()?.major, layout.log_file("setup"));
    let package = format!("postgresql-{major}");
    let query = ["--show", "--showformat=${source:Version}", &package];
    let version = run_as::run(Command::new("dpkg-query").args(query))?;
    let version = version.trim();
    let root = open_cache::directory()?.join(format!("postgresql-{version}-private"));
    if !root.exists() {
        let missing = packages::not_installed(PACKAGES.map(str::to_owned).to_vec())?;
        if !missing.is_empty() {
            packages::install(&missing, &log)?;
        }
        let draft = root.with_added_extension("draft");
        debian_source::with_version(&package, version, &log, |source| {
            build(source, major, &draft, &log)
        })?;
        std::fs::rename(draft, &root).context("keeping the build")?;
    }
    say!("{}", root.join("usr").display());
    Ok(())
}

fn build(source: &Path, major: u32, root: &Path, log: &Path) -> Result<()> {
    let own = format!("/usr/lib/postgresql/{major}");
    let mut configure = Command::new("./configure");
    configure.current_dir(source).args([
        format!("--prefix={own}"),
        format!("--libdir={own}/lib"),
        format!("--datadir=/usr/share/postgresql/{major}"),
    ]);
    run_logged(
        configure.args(["--without-icu", "--without-readline", "--disable-rpath"]),
        log,
    )?;
    let jobs = std::thread::available_parallelism().map_or(1, usize::from);
    for part in [source, &source.join("contrib/pg_trgm")] {
        let options = [format!("-j{jobs}"), format!("DESTDIR={}", root.display())];
        run_logged(
            make(Command::new("make"), part)
                .args(options)
                .arg("install"),
            log,
        )?;
    }
    Ok(())
}
