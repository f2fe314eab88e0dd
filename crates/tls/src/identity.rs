//! The certificate and private key of a server or a client.

use std::path::Path;
use std::sync::Arc;

use anyhow::{Context, Result, anyhow, ensure};
use rustls::ServerConfig;
use rustls::pki_types::{CertificateDer, PrivateKeyDer, ServerName};
use rustls::sign::{CertifiedKey, SingleCertAndKey};
use webpki::EndEntityCert;

use crate::files::{read_certificates, read_private_key};
use crate::flaw::{Flaw, KEY_ADVICE, Side, contains};
use crate::provider::crypto_provider;

/// What a server presents to its clients.
pub struct Identity {
    certificate: CertificateDer<'static>,
    config: Arc<ServerConfig>,
}

impl Identity {
    /// Reads a certificate, followed by any intermediate ones, and its key from PEM files.
    pub fn read(certificate_file: &Path, key_file: &Path) -> Result<Self> {
        Self::new(read_certificates(certificate_file)?, read_private_key(key_file)?)
            .with_context(|| unusable_pair(certificate_file, key_file))
    }

    pub(crate) fn new(
        chain: Vec<CertificateDer<'static>>,
        key: PrivateKeyDer<'static>,
    ) -> Result<Self> {
        let certificate = chain.first().context("there's no certificate")?.clone();
        let config = ServerConfig::builder_with_provider(crypto_provider()?)
            .with_safe_default_protocol_versions()?
            .with_no_client_auth()
            .with_cert_resolver(certify(chain, key, Side::Server)?);
        Ok(Self { certificate, config: Arc::new(config) })
    }

    pub fn server_config(&self) -> Arc<ServerConfig> {
        Arc::clone(&self.config)
    }

    /// Whether clients accept this certificate for a host name or an IP address.
    pub fn is_valid_for(&self, host: &str) -> bool {
        let Ok(name) = ServerName::try_from(host) else { return false };
        EndEntityCert::try_from(&self.certificate)
            .is_ok_and(|certificate| certificate.verify_is_valid_for_subject_name(&name).is_ok())
    }

    /// Returns a host name that the certificate is valid for, if there is one.
    pub fn host_name(&self) -> Option<String> {
        let certificate = EndEntityCert::try_from(&self.certificate).ok()?;
        let name = certificate.valid_dns_names().next()?;
        Some(name.replace('*', "store"))
    }
}

/// Reads a client's certificate, followed by any intermediate ones, and its key from PEM files.
pub fn read_client_identity(
    certificate_file: &Path,
    key_file: &Path,
) -> Result<Arc<SingleCertAndKey>> {
    certify(read_certificates(certificate_file)?, read_private_key(key_file)?, Side::Client)
        .with_context(|| unusable_pair(certificate_file, key_file))
}

fn unusable_pair(certificate_file: &Path, key_file: &Path) -> String {
    format!("Can't use {} with {}", certificate_file.display(), key_file.display())
}

/// Pairs a certificate with its key. Fails if the other side of a connection would reject them.
fn certify(
    chain: Vec<CertificateDer<'static>>,
    key: PrivateKeyDer<'static>,
    side: Side,
) -> Result<Arc<SingleCertAndKey>> {
    let certificate = chain.first().context("there's no certificate")?;
    if let Some(flaw) = Flaw::find(certificate, side) {
        return Err(flaw.into());
    }

    let key = crypto_provider()?
        .key_provider
        .load_private_key(key)
        .map_err(|_| anyhow!("Kvorum doesn't support this kind of key. {KEY_ADVICE}"))?;
    // The check in `rustls` would fail on a client certificate of version 1, which etcd accepts.
    let belongs_together =
        key.public_key().is_none_or(|public_key| contains(certificate, &public_key));
    ensure!(belongs_together, "the key belongs to another certificate");

    Ok(Arc::new(CertifiedKey::new(chain, key).into()))
}
