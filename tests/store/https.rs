//! Tests the store over HTTPS. The servers listen on a loopback address, so they have to ask for
//! HTTPS, which is the default at any other address.

use std::fs;
use std::io::Read;
use std::net::TcpStream;
use std::path::Path;
use std::process::{Command, Output};

use test_server::Client;

use crate::servers::{
    BACKENDS, Backend, Server, TOKEN, app_folder, client_with_token, free_address, kvorum,
};
use crate::tls::over_tls;

const DUMP: &str = "{\"key\":\"city\",\"value\":\"Zürich\"}\n";

/// Starts a store, and returns it along with the `curl` command that it prints.
fn start(folder: &Path, arguments: &str) -> (test_server::Server, String) {
    let mut command = kvorum(folder, &format!("{arguments} --port 0 --with-parent"));
    let mut server = test_server::Server::start(command.env("KVORUM_TOKEN", TOKEN));
    let curl = server.wait_for_line(|line| Some(line.strip_prefix("To try it, run: ")?.to_owned()));
    (server, curl)
}

/// Runs a printed command from another folder, and asserts that it lists an empty store.
#[track_caller]
fn assert_lists_keys(curl: &str) {
    assert!(curl.starts_with("curl --cacert ") && !curl.contains(TOKEN), "{curl}");

    let mut shell = Command::new("sh");
    shell.args(["-c", curl]).current_dir("/").env("KVORUM_TOKEN", TOKEN).env("no_proxy", "*");
    let output = shell.output().unwrap();
    assert_eq!(String::from_utf8_lossy(&output.stdout), "{\"keys\":[]}\n", "{curl}: {output:?}");
}

fn run(folder: &Path, arguments: &str) -> Output {
    kvorum(folder, &format!("{arguments} --token-file token")).output().unwrap()
}

#[track_caller]
fn assert_fails(folder: &Path, arguments: &str, expected_error: &str) {
    let output = run(folder, arguments);
    let error = String::from_utf8_lossy(&output.stderr);
    assert_eq!(output.status.code(), Some(2), "{arguments}: {error}");
    assert!(error.contains(expected_error), "{arguments}: {error}");
}

/// Creates `NAME.pem` and `NAME.key` the way that most users would.
fn create_certificate(folder: &Path, name: &str, alternative_name: &str) {
    let arguments = format!(
        "req -x509 -newkey rsa:2048 -nodes -subj /CN=store -addext \
         subjectAltName={alternative_name} -out {name}.pem -keyout {name}.key"
    );
    let mut openssl = Command::new("openssl");
    let output = openssl.args(arguments.split(' ')).current_dir(folder).output().unwrap();
    assert!(output.status.success(), "{output:?}");
}

#[test]
fn the_printed_curl_command_works() {
    let folder = app_folder();
    let folder = folder.path();
    fs::write(folder.join("unix's-token"), format!("{TOKEN}\n")).unwrap();
    create_certificate(folder, "ip", "IP:127.0.0.1");
    create_certificate(folder, "name", "DNS:*.example.test");

    for arguments in [
        "--data data --token-file token",
        "--data data --token-file unix's-token",
        "--in-memory",
        "--in-memory --tls-cert ip.pem --tls-key ip.key",
        "--in-memory --tls-cert name.pem --tls-key name.key",
    ] {
        let (_server, curl) = start(folder, &format!("{arguments} --listen https://127.0.0.1:0"));
        assert_lists_keys(&curl);
    }
}

#[test]
fn a_clients_copy_of_the_certificate_works_after_a_restart_with_another_name() {
    let folder = app_folder();
    let folder = folder.path();
    let address = free_address();
    let arguments = format!("--data data --listen https://{address}");
    let copy = folder.join("copy.pem");
    let client = || over_tls(client_with_token(address, TOKEN), &copy);

    let (first_server, _) = start(folder, &arguments);
    fs::copy(folder.join("data/tls/ca.pem"), &copy).unwrap();
    client().fetch_ok("POST /set", "key=city&value=Oslo");
    drop(first_server);

    let _second_server = start(folder, &format!("{arguments} --tls-name store.test"));
    client().assert_response("GET /get?key=city", 200, "Oslo");

    let port = address.port();
    let mut curl = Command::new("curl");
    curl.args(["--fail", "--noproxy", "*", "--resolve", &format!("store.test:{port}:127.0.0.1")]);
    curl.arg("--cacert").arg(&copy).arg(format!("https://store.test:{port}/health"));
    let output = curl.output().unwrap();
    assert!(output.status.success(), "{output:?}");
}

