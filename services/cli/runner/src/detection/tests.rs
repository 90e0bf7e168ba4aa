mod gradle;
mod node;
mod python;

use devart_repository_file::RepositoryFile;
use serde_json::json;

use super::*;

type Tree<'a> = [(&'a str, &'a str)];

const MOCHA: &str = r#"{"scripts": {"test": "mocha"}}"#;
const PYTEST: &str = "python -m pytest --continue-on-collection-errors";
const CRATE: &str = "[package]\nname = 'a'\n";
const RUST_TEST: &str = "#[test]\nfn a() {}\n";

fn plan_of(tree: &Tree, encode: fn(&str) -> Vec<u8>) -> Result<Plan> {
    let read = |path: &str| {
        let file = tree.iter().find(|it| it.0 == path);
        Ok(encode(file.ok_or(std::io::ErrorKind::NotFound)?.1))
    };
    let paths = tree.iter().map(|it| it.0.to_owned()).collect();
    detect(&Files { paths, read: &read })
}

struct Found {
    setup: String,
    /// Each command after its name, without the lines that require a test.
    verify: String,
    notes: String,
}

/// Also checks that the file is valid, and that Windows' forms of the manifests give the same.
#[track_caller]
fn found(tree: &Tree) -> Found {
    let plan = plan_of(tree, |it| it.into()).expect("valid manifests");
    let forms: [fn(&str) -> Vec<u8>; 2] = [
        |it| format!("\u{feff}{}", it.replace('\n', "\r\n")).into(),
        |it| {
            Vec::from_iter(
                format!("\u{feff}{it}")
                    .encode_utf16()
                    .flat_map(u16::to_le_bytes),
            )
        },
    ];
    for form in forms {
        let other = plan_of(tree, form).expect("valid manifests");
        assert_eq!(
            (other.text(), other.notes),
            (plan.text(), plan.notes.clone())
        );
    }
    let file = RepositoryFile::parse(plan.text().unwrap_or_default().as_bytes()).expect("valid");
    let commands = file.verify.iter().map(|check| {
        let lines = check
            .command
            .lines()
            .filter(|it| !it.contains("No test ran."));
        let lines = Vec::from_iter(lines.filter_map(|it| it.split(" 2>&1 | tee").next()));
        format!("{}: {}", check.name, lines.join("; "))
    });
    Found {
        setup: file.setup.unwrap_or_default(),
        verify: Vec::from_iter(commands).join("\n"),
        notes: plan.notes.join("\n"),
    }
}

#[track_caller]
fn assert_has(text: &str, part: &str) {
    assert!(text.contains(part), "no {part:?} in {text}");
}

#[test]
fn the_package_manager_and_its_version_follow_the_lock_file() {
    let berry = "# generated\n\n__metadata:\n  version: 8\n";
    let cases: [(&Tree, &str, &str); 9] = [
        (&[], "", "npm install --no-package-lock"),
        (&[("package-lock.json", "")], "", "npm ci"),
        (
            &[("pnpm-lock.yaml", "lockfileVersion: '9.0'\n")],
            "pnpm@10\n",
            "pnpm install --frozen-lockfile",
        ),
        (
            &[("pnpm-lock.yaml", "lockfileVersion: '6.0'\n")],
            "pnpm@8\n",
            "pnpm install --frozen-lockfile",
        ),
        (
            &[("pnpm-workspace.yaml", "")],
            "pnpm@10\n",
            "pnpm install --no-frozen-lockfile",
        ),
        (
            &[("yarn.lock", "# yarn lockfile v1\n")],
            " yarn@1\n",
            "yarn install --frozen-lockfile",
        ),
        (
            &[("yarn.lock", berry)],
            "@yarnpkg/cli-dist@4\n",
            "yarn install --immutable",
        ),
        (
            &[
                ("yarn.lock", berry),
                (".yarnrc.yml", "yarnPath: .yarn/releases/a.cjs\n"),
            ],
            " yarn@1\n",
            "yarn install --immutable",
        ),
        (
            &[
                (
                    "package.json",
                    r#"{"packageManager": "pnpm@9.1.0+sha512.ab", "scripts": {"test": "mocha"}}"#,
                ),
                ("package-lock.json", ""),
                ("pnpm-lock.yaml", "lockfileVersion: '9.0'\n"),
            ],
            "pnpm@9.1.0\n",
            "pnpm install --frozen-lockfile",
        ),
    ];
    for (files, package, install) in cases {
        let found = found(&[files, &[("package.json", MOCHA), ("a.test.js", "")]].concat());
        assert_has(&found.setup, package);
        assert!(
            found.setup.starts_with("export CI=true NO_COLOR=1\n"),
            "{}",
            found.setup
        );
        assert!(
            found.setup.ends_with(&format!("{install}\n")),
            "{}",
            found.setup
        );
        let program = install.split(' ').next().unwrap_or_default();
        assert_eq!(found.verify, format!("node: {program} run test"));
        assert_eq!(found.notes, "");
    }
}

