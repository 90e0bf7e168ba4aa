//! TLS for the replication connection, following libpq's sslmode.

use std::path::Path;
use std::sync::Arc;

use anyhow::{Context, ensure};
use devart_kit::http_client::ring_provider;
use rustls::client::WebPkiServerVerifier;
use rustls::client::danger::{HandshakeSignatureValid, ServerCertVerified, ServerCertVerifier};
use rustls::crypto::{CryptoProvider, verify_tls12_signature, verify_tls13_signature};
use rustls::pki_types::pem::PemObject;
use rustls::pki_types::{CertificateDer, PrivateKeyDer, ServerName, UnixTime};
use rustls::{
    CertificateError, ClientConfig, DigitallySignedStruct, Error, RootCertStore, SignatureScheme,
};

use super::address::Tls;

/// The level of protection that sslmode requests.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub enum Mode {
    Off,
    /// Use TLS if the server supports it.
    Prefer,
    /// Encrypt without checking the certificate, which only prevents eavesdropping.
    Encrypt,
    /// Require a certificate from a trusted CA, for any host name.
    CheckAuthority,
    CheckName,
}

impl Mode {
    /// Converts an sslmode that has already been validated.
    pub fn parse(sslmode: Option<&str>) -> Self {
        match sslmode {
            Some("disable" | "allow") => Self::Off,
            Some("require") => Self::Encrypt,
            Some("verify-ca") => Self::CheckAuthority,
            Some("verify-full") => Self::CheckName,
            _ => Self::Prefer,
        }
    }
}

/// Builds the TLS client configuration.
///
/// # Errors
/// When a file is unusable, or the mode requires a CA and none is available.
pub fn configuration(tls: &Tls) -> anyhow::Result<ClientConfig> {
    let provider = Arc::new(ring_provider());
    let verifier = match tls.mode {
        Mode::CheckAuthority | Mode::CheckName => {
            let roots = Arc::new(authorities(tls.authorities.as_deref())?);
            let provider = Arc::clone(&provider);
            Some(WebPkiServerVerifier::builder_with_provider(roots, provider).build()?)
        }
        _ => None,
    };
    let verifier = Verifier {
        verifier,
        checks_name: tls.mode == Mode::CheckName,
        provider: Arc::clone(&provider),
    };
    let configuration = ClientConfig::builder_with_provider(provider)
        .with_safe_default_protocol_versions()?
        .dangerous()
        .with_custom_certificate_verifier(Arc::new(verifier));
    let Some((certificate, key)) = &tls.identity else {
        return Ok(configuration.with_no_client_auth());
    };
    let chain = certificates(certificate)?;
    let key = PrivateKeyDer::from_pem_file(key).context("the file sslkey cannot be used")?;
    Ok(configuration.with_client_auth_cert(chain, key)?)
}

fn authorities(file: Option<&Path>) -> anyhow::Result<RootCertStore> {
    let mut roots = RootCertStore::empty();
    let trusted = match file {
        Some(file) => certificates(file)?,
        None => rustls_native_certs::load_native_certs().certs,
    };
    let (taken, _) = roots.add_parsable_certificates(trusted);
    ensure!(taken > 0, "no trusted CA certificates were found");
    Ok(roots)
}

fn certificates(file: &Path) -> anyhow::Result<Vec<CertificateDer<'static>>> {
    let read = CertificateDer::pem_file_iter(file).and_then(Iterator::collect);
    read.with_context(|| format!("{} cannot be used", file.display()))
}

#[derive(Debug)]
struct Verifier {
    /// `None` accepts every certificate.
    verifier: Option<Arc<WebPkiServerVerifier>>,
    checks_name: bool,
    provider: Arc<CryptoProvider>,
}

impl ServerCertVerifier for Verifier {
    fn verify_server_cert(
        &self,
        certificate: &CertificateDer<'_>,
        others: &[CertificateDer<'_>],
        name: &ServerName<'_>,
        status: &[u8],
        now: UnixTime,
    ) -> Result<ServerCertVerified, Error> {
        let Some(verifier) = &self.verifier else {
            return Ok(ServerCertVerified::assertion());
        };
        match verifier.verify_server_cert(certificate, others, name, status, now) {
            Err(Error::InvalidCertificate(
                CertificateError::NotValidForName | CertificateError::NotValidForNameContext { .. },
            )) if !self.checks_name => Ok(ServerCertVerified::assertion()),
            outcome => outcome,
        }
    }

    fn verify_tls12_signature(
        &self,
        message: &[u8],
        certificate: &CertificateDer<'_>,
        signature: &DigitallySignedStruct,
    ) -> Result<HandshakeSignatureValid, Error> {
        let known = &self.provider.signature_verification_algorithms;
        verify_tls12_signature(message, certificate, signature, known)
    }

    fn verify_tls13_signature(
        &self,
        message: &[u8],
        certificate: &CertificateDer<'_>,
        signature: &DigitallySignedStruct,
    ) -> Result<HandshakeSignatureValid, Error> {
        let known = &self.provider.signature_verification_algorithms;
        verify_tls13_signature(message, certificate, signature, known)
    }

    fn supported_verify_schemes(&self) -> Vec<SignatureScheme> {
        let known = &self.provider.signature_verification_algorithms;
        known.supported_schemes()
    }
}
