//! Tests the limit on watches, and when watches, renewals, and transactions are rejected.

use std::io::{BufReader, Write};
use std::net::{SocketAddr, TcpStream};
use std::path::Path;
use std::process::Command;

use kvorum_server_protocol::{FromPage, OfferedRun, Position, RunUpdate};
use test_server::{Client, HostTab, RESPONSE_TIMEOUT, Response};

use crate::servers::{
    Backend, Server, app_folder, free_address, kvorum, kvorum_binary, wait_until,
};

const PROBE: &str = "GET /watch?key=other&wait=0s";

/// Starts a store that may open this many files.
fn start_store(folder: &Path, open_files: usize) -> (test_server::Server, Client) {
    let script = format!("ulimit -n {open_files} && exec \"$@\"");
    let mut command = Command::new("sh");
    command.args(["-c", &script, "sh", &kvorum_binary()]);
    command.args(["--no-open", "--with-parent", "--port", "0", "--data", "data"]);

    let mut server = test_server::Server::start(command.current_dir(folder));
    let url = server.wait_for_line(|line| Some(line.split_once("runs at ")?.1.to_string()));
    (server, Client::from_url(&url))
}

fn start_watch(address: SocketAddr) -> TcpStream {
    let mut stream = TcpStream::connect(address).unwrap();
    stream.set_read_timeout(Some(RESPONSE_TIMEOUT)).unwrap();
    let request = "GET /watch?key=city&revision=0&wait=10m HTTP/1.1\r\nhost: localhost\r\n\r\n";
    stream.write_all(request.as_bytes()).unwrap();
    stream
}

#[test]
fn watches_leave_room_for_other_requests_and_free_their_place_on_disconnect() {
    // Of 832 files, 800 are for connections. More watches fit than other requests may wait.
    const LIMIT: usize = 600;

    let folder = app_folder();
    let (_server, mut client) = start_store(folder.path(), 832);
    let mut watches = Vec::from_iter((1..LIMIT).map(|_| start_watch(client.address)));

    // The probe itself may briefly have the last place, so keep offering another watch for it.
    wait_until("the limit", || {
        watches.truncate(LIMIT - 1);
        watches.push(start_watch(client.address));
        client.fetch_ok("GET /health", "");
        client.fetch_status(PROBE) == 503
    });
    client.assert_response(PROBE, 503, "its limit of 600 watches");
    Client::new(client.address).assert_response("POST /set?key=size&value=3", 200, "success");

    watches.truncate(LIMIT - 1);
    wait_until("a free place", || client.fetch_status(PROBE) == 200);

    client.fetch_ok("POST /set?key=city&value=Oslo", "");
    for watch in watches {
        let response = Response::read_from(&mut BufReader::new(watch)).unwrap().into_text();
        assert!(response.contains("Oslo"), "{response}");
    }
}

#[test]
fn renewals_transactions_and_watches_have_the_same_guards_as_other_requests() {
    const RENEW: &str = "GET /renew?key=k&revision=2";

    let server = Server::with_backend(Backend::BuiltIn, 1);
    let from_app_port = |name, value| server.app_client().with_header(name, value);

    for request in ["POST /renew?key=k&revision=2", "POST /txn", "POST /txn/", PROBE] {
        Client::new(server.address).assert_response(request, 401, "requires a token");
        from_app_port("origin", "http://localhost:3000").assert_response(request, 403, "websites");
        from_app_port("referer", "http://localhost:3000/")
            .assert_response(request, 403, "websites");
    }

    server.client().assert_response(RENEW, 405, "doesn't accept writes by GET");
    server.client().assert_response("GET /txn", 405, "requires POST");
    from_app_port("sec-purpose", "prefetch").assert_response(RENEW, 403, "prefetch");

    // A watch only reads, so it can use GET at either address.
    server.client().assert_response(PROBE, 200, "null");
}

#[tokio::test]
async fn a_cluster_that_runs_a_program_rejects_the_requests_that_need_revisions() {
    const RUN: &str = "# Kvorum recording, version 1\ncluster 3 seed 9\n\
        at 0s 0 program \"({ start(node) {} })\"\n";

    let folder = app_folder();
    let address = free_address();
    let arguments = format!("--port {} --no-open --with-parent", address.port());
    let _server = test_server::Server::start(&mut kvorum(folder.path(), &arguments));
    let mut client = Client::new(address);
    wait_until("the server", || client.fetch_status("GET /cluster") == 200);

    // A tab brings the program, and leaves it to the server.
    let mut page = HostTab::connect(address).await;
    page.offer_to_host(OfferedRun::Run).await;
    let position = Position::of(&page.playground);
    let update = RunUpdate { run: Some(RUN.to_string()), lines: String::new(), position };
    page.send(FromPage::Shows(update)).await;
    wait_until("the program", || client.fetch_status(PROBE) == 501);
    drop(page);
    wait_until("the server to take over", || client.fetch_status("GET /cluster") == 200);

    for request in [
        "POST /set?key=k&value=v&ttl=5s",
        "POST /delete?key=k&revision=2",
        "POST /renew?key=k&revision=2",
        "GET /keys?values=true",
        PROBE,
    ] {
        client.assert_response(request, 501, "need Kvorum's own Raft");
    }
}

/// Neither the watchers that a change wakes nor the ones that arrive late ever read their response.
#[cfg(target_os = "linux")]
#[test]
fn watchers_do_not_each_get_a_copy_of_the_data() {
    use std::io::BufRead;

    const KEYS: usize = 16;
    const VALUE_BYTES: usize = 64_000;
    const GROUP_SIZE: usize = 100;

    for backend in [Backend::BuiltIn, Backend::Temporary] {
        let server = Server::with_backend(backend, 1);
        let mut client = server.client();
        for key in 0..KEYS {
            client.fetch_ok("POST /set", &format!("key=k{key}&value={}", "x".repeat(VALUE_BYTES)));
        }
        let peak_before = peak_memory_bytes(&server);

        let revision = &client.fetch_json("GET /keys?values=true&limit=1")["revision"];
        let query = format!("prefix=k&revision={revision}&wait=10m");
        let mut clients = server.start_watchers(GROUP_SIZE, &query);
        client.fetch_ok("POST /set?key=k&value=1", "");
        clients.extend(server.start_watchers(GROUP_SIZE, &query));
        for client in &mut clients {
            assert!(client.fill_buf().unwrap().starts_with(b"HTTP/1.1 200"));
        }

        let growth = peak_memory_bytes(&server) - peak_before;
        assert!(growth < clients.len() * KEYS * VALUE_BYTES / 8, "{backend:?}: {growth} bytes");
        let listing = client.fetch_ok("GET /keys?values=true", "");
        for client in [0, GROUP_SIZE] {
            assert!(Response::read_from(&mut clients[client]).unwrap().into_text() == listing);
        }
    }
}

#[cfg(target_os = "linux")]
fn peak_memory_bytes(server: &Server) -> usize {
    let status = std::fs::read_to_string(format!("/proc/{}/status", server.process.child.id()));
    let status = status.unwrap();
    let mut words = status.split_whitespace().skip_while(|word| *word != "VmHWM:");
    words.nth(1).unwrap().parse::<usize>().unwrap() * 1024
}
