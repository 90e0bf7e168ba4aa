//! Programs that Go builds from their makers' own sources, where nobody brings them built.

use std::path::Path;
use std::process::Command;

use anyhow::Result;

use super::atomic_install;
use crate::shell::run_watched;

/// What to build.
pub struct Sources<'a> {
    /// The folder whose `go.mod` says in which version, and `go.sum` by which hashes.
    pub module: &'a Path,
    /// The path before the programs' names.
    pub within: &'a str,
    /// Variables of the sources that the linker sets, each as `name=value`.
    pub variables: &'a [String],
}

/// Builds the programs of these names by `go`, and puts them into `directory`. `watch` hears how
/// many packages are compiled.
pub fn build(
    mut go: Command,
    sources: &Sources<'_>,
    programs: &[&str],
    directory: &Path,
    log: &Path,
    mut watch: impl FnMut(usize),
) -> Result<()> {
    atomic_install::place(programs, directory, |work| {
        let packages = programs.iter().map(|it| format!("{}/{it}", sources.within));
        go.args(["build", "-v", "-mod=readonly", "-buildvcs=false"])
            .args(["-trimpath", "-ldflags"])
            .arg(linker_flags(sources.variables))
            .arg("-o")
            .arg(work)
            .args(packages)
            .current_dir(sources.module)
            // No C compiler, and nothing of a workspace that the clone may be in.
            .envs([("CGO_ENABLED", "0"), ("GOWORK", "off")]);
        let mut compiled = 0;
        run_watched(&mut go, log, |line| {
            // It also names what it downloads.
            compiled += usize::from(!line.starts_with("go: "));
            watch(compiled);
        })?;
        Ok(work.to_path_buf())
    })
}

/// Without what only a debugger reads.
fn linker_flags(variables: &[String]) -> String {
    let set = variables.iter().map(|it| format!(" -X {it}"));
    format!("-s -w{}", set.collect::<String>())
}

#[cfg(test)]
mod tests {
    use std::path::PathBuf;

    use super::*;
    use devart_common::random;

    /// Has a script build two programs into the folder `built` of a new one, which it gives.
    fn build_by(script: &str) -> (PathBuf, Result<()>) {
        let folder = std::env::temp_dir().join(format!("devart-go-{}", random::word(8)));
        std::fs::create_dir(&folder).expect("a folder");
        let sources = Sources {
            module: &folder,
            within: "example.org/cmd",
            variables: &["example.org/version=v1".to_owned()],
        };
        let mut go = Command::new("sh");
        go.args(["-c", script, "go"]);
        let (built, log) = (folder.join("built"), folder.join("log"));
        let outcome = build(go, &sources, &["one", "two"], &built, &log, |_| ());
        (folder, outcome)
    }

    #[test]
    fn built_go_program_is_installed() {
        let (folder, outcome) = build_by(
            r#"echo "$@" > arguments
            while [ "$1" != -o ]; do shift; done
            work=$2; shift 2
            for package in "$@"; do echo "$package" > "$work/${package##*/}"; done"#,
        );
        outcome.expect("built");
        for name in ["one", "two"] {
            let built = std::fs::read_to_string(folder.join("built").join(name)).expect("a file");
            assert_eq!(built, format!("example.org/cmd/{name}\n"));
        }
        let arguments = std::fs::read_to_string(folder.join("arguments")).expect("arguments");
        let sets = arguments.contains(" -X example.org/version=v1 ");
        assert!(sets, "{arguments}");
        std::fs::remove_dir_all(folder).expect("removed");
    }

    #[test]
    fn failed_go_build_leaves_no_files() {
        let (folder, outcome) = build_by("echo no such module; exit 1");
        let error = format!("{:#}", outcome.expect_err("not built"));
        assert!(error.contains("no such module"), "{error}");
        let left = std::fs::read_dir(folder.join("built")).expect("the folder");
        assert_eq!(left.count(), 0);
        std::fs::remove_dir_all(folder).expect("removed");
    }
}
