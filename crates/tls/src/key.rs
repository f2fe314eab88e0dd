//! Lets `rcgen` sign certificates with the cryptography that `rustls` uses. Its own keys would need
//! a second library, and a C compiler to build it.

use anyhow::{Context, Result};
use rcgen::{PKCS_ECDSA_P256_SHA256, PublicKeyData, SignatureAlgorithm, SigningKey};
use rustls::SignatureScheme;
use rustls::pki_types::PrivateKeyDer;
use rustls::sign::Signer;

use crate::provider::crypto_provider;

/// An uncompressed P-256 point is one byte for the format, followed by two coordinates.
const POINT_BYTES: usize = 65;

/// This fits into a serial number, which has at most 20 bytes including its sign.
const ID_BYTES: usize = 16;

/// An ECDSA key on the P-256 curve.
pub(crate) struct Key {
    signer: Box<dyn Signer>,
    point: [u8; POINT_BYTES],
}

impl Key {
    pub(crate) fn load(private_key: PrivateKeyDer<'static>) -> Result<Self> {
        let key = crypto_provider()?.key_provider.load_private_key(private_key)?;
        let signer = key.choose_scheme(&[SignatureScheme::ECDSA_NISTP256_SHA256]);

        // A public key's encoding ends with its point.
        let point = key.public_key().and_then(|encoded| encoded.last_chunk().copied());
        let (signer, point) = signer.zip(point).context("this isn't an ECDSA P-256 key")?;
        Ok(Self { signer, point })
    }

    /// Bytes that tell this key from any other. They're part of its first coordinate.
    pub(crate) fn id(&self) -> &[u8] {
        &self.point[1..=ID_BYTES]
    }
}

impl PublicKeyData for Key {
    fn der_bytes(&self) -> &[u8] {
        &self.point
    }

    fn algorithm(&self) -> &'static SignatureAlgorithm {
        &PKCS_ECDSA_P256_SHA256
    }
}

impl SigningKey for Key {
    fn sign(&self, message: &[u8]) -> Result<Vec<u8>, rcgen::Error> {
        self.signer.sign(message).map_err(|_| rcgen::Error::RemoteKeyError)
    }
}
