//! Runs the Python and JavaScript examples from `docs/clients.md`.
//!
//! The lock tests start *contenders*, which increment a counter once and then follow commands. On
//! `acquire`, a contender takes the lock and prints `acquired`. It holds the lock until `release`.
//! A [`Holder`] takes the lock only once, and can write under it.

use std::io::{BufRead, BufReader, Lines, Read, Write};
use std::path::Path;
use std::process::{ChildStdin, ChildStdout, Command, Stdio};
use std::sync::atomic::{AtomicUsize, Ordering::SeqCst};
use std::time::Duration;
use std::{fs, thread};

use kvorum_process::system::supervisor::Process;
use test_server::ReverseProxy;

use crate::servers::{Backend, Server, TOKEN, kvorum, wait_until};

const GUIDE: &str = include_str!("../../docs/clients.md");

/// `localhost` may resolve to `::1` first, where the server doesn't listen.
const EXAMPLE_URL: &str = "http://127.0.0.1:8080";

const CONTENDERS: usize = 10;
const TURNS_PER_CONTENDER: usize = 2;

/// Long enough that the other clients find the lock held.
const HOLD_TIME: Duration = Duration::from_millis(120);

struct Language {
    interpreter: &'static str,
    extension: &'static str,
    reader_template: &'static str,
}

const LANGUAGES: [Language; 2] = [
    Language {
        interpreter: "python3",
        extension: "py",
        reader_template: "from store import Store\nprint(Store('URL').get('nowhere') or 'missing')",
    },
    Language {
        interpreter: "node",
        extension: "mjs",
        reader_template: "import { Store } from './store.mjs';
            console.log(await new Store('URL').get('nowhere') ?? 'missing');",
    },
];

impl Language {
    /// Reads a file from the repository, given its path without the extension.
    fn read(&self, path: &str) -> String {
        let file = Path::new(env!("REPOSITORY")).join(path).with_extension(self.extension);
        fs::read_to_string(file).unwrap()
    }

    /// Returns a program that reads a key from the store at `url`, and prints `missing` if the key
    /// doesn't exist.
    fn reader(&self, url: &str) -> String {
        self.reader_template.replace("URL", url)
    }

    /// Saves a program next to a copy of the client, and returns the command that runs it.
    fn install(&self, folder: &Path, source: &str) -> Command {
        let file = |name| folder.join(name).with_extension(self.extension);
        fs::write(file("store"), self.read("content/clients/store")).unwrap();
        fs::write(file("main"), source).unwrap();

        let mut command = Command::new(self.interpreter);
        command.arg(file("main")).env("no_proxy", "*").env("PYTHONUTF8", "1");
        command
    }
}

/// Starts a program that the test talks to, and adds its error messages to the test's output.
///
/// The program mustn't inherit our stderr. Node.js makes a pipe non-blocking, and it stays that way
/// if Node.js is killed, so a long report from any later test would be cut short.
fn start_with_pipes(command: &mut Command) -> Process {
    command.stdin(Stdio::piped()).stdout(Stdio::piped()).stderr(Stdio::piped());
    let mut process = Process::start(command).unwrap();

    forward_lines(process.child_mut().stderr.take().unwrap());
    process
}

fn forward_lines(pipe: impl Read + Send + 'static) {
    let lines = BufReader::new(pipe).lines();
    thread::spawn(|| lines.map_while(Result::ok).for_each(|line| eprintln!("{line}")));
}

