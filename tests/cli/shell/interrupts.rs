//! Ctrl-C stops a command cleanly, and the command reports what it has done.

use std::io::{BufRead, BufReader, Read, Write};
use std::net::TcpStream;
use std::process::{Child, Stdio};
use std::time::Duration;
use std::{fs, thread};

use kvorum_process::system::platform::send_interrupt;
use test_server::{Client, Response, Server};

use super::{APP, DUMP, SCRIPT, SUBMISSIONS, start_store};
use crate::folder::{Folder, assert_contains_all, assert_status};

const POLL_INTERVAL: Duration = Duration::from_millis(10);
const MAX_POLLS: usize = 6_000;

/// A node that completes its handshake and then ignores every message.
const IDLE_NODE: (&str, &str) = (
    "node.sh",
    r#"read -r init
field() { printf %s "$init" | sed "s/.*\"$1\": *\"\{0,1\}\([a-z0-9]*\).*/\1/"; }
printf '{"src":"%s","dest":"%s","body":{"type":"init_ok","in_reply_to":%s}}\n' \
    "$(field dest)" "$(field src)" "$(field msg_id)"
cat >/dev/null"#,
);

#[track_caller]
fn wait_until(mut condition: impl FnMut() -> bool) {
    for _ in 0..MAX_POLLS {
        if condition() {
            return;
        }
        thread::sleep(POLL_INTERVAL);
    }
    panic!("the condition never became true");
}

fn spawn(folder: &Folder, arguments: &str) -> Child {
    let mut command = folder.command(arguments);
    command.stdout(Stdio::piped()).stderr(Stdio::piped()).spawn().expect("it starts")
}

/// Presses Ctrl-C once the command has printed a line that contains `text`. Returns the rest of its
/// standard output, followed by its standard error.
#[track_caller]
fn interrupt_after(mut process: Child, text: &str, status: i32) -> String {
    let mut lines = BufReader::new(process.stdout.take().expect("a pipe")).lines();
    assert!(lines.any(|line| line.expect("text").contains(text)), "`{text}` wasn't printed");

    send_interrupt(process.id()).expect("a running command");
    let rest: String = lines.map(|line| line.expect("text") + "\n").collect();
    let (_, errors) = assert_status(process.wait_with_output().expect("an exit status"), status);
    rest + &errors
}

/// Sends the headers of a write, and returns once the server is waiting for the body.
fn begin_write(address: &str) -> TcpStream {
    let mut stream = TcpStream::connect(address).expect("a connection");
    let headers =
        format!("Host: {address}\r\nContent-Length: {}\r\nExpect: 100-continue", DUMP.len());
    write!(stream, "POST /set HTTP/1.1\r\n{headers}\r\n\r\n").expect("an open connection");

    let expected = b"HTTP/1.1 100 Continue\r\n\r\n";
    let mut response = vec![0; expected.len()];
    stream.read_exact(&mut response).expect("a response");
    assert_eq!(response, expected);
    stream
}

/// Looks for the thread that Kvorum starts once it has installed its signal handlers.
fn is_ready_for_ctrl_c(process: &Child) -> bool {
    let threads = fs::read_dir(format!("/proc/{}/task", process.id())).expect("a process");
    threads.flatten().any(|thread| {
        fs::read_to_string(thread.path().join("comm")).is_ok_and(|name| name == "interrupt\n")
    })
}

#[test]
fn a_store_finishes_its_open_requests_after_ctrl_c() {
    let folder = Folder::with_files(&[]);
    let (server, address) = start_store(&folder);

    assert_finishes_open_write(&folder, server, &address);
}

#[test]
fn a_class_server_finishes_its_open_requests_after_ctrl_c() {
    let folder = Folder::with_files(&[APP]);
    let arguments = "class --data store --listen 127.0.0.1:0 --no-open --with-parent --page .";
    let mut server = Server::start(&mut folder.command(arguments));
    let address = server
        .wait_for_line(|line| Some(line.split_once("http://")?.1.split_once('/')?.0.to_owned()));

    assert_finishes_open_write(&folder, server, &address);
}

/// Interrupts the server during a write, which must still succeed and reach the subfolder `store`.
fn assert_finishes_open_write(folder: &Folder, mut server: Server, address: &str) {
    let mut request = begin_write(address);

    send_interrupt(server.child.id()).expect("a running server");
    wait_until(|| TcpStream::connect(address).is_err());
    request.write_all(DUMP.as_bytes()).expect("an open connection");

    let response = Response::read_from(&mut BufReader::new(request)).expect("a response");
    assert_contains_all(&response.into_text(), &["success"]);
    assert_eq!(server.child.wait().expect("an exit status").code(), Some(0));
    assert_eq!(folder.stdout("dump store", 0), DUMP);
}

#[test]
fn a_second_ctrl_c_stops_a_store_immediately() {
    let folder = Folder::with_files(&[]);
    let (mut server, address) = start_store(&folder);
    // This unfinished request keeps the store running after the first Ctrl-C.
    let _request = begin_write(&address);

    send_interrupt(server.child.id()).unwrap();
    wait_until(|| TcpStream::connect(&address).is_err());
    send_interrupt(server.child.id()).unwrap();

    // By convention, 130 means that SIGINT ended the process.
    assert_eq!(server.child.wait().unwrap().code(), Some(130));
}

