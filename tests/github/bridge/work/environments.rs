//! What a turn takes from the default branch: `.github/devart.yml`, tags and submodules.

use anyhow::{Context, Result, ensure};
use serde_json::{Value, json};
use tokio::process::Command;

use super::{Work, assert_has};
use crate::support::api::Api;
use crate::support::http::Http;
use crate::support::queue::{self, Claim};

const FILE: &str = ".github/devart.yml";
const RULE: &str = "github rules set acme/* --event work --capability coding";

impl Work {
    fn bridge_url(&self) -> Result<String> {
        Ok(self.bridge.as_ref().context("a bridge")?.url())
    }

    async fn api(&self) -> Result<Api> {
        let bridge = self.bridge_url()?;
        Api::start_with(
            &self.db.authenticator_url(),
            &[("API_GITHUB_BRIDGE_URL", &bridge)],
        )
        .await
    }

    async fn post(&self, api: &Api, claim: &Claim, action: &str) -> Result<Value> {
        let path = format!("/api/tasks/{}/{action}", claim.task_id);
        let lease = json!({"lease_token": claim.lease_token});
        Ok(api.agent(&self.agent).post(&path, lease).await?.body)
    }

    /// Clones a remote with the task's token, and runs a script in the clone.
    async fn in_clone(
        &self,
        api: &Api,
        claim: &Claim,
        remote: &str,
        script: &str,
    ) -> Result<String> {
        let issued = self.post(api, claim, "token").await?;
        let token = issued["token"].as_str().context("a token")?;
        let url = format!("{}/api/tasks/{}/{remote}", api.url, claim.task_id);
        let header = format!("http.extraHeader=Authorization: Bearer {token}");
        let folder = tempfile::tempdir()?;
        let output = Command::new("sh")
            .args([
                "-c",
                &format!("git clone -c '{header}' {url} . && {script}"),
            ])
            .env_clear()
            .env("PATH", std::env::var("PATH")?)
            .env("GIT_TERMINAL_PROMPT", "0")
            .current_dir(folder.path())
            .output()
            .await?;
        ensure!(
            output.status.success(),
            "{}",
            String::from_utf8_lossy(&output.stderr)
        );
        Ok(String::from_utf8(output.stdout)?)
    }
}

#[tokio::test]
async fn a_turn_and_its_replay_keep_the_file_of_the_default_branch() -> Result<()> {
    let work = Work::create().await?;
    let api = work.api().await?;
    let first = work.new_issue().await?;
    let checkout = work.post(&api, &first.claim, "checkout").await?;
    assert_eq!(checkout["base_commit"], first.parent);
    assert_eq!(checkout["environment"], Value::Null);
    let change = work.edit(&first, &[(FILE, "100644", b"setup: mine")])?;
    work.publish(&first, &change).await?;
    let files = json!({".gitmodules": "[submodule \"a\"]\npath = a\nurl = ../a"});
    work.act("push", json!({"branch": first.branch, "files": files}))?;

    let text = "setup: make\nverify:\n  tests: make test\n  lint: make lint\n";
    work.act("push", json!({"files": {FILE: text}, "tag": "v1.2"}))?;
    let base = work.git(&["rev-parse", "main"])?;
    let second = work
        .begin("comment", json!({"number": 1, "body": "/devart Again."}))
        .await?;
    work.act(
        "push",
        json!({"files": {FILE: "setup: make\nverfy: SECRET\n"}}),
    )?;
    let script = format!("git describe {base}");
    assert_eq!(
        work.in_clone(&api, &second.claim, "git", &script).await?,
        "v1.2\n"
    );
    let original = work.post(&api, &second.claim, "checkout").await?;
    queue::complete(&work.pool, &second.claim).await?;
    work.read(&format!(
        "select devart.replay_task('{}')",
        second.claim.task_id
    ))
    .await?;
    let replay = queue::claim(&work.pool, work.agent.id)
        .await?
        .context("a replay")?;
    let verify = json!([
        {"name": "tests", "command": "make test"}, {"name": "lint", "command": "make lint"},
    ]);
    for checkout in [original, work.post(&api, &replay, "checkout").await?] {
        assert_eq!(checkout["commit"], json!(work.head(&first)));
        assert_eq!(checkout["base_ref"], "main");
        assert_eq!(checkout["base_commit"], base);
        assert_eq!(checkout["submodules"], json!([]));
        let expected = json!({"setup": "make", "services": null, "verify": verify});
        assert_eq!(checkout["environment"], expected);
    }

    let error = work.new_issue().await.err().context("a checkout")?;
    assert_has(error, ".github/devart.yml, line 2: unknown key \"verfy\"");
    assert_has(
        &work.github.seen()["acme/app#3"]["comments"],
        "`.github/devart.yml` is invalid at line 2",
    );
    Ok(())
}

