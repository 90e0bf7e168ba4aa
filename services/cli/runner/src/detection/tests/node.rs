use serde_json::Value;

use super::*;

const JEST_REPORT: &str = r#"--json --outputFile="$TMPDIR/devart-report.json""#;
const VITEST_REPORT: &str =
    r#"--reporter=default --reporter=junit --outputFile.junit="$TMPDIR/devart-report.xml""#;

fn package(mut manifest: Value, files: &Tree) -> Found {
    if manifest["scripts"].is_null() {
        manifest["scripts"] = json!({"test": "mocha"});
    }
    let manifest = manifest.to_string();
    found(&[files, &[("package.json", &manifest), ("a.test.js", "")]].concat())
}

#[test]
fn a_script_that_ends_in_jest_or_vitest_is_asked_for_a_report() {
    let nested = json!({"test": "tsc && npm run unit", "unit": "jest"});
    for (manager, scripts, separator, arguments) in [
        (
            "npm",
            json!({"test": "A='b c' jest --coverage"}),
            "-- ",
            JEST_REPORT,
        ),
        (
            "npm",
            json!({"test": "node --no-warnings node_modules/jest/bin/jest.js"}),
            "-- ",
            JEST_REPORT,
        ),
        (
            "npm",
            json!({"test": "eslint . && vitest run"}),
            "-- ",
            VITEST_REPORT,
        ),
        ("npm", nested, "-- -- ", JEST_REPORT),
        (
            "pnpm@11.0.0",
            json!({"test": "pnpm vitest run"}),
            "",
            VITEST_REPORT,
        ),
        ("pnpm@6.0.0", json!({"test": "jest"}), "-- ", JEST_REPORT),
        (
            "yarn@4.0.0",
            json!({"test": "yarn unit", "unit": "vitest"}),
            "",
            VITEST_REPORT,
        ),
    ] {
        let found = package(json!({"packageManager": manager, "scripts": scripts}), &[]);
        let program = manager.split('@').next().unwrap_or_default();
        assert_eq!(
            found.verify,
            format!("node: {program} run test {separator}{arguments}")
        );
    }
}

#[test]
fn the_runner_of_node_gets_its_reporters_from_a_variable() {
    let found = package(
        json!({"scripts": {"test": "c8 node --test a.test.js && tsd"}}),
        &[],
    );
    assert_has(
        &found.verify,
        r#"NODE_OPTIONS="$NODE_OPTIONS --test-reporter=spec "#,
    );
    assert_has(
        &found.verify,
        r#"=\"$TMPDIR/devart-report.xml\"" npm run test;"#,
    );
}

#[test]
fn any_other_script_is_run_as_it_is() {
    for scripts in [
        json!({"test": "mocha"}),
        json!({"test": "jest && eslint ."}),
        json!({"test": "jest && jest --env=jsdom"}),
        json!({"test": "jest", "posttest": "mocha"}),
        json!({"test": "jest | tee log"}),
        json!({"test": "jest > log"}),
        json!({"test": "jest # all"}),
        json!({"test": "(cd a && jest)"}),
        json!({"test": "jest -- a"}),
        json!({"test": "vitest --outputFile=a.xml"}),
        json!({"test": "run-s unit", "unit": "jest"}),
        json!({"test": "jest && npm run test"}),
        json!({"test": "node --test --test-reporter=dot"}),
    ] {
        let found = package(json!({"scripts": scripts}), &[]);
        assert_eq!(found.verify, "node: npm run test", "{scripts}");
    }
}

#[test]
fn each_member_has_its_own_report_and_runs_after_a_failure() {
    let jest = r#"{"scripts": {"test": "jest"}}"#;
    let found = found(&[
        ("package.json", r#"{"workspaces": ["*"]}"#),
        ("a/package.json", jest),
        ("a/a.test.js", ""),
        ("b/package.json", jest),
        ("b/b.test.js", ""),
    ]);
    let line = |name, number| {
        let report = JEST_REPORT.replace(".json", &format!("-{number}.json"));
        format!("(cd {name} && npm run test -- {report}) || failed=1")
    };
    let (a, b) = (line("a", 1), line("b", 2));
    assert_eq!(
        found.verify,
        format!("node: failed=0; {a}; {b}; test $failed = 0")
    );
}

#[test]
fn the_declared_version_of_npm_is_installed() {
    let pinned = package(json!({"packageManager": "npm@10.9.0"}), &[]);
    assert_has(
        &pinned.setup,
        " npm@10.9.0\nexport PATH=~/.local/bin:$PATH\nnpm install",
    );
    let engine = json!({"packageManager": {"name": "npm", "version": ">=10"}});
    let open = package(json!({"devEngines": engine}), &[]);
    assert!(!open.setup.contains("--global"), "{}", open.setup);
}

#[test]
fn install_scripts_run_with_npm_12_unless_the_project_has_decided() {
    let lock = (
        "package-lock.json",
        r#"{"packages": {"a": {"hasInstallScript": true}}}"#,
    );
    let cases: [(Value, &Tree, bool); 6] = [
        (json!({}), &[lock], true),
        (json!({}), &[], true),
        (
            json!({}),
            &[("package-lock.json", r#"{"packages": {}}"#)],
            false,
        ),
        (json!({"allowScripts": {}}), &[lock], false),
        (json!({"packageManager": "npm@12.0.0"}), &[lock], false),
        (
            json!({}),
            &[lock, (".npmrc", "strict-allow-scripts=true")],
            false,
        ),
    ];
    for (manifest, files, is_allowed) in cases {
        let setup = package(manifest, files).setup;
        assert_eq!(
            setup.contains("allow_all_scripts=true npm "),
            is_allowed,
            "{setup}"
        );
    }
}

#[test]
fn pnpm_gets_its_store_from_variables_and_is_installed_without_npx() {
    let manifest = json!({
        "devEngines": {"packageManager": {"name": "pnpm", "version": "^11.1"}},
        "scripts": {"test": "mocha"},
    });
    let found = found(&[
        ("web/package.json", &manifest.to_string()),
        ("web/a.test.js", ""),
    ]);
    assert_has(
        &found.setup,
        "npm install --global --prefix ~/.local/opt/pnpm__11.1 pnpm@'^11.1'\n",
    );
    for script in [&found.setup, &found.verify] {
        assert_has(script, "export PATH=~/.local/opt/pnpm__11.1/bin:$PATH");
        assert_has(
            script,
            "export pnpm_config_store_dir=~/.pnpm-store npm_config_store_dir=",
        );
    }
}
