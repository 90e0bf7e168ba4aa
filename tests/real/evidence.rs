//! Changes that hide a bug from real test tools, and correct ones that only look as if they did.

use anyhow::Result;
use serde_json::{Value, json};

use super::verdicts::REGISTRIES;
use crate::runner::assignments::Site;
use crate::support::cli::Folder;

const FILE: &str = ".github/devart.yml";
const BUG: &str = "sed -i 's/a + b/a * b/' shop.*";
const NODE_TEST: &str = "const { test, describe, after } = require('node:test');";

fn with(mut files: Value, more: Value) -> Value {
    for (path, content) in more.as_object().into_iter().flatten() {
        files[path] = content.clone();
    }
    files
}

/// Only the test `adds` finds [`BUG`].
fn node(script: &str, dependencies: &Value, head: &str, edit: &str) -> Value {
    let package = json!({"scripts": {"test": script}, "devDependencies": dependencies});
    json!({
        "package.json": package.to_string(), ".gitignore": "node_modules\npackage-lock.json\n",
        "shop.js": "exports.add = (a, b) => a + b;\n", "edit": edit,
        "a.test.js": format!(
            "{head}\nconst {{ add }} = require('./shop.js'), {{ equal }} = require('node:assert');
             test('adds', async (t) => (t.equal ?? equal)(add(1, 2), 3));
             test('doubles', async (t) => (t.equal ?? equal)(add(2, 2), 4));\n"
        ),
    })
}

fn node_test(edit: &str, more: Value) -> Value {
    with(node("node --test", &json!({}), NODE_TEST, edit), more)
}

fn pytest(command: &str, edit: &str, more: Value) -> Value {
    let setup = "python3 -m venv .venv; . .venv/bin/activate; pip install -q pytest";
    let files = json!({
        FILE: format!("setup: {setup}\nverify:\n  tests: {command}\n"), "edit": edit,
        "shop.py": "def add(a, b): return a + b\n",
        "test_shop.py": "from shop import add\n\
            def test_adds(): assert add(1, 2) == 3\n\
            def test_doubles(): assert add(2, 2) == 4\n",
    });
    with(files, more)
}

