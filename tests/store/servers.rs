//! Starts Kvorum and etcd processes, which are killed when they're dropped. The benchmarks in
//! `tests/bench/store_speed` use this file too.

use std::io::{BufReader, Write};
use std::net::{Ipv4Addr, SocketAddr, TcpStream};
use std::path::{Path, PathBuf};
use std::process::{self, Command, Stdio};
use std::sync::Once;
use std::sync::atomic::{AtomicU16, Ordering};
use std::time::{Duration, Instant};
use std::{env, fs, thread};

use base64ct::{Base64, Encoding};
use kvorum_process::system::supervisor::Process;
use rustix::process::{Resource, Rlimit, getrlimit, setrlimit};
use serde_json::json;
use tempfile::TempDir;
use test_server::Client;

use super::tls::over_tls;

pub(crate) const TOKEN: &str = "open-sesame-open-sesame";

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Backend {
    /// The built-in cluster without `--data` or `--listen`. It has only the app's address.
    Temporary,
    BuiltIn,
    /// An etcd cluster that Kvorum starts.
    StartedEtcd,
    /// An etcd cluster that's already running when Kvorum connects to it.
    RunningEtcd,
}

/// The backends that support `--listen`.
pub(crate) const BACKENDS: [Backend; 3] =
    [Backend::BuiltIn, Backend::StartedEtcd, Backend::RunningEtcd];

/// The only host name that the JSON API of a [`Backend::StartedEtcd`] accepts.
pub(crate) const ETCD_API_HOST: &str = "127.1";

/// The benchmarks set `KVORUM_PROGRAM` to select an optimized binary.
pub(crate) fn kvorum_binary() -> String {
    env::var("KVORUM_PROGRAM").unwrap_or_else(|_| env!("CARGO_BIN_EXE_kvorum-tested").into())
}

/// Creates a folder with a minimal app and a `token` file. The file has a byte order mark and a
/// CRLF, as if it had been saved on Windows.
pub(crate) fn app_folder() -> TempDir {
    let folder = TempDir::new().unwrap();
    fs::create_dir(folder.path().join("dist")).unwrap();
    let page = r#"<meta name="kvorum-hub" content="none">"#;
    fs::write(folder.path().join("dist/index.html"), page).unwrap();
    fs::write(folder.path().join("token"), format!("\u{feff}{TOKEN}\r\n")).unwrap();
    folder
}

pub(crate) fn kvorum(folder: &Path, arguments: &str) -> Command {
    let mut command = Command::new(kvorum_binary());
    command.args(arguments.split_whitespace()).current_dir(folder).env_remove("KVORUM_TOKEN");
    // This keeps generated certificates out of the user's home folder.
    command.env("XDG_DATA_HOME", folder);
    command
}

pub(crate) fn client_with_token(address: SocketAddr, token: &str) -> Client {
    Client::new(address).with_header("authorization", &format!("Bearer {token}"))
}

/// Lets this process open thousands of connections. The default limit is often 1,024 or lower.
fn raise_file_limit() {
    const FILES: u64 = 10_240;
    static ONCE: Once = Once::new();
    ONCE.call_once(|| {
        let limit = getrlimit(Resource::Nofile);
        let wanted = FILES.min(limit.maximum.unwrap_or(FILES));
        let current = limit.current.map(|current| current.max(wanted));
        setrlimit(Resource::Nofile, Rlimit { current, ..limit }).unwrap();
    });
}

/// Sends a request on a new connection, without waiting for its response. Each line of `headers`
/// must end with CRLF.
pub(crate) fn start_request(
    address: SocketAddr,
    request: &str,
    headers: &str,
    body: &str,
) -> BufReader<TcpStream> {
    raise_file_limit();
    let mut stream = TcpStream::connect(address).unwrap();
    stream.set_read_timeout(Some(Duration::from_secs(60))).unwrap();
    let length = body.len();
    let head = format!("{request} HTTP/1.1\r\nhost: {address}\r\ncontent-length: {length}\r\n");
    stream.write_all(format!("{head}{headers}\r\n{body}").as_bytes()).unwrap();
    BufReader::new(stream)
}

