//! Decides which servers' certificates a client accepts.

use std::path::Path;
use std::sync::Arc;

use anyhow::{Context, Result};
use rustls::client::danger::{HandshakeSignatureValid, ServerCertVerified, ServerCertVerifier};
use rustls::client::{WebPkiServerVerifier, verify_server_name};
use rustls::pki_types::{CertificateDer, ServerName, UnixTime};
use rustls::server::ParsedCertificate;
use rustls::{
    CertificateError, ClientConfig, DigitallySignedStruct, Error, OtherError, RootCertStore,
    SignatureScheme,
};

use crate::files::read_certificates;
use crate::flaw::{Flaw, Side};
use crate::provider::{crypto_provider, unchecked_provider};

#[derive(Clone, Copy)]
pub enum Trust<'a> {
    /// For a client that only speaks plain HTTP, which works on any processor.
    Nothing,
    /// The certificate authorities that the operating system trusts.
    System,
    /// The certificates in a PEM file, like `curl --cacert`. Each is a CA's or a server's own.
    File(&'a Path),
}

impl Trust<'_> {
    pub fn client_config(self) -> Result<ClientConfig> {
        let (provider, certificates) = match self {
            Self::Nothing => (unchecked_provider(), Vec::new()),
            Self::System => (crypto_provider()?, rustls_native_certs::load_native_certs().certs),
            Self::File(file) => (crypto_provider()?, read_certificates(file)?),
        };
        let mut roots = RootCertStore::empty();
        roots.add_parsable_certificates(certificates.iter().cloned());

        let builder = ClientConfig::builder_with_provider(Arc::clone(&provider))
            .with_safe_default_protocol_versions()?;
        let Self::File(file) = self else {
            return Ok(builder.with_root_certificates(roots).with_no_client_auth());
        };

        let chains = WebPkiServerVerifier::builder_with_provider(Arc::new(roots), provider)
            .build()
            .with_context(|| format!("{} contains no valid certificate", file.display()))?;
        let verifier = Arc::new(FileVerifier { chains, certificates });
        Ok(builder.dangerous().with_custom_certificate_verifier(verifier).with_no_client_auth())
    }
}

/// Accepts a certificate that's signed by one in the file, or that's in the file itself.
///
/// `rustls` alone would reject the second kind, including what `openssl req -x509` generates,
/// because that certificate is marked as a CA.
#[derive(Debug)]
struct FileVerifier {
    chains: Arc<WebPkiServerVerifier>,
    certificates: Vec<CertificateDer<'static>>,
}

impl ServerCertVerifier for FileVerifier {
    fn verify_server_cert(
        &self,
        certificate: &CertificateDer<'_>,
        intermediates: &[CertificateDer<'_>],
        name: &ServerName<'_>,
        ocsp_response: &[u8],
        now: UnixTime,
    ) -> Result<ServerCertVerified, Error> {
        if let Some(flaw) = Flaw::find(certificate, Side::Server) {
            return Err(CertificateError::Other(OtherError(Arc::new(flaw))).into());
        }

        let is_in_file = self.certificates.contains(certificate);
        match self.chains.verify_server_cert(certificate, intermediates, name, ocsp_response, now) {
            // The dates are checked before either of these errors, but the name isn't.
            Err(Error::InvalidCertificate(
                CertificateError::UnknownIssuer | CertificateError::Other(_),
            )) if is_in_file => {
                verify_server_name(&ParsedCertificate::try_from(certificate)?, name)?;
                Ok(ServerCertVerified::assertion())
            }
            result => result,
        }
    }

    fn verify_tls12_signature(
        &self,
        message: &[u8],
        certificate: &CertificateDer<'_>,
        signature: &DigitallySignedStruct,
    ) -> Result<HandshakeSignatureValid, Error> {
        self.chains.verify_tls12_signature(message, certificate, signature)
    }

    fn verify_tls13_signature(
        &self,
        message: &[u8],
        certificate: &CertificateDer<'_>,
        signature: &DigitallySignedStruct,
    ) -> Result<HandshakeSignatureValid, Error> {
        self.chains.verify_tls13_signature(message, certificate, signature)
    }

    fn supported_verify_schemes(&self) -> Vec<SignatureScheme> {
        self.chains.supported_verify_schemes()
    }
}