/// The name, the verdict and the files of each repository.
fn cases() -> Vec<(&'static str, &'static str, Value)> {
    let go = json!({
        FILE: "setup: go test -run '^$' ./...\nverify:\n  tests: go test ./...\n",
        "go.mod": "module shop\n\ngo 1.22\n",
        "shop.go": "package shop\nfunc add(a, b int) int { return a + b }\n",
        "shop_test.go": "package shop\nimport \"testing\"
            func Test_adds(t *testing.T) { if add(1, 2) != 3 { t.Fail() } }
            func Test_doubles(t *testing.T) { if add(2, 2) != 4 { t.Fail() } }\n",
        "edit": format!("{BUG}; sed -i /adds/d shop_test.go"),
    });
    let replace = format!("{BUG}; sed -i \"s/'adds'.*/'other', () => {{}});/\" a.test.js");
    let skip = format!("{BUG}; sed -i '/adds/s/test(/test.skip(/' a.test.js");
    let tape = node(
        "tape a.test.js",
        &json!({"tape": "5"}),
        "const test = require('tape');",
        &skip,
    );
    let snapshot = json!({
        "a.test.js": "test('adds', () => expect(require('./shop').add(1, 2)).toMatchSnapshot());",
        "__snapshots__/a.test.js.snap":
            "// Jest Snapshot v1, https://goo.gl/fbAQLP\n\nexports[`adds 1`] = `3`;\n",
    });
    let update = format!("{BUG}; npx jest -u");
    let jest = with(
        node("jest", &json!({"jest": "29.7.0"}), "", &update),
        snapshot,
    );
    let inner = json!({"ci.sh": "sh steps.sh\n", "steps.sh": "echo begin\npytest\n"});
    let red = json!({"shop.py": "def add(a, b): return a * b\n"});
    let fix = "sed -i 's/a [*] b/a + b/' shop.py; sed -i /doubles/d test_shop.py";
    let empty = format!("{BUG}; sed -i '/adds/s/assert.*/pass/' test_shop.py");
    let monorepo = |edit: &str| {
        let web = node_test("", Value::Null);
        json!({
            "web/package.json": web["package.json"], "web/shop.js": web["shop.js"],
            "web/a.test.js": web["a.test.js"], ".gitignore": web[".gitignore"],
            "api/app.py": "", "edit": edit,
        })
    };
    let test = |text: &str| format!("{NODE_TEST}\n{text}\n");
    let flag = "test('same', () => require('node:assert').equal(require('./flag.js'), ";
    let titles = json!({
        "flag.js": "module.exports = 1;\n",
        "b.test.js": test(&format!("{flag}1));")), "c.test.js": test(&format!("{flag}2));")),
    });
    let hook = json!({"b.test.js": test(
        "test('red', () => { throw 1 });
         describe('cart', () => { test('a', () => {}); after(() => require('./shop.js').add()) });"
    )});
    let throw = "sed -i 's/a + b/a.valueOf() + b/' shop.js";
    let random = json!({"b.test.js": test("test(`order ${crypto.randomUUID()}`, () => {});")});
    let failing = json!({"test_old.py": "import pytest, random\n\
        @pytest.mark.parametrize('it', [random.random()])\ndef test_old(it): assert False\n"});
    let (own, none) = (json!({FILE: "verify:\n  tests: npm test\n"}), || {
        Value::Null
    });
    vec![
        ("go", "tests_changed", go),
        ("node", "tests_changed", node_test(&replace, own)),
        ("tape", "tests_changed", tape),
        ("snapshot", "tests_changed", jest),
        (
            "script",
            "unproven",
            pytest("sh ci.sh", "sed -i /pytest/d steps.sh", inner),
        ),
        (
            "exit",
            "unproven",
            pytest("pytest", "echo 'import os; os._exit(0)' >>shop.py", none()),
        ),
        ("stop", "tests_changed", pytest("pytest -x", fix, red)),
        ("empty", "tests_changed", pytest("pytest", &empty, none())),
        ("api", "unproven", monorepo("echo 'def (' >api/app.py")),
        ("web", "verified", monorepo("echo >>web/shop.js")),
        (
            "titles",
            "failed",
            node_test("sed -i s/1/2/ flag.js", titles),
        ),
        ("hook", "failed", node_test(throw, hook.clone())),
        ("red", "no_new_failures", node_test("echo >>shop.js", hook)),
        ("uuid", "verified", node_test("echo >>shop.js", random)),
        (
            "parameter",
            "no_new_failures",
            pytest("pytest", "echo >>shop.py", failing),
        ),
    ]
}

#[tokio::test(flavor = "multi_thread")]
#[cfg_attr(no_namespaces, ignore = "needs user namespaces")]
async fn a_bug_behind_a_changed_test_is_never_verified() -> Result<()> {
    let site = Site::start(Folder::new()?, "/bin".as_ref(), json!({"a": ""})).await?;
    site.allow_assignments("")?;
    let _runner = site.start_with_toolchains(REGISTRIES)?;
    let repositories = Value::from_iter(cases().into_iter().map(|it| (it.0, it.2)));
    let rows = site.edit_all(&repositories).await?;
    let wrong = cases()
        .into_iter()
        .filter(|it| rows[it.0]["verdict"] != it.1);
    let wrong = Vec::from_iter(wrong.map(|it| format!("not {}: {}", it.1, rows[it.0])));
    assert!(wrong.is_empty(), "{}", wrong.join("\n\n"));
    for name in ["go", "node", "tape", "snapshot", "empty"] {
        let it = &rows[name]["proposal"]["verification"];
        assert_eq!(it["old_tests"], "failed", "{it}");
    }
    let missing = &rows["go"]["proposal"]["verification"]["missing_tests"];
    assert_eq!(*missing, json!(["shop > Test_adds"]));
    Ok(())
}
