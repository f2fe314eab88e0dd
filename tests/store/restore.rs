//! Follows the backup and restore procedures in `docs/store.md`.

use std::time::UNIX_EPOCH;

use kvorum_process::system::supervisor::Process;
use serde_json::json;
use test_server::Client;

use crate::network::{
    ETCD_CERTIFICATE, HOSTS, Network, replace_third_member, restore_data_folders,
};
use crate::servers::{start_quietly, wait_until};

const ROOT_PASSWORD: &str = "open";

/// Retries a write, because a busy machine can cause an election at any time.
fn set(client: &mut Client, key: &str, value: &str) {
    wait_until("a write", || {
        client.fetch_status(&format!("POST /set?key={key}&value={value}")) == 200
    });
}

/// Waits until a linearizable read of `city` from this member returns `Oslo`. A snapshot of the
/// member is then sure to contain that key, whereas a follower may lag behind an acknowledged write.
fn wait_for_oslo_on(client: &mut Client, member: &str) {
    let request = format!("GET /get?key=city&from={member}");
    wait_until(&format!("Oslo on {member}"), || {
        let response = client.fetch_text(&request, "");
        println!("{request}: {response:?}");
        response.is_ok_and(|(status, text)| status == 200 && text.contains("Oslo"))
    });
}

fn start_members(network: &Network) -> Vec<Process> {
    HOSTS.into_iter().map(|host| network.start_etcd(host)).collect()
}

/// Stops the members, restores the snapshot on every host, and returns the new members.
fn restore_snapshot(network: &Network, members: Vec<Process>) -> Vec<Process> {
    drop(members);
    restore_data_folders(network);
    start_members(network)
}

fn enable_authentication(network: &Network) {
    for (path, body) in [
        ("user/add", json!({ "name": "root", "password": ROOT_PASSWORD })),
        ("role/add", json!({ "name": "root" })),
        ("user/grant", json!({ "user": "root", "role": "root" })),
        ("enable", json!({})),
    ] {
        let url = format!("https://10.0.0.1:2379/v3/auth/{path}");
        let output = network.curl(&format!("{ETCD_CERTIFICATE} -d '{body}' {url}"));
        assert!(output.status.success(), "{path}: {output:?}");
    }
}

#[test]
fn a_gateway_logs_in_again_after_a_restore() {
    let network = Network::new();
    let members = start_members(&network);
    let start_gateway = |host| {
        let mut command =
            network.command_with_flags(host, "kvorum etcd --endpoints", "--user root");
        let gateway = start_quietly(command.env("ETCDCTL_PASSWORD", ROOT_PASSWORD));
        network.wait_for_kvorum(host);
        gateway
    };

    // Take a snapshot of a cluster that requires a login and has one key.
    network.wait_for_etcd(1);
    enable_authentication(&network);
    let _first_gateway = start_gateway(1);
    set(&mut network.client(1), "city", "Oslo");
    wait_for_oslo_on(&mut network.client(1), "n1");
    let login = format!("root:{ROOT_PASSWORD}");
    let backup = network.command(1, "snapshot save").env("ETCDCTL_USER", login).output();
    assert!(backup.as_ref().unwrap().status.success(), "{backup:?}");

    // Gateways that log in after these writes get tokens from far beyond the restored log.
    for number in 0..100 {
        set(&mut network.client(1), &format!("later{number}"), "1");
    }
    let _later_gateways = [2, 3].map(start_gateway);
    let _members = restore_snapshot(&network, members);

    // A load balancer sends nothing but health checks until one succeeds.
    network.wait_for_kvorum(2);
    assert_eq!(network.client(2).fetch_json("GET /keys"), json!({ "keys": ["city"] }));

    // The third gateway has to recover from writes alone.
    set(&mut network.client(3), "city", "Lima");
    network.client(2).assert_response("GET /get?key=city", 200, "Lima");
}