#[test]
fn the_examples_in_the_guide_work() {
    for language in LANGUAGES {
        let example = language.read("content/clients/example");
        assert!(example.contains(EXAMPLE_URL), "{example}");
        assert!(GUIDE.contains(&example) || language.extension == "mjs", "{example}");

        let server = Server::without_token("--data data");
        let example = example.replace(EXAMPLE_URL, &format!("http://{}", server.app_address));
        let output = language.install(server.folder.path(), &example).output().unwrap();

        assert!(output.status.success(), "{output:?}");
        assert_eq!(
            String::from_utf8(output.stdout).unwrap(),
            "city/ch Zürich\ncity/no Oslo\ncity/pe Lima\nVisits: 1\nAda has 70\n\
             Only one client at a time gets here.\nThe session has expired.\n"
        );
        server.client().assert_response("GET /get?key=account/bob", 200, r#""30""#);
        server.client().assert_response("GET /get?key=report", 200, "done");
        server.client().assert_response("GET /get?key=report-lock", 404, "Key not found");
    }
}

#[test]
fn the_clients_can_send_a_name() {
    let server = Server::without_token("--data data");

    for (language, option) in LANGUAGES.iter().zip([r#"name="NAME""#, r#""", { name: "NAME" }"#]) {
        let run_example_as = |name: &str| {
            let arguments =
                format!("\"http://{}\", {}", server.app_address, option.replace("NAME", name));
            let example = language.read("content/clients/example");
            let example = example.replace(&format!("\"{EXAMPLE_URL}\""), &arguments);
            language.install(server.folder.path(), &example).output().unwrap()
        };

        let output = run_example_as("Åsa & Co");
        assert!(output.status.success(), "{output:?}");

        // Only a name that reaches the server can be rejected.
        let output = run_example_as(&"x".repeat(65));
        assert!(String::from_utf8_lossy(&output.stderr).contains("`client` must be"), "{output:?}");
    }
}

/// Runs the tests that are written in the client's own language.
fn assert_handles_faults(language: &Language) {
    let server = Server::without_token("--data data");
    let mut command = language.install(server.folder.path(), &language.read("tests/store/faults"));
    command.arg(format!("http://{}", server.address)).arg(TOKEN);

    // A client that hangs has to fail the test.
    let mut process = start_with_pipes(&mut command);
    forward_lines(process.child_mut().stdout.take().unwrap());
    wait_until("the tests to end", || process.child_mut().try_wait().unwrap().is_some());

    assert!(process.child_mut().wait().unwrap().success());
}

#[test]
fn the_python_client_handles_faults() {
    assert_handles_faults(&LANGUAGES[0]);
}

#[test]
fn the_javascript_client_handles_faults() {
    assert_handles_faults(&LANGUAGES[1]);
}

#[test]
fn the_clients_work_behind_a_gateway_with_a_path_prefix() {
    let server = Server::without_token("--data data");
    let gateway = ReverseProxy::forwarding_to(&server.app_address.to_string());

    for language in LANGUAGES {
        // The prefix works with or without a trailing slash.
        for prefix in ["/kv", "/kv/"] {
            let url = format!("http://{}{prefix}", gateway.address);
            let mut command = language.install(server.folder.path(), &language.reader(&url));

            let output = command.output().unwrap();
            assert_eq!(String::from_utf8_lossy(&output.stdout).trim(), "missing", "{output:?}");
        }

        // The full example covers the other kinds of requests.
        let example = language.read("content/clients/example");
        let example = example.replace(EXAMPLE_URL, &format!("http://{}/kv", gateway.address));
        let output = language.install(server.folder.path(), &example).output().unwrap();
        assert!(output.status.success(), "{output:?}");
    }
}

#[test]
fn only_the_stores_own_404_means_that_a_key_is_missing() {
    let server = Server::without_token("--data data");
    let gateway = ReverseProxy::forwarding_to(&server.app_address.to_string());

    // The gateway only forwards `/kv`, and sends its own 404 for any other path.
    let wrong_url = format!("http://{}/other", gateway.address);

    for language in LANGUAGES {
        let mut command = language.install(server.folder.path(), &language.reader(&wrong_url));

        let output = command.output().unwrap();
        assert!(String::from_utf8_lossy(&output.stderr).contains("no such route"), "{output:?}");
    }
}

#[test]
fn the_clients_ignore_http_proxy_for_a_loopback_address() {
    let server = Server::without_token("--data data");
    let address = server.app_address.to_string();
    // The example fails if it uses this proxy, because a gateway responds to it with 404.
    let proxy = ReverseProxy::forwarding_to(&address);

    for language in LANGUAGES {
        let example = language.read("content/clients/example");
        let example = example.replace(EXAMPLE_URL, &format!("http://{address}"));
        let mut command = language.install(server.folder.path(), &example);
        command.env("http_proxy", format!("http://{}", proxy.address));
        command.env_remove("no_proxy").env_remove("NO_PROXY");

        let output = command.output().unwrap();
        assert!(output.status.success(), "{output:?}");
    }
}

/// Returns the guide's example for a server that uses HTTPS, trusting `ca_file` if there is one.
fn https_example(language: &Language, server: &Server, ca_file: Option<&Path>) -> Command {
    let mut arguments = format!("\"https://{}\", \"{TOKEN}\"", server.address);
    if let (Some(file), "py") = (ca_file, language.extension) {
        arguments += &format!(", cacert={file:?}");
    }

    let example = language.read("content/clients/example");
    let example = example.replace(&format!("\"{EXAMPLE_URL}\""), &arguments);
    let mut command = language.install(server.folder.path(), &example);
    command.envs(ca_file.map(|file| ("NODE_EXTRA_CA_CERTS", file)));
    command
}

#[test]
fn the_clients_speak_https() {
    let server = Server::with_https(Backend::BuiltIn, 1);

    for language in LANGUAGES {
        let output = https_example(&language, &server, server.ca_file.as_deref()).output().unwrap();
        assert!(output.status.success(), "{output:?}");
    }
    server.client().assert_response("GET /get?key=visits", 200, r#""2""#);
}

/// The lock would keep retrying after `Unavailable`.
#[test]
fn an_untrusted_certificate_is_an_error_rather_than_an_outage() {
    let server = Server::with_https(Backend::BuiltIn, 1);

    for language in LANGUAGES {
        let output = https_example(&language, &server, None).output().unwrap();

        let error = String::from_utf8_lossy(&output.stderr);
        assert!(error.contains("Error: Certificate rejected; check"), "{error}");
    }
    server.client().assert_response("GET /keys", 200, "[]");
}

/// A process that takes the lock and prints its token, and then waits for a line to write.
struct Holder {
    process: Process,
    output: Lines<BufReader<ChildStdout>>,
}

impl Holder {
    const TTL: Duration = Duration::from_secs(3);

    fn start(language: &Language, server: &Server, name: &str) -> Self {
        let folder = server.folder.path().join(name);
        fs::create_dir(&folder).unwrap();
        let mut command = language.install(&folder, &language.read("tests/store/holder"));
        command.arg(format!("http://{}", server.address)).arg(TOKEN);
        command.arg(Self::TTL.as_secs().to_string());

        let mut process = start_with_pipes(&mut command);
        let output = BufReader::new(process.child_mut().stdout.take().unwrap()).lines();
        Self { process, output }
    }

    fn wait_for_token(&mut self) -> u64 {
        self.output.next().unwrap().unwrap().parse().unwrap()
    }

    /// Has the holder write `report` unless it's empty, and release the lock. Returns its last line.
    fn finish(mut self, report: &str) -> String {
        writeln!(self.process.child_mut().stdin.as_mut().unwrap(), "{report}").unwrap();
        self.output.next().unwrap().unwrap()
    }
}

fn assert_frozen_holders_are_fenced(language: &Language, backend: Backend) {
    let server = Server::with_backend(backend, 3);
    let mut first = Holder::start(language, &server, "first");
    let first_token = first.wait_for_token();
    let mut second = Holder::start(language, &server, "second");

    // A running holder keeps the lock for longer than its lifetime.
    let wait = Holder::TTL.as_secs() + 1;
    let watch = format!("GET /watch?key=report-lock&revision={first_token}&wait={wait}s");
    assert_eq!(server.client().fetch_json(&watch)["revision"], first_token);

    // A frozen one is replaced.
    first.process.set_paused(true).unwrap();
    let second_token = second.wait_for_token();
    second.process.set_paused(true).unwrap();
    let mut third = Holder::start(language, &server, "third");
    let third_token = third.wait_for_token();
    assert!(first_token < second_token && second_token < third_token);

    // When they wake up, they get an error whether or not they write, and leave the lock alone.
    first.process.set_paused(false).unwrap();
    second.process.set_paused(false).unwrap();
    assert_eq!(first.finish("late"), "The lock report-lock was lost, so report wasn't written.");
    assert_eq!(second.finish(""), "The lock report-lock was lost.");
    server.client().assert_response("GET /get?key=report", 404, "Key not found");

    assert_eq!(third.finish("current"), "released");
    server.client().assert_response("GET /get?key=report", 200, "current");
}

#[test]
fn a_frozen_python_holder_is_replaced_and_its_late_write_is_rejected() {
    assert_frozen_holders_are_fenced(&LANGUAGES[0], Backend::BuiltIn);
}

#[test]
fn a_frozen_javascript_holder_is_replaced_on_etcd_too() {
    assert_frozen_holders_are_fenced(&LANGUAGES[1], Backend::RunningEtcd);
}

#[derive(Default)]
struct LockUsage {
    holders: AtomicUsize,
    finished_turns: AtomicUsize,
}

impl LockUsage {
    fn take_turns(&self, mut input: ChildStdin, output: ChildStdout) {
        let mut output = BufReader::new(output).lines();
        for _ in 0..TURNS_PER_CONTENDER {
            writeln!(input, "acquire").unwrap();
            assert_eq!(output.next().unwrap().unwrap(), "acquired");

            assert_eq!(self.holders.fetch_add(1, SeqCst), 0, "two clients hold the lock");
            thread::sleep(HOLD_TIME);
            self.holders.fetch_sub(1, SeqCst);

            writeln!(input, "release").unwrap();
            self.finished_turns.fetch_add(1, SeqCst);
        }
        writeln!(input, "exit").unwrap();
    }
}

fn start_contenders(server: &Server) -> Vec<Process> {
    let mut contenders = Vec::new();
    for language in LANGUAGES {
        let source = language.read("tests/store/contender");
        for _ in 0..CONTENDERS / LANGUAGES.len() {
            // Give each one a folder, so that we never rewrite a file that another is loading.
            let folder = server.folder.path().join(format!("contender{}", contenders.len()));
            fs::create_dir(&folder).unwrap();

            let mut command = language.install(&folder, &source);
            command.arg(format!("http://{}", server.address)).arg(TOKEN);
            contenders.push(start_with_pipes(&mut command));
        }
    }
    contenders
}

/// Checks that every contender gets all of its turns alone, despite a fault partway through.
fn assert_mutual_exclusion(mut server: Server, inject_fault: fn(&mut Server)) {
    let usage = &LockUsage::default();

    thread::scope(|scope| {
        // If the test fails, dropping the contenders unblocks the threads that are reading from
        // them.
        let mut contenders = start_contenders(&server);
        wait_until("every increment of the counter", || {
            let (_, body) = server.client().fetch_text("GET /get?key=visits", "").unwrap();
            body.contains(&format!(r#""{CONTENDERS}""#))
        });

        for contender in &mut contenders {
            let input = contender.child_mut().stdin.take().unwrap();
            let output = contender.child_mut().stdout.take().unwrap();
            scope.spawn(move || usage.take_turns(input, output));
        }

        wait_until("the first turns", || usage.finished_turns.load(SeqCst) >= 3);
        inject_fault(&mut server);
        wait_until("the remaining turns", || {
            usage.finished_turns.load(SeqCst) == CONTENDERS * TURNS_PER_CONTENDER
        });
    });
}

#[test]
fn ten_clients_never_share_the_lock_while_the_leader_is_killed() {
    assert_mutual_exclusion(Server::with_backend(Backend::RunningEtcd, 3), |server| {
        let leader = server.leader_index();
        drop(server.members.remove(leader));
    });
}

#[test]
fn ten_clients_never_share_the_lock_while_the_built_in_store_crashes() {
    assert_mutual_exclusion(Server::with_backend(Backend::BuiltIn, 1), |server| {
        server.process.child.kill().unwrap();
        server.process.child.wait().unwrap();

        let arguments = format!(
            "--data data --port 0 --listen {} --token-file token --with-parent",
            server.address
        );
        server.process = test_server::Server::start(&mut kvorum(server.folder.path(), &arguments));
    });
}