#[test]
fn a_script_that_tests_nothing_or_never_ends_is_not_used() {
    for (scripts, reason) in [
        (json!({}), "package.json has no test script"),
        (
            json!({"test:unit": "jest"}),
            "has no test script, only test:unit",
        ),
        (
            json!({"test": "echo \"Error: no test specified\" && exit 1"}),
            "runs no test",
        ),
        (json!({"test": "echo 'none; jest later'"}), "runs no test"),
        (json!({"test": ""}), "runs no test"),
        (
            json!({"test": "npm run lint && tsc 2>&1", "lint": "A=1 npx eslint ."}),
            "runs no test",
        ),
        (
            json!({"test": "run-s lint:*", "lint:a": "xo"}),
            "runs no test",
        ),
        (json!({"test": "jest || true"}), "ignores failures"),
        (json!({"test": "jest||exit 0"}), "ignores failures"),
        (json!({"test": "jest --watchAll"}), "watches"),
        (
            json!({"test": "yarn unit --watch", "unit": "jest"}),
            "watches",
        ),
        (
            json!({"test": "pnpm run unit", "unit": "vitest watch"}),
            "watches",
        ),
        (json!({"test": "mocha -w"}), "watches"),
        (json!({"test": "ng test"}), "watches"),
        (json!({"test": "karma start"}), "watches"),
    ] {
        let manifest = json!({"scripts": scripts}).to_string();
        let found = found(&[("package.json", &manifest), ("test/a.js", "")]);
        assert_eq!(found.verify, "", "{scripts}");
        assert_has(&found.notes, reason);
    }
    for (scripts, name, notes) in [
        (
            json!({"test": "vitest", "test:watch": "vitest watch"}),
            "test",
            "",
        ),
        (json!({"test": "jest -w 2 || exit 1"}), "test", ""),
        (json!({"test": "ng test --watch=false"}), "test", ""),
        (json!({"test": "cd a && npm test"}), "test", ""),
        (
            json!({"test": "jest --watch", "test:ci": "jest"}),
            "test:ci",
            "",
        ),
        (
            json!({"test": "xo && npm run test:unit", "test:unit": "ava", "test:e2e": "wdio"}),
            "test",
            "other scripts of package.json: test:e2e",
        ),
    ] {
        let manifest = json!({"scripts": scripts}).to_string();
        let found = found(&[("package.json", &manifest), ("test/a.js", "")]);
        let command = found.verify.split(" -- ").next().unwrap_or_default();
        assert_eq!(command, format!("node: npm run {name}"), "{scripts}");
        assert_eq!(found.notes, notes);
    }
}

