//! The certificates and login for connecting to an existing cluster. The flags match `etcdctl`'s.

#![cfg_attr(
    not(target_arch = "x86_64"),
    expect(deprecated, reason = "the other providers of TLS need CMake, or a recent processor")
)]

use std::env;
use std::path::{Path, PathBuf};
use std::sync::Arc;

use anyhow::{Context, Result, anyhow, ensure};
use clap::Args;

#[cfg(not(target_arch = "x86_64"))]
use rustls::crypto::ring::default_provider;
use rustls::pki_types::pem::PemObject;
use rustls::pki_types::{CertificateDer, PrivateKeyDer};
use rustls::{ClientConfig, RootCertStore};
#[cfg(target_arch = "x86_64")]
use rustls_graviola::default_provider;

/// Certificates and a login. The default is none.
#[derive(Args, Clone, Default)]
pub struct Credentials {
    /// Verify the endpoints' TLS certificates using this CA certificate
    #[arg(long, value_name = "FILE", requires = "endpoints")]
    pub cacert: Option<PathBuf>,
    /// Authenticate with this client certificate if the endpoints require one
    #[arg(long, value_name = "FILE", requires_all = ["endpoints", "key"])]
    pub cert: Option<PathBuf>,
    /// Read the client certificate's private key from this file
    #[arg(long, value_name = "FILE", requires = "cert")]
    pub key: Option<PathBuf>,
    /// Log in to etcd as this user. If you omit the password, it's read from the ETCDCTL_PASSWORD
    /// environment variable
    #[arg(long, value_name = "NAME[:PASSWORD]", requires = "endpoints")]
    pub user: Option<String>,
}

impl Credentials {
    /// Builds the TLS configuration from the certificate files. Only `--cacert` is trusted, so the
    /// system's root certificates aren't used.
    pub(super) fn tls_config(&self) -> Result<ClientConfig> {
        // Plain HTTP never calls the cryptography library, so it works on any processor.
        #[cfg(target_arch = "x86_64")]
        if self.cacert.is_some() || self.cert.is_some() {
            require_cpu_features(&tls_cpu_features())?;
        }

        let mut roots = RootCertStore::empty();
        if let Some(file) = &self.cacert {
            roots.add_parsable_certificates(read_certificates(file)?);
        }
        let tls = ClientConfig::builder_with_provider(Arc::new(default_provider()))
            .with_safe_default_protocol_versions()?
            .with_root_certificates(roots);

        let (Some(cert), Some(key_file)) = (&self.cert, &self.key) else {
            return Ok(tls.with_no_client_auth());
        };
        let key = PrivateKeyDer::from_pem_file(key_file).map_err(|why| {
            anyhow!("{} doesn't contain a private key in PEM format: {why}", key_file.display())
        })?;
        tls.with_client_auth_cert(read_certificates(cert)?, key).with_context(|| {
            format!(
                "The key in {} doesn't match the certificate in {}",
                key_file.display(),
                cert.display()
            )
        })
    }

    /// Returns the username and password, or `None` if `--user` wasn't given.
    pub(super) fn user_and_password(&self) -> Result<Option<(String, String)>> {
        let Some(user) = &self.user else { return Ok(None) };
        if let Some((name, password)) = user.split_once(':') {
            return Ok(Some((name.to_string(), password.to_string())));
        }
        let password = env::var("ETCDCTL_PASSWORD").ok();
        let password = password.context(
            "--user requires a password. Set the ETCDCTL_PASSWORD environment variable.",
        )?;
        Ok(Some((user.clone(), password)))
    }
}

fn read_certificates(file: &Path) -> Result<Vec<CertificateDer<'static>>> {
    let certificates: Vec<_> = CertificateDer::pem_file_iter(file)
        .and_then(Iterator::collect)
        .map_err(|why| anyhow!("Can't read {}: {why}", file.display()))?;
    ensure!(
        !certificates.is_empty(),
        "{} doesn't contain a certificate in PEM format.",
        file.display()
    );
    Ok(certificates)
}

/// The features that Graviola panics without, and whether this processor has each one.
#[cfg(target_arch = "x86_64")]
fn tls_cpu_features() -> [(&'static str, bool); 6] {
    [
        ("ADX", is_x86_feature_detected!("adx")),
        ("AES", is_x86_feature_detected!("aes")),
        ("AVX", is_x86_feature_detected!("avx")),
        ("AVX2", is_x86_feature_detected!("avx2")),
        ("BMI1", is_x86_feature_detected!("bmi1")),
        ("PCLMULQDQ", is_x86_feature_detected!("pclmulqdq")),
    ]
}

#[cfg(target_arch = "x86_64")]
fn require_cpu_features(features: &[(&str, bool)]) -> Result<()> {
    let missing: Vec<&str> =
        features.iter().filter(|(_, is_present)| !is_present).map(|(name, _)| *name).collect();
    ensure!(
        missing.is_empty(),
        "Kvorum can't use TLS because this processor doesn't support {}. If this is a virtual \
         machine, set its CPU type to match the host. Otherwise, connect over http:// through a \
         local proxy that handles TLS.",
        missing.join(", ")
    );
    Ok(())
}

#[cfg(all(test, target_arch = "x86_64"))]
mod tests {
    use expect_test::expect;

    use super::*;

    #[test]
    fn the_error_names_only_the_missing_cpu_features() {
        assert!(require_cpu_features(&[("ADX", true), ("AVX2", true)]).is_ok());

        let old_processor = [("ADX", false), ("AES", true), ("AVX2", false)];
        let error = require_cpu_features(&old_processor).unwrap_err().to_string();
        expect!["Kvorum can't use TLS because this processor doesn't support ADX, AVX2. If this is a virtual machine, set its CPU type to match the host. Otherwise, connect over http:// through a local proxy that handles TLS."].assert_eq(&error);
    }
}
