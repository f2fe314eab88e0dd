//! Ctrl-C stops a command cleanly, and the command reports what it has done.

use std::io::{BufReader, Read, Write};
use std::net::TcpStream;
use std::process::{Child, Stdio};
use std::time::Duration;
use std::{fs, thread};

use kvorum_process::platform::interrupt;
use test_server::{Client, Response, Server};

use super::{APP, DUMP, start_store};
use crate::folder::{Folder, assert_has, expect_status};

const POLL_INTERVAL: Duration = Duration::from_millis(10);
const MAX_POLLS: usize = 6_000;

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
fn a_store_finishes_its_open_requests() {
    let folder = Folder::with(&[]);
    let (server, address) = start_store(&folder);

    assert_finishes_open_write(&folder, server, &address);
}

#[test]
fn a_class_finishes_its_open_requests() {
    let folder = Folder::with(&[APP]);
    let arguments = "class --data store --listen 127.0.0.1:0 --no-open --with-parent --page .";
    let mut server = Server::start(&mut folder.command(arguments));
    let address =
        server.wait_for(|line| Some(line.split_once("http://")?.1.split_once('/')?.0.to_owned()));

    assert_finishes_open_write(&folder, server, &address);
}

/// Interrupts the server during a write, which must still succeed and reach the subfolder `store`.
fn assert_finishes_open_write(folder: &Folder, mut server: Server, address: &str) {
    let mut request = begin_write(address);

    interrupt(server.child.id()).expect("a running server");
    wait_until(|| TcpStream::connect(address).is_err());
    request.write_all(DUMP.as_bytes()).expect("an open connection");

    let response = Response::read(&mut BufReader::new(request)).expect("a response");
    assert_has(&response.text(), &["success"]);
    assert_eq!(server.child.wait().expect("an exit status").code(), Some(0));
    assert_eq!(folder.text("dump store", 0), DUMP);
}

#[test]
fn a_second_ctrl_c_stops_a_store_immediately() {
    let folder = Folder::with(&[]);
    let (mut server, address) = start_store(&folder);
    let _request = begin_write(&address);

    interrupt(server.child.id()).unwrap();
    wait_until(|| TcpStream::connect(&address).is_err());
    interrupt(server.child.id()).unwrap();

    assert_eq!(server.child.wait().unwrap().code(), Some(130));
}

#[test]
fn swarm_saves_its_run_and_says_which_seeds_remain() {
    let folder = Folder::with(&[]);
    let swarm = spawn(&folder, "swarm --seeds 0..50000 --save saved");
    wait_until(|| is_ready_for_ctrl_c(&swarm));

    interrupt(swarm.id()).unwrap();
    let (report, _) = expect_status(swarm.wait_with_output().unwrap(), 2);

    let summary = report.lines().find(|line| line.ends_with("0 findings")).expect(&report);
    let runs = summary.split(' ').next().unwrap().replace(',', "");
    assert_has(&report, &["INCONCLUSIVE", &format!("`--seeds {runs}..50000`")]);
    folder.text("replay saved", 0);
}

#[test]
fn load_reports_exactly_how_many_keys_it_stored() {
    let dump: String = (0..30_000).map(|key| format!("{{\"key\":{key},\"value\":1}}\n")).collect();
    let folder = Folder::with(&[("data", &dump)]);
    let (_server, address) = start_store(&folder);
    let load = spawn(&folder, &format!("load {address} data"));
    let mut client = Client::at(&address);
    wait_until(|| client.status("GET /get?key=0") == 200);

    interrupt(load.id()).unwrap();
    let (_, error) = expect_status(load.wait_with_output().unwrap(), 2);

    let stored = client.ok("GET /dump", "").lines().count();
    assert_has(&error.replace(',', ""), &[&format!("interrupted after {stored} of 30000 keys")]);
}
