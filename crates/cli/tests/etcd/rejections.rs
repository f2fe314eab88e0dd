//! Tests that Kvorum explains why an etcd member that it didn't start rejects its requests.

use std::fs;
use std::net::{SocketAddr, TcpListener};
use std::process::{Command, Stdio};
use std::time::Duration;

use kvorum_process::etcd::{Credentials, Endpoints};
use kvorum_process::live::LiveCluster;
use kvorum_process::system::supervisor::Process;
use rcgen::{BasicConstraints, CertificateParams, CertifiedIssuer, DnType, IsCa, KeyPair};
use serde_json::{Value, json};
use tempfile::TempDir;
use test_server::Client;

use crate::endpoints::run_on_endpoints;

fn etcd_command() -> Command {
    let mut command = Command::new(std::env::var_os("ETCD").expect("$ETCD should be set"));
    command.env("ETCD_UNSUPPORTED_ARCH", std::env::consts::ARCH.replace("aarch64", "arm64"));
    command
}

/// etcd's major, minor, and patch version.
fn etcd_version() -> [u32; 3] {
    let output = etcd_command().arg("--version").output().expect("etcd starts");
    let text = String::from_utf8_lossy(&output.stdout);
    let mut numbers = text.split([' ', '.', '-', '\n']).filter_map(|word| word.parse().ok());
    [(); 3].map(|()| numbers.next().expect("a version"))
}

fn free_addresses<const N: usize>() -> [SocketAddr; N] {
    let listeners = [(); N].map(|()| TcpListener::bind("127.0.0.1:0").expect("a free port"));
    listeners.map(|it| it.local_addr().expect("its address"))
}

/// Starts a cluster of one member, and waits until it is healthy at the address `http`.
async fn start_member(
    folder: &TempDir,
    (peer, http): (SocketAddr, SocketAddr),
    flags: &str,
) -> Process {
    let flags = format!(
        "--listen-peer-urls=http://{peer} --initial-advertise-peer-urls=http://{peer} \
        --initial-cluster=default=http://{peer} {flags}"
    );

    let mut command = etcd_command();
    command.args(flags.split(' ')).current_dir(folder.path()).stderr(Stdio::null());
    let member = Process::start(&mut command).expect("etcd starts");
    retry_until_ok(http, "GET /health", "").await;
    member
}

async fn retry_until_ok(address: SocketAddr, request: &str, body: &str) {
    for attempt in 0.. {
        match Client::new(address).fetch_text(request, body) {
            Ok((200, _)) => break,
            response => assert!(attempt < 600, "{response:?}"),
        }
        tokio::time::sleep(Duration::from_millis(100)).await;
    }
}

/// Runs a script on an endpoint, with the permission to write.
async fn run_at(address: &str, credentials: &Credentials, script: &str) -> Result<(), String> {
    let endpoints = Endpoints::connect(&[address.to_string()], credentials, true).await;
    run_on_endpoints(&endpoints.map_err(|error| error.to_string())?, script).await
}

const WRITE_SCRIPT: &str = "set a 1\nexpect answer ok";

async fn assert_write_fails(address: &str, credentials: &Credentials, expected_error: &str) {
    let error = run_at(address, credentials, WRITE_SCRIPT).await.expect_err(expected_error);
    println!("{error}");
    assert!(error.contains(expected_error), "{error}");
}

/// Writes `ca.pem`, and two certificates with their keys: `own` for the member and its client, and
/// `named`, which has a common name.
fn write_certificates(folder: &TempDir) -> anyhow::Result<()> {
    let mut authority = CertificateParams::default();
    authority.is_ca = IsCa::Ca(BasicConstraints::Unconstrained);
    let authority = CertifiedIssuer::self_signed(authority, KeyPair::generate()?)?;
    fs::write(folder.path().join("ca.pem"), authority.pem())?;
    for (name, field) in [("own", DnType::OrganizationName), ("named", DnType::CommonName)] {
        let mut own = CertificateParams::new(["127.0.0.1".to_string()])?;
        own.distinguished_name = rcgen::DistinguishedName::new();
        own.distinguished_name.push(field, "root");
        let key = KeyPair::generate()?;
        let own = own.signed_by(&key, &authority)?;
        fs::write(folder.path().join(format!("{name}.pem")), own.pem())?;
        fs::write(folder.path().join(format!("{name}.key")), key.serialize_pem())?;
    }
    Ok(())
}

