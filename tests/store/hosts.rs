//! Runs the commands of `docs/store.md` on three hosts, takes the leader's host away twice,
//! replaces a member that has lost its disk, and judges the clients' history.

use std::sync::Mutex;
use std::sync::atomic::{AtomicBool, AtomicU64, AtomicUsize, Ordering::SeqCst};
use std::thread;
use std::time::{Duration, Instant};

use kvorum_determinism::rng::Rng;
use kvorum_process::system::supervisor::Process;
use kvorum_raft::store::{self, Key, Outcome, Value};
use kvorum_sim::check::Linearizability;
use kvorum_sim::cluster::{Answer, Consistency, Operation, RequestId};
use test_server::Client;

use crate::network::{HOSTS, Network, replace_third_member};
use crate::servers::{TOKEN, start_quietly, until, with_token};

/// Two clients of each host, and their history.
#[derive(Default)]
struct Clients {
    judge: Mutex<Linearizability>,
    requests: AtomicU64,
    /// The successes of each client.
    successes: [AtomicU64; 6],
    /// The host that is away, or 0.
    away: AtomicUsize,
    /// The longest time between two successes of a client whose host is not away.
    stall_ms: AtomicU64,
    is_over: AtomicBool,
}

impl Clients {
    fn run(&self, number: usize, network: &Network) {
        let host = HOSTS[number % 3];
        let mut client = with_token(network.address(host, 8080), TOKEN);
        client.timeout = Duration::from_secs(10);
        let mut rng = Rng::new(1, number as u64);
        let mut last_success = Instant::now();
        while !self.is_over.load(SeqCst) {
            if !self.send(&mut client, &mut rng) {
                // Each unanswered write makes the history harder to judge.
                thread::sleep(Duration::from_millis(if self.away.load(SeqCst) == host {
                    500
                } else {
                    10
                }));
                continue;
            }
            if self.away.load(SeqCst) != host {
                self.stall_ms.fetch_max(last_success.elapsed().as_millis() as u64, SeqCst);
            }
            last_success = Instant::now();
            self.successes[number].fetch_add(1, SeqCst);
            thread::sleep(Duration::from_millis(10));
        }
    }

    /// Sends a random request, and judges its answer. Returns whether it was served.
    fn send(&self, client: &mut Client, rng: &mut Rng) -> bool {
        let id = self.requests.fetch_add(1, SeqCst);
        let key = Key::new(format!("k{}", rng.range(0..=4))).unwrap();
        let writes = rng.range(0..=1) == 0;
        let (request, operation) = if writes {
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
        self.judge.lock().unwrap().began(RequestId(id), &operation);
        let answer = match client.fetch_text(&request, "") {
            Ok((200, _)) if writes => Answer::Outcome(Outcome::Written),
            Ok((200, body)) => Answer::Value(Value::new(body.split('"').nth(3).unwrap()).ok()),
            Ok((404, _)) => Answer::Value(None),
            Ok((503, body)) if body.contains("nothing was changed") => Answer::Failed(body.into()),
            Ok((503, _)) | Err(_) if writes => Answer::Unknown,
            Ok((503, _)) | Err(_) => Answer::Unread,
            Ok(other) => panic!("{request} gets {other:?}"),
        };
        let verdict = self.judge.lock().unwrap().ended(RequestId(id), &answer);
        assert!(verdict.is_ok(), "not linearizable: {request} gets {answer:?}");
        matches!(answer, Answer::Outcome(_) | Answer::Value(_))
    }

    /// Waits until the clients of all hosts but this one have been served a while longer.
    fn wait_for_progress(&self, except: usize) {
        let others =
            self.successes.iter().enumerate().filter(|(number, _)| HOSTS[number % 3] != except);
        let goals: Vec<_> = others.map(|(_, count)| (count, count.load(SeqCst) + 60)).collect();
        until("answers", || goals.iter().all(|(count, goal)| count.load(SeqCst) >= *goal));
    }

    /// Prints the longest stall since the last call.
    fn report(&self, name: &str, except: usize) {
        self.wait_for_progress(except);
        println!(r#"{{"stall_{name}_ms":{}}}"#, self.stall_ms.swap(0, SeqCst));
    }
}

fn cause_faults(network: &Network, processes: &mut [Vec<Process>], clients: &Clients) {
    clients.wait_for_progress(0);
    let host = network.leader();
    clients.away.store(host, SeqCst);
    processes[host - 1].clear();
    clients.report("killed_host", host);
    processes[host - 1] = vec![network.start_etcd(host), network.start_kvorum(host)];
    clients.report("restarted_host", 0);

    let host = network.leader();
    clients.away.store(host, SeqCst);
    network.set_link(host, &processes[host - 1], false);
    clients.report("link_down", host);
    network.set_link(host, &processes[host - 1], true);
    clients.report("link_up", 0);

    clients.away.store(3, SeqCst);
    processes[2].clear();
    clients.wait_for_progress(3);
    processes[2] = vec![replace_third_member(network), network.start_kvorum(3)];
    clients.wait_for_progress(0);
    with_token(network.address(2, 8080), TOKEN).assert_response(
        "GET /cluster",
        200,
        r#""name":"n4""#,
    );
    // Now every majority needs the new member.
    clients.away.store(1, SeqCst);
    processes[0].clear();
    clients.wait_for_progress(1);
}

#[test]
fn the_page_leads_to_three_hosts_whose_history_is_linearizable() {
    let network = Network::new();
    let alone = start_quietly(&mut network.command(1, "kvorum --data my-store --listen"));
    network.wait_for_health(1, 8080);
    assert!(network.output(4, "10.0.0.1:8080/set").contains("success"));
    drop(alone);
    network.output(1, "kvorum dump my-store");
    let mut processes = HOSTS.map(|host| vec![network.start_etcd(host)]);
    for host in HOSTS {
        processes[host - 1].push(network.start_kvorum(host));
    }
    assert_eq!(network.output(1, "kvorum load"), "Loaded 1 key.\n");

    let (clients, network) = (&Clients::default(), &network);
    thread::scope(|scope| {
        for number in 0..clients.successes.len() {
            scope.spawn(move || clients.run(number, network));
        }
        let faults = scope.spawn(|| cause_faults(network, &mut processes, clients)).join();
        clients.is_over.store(true, SeqCst);
        faults.unwrap();
    });
    let judge = clients.judge.lock().unwrap();
    assert_eq!(judge.undecided(), 0, "the judge gave up");
    println!(r#"{{"judged_answers":{}}}"#, judge.answers());
    assert_eq!(network.output(4, "10.0.0.2:8080/get"), "{\"value\":\"Oslo\"}\n");
    assert!(network.output(4, "/health").contains("healthy"));
    assert!(network.output(4, "/cluster").contains(r#""member":"host3""#));
}
