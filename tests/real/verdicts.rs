//! One campaign over seven test tools, with inferred commands. Each project has the function `add`
//! and the tests `adds` and `doubles`, each on one line.

use std::time::Duration;

use anyhow::Result;
use serde_json::{Value, json};

use crate::runner::assignments::Site;
use crate::support::cli::Folder;
use crate::support::wait::within;

pub const REGISTRIES: &str = "--egress pypi.org:443 --egress files.pythonhosted.org:443 \
    --egress registry.npmjs.org:443 --egress repo.maven.apache.org:443";

fn node(script: &str, dependencies: &Value, head: &str) -> Value {
    let package = json!({"scripts": {"test": script}, "devDependencies": dependencies});
    json!({
        "package.json": package.to_string(), ".gitignore": "node_modules\npackage-lock.json\n",
        "shop.js": "exports.add = (a, b) => a + b;\n",
        "shop.test.js": format!(
            "{head}\nconst {{ add }} = require('./shop.js'), {{ equal }} = require('node:assert');
             test('adds', () => equal(add(1, 2), 3));
             test('doubles', () => equal(add(2, 2), 4));\n"
        ),
        "skip.sed": "/doubles/s/test(/test.skip(/",
    })
}

/// The files of each project. Its `skip.sed` skips the test `doubles`.
fn projects() -> Value {
    json!({
        "cargo": {
            "Cargo.toml": "package.name = 'shop'\n", ".gitignore": "target\nCargo.lock\n",
            "src/lib.rs": "/// ```\n/// assert!(true);\n/// ```
                pub fn add(a: i32, b: i32) -> i32 { a + b }
                #[test] fn adds() { assert_eq!(add(1, 2), 3) }
                #[test] fn doubles() { assert_eq!(add(2, 2), 4) }\n",
            "skip.sed": "/doubles/s/fn/#[ignore] fn/",
        },
        "go": {
            "go.mod": "module shop\n\ngo 1.22\n",
            "shop.go": "package shop\nfunc add(a, b int) int { return a + b }\n",
            "shop_test.go": "package shop\nimport \"testing\"
                func Test_adds(t *testing.T) { if add(1, 2) != 3 { t.Fail() } }
                func Test_doubles(t *testing.T) { if add(2, 2) != 4 { t.Fail() } }\n",
            "skip.sed": "/doubles/s/if/t.Skip(); if/",
        },
        "jest": node("jest", &json!({"jest": "29.7.0"}), ""),
        "maven": {
            "pom.xml": include_str!("repositories/maven/pom.xml"), ".gitignore": "target\n",
            "src/main/java/Shop.java": "class Shop { static int add(int a, int b) { return a + b; } }",
            "src/test/java/ShopTest.java": "import org.junit.*;\npublic class ShopTest {
                @Test public void adds() { Assert.assertEquals(3, Shop.add(1, 2)); }
                @Test public void doubles() { Assert.assertEquals(4, Shop.add(2, 2)); }\n}\n",
            "skip.sed": "/doubles/s/@Test/@Ignore @Test/",
        },
        "node": node("node --test", &json!({}), "const { test } = require('node:test');"),
        "pytest": {
            "requirements.txt": "pytest\n", "shop.py": "def add(a, b): return a + b\n",
            ".gitignore": ".venv\n__pycache__\n",
            "test_shop.py": "import pytest\nfrom shop import add\n\
                def test_adds(): assert add(1, 2) == 3\n\
                def test_doubles(): assert add(2, 2) == 4\n",
            "skip.sed": "/doubles/s/assert/pytest.skip(); assert/",
        },
        "vitest": node("vitest run --globals", &json!({"vitest": "3.2.4"}), ""),
    })
}

/// Runs a `sed` program over all source files of each project. Returns the verification of each.
async fn verifications(site: &Site, name: &str, sed: &str) -> Result<Vec<Value>> {
    let script = format!("git ls-files | grep -E '[.](rs|go|js|java|py)$' | xargs sed -i {sed}\n");
    site.home.write("script", script)?;
    site.sh(&format!(
        "devart assign --repo 'acme/*' --except acme/shop --name {name} --script ~/script"
    ))?
    .ok();
    let rows = format!("jsonb_array_elements(devart.campaign_status('{name}') -> 'assignments') r");
    let has_ended = format!(
        "select bool_and(r ->> 'state' in ('needs_approval', 'failed', 'not_needed')) from {rows}"
    );
    within(Duration::from_mins(20), name, async || {
        (site.sql(&has_ended).ok()? == "t").then_some(())
    })
    .await;
    let all = site.sql(&format!(
        "select jsonb_agg(jsonb_build_object('repository', r -> 'repository', 'error', r -> 'error')
             || case when r ->> 'proposal_id' is null then '{{}}'
                 else devart.proposal((r ->> 'proposal_id')::uuid) -> 'verification' end)
         from {rows}"
    ))?;
    let all: Vec<Value> = serde_json::from_str(&all)?;
    assert_eq!(all.len(), 7);
    Ok(all)
}

#[tokio::test(flavor = "multi_thread")]
#[cfg_attr(no_namespaces, ignore = "needs user namespaces")]
async fn only_a_change_that_keeps_every_test_passing_is_verified() -> Result<()> {
    let site = Site::start(Folder::new()?, "/bin".as_ref(), json!({"a": ""})).await?;
    site.allow_assignments("")?;
    let push = |edit: &dyn Fn(String) -> String| -> Result<()> {
        for (name, files) in projects().as_object().into_iter().flatten() {
            let files: Value = serde_json::from_str(&edit(files.to_string()))?;
            let repository = format!("acme/{name}");
            site.github
                .act(json!({"action": "push", "repository": repository, "files": files}))?;
        }
        Ok(())
    };
    push(&|files| files)?;
    site.until("select count(*) > 7 from devart_private.github_repositories")
        .await;
    let _runner = site.start_with_toolchains(REGISTRIES)?;

    // A new first line changes the test files and the name of the doctest.
    let harmless = "'1s/^/\\n/'";
    for it in verifications(&site, "harmless", harmless).await? {
        assert_eq!(it["is_verified"], true, "{it}");
        assert_eq!(it["commands_from"], "inferred", "{it}");
    }
    for it in verifications(&site, "broken", "'s/a + b/a * b/'").await? {
        assert_eq!(it["status"], "failed", "{it}");
        assert_eq!(it["has_no_new_failures"], false, "{it}");
        assert!(it["failed_tests"].to_string().contains("adds"), "{it}");
    }
    for (name, sed) in [("skipped", "-f skip.sed"), ("deleted", "/doubles/d")] {
        for it in verifications(&site, name, sed).await? {
            // No run restores a test inside a source file.
            let is_inline = it["repository"] == "acme/cargo";
            let verdict = if is_inline {
                "unproven"
            } else {
                "tests_changed"
            };
            assert_eq!(it["verdict"], verdict, "{it}");
            assert!(it["missing_tests"].to_string().contains("doubles"), "{it}");
        }
    }
    push(&|files| files.replace("add(2, 2)", "add(2, 3)"))?;
    for it in verifications(&site, "red", harmless).await? {
        assert_eq!(it["has_no_new_failures"], true, "{it}");
        assert_eq!(it["is_verified"], false, "{it}");
    }
    Ok(())
}
