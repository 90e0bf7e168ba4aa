//! Python projects, with uv, Poetry or pip.

mod factors;
mod ini;
mod install;
mod tox;
mod wanted;

use anyhow::Result;

use super::folder::{prefixes, strings};
use super::{
    Ecosystem, Folder, Project, change_to, file_name, is_among, listing, quoted, requiring_a_test,
    without_stopping,
};
use tox::Tox;
use wanted::Wanted;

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
    let uses_poetry = pyproject["tool"]["poetry"].is_object() || folder.has("poetry.lock");
    let uses_pipenv = folder.has("Pipfile") && folder.first_of(&REQUIREMENTS).is_none();
    if uses_pipenv && !uses_uv && !uses_poetry {
        let reason = format!("{path} is for Pipenv, which --init does not know");
        return Ok(Project::unknown(reason));
    }
    let is_django = folder.has("manage.py") && !uses_pytest(folder)?;
    let (mut commands, mut last_lines) = (Vec::from_iter(pytest(folder)), Vec::new());
    if is_django && !commands.is_empty() {
        commands = requiring_a_test("python manage.py test --noinput", "^Ran [1-9]");
        last_lines = commands.split_off(1);
    }
    // One run for all members would confuse their packages named `tests`.
    for member in &members {
        let enter = change_to(folder.path_to(member));
        commands.extend(pytest(member).map(|it| format!("({enter} && {it})")));
    }
    project.tests = [without_stopping(commands), last_lines].concat();
    if project.tests.is_empty() {
        let reason = format!("{path} has no file named test*.py or *_test.py");
        project.notes.push(reason);
        return Ok(project);
    }
    let variables = Tox::of(folder, &pyproject)?.variables.into_iter();
    let exports = variables.map(|(name, value)| format!("export {name}={}", quoted(&value)));
    let activate = (!folder.is_root()).then(|| ACTIVATE.to_owned());
    project
        .tests
        .splice(..0, activate.into_iter().chain(exports));
    let wanted = Wanted::of(folder, &pyproject)?;
    let subject = format!("dependencies that tox installs for {path}");
    project.notes.extend(listing(&subject, &wanted.omitted));
    project.setup = if uses_uv {
        install::with_uv(folder, &members, &wanted)?
    } else if uses_poetry {
        install::with_poetry(folder, &pyproject, &wanted)
    } else {
        install::with_pip(folder, &pyproject, &wanted)
    };
    // It also runs the tests of unittest, and fails if it finds none. An installed one is kept.
    if !is_django || !members.is_empty() {
        let uv = if uses_uv { "uv " } else { "" };
        project.setup.push(format!("{uv}pip install pytest"));
    }
    Ok(project)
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
    let mut command = "python -m pytest --continue-on-collection-errors".to_owned();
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
