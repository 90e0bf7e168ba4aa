//! The console as browsers get it from the API. `make test` builds it before.

use anyhow::{Context, Result};
use reqwest::Method;
use tokio::io::{AsyncReadExt, AsyncWriteExt};
use tokio::net::TcpStream;

use crate::support::Database;
use crate::support::api::Api;
use crate::support::http::{Answer, Http, send};

/// What browsers say when somebody visits a page.
const VISIT: (&str, &str) = ("accept", "text/html,application/xhtml+xml,*/*;q=0.8");

const NOWHERE: &str = "postgres://nobody@127.0.0.1:1/nowhere";

async fn ask(http: &Http, method: Method, path: &str, headers: &[(&str, &str)]) -> Result<Answer> {
    let request = http.request(method, path);
    let request = headers.iter().fold(request, |request, (name, value)| {
        request.header(*name, *value)
    });
    send(request).await
}

/// The page, and the path of its script.
async fn page_and_script(http: &Http) -> Result<(Answer, String)> {
    let page = ask(http, Method::GET, "/", &[VISIT]).await?;
    assert_eq!(page.status, 200, "{}", page.said());
    let (_, script) = page.text.split_once("src=\"/assets/").context("a script")?;
    let (script, _) = script.split_once('"').context("its address")?;
    let script = format!("/assets/{script}");
    Ok((page, script))
}

#[tokio::test]
async fn page_is_revalidated_and_assets_are_cached() -> Result<()> {
    let api = Api::start_unready(NOWHERE).await?;
    let http = &api.anonymous;
    let (page, script) = page_and_script(http).await?;
    assert_eq!(page.header("content-type"), "text/html; charset=utf-8");
    assert_eq!(page.header("cache-control"), "no-cache");
    let known = [VISIT, ("if-none-match", page.header("etag"))];
    let again = ask(http, Method::GET, "/", &known).await?;
    assert_eq!((again.status, again.text.as_str()), (304, ""));
    let script = http.get(&script).await?;
    assert_eq!(
        script.header("content-type"),
        "text/javascript; charset=utf-8"
    );
    assert_eq!(
        script.header("cache-control"),
        "public, max-age=31536000, immutable"
    );
    assert_eq!(script.header("x-content-type-options"), "nosniff");
    Ok(())
}

#[tokio::test]
async fn compression_follows_accept_encoding() -> Result<()> {
    let api = Api::start_unready(NOWHERE).await?;
    let http = &api.anonymous;
    let (_, script) = page_and_script(http).await?;
    let mut lengths = Vec::new();
    for (taken, given) in [("br, gzip", "br"), ("gzip", "gzip"), ("identity", "")] {
        let taken = [("accept-encoding", taken)];
        let answer = ask(http, Method::HEAD, &script, &taken).await?;
        assert_eq!(answer.status, 200);
        assert_eq!(answer.header("content-encoding"), given);
        assert_eq!(answer.header("vary"), "accept-encoding");
        assert_eq!(answer.text, "");
        lengths.push(answer.header("content-length").parse::<u64>()?);
    }
    assert!(lengths.is_sorted_by(|a, b| a < b), "{lengths:?}");
    Ok(())
}

#[tokio::test]
async fn only_the_consoles_own_scripts_may_run() -> Result<()> {
    let api = Api::start_unready(NOWHERE).await?;
    let (page, _) = page_and_script(&api.anonymous).await?;
    let policy = page.header("content-security-policy");
    for part in [
        "default-src 'none'",
        "script-src 'self';",
        "frame-ancestors 'none'",
    ] {
        assert!(policy.contains(part), "{policy}");
    }
    for script in page.text.split("<script").skip(1) {
        let (attributes, _) = script.split_once('>').context("a script")?;
        assert!(attributes.contains("src=\"/"), "{attributes}");
    }
    Ok(())
}

