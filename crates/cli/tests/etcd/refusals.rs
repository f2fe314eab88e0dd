//! A member that somebody else has set up refuses Kvorum, which names the cause.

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

use crate::endpoints::on;

fn etcd() -> Command {
    let mut command = Command::new(std::env::var_os("ETCD").expect("$ETCD names the program"));
    command.env("ETCD_UNSUPPORTED_ARCH", std::env::consts::ARCH.replace("aarch64", "arm64"));
    command
}

/// The three numbers of etcd's version.
fn version() -> [u32; 3] {
    let output = etcd().arg("--version").output().expect("etcd starts");
    let text = String::from_utf8_lossy(&output.stdout);
    let mut numbers = text.split([' ', '.', '-', '\n']).filter_map(|word| word.parse().ok());
    [(); 3].map(|()| numbers.next().expect("a version"))
}

fn free_addresses<const N: usize>() -> [SocketAddr; N] {
    let listeners = [(); N].map(|()| TcpListener::bind("127.0.0.1:0").expect("a free port"));
    listeners.map(|it| it.local_addr().expect("its address"))
}

/// Starts a cluster of one member, and waits until it is healthy at the address `http`.
async fn member(folder: &TempDir, (peer, http): (SocketAddr, SocketAddr), flags: &str) -> Process {
    let flags = format!(
        "--listen-peer-urls=http://{peer} --initial-advertise-peer-urls=http://{peer} \
        --initial-cluster=default=http://{peer} {flags}"
    );
    let mut command = etcd();
    command.args(flags.split(' ')).current_dir(folder.path()).stderr(Stdio::null());
    let member = Process::start(&mut command).expect("etcd starts");
    until_success(http, "GET /health", "").await;
    member
}

async fn until_success(address: SocketAddr, request: &str, body: &str) {
    for attempt in 0.. {
        match Client::new(address).fetch_text(request, body) {
            Ok((200, _)) => break,
            answer => assert!(attempt < 600, "{answer:?}"),
        }
        tokio::time::sleep(Duration::from_millis(100)).await;
    }
}

/// Runs a script on an endpoint, with the permission to write.
async fn run_at(address: &str, credentials: &Credentials, script: &str) -> Result<(), String> {
    let endpoints = Endpoints::connect(&[address.to_string()], credentials, true).await;
    on(&endpoints.map_err(|why| why.to_string())?, script).await
}

const WRITE: &str = "set a 1\nexpect answer ok";

/// Asserts that a write fails with these words.
async fn fails(address: &str, credentials: &Credentials, words: &str) {
    let why = run_at(address, credentials, WRITE).await.expect_err(words);
    println!("{why}");
    assert!(why.contains(words), "{why}");
}

/// Writes `ca.pem`, and two certificates with their keys: `own` for the member and its client, and
/// `named`, which has a common name.
fn certify(folder: &TempDir) -> anyhow::Result<()> {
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

/// Switches logins on, with the user `root`, and the user `reader`, who may read the key `a`.
fn logins() -> [(&'static str, Value); 8] {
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
async fn certificates_and_passwords_are_used() {
    let folder = TempDir::new().unwrap();
    certify(&folder).unwrap();
    let [secure, plain, peer] = free_addresses();
    let flags = format!(
        "--listen-client-urls=https://{secure},http://{plain} \
         --advertise-client-urls=https://{secure} --cert-file=own.pem --key-file=own.key \
         --trusted-ca-file=ca.pem --client-cert-auth --bcrypt-cost=4"
    );
    let _member = member(&folder, (peer, plain), &flags).await;
    for (path, question) in logins() {
        until_success(plain, &format!("POST /v3/auth/{path}"), &question.to_string()).await;
    }
    let (secure, file) = (&secure.to_string(), |name| Some(folder.path().join(name)));
    let (cacert, cert, key) = (file("ca.pem"), file("own.pem"), file("own.key"));
    let right = Credentials { cacert, cert, key, user: Some("root:open".into()) };
    run_at(secure, &right, WRITE).await.unwrap();
    let user = |user: Option<&str>| Credentials { user: user.map(String::from), ..right.clone() };
    fails(secure, &user(Some("root:shut")), "authentication failed").await;
    fails(secure, &user(None), "requires authentication; log in with --user").await;
    fails(secure, &Credentials { cacert: file("own.pem"), ..right.clone() }, "UnknownIssuer").await;
    let none = Credentials { cert: None, key: None, ..right.clone() };
    fails(secure, &none, "Can't watch any of the endpoints").await;
    let named = Credentials { cert: file("named.pem"), key: file("named.key"), ..right.clone() };
    fails(secure, &named, "certificates that have a common name").await;
    fails(secure, &Credentials::default(), "https://").await;

    let reader = user(Some("reader:look"));
    if matches!(version(), [3, 4, (42..)] | [3, 5, 28..=31] | [3, 6, ..=11]) {
        fails(secure, &reader, "status to users with the root role").await;
    } else {
        run_at(secure, &reader, "wait leader\nget a\nexpect answer value 1").await.unwrap();
        fails(secure, &reader, "permission denied").await;
    }
}

#[tokio::test]
async fn a_gateway_that_is_off_and_a_port_for_peers_are_told_apart() {
    let folder = TempDir::new().unwrap();
    let [client, peer] = free_addresses();
    let flags = format!(
        "--listen-client-urls=http://{client} --advertise-client-urls=http://{client} \
         --enable-grpc-gateway=false"
    );
    let _member = member(&folder, (peer, client), &flags).await;
    fails(&client.to_string(), &Credentials::default(), "--enable-grpc-gateway").await;
    fails(&peer.to_string(), &Credentials::default(), "member's peer port").await;
}

#[tokio::test]
async fn a_full_database_and_a_port_without_the_gateway_are_named() {
    let folder = TempDir::new().unwrap();
    let [http, grpc, peer] = free_addresses();
    let has_own_port = !matches!(version(), [3, 4, ..=24] | [3, 5, ..=7]);
    let ports = if has_own_port {
        format!("--listen-client-urls=http://{grpc} --listen-client-http-urls=http://{http}")
    } else {
        format!("--listen-client-urls=http://{http}")
    };
    let flags = format!("{ports} --advertise-client-urls=http://{http} --quota-backend-bytes=1");
    let _member = member(&folder, (peer, http), &flags).await;
    let (addresses, none) = ([http.to_string(), grpc.to_string()], Credentials::default());
    fails(&addresses[0], &none, "failed: etcd rejected the request: database space exceeded").await;
    // The cause is named even if another endpoint answers.
    let endpoints = Endpoints::connect(&addresses, &none, false).await.unwrap();
    let line = endpoints.describe_members().pop().unwrap();
    println!("{line}");
    let cause = if has_own_port { "--listen-client-http-urls" } else { "Connection refused" };
    assert!(line.starts_with(&format!("http://{grpc}: ")) && line.contains(cause), "{line}");
    endpoints.shut_down().await;
}
