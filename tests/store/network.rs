//! Runs the commands in `docs/store.md` on three hosts.
//!
//! By default, the hosts are ports on 127.0.0.1, and pausing a host's processes stands in for
//! cutting its link. Under `tests/store/in-namespaces`, they're network namespaces with the guide's
//! addresses.

use std::net::SocketAddr;
use std::path::PathBuf;
use std::process::{Command, Output};
use std::{env, fs};

use kvorum_process::system::supervisor::Process;
use tempfile::TempDir;
use test_server::Client;

use crate::servers::{
    TOKEN, app_folder, client_with_token, free_address, kvorum_binary, start_quietly, wait_until,
};
use crate::tls::over_tls;

const GUIDE: &str = include_str!("../../docs/store.md");

pub(crate) const HOSTS: [usize; 3] = [1, 2, 3];

/// The host that runs the guide's `curl` commands.
pub(crate) const CLIENT_HOST: usize = 4;

/// The arguments with which `curl` can use etcd's own ports.
pub(crate) const ETCD_CERTIFICATE: &str = "--cacert etcd.crt --cert etcd.crt --key etcd.key";

pub(crate) struct Network {
    folder: TempDir,
    /// The prefix of the namespaces' names, if the hosts are namespaces.
    namespaces: Option<String>,
    /// Each address in the guide, along with the one that the test uses in its place.
    addresses: Vec<(String, SocketAddr)>,
}

impl Network {
    pub(crate) fn new() -> Self {
        let namespaces = env::var("KVORUM_NAMESPACES").ok();
        let mut addresses = Vec::new();
        for host in HOSTS {
            for port in [2379, 2380, 8080] {
                let written = format!("10.0.0.{host}:{port}");
                let real =
                    if namespaces.is_some() { written.parse().unwrap() } else { free_address() };
                addresses.push((written, real));
            }
        }

        let folder = app_folder();
        fs::write(folder.path().join("token"), TOKEN).unwrap();
        let network = Self { folder, namespaces, addresses };
        network.run(1, "openssl req");
        network
    }

    /// A client for the Kvorum server in front of a host's etcd member.
    pub(crate) fn client(&self, host: usize) -> Client {
        self.client_trusting(host, "etcd.crt")
    }

    /// A client for the single-machine store on host 1, once it has started with the folder `data`.
    pub(crate) fn single_store_client(&self, data: &str) -> Client {
        let address = self.address(1, 8080);
        let ca_file = format!("{data}/tls/ca.pem");
        wait_until("the store", || {
            self.curl(&format!("--cacert {ca_file} https://{address}/health")).status.success()
        });
        self.client_trusting(1, &ca_file)
    }

    fn client_trusting(&self, host: usize, ca_file: &str) -> Client {
        let client = client_with_token(self.address(host, 8080), TOKEN);
        over_tls(client, &self.folder.path().join(ca_file))
    }

    pub(crate) fn address(&self, host: usize, port: u16) -> SocketAddr {
        let wanted = format!("10.0.0.{host}:{port}");
        self.addresses.iter().find(|(written, _)| *written == wanted).unwrap().1
    }

    /// Finds the command in the guide that contains `words`, and prepares it to run on `host`.
    pub(crate) fn command(&self, host: usize, words: &str) -> Command {
        self.command_with_flags(host, words, "")
    }

    pub(crate) fn command_with_flags(&self, host: usize, words: &str, flags: &str) -> Command {
        let mut line = format!("{} {flags}", guide_line(words));
        if line.starts_with("etcdctl") {
            line = format!("{}; {line}", guide_line("export ETCDCTL_"));
        }
        self.shell(host, &line)
    }

    /// Prepares a command line that uses the guide's addresses to run on `host`.
    pub(crate) fn shell(&self, host: usize, line: &str) -> Command {
        let mut line = line.replace("$N", &host.to_string());
        for (written, real) in &self.addresses {
            line = line.replace(written, &real.to_string());
        }

        let mut command = Command::new("env");
        if let Some(name) = &self.namespaces {
            command.args(["ip", "netns", "exec", &format!("{name}{host}")]);
        } else {
            line = adapt_to_loopback(line);
        }

        let script = format!(
            r#"kvorum() {{ exec "$KVORUM" "$@"; }}; etcd() {{ exec "$ETCD" "$@"; }}
            etcdctl() {{ "${{ETCDCTL:?}}" "$@"; }}; etcdutl() {{ "${{ETCDUTL:?}}" "$@"; }}
            {line}"#
        );
        command.args(["sh", "-c", &script]).current_dir(self.folder.path());
        command.env("KVORUM", kvorum_binary()).env("no_proxy", "*");
        command.envs(find_etcdutl().map(|file| ("ETCDUTL", file)));
        command
    }

