//! Recognizes test files by the common conventions for their paths, and chooses those that a run of
//! the old tests takes from the base.

use std::collections::BTreeSet;

use serde::Deserialize;

const FOLDERS: [&str; 14] = [
    "__mocks__",
    "__snapshots__",
    "__tests__",
    "cypress",
    "e2e",
    "fixtures",
    "spec",
    "specs",
    "t",
    "test",
    "testdata",
    "testing",
    "tests",
    "testsuite",
];
const WORDS: [&str; 5] = ["spec", "specs", "test", "tests", "unittest"];
/// The beginnings of the names of files that choose which tests run.
const SETTINGS: [&str; 9] = [
    ".mocharc",
    ".rspec",
    "conftest.py",
    "jest.config.",
    "phpunit.xml",
    "playwright.config.",
    "pytest.ini",
    "tox.ini",
    "vitest.",
];
/// The beginnings of the names of files that can have the tests' script or settings among others.
const MANIFESTS: &str = "Cargo.toml GNUmakefile Makefile build.gradle justfile noxfile.py \
    package.json pom.xml pyproject.toml settings.gradle setup.cfg vite.config.";
/// A changed line of a manifest with one of these may change which tests run, or what counts.
const SIGNS: &str = "test spec mocha jest addopts surefire failsafe skip ignore exclude ||";
const DOCUMENTS: [&str; 4] = ["adoc", "md", "mdx", "rst"];

/// A file that differs from the base. A renamed file is a deleted one and a new one.
#[derive(Debug, Clone, Deserialize)]
pub struct ChangedFile {
    pub path: String,
    pub is_new: bool,
    /// See [`edits_test_settings`].
    pub edits_test_settings: bool,
}

/// The existing tests and settings that differ, and the new settings. If there are none, the
/// change's own run is also that of the old tests.
pub fn edited_tests(files: &[ChangedFile]) -> BTreeSet<&str> {
    let edited = files.iter().filter(|it| match it.is_new {
        true => chooses_tests(&it.path),
        false => it.edits_test_settings || is_test_file(&it.path),
    });
    edited.map(|it| it.path.as_str()).collect()
}

/// The paths that a separate run of the old tests has as they are on the base.
pub fn to_restore(files: &[ChangedFile]) -> BTreeSet<&str> {
    let mut paths = edited_tests(files);
    // A module may name it, and would then not compile.
    let is_rust_module = |it: &str| it.ends_with(".rs") && it.split('/').any(|it| it == "src");
    if !paths.is_empty() {
        let new = files.iter().filter(|it| it.is_new);
        let new = new.map(|it| it.path.as_str());
        paths.extend(new.filter(|it| is_test_file(it) && !is_rust_module(it)));
    }
    paths
}

pub fn is_document(path: &str) -> bool {
    let extension = path.rsplit_once('.').map_or("", |it| it.1);
    DOCUMENTS.contains(&extension)
}

/// Whether a path names a test, its data or its settings.
pub fn is_test_file(path: &str) -> bool {
    let (folders, name) = path.rsplit_once('/').unwrap_or(("", path));
    let (stem, extension) = name.rsplit_once('.').unwrap_or((name, ""));
    let is_folder = |it: &str| FOLDERS.contains(&it.to_lowercase().as_str()) || is_named_so(it);
    let is_in_folder = folders.split('/').any(is_folder);
    // Maven and Gradle keep no test there, whatever its name.
    if let Some((module, _)) = format!("/{folders}/").split_once("/src/main/") {
        return module.split('/').any(is_folder);
    }
    if is_document(name) {
        // It may be a test's input, or its expected output.
        return is_in_folder && !stem.eq_ignore_ascii_case("readme");
    }
    is_in_folder
        || is_named_so(stem)
        || chooses_tests(path)
        || matches!(extension, "bats" | "feature" | "golden" | "snap" | "t")
        || stem.ends_with(".cy")
}

/// Whether a path names a file that can switch tests off, even if it is new.
fn chooses_tests(path: &str) -> bool {
    let name = path.rsplit('/').next().unwrap_or(path);
    SETTINGS.iter().any(|it| name.starts_with(it))
}

pub fn is_manifest(path: &str) -> bool {
    let name = path.rsplit('/').next().unwrap_or(path);
    MANIFESTS.split(' ').any(|it| name.starts_with(it))
}

