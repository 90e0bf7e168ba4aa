//! The commands that make and activate a virtual environment, with uv, Poetry or pip.

use anyhow::Result;
use serde_json::Value;

use super::wanted::{Wanted, normal};
use super::{ACTIVATE, Folder, PYPROJECT, REQUIREMENTS};

const CREATE: &str = "python3 -m venv .venv";

pub fn with_uv(folder: &Folder, members: &[Folder], wanted: &Wanted) -> Result<Vec<String>> {
    let mut flags = String::new();
    if !members.is_empty() {
        flags += " --all-packages";
    }
    for package in [folder].into_iter().chain(members) {
        let wanted = Wanted::of(package, &package.toml(PYPROJECT)?)?;
        let extras = wanted.extras.iter().map(|it| format!(" --extra {it}"));
        for flag in extras.chain(wanted.groups.iter().map(|it| format!(" --group {it}"))) {
            if !format!("{flags} ").contains(&format!("{flag} ")) {
                flags += &flag;
            }
        }
    }
    let mut lines = tool("uv");
    if folder.has("uv.lock") {
        // The lock file names its registry, so `--locked` refuses a mirror and `--frozen` ignores
        // it. A plain `uv sync` keeps the locked versions, but writes the mirror into the file.
        lines.extend([
            r#"if [ -z "$UV_DEFAULT_INDEX$UV_INDEX_URL$UV_INDEX" ]; then"#.to_owned(),
            format!("  uv sync --locked{flags}"),
            "else".to_owned(),
            r#"  cp uv.lock "$TMPDIR/uv.lock""#.to_owned(),
            format!("  uv sync{flags}"),
            r#"  cp "$TMPDIR/uv.lock" uv.lock"#.to_owned(),
            "fi".to_owned(),
        ]);
    } else {
        lines.push(format!("uv sync{flags}"));
    }
    lines.push(ACTIVATE.to_owned());
    lines.extend(requirements("uv pip", wanted));
    Ok(lines)
}

pub fn with_poetry(folder: &Folder, pyproject: &Value, wanted: &Wanted) -> Vec<String> {
    let poetry = &pyproject["tool"]["poetry"];
    let mut command = "poetry install --no-interaction".to_owned();
    // Poetry 2 fails if it cannot install the project itself, which Poetry 1 allowed.
    let name = pyproject["project"]["name"].as_str();
    let name = normal(name.or(poetry["name"].as_str()).unwrap_or_default());
    let is_module = |path: &str| {
        let rest = path
            .strip_prefix("src/")
            .unwrap_or(path)
            .strip_prefix(&name);
        rest.is_some_and(|it| it == ".py" || it.starts_with('/'))
    };
    if poetry["packages"].is_null() && !folder.paths().any(is_module) {
        command += " --no-root";
    }
    command.extend(wanted.extras.iter().map(|it| format!(" --extras {it}")));
    let is_optional = |name: &&String| poetry["group"][name]["optional"] == true;
    let groups = wanted.groups.iter().filter(is_optional);
    command.extend(groups.map(|it| format!(" --with {it}")));
    // Poetry uses the active environment. Its own would be in HOME.
    let mut lines = tool("poetry");
    lines.extend([CREATE.to_owned(), ACTIVATE.to_owned(), command]);
    lines.extend(requirements("pip", wanted));
    lines
}

pub fn with_pip(folder: &Folder, pyproject: &Value, wanted: &Wanted) -> Vec<String> {
    let mut lines = vec![CREATE.to_owned(), ACTIVATE.to_owned()];
    let main = folder.first_of(&REQUIREMENTS);
    // Each has its own command, because hashes in one file would be required of all.
    for file in main.into_iter().chain(wanted.files.iter().map(|it| &**it)) {
        lines.push(format!("pip install -r {file}"));
    }
    lines.extend(requirements("pip", wanted));
    // An application with a requirements file often has a [project] that cannot be built.
    let is_package = pyproject["build-system"].is_object()
        || folder.has("setup.py")
        || pyproject["project"].is_object() && (main.is_none() || !wanted.extras.is_empty());
    if is_package && wanted.extras.is_empty() {
        lines.push("pip install -e .".to_owned());
    } else if is_package {
        lines.push(format!("pip install -e '.[{}]'", wanted.extras.join(",")));
    }
    if !wanted.groups.is_empty() {
        lines.push("pip install 'pip>=25.1'".to_owned());
        let groups = wanted.groups.join(" --group ");
        lines.push(format!("pip install --group {groups}"));
    }
    lines
}

fn requirements(pip: &str, wanted: &Wanted) -> Option<String> {
    let arguments = wanted.arguments.join(" ");
    (!arguments.is_empty()).then(|| format!("{pip} install {arguments}"))
}

/// Installs a program if the runner has none.
fn tool(name: &str) -> Vec<String> {
    vec![
        format!("if ! command -v {name}; then"),
        format!("  python3 -m venv ~/.{name}"),
        format!("  ~/.{name}/bin/pip install {name}"),
        format!("  export PATH=$PATH:~/.{name}/bin"),
        "fi".to_owned(),
    ]
}