#[test]
fn load_and_dump_speak_https_to_every_backend() {
    for backend in BACKENDS {
        let server = Server::with_https(backend, 1);
        let folder = server.folder.path();
        let url = format!("https://{}", server.address);
        let ca_file = server.ca_file.as_ref().unwrap();
        fs::copy(ca_file, folder.join("ca.pem")).unwrap();
        fs::write(folder.join("data.jsonl"), DUMP).unwrap();

        let load =
            run(folder, &format!("load {url} data.jsonl --cacert ca.pem --allow-low-revisions"));
        assert!(load.status.success(), "{load:?}");
        let dump = run(folder, &format!("dump {url} --cacert ca.pem"));
        assert_eq!(String::from_utf8_lossy(&dump.stdout), DUMP, "{dump:?}");

        // Without `--cacert`, the system's certificates are trusted.
        let mut dump = kvorum(folder, &format!("dump {url} --token-file token"));
        let dump = dump.env("SSL_CERT_FILE", ca_file).output().unwrap();
        assert_eq!(String::from_utf8_lossy(&dump.stdout), DUMP, "{dump:?}");
    }
}

#[test]
fn dump_accepts_the_users_certificate_only_for_its_own_name() {
    let folder = app_folder();
    let folder = folder.path();
    create_certificate(folder, "own", "DNS:localhost");
    let port = free_address().port();
    let flags = "--in-memory --tls-cert own.pem --tls-key own.key";
    let _server = start(folder, &format!("{flags} --listen 127.0.0.1:{port}"));

    let dump = run(folder, &format!("dump https://localhost:{port} --cacert own.pem"));
    assert!(dump.status.success(), "{dump:?}");

    let by_address = format!("dump https://127.0.0.1:{port} --cacert own.pem");
    assert_fails(folder, &by_address, "not valid for name");
}

#[test]
fn dump_explains_why_it_cannot_connect_securely() {
    let server = Server::with_https(Backend::BuiltIn, 1);
    let Server { address, app_address, .. } = server;
    let folder = server.folder.path();
    create_certificate(folder, "other", "IP:127.0.0.1");

    for (arguments, error) in [
        (format!("https://{address}"), "pass it with --cacert"),
        (format!("https://{address} --cacert other.pem"), "isn't trusted"),
        (format!("https://{address} --cacert token"), "doesn't contain a certificate"),
        (format!("http://{address}"), "this store only accepts HTTPS"),
        (format!("http://{address} --cacert other.pem"), "starts with https://"),
        (format!("https://{app_address}"), "doesn't speak HTTPS"),
    ] {
        assert_fails(folder, &format!("dump {arguments}"), error);
    }
}

#[test]
fn an_unusable_certificate_is_rejected_at_startup() {
    let folder = app_folder();
    let folder = folder.path();
    create_certificate(folder, "own", "IP:127.0.0.1");
    create_certificate(folder, "other", "IP:127.0.0.2");

    for (certificate, key, error) in [
        ("missing.pem", "own.key", "Can't read missing.pem"),
        ("own.key", "own.key", "own.key doesn't contain a certificate"),
        ("own.pem", "own.pem", "own.pem doesn't contain an unencrypted private key"),
        ("own.pem", "other.key", "the key belongs to another certificate"),
        ("other.pem", "other.key", "neither a host name nor the address 127.0.0.1"),
    ] {
        let flags = format!("--tls-cert {certificate} --tls-key {key}");
        assert_fails(folder, &format!("--in-memory --listen 127.0.0.1:0 {flags}"), error);
    }
}

#[test]
fn an_https_address_requires_both_tls_and_the_token() {
    let server = Server::with_https(Backend::BuiltIn, 1);
    let write = "POST /set?key=k&value=1";

    client_with_token(server.address, TOKEN).assert_response(write, 400, "https://");
    let mut without_token = over_tls(Client::new(server.address), server.ca_file.as_ref().unwrap());
    without_token.assert_response(write, 401, "token");

    server.client().assert_response("GET /get?key=k", 404, "Key not found");
}

#[test]
fn a_stalled_handshake_blocks_nobody_and_is_closed() {
    let server = Server::with_https(Backend::BuiltIn, 1);
    let mut stalled = TcpStream::connect(server.address).unwrap();
    stalled.set_read_timeout(Some(test_server::RESPONSE_TIMEOUT)).unwrap();

    server.client().fetch_ok("POST /set?key=k&value=1", "");

    assert_eq!(stalled.read(&mut [0]).unwrap(), 0);
}

#[test]
fn an_oversized_request_gets_its_error_over_https() {
    let server = Server::with_https(Backend::BuiltIn, 1);
    let body = format!("key=k&value={}", "x".repeat(5_000_000));

    assert_eq!(server.client().fetch_text("POST /set", &body).unwrap().0, 413);
}
