use std::fs;
use std::path::Path;
use std::sync::Arc;

use pem::Pem;
use rcgen::{CertificateParams, date_time_ymd};
use rustls::{ClientConnection, Connection, ServerConfig, ServerConnection};
use tempfile::tempdir;

use crate::authority::authority_parameters;
use crate::key::Key;
use crate::provider::{crypto_provider, generate_key};
use crate::{Authority, Trust};

/// Runs a handshake in memory, with a client that trusts the certificates in `file`.
fn handshake(
    server: &Arc<ServerConfig>,
    host: &'static str,
    file: &Path,
) -> Result<(), rustls::Error> {
    let config = Arc::new(Trust::File(file).client_config().unwrap());
    let mut sender: Connection = ClientConnection::new(config, host.try_into().unwrap())?.into();
    let mut receiver: Connection = ServerConnection::new(Arc::clone(server))?.into();

    while sender.is_handshaking() || receiver.is_handshaking() {
        let mut bytes = Vec::new();
        sender.write_tls(&mut bytes).unwrap();
        let mut unread = bytes.as_slice();
        while !unread.is_empty() {
            receiver.read_tls(&mut unread).unwrap();
            receiver.process_new_packets()?;
        }
        (sender, receiver) = (receiver, sender);
    }
    Ok(())
}

fn issue(folder: &Path, name: &str) -> Arc<ServerConfig> {
    Authority::open(folder).unwrap().issue(&[name.to_owned()]).unwrap().server_config()
}

#[test]
fn a_client_keeps_trusting_a_server_that_restarts_at_another_address() {
    let folder = tempdir().unwrap();
    let copy = folder.path().join("copy.pem");
    let first = issue(folder.path(), "10.0.0.1");
    fs::copy(folder.path().join("ca.pem"), &copy).unwrap();

    let second = issue(folder.path(), "store.example");

    assert_eq!(handshake(&first, "10.0.0.1", &copy), Ok(()));
    assert_eq!(handshake(&second, "store.example", &copy), Ok(()));
    assert!(handshake(&second, "10.0.0.1", &copy).is_err());
}

#[test]
fn a_client_trusts_exactly_the_authorities_in_its_file() {
    let folders = [(); 3].map(|()| tempdir().unwrap());
    let servers = folders.each_ref().map(|folder| issue(folder.path(), "localhost"));
    let authority = |index: usize| fs::read(folders[index].path().join("ca.pem")).unwrap();
    let file = folders[0].path().join("two.pem");
    fs::write(&file, [authority(0), authority(1)].concat()).unwrap();

    let is_trusted = servers.map(|server| handshake(&server, "localhost", &file).is_ok());

    assert_eq!(is_trusted, [true, true, false]);
}

#[test]
fn a_lost_certificate_is_recreated_for_the_same_key() {
    let folder = tempdir().unwrap();
    let copy = folder.path().join("copy.pem");
    Authority::open(folder.path()).unwrap();
    fs::rename(folder.path().join("ca.pem"), &copy).unwrap();

    let server = issue(folder.path(), "localhost");

    assert_eq!(handshake(&server, "localhost", &copy), Ok(()));
    assert_eq!(handshake(&server, "localhost", &folder.path().join("ca.pem")), Ok(()));
}

#[test]
fn an_authority_whose_key_is_lost_or_wrong_is_not_replaced() {
    let [folder, other] = [(); 2].map(|()| tempdir().unwrap());
    Authority::open(folder.path()).unwrap();
    Authority::open(other.path()).unwrap();
    let key_file = folder.path().join("ca.key");
    let certificate = fs::read(folder.path().join("ca.pem")).unwrap();
    let error = || Authority::open(folder.path()).err().unwrap().to_string();

    fs::remove_file(&key_file).unwrap();
    assert!(error().contains("ca.key is missing. Restore"), "{}", error());

    fs::write(&key_file, "").unwrap();
    assert!(error().contains("doesn't contain an unencrypted private key"), "{}", error());

    fs::copy(other.path().join("ca.key"), &key_file).unwrap();
    assert!(error().contains("ca.pem doesn't match ca.key"), "{}", error());

    assert_eq!(fs::read(folder.path().join("ca.pem")).unwrap(), certificate);
}

#[cfg(unix)]
#[test]
fn only_the_owner_can_read_the_key() {
    use std::os::unix::fs::MetadataExt;

    let folder = tempdir().unwrap();
    Authority::open(folder.path()).unwrap();

    let mode = |name| folder.path().join(name).metadata().unwrap().mode() & 0o777;
    assert_eq!([mode("ca.key"), mode("ca.pem")], [0o600, 0o644]);
}

/// Saves a certificate for `localhost` that's marked as a CA, as `openssl req -x509` would.
fn self_signed(file: &Path, last_year: i32) -> Arc<ServerConfig> {
    let private_key = generate_key().unwrap();
    let key = Key::load(private_key.clone_key().into()).unwrap();
    let mut parameters = authority_parameters(&key);
    parameters.subject_alt_names =
        CertificateParams::new(["localhost".to_owned()]).unwrap().subject_alt_names;
    parameters.not_after = date_time_ymd(last_year, 12, 31);

    let certificate = parameters.self_signed(&key).unwrap();
    fs::write(file, pem::encode(&Pem::new("CERTIFICATE", certificate.der().to_vec()))).unwrap();

    // An `Identity` can't have an expired certificate.
    let builder = ServerConfig::builder_with_provider(crypto_provider().unwrap());
    let builder = builder.with_safe_default_protocol_versions().unwrap().with_no_client_auth();
    Arc::new(builder.with_single_cert(vec![certificate.into()], private_key.into()).unwrap())
}

#[test]
fn a_servers_own_certificate_is_trusted_only_for_its_name_and_dates() {
    let folder = tempdir().unwrap();
    let [current_file, expired_file] = ["current", "expired"].map(|name| folder.path().join(name));
    let current = self_signed(&current_file, 4000);
    let expired = self_signed(&expired_file, 2000);

    assert_eq!(handshake(&current, "localhost", &current_file), Ok(()));
    assert!(handshake(&current, "other.example", &current_file).is_err());
    assert!(handshake(&current, "localhost", &expired_file).is_err());
    assert!(handshake(&expired, "localhost", &expired_file).is_err());
}
