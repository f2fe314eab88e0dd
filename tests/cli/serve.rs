//! Commands that serve a cluster over HTTP.

use test_server::{Client, Server};

use crate::scratch::{STUB_APP, isolated_command, run_isolated, write_file};

const NODES_DOCUMENT: &str = include_str!("../../docs/test-your-system/nodes.md");
const FAULTS_DOCUMENT: &str = include_str!("../../docs/test-your-system/faults.md");

/// Returns the body of the response.
fn http_get(host: &str, path: &str) -> String {
    Client::from_url(host).fetch_text(&format!("GET {path}"), "").expect("an answer").1
}

#[test]
fn without_a_subcommand_kvorum_serves_the_app_and_the_http_api() {
    let mut command =
        isolated_command(&["--no-open", "--with-parent", "--port", "0", "--page", STUB_APP]);

    let mut server = Server::start(&mut command);
    let first_line = server.wait_for_first_line();
    let host = first_line.strip_prefix("Kvorum runs at http://").expect("its address");

    assert_eq!(http_get(host, "/set?key=myKey&value=myValue"), "{\"status\":\"success\"}\n");
    assert_eq!(http_get(host, "/get?key=myKey"), "{\"value\":\"myValue\"}\n");
    assert_eq!(http_get(host, "/keys"), "{\"keys\":[\"myKey\"]}\n");
    assert!(http_get(host, "/cluster").contains("\"leader\""));

    // The app's HTML says that a server is behind it.
    assert!(http_get(host, "/").contains(r#"name="kvorum-hub" content="here""#));
}

/// Writes a document's first block in this language to a file, and returns its path.
fn write_first_code_block(document: &str, language: &str, name: &str) -> String {
    let (_, rest) = document.split_once(&format!("\n```{language}\n")).expect("a block");
    write_file(name, rest.split_once("\n```\n").expect("its end").0)
}

#[test]
#[ignore = "needs Python and Node.js"]
fn nodes_serves_a_program_with_flags_before_and_after_its_command() {
    let store = write_first_code_block(NODES_DOCUMENT, "python", "smallest.py");

    // Kvorum takes its own flags from anywhere before `--`. The last `--nodes` goes to the program.
    let arguments = ["nodes", "--no-open", "python3", "-S", &store, "--nodes", "2", "--port=0"];
    let mut command = isolated_command(&arguments);
    command.args(["--with-parent", "--page", STUB_APP, "--", "--nodes"]);

    let mut server = Server::start(&mut command);
    let first_line = server.wait_for_first_line();
    let (_, host) =
        first_line.split_once(" --nodes` runs as a cluster of 2, at http://").expect(&first_line);

    assert_eq!(http_get(host, "/set?key=1&value=2"), "{\"status\":\"success\"}\n");
    assert_eq!(http_get(host, "/get?key=1"), "{\"value\":\"2\"}\n");
    assert!(http_get(host, "/get?key=1&reads=stale").contains("one kind of read"));
}

#[test]
#[ignore = "needs Python and Node.js"]
fn the_unreplicated_store_from_the_manual_violates_linearizability() {
    let store = write_first_code_block(NODES_DOCUMENT, "python", "unreplicated.py");
    let on = format!("python3 -S {store}");
    let script = write_file("misses.kvorum", "cluster 2\nset 1 2 via n1\nget 1 from n2");

    let (status, output) = run_isolated(&["run", "--on", &on, &script]);

    assert!(status == Some(1) && output.contains("violated linearizability"), "{output}");
}

#[test]
#[ignore = "needs Python and Node.js"]
fn running_a_script_on_a_missing_program_is_an_error() {
    let failover = write_first_code_block(FAULTS_DOCUMENT, "text", "failover");

    let (status, output) = run_isolated(&["run", "--on", "./nowhere", &failover]);

    assert!(status == Some(2) && output.contains("Can't find the program ./nowhere"), "{output}");
}
