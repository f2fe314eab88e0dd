//! A cluster that Kvorum did not start, seen through its API.

use std::fs;
use std::net::TcpListener;
use std::process::{Command, Stdio};
use std::sync::Arc;
use std::time::Duration;

use kvorum_process::etcd::{Cluster, Credentials, Endpoints, run_script};
use kvorum_process::live::Live;
use kvorum_process::supervisor::Process;
use kvorum_trace::{TraceEventKind, trace};
use rcgen::{BasicConstraints, CertificateParams, CertifiedIssuer, IsCa, KeyPair};
use serde_json::{Value, json};
use tempfile::TempDir;

use crate::{options, run};

/// The members' addresses for clients.
fn urls(folder: &TempDir) -> Vec<String> {
    let text = fs::read_to_string(folder.path().join("cluster.json")).expect("the ports");
    let kept: Value = serde_json::from_str(&text).expect("JSON");
    let members = kept["members"].as_object().expect("members").values();
    members.map(|ports| format!("127.0.0.1:{}", ports["client"])).collect()
}

async fn on(endpoints: &Arc<Endpoints>, text: &str) -> Result<(), String> {
    run_script(Arc::clone(endpoints), text).await.map_err(|why| format!("{why:#}"))
}

/// Waits until the member's latest health report says reachable (`wanted`) or unreachable.
async fn answers(endpoints: &Endpoints, node: u32, wanted: bool) {
    for _ in 0..600 {
        let events = trace::read(&endpoints.journal().trace()).expect("a trace");
        let latest = events.into_iter().rev().find_map(|event| match event.what {
            TraceEventKind::Health(health) if health.node == node => Some(health.problem.is_none()),
            _ => None,
        });
        if latest == Some(wanted) {
            return;
        }
        tokio::time::sleep(Duration::from_millis(100)).await;
    }
    panic!("{:?}", endpoints.introduction());
}

#[tokio::test]
async fn a_cluster_is_watched_and_only_written_with_permission() {
    let folder = TempDir::new().unwrap();
    let cluster = Cluster::start(options(&folder, 3).await).await.unwrap();
    run(&cluster, "wait leader\nset city Oslo\nset password hidden\nwait agree").await.unwrap();
    let (urls, none) = (urls(&folder), Credentials::default());
    let reading = Endpoints::connect(&urls, &none, false).await.unwrap();
    on(&reading, "wait leader\nget city\nexpect answer value Oslo").await.unwrap();
    for line in ["set city Rome", "delete city", "transfer n1"] {
        assert!(on(&reading, line).await.unwrap_err().contains("--write"), "{line}");
    }
    let writing = Endpoints::connect(&urls, &none, true).await.unwrap();
    for line in ["kill n1", "wipe n1", "partition n1 | n2 n3", "remove n1", "add n4"] {
        assert!(on(&writing, line).await.is_err(), "{line}");
    }
    let script =
        "wait leader\ncas city Oslo Bern\nexpect answer ok\ntransfer n2\nwait until leader n2";
    on(&writing, script).await.unwrap();
    on(&reading, "get city\nexpect answer value Bern").await.unwrap();

    // Faults come from outside of the watching connection.
    run(&cluster, "kill n2").await.unwrap();
    answers(&reading, 2, false).await;
    on(&reading, "expect not leader n2\nwait leader").await.unwrap();
    run(&cluster, "restart n2\nwait leader\nremove n3").await.unwrap();
    answers(&reading, 2, true).await;
    on(&reading, "expect members n1 n2").await.unwrap();
    assert!(!reading.journal().trace().contains("hidden"));

    let partly = Endpoints::connect(&urls[..1], &none, false).await.unwrap();
    let unnamed =
        format!("n2 is n2 at http://{}: no endpoint that you named answers for it", urls[1]);
    assert_eq!(partly.introduction(), [format!("n1 is n1 at http://{}", urls[0]), unnamed]);
    cluster.end().await;
    let why = Endpoints::connect(&urls, &none, false).await.err().unwrap().to_string();
    assert!(why.contains(&format!("{}: Connection refused", urls[1])), "{why}");
}

