//! Python projects, with uv or pip.

use anyhow::Result;
use serde_json::Value;

use super::folder::{entries, prefixes, strings};
use super::{Ecosystem, Folder, Project, change_to, file_name, is_among, quoted, requiring_a_test};

pub const ECOSYSTEM: Ecosystem = Ecosystem {
    name: "python",
    manifest,
    detect,
};

const PYPROJECT: &str = "pyproject.toml";
const REQUIREMENTS: [&str; 4] = [
    "requirements.txt",
    "requirements/base.txt",
    "requirements/common.txt",
    "requirements/requirements.txt",
];
/// The names of extras, groups and requirements files for tests. The second are used without those.
const NAMES: [&str; 2] = ["test tests testing", "dev develop development local"];
const ACTIVATE: &str = ". .venv/bin/activate";

fn manifest(folder: &Folder) -> Option<&'static str> {
    // A package can have a module named setup.
    let setup = folder.first_of(&["setup.py"]);
    let setup = setup.filter(|_| folder.is_root() || !folder.has("__init__.py"));
    let requirements = || {
        let others = ["requirements-dev.txt", "requirements-test.txt", "manage.py"];
        let name = folder.first_of(&REQUIREMENTS).or(folder.first_of(&others));
        // Those of documentation and of the tests themselves are no projects.
        name.filter(|_| !is_in_tests(&folder.prefix) && folder.paths().any(is_test))
    };
    let name = folder.first_of(&[PYPROJECT, "Pipfile"]).or(setup);
    name.or_else(requirements)
}

fn detect(folder: &Folder) -> Result<Project> {
    let pyproject = folder.toml(PYPROJECT)?;
    let (path, uv) = (
        folder.path(manifest(folder).unwrap_or(PYPROJECT)),
        &pyproject["tool"]["uv"],
    );
    let mut patterns = strings(&uv["workspace"]["members"]);
    let excluded = strings(&uv["workspace"]["exclude"]);
    patterns.extend(excluded.iter().map(|it| format!("!{it}")));
    let members = folder.members(PYPROJECT, &patterns)?;
    let mut project = Project {
        members: prefixes(&members),
        is_workspace: !patterns.is_empty(),
        ..Project::default()
    };
    let uses_uv = folder.has("uv.lock") || project.is_workspace;
    let uses_poetry = pyproject["tool"]["poetry"].is_object();
    let uses_pipenv = folder.has("Pipfile") && folder.first_of(&REQUIREMENTS).is_none();
    if !uses_uv && (uses_poetry || uses_pipenv) {
        let tool = if uses_poetry { "Poetry" } else { "Pipenv" };
        let reason = format!("{path} is for {tool}, which --init does not know");
        return Ok(Project::unknown(reason));
    }
    let is_django = folder.has("manage.py") && !uses_pytest(folder)?;
    project.tests = match pytest(folder) {
        Some(_) if is_django => requiring_a_test("python manage.py test --noinput", "^Ran [1-9]"),
        command => Vec::from_iter(command),
    };
    // One run for all members would confuse their packages named `tests`.
    for member in &members {
        let enter = change_to(folder.path_to(member));
        let command = pytest(member).map(|it| format!("({enter}; {it})"));
        project.tests.extend(command);
    }
    if project.tests.is_empty() {
        let reason = format!("{path} has no file named test*.py or *_test.py");
        project.notes.push(reason);
        return Ok(project);
    } else if !folder.is_root() {
        project.tests.insert(0, ACTIVATE.to_owned());
    }
    project.setup = match uses_uv {
        true => with_uv(folder, &members)?,
        false => with_pip(folder, &pyproject)?,
    };
    // It also runs the tests of unittest, and fails if it finds none. An installed one is kept.
    if !is_django || !members.is_empty() {
        let uv = if uses_uv { "uv " } else { "" };
        project.setup.push(format!("{uv}pip install pytest"));
    }
    Ok(project)
}

fn with_uv(folder: &Folder, members: &[Folder]) -> Result<Vec<String>> {
    let mut command = "uv sync".to_owned();
    if folder.has("uv.lock") {
        command += " --locked";
    }
    if !members.is_empty() {
        command += " --all-packages";
    }
    for package in [folder].into_iter().chain(members) {
        let wanted = Wanted::of(package, &package.toml(PYPROJECT)?)?;
        let extras = wanted.extras.iter().map(|it| format!(" --extra {it}"));
        for flag in extras.chain(wanted.groups.iter().map(|it| format!(" --group {it}"))) {
            if !format!("{command} ").contains(&format!("{flag} ")) {
                command += &flag;
            }
        }
    }
    let install = [
        "if ! command -v uv; then",
        "  python3 -m venv ~/.uv",
        "  ~/.uv/bin/pip install uv",
        "  export PATH=$PATH:~/.uv/bin",
        "fi",
    ];
    let lines = install.into_iter().chain([&*command, ACTIVATE]);
    Ok(lines.map(Into::into).collect())
}