    /// Runs the guide's command that contains `words`, asserts that it succeeds, and returns its
    /// output.
    pub(crate) fn run(&self, host: usize, words: &str) -> String {
        let output = self.command(host, words).output().unwrap();
        assert!(output.status.success(), "{words}: {output:?}");
        String::from_utf8(output.stdout).unwrap()
    }

    pub(crate) fn start_etcd(&self, host: usize) -> Process {
        // On a busy machine, checking a password at the default cost outlasts etcdctl's timeout.
        start_quietly(&mut self.command_with_flags(host, "etcd --name", "--bcrypt-cost 4"))
    }

    pub(crate) fn start_kvorum(&self, host: usize) -> Process {
        self.wait_for_etcd(host);
        let process = start_quietly(&mut self.command(host, "kvorum etcd --endpoints"));
        self.wait_for_kvorum(host);
        process
    }

    pub(crate) fn wait_for_kvorum(&self, host: usize) {
        wait_until("a healthy host", || self.client(host).fetch_status("GET /health") == 200);
    }

    pub(crate) fn wait_for_etcd(&self, host: usize) {
        let arguments = format!("{ETCD_CERTIFICATE} https://10.0.0.{host}:2379/health");
        wait_until("a healthy member", || self.curl(&arguments).status.success());
    }

    /// Runs `curl` on the clients' host. It fails unless the response has a successful status.
    pub(crate) fn curl(&self, arguments: &str) -> Output {
        let line = format!("curl --http1.1 --silent --show-error --fail --max-time 30 {arguments}");
        self.shell(CLIENT_HOST, &line).output().unwrap()
    }

    pub(crate) fn set_link(&self, host: usize, processes: &[Process], is_up: bool) {
        if let Some(name) = &self.namespaces {
            let arguments =
                format!("-n {name}4 link set to{host} {}", if is_up { "up" } else { "down" });
            assert!(Command::new("ip").args(arguments.split(' ')).status().unwrap().success());
            return;
        }

        for process in processes {
            process.set_paused(!is_up).unwrap();
        }
    }

    pub(crate) fn leader_host(&self) -> usize {
        let mut leader = None;
        wait_until("a leader", || {
            let cluster = self.client(1).fetch_json("GET /cluster");
            leader = HOSTS.into_iter().find(|host| cluster["leader"] == format!("n{host}"));
            leader.is_some()
        });
        leader.unwrap()
    }
}

/// Returns the first command in the guide that contains `words`.
fn guide_line(words: &str) -> String {
    let guide = GUIDE.replace("\\\n", "");
    let line = guide.lines().find(|line| line.starts_with("    ") && line.contains(words));
    line.expect(words).trim().to_owned()
}

/// Adapts a command to hosts that share 127.0.0.1, where `--listen` would default to plain HTTP.
fn adapt_to_loopback(mut line: String) -> String {
    for host in HOSTS {
        line = line.replace(&format!("IP:10.0.0.{host}"), "IP:127.0.0.1");
    }
    if line.contains("--listen ") {
        line = line.replace("--listen ", "--listen https://") + " --port 0";
    }
    line
}

/// `etcdutl` is installed next to etcd, starting with version 3.5.
fn find_etcdutl() -> Option<PathBuf> {
    Some(PathBuf::from(env::var_os("ETCD")?).with_file_name("etcdutl")).filter(|file| file.exists())
}

/// Follows the guide to replace every host's data with the snapshot. Debian 12's etcd has no tool
/// that can raise the revision, so that part is left out there.
pub(crate) fn restore_data_folders(network: &Network) {
    let mut restore = guide_line("snapshot restore");
    let mut bump = String::new();
    if find_etcdutl().is_some() {
        bump = network.run(1, "snapshot status");
    } else {
        restore = restore.replace("etcdutl", "etcdctl");
        restore = restore.replace("--bump-revision $BUMP --mark-compacted", "");
    }

    for host in HOSTS {
        network.run(host, "mv etcd$N");
        let output = network.shell(host, &restore).env("BUMP", bump.trim()).output().unwrap();
        assert!(output.status.success(), "{output:?}");
    }
}

/// Follows the guide to delete host 3's data and have it rejoin as a new member.
pub(crate) fn replace_third_member(network: &Network) -> Process {
    network.run(3, "rm -rf etcd3");
    let members = network.run(3, "member list");
    let line = members.lines().find(|line| line.contains("host3")).unwrap();
    let (id, _) = line.split_once(',').unwrap();

    for words in ["member remove", "member add"] {
        // etcd rejects membership changes for five seconds after a member reconnects.
        wait_until(words, || {
            let output = network.command(3, words).env("ID", id).output().unwrap();
            println!("{words}: {output:?}");
            output.status.success()
        });
    }

    start_quietly(&mut network.command(3, "--initial-cluster-state existing"))
}