#[test]
#[ignore = "needs etcd 3.5"]
fn etcd_never_repeats_a_revision_after_a_restore() {
    let network = Network::new();
    let mut members = start_members(&network);
    let _gateway = network.start_kvorum(1);
    let client = &mut network.client(1);
    let latest_revision = |client: &mut Client| {
        client.fetch_json("GET /keys?values=true")["entries"][0]["revision"].as_u64().unwrap()
    };
    set(client, "city", "Oslo");
    wait_for_oslo_on(client, "n1");
    network.run(1, "snapshot save");
    set(client, "city", "Rome");

    // The second round restores the same snapshot again.
    for _ in 0..2 {
        let lost_revision = latest_revision(client);
        // The guide reads the clock in whole seconds.
        wait_until("the next second", || {
            UNIX_EPOCH.elapsed().unwrap().as_secs() * 1_000_000 > lost_revision
        });
        members = restore_snapshot(&network, members);
        network.wait_for_kvorum(1);

        // A watcher who has seen the lost write is told at once.
        let watch = format!("GET /watch?prefix=&revision={lost_revision}&wait=10m");
        assert_eq!(client.fetch_json(&watch)["entries"][0]["value"], "Oslo");

        set(client, "city", "Lima");
        assert!((lost_revision + 1..1 << 53).contains(&latest_revision(client)));
    }
}

#[test]
#[ignore = "needs etcd 3.5"]
fn a_dump_can_be_loaded_into_etcd_once_its_revision_has_been_raised() {
    let network = Network::new();
    let members = start_members(&network);
    let _gateway = network.start_kvorum(1);
    let write_dump = r#"echo '{"key":"city","value":"Oslo"}' > data.jsonl"#;
    assert!(network.shell(1, write_dump).output().unwrap().status.success());

    network.run(1, "snapshot save");
    let _members = restore_snapshot(&network, members);
    network.wait_for_kvorum(1);

    assert_eq!(network.run(1, "kvorum load https"), "Loaded 1 key.\n");
}

/// Restoring resets the term and gives the third member its original ID back.
#[test]
fn a_gateway_finds_a_replaced_member_after_a_restore() {
    let network = Network::new();
    let mut members = start_members(&network);
    let _gateway = network.start_kvorum(1);
    let mut client = network.client(1);

    // Replace the third member, n3, with a new one, n4.
    drop(members.pop());
    members.push(replace_third_member(&network));
    network.wait_for_etcd(3);

    // Restarting all the members forces an election, which raises the term.
    drop(members);
    let members = start_members(&network);
    set(&mut client, "city", "Oslo");
    wait_for_oslo_on(&mut client, "n4");

    // Take a snapshot, overwrite the key, and restore the snapshot.
    wait_for_oslo_on(&mut client, "n1");
    network.run(1, "snapshot save");
    set(&mut client, "city", "Rome");
    let _members = restore_snapshot(&network, members);

    // The gateway reaches n3 again, and it can both read and write.
    wait_for_oslo_on(&mut client, "n3");
    client.assert_response("GET /get?key=city", 200, "Oslo");
    set(&mut client, "city", "Lima");
}

#[test]
fn a_copy_of_a_running_stores_journal_is_a_complete_backup() {
    let network = Network::new();
    let server = start_quietly(&mut network.command(1, "kvorum --data my-store --listen"));
    set(&mut network.single_store_client("my-store"), "city", "Oslo");

    // Copy the journal while the server is running, and then overwrite the key.
    network.run(1, "mkdir my-backup");
    network.run(1, "cp my-store/run.journal");
    set(&mut network.single_store_client("my-store"), "city", "Rome");
    drop(server);

    // A server that starts from the copy has the earlier value.
    let flags = "--listen 10.0.0.1:8080 --token-file token";
    let _server = start_quietly(&mut network.command_with_flags(1, "--data my-backup", flags));
    network.single_store_client("my-backup").assert_response("GET /get?key=city", 200, "Oslo");
}