fn with_pip(folder: &Folder, pyproject: &Value) -> Result<Vec<String>> {
    let mut lines = vec!["python3 -m venv .venv".to_owned(), ACTIVATE.to_owned()];
    let (wanted, main) = (
        Wanted::of(folder, pyproject)?,
        folder.first_of(&REQUIREMENTS),
    );
    // Each has its own command, because hashes in one file would be required of all.
    for file in main.into_iter().chain(wanted.files.iter().map(|it| &**it)) {
        lines.push(format!("pip install -r {file}"));
    }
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
    Ok(lines)
}

/// The dependencies of a project's tests.
#[derive(Default)]
struct Wanted {
    files: Vec<String>,
    extras: Vec<&'static str>,
    groups: Vec<&'static str>,
}

impl Wanted {
    fn of(folder: &Folder, pyproject: &Value) -> Result<Self> {
        let has = |table, name| entries(table).any(|it| it.0.eq_ignore_ascii_case(name));
        // setup.py is a program, so this can find an extra that does not exist. pip only warns.
        let legacy = folder.text("setup.py")? + &folder.text("setup.cfg")?;
        let legacy = legacy.split_once("extras_require").unwrap_or_default().1;
        let mut wanted = Self::default();
        for names in NAMES {
            for name in names.split(' ') {
                let files = [
                    format!("requirements-{name}.txt"),
                    format!("requirements_{name}.txt"),
                    format!("requirements.{name}.txt"),
                    format!("{name}-requirements.txt"),
                    format!("{name}_requirements.txt"),
                    format!("requirements/{name}.txt"),
                    format!("{name}/requirements.txt"),
                ];
                wanted
                    .files
                    .extend(files.into_iter().filter(|it| folder.has(it)));
                let keys = [
                    format!("'{name}':"),
                    format!("\"{name}\":"),
                    format!("\n{name} ="),
                    format!("\n{name}="),
                ];
                if has(&pyproject["project"]["optional-dependencies"], name)
                    || keys.iter().any(|it| legacy.contains(it))
                {
                    wanted.extras.push(name);
                }
                if has(&pyproject["dependency-groups"], name) {
                    wanted.groups.push(name);
                }
            }
            if wanted.files.len() + wanted.extras.len() + wanted.groups.len() > 0 {
                break;
            }
        }
        Ok(wanted)
    }
}

/// The command for the tests that belong to no project in a subfolder, if there are any.
fn pytest(folder: &Folder) -> Option<String> {
    let mut nested = Vec::<Folder>::new();
    for other in folder.with_subfolders().into_iter().skip(1) {
        let is_project = manifest(&other).is_some() && !is_in_tests(folder.path_to(&other));
        if is_project && other.paths().any(is_test) && !nested.iter().any(|it| it.contains(&other))
        {
            nested.push(other);
        }
    }
    let tests = Vec::from_iter(folder.paths_outside(&nested).filter(|it| is_test(it)));
    let mut command = "python -m pytest".to_owned();
    for other in &nested {
        command += &format!(" --ignore={}", quoted(folder.path_to(other)));
    }
    // unittest finds files such as tests.py, which pytest by default does not.
    let is_missed = |path: &&str| {
        let has_cases = |text: String| text.contains("TestCase") || text.contains("def test");
        !is_pytests(path) && folder.text(path).is_ok_and(has_cases)
    };
    let is_configured = settings(folder).is_ok_and(|it| it.contains("python_files"));
    if !is_configured && tests.iter().any(is_missed) {
        command += " -o 'python_files=test*.py *_test.py'";
    }
    (!tests.is_empty()).then_some(command)
}

fn settings(folder: &Folder) -> Result<String> {
    let names = [
        PYPROJECT,
        "pytest.ini",
        "pytest.toml",
        "setup.cfg",
        "tox.ini",
    ];
    names.into_iter().map(|it| folder.text(it)).collect()
}

fn uses_pytest(folder: &Folder) -> Result<bool> {
    let mut text = settings(folder)?;
    for path in folder.paths() {
        if path.contains("requirements") && path.ends_with(".txt") {
            text += &folder.text(path)?;
        }
    }
    Ok(text.contains("pytest"))
}

/// The tests that no manifest is above.
pub fn strays<'a>(root: &Folder<'a>) -> Vec<&'a str> {
    let mut projects = root.with_subfolders();
    projects.retain(|it| manifest(it).is_some());
    let paths = root.paths_outside(&projects);
    paths.filter(|it| is_pytests(it)).collect()
}

fn is_in_tests(path: &str) -> bool {
    path.split('/').any(|it| is_among(it, NAMES[0]))
}

fn is_test(path: &str) -> bool {
    path.ends_with("_test.py") || path.ends_with(".py") && file_name(path).starts_with("test")
}

fn is_pytests(path: &str) -> bool {
    path.ends_with("_test.py") || is_test(path) && file_name(path).starts_with("test_")
}
