//! `devart agent check --init` with the real toolchains and registries. Each project has a
//! dependency, and a test in a place that its tool's plainest command would skip.

use std::process::Command;

use anyhow::{Context, Result, ensure};

use crate::support::cli::{self, Folder};
use crate::support::program;

/// The files of a project. The last one is a test that asserts `1 + 1 == 2`.
type Files<'a> = [(&'a str, &'a str)];

const NODE_TEST: &str = "require('ms'); require('node:assert').ok(1 + 1 == 2);";
const NODE_MEMBER: &str = r#"{"name": "a", "version": "1.0.0", "dependencies": {"ms": "2.1.3"},
    "scripts": {"test": "node --test"}}"#;
const PYTHON_TEST: &str = "import six\n\ndef test_sum():\n    assert 1 + 1 == 2\n";

/// `lock` runs outside the sandbox, and only the files that it adds to git remain.
fn try_project(files: &Files, lock: &str) -> Result<()> {
    let folder = Folder::new()?;
    for (name, content) in files {
        folder.write(&format!("app/{name}"), content)?;
    }
    let script = format!(
        "git init -q; git add .; {lock}
         git -c user.name=A -c user.email=a@example.org commit -qm First; git clean -qfdx"
    );
    let mut shell = Command::new("sh");
    cli::run(shell.args(["-ec", &script]).current_dir(folder.path("app")))?.ok();
    let check = |options: &[&str]| {
        let mut devart = Command::new(program::path("devart")?);
        devart.args(["agent", "check"]).args(options);
        cli::run(devart.current_dir(folder.path("app")))
    };
    let printed = check(&["--init", "--discover-egress"])?.ok().stdout;
    ensure!(!printed.contains("Not covered"), "{printed}");
    ensure!(!printed.contains("use system properties"), "{printed}");
    let flags = printed.lines().find(|it| it.starts_with("    --egress"));
    let flags = Vec::from_iter(flags.context("no flags")?.split_whitespace());

    // With those flags alone, it gets as far as the broken test.
    let (name, content) = files.last().context("a test")?;
    folder.write(&format!("app/{name}"), content.replace("== 2", "== 3"))?;
    let failed = check(&flags)?.refused("verify.");
    ensure!(
        !failed.stdout.contains("sandbox refused"),
        "{}",
        failed.stdout
    );
    Ok(())
}

