//! Starts the processes of Kvorum and etcd. Dropping one kills it.

use std::net::{Ipv4Addr, SocketAddr, TcpStream};
use std::path::Path;
use std::process::{self, Command, Stdio};
use std::sync::atomic::{AtomicU16, Ordering};
use std::time::{Duration, Instant};
use std::{env, fs, thread};

use base64ct::{Base64, Encoding};
use kvorum_process::system::supervisor::Process;
use serde_json::json;
use tempfile::TempDir;
use test_server::Client;

pub(crate) const TOKEN: &str = "open-sesame";

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Kind {
    BuiltIn,
    StartedEtcd,
    RunningEtcd,
}

pub(crate) const KINDS: [Kind; 3] = [Kind::BuiltIn, Kind::StartedEtcd, Kind::RunningEtcd];

/// The benchmark names an optimized program.
pub(crate) fn program() -> String {
    env::var("KVORUM_PROGRAM").unwrap_or_else(|_| env!("CARGO_BIN_EXE_kvorum").into())
}

/// A folder in which Kvorum finds a page, and the file `token` as an editor on Windows saves it.
pub(crate) fn folder() -> TempDir {
    let folder = TempDir::new().unwrap();
    fs::create_dir(folder.path().join("dist")).unwrap();
    let page = r#"<meta name="kvorum-hub" content="none">"#;
    fs::write(folder.path().join("dist/index.html"), page).unwrap();
    fs::write(folder.path().join("token"), format!("\u{feff}{TOKEN}\r\n")).unwrap();
    folder
}

pub(crate) fn kvorum(folder: &Path, arguments: &str) -> Command {
    let mut command = Command::new(program());
    command.args(arguments.split_whitespace()).current_dir(folder).env_remove("KVORUM_TOKEN");
    command
}

pub(crate) fn with_token(address: SocketAddr, token: &str) -> Client {
    Client::new(address).with_header("authorization", &format!("Bearer {token}"))
}

#[track_caller]
pub(crate) fn until(what: &str, mut holds: impl FnMut() -> bool) {
    let began = Instant::now();
    while !holds() {
        assert!(began.elapsed() < Duration::from_secs(90), "waited in vain for {what}");
        thread::sleep(Duration::from_millis(50));
    }
}

/// Its port is below those of outgoing connections, so it is still free when its process restarts.
pub(crate) fn free_address() -> SocketAddr {
    static TRIED: AtomicU16 = AtomicU16::new(0);
    loop {
        let port =
            10_000 + (process::id() % 30) as u16 * 200 + TRIED.fetch_add(1, Ordering::Relaxed);
        if TcpStream::connect((Ipv4Addr::LOCALHOST, port)).is_err() {
            return (Ipv4Addr::LOCALHOST, port).into();
        }
    }
}

/// A member of an etcd that Kvorum has not started.
pub(crate) struct Member {
    pub(crate) process: Process,
    pub(crate) address: SocketAddr,
    _folder: TempDir,
}

impl Member {
    /// Starts the members `m1`, `m2` and so on.
    pub(crate) fn cluster(size: usize, flags: &str) -> Vec<Self> {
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
            let mut command = Command::new(env::var_os("ETCD").expect("$ETCD names the program"));
            command.args(flags.split_whitespace()).current_dir(folder.path());
            Self { process: start_quietly(&mut command), address, _folder: folder }
        };
        let members: Vec<_> = peers.iter().map(start).collect();
        for member in &members {
            until("etcd", || Client::new(member.address).fetch_status("GET /health") == 200);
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

/// A Kvorum with `--listen`.
pub(crate) struct Server {
    pub(crate) process: test_server::Server,
    pub(crate) address: SocketAddr,
    pub(crate) page: SocketAddr,
    pub(crate) members: Vec<Member>,
    pub(crate) folder: TempDir,
}

impl Server {
    /// `size` is the number of etcd's members.
    pub(crate) fn of(kind: Kind, size: usize) -> Self {
        println!("{kind:?}");
        match kind {
            Kind::BuiltIn => Self::start("--data data"),
            Kind::StartedEtcd => Self::start(&format!("etcd {size} --fast --data data")),
            Kind::RunningEtcd => Self::in_front_of(Member::cluster(size, "")),
        }
    }

    pub(crate) fn in_front_of(members: Vec<Member>) -> Self {
        let endpoints: Vec<_> = members.iter().map(|member| member.address.to_string()).collect();
        Self {
            members,
            ..Self::start(&format!("etcd --endpoints {} --write", endpoints.join(",")))
        }
    }

    pub(crate) fn start(arguments: &str) -> Self {
        let (folder, page) = (folder(), free_address());
        let arguments = format!(
            "{arguments} --port {} --listen {} --token-file token",
            page.port(),
            free_address()
        );
        let mut process =
            test_server::Server::start(kvorum(folder.path(), &arguments).arg("--with-parent"));
        let address = process.wait_for_address_after("the store at http://");
        let server = Self { address, process, page, members: Vec::new(), folder };
        until("a healthy store", || server.client().fetch_status("GET /health") == 200);
        server
    }

    pub(crate) fn client(&self) -> Client {
        with_token(self.address, TOKEN)
    }

    /// The leader's place among the members.
    pub(crate) fn leader(&self) -> usize {
        let cluster = self.client().fetch_json("GET /cluster");
        cluster["nodes"]
            .as_array()
            .unwrap()
            .iter()
            .position(|node| node["name"] == cluster["leader"])
            .unwrap()
    }

    /// A client of a member's own JSON API.
    pub(crate) fn etcd(&self, place: usize) -> Client {
        let cluster = self.client().fetch_json("GET /cluster");
        let url = cluster["nodes"][place]["address"].as_str().unwrap();
        Client::from_url(url)
    }
}