#[tokio::test]
async fn a_public_submodule_is_fetched_while_github_throttles_anonymous_git() -> Result<()> {
    let work = Work::create().await?;
    let api = work.api().await?;
    let host = |name: &str, is_public| {
        work.github
            .submodule(&format!("other/{name}"), is_public, json!({"name": name}))
    };
    let modules = ["open", "vault"]
        .map(|it| format!("[submodule \"{it}\"]\npath = {it}\nurl = ../../other/{it}\n"));
    let files = json!({
        ".gitmodules": modules.concat(), "open": host("open", true)?, "vault": host("vault", false)?,
    });
    work.act("push", json!({"files": files}))?;
    work.github.throttle_anonymous_git();

    let claim = work.new_issue().await?.claim;
    let listed = &work.post(&api, &claim, "checkout").await?["submodules"];
    assert_has(&listed[1]["problem"], "--submodule other/vault");
    let fetch = async || {
        work.in_clone(&api, &claim, "git/submodules/0", "cat name")
            .await
    };
    assert_eq!(fetch().await?, "open");
    host("open", false)?;
    assert_has(fetch().await.expect_err("a refusal"), "no longer public");
    Ok(())
}

#[tokio::test]
async fn a_turn_fetches_public_submodules_and_the_private_ones_of_its_rule() -> Result<()> {
    let work = Work::create().await?;
    let api = work.api().await?;
    let modules = [
        ("open", format!("{}/other/open.git", work.github.url())),
        ("data", "git@127.0.0.1:acme/Data.git".to_owned()),
        ("vault", "../vault".to_owned()),
        ("far", "https://ada:SECRET@git.example/a/b".to_owned()),
        ("../out", "../../other/open".to_owned()),
    ]
    .map(|(path, url)| format!("[submodule \"{path}\"]\n\tpath = {path}\n\turl = {url}\n"));
    let host = |name: &str, is_public| {
        work.github
            .submodule(name, is_public, json!({"name": name}))
    };
    let files = json!({
        ".gitmodules": modules.concat(), "open": host("other/open", true)?,
        "data": host("acme/Data", false)?, "vault": host("acme/vault", false)?,
    });
    work.act("push", json!({"files": files}))?;
    assert_has(
        work.devart(&format!("{RULE} --submodule ACME/data"))
            .await?,
        "submodule acme/data",
    );
    for (event, name) in [("work", "acme/*"), ("work", "a/b.git"), ("push", "a/b")] {
        let set = format!(
            "devart.set_github_rule('*', '{event}', null, '{{}}', submodules => '{{{name}}}')"
        );
        assert_has(work.read(&set).await.expect_err(name), ": submodules ");
    }

    let claim = work.new_issue().await?.claim;
    let listed = &work.post(&api, &claim, "checkout").await?["submodules"];
    assert_eq!(listed[3]["url"], "https://git.example/a/b");
    let fetch = async |index: usize| {
        work.in_clone(&api, &claim, &format!("git/submodules/{index}"), "cat name")
            .await
    };
    for (index, path, name) in [(0, "open", "other/open"), (1, "data", "acme/Data")] {
        assert!(listed[index]["path"] == path && listed[index]["problem"].is_null());
        assert_eq!(fetch(index).await?, name);
    }
    for (index, fix) in [
        (2, "--submodule acme/vault"),
        (3, "--egress"),
        (4, "Its path"),
    ] {
        assert_has(&listed[index]["problem"], fix);
        assert_has(fetch(index).await.expect_err(fix), fix);
    }
    assert_has(fetch(5).await.expect_err("a refusal"), "does not list");

    // The App could still read it, so this shows that the proxy sends no token.
    host("other/open", false)?;
    assert_has(fetch(0).await.expect_err("a refusal"), "no longer public");

    let ticket: String = sqlx::query_scalar("select devart.git_ticket($1, 1)")
        .bind(claim.task_id)
        .fetch_one(&mut work.db.session_as(work.agent.caller()).await?)
        .await?;
    let bridge = Http::new(work.bridge_url()?);
    let status = async |ticket: &str| {
        anyhow::Ok(
            bridge
                .with_token(ticket)
                .get("/git-upload-pack")
                .await?
                .status,
        )
    };
    assert_eq!(status(&ticket).await?, 200);
    assert_eq!(status(&ticket.replace("/1", "/2")).await?, 403);
    work.devart(RULE).await?;
    assert_eq!(status(&ticket).await?, 403);
    Ok(())
}
