//! Sets up three hosts with the commands in `docs/store.md`, injects faults, and checks that the
//! clients' history is linearizable, and that nobody gets in without the certificate.

use std::process::Command;
use std::sync::Mutex;
use std::sync::atomic::{AtomicBool, AtomicU64, AtomicUsize, Ordering::SeqCst};
use std::thread;
use std::time::{Duration, Instant};

use kvorum_determinism::rng::Rng;
use kvorum_process::system::supervisor::Process;
use kvorum_raft::store::{self, Key, Outcome, Value};
use kvorum_sim::check::Linearizability;
use kvorum_sim::cluster::{Answer, Consistency, Operation, RequestId};
use test_server::{Client, Server};

use crate::network::{CLIENT_HOST, ETCD_CERTIFICATE, HOSTS, Network, replace_third_member};
use crate::servers::{app_folder, free_address, kvorum, start_quietly, wait_until};

/// Host numbers start at 1, so this matches none of them.
const NO_HOST: usize = 0;

/// How many more successful requests each client needs before the test moves on.
const SUCCESSES_PER_PHASE: u64 = 60;

/// Two clients per host, and their shared history.
#[derive(Default)]
struct Clients {
    checker: Mutex<Linearizability>,
    next_request_id: AtomicU64,
    /// The number of successful requests for each client.
    successes: [AtomicU64; 6],
    /// The host that had the most recent fault, or [`NO_HOST`].
    faulty_host: AtomicUsize,
    /// The longest time between two successful requests from a client of any other host.
    stall_ms: AtomicU64,
    is_over: AtomicBool,
}

impl Clients {
    fn run(&self, number: usize, network: &Network) {
        let host = HOSTS[number % 3];
        let mut client = network.client(host);
        client.timeout = Duration::from_secs(10);
        let mut rng = Rng::new(1, number as u64);
        let mut last_success = Instant::now();

        while !self.is_over.load(SeqCst) {
            if !self.send_random_request(&mut client, &mut rng) {
                // Back off, because each write with no response makes the history harder to check.
                let pause_ms = if self.faulty_host.load(SeqCst) == host { 500 } else { 10 };
                thread::sleep(Duration::from_millis(pause_ms));
                continue;
            }

            if self.faulty_host.load(SeqCst) != host {
                self.stall_ms.fetch_max(last_success.elapsed().as_millis() as u64, SeqCst);
            }
            last_success = Instant::now();
            self.successes[number].fetch_add(1, SeqCst);
            thread::sleep(Duration::from_millis(10));
        }
    }

    /// Sends a random read or write, and checks the response. Returns whether it succeeded.
    fn send_random_request(&self, client: &mut Client, rng: &mut Rng) -> bool {
        let id = self.next_request_id.fetch_add(1, SeqCst);
        let key = Key::new(format!("k{}", rng.range(0..=4))).unwrap();
        let is_write = rng.range(0..=1) == 0;
        let (request, operation) = if is_write {
            let value = Value::new(id.to_string()).unwrap();
            (
                format!("POST /set?key={key}&value={id}"),
                Operation::Write(store::Command::Set { key, value }),
            )
        } else {
            (
                format!("GET /get?key={key}"),
                Operation::Read { key, consistency: Consistency::default() },
            )
        };

        self.checker.lock().unwrap().began(RequestId(id), &operation);
        let answer = match client.fetch_text(&request, "") {
            Ok((200, _)) if is_write => Answer::Outcome(Outcome::Written),
            Ok((200, body)) => Answer::Value(Value::new(body.split('"').nth(3).unwrap()).ok()),
            Ok((404, _)) => Answer::Value(None),
            Ok((503, body)) if body.contains("nothing was changed") => Answer::Failed(body.into()),
            Ok((503, _)) | Err(_) if is_write => Answer::Unknown,
            Ok((503, _)) | Err(_) => Answer::Unread,
            Ok(other) => panic!("{request} gets {other:?}"),
        };

        let verdict = self.checker.lock().unwrap().ended(RequestId(id), &answer);
        assert!(verdict.is_ok(), "not linearizable: {request} gets {answer:?}");
        matches!(answer, Answer::Outcome(_) | Answer::Value(_))
    }

    /// Waits for more successful requests from every client, except those of the host `except`.
    fn wait_for_progress(&self, except: usize) {
        let others =
            self.successes.iter().enumerate().filter(|(number, _)| HOSTS[number % 3] != except);
        let goals: Vec<_> =
            others.map(|(_, count)| (count, count.load(SeqCst) + SUCCESSES_PER_PHASE)).collect();
        wait_until("responses", || goals.iter().all(|(count, goal)| count.load(SeqCst) >= *goal));
    }