/// Writes `ca.pem`, and `own.pem` and `own.key`, which serve the member and its client.
fn certify(folder: &TempDir) -> anyhow::Result<()> {
    let mut authority = CertificateParams::default();
    authority.is_ca = IsCa::Ca(BasicConstraints::Unconstrained);
    let authority = CertifiedIssuer::self_signed(authority, KeyPair::generate()?)?;
    let mut own = CertificateParams::new(["127.0.0.1".to_string()])?;
    // With a common name, etcd's JSON API would refuse the client once logins are switched on.
    own.distinguished_name = rcgen::DistinguishedName::new();
    own.distinguished_name.push(rcgen::DnType::OrganizationName, "tests");
    let key = KeyPair::generate()?;
    let own = own.signed_by(&key, &authority)?;
    for (name, text) in
        [("ca.pem", authority.pem()), ("own.pem", own.pem()), ("own.key", key.serialize_pem())]
    {
        fs::write(folder.path().join(name), text)?;
    }
    Ok(())
}

#[tokio::test]
async fn certificates_and_passwords_are_used() {
    let folder = TempDir::new().unwrap();
    certify(&folder).unwrap();
    let ports = [(); 3].map(|()| TcpListener::bind("127.0.0.1:0").unwrap());
    let [secure, plain, peer] = ports.map(|it| it.local_addr().unwrap());
    let mut command = Command::new(std::env::var_os("ETCD").unwrap());
    let flags = format!(
        "--listen-client-urls=https://{secure},http://{plain} --advertise-client-urls=https://{secure} \
        --listen-peer-urls=http://{peer} --initial-advertise-peer-urls=http://{peer} --initial-cluster=default=http://{peer} \
        --cert-file=own.pem --key-file=own.key --trusted-ca-file=ca.pem --client-cert-auth --bcrypt-cost=4"
    );
    command.args(flags.split(' ')).current_dir(folder.path()).stderr(Stdio::null());
    command.env("ETCD_UNSUPPORTED_ARCH", std::env::consts::ARCH.replace("aarch64", "arm64"));
    let _member = Process::start(&mut command).unwrap();
    for (path, question) in [
        ("user/add", json!({ "name": "root", "password": "open" })),
        ("role/add", json!({ "name": "root" })),
        ("user/grant", json!({ "user": "root", "role": "root" })),
        ("enable", json!({})),
    ] {
        let url = format!("http://{plain}/v3/auth/{path}");
        let client = reqwest::Client::builder().no_proxy().build().unwrap();
        for attempt in 0.. {
            match client.post(&url).body(question.to_string()).send().await {
                Ok(answer) if answer.status().is_success() => break,
                answer => assert!(attempt < 600, "{answer:?}"),
            }
            tokio::time::sleep(Duration::from_millis(100)).await;
        }
    }
    let file = |name| Some(folder.path().join(name));
    let (cacert, cert, key) = (file("ca.pem"), file("own.pem"), file("own.key"));
    let right = Credentials { cacert, cert, key, user: Some("root:open".into()) };
    let sets = async |credentials: Credentials| {
        let endpoints = Endpoints::connect(&[secure.to_string()], &credentials, true).await;
        on(&endpoints.map_err(|why| why.to_string())?, "set a 1\nexpect answer ok").await
    };
    sets(right.clone()).await.unwrap();
    let why = sets(Credentials { user: Some("root:shut".into()), ..right.clone() }).await;
    assert!(why.clone().unwrap_err().contains("authentication failed"), "{why:?}");
    let why = sets(Credentials { cacert: file("own.pem"), ..right.clone() }).await;
    assert!(why.clone().unwrap_err().contains("UnknownIssuer"), "{why:?}");
    let why = sets(Credentials { cert: None, key: None, ..right }).await;
    assert!(why.clone().unwrap_err().contains("No endpoint can be watched"), "{why:?}");
}
