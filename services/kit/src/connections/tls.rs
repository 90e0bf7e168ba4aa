//! TLS in front of HTTP, with a certificate that is read again when its files change, so that a
//! renewed one needs no restart.

use std::path::{Path, PathBuf};
use std::sync::Arc;
use std::time::Duration;

use anyhow::{Context, bail, ensure};
use rustls::ServerConfig;
use rustls::pki_types::pem::PemObject;
use rustls::pki_types::{CertificateDer, PrivateKeyDer};
use tokio::io::{AsyncRead, AsyncWrite};
use tokio::signal::unix::{Signal, SignalKind, signal};
use tokio::sync::watch;
use tokio_rustls::TlsAcceptor;
use tokio_rustls::server::TlsStream;
use tokio_util::sync::CancellationToken;

/// How often the files are checked. Certificates are renewed days before they expire, and SIGHUP
/// reloads them immediately.
const LOOK_INTERVAL: Duration = Duration::from_secs(10);

/// The current server certificate.
#[derive(Clone)]
pub struct Tls(watch::Receiver<Arc<ServerConfig>>);

/// The paths of a certificate chain and its private key.
struct Files {
    certificate: PathBuf,
    key: PathBuf,
}

/// The contents of the two files.
#[derive(PartialEq, Eq)]
struct Contents {
    certificate: Vec<u8>,
    key: Vec<u8>,
}

impl Tls {
    /// Reads two PEM files. Until shutdown, reloads them when they change and on SIGHUP.
    ///
    /// # Errors
    /// When they cannot be read, or the key does not match the certificate.
    pub fn open(
        certificate: PathBuf,
        key: PathBuf,
        shutdown: CancellationToken,
    ) -> anyhow::Result<Self> {
        let files = Files { certificate, key };
        let contents = files.read()?;
        let (sender, receiver) = watch::channel(contents.configuration()?);
        let hangup = signal(SignalKind::hangup()).context("cannot listen for SIGHUP")?;
        tokio::spawn(async move {
            let followed = files.follow(contents, sender, hangup);
            shutdown.run_until_cancelled(followed).await;
        });
        Ok(Self(receiver))
    }

    /// Performs the TLS handshake. Returns `None` if it fails or times out.
    pub(super) async fn shake_hands<S>(&self, stream: S, timeout: Duration) -> Option<TlsStream<S>>
    where
        S: AsyncRead + AsyncWrite + Unpin,
    {
        let acceptor = TlsAcceptor::from(Arc::clone(&self.0.borrow()));
        let problem = match tokio::time::timeout(timeout, acceptor.accept(stream)).await {
            Ok(Ok(stream)) => return Some(stream),
            Ok(Err(error)) => error.to_string(),
            Err(_) => format!("it took longer than {timeout:?}"),
        };
        metrics::counter!("devart_tls_handshakes_failed_total").increment(1);
        tracing::debug!("a TLS handshake failed: {problem}");
        None
    }
}

impl Files {
    /// Reloads the certificate when the files change. Invalid contents are ignored, because one
    /// file may be replaced before the other.
    async fn follow(
        self,
        mut seen: Contents,
        shown: watch::Sender<Arc<ServerConfig>>,
        mut hangup: Signal,
    ) {
        loop {
            tokio::select! {
                _ = hangup.recv() => {}
                () = tokio::time::sleep(LOOK_INTERVAL) => {}
            }
            match self.renewed(&mut seen) {
                Ok(None) => {}
                Ok(Some(configuration)) => {
                    shown.send_replace(configuration);
                    tracing::info!("serving the new certificate");
                }
                Err(error) => {
                    tracing::error!("keeping the current certificate: {error:#}");
                }
            }
        }
    }

    fn renewed(&self, seen: &mut Contents) -> anyhow::Result<Option<Arc<ServerConfig>>> {
        let contents = self.read()?;
        if contents == *seen {
            return Ok(None);
        }
        *seen = contents;
        seen.configuration().map(Some)
    }

    fn read(&self) -> anyhow::Result<Contents> {
        Ok(Contents {
            certificate: read(&self.certificate)?,
            key: read(&self.key)?,
        })
    }
}

fn read(path: &Path) -> anyhow::Result<Vec<u8>> {
    std::fs::read(path).with_context(|| format!("cannot read {}", path.display()))
}

impl Contents {
    fn configuration(&self) -> anyhow::Result<Arc<ServerConfig>> {
        let chain =
            CertificateDer::pem_slice_iter(&self.certificate).collect::<Result<Vec<_>, _>>();
        let chain = chain.context("the certificate file is not in PEM format")?;
        ensure!(
            !chain.is_empty(),
            "the certificate file contains no certificate"
        );
        // The parser's error could reveal part of the key.
        let Ok(key) = PrivateKeyDer::from_pem_slice(&self.key) else {
            bail!("the key file contains no private key in PEM format");
        };
        let mut configuration =
            ServerConfig::builder_with_provider(crate::http_client::ring_provider().into())
                .with_safe_default_protocol_versions()?
                .with_no_client_auth()
                .with_single_cert(chain, key)
                .context("certificate and private key cannot be used together")?;
        configuration.alpn_protocols = vec![b"http/1.1".to_vec()];
        Ok(Arc::new(configuration))
    }
}
