//! The API speaks TLS by itself, with a certificate that may be renewed while it runs.

use std::fs;
use std::path::PathBuf;

use anyhow::Result;
use devart_common::random;
use devart_tests::certificate::Certificate;
use reqwest::Method;
use tokio::io::{AsyncReadExt, AsyncWriteExt};
use tokio::net::TcpStream;

use crate::support::Database;
use crate::support::api::Api;
use crate::support::http::{Http, send};
use crate::support::wait::eventually;

/// A directory with certificates, which goes with this value.
struct Directory(PathBuf);

impl Directory {
    fn make() -> Result<Self> {
        let path = std::env::temp_dir().join(format!("devart-api-tls-{}", random::word(8)));
        fs::create_dir(&path)?;
        Ok(Self(path))
    }

    /// A certificate of an authority of its own.
    fn certificate(&self, name: &str) -> Result<Certificate> {
        let directory = self.0.join(name);
        fs::create_dir(&directory)?;
        Certificate::make(&directory)
    }
}

impl Drop for Directory {
    fn drop(&mut self) {
        let _ = fs::remove_dir_all(&self.0);
    }
}

async fn connect(api: &Api) -> Result<TcpStream> {
    let address = api.url.trim_start_matches("https://");
    Ok(TcpStream::connect(address).await?)
}

#[tokio::test]
async fn non_tls_client_is_disconnected_without_affecting_others() -> Result<()> {
    let (db, directory) = (Database::create().await?, Directory::make()?);
    let certificate = directory.certificate("a")?;
    let settings = [("API_HANDSHAKE_TIMEOUT_MS", "3000")];
    let api = Api::start_with_tls(&db.authenticator_url(), &certificate, &settings).await?;
    let mut plain = connect(&api).await?;
    plain
        .write_all(b"GET /healthz HTTP/1.1\r\nhost: devart\r\n\r\n")
        .await?;
    let mut silent = connect(&api).await?;
    for connection in [&mut plain, &mut silent] {
        let mut rest = Vec::new();
        // Ends when the API closes it.
        let _ = connection.read_to_end(&mut rest).await;
        assert!(!String::from_utf8_lossy(&rest).contains("HTTP"), "{rest:?}");
    }
    assert_eq!(api.metric("devart_tls_handshakes_failed_total").await?, 2.0);
    let viewer = api.client(db.person("viewer").await?);
    let answer = viewer.get("/api/me").await?;
    let promise = answer.header("strict-transport-security").to_owned();
    assert!(promise.starts_with("max-age="), "{promise}");
    answer.expect(200);
    // Who is refused before all is sent hears of it.
    let large = api.anonymous.request(Method::POST, "/api/tasks");
    let refused = send(large.body(vec![b' '; 1024 * 1024])).await?;
    assert_eq!(refused.problem(401), "unauthenticated");
    Ok(())
}

#[tokio::test]
async fn a_renewed_certificate_needs_no_restart_and_a_broken_one_changes_nothing() -> Result<()> {
    let (db, directory) = (Database::create().await?, Directory::make()?);
    let (shown, renewed) = (directory.certificate("a")?, directory.certificate("b")?);
    let api = Api::start_with_tls(&db.authenticator_url(), &shown, &[]).await?;
    let trusts_new = Http::trusting(api.url.clone(), &renewed.authority);
    assert!(trusts_new.get("/healthz").await.is_err());
    // The key of the old one is still there.
    fs::copy(&renewed.certificate, &shown.certificate)?;
    hang_up(&api);
    assert_eq!(api.anonymous.get("/healthz").await?.status, 200);
    fs::copy(&renewed.key, &shown.key)?;
    hang_up(&api);
    eventually("the new certificate is shown", async || {
        trusts_new.get("/healthz").await.ok()
    })
    .await;
    Ok(())
}

fn hang_up(api: &Api) {
    // SAFETY: the process is ours and was not waited for.
    unsafe { libc::kill(api.process_id() as i32, libc::SIGHUP) };
}