/// Whether the hunks of a manifest's diff seem to change the tests' script or settings.
pub fn edits_test_settings(path: &str, patch: &str) -> bool {
    let has_sign = |line: &str| {
        let line = line.to_lowercase().replace("latest", "");
        SIGNS.split(' ').any(|it| line.contains(it))
    };
    let mut changed = patch.lines().filter(|it| it.starts_with(['+', '-']));
    is_manifest(path) && changed.any(has_sign)
}

/// As `test_cart`, `cart_test`, `cart.spec`, `CartTest`, `TestCart` and `CartIT` are.
fn is_named_so(name: &str) -> bool {
    let lower = name.to_lowercase();
    let mut words = lower.split(['_', '-', '.']);
    let (first, last) = (words.next(), words.next_back());
    let follows_word = |suffix: &&str| {
        let start = name.strip_suffix(suffix);
        start.is_some_and(|it| it.ends_with(|it: char| it.is_lowercase() || it.is_numeric()))
    };
    matches!(first, Some("test" | "tests"))
        || last.is_some_and(|it| WORDS.contains(&it))
        || ["Test", "Tests", "TestCase", "IT"].iter().any(follows_word)
        || name
            .strip_prefix("Test")
            .is_some_and(|it| it.starts_with(char::is_uppercase))
}

#[cfg(test)]
mod tests {
    use super::*;

    /// `+path` is new, and `path!` is a manifest whose changed lines mention tests.
    fn files(text: &str) -> Vec<ChangedFile> {
        let file = |word: &str| ChangedFile {
            path: word.trim_matches(['+', '!']).to_owned(),
            is_new: word.starts_with('+'),
            edits_test_settings: word.ends_with('!'),
        };
        text.split(' ').map(file).collect()
    }

    #[test]
    fn the_old_tests_run_separately_once_a_test_or_a_setting_differs() {
        for (changed, restored) in [
            ("a.py package.json +test_new.py", ""),
            ("a.py test_a.py +test_new.py", "test_a.py test_new.py"),
            ("a.py +conftest.py", "conftest.py"),
            ("a.js package.json!", "package.json"),
            ("+package.json!", ""),
            ("a.js.snap +b.js", "a.js.snap"),
            (
                "a/tests/a.rs +src/b/tests.rs +a/tests/b.rs",
                "a/tests/a.rs a/tests/b.rs",
            ),
        ] {
            let files = files(changed);
            assert_eq!(Vec::from_iter(to_restore(&files)).join(" "), restored);
        }
    }

    #[test]
    fn only_some_lines_of_a_manifest_are_settings_of_tests() {
        for (path, line, expected) in [
            ("package.json", r#"+  "test": "node --test || true","#, true),
            (
                "a/package.json",
                r#"+  "unit": "mocha --invert --grep cart","#,
                true,
            ),
            ("pyproject.toml", r#"+addopts = "-k 'not cart'""#, true),
            (
                "package.json",
                "+  \"left-pad\": \"latest\",\n   \"test\": \"jest\"",
                false,
            ),
            ("cart.py", "+skip = True", false),
        ] {
            assert_eq!(edits_test_settings(path, line), expected, "{line}");
        }
    }

    #[test]
    fn the_conventions_of_common_languages_are_recognized() {
        let tests = "a/tests/cart.rs src/cart/tests.rs test_cart.py app/tests.py conftest.py \
            cart_test.go pkg/testdata/a.json src/cart.test.ts a/Cart.spec.tsx __tests__/a.js \
            a.js.snap vitest.config.ts src/test/java/A.java CartTest.kt CartIT.java TestCart.java \
            src/androidTest/A.kt Shop.Tests/Cart.cs Tests/Cart.swift spec/cart_spec.rb \
            cart_unittest.cc t/01.t cart.cy.js integration-tests/a.sh test.js \
            a/tests/cases/table.md out.golden";
        for path in tests.split(' ') {
            assert!(is_test_file(path), "{path}");
        }
        let others = "src/latest.py contest/a.go attestation.rs Testimonial.tsx src/spec.rs \
            docs/testing.md a/tests/README.md AUDIT.java PodSpec.java inspect.py package.json \
            lab/src/main/java/test/LabTest.java";
        for path in others.split(' ') {
            assert!(!is_test_file(path), "{path}");
        }
    }
}
