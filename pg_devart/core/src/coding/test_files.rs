//! Recognizes test files by the common conventions for their paths.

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
/// A document or an interface description with such a name or in such a folder tests nothing.
const DOCUMENTS: [&str; 4] = ["adoc", "md", "mdx", "rst"];

/// Whether a path names a test, its data or its settings.
pub fn is_test_file(path: &str) -> bool {
    let (folders, name) = path.rsplit_once('/').unwrap_or(("", path));
    let (stem, extension) = name.rsplit_once('.').unwrap_or((name, ""));
    let is_folder = |it: &str| FOLDERS.contains(&it.to_lowercase().as_str()) || is_named_so(it);
    let is_test = folders.split('/').any(is_folder)
        || is_named_so(stem)
        || chooses_tests(path)
        || matches!(extension, "bats" | "feature" | "snap" | "t")
        || stem.ends_with(".cy");
    is_test && !DOCUMENTS.contains(&extension)
}

/// Whether a path names a file that can switch tests off, even if it is new.
pub fn chooses_tests(path: &str) -> bool {
    let name = path.rsplit('/').next().unwrap_or(path);
    SETTINGS.iter().any(|it| name.starts_with(it))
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

    #[test]
    fn the_conventions_of_common_languages_are_recognized() {
        let tests = "a/tests/cart.rs src/cart/tests.rs test_cart.py app/tests.py conftest.py \
            cart_test.go pkg/testdata/a.json src/cart.test.ts a/Cart.spec.tsx __tests__/a.js \
            a.js.snap vitest.config.ts src/test/java/A.java CartTest.kt CartIT.java TestCart.java \
            src/androidTest/A.kt Shop.Tests/Cart.cs Tests/Cart.swift spec/cart_spec.rb \
            cart_unittest.cc t/01.t cart.cy.js integration-tests/a.sh test.js";
        for path in tests.split(' ') {
            assert!(is_test_file(path), "{path}");
        }
        let others = "src/latest.py contest/a.go attestation.rs Testimonial.tsx src/spec.rs \
            docs/testing.md a/tests/README.md AUDIT.java PodSpec.java inspect.py package.json";
        for path in others.split(' ') {
            assert!(!is_test_file(path), "{path}");
        }
    }
}
