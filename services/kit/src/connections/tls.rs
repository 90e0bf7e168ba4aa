//! TLS in front of HTTP, with a certificate that is read again when its files change, so that a
//! renewed one needs no restart.

use std::path::{Path, PathBuf};
use std::sync::Arc;
use std::time::Duration;

use anyhow::{Context, bail, ensure};
use rustls::ServerConfig;
use rustls::crypto::ring;
use rustls::pki_types::pem::PemObject;
use rustls::pki_types::{CertificateDer, PrivateKeyDer};
use tokio::io::{AsyncRead, AsyncWrite};
use tokio::signal::unix::{Signal, SignalKind, signal};
use tokio::sync::watch;
use tokio_rustls::TlsAcceptor;
use tokio_rustls::server::TlsStream;
use tokio_util::sync::CancellationToken;

/// How often the files are looked at. Certificates are renewed days before they end; SIGHUP is for
/// who does not want to wait.
const LOOK_INTERVAL: Duration = Duration::from_secs(10);

/// The certificate that clients are shown now.
#[derive(Clone)]
pub struct Tls(watch::Receiver<Arc<ServerConfig>>);

/// A certificate, with those that vouch for it, and its private key.
struct Files {
    certificate: PathBuf,
    key: PathBuf,
}

/// What was in them.
#[derive(PartialEq, Eq)]
struct Contents {
    certificate: Vec<u8>,
    key: Vec<u8>,
}

impl Tls {
    /// Reads two files in PEM format; until shutdown again when they change, and at SIGHUP.
    ///
    /// # Errors
    /// When they cannot be read, or do not belong together.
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

    /// The stream inside of TLS, unless the client speaks something else or takes longer.
    pub(super) async fn shake_hands<S>(&self, stream: S, patience: Duration) -> Option<TlsStream<S>>
    where
        S: AsyncRead + AsyncWrite + Unpin,
    {
        let acceptor = TlsAcceptor::from(Arc::clone(&self.0.borrow()));
        let problem = match tokio::time::timeout(patience, acceptor.accept(stream)).await {
            Ok(Ok(stream)) => return Some(stream),
            Ok(Err(error)) => error.to_string(),
            Err(_) => format!("it took longer than {patience:?}"),
        };
        metrics::counter!("devart_tls_handshakes_failed_total").increment(1);
        tracing::debug!("a TLS handshake failed: {problem}");
        None
    }
}

impl Files {
    /// Shows what is in the files from now on. What cannot be used changes nothing: one of them may
    /// be there before the other.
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
        // What is wrong with it could repeat a part of it.
        let Ok(key) = PrivateKeyDer::from_pem_slice(&self.key) else {
            bail!("the key file contains no private key in PEM format");
        };
        let mut configuration =
            ServerConfig::builder_with_provider(ring::default_provider().into())
                .with_safe_default_protocol_versions()?
                .with_no_client_auth()
                .with_single_cert(chain, key)
                .context("certificate and private key cannot be used together")?;
        configuration.alpn_protocols = vec![b"http/1.1".to_vec()];
        Ok(Arc::new(configuration))
    }
}
