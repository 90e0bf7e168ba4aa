//! Cargo's packages and workspaces.

use anyhow::{Result, ensure};
use serde_json::Value;

use super::folder::{entries, prefixes, strings};
use super::{Ecosystem, Folder, Project, requiring_a_test};

pub const ECOSYSTEM: Ecosystem = Ecosystem {
    name: "rust",
    manifest: |it| it.first_of(&[MANIFEST]),
    detect,
};

const MANIFEST: &str = "Cargo.toml";
const SIGNS_OF_TESTS: [&str; 6] = ["test]", "test(", "test)]", "/// ```", "//! ```", "#![doc ="];

fn detect(folder: &Folder) -> Result<Project> {
    let (manifest, path) = (folder.toml(MANIFEST)?, folder.path(MANIFEST));
    let is_workspace = manifest["workspace"].is_object();
    ensure!(
        is_workspace || manifest["package"].is_object(),
        "{path} has neither [package] nor [workspace]"
    );
    let packages = match is_workspace {
        true => members(folder, &manifest["workspace"])?,
        false => vec![folder.clone()],
    };
    let mut project = Project {
        members: prefixes(&packages),
        is_workspace,
        ..Project::default()
    };
    if !packages.iter().any(has_tests) {
        project.notes.push(format!("{path} has no tests"));
        return Ok(project);
    }
    for package in &packages {
        if entries(&package.toml(MANIFEST)?["features"]).any(|it| it.0 != "default") {
            project.notes = vec![format!(
                "tests that need optional features of {path}; try adding --all-features"
            )];
        }
    }
    // Without a tracked lock file, Cargo makes one that is left out of proposals.
    let locked = if folder.has("Cargo.lock") {
        " --locked"
    } else {
        ""
    };
    project.setup = vec![format!("cargo fetch{locked}")];
    let command = format!("cargo test --workspace --no-fail-fast{locked}");
    project.tests = requiring_a_test(&command, "^test result: .* [1-9][0-9]* passed");
    Ok(project)
}

/// The root, the listed members, and the packages within the workspace on which those depend.
fn members<'a>(root: &Folder<'a>, workspace: &Value) -> Result<Vec<Folder<'a>>> {
    let excluded = strings(&workspace["exclude"]);
    let excluded = Vec::from_iter(excluded.iter().filter_map(|it| root.join(it)));
    let listed = strings(&workspace["members"]);
    let is_member = |folder: &Folder| {
        let is_named = listed.iter().any(|it| it == root.path_to(folder));
        root.contains(folder) && (is_named || !excluded.iter().any(|it| it.contains(folder)))
    };
    let (mut found, mut queue) = (Vec::<Folder>::new(), root.members(MANIFEST, &listed)?);
    queue.retain(is_member);
    queue.push(root.clone());
    while let Some(package) = queue.pop() {
        if found.iter().any(|it| it.prefix == package.prefix) || !package.has(MANIFEST) {
            continue;
        }
        let manifest = package.toml(MANIFEST)?;
        let targets = entries(&manifest["target"]).map(|it| it.1);
        for table in targets.chain([&manifest]) {
            let lists = entries(table).filter(|it| it.0.ends_with("dependencies"));
            for (name, dependency) in lists.flat_map(|it| entries(it.1)) {
                let (base, dependency) = match dependency["workspace"] == true {
                    true => (root, &workspace["dependencies"][name]),
                    false => (&package, dependency),
                };
                let folder = dependency["path"].as_str().and_then(|it| base.join(it));
                queue.extend(folder.filter(is_member));
            }
        }
        found.push(package);
    }
    Ok(found)
}

fn has_tests(package: &Folder) -> bool {
    let has_sign = |text: String| SIGNS_OF_TESTS.iter().any(|it| text.contains(it));
    let nested = package.subfolders_with(MANIFEST);
    let mut sources = package
        .paths_outside(&nested)
        .filter(|it| it.ends_with(".rs"));
    sources.any(|it| it.starts_with("tests/") || package.text(it).is_ok_and(has_sign))
}