fn try_workspace(more: &Files, lock: &str) -> Result<()> {
    let last = NODE_MEMBER.replace(r#""a""#, r#""z""#);
    let files = [
        (
            "package.json",
            r#"{"private": true, "workspaces": ["packages/*"]}"#,
        ),
        (
            "packages/types/package.json",
            r#"{"name": "types", "version": "1.0.0"}"#,
        ),
        // Its success must not hide the failure before it.
        ("packages/z/package.json", &last),
        ("packages/z/z.test.js", NODE_TEST),
        ("packages/a/package.json", NODE_MEMBER),
        ("packages/a/a.test.js", NODE_TEST),
    ];
    try_project(&[more, &files].concat(), lock)
}

#[test]
#[cfg_attr(no_namespaces, ignore = "needs user namespaces")]
fn npm() -> Result<()> {
    try_workspace(&[], "npm install; git add package-lock.json")
}

#[test]
#[cfg_attr(no_namespaces, ignore = "needs user namespaces")]
fn pnpm() -> Result<()> {
    let workspace = [("pnpm-workspace.yaml", "packages: ['packages/*']\n")];
    try_workspace(
        &workspace,
        "npx --yes pnpm@10 install; git add pnpm-lock.yaml",
    )
}

#[test]
#[cfg_attr(no_namespaces, ignore = "needs user namespaces")]
fn yarn_classic() -> Result<()> {
    let registry = [(".yarnrc", "registry \"https://registry.npmjs.org\"\n")];
    try_workspace(&registry, "npx --yes yarn@1 install; git add yarn.lock")
}

#[test]
#[cfg_attr(no_namespaces, ignore = "needs user namespaces")]
fn yarn_berry() -> Result<()> {
    let registry = [(
        ".yarnrc.yml",
        "npmRegistryServer: https://registry.npmjs.org\n",
    )];
    let lock =
        "npx --yes @yarnpkg/cli-dist@4 install --no-immutable; git add -u; git add yarn.lock";
    try_workspace(&registry, lock)
}

#[test]
#[cfg_attr(no_namespaces, ignore = "needs user namespaces")]
fn uv() -> Result<()> {
    let root = "[project]\nname = 'root'\nversion = '1'\n[tool.uv.workspace]\nmembers = ['a']\n\
        [tool.pytest.ini_options]\ntestpaths = ['tests']\n";
    let member = "[project]\nname = 'a'\nversion = '1'\n[dependency-groups]\ntest = ['six']\n";
    let files = [
        ("pyproject.toml", root),
        (concat!("tests", "/test_sum.py"), PYTHON_TEST),
        ("a/pyproject.toml", member),
        ("a/tests/test_sum.py", PYTHON_TEST),
    ];
    let lock = "python3 -m venv .uv; .uv/bin/pip install uv; .uv/bin/uv lock; git add uv.lock";
    try_project(&files, lock)
}

#[test]
#[cfg_attr(no_namespaces, ignore = "needs user namespaces")]
fn pip() -> Result<()> {
    let pyproject =
        "[project]\nname = 'shop'\nversion = '1'\n[dependency-groups]\ntest = ['six']\n";
    let files = [
        ("pyproject.toml", pyproject),
        (concat!("tests", "/test_sum.py"), PYTHON_TEST),
        ("src/shop/__init__.py", ""),
        ("src/shop/tests.py", PYTHON_TEST),
    ];
    try_project(&files, "")
}

#[test]
#[cfg_attr(no_namespaces, ignore = "needs user namespaces")]
fn go() -> Result<()> {
    let test = "package a\nimport (\"testing\"; _ \"github.com/dustin/go-humanize\")\n\
        func TestSum(t *testing.T) { if !(1 + 1 == 2) { t.Fail() } }\n";
    let files = [
        ("go.work", "go 1.22\nuse (\n\t.\n\t./member\n)\n"),
        ("go.mod", "module root\ngo 1.22\n"),
        ("root.go", "package root\n"),
        ("member/go.mod", include_str!("repositories/go/go.mod")),
        ("member/go.sum", include_str!("repositories/go/go.sum")),
        ("member/a/a_test.go", test),
    ];
    try_project(&files, "")
}

#[test]
#[cfg_attr(no_namespaces, ignore = "needs user namespaces")]
fn cargo_without_a_lock_file() -> Result<()> {
    let files = [
        (
            "Cargo.toml",
            "package.name = 'root'\nworkspace.members = ['a']\n",
        ),
        ("src/lib.rs", "#[test] fn passes() {}"),
        (
            "a/Cargo.toml",
            "package.name = 'a'\ndependencies.itoa = '1'\n",
        ),
        ("a/src/lib.rs", ""),
        ("a/tests/sum.rs", "#[test] fn sum() { assert!(1 + 1 == 2) }"),
    ];
    try_project(&files, "")
}

#[test]
#[cfg_attr(no_namespaces, ignore = "needs user namespaces")]
fn maven() -> Result<()> {
    let root = "<project><modelVersion>4.0.0</modelVersion><groupId>a</groupId>\
        <artifactId>root</artifactId><version>1</version><packaging>pom</packaging>\
        <modules><module>shop</module></modules></project>";
    let test = "public class SumTest {
        @org.junit.Test public void sum() { org.junit.Assert.assertTrue(1 + 1 == 2); } }";
    let files = [
        ("pom.xml", root),
        ("shop/pom.xml", include_str!("repositories/maven/pom.xml")),
        ("shop/src/test/java/SumTest.java", test),
    ];
    try_project(&files, "")
}

#[test]
#[cfg_attr(no_namespaces, ignore = "needs user namespaces")]
fn projects_in_subfolders() -> Result<()> {
    let files = [
        ("web/package.json", NODE_MEMBER),
        ("web/a.test.js", NODE_TEST),
        ("services/api/requirements.txt", "six\n"),
        (concat!("services", "/api/test_sum.py"), PYTHON_TEST),
    ];
    try_project(
        &files,
        "(cd web; npx --yes pnpm@10 install; git add pnpm-lock.yaml)",
    )
}
