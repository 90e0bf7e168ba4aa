//! Go modules and workspaces.

use anyhow::{Result, ensure};

use super::folder::prefixes;
use super::{Ecosystem, Folder, Project, quoted, requiring_a_test};

pub const ECOSYSTEM: Ecosystem = Ecosystem {
    name: "go",
    manifest: |it| it.first_of(&["go.work", "go.mod"]),
    detect,
};

fn detect(folder: &Folder) -> Result<Project> {
    let is_workspace = folder.has("go.work");
    let (manifest, modules) = match is_workspace {
        true => ("go.work", used_modules(folder)?),
        false => ("go.mod", vec![folder.clone()]),
    };
    let mut project = Project {
        members: prefixes(&modules),
        is_workspace,
        ..Project::default()
    };
    if !modules.iter().any(has_tests) {
        let path = folder.path(manifest);
        project.notes.push(format!("{path} has no _test.go file"));
        return Ok(project);
    }
    // `./...` ends at the next go.mod, even in a workspace.
    let pattern = |it| match folder.path_to(it) {
        "" => "./...".to_owned(),
        path => quoted(&format!("./{path}/...")),
    };
    let packages = Vec::from_iter(modules.iter().map(pattern)).join(" ");
    // Unlike `go mod download`, this never writes go.sum. It also compiles into the cache.
    project.setup = vec![format!("go test -run '^$' {packages}")];
    // `-v` names each test, and `-count=1` runs it even if an earlier result is in the cache.
    let command = format!("go test -v -count=1 {packages}");
    // A package without a test that can run has "?" or "[no tests to run]".
    project.tests = requiring_a_test(&command, "^ok.*[^]]$");
    Ok(project)
}

fn has_tests(module: &Folder) -> bool {
    let is_ignored = |it: &str| it == "testdata" || it.starts_with(['.', '_']);
    let nested = module.subfolders_with("go.mod");
    let mut paths = module.paths_outside(&nested);
    paths.any(|it| it.ends_with("_test.go") && !it.split('/').any(is_ignored))
}

/// The modules of the `use` directives that are within the workspace's folder.
fn used_modules<'a>(folder: &Folder<'a>) -> Result<Vec<Folder<'a>>> {
    let (mut modules, mut is_in_block) = (Vec::new(), false);
    for line in folder.text("go.work")?.lines() {
        let line = line.split("//").next().unwrap_or_default().trim();
        let path = match line.strip_prefix("use") {
            _ if is_in_block => line,
            Some(rest) => rest.trim(),
            None => continue,
        };
        is_in_block = (is_in_block || path.starts_with('(')) && !path.ends_with(')');
        let path = path.trim_matches(['(', ')', '"', '`', ' ', '\t']);
        modules.extend(folder.join(path).filter(|_| !path.is_empty()));
    }
    let path = folder.path("go.work");
    ensure!(!is_in_block, "{path} is invalid: `use (` is not closed");
    modules.retain(|it| folder.contains(it) && it.has("go.mod"));
    Ok(modules)
}
