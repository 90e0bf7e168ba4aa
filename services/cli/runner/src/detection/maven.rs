//! Maven projects and their modules.

use anyhow::{Context, Result, ensure};
use roxmltree::{Document, Node, ParsingOptions};

use super::folder::prefixes;
use super::{Ecosystem, Folder, HAS_JUNIT_REPORT, Project, or_no_test};

pub const ECOSYSTEM: Ecosystem = Ecosystem {
    name: "maven",
    manifest: |it| it.first_of(&[MANIFEST]),
    detect,
};

const MANIFEST: &str = "pom.xml";

#[derive(Default)]
struct Pom {
    modules: Vec<String>,
    names_test_folder: bool,
    has_integration_tests: bool,
}

fn detect(folder: &Folder) -> Result<Project> {
    let (mut modules, mut queue) = (Vec::<Folder>::new(), vec![folder.clone()]);
    let (mut has_tests, mut phase) = (false, "test");
    while let Some(module) = queue.pop() {
        if modules.iter().any(|it| it.prefix == module.prefix) || !module.has(MANIFEST) {
            continue;
        }
        let pom = read(&module)?;
        let folders = pom.modules.iter().map(|it| it.trim_end_matches(MANIFEST));
        queue.extend(folders.filter_map(|it| module.join(it)));
        has_tests |= pom.names_test_folder || module.paths().any(|it| it.starts_with("src/test/"));
        // Otherwise `verify` would only add packaging and signing.
        if pom.has_integration_tests {
            phase = "verify";
        }
        modules.push(module);
    }
    let mut project = Project {
        members: prefixes(&modules),
        is_workspace: modules.len() > 1,
        ..Project::default()
    };
    if !has_tests {
        let path = folder.path(MANIFEST);
        project.notes.push(format!("{path} has no src/test"));
        return Ok(project);
    }
    // The wrapper is often committed without its permission to execute.
    let maven = match folder.has("mvnw") && folder.has(".mvn/wrapper/maven-wrapper.properties") {
        true => "sh mvnw --batch-mode --no-transfer-progress",
        false => "mvn --batch-mode --no-transfer-progress",
    };
    project.setup = vec![format!("{maven} {phase} -DskipTests")];
    // The default Surefire of Maven 3.8 finds no test of JUnit 5, and succeeds.
    project.tests = vec![
        format!("{maven} --fail-at-end {phase}"),
        or_no_test(HAS_JUNIT_REPORT),
    ];
    Ok(project)
}

fn read(folder: &Folder) -> Result<Pom> {
    let (text, path) = (folder.text(MANIFEST)?, folder.path(MANIFEST));
    let options = ParsingOptions {
        allow_dtd: true,
        ..ParsingOptions::default()
    };
    let document = Document::parse_with_options(text.trim_start(), options);
    let document = document.with_context(|| format!("{path} is not valid XML"))?;
    let project = document.root_element();
    ensure!(is(project, "project"), "{path} has no <project>");
    // A profile's modules are not built by default.
    let lists = project
        .children()
        .filter(|it| is(*it, "modules") || is(*it, "subprojects"));
    let modules = lists.flat_map(|it| it.children()).filter(Node::is_element);
    let mut pom = Pom {
        modules: modules.map(content).collect(),
        ..Pom::default()
    };
    for node in project.descendants() {
        pom.names_test_folder |= is(node, "testSourceDirectory");
        pom.has_integration_tests |= is(node, "artifactId")
            && content(node) == "maven-failsafe-plugin"
            && !node.ancestors().any(|it| is(it, "pluginManagement"));
    }
    Ok(pom)
}

fn is(node: Node, name: &str) -> bool {
    node.tag_name().name() == name
}

fn content(node: Node) -> String {
    node.text().unwrap_or_default().trim().to_owned()
}