#[test]
fn every_member_of_a_javascript_workspace_is_tested() {
    let members = [
        ("packages/a/package.json", MOCHA),
        ("packages/a/a.test.js", ""),
        ("packages/types/package.json", "{}"),
    ];
    let with = |root: &str, more: &Tree| {
        let root = json!({"workspaces": ["packages/*"], "scripts": {"test": root}});
        let root = root.to_string().replace(r#""test":"""#, "");
        found(&[&[("package.json", &*root)], &members[..], more].concat())
    };
    let all = "npm run test --workspaces --if-present";
    assert_eq!(with("", &[]).verify, format!("node: {all}"));
    assert_eq!(with("", &[]).notes, "");
    for own in [
        "mocha src",
        "turbo run test --filter=a",
        "nx affected -t test",
    ] {
        let lines = format!("npm run test || failed=1; {all} || failed=1");
        assert_eq!(
            with(own, &[]).verify,
            format!("node: failed=0; {lines}; test $failed = 0")
        );
    }
    assert_eq!(with("turbo run test", &[]).verify, "node: npm run test");
    assert_eq!(
        with("", &[("yarn.lock", "")]).verify,
        "node: (cd packages/a && yarn run test)"
    );

    let watching = [(
        "packages/b/package.json",
        r#"{"scripts": {"test": "jest --watch"}}"#,
    )];
    let found = with("npm test --workspaces", &watching);
    assert_eq!(found.verify, "node: (cd packages/a && npm run test)");
    assert_has(&found.notes, "packages/b/package.json watches");

    let pnpm = "catalog:\n  packages: x\npackages:\n  - 'packages/**'\n  - '!**/old/**'\n";
    let found = with(
        "",
        &[
            ("pnpm-workspace.yaml", pnpm),
            ("packages/old/package.json", MOCHA),
        ],
    );
    assert_eq!(found.verify, "node: pnpm --recursive --no-bail run test");
    assert_eq!(
        found.notes,
        "other manifests in subfolders: packages/old/package.json"
    );
}

#[test]
fn scripts_that_pass_without_a_test_must_report_one() -> Result<()> {
    for (script, is_checked) in [
        ("node --test", true),
        ("jest --passWithNoTests", true),
        ("jest", false),
    ] {
        let member = json!({"scripts": {"test": script}}).to_string();
        let files = [
            ("package.json", r#"{"workspaces": {"packages": ["a"]}}"#),
            ("yarn.lock", ""),
            ("a/package.json", &member),
            ("a/a.spec.js", ""),
        ];
        let text = plan_of(&files, |it| it.into())?.text().unwrap_or_default();
        assert_eq!(text.contains("No test ran."), is_checked, "{text}");
        assert_eq!(
            text.contains("{ (cd a && ") && text.contains("); } 2>&1"),
            is_checked,
            "{text}"
        );
    }
    Ok(())
}

#[test]
fn pip_installs_the_dependencies_of_the_tests() {
    let extras = "[build-system]\n[project.optional-dependencies]\ndev = []\ntest = []\n";
    let groups = "[project]\n[dependency-groups]\ndev = []\n";
    let cases: [(&Tree, &str); 5] = [
        (&[("pyproject.toml", extras)], "-e '.[test]'"),
        (
            &[("pyproject.toml", groups)],
            "-e ., 'pip>=25.1', --group dev",
        ),
        (
            &[("setup.py", "setup(extras_require={'tests': []})")],
            "-e '.[tests]'",
        ),
        (
            &[
                ("requirements.txt", ""),
                ("requirements-dev.txt", ""),
                ("pyproject.toml", "[project]"),
            ],
            "-r requirements.txt, -r requirements-dev.txt",
        ),
        (
            &[
                ("requirements/base.txt", ""),
                ("tests/requirements.txt", ""),
                ("docs/requirements.txt", ""),
            ],
            "-r requirements/base.txt, -r tests/requirements.txt",
        ),
    ];
    for (files, installed) in cases {
        let found = found(&[files, &[(concat!("tests", "/test_a.py"), "")]].concat());
        let lines = found
            .setup
            .lines()
            .filter_map(|it| it.strip_prefix("pip install "));
        assert_eq!(
            Vec::from_iter(lines).join(", "),
            format!("{installed}, pytest")
        );
        assert_eq!(
            (&*found.verify, &*found.notes),
            (&*format!("python: {PYTEST}"), "")
        );
    }
}

#[test]
fn python_tests_are_found_wherever_their_tools_find_them() {
    let app = [
        ("requirements.txt", ""),
        ("shop/tests.py", "class A(TestCase): ..."),
    ];
    assert_eq!(
        found(&app).verify,
        format!("python: {PYTEST} -o 'python_files=test*.py *_test.py'")
    );
    let django = found(&[&app[..], &[("manage.py", "")]].concat());
    assert_eq!(django.verify, "python: python manage.py test --noinput");

    let found = found(&[
        (
            "pyproject.toml",
            "[tool.uv.workspace]\nmembers = ['libs/*']\n",
        ),
        ("uv.lock", ""),
        (concat!("tests", "/test_a.py"), ""),
        ("libs/a/pyproject.toml", "[dependency-groups]\ntest = []\n"),
        ("libs/a/tests/test_a.py", ""),
        ("libs/b/pyproject.toml", "[dependency-groups]\ntest = []\n"),
    ]);
    assert_has(
        &found.setup,
        " uv sync --locked --all-packages --group test\n",
    );
    assert_eq!(
        found.verify,
        format!(
            "python: failed=0; {PYTEST} --ignore=libs/a || failed=1; \
             (cd libs/a && {PYTEST}) || failed=1; test $failed = 0"
        )
    );
}

#[test]
fn every_go_module_is_tested_or_named() {
    let modules = [
        ("go.mod", ""),
        ("a/a_test.go", ""),
        ("b/go.mod", ""),
        ("b/b_test.go", ""),
    ];
    assert_eq!(
        found(&modules).verify,
        "go: go test -v -count=1 ./...\nb/go: cd b; go test -v -count=1 ./..."
    );
    for work in [
        "use (\n\t. // the root\n\t\"./b\"\n)\n",
        "go 1.22\nuse .\nuse ./b/\n",
    ] {
        let found = found(&[&modules[..], &[("go.work", work), ("c/go.mod", "")]].concat());
        assert_eq!(found.verify, "go: go test -v -count=1 ./... ./b/...");
        assert_eq!(found.notes, "other manifests in subfolders: c/go.mod");
    }
}

#[test]
fn cargo_is_locked_only_with_a_lock_file_and_tests_the_whole_workspace() {
    let alone = found(&[("Cargo.toml", CRATE), (concat!("tests", "/a.rs"), "")]);
    assert_eq!(alone.setup, "cargo fetch\n");
    assert_eq!(alone.verify, "rust: cargo test --workspace --no-fail-fast");

    let found = found(&[
        (
            "Cargo.toml",
            "[workspace]\nmembers = ['crates/*']\nexclude = ['crates/old']\n",
        ),
        ("Cargo.lock", ""),
        (
            "crates/a/Cargo.toml",
            "[dependencies]\nb.path = '../../b'\n[features]\nx = []\n",
        ),
        ("crates/old/Cargo.toml", CRATE),
        ("b/Cargo.toml", CRATE),
        ("b/src/lib.rs", RUST_TEST),
    ]);
    assert_eq!(found.setup, "cargo fetch --locked\n");
    assert_eq!(
        found.verify,
        "rust: cargo test --workspace --no-fail-fast --locked"
    );
    assert_has(&found.notes, "--all-features");
    assert!(
        found.notes.ends_with("subfolders: crates/old/Cargo.toml"),
        "{}",
        found.notes
    );
}

#[test]
fn maven_uses_the_wrapper_and_runs_modules_and_integration_tests() {
    let root = "<project xmlns='http://maven.apache.org/POM/4.0.0'><modules><module> a </module>\
        <!-- <module>b</module> --></modules></project>";
    let files = [
        ("pom.xml", root),
        ("a/src/test/A.java", ""),
        ("b/pom.xml", ""),
    ];
    let plain = found(&[&files[..], &[("a/pom.xml", "<project/>")]].concat());
    assert_eq!(
        plain.verify,
        "maven: mvn --batch-mode --no-transfer-progress --fail-at-end test"
    );
    assert_eq!(plain.notes, "other manifests in subfolders: b/pom.xml");

    let more = [
        (
            "a/pom.xml",
            "<project><artifactId>maven-failsafe-plugin</artifactId></project>",
        ),
        ("mvnw", ""),
        (".mvn/wrapper/maven-wrapper.properties", ""),
    ];
    let verify = found(&[&files[..], &more].concat()).verify;
    assert_eq!(
        verify,
        "maven: sh mvnw --batch-mode --no-transfer-progress --fail-at-end verify"
    );
}

#[test]
fn a_repository_with_several_projects_runs_all_and_names_the_rest() {
    let found = found(&[
        ("go.mod", ""),
        ("a_test.go", ""),
        ("package.json", "{}"),
        ("Bob's app/package.json", MOCHA),
        ("Bob's app/pnpm-lock.yaml", ""),
        ("Bob's app/a.spec.ts", ""),
        ("Bob's app/node_modules/x/package.json", MOCHA),
        ("services/api/requirements.txt", ""),
        (concat!("services", "/api/test_a.py"), ""),
        ("broken/package.json", "{"),
        ("examples/a/Cargo.toml", "not TOML"),
        ("x/y/z/go.mod", ""),
        ("line\nbreak/go.mod", ""),
        ("line\nbreak/a_test.go", ""),
        ("ios/Package.swift", ""),
        ("scripts/test_b.py", ""),
    ]);
    let verify = [
        "Bob's app/node: cd \"Bob's app\"; export CI=true NO_COLOR=1; \
         export PATH=~/.local/opt/pnpm_10/bin:$PATH; \
         export pnpm_config_store_dir=~/.pnpm-store npm_config_store_dir=~/.pnpm-store; \
         pnpm run test",
        &format!("services/api/python: cd services/api; . .venv/bin/activate; {PYTEST}"),
        "go: go test -v -count=1 ./...",
    ];
    assert_eq!(found.verify, verify.join("\n"));
    assert_has(
        &found.setup,
        "(\n  cd services/api\n  python3 -m venv .venv\n",
    );
    for note in [
        "package.json has no test script",
        "broken/package.json is not valid JSON",
        "line break/go cannot be used",
        "does not know: ios/Package.swift\n",
        "subfolders: examples/a/Cargo.toml, x/y/z/go.mod\n",
        "without a manifest: scripts/test_b.py",
    ] {
        assert_has(&found.notes, note);
    }
}

#[test]
fn no_file_is_written_for_a_project_whose_tests_are_unknown() {
    let cases: [(&Tree, &str); 12] = [
        (&[("Makefile", "test:")], ""),
        (&[("Gemfile", "")], "Gemfile"),
        (
            &[("package.json", MOCHA), ("jest.config.js", "")],
            "no file that is named like a test",
        ),
        (
            &[
                ("package.json", MOCHA),
                ("yarn.lock", ""),
                ("package-lock.json", ""),
            ],
            "has both",
        ),
        (&[("package.json", MOCHA), ("bun.lock", "")], "is for bun"),
        (
            &[(
                "package.json",
                r#"{"packageManager": "pnpm@https://a.example/1"}"#,
            )],
            "unknown version",
        ),
        (&[("Pipfile", ""), ("test_a.py", "")], "Pipenv"),
        (
            &[("pyproject.toml", "[project]")],
            "has no file named test*.py",
        ),
        (
            &[("go.mod", ""), ("testdata/a_test.go", "")],
            "has no _test.go file",
        ),
        (
            &[("Cargo.toml", CRATE), ("src/lib.rs", "fn a() {}")],
            "has no tests",
        ),
        (&[("pom.xml", "<project/>")], "has no src/test"),
        (&[("build.gradle", "")], "has no src/test"),
    ];
    for (files, reason) in cases {
        let found = found(files);
        assert_eq!(found.verify, "", "{files:?}");
        assert_has(&found.notes, reason);
    }
}

#[test]
fn an_invalid_manifest_is_named_with_its_line() {
    let cases: [(&Tree, &str); 7] = [
        (
            &[("package.json", "{\n\"a\": 1,\n}")],
            "package.json is not valid JSON: trailing comma at line 3",
        ),
        (&[("package.json", "[]")], "package.json is not an object"),
        (
            &[("package.json", "{}"), ("pnpm-workspace.yaml", "a: [")],
            "pnpm-workspace.yaml is not valid YAML",
        ),
        (&[("pyproject.toml", "[project]\nname = a")], "at line 2"),
        (
            &[
                ("Cargo.toml", "[workspace]\nmembers = ['a']"),
                ("a/Cargo.toml", "["),
            ],
            "a/Cargo.toml is not valid TOML",
        ),
        (
            &[("pom.xml", "<project>\n</a>")],
            "pom.xml is not valid XML",
        ),
        (&[("go.work", "use (\n./a")], "go.work is invalid"),
    ];
    for (files, cause) in cases {
        let error = plan_of(files, |it| it.into()).expect_err("invalid");
        assert_has(&format!("{error:#}"), cause);
    }
}