#[tokio::test]
async fn console_routes_serve_the_page_and_api_errors_stay_errors() -> Result<()> {
    let api = Api::start_unready(NOWHERE).await?;
    let http = &api.anonymous;
    let (page, _) = page_and_script(http).await?;
    for path in ["/tasks/1", "/marketplace/a/b/1.2.0", "/login?next=%2F"] {
        let answer = ask(http, Method::GET, path, &[VISIT]).await?;
        assert_eq!((answer.status, &answer.text), (200, &page.text), "{path}");
    }
    for path in ["/api/nothing", "/auth/nothing", "/assets/gone.js"] {
        let answer = ask(http, Method::GET, path, &[VISIT]).await?;
        assert_eq!(answer.problem(404), "not_found", "{path}");
    }
    http.get("/tasks/1").await?.problem(404);
    http.call("POST", "/tasks/1", None).await?.problem(404);
    Ok(())
}

#[tokio::test]
async fn nothing_beside_the_consoles_files_can_be_read() -> Result<()> {
    let api = Api::start_unready(NOWHERE).await?;
    let address = api.url.trim_start_matches("http://");
    for path in [
        "/../package.json",
        "/assets/../../package.json",
        "/%2e%2e/package.json",
        "/assets//etc/passwd",
        "//etc/passwd",
        "/index.html.br",
        "/.assetsignore",
    ] {
        let mut connection = TcpStream::connect(address).await?;
        let head = format!("GET {path} HTTP/1.1\r\nhost: h\r\nconnection: close\r\n\r\n");
        connection.write_all(head.as_bytes()).await?;
        let mut answer = String::new();
        connection.read_to_string(&mut answer).await?;
        assert!(answer.starts_with("HTTP/1.1 404 "), "{path}: {answer}");
    }
    Ok(())
}

#[tokio::test]
async fn console_is_served_while_the_database_is_down() -> Result<()> {
    let api = Api::start_unready(NOWHERE).await?;
    let settings = api.anonymous.get("/config.json").await?;
    assert_eq!(settings.header("cache-control"), "no-store");
    let settings = settings.expect(200);
    assert_eq!(settings["supabase_anon_key"], "sb_publishable_devart");
    assert_eq!(settings["idle_minutes"], 480);
    let refused = api.anonymous.get("/api/tasks").await?;
    assert_eq!(refused.problem(503), "unavailable");
    Ok(())
}

#[tokio::test]
async fn console_files_do_not_count_toward_the_address_rate_limit() -> Result<()> {
    let db = Database::create().await?;
    let limit = [("API_RATE_LIMIT_PER_ADDRESS", "1")];
    let api = Api::start_with(&db.authenticator_url(), &limit).await?;
    for _ in 0..40 {
        let page = ask(&api.anonymous, Method::GET, "/", &[VISIT]).await?;
        assert_eq!(page.status, 200, "{}", page.said());
    }
    assert_eq!(api.anonymous.get("/api/me").await?.status, 401);
    Ok(())
}

#[tokio::test]
async fn the_console_loads_from_below_the_path_of_the_public_url() -> Result<()> {
    let db = Database::create().await?;
    let settings = [("API_PUBLIC_URL", "https://example.org/tools/devart/")];
    let api = Api::start_with(&db.authenticator_url(), &settings).await?;
    let http = &api.anonymous;
    // With the prefix, and as a proxy that strips it asks.
    for path in ["/tools/devart", "/tools/devart/tasks/1?a=b", "/tasks/1"] {
        let page = ask(http, Method::GET, path, &[VISIT]).await?;
        assert_eq!(page.status, 200, "{path}");
        let paths = page.text.matches("=\"/").count();
        assert!(paths > 2, "{}", page.text);
        assert_eq!(page.text.matches("=\"/tools/devart/").count(), paths);
    }
    for (path, status) in [
        ("/tools/devart/icon.svg", 200),
        ("/tools/devart/config.json", 200),
        ("/tools/devart/api/me", 401),
        ("/api/me", 401),
        ("/tools/devartist/api/me", 404),
    ] {
        assert_eq!(http.get(path).await?.status, status, "{path}");
    }
    Ok(())
}
