//! A real Gitea from conda-forge, by SSH and by HTTP. It needs micromamba.

use std::process::Command;

use anyhow::{Result, ensure};
use devart_stack::ports;
use devart_stack::setup::open_cache;

use super::{Site, assert_has};
use crate::support::wait::eventually;

/// Returns the program.
fn install() -> Result<String> {
    let root = open_cache::directory()?.join("gitea");
    let program = root.join("environment/bin/gitea");
    if !program.exists() {
        let mut install = Command::new("micromamba");
        install
            .args(["create", "-y", "-q", "--no-deps", "--root-prefix"])
            .arg(&root);
        install.arg("--prefix").arg(root.join("environment"));
        ensure!(
            install
                .args(["-c", "conda-forge", "gitea"])
                .status()?
                .success(),
            "installing Gitea"
        );
    }
    Ok(program.display().to_string())
}

#[tokio::test(flavor = "multi_thread")]
async fn a_squash_on_gitea_is_found_and_an_unknown_host_key_is_refused() -> Result<()> {
    let (http, ssh) = (ports::any_free()?, ports::any_free()?);
    let site = Site::for_git(&format!("http://127.0.0.1:{http},127.0.0.1:{ssh}")).await?;
    let home = site.home.path("");
    site.home.write(
        "gitea/app.ini",
        format!(
            "WORK_PATH = {home}/gitea\nI_AM_BEING_UNSAFE_RUNNING_AS_ROOT = true\n\
             [server]\nHTTP_ADDR = 127.0.0.1\nHTTP_PORT = {http}\nROOT_URL = http://127.0.0.1:{http}/\n\
             OFFLINE_MODE = true\nSTART_SSH_SERVER = true\nBUILTIN_SSH_SERVER_USER = git\n\
             SSH_LISTEN_HOST = 127.0.0.1\nSSH_PORT = {ssh}\n[database]\nDB_TYPE = sqlite3\n\
             [security]\nINSTALL_LOCK = true\n[cron.update_checker]\nENABLED = false\n"
        ),
    )?;
    let gitea = format!("{} --config ~/gitea/app.ini", install()?);
    site.out(&format!(
        "{gitea} migrate; {gitea} admin user create --username ada --password correct-horse \
         --email ada@example.org --must-change-password=false"
    ))?;
    let _gitea = site.start_runner(&format!("{gitea} web >~/gitea/out.log 2>&1"))?;
    let base = format!("http://ada:correct-horse@127.0.0.1:{http}");
    let post = |path: &str, body: &str| {
        site.sh(&format!(
            "curl -fsS {base}/api/v1/{path} --json \"{}\"",
            body.replace('"', "\\\"")
        ))
    };
    let succeeds = async |path: &str, body: &str| {
        eventually(path, async || {
            post(path, body).ok()?.is_success.then_some(())
        })
        .await;
    };
    succeeds("user/repos", r#"{"name": "shop", "private": true}"#).await;
    site.out(&format!("git push -q {base}/ada/shop.git main; mkdir ~/bridge; ssh-keygen -q -t ed25519 -N '' -f ~/bridge/key"))?;
    succeeds(
        "user/keys",
        r#"{"title": "bridge", "key": "$(cat ~/bridge/key.pub)"}"#,
    )
    .await;
    site.home.write(
        "bridge/.gitconfig",
        format!(
            "[core]\nsshCommand = ssh -F none -i {home}/bridge/key -o UserKnownHostsFile={home}/bridge/hosts\n\
             [credential]\nhelper = store\n"
        ),
    )?;
    site.allow_all()?;
    let _runner = site.start_agent("")?;

    let by_ssh = format!("ssh://git@127.0.0.1:{ssh}/ada/shop.git");
    site.sh(&format!("devart repo add {by_ssh}"))?
        .refused("Host key verification failed");
    site.out(&format!(
        "ssh-keyscan -p {ssh} 127.0.0.1 >~/bridge/hosts; echo {base} >~/bridge/.git-credentials"
    ))?;
    for (number, url, word) in [
        (1, by_ssh, "four"),
        (2, format!("http://127.0.0.1:{http}/ada/shop.git"), "five"),
    ] {
        site.out(&format!("devart repo add {url}"))?;
        let (id, branch) = site
            .publish(&format!("'Please add {word}' --repo ada/shop"))
            .await?;
        assert_has(
            &site.assignment(&id)?["pull_request"]["url"].to_string(),
            &["/ada/shop/", &branch],
        );
        let pull = format!(r#"{{"title": "Fix", "head": "{branch}", "base": "main"}}"#);
        succeeds("repos/ada/shop/pulls", &pull).await;
        let merge = r#"{"Do": "squash", "delete_branch_after_merge": true}"#;
        succeeds(&format!("repos/ada/shop/pulls/{number}/merge"), merge).await;
        site.until_shown(&id, "merged").await;
    }
    Ok(())
}
