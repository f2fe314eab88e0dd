//! The certificate authority (CA) that Kvorum generates for a store.
//!
//! Clients trust the CA rather than the server's own certificate, which is issued again at every
//! start. That way, the server can get another address or name without any change to its clients.
//!
//! The certificates don't expire, because a store may run unattended for years. To withdraw one,
//! you delete the CA and give the clients the next one.

use std::path::{Path, PathBuf};

use anyhow::{Context, Result, ensure};
use pem::Pem;
use rcgen::{
    BasicConstraints, CertificateParams, DistinguishedName, DnType, ExtendedKeyUsagePurpose, IsCa,
    Issuer, KeyIdMethod, KeyUsagePurpose, PublicKeyData,
};
use rustls::server::ParsedCertificate;

use crate::files::{self, Readers, read_certificates, read_private_key};
use crate::identity::Identity;
use crate::key::Key;
use crate::provider::generate_key;

const CERTIFICATE_FILE: &str = "ca.pem";
const KEY_FILE: &str = "ca.key";

pub struct Authority {
    key: Key,
    certificate_file: PathBuf,
}

impl Authority {
    /// Opens the CA in `folder`, or generates one if there is none. An existing CA is never
    /// replaced, because that would lock out every client.
    pub fn open(folder: &Path) -> Result<Self> {
        let certificate_file = folder.join(CERTIFICATE_FILE);
        let key_file = folder.join(KEY_FILE);
        let advice = format!(
            "Restore {0} from a backup, or delete it and give the next {CERTIFICATE_FILE} to every \
             client.",
            folder.display()
        );

        let has_certificate = certificate_file.exists();
        if !key_file.exists() {
            ensure!(!has_certificate, "{} is missing. {advice}", key_file.display());
            let key = Pem::new("PRIVATE KEY", generate_key()?.secret_pkcs8_der());
            files::create_folder(folder)?;
            files::create(&key_file, &key, Readers::Owner)?;
        }
        let key = Key::load(read_private_key(&key_file)?)
            .with_context(|| format!("Can't use {}", key_file.display()))?;

        if !has_certificate {
            let certificate = authority_parameters(&key).self_signed(&key)?;
            let certificate = Pem::new("CERTIFICATE", certificate.der().to_vec());
            files::create(&certificate_file, &certificate, Readers::Everyone)?;
        }

        // Users may append other hosts' CAs to the file.
        let public_key = key.subject_public_key_info();
        let matches_key = read_certificates(&certificate_file)?
            .iter()
            .filter_map(|certificate| ParsedCertificate::try_from(certificate).ok())
            .any(|certificate| *certificate.subject_public_key_info() == *public_key);
        ensure!(matches_key, "{} doesn't match {KEY_FILE}. {advice}", certificate_file.display());

        Ok(Self { key, certificate_file })
    }

    /// The file that clients need in order to trust this CA.
    pub fn certificate_file(&self) -> &Path {
        &self.certificate_file
    }

    /// Issues a server certificate for these host names and IP addresses, with a new key.
    pub fn issue(&self, names: &[String]) -> Result<Identity> {
        let private_key = generate_key()?;
        let key = Key::load(private_key.clone_key().into())?;

        let mut parameters = parameters_for(&key, "Kvorum server");
        parameters.subject_alt_names = CertificateParams::new(names)?.subject_alt_names;
        parameters.is_ca = IsCa::ExplicitNoCa;
        parameters.key_usages = vec![KeyUsagePurpose::DigitalSignature];
        parameters.extended_key_usages = vec![ExtendedKeyUsagePurpose::ServerAuth];
        // Python 3.13 and later reject a certificate without this.
        parameters.use_authority_key_identifier_extension = true;

        let issuer = Issuer::new(authority_parameters(&self.key), &self.key);
        let certificate = parameters.signed_by(&key, &issuer)?;
        Identity::new(vec![certificate.into()], private_key.into())
    }
}

/// Clients look up a CA by the name and key identifier in the copy that they keep, so the way these
/// two are derived from the key must never change.
pub(crate) fn authority_parameters(key: &Key) -> CertificateParams {
    // The name is unique, so that a client can keep several hosts' CAs in one file.
    let id: String = key.id().iter().map(|byte| format!("{byte:02x}")).collect();
    let mut parameters = parameters_for(key, &format!("Kvorum CA {id}"));
    parameters.is_ca = IsCa::Ca(BasicConstraints::Constrained(0));
    parameters.key_usages = vec![KeyUsagePurpose::KeyCertSign, KeyUsagePurpose::CrlSign];
    parameters
}

fn parameters_for(key: &Key, common_name: &str) -> CertificateParams {
    // By default, a certificate is valid from 1975 to 4096. Keep that start date, because Apple's
    // systems reject a certificate that lasts over 825 days, unless it starts before July 2019.
    let mut parameters = CertificateParams::default();
    parameters.distinguished_name = DistinguishedName::new();
    parameters.distinguished_name.push(DnType::CommonName, common_name);
    parameters.serial_number = Some(key.id().to_vec().into());
    parameters.key_identifier_method = KeyIdMethod::PreSpecified(key.id().to_vec());
    parameters
}