#[track_caller]
pub(crate) fn wait_until(what: &str, mut condition: impl FnMut() -> bool) {
    let began = Instant::now();
    while !condition() {
        assert!(began.elapsed() < Duration::from_secs(90), "timed out waiting for {what}");
        thread::sleep(Duration::from_millis(50));
    }
}

/// Returns an unused address. Its port is below the ephemeral range, so an outgoing connection
/// can't take it while a server restarts.
pub(crate) fn free_address() -> SocketAddr {
    static TRIED: AtomicU16 = AtomicU16::new(0);
    loop {
        // Test processes that run at the same time usually get different blocks of 200 ports.
        let port =
            10_000 + (process::id() % 30) as u16 * 200 + TRIED.fetch_add(1, Ordering::Relaxed);
        if TcpStream::connect((Ipv4Addr::LOCALHOST, port)).is_err() {
            return (Ipv4Addr::LOCALHOST, port).into();
        }
    }
}

/// A member of an etcd cluster that the test starts, rather than Kvorum.
pub(crate) struct Member {
    pub(crate) process: Process,
    pub(crate) address: SocketAddr,
    _folder: TempDir,
}

impl Member {
    /// Pauses the member, and on Linux waits until it has stopped. The signal alone isn't enough,
    /// because on a busy machine the process can serve another request before it notices.
    pub(crate) fn pause(&mut self) {
        self.process.set_paused(true).unwrap();

        if cfg!(target_os = "linux") {
            let path = format!("/proc/{}/status", self.process.child_mut().id());
            let is_stopped = || fs::read_to_string(&path).unwrap().contains("State:\tT");
            wait_until("the member to stop", is_stopped);
        }
    }

    /// Starts members named `m1`, `m2`, and so on, and waits until they're healthy.
    pub(crate) fn start_cluster(size: usize, flags: &str) -> Vec<Self> {
        let peers: Vec<_> =
            (1..=size).map(|number| format!("m{number}=http://{}", free_address())).collect();
        let start = |peer: &String| {
            let (name, url) = peer.split_once('=').unwrap();
            let (address, folder) = (free_address(), TempDir::new().unwrap());
            let flags = format!(
                "--name {name} --listen-peer-urls {url} --initial-advertise-peer-urls {url} \
                 --initial-cluster {} --listen-client-urls http://{address} \
                 --advertise-client-urls http://{address} {flags}",
                peers.join(",")
            );
            let mut command = Command::new(env::var_os("ETCD").expect("$ETCD should be set"));
            command.args(flags.split_whitespace()).current_dir(folder.path());
            Self { process: start_quietly(&mut command), address, _folder: folder }
        };

        let members: Vec<_> = peers.iter().map(start).collect();
        for member in &members {
            wait_until("etcd", || Client::new(member.address).fetch_status("GET /health") == 200);
        }
        members
    }

    pub(crate) fn put(&self, key: &[u8], value: &[u8]) {
        let body =
            json!({ "key": Base64::encode_string(key), "value": Base64::encode_string(value) });
        Client::new(self.address).fetch_ok("POST /v3/kv/put", &body.to_string());
    }
}

pub(crate) fn start_quietly(command: &mut Command) -> Process {
    command.env("ETCD_UNSUPPORTED_ARCH", env::consts::ARCH.replace("aarch64", "arm64"));
    Process::start(command.stdout(Stdio::null()).stderr(Stdio::null())).unwrap()
}

/// A Kvorum server that was started with `--listen`, unless it has no token.
pub(crate) struct Server {
    pub(crate) process: test_server::Server,
    /// Serves only the store, and requires the token.
    pub(crate) address: SocketAddr,
    /// Serves both the app and the store, and requires the token if there is one.
    pub(crate) app_address: SocketAddr,
    /// This is empty unless the backend is [`Backend::RunningEtcd`].
    pub(crate) members: Vec<Member>,
    pub(crate) folder: TempDir,
    /// The file that clients have to trust, if the store uses HTTPS.
    pub(crate) ca_file: Option<PathBuf>,
}

impl Server {
    /// Starts a server. `size` is the number of etcd members, so the built-in cluster ignores it.
    pub(crate) fn with_backend(backend: Backend, size: usize) -> Self {
        Self::with_scheme(backend, size, "http")
    }