    /// Waits for progress, and then prints the longest stall since the previous call.
    fn wait_and_report_stall(&self, name: &str, except: usize) {
        self.wait_for_progress(except);
        println!(r#"{{"stall_{name}_ms":{}}}"#, self.stall_ms.swap(0, SeqCst));
    }
}

fn inject_faults(network: &Network, processes: &mut [Vec<Process>], clients: &Clients) {
    clients.wait_for_progress(NO_HOST);

    // Kill everything on the leader's host, and then restart it.
    let host = network.leader_host();
    clients.faulty_host.store(host, SeqCst);
    processes[host - 1].clear();
    clients.wait_and_report_stall("killed_host", host);
    processes[host - 1] = vec![network.start_etcd(host), network.start_kvorum(host)];
    clients.wait_and_report_stall("restarted_host", NO_HOST);

    // Cut the link to the leader's host, and then restore it.
    let host = network.leader_host();
    clients.faulty_host.store(host, SeqCst);
    network.set_link(host, &processes[host - 1], false);
    clients.wait_and_report_stall("link_down", host);
    network.set_link(host, &processes[host - 1], true);
    clients.wait_and_report_stall("link_up", NO_HOST);

    // Host 3 loses its disk, and rejoins as the new member n4.
    clients.faulty_host.store(3, SeqCst);
    processes[2].clear();
    clients.wait_for_progress(3);
    processes[2] = vec![replace_third_member(network), network.start_kvorum(3)];
    clients.wait_for_progress(NO_HOST);
    network.client(2).assert_response("GET /cluster", 200, r#""name":"n4""#);

    // Kill host 1, so that the new member is needed for a majority.
    clients.faulty_host.store(1, SeqCst);
    processes[0].clear();
    clients.wait_for_progress(1);
}

#[test]
fn the_guides_three_host_store_stays_linearizable_under_faults() {
    let network = Network::new();

    // Start with the built-in store on one host, write a key, and dump it.
    let single_server = start_quietly(&mut network.command(1, "kvorum --data my-store --listen"));
    network.single_store_client("my-store");
    assert!(network.run(CLIENT_HOST, "10.0.0.1:8080/set").contains("success"));
    drop(single_server);
    network.run(1, "kvorum dump my-store");

    // Load the dump into an etcd cluster on three hosts.
    let mut processes = HOSTS.map(|host| vec![network.start_etcd(host)]);
    for host in HOSTS {
        processes[host - 1].push(network.start_kvorum(host));
    }
    let load = network.command_with_flags(1, "kvorum load https", "--allow-low-revisions").output();
    assert_eq!(String::from_utf8_lossy(&load.unwrap().stdout), "Loaded 1 key.\n");

    // Run the clients until all the faults have been injected.
    let clients = &Clients::default();
    let network = &network;
    thread::scope(|scope| {
        for number in 0..clients.successes.len() {
            scope.spawn(move || clients.run(number, network));
        }
        let faults = scope.spawn(|| inject_faults(network, &mut processes, clients)).join();
        clients.is_over.store(true, SeqCst);
        faults.unwrap();
    });

    // Each response was checked as it arrived, unless the checker gave up on it.
    let checker = clients.checker.lock().unwrap();
    assert_eq!(checker.undecided(), 0, "the checker gave up");
    println!(r#"{{"judged_answers":{}}}"#, checker.answers());

    // The guide's remaining `curl` commands work, and the key has survived.
    assert_eq!(network.run(CLIENT_HOST, "10.0.0.2:8080/get"), "{\"value\":\"Oslo\"}\n");
    assert!(network.run(CLIENT_HOST, "/health").contains("healthy"));
    assert!(network.run(CLIENT_HOST, "/cluster").contains(r#""member":"host3""#));
}

#[test]
fn the_guides_etcd_serves_nobody_without_the_certificate() {
    let network = Network::new();
    let _members = HOSTS.map(|host| network.start_etcd(host));
    network.wait_for_etcd(1);
    let shell = |line: &str| network.shell(CLIENT_HOST, line).output().unwrap();
    let etcdctl = |arguments: &str| shell(&format!("etcdctl {arguments}"));

    let member = format!("{ETCD_CERTIFICATE} --endpoints 10.0.0.1:2379");
    wait_until("a write", || etcdctl(&format!("{member} put city Oslo")).status.success());

    // These clients use plain text, no certificate, and a certificate of their own.
    let other_certificate =
        "openssl req -x509 -newkey rsa:2048 -nodes -subj /O=etcd -keyout other.key -out other.crt";
    assert!(shell(other_certificate).status.success());
    for (scheme, certificate) in [
        ("http", ""),
        ("https", "--cacert etcd.crt"),
        ("https", "--cacert etcd.crt --cert other.crt --key other.key"),
    ] {
        let stranger =
            format!("{certificate} --endpoints {scheme}://10.0.0.1:2379 --command-timeout 2s");
        for command in ["get city", "put city Rome"] {
            let output = etcdctl(&format!("{stranger} {command}"));
            assert!(!output.status.success() && output.stdout.is_empty(), "{stranger}: {output:?}");
        }

        for page in ["10.0.0.1:2379/version", "10.0.0.1:2380/members"] {
            let output = network.curl(&format!("{certificate} {scheme}://{page}"));
            assert!(!output.status.success(), "{scheme}://{page} {certificate}: {output:?}");
        }
    }

    // With the certificate, both ports respond, and the key is unchanged.
    let members = network.curl(&format!("{ETCD_CERTIFICATE} https://10.0.0.1:2380/members"));
    assert!(members.status.success(), "{members:?}");
    wait_until("a read", || etcdctl(&format!("{member} get city")).stdout == b"city\nOslo\n");
}

#[test]
fn the_etcdctl_command_that_kvorum_prints_lists_the_keys() {
    let (folder, address) = (app_folder(), free_address());
    let arguments =
        format!("etcd --fast --data data --no-open --with-parent --port {}", address.port());
    let mut server = Server::start(&mut kvorum(folder.path(), &arguments));
    let printed = server.wait_for_line(|line| Some(line.split_once("run: etcdctl")?.1.to_owned()));
    wait_until("a write", || {
        Client::new(address).fetch_status("POST /set?key=city&value=Oslo") == 200
    });

    let script = format!(r#""$ETCDCTL" {printed}"#);
    wait_until("the key in etcdctl's output", || {
        Command::new("sh").args(["-c", &script]).output().unwrap().stdout == b"city\nOslo\n"
    });
}