#[test]
fn an_interrupted_swarm_saves_its_run_and_says_which_seeds_remain() {
    let folder = Folder::with_files(&[]);
    let swarm = spawn(&folder, "swarm --seeds 0..50000 --save saved");
    wait_until(|| is_ready_for_ctrl_c(&swarm));

    send_interrupt(swarm.id()).unwrap();
    let (report, _) = assert_status(swarm.wait_with_output().unwrap(), 2);

    let summary = report.lines().find(|line| line.ends_with("0 findings")).expect(&report);
    let runs = summary.split(' ').next().unwrap().replace(',', "");
    assert_contains_all(&report, &["INCONCLUSIVE", &format!("`--seeds {runs}..50000`")]);
    folder.stdout("replay saved", 0);
}

#[test]
fn an_interrupted_load_reports_exactly_how_many_keys_it_stored() {
    let dump: String = (0..30_000).map(|key| format!("{{\"key\":{key},\"value\":1}}\n")).collect();
    let folder = Folder::with_files(&[("data", &dump)]);
    let (_server, address) = start_store(&folder);
    let load = spawn(&folder, &format!("load {address} data"));
    let mut client = Client::from_url(&address);
    wait_until(|| client.fetch_status("GET /get?key=0") == 200);

    send_interrupt(load.id()).unwrap();
    let (_, error) = assert_status(load.wait_with_output().unwrap(), 2);

    let stored = client.fetch_ok("GET /dump", "").lines().count();
    assert_contains_all(
        &error.replace(',', ""),
        &[&format!("interrupted after {stored} of 30000 keys")],
    );
}

#[test]
fn an_interrupted_run_stops_within_a_script_and_counts_the_finished_ones() {
    let endless = format!("cluster 9\n{}", "wait 3600s\n".repeat(100));
    let failing = "cluster 3\nkill n9\n";
    let folder = Folder::with_files(&[("good", SCRIPT), ("bad", failing), ("endless", &endless)]);

    let report = interrupt_after(spawn(&folder, "run good endless good"), "ok: ended", 2);
    assert_contains_all(
        &report,
        &["Interrupted during endless (script 2 of 3): 1 passed, 0 failed"],
    );

    // An earlier failure decides the exit status.
    let report = interrupt_after(spawn(&folder, "run bad endless"), "FAILED", 1);
    assert_contains_all(
        &report,
        &["Interrupted during endless (script 2 of 2): 0 passed, 1 failed"],
    );
}

#[test]
fn an_interrupted_run_on_processes_saves_a_replayable_recording() {
    let folder = Folder::with_files(&[IDLE_NODE, ("slow", "cluster 2\nwait 600s\n")]);
    let mut command = folder.command("run slow --save saved --on");
    command.arg("sh node.sh").stdout(Stdio::piped()).stderr(Stdio::piped());

    let report = interrupt_after(command.spawn().unwrap(), "> wait", 2);

    assert_contains_all(&report, &["Interrupted during slow (script 1 of 1): 0 passed, 0 failed"]);
    assert_contains_all(&folder.stdout("replay saved", 2), &["n2: running", "INCONCLUSIVE"]);
}

#[test]
fn an_interrupted_fault_injection_run_is_inconclusive() {
    let folder = Folder::with_files(&[IDLE_NODE]);
    let mut command = folder.command("run --storm 600s --on");
    command.arg("sh node.sh").stdout(Stdio::piped()).stderr(Stdio::piped());

    let report = interrupt_after(command.spawn().unwrap(), "injecting faults", 2);

    assert_contains_all(&report, &["INCONCLUSIVE"]);
}

#[test]
fn interrupting_nodes_stops_its_processes_and_reports_an_inconclusive_result() {
    let folder = Folder::with_files(&[APP, IDLE_NODE]);
    let arguments = "nodes --storm 600s --port 0 --no-open --with-parent --page . sh node.sh";

    let report = interrupt_after(spawn(&folder, arguments), "injecting faults", 2);

    assert_contains_all(&report, &["INCONCLUSIVE", "Stopped all processes."]);
    assert!(!report.contains("still running"), "{report}");
}

#[test]
fn interrupted_grading_reports_its_progress_and_writes_no_grades() {
    let folder = Folder::with_files(&[]);
    let mut command = folder.command("grade /dev/stdin --csv --output grades.csv");
    let mut grade = command.stdin(Stdio::piped()).stderr(Stdio::piped()).spawn().unwrap();
    wait_until(|| is_ready_for_ctrl_c(&grade));

    // Holding back the submissions ensures that grading can't finish before Ctrl-C.
    send_interrupt(grade.id()).unwrap();
    grade.stdin.take().unwrap().write_all(SUBMISSIONS.1.as_bytes()).unwrap();
    let (_, error) = assert_status(grade.wait_with_output().unwrap(), 2);

    assert_contains_all(
        &error,
        &["Grading was interrupted after 0 of ", "No grades were written."],
    );
    assert_eq!(folder.file_names(), Vec::<String>::new());
}