    /// Like [`Self::with_backend`], but the store uses a certificate that Kvorum generates.
    pub(crate) fn with_https(backend: Backend, size: usize) -> Self {
        Self::with_scheme(backend, size, "https")
    }

    fn with_scheme(backend: Backend, size: usize, scheme: &str) -> Self {
        println!("{backend:?}");
        match backend {
            Backend::Temporary => Self::without_token(""),
            Backend::BuiltIn => Self::launch("--data data", scheme),
            Backend::StartedEtcd => {
                Self::launch(&format!("etcd {size} --fast --data data"), scheme)
            }
            Backend::RunningEtcd => Self::launch_gateway(Member::start_cluster(size, ""), scheme),
        }
    }

    pub(crate) fn in_front_of(members: Vec<Member>) -> Self {
        Self::launch_gateway(members, "http")
    }

    pub(crate) fn start(arguments: &str) -> Self {
        Self::launch(arguments, "http")
    }

    /// Starts a server that has only the app's address.
    pub(crate) fn without_token(arguments: &str) -> Self {
        let folder = app_folder();
        let address = free_address();
        let arguments = format!("{arguments} --port {} --no-open --with-parent", address.port());
        let process = test_server::Server::start(&mut kvorum(folder.path(), &arguments));

        wait_until("a healthy store", || Client::new(address).fetch_status("GET /health") == 200);
        Self { process, address, app_address: address, members: Vec::new(), folder, ca_file: None }
    }

    fn launch_gateway(members: Vec<Member>, scheme: &str) -> Self {
        let endpoints: Vec<_> = members.iter().map(|member| member.address.to_string()).collect();
        let arguments = format!("etcd --endpoints {} --write", endpoints.join(","));
        Self { members, ..Self::launch(&arguments, scheme) }
    }

    fn launch(arguments: &str, scheme: &str) -> Self {
        let folder = app_folder();
        let app_address = free_address();
        let ca_file =
            if arguments.starts_with("etcd") { "kvorum/tls/ca.pem" } else { "data/tls/ca.pem" };
        let ca_file = (scheme == "https").then(|| folder.path().join(ca_file));
        let arguments = format!(
            "{arguments} --port {} --listen {scheme}://{} --token-file token",
            app_address.port(),
            free_address()
        );

        let mut process =
            test_server::Server::start(kvorum(folder.path(), &arguments).arg("--with-parent"));
        let address = process.wait_for_address_after(&format!("the store at {scheme}://"));

        let server = Self { address, process, app_address, members: Vec::new(), folder, ca_file };
        wait_until("a healthy store", || server.client().fetch_status("GET /health") == 200);
        server
    }

    pub(crate) fn client(&self) -> Client {
        let client = client_with_token(self.address, TOKEN);
        match &self.ca_file {
            Some(file) => over_tls(client, file),
            None => client,
        }
    }

    pub(crate) fn app_client(&self) -> Client {
        client_with_token(self.app_address, TOKEN)
    }

    /// Sends `/watch` with these parameters on `count` connections, and returns them unread.
    pub(crate) fn start_watchers(
        &self,
        count: usize,
        parameters: &str,
    ) -> Vec<BufReader<TcpStream>> {
        let request = format!("GET /watch?{parameters}");
        let token = format!("authorization: Bearer {TOKEN}\r\n");
        (0..count).map(|_| start_request(self.address, &request, &token, "")).collect()
    }

    /// The leader's index in the list of nodes.
    pub(crate) fn leader_index(&self) -> usize {
        let cluster = self.client().fetch_json("GET /cluster");
        cluster["nodes"]
            .as_array()
            .unwrap()
            .iter()
            .position(|node| node["name"] == cluster["leader"])
            .unwrap()
    }

    /// Returns a client for a member's own JSON API, which bypasses Kvorum.
    pub(crate) fn etcd_client(&self, index: usize) -> Client {
        let cluster = self.client().fetch_json("GET /cluster");
        let url = cluster["nodes"][index]["address"].as_str().unwrap();
        Client::from_url(url).with_host(ETCD_API_HOST)
    }
}
