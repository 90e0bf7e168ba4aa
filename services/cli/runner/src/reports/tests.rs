//! Each report in `recorded/` is of three tests: one passes, one fails, and one is skipped.

use std::fs;

use devart_core::coding::test_results::Tests;
use tempfile::TempDir;

use super::*;

fn recorded(name: &str) -> String {
    let folder = Path::new(env!("CARGO_MANIFEST_DIR")).join("src/reports/recorded");
    fs::read_to_string(folder.join(name)).expect("a recorded report")
}

fn write(directory: &TempDir, path: &str, text: &str) {
    let path = directory.path().join(path);
    fs::create_dir_all(path.parent().expect("a folder")).expect("created");
    fs::write(path, text).expect("written");
}

/// The tests of a command that writes these files and prints this output.
fn run(files: &[(&str, &str)], patterns: &[String], output: &str) -> Result<Option<Tests>> {
    let directory = TempDir::new()?;
    let began = Moment::now(directory.path())?;
    for (path, text) in files {
        write(&directory, path, text);
    }
    Ok(read(directory.path(), patterns, began, output)?.map(|it| it.compare(None, 10)))
}

#[test]
fn each_kind_of_report_gives_the_counts_and_the_failure() {
    let maven = "work/app/target/surefire-reports/TEST-shop.CartTest.xml";
    for (name, path, failure) in [
        (
            "pytest.xml",
            "tmp/devart-report-1.xml",
            "test_cart.Cart > test_rounds",
        ),
        (
            "vitest.xml",
            "tmp/devart-report.xml",
            "cart.test.js > cart > rounds",
        ),
        ("node.xml", "tmp/devart-report.xml", "cart > rounds"),
        (
            "jest.json",
            "tmp/devart-report.json",
            "/work/cart.test.js > cart > rounds",
        ),
        ("maven.xml", maven, "app > shop.CartTest > rounds"),
        ("go.txt", "", "shop > TestRounds"),
        ("go-json.txt", "", "shop > TestRounds"),
        ("cargo.txt", "", "shop src/lib.rs > rounds"),
        ("jest.txt", "", "./cart.test.js > cart > rounds"),
        ("vitest.txt", "", ""),
        ("node.txt", "", ""),
        ("pytest.txt", "", ""),
        ("unittest.txt", "", ""),
    ] {
        let text = recorded(name);
        let tests = match path {
            "" => run(&[], &[], &text),
            _ => run(&[(path, &text)], &[], &recorded("vitest.txt")),
        };
        let tests = tests.expect("read").expect(name);
        assert_eq!(
            (tests.passed, tests.failed, tests.skipped),
            (1, 1, 1),
            "{name}"
        );
        assert_eq!(tests.has_unnamed_failures, failure.is_empty(), "{name}");
        for it in &tests.failures {
            assert_eq!(it.name, failure, "{name}");
            assert!(it.message.contains("wrong total"), "{name}: {it:?}");
        }
    }
}

#[test]
fn only_a_report_that_the_command_has_written_counts() {
    let (directory, report) = (TempDir::new().expect("a folder"), recorded("maven.xml"));
    write(
        &directory,
        "work/target/surefire-reports/TEST-old.xml",
        &report,
    );
    let written = Moment::now(directory.path()).expect("a time");
    let later = || {
        Moment::now(directory.path())
            .ok()
            .filter(|it| *it > written)
    };
    let began = std::iter::repeat_with(later)
        .flatten()
        .next()
        .expect("a later time");
    write(&directory, "work/fixtures/junit.xml", &report);
    assert!(
        read(directory.path(), &[], began, "")
            .expect("read")
            .is_none()
    );
    let own = read(directory.path(), &["fixtures/*.xml".into()], began, "");
    assert_eq!(
        own.expect("read")
            .expect("a report")
            .compare(None, 0)
            .passed,
        1
    );
}

#[test]
fn a_broken_or_cut_report_is_not_counted() {
    let cut = &recorded("maven.xml")[..300];
    assert!(run(&[("tmp/devart-report.xml", cut)], &[], "").is_err());
    assert!(run(&[("tmp/devart-report.xml", "<coverage/>")], &[], "").is_err());
    let large = format!("<testsuite>{}</testsuite>", " ".repeat(64 << 20));
    assert!(run(&[("tmp/devart-report.xml", &large)], &[], "").is_err());
    for output in [
        &(CUT_MARK.to_owned() + &recorded("go.txt")),
        "ok  \tshop\t0.1s\n",
        "3 files\n",
    ] {
        assert!(run(&[], &[], output).expect("read").is_none(), "{output}");
    }
}

#[test]
fn mocha_gives_its_totals() {
    let tests = run(&[], &[], "\n  12 passing (8ms)\n  2 pending\n\n").expect("read");
    assert_eq!(tests.map(|it| (it.passed, it.skipped)), Some((12, 2)));
}

#[test]
fn a_second_suite_without_a_report_adds_its_totals() {
    let output = recorded("pytest.txt") + "\n  12 passing (8ms)\n";
    let tests = run(
        &[("tmp/devart-report.xml", &recorded("pytest.xml"))],
        &[],
        &output,
    );
    let tests = tests.expect("read").expect("a report");
    assert_eq!((tests.passed, tests.has_unnamed_passes), (13, true));
}

#[test]
fn two_files_of_node_have_two_tests_and_a_failed_hook_has_no_name() {
    let text = recorded("node-hooks.xml");
    let report = [("tmp/devart-report.xml", text.as_str())];
    let printed = recorded("node-hooks.txt");
    let tests = run(&report, &[], &printed)
        .expect("read")
        .expect("a report");
    assert_eq!((tests.passed, tests.failed), (3, 3));
    assert!(tests.has_unnamed_failures);
    assert_eq!(tests.failures.len(), 1);
    assert_eq!(tests.failures[0].name, "/work/b.test.js > same");
    // Without the printed list, only the parent's failure is known.
    let tests = run(&report, &[], "").expect("read").expect("a report");
    assert_eq!((tests.failed, tests.has_unnamed_failures), (2, true));
}

#[test]
fn tap_names_each_test_if_it_has_a_plan() {
    let tape = recorded("tape.txt");
    let tests = run(&[], &[], &tape).expect("read").expect("a report");
    assert_eq!((tests.passed, tests.failed, tests.skipped), (1, 1, 1));
    assert_eq!(tests.failures[0].name, "rounds > wrong total");
    assert!(!tests.has_unnamed_passes);
    let cut = tape.split("1..3").next().expect("a start");
    assert!(run(&[], &[], cut).expect("read").is_none());
}

#[test]
fn the_totals_of_pytest_can_have_subtests() {
    let tests = run(&[], &[], "3 passed, 2 subtests passed in 0.02s\n").expect("read");
    assert_eq!(tests.map(|it| it.passed), Some(3));
}

#[test]
fn the_request_for_names_keeps_the_flags_that_go_has_stored() {
    let home = TempDir::new().expect("a folder");
    write(&home, ".config/go/env", "GOFLAGS=-tags=fast\n");
    let [_, go] = requests(&Variables::new(), home.path(), home.path());
    assert_eq!(go, ("GOFLAGS", "-test.v=true -tags=fast".to_owned()));
}
