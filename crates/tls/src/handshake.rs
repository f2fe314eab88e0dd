//! Explains why a client couldn't set up a TLS connection.

use std::io;

use rustls::{AlertDescription, CertificateError, Error, OtherError};

use crate::flaw::{Flaw, KEY_ADVICE};

/// Finds the TLS error that has caused `error`, if there is one.
pub fn find_tls_error(error: &anyhow::Error) -> Option<&Error> {
    error.chain().find_map(unwrap_io_errors)
}

/// I/O errors leave the error that they wrap out of their chain of causes.
fn unwrap_io_errors<'a>(error: &'a (dyn std::error::Error + 'static)) -> Option<&'a Error> {
    match error.downcast_ref::<io::Error>() {
        Some(error) => unwrap_io_errors(error.get_ref()?),
        None => error.downcast_ref(),
    }
}

/// If the server's certificate is unusable no matter what the client trusts, this returns the cause
/// and the cure, without a final period.
pub fn explain_unusable_certificate(error: &Error) -> Option<String> {
    match error {
        Error::InvalidCertificate(CertificateError::Other(OtherError(cause))) => {
            cause.downcast_ref::<Flaw>().map(Flaw::to_string)
        }
        Error::InvalidCertificate(
            CertificateError::BadSignature
            | CertificateError::UnsupportedSignatureAlgorithmContext { .. }
            | CertificateError::UnsupportedSignatureAlgorithmForPublicKeyContext { .. },
        ) => Some(
            "the certificate's signature can't be verified. Either it's from another CA with the \
             same name, or the CA uses SHA-1, P-521, or an RSA key of fewer than 2048 bits, which \
             Kvorum doesn't support. Pass the right CA with --cacert, or replace the CA"
                .to_string(),
        ),
        // The server doesn't send a certificate that we have said we can't verify.
        Error::AlertReceived(AlertDescription::HandshakeFailure) => Some(format!(
            "the server has no certificate or cipher that Kvorum supports. This usually means that \
             it has a P-521 key, like the one that `etcd --auto-tls` generates. {KEY_ADVICE}"
        )),
        _ => None,
    }
}
