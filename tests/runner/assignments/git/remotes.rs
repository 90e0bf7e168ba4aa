//! A remote behind a password, served by `git http-backend`.

use std::process::Stdio;

use anyhow::{Context, Result};
use axum::body::Bytes;
use axum::extract::State;
use axum::http::{HeaderMap, Method, StatusCode, Uri};
use axum::response::{IntoResponse, Response};
use base64::prelude::{BASE64_STANDARD, Engine};
use tokio::io::AsyncWriteExt;
use tokio::net::TcpListener;
use tokio::process::Command;

use super::{Site, assert_has};

const PASSWORD: &str = "correct-horse";
const HOOK: &str = r#"#!/bin/sh
echo "$GIT_PUSH_OPTION_0" >options; echo 'See https://elsewhere.example/1 and http://127.0.0.1/merge/1'"#;

async fn serve(
    State(root): State<String>,
    method: Method,
    uri: Uri,
    headers: HeaderMap,
    body: Bytes,
) -> Response {
    let header = |name: &str| {
        headers
            .get(name)
            .and_then(|it| it.to_str().ok())
            .unwrap_or_default()
    };
    if uri.path().contains("hangs") {
        return std::future::pending().await;
    } else if header("authorization")
        != format!(
            "Basic {}",
            BASE64_STANDARD.encode(format!("ada:{PASSWORD}"))
        )
    {
        return (StatusCode::UNAUTHORIZED, [("www-authenticate", "Basic")]).into_response();
    }
    let mut git = Command::new("git");
    git.arg("http-backend")
        .stdin(Stdio::piped())
        .stdout(Stdio::piped())
        .envs([
            ("GIT_PROJECT_ROOT", root.as_str()),
            ("GIT_HTTP_EXPORT_ALL", "1"),
            ("REMOTE_USER", "ada"),
            ("REQUEST_METHOD", method.as_str()),
            ("PATH_INFO", uri.path()),
            ("QUERY_STRING", uri.query().unwrap_or_default()),
            ("CONTENT_TYPE", header("content-type")),
            ("HTTP_CONTENT_ENCODING", header("content-encoding")),
            ("GIT_PROTOCOL", header("git-protocol")),
        ]);
    let mut git = git.spawn().expect("git starts");
    git.stdin
        .take()
        .expect("its input")
        .write_all(&body)
        .await
        .expect("git reads");
    let output = git.wait_with_output().await.expect("git ends").stdout;
    let end = output
        .windows(4)
        .position(|it| it == b"\r\n\r\n")
        .expect("headers");
    let head = String::from_utf8_lossy(&output[..end]);
    match head
        .lines()
        .find_map(|it| it.strip_prefix("Content-Type: "))
    {
        Some(kind) => ([("content-type", kind)], output[end + 4..].to_vec()).into_response(),
        None => StatusCode::NOT_FOUND.into_response(),
    }
}

#[tokio::test(flavor = "multi_thread")]
#[cfg_attr(no_namespaces, ignore = "needs user namespaces")]
async fn a_clone_of_another_host_gets_a_branch_there_and_no_text_has_the_password() -> Result<()> {
    let listener = TcpListener::bind("127.0.0.1:0").await?;
    let host = format!("http://{}", listener.local_addr()?);
    let site = Site::for_git(&host).await?;
    let router = axum::Router::new()
        .fallback(serve)
        .with_state(site.home.path("hosted"));
    let server = tokio::spawn(axum::serve(listener, router).into_future());
    let url = format!("{host}/acme/shop.git");
    let log_in = |password: &str| {
        let secret = host.replace("://", &format!("://ada:{password}@"));
        site.home.write(
            "bridge/.gitconfig",
            format!("[url \"{secret}\"]\ninsteadOf = {host}\n"),
        )
    };
    site.home.write("hook", HOOK)?;
    site.out(&format!(
        "git clone -q --bare . ~/hosted/acme/shop.git; git remote add origin {url}
         cd ~/hosted/acme/shop.git; git config receive.advertisePushOptions true
         install ~/hook hooks/post-receive"
    ))?;
    site.allow_all()?;
    site.sql(
        r#"select devart_private.report_github_bridge('token', false, false, null, 'github.com');
           select devart_private.report_repositories('[{"id": 1, "name": "acme/shop"}]')"#,
    )?;
    site.sh("devart assign Fix")?
        .refused(&format!("devart repo add '{url}'"));
    site.sh(&format!("devart repo add {url}"))?
        .refused("GitHub has a repository called acme/shop");

    let add = format!("devart repo add {url} --name lab/shop --push-option merge_request.create");
    site.sh(&add)?.refused("credential helper");
    log_in("wrong-horse")?;
    assert!(
        !site
            .sh(&add)?
            .refused("Authentication failed")
            .stderr
            .contains("horse")
    );
    log_in(PASSWORD)?;
    site.out(&add)?;
    site.sql(&format!(
        "select devart.add_repository('{host}/acme/hangs.git')"
    ))?;

    let _runner = site.start_agent("")?;
    let (id, branch) = site.publish("'Please add four'").await?;
    let published = site.assignment(&id)?;
    assert_eq!(published["repository"], "lab/shop");
    assert_eq!(published["pull_request"]["url"], "http://127.0.0.1/merge/1");
    assert_eq!(
        site.out("cat ~/hosted/acme/shop.git/options")?,
        "merge_request.create"
    );
    site.out(&format!(
        "cd ~/hosted/acme/shop.git; git update-ref refs/heads/main {branch}"
    ))?;
    site.until_shown(&id, "merged").await;
    site.until(
        "select problem ~ 'no response' from devart.list_repositories() where name = 'acme/hangs'",
    )
    .await;

    log_in("wrong-horse")?;
    let id = site.out("devart assign Again")?;
    site.until_assignment(&id, "FAILED").await;
    let failed = site.assignment(&id)?;
    assert_has(
        failed["error"].as_str().context("no error")?,
        &["Authentication failed"],
    );
    let texts = site.out(&format!(
        "cat ~/bridge.log ~/runner.log; devart assign --show {id}"
    ))?;
    assert!(!texts.contains("horse"), "{texts}");
    server.abort();
    Ok(())
}
