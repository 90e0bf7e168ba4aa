//! Gradle builds and their subprojects.

use std::collections::BTreeSet;

use anyhow::Result;

use super::folder::prefixes;
use super::{Ecosystem, Folder, HAS_JUNIT_REPORT, Project, listing, or_no_test};

pub const ECOSYSTEM: Ecosystem = Ecosystem {
    name: "gradle",
    manifest,
    detect,
};

const SETTINGS: [&str; 2] = ["settings.gradle", "settings.gradle.kts"];
const BUILDS: [&str; 2] = ["build.gradle", "build.gradle.kts"];
const WRAPPER: [&str; 3] = [
    "gradlew",
    "gradle/wrapper/gradle-wrapper.jar",
    "gradle/wrapper/gradle-wrapper.properties",
];
const SIGNS_OF_ANDROID: [&str; 3] = ["com.android.", "plugins.android", "\nandroid {"];

fn manifest(folder: &Folder) -> Option<&'static str> {
    folder.first_of(&BUILDS).or(folder.first_of(&SETTINGS))
}

fn detect(folder: &Folder) -> Result<Project> {
    let path = folder.path(manifest(folder).unwrap_or_default());
    let (builds, others) = subprojects(folder);
    let mut project = Project {
        members: prefixes(&builds),
        is_workspace: folder.first_of(&SETTINGS).is_some(),
        ..Project::default()
    };
    let mut scripts = String::new();
    for build in &builds {
        scripts += &build.text(manifest(build).unwrap_or_default())?;
    }
    let suites = BTreeSet::from_iter(folder.paths_outside(&others).filter_map(test_folder));
    let (default, rest): (Vec<_>, Vec<_>) =
        suites.into_iter().partition(|it| it.ends_with("/test"));
    let obstacle = if folder.has("pom.xml") {
        Some("is for the same folder as pom.xml")
    } else if SIGNS_OF_ANDROID.iter().any(|it| scripts.contains(it)) {
        Some("needs the Android SDK")
    } else {
        default.is_empty().then_some("has no src/test")
    };
    if let Some(obstacle) = obstacle {
        project.notes.push(format!("{path} {obstacle}"));
        return Ok(project);
    }
    let subject = format!("tests of {path} that its task `test` may not run");
    project.notes.extend(listing(&subject, &rest));
    // The wrapper is often committed without its permission to execute. Older ones need Bash.
    let gradle = match WRAPPER.iter().all(|it| folder.has(it)) {
        true => "bash gradlew --no-daemon --console=plain",
        false => "gradle --no-daemon --console=plain",
    };
    project.setup = vec![format!("{gradle} testClasses")];
    // Gradle skips tests whose results are up to date or cached. `--rerun` would need Gradle 7.6.
    project.tests = vec![
        format!("{gradle} --continue --no-build-cache cleanTest test"),
        or_no_test(HAS_JUNIT_REPORT),
    ];
    Ok(project)
}

/// The projects of the build, and the other builds below it. The settings are a program, so every
/// project without settings of its own is taken to be included.
fn subprojects<'a>(root: &Folder<'a>) -> (Vec<Folder<'a>>, Vec<Folder<'a>>) {
    let (mut members, mut others) = (vec![root.clone()], Vec::<Folder>::new());
    let is_alone = root.first_of(&SETTINGS).is_none();
    for folder in root.with_subfolders().into_iter().skip(1) {
        if manifest(&folder).is_none() || others.iter().any(|it| it.contains(&folder)) {
            continue;
        }
        match is_alone || folder.first_of(&SETTINGS).is_some() {
            true => others.push(folder),
            false => members.push(folder),
        }
    }
    (members, others)
}

/// The folder such as `a/src/test` or `src/integrationTest` that a file is in.
fn test_folder(path: &str) -> Option<&str> {
    let start = match path.starts_with("src/") {
        true => "src/".len(),
        false => path.find("/src/")? + "/src/".len(),
    };
    let (name, _) = path[start..].split_once('/')?;
    (name == "test" || name.ends_with("Test")).then(|| &path[..start + name.len()])
}
