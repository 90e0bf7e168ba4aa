//! TLS by rustls with ring, which is the only crypto library of the workspace.

use std::{env, fs};

use anyhow::{Context, ensure};
use rustls::crypto::{CryptoProvider, ring};
use rustls::pki_types::CertificateDer;
use rustls::pki_types::pem::PemObject;
use rustls::{ClientConfig, RootCertStore};

/// The crypto provider of every TLS connection.
#[expect(deprecated, reason = "ring has no post-quantum key exchange")]
pub fn ring_provider() -> CryptoProvider {
    ring::default_provider()
}

/// Installs ring as the process's default crypto provider for rustls.
pub fn install_ring() {
    // This fails only if a provider is already installed.
    let _ = ring_provider().install_default();
}

/// Trusts this machine's CA certificates, or those in SSL_CERT_FILE and SSL_CERT_DIR.
///
/// # Errors
/// When there are none.
pub(super) fn trusting_this_machine() -> anyhow::Result<ClientConfig> {
    let mut roots = RootCertStore::empty();
    roots.add_parsable_certificates(rustls_native_certs::load_native_certs().certs);
    let from_file = match certificate_file() {
        Err(error) if roots.is_empty() => return Err(error),
        found => found.unwrap_or_default(),
    };
    roots.add_parsable_certificates(from_file);
    ensure!(
        !roots.is_empty(),
        "this machine has no CA certificates (Debian: apt-get install ca-certificates), or \
         SSL_CERT_FILE or SSL_CERT_DIR is set and empty"
    );
    Ok(trusting(roots))
}

/// The certificates in SSL_CERT_FILE. `rustls_native_certs` reads it too, but silently skips a file
/// in another format, and a certificate after a byte order mark.
pub(super) fn certificate_file() -> anyhow::Result<Vec<CertificateDer<'static>>> {
    let Some(path) = env::var_os("SSL_CERT_FILE").filter(|it| !it.is_empty()) else {
        return Ok(Vec::new());
    };
    let name = path.display();
    let bytes = fs::read(&path).with_context(|| format!("SSL_CERT_FILE: cannot read {name}"))?;
    let text = String::from_utf8_lossy(&bytes).replace('\u{feff}', "");
    let found: Result<Vec<_>, _> = CertificateDer::pem_slice_iter(text.as_bytes()).collect();
    found.ok().filter(|it| !it.is_empty()).with_context(|| {
        format!(
            "SSL_CERT_FILE: {name} must hold PEM certificates (-----BEGIN CERTIFICATE-----) in \
             UTF-8. Convert a DER file with `openssl x509 -inform der -in FILE`"
        )
    })
}

/// A configuration that trusts no certificate.
pub(super) fn trusting_nobody() -> ClientConfig {
    trusting(RootCertStore::empty())
}

fn trusting(roots: RootCertStore) -> ClientConfig {
    install_ring();
    ClientConfig::builder_with_provider(ring_provider().into())
        .with_safe_default_protocol_versions()
        .expect("ring supports the default versions of TLS")
        .with_root_certificates(roots)
        .with_no_client_auth()
}
