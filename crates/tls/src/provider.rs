//! Chooses the cryptography library for this processor.

use std::sync::Arc;

use anyhow::{Result, ensure};
use rustls::crypto::CryptoProvider;
use rustls::pki_types::PrivatePkcs8KeyDer;

/// Returns the cryptography for TLS, or an error if this processor can't run it.
pub(crate) fn crypto_provider() -> Result<Arc<CryptoProvider>> {
    require_cpu_features(&library::cpu_features())?;
    Ok(unchecked_provider())
}

/// This may panic when it's used, so it's only for settings that never make a connection.
pub(crate) fn unchecked_provider() -> Arc<CryptoProvider> {
    Arc::new(library::default_provider())
}

/// Generates an ECDSA key on the P-256 curve, which every TLS client supports.
pub(crate) fn generate_key() -> Result<PrivatePkcs8KeyDer<'static>> {
    require_cpu_features(&library::cpu_features())?;
    Ok(library::generate_pkcs8()?.into())
}

#[cfg(target_arch = "x86_64")]
mod library {
    use anyhow::Result;
    use graviola::signing::ecdsa::{P256, SigningKey};
    pub(super) use rustls_graviola::default_provider;

    const MAX_PKCS8_BYTES: usize = 256;

    /// The features that Graviola panics without, and whether this processor has each one.
    pub(super) fn cpu_features() -> [(&'static str, bool); 6] {
        [
            ("ADX", is_x86_feature_detected!("adx")),
            ("AES", is_x86_feature_detected!("aes")),
            ("AVX", is_x86_feature_detected!("avx")),
            ("AVX2", is_x86_feature_detected!("avx2")),
            ("BMI1", is_x86_feature_detected!("bmi1")),
            ("PCLMULQDQ", is_x86_feature_detected!("pclmulqdq")),
        ]
    }

    pub(super) fn generate_pkcs8() -> Result<Vec<u8>> {
        Ok(SigningKey::<P256>::generate()?.to_pkcs8_der(&mut [0; MAX_PKCS8_BYTES])?.to_vec())
    }
}

#[cfg(not(target_arch = "x86_64"))]
#[expect(deprecated, reason = "the other providers of TLS need CMake, or a recent processor")]
mod library {
    use anyhow::Result;
    pub(super) use rustls::crypto::ring::default_provider;

    pub(super) fn cpu_features() -> [(&'static str, bool); 0] {
        []
    }

    pub(super) fn generate_pkcs8() -> Result<Vec<u8>> {
        Ok(rcgen::KeyPair::generate_for(&rcgen::PKCS_ECDSA_P256_SHA256)?.serialize_der())
    }
}

fn require_cpu_features(features: &[(&str, bool)]) -> Result<()> {
    let missing: Vec<&str> =
        features.iter().filter(|(_, is_present)| !is_present).map(|(name, _)| *name).collect();
    ensure!(
        missing.is_empty(),
        "Kvorum can't use TLS because this processor doesn't support {}. If this is a virtual \
         machine, set its CPU type to match the host. Otherwise, use plain HTTP on 127.0.0.1 with \
         a local proxy that handles TLS.",
        missing.join(", ")
    );
    Ok(())
}

#[cfg(test)]
mod tests {
    use expect_test::expect;

    use super::*;

    #[test]
    fn the_error_names_only_the_missing_cpu_features() {
        assert!(require_cpu_features(&[("ADX", true), ("AVX2", true)]).is_ok());

        let old_processor = [("ADX", false), ("AES", true), ("AVX2", false)];
        let error = require_cpu_features(&old_processor).unwrap_err().to_string();
        expect!["Kvorum can't use TLS because this processor doesn't support ADX, AVX2. If this is a virtual machine, set its CPU type to match the host. Otherwise, use plain HTTP on 127.0.0.1 with a local proxy that handles TLS."].assert_eq(&error);
    }
}