/// Requests that enable authentication with two users: `root`, and `reader`, who can only read `a`.
fn auth_setup_requests() -> [(&'static str, Value); 8] {
    [
        ("user/add", json!({ "name": "root", "password": "open" })),
        ("role/add", json!({ "name": "root" })),
        ("user/grant", json!({ "user": "root", "role": "root" })),
        ("user/add", json!({ "name": "reader", "password": "look" })),
        ("role/add", json!({ "name": "reader" })),
        ("role/grant", json!({ "name": "reader", "perm": { "permType": "READ", "key": "YQ==" } })),
        ("user/grant", json!({ "user": "reader", "role": "reader" })),
        ("enable", json!({})),
    ]
}

#[tokio::test]
async fn valid_credentials_are_accepted_and_each_invalid_kind_is_explained() {
    // Start a member that requires both a client certificate and a login.
    let folder = TempDir::new().unwrap();
    write_certificates(&folder).unwrap();
    let [secure, plain, peer] = free_addresses();
    let flags = format!(
        "--listen-client-urls=https://{secure},http://{plain} \
         --advertise-client-urls=https://{secure} --cert-file=own.pem --key-file=own.key \
         --trusted-ca-file=ca.pem --client-cert-auth --bcrypt-cost=4"
    );
    let _member = start_member(&folder, (peer, plain), &flags).await;
    for (path, body) in auth_setup_requests() {
        retry_until_ok(plain, &format!("POST /v3/auth/{path}"), &body.to_string()).await;
    }

    // The right certificates and password allow a write.
    let secure = &secure.to_string();
    let file = |name| Some(folder.path().join(name));
    let password_file = |password| {
        let path = folder.path().join(password);
        fs::write(&path, password).unwrap();
        Some(path)
    };
    let valid = Credentials {
        cacert: file("ca.pem"),
        cert: file("own.pem"),
        key: file("own.key"),
        user: Some("root".into()),
        password_file: password_file("open"),
    };
    run_at(secure, &valid, WRITE_SCRIPT).await.unwrap();

    // The password is wrong or missing.
    let wrong_password = Credentials { password_file: password_file("shut"), ..valid.clone() };
    assert_write_fails(secure, &wrong_password, "authentication failed").await;
    let no_user = Credentials { user: None, ..valid.clone() };
    assert_write_fails(secure, &no_user, "requires authentication; log in with --user").await;

    // A certificate is wrong or missing.
    let wrong_authority = Credentials { cacert: file("named.pem"), ..valid.clone() };
    assert_write_fails(secure, &wrong_authority, "certificate isn't trusted").await;
    let no_certificate = Credentials { cert: None, key: None, ..valid.clone() };
    assert_write_fails(secure, &no_certificate, "Can't watch any of the endpoints").await;
    let named = Credentials { cert: file("named.pem"), key: file("named.key"), ..valid.clone() };
    assert_write_fails(secure, &named, "certificates that have a common name").await;

    // Without any credentials, Kvorum tries plain HTTP, so the error suggests HTTPS.
    assert_write_fails(secure, &Credentials::default(), "https://").await;

    // A read-only user can read but not write. However, some etcd versions show their status only
    // to root, and Kvorum needs the status to connect.
    let reader =
        Credentials { user: Some("reader".into()), password_file: password_file("look"), ..valid };
    if matches!(etcd_version(), [3, 4, (42..)] | [3, 5, 28..=31] | [3, 6, ..=11]) {
        assert_write_fails(secure, &reader, "status to users with the root role").await;
    } else {
        run_at(secure, &reader, "wait leader\nget a\nexpect answer value 1").await.unwrap();
        assert_write_fails(secure, &reader, "permission denied").await;
    }
}

#[tokio::test]
async fn a_disabled_json_gateway_and_a_peer_port_get_different_errors() {
    let folder = TempDir::new().unwrap();
    let [client, peer] = free_addresses();
    let flags = format!(
        "--listen-client-urls=http://{client} --advertise-client-urls=http://{client} \
         --enable-grpc-gateway=false"
    );
    let _member = start_member(&folder, (peer, client), &flags).await;

    assert_write_fails(&client.to_string(), &Credentials::default(), "--enable-grpc-gateway").await;
    assert_write_fails(&peer.to_string(), &Credentials::default(), "member's peer port").await;
}

#[tokio::test]
async fn a_full_database_and_a_grpc_only_port_are_explained() {
    let folder = TempDir::new().unwrap();
    let [http, grpc, peer] = free_addresses();

    // Newer etcd versions can serve HTTP and gRPC on separate ports.
    let supports_http_port = !matches!(etcd_version(), [3, 4, ..=24] | [3, 5, ..=7]);
    let ports = if supports_http_port {
        format!("--listen-client-urls=http://{grpc} --listen-client-http-urls=http://{http}")
    } else {
        format!("--listen-client-urls=http://{http}")
    };

    // A quota of one byte means that the database is always full.
    let flags = format!("{ports} --advertise-client-urls=http://{http} --quota-backend-bytes=1");
    let _member = start_member(&folder, (peer, http), &flags).await;
    let addresses = [http.to_string(), grpc.to_string()];
    let credentials = Credentials::default();

    assert_write_fails(
        &addresses[0],
        &credentials,
        "failed: etcd rejected the request: database space exceeded",
    )
    .await;

    // The gRPC port's problem is reported even though the other endpoint works.
    let endpoints = Endpoints::connect(&addresses, &credentials, false).await.unwrap();
    let line = endpoints.describe_members().pop().unwrap();
    println!("{line}");
    let cause = if supports_http_port { "--listen-client-http-urls" } else { "Connection refused" };
    assert!(line.starts_with(&format!("http://{grpc}: ")) && line.contains(cause), "{line}");
    endpoints.shut_down().await;
}
