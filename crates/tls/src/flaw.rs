//! Finds what's wrong with a certificate itself, no matter who has signed it.

use std::fmt;

use rustls::pki_types::{CertificateDer, UnixTime, alg_id};
use webpki::{EndEntityCert, KeyUsage};

/// The size of a 2048-bit number. An RSA key whose whole encoding is shorter must have fewer bits.
const MIN_RSA_KEY_BYTES: usize = 256;

/// The object identifier that allows a certificate to be used for every purpose.
const ANY_PURPOSE: [usize; 5] = [2, 5, 29, 37, 0];

pub(crate) const KEY_ADVICE: &str = "Issue a new certificate with a P-256, P-384, Ed25519, or RSA \
    key of at least 2048 bits";

/// The side of a connection that presents a certificate.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Side {
    Server,
    Client,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Flaw {
    Version1,
    P521Key,
    ShortRsaKey,
    Expired,
    NotYetValid,
    NotAllowedFor(Side),
}

impl Flaw {
    pub(crate) fn find(certificate: &CertificateDer<'_>, side: Side) -> Option<Self> {
        let certificate = match EndEntityCert::try_from(certificate) {
            Ok(certificate) => certificate,
            // Only a server needs the names that version 1 has no room for.
            Err(webpki::Error::UnsupportedCertVersion) if side == Side::Server => {
                return Some(Self::Version1);
            }
            Err(_) => return None,
        };
        Self::in_key(&certificate.subject_public_key_info())
            .or_else(|| Self::in_terms_of_use(&certificate, side))
    }

    fn in_key(public_key: &[u8]) -> Option<Self> {
        if contains(public_key, &alg_id::ECDSA_P521) {
            return Some(Self::P521Key);
        }
        let is_rsa = contains(public_key, &alg_id::RSA_ENCRYPTION);
        (is_rsa && public_key.len() < MIN_RSA_KEY_BYTES).then_some(Self::ShortRsaKey)
    }

    fn in_terms_of_use(certificate: &EndEntityCert<'_>, side: Side) -> Option<Self> {
        let usage = match side {
            Side::Server => KeyUsage::server_auth(),
            Side::Client => KeyUsage::client_auth(),
        };
        // Without any CA, this always fails, but it checks the dates and the purpose first.
        let result =
            certificate.verify_for_usage(&[], &[], &[], UnixTime::now(), usage, None, None);
        match result.err()? {
            webpki::Error::CertExpired { .. } | webpki::Error::InvalidCertValidity => {
                Some(Self::Expired)
            }
            webpki::Error::CertNotValidYet { .. } => Some(Self::NotYetValid),
            webpki::Error::RequiredEkuNotFoundContext(purposes)
                if !purposes.present.iter().any(|purpose| *purpose == ANY_PURPOSE) =>
            {
                Some(Self::NotAllowedFor(side))
            }
            _ => None,
        }
    }
}

pub(crate) fn contains(bytes: &[u8], part: &[u8]) -> bool {
    bytes.windows(part.len()).any(|window| window == part)
}

impl fmt::Display for Flaw {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Version1 => f.write_str(
                "the certificate has X.509 version 1, so it can't name its server. Issue a new one \
                 with a subjectAltName extension",
            ),
            Self::P521Key => write!(
                f,
                "the certificate has a P-521 key, which Kvorum doesn't support. {KEY_ADVICE}"
            ),
            Self::ShortRsaKey => {
                write!(f, "the certificate's RSA key is too short to be safe. {KEY_ADVICE}")
            }
            Self::Expired => f.write_str(
                "the certificate has expired. Issue a new one, or correct this machine's clock",
            ),
            Self::NotYetValid => f.write_str(
                "the certificate isn't valid yet. Correct this machine's clock, or issue a new one",
            ),
            Self::NotAllowedFor(Side::Server) => f.write_str(
                "the certificate isn't meant for a server. Issue a new one whose extendedKeyUsage \
                 includes serverAuth",
            ),
            Self::NotAllowedFor(Side::Client) => f.write_str(
                "the certificate isn't meant for a client. Issue a new one whose extendedKeyUsage \
                 includes clientAuth",
            ),
        }
    }
}

impl std::error::Error for Flaw {}
