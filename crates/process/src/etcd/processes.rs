//! The members' processes, with their data folders and logs.

use std::collections::BTreeMap;
use std::fs::{self, File};
use std::path::{Path, PathBuf};
use std::process::{Command, Stdio};
use std::sync::{Arc, Mutex, Weak};

use anyhow::{Context, Result, bail};
use kvorum_trace::TraceEventKind;
use serde_json::json;
use tokio::time::sleep;

use super::cluster::Pace;
use super::executable::EtcdExecutable;
use super::ports::Ports;
use super::settings;
use crate::live::Journal;
use crate::lock;
use crate::system::platform;
use crate::system::supervisor::{EXIT_POLL_INTERVAL, Process};

struct RunningProcess {
    process: Process,
    is_paused: bool,
    log: PathBuf,
}

/// The running processes, by their members' numbers.
type Running = BTreeMap<u32, RunningProcess>;

/// The processes of all members. Dropping it kills them.
pub(super) struct Processes {
    program: EtcdExecutable,
    folder: PathBuf,
    pace: Pace,
    running: Arc<Mutex<Running>>,
}

impl Processes {
    pub(super) fn new(
        program: EtcdExecutable,
        folder: PathBuf,
        pace: Pace,
        journal: Arc<Journal>,
    ) -> Self {
        let running = Arc::default();
        tokio::spawn(record_exits(Arc::downgrade(&running), journal));
        Self { program, folder, pace, running }
    }

    /// `members` is `n1=http://127.0.0.1:1234,...`, with this one. With `joins`, their cluster
    /// exists already.
    pub(super) fn start(&self, node: u32, ports: Ports, members: &str, joins: bool) -> Result<()> {
        let log = self.log(node);
        let output =
            File::create(&log).with_context(|| format!("Can't write to {}.", log.display()))?;
        let mut command = self.command(node, ports, members, joins)?;
        command.stdin(Stdio::null()).stdout(output.try_clone()?).stderr(output);
        let process = Process::start(&mut command)
            .with_context(|| format!("Can't start {}.", self.program.file.display()))?;
        lock(&self.running).insert(node, RunningProcess { process, is_paused: false, log });
        Ok(())
    }

    fn command(&self, node: u32, ports: Ports, members: &str, joins: bool) -> Result<Command> {
        let url = |port: u16| format!("http://127.0.0.1:{port}");
        let mut command = Command::new(&self.program.file);
        let state = if joins { "existing" } else { "new" };
        let data = self.data(node);
        let data_dir = data.to_str().with_context(|| {
            format!(
                "The path {} is not UTF-8. Choose another folder with `--data`.",
                data.display()
            )
        })?;
        let settings = json!({
            "name": format!("n{node}"),
            "data-dir": data_dir,
            "listen-peer-urls": url(ports.peer),
            "initial-advertise-peer-urls": url(ports.gate),
            "listen-client-urls": url(ports.client),
            "advertise-client-urls": url(ports.client),
            "initial-cluster": members,
            "initial-cluster-state": state,
            "initial-cluster-token": "kvorum",
            "heartbeat-interval": self.pace.heartbeat().as_millis(),
            "election-timeout": self.pace.election_timeout().as_millis(),
            "logger": "zap",
            "log-level": "warn",
        });
        let file = data.with_extension("json");
        command.args(settings::arguments(&self.program.version, settings, &file)?);
        // These variables belong to the user's own etcd. `ETCD_CONFIG_FILE` overrides all flags,
        // even the data folder.
        for (name, _) in std::env::vars_os() {
            if name.to_string_lossy().to_ascii_uppercase().starts_with("ETCD_") {
                command.env_remove(name);
            }
        }
        // Etcd refuses to start on some architectures without this variable, though it works there.
        command.env("ETCD_UNSUPPORTED_ARCH", std::env::consts::ARCH.replace("aarch64", "arm64"));
        Ok(command)
    }

    /// Kills a member's process and waits for its exit. Returns whether it was running.
    pub(super) fn kill(&self, node: u32) -> bool {
        lock(&self.running).remove(&node).is_some()
    }

    /// Pauses or resumes a process. Fails if it is down or already in that state.
    pub(super) fn pause(&self, node: u32, is_paused: bool) -> Result<()> {
        let mut running = lock(&self.running);
        let Some(member) = running.get_mut(&node) else { bail!("n{node} is down") };
        if member.is_paused == is_paused {
            bail!("n{node} is already {}", if is_paused { "paused" } else { "running" });
        }
        member.process.pause(is_paused)?;
        member.is_paused = is_paused;
        Ok(())
    }

    pub(super) fn ids(&self) -> Vec<u32> {
        lock(&self.running).values().map(|member| member.process.id()).collect()
    }

    pub(super) fn runs(&self, node: u32) -> bool {
        lock(&self.running).contains_key(&node)
    }

    /// Whether the member runs and is not paused.
    pub(super) fn is_up(&self, node: u32) -> bool {
        lock(&self.running).get(&node).is_some_and(|running| !running.is_paused)
    }

    /// Deletes a member's data.
    pub(super) fn wipe(&self, node: u32) -> Result<()> {
        let folder = self.data(node);
        if folder.exists() {
            fs::remove_dir_all(&folder)
                .with_context(|| format!("Can't remove {}.", folder.display()))?;
        }
        Ok(())
    }

    /// Whether a member has anything on its disk.
    pub(super) fn has_data(&self, node: u32) -> bool {
        self.data(node).exists()
    }

    /// The fatal error in a member's log; empty if there is none.
    pub(super) fn fatal_error(&self, node: u32) -> String {
        fatal_error(&self.log(node))
    }

    fn data(&self, node: u32) -> PathBuf {
        self.folder.join(format!("n{node}"))
    }

    fn log(&self, node: u32) -> PathBuf {
        self.folder.join(format!("n{node}.log"))
    }
}

/// Records each process that exits on its own, for as long as the cluster exists.
async fn record_exits(running: Weak<Mutex<Running>>, journal: Arc<Journal>) {
    loop {
        sleep(EXIT_POLL_INTERVAL).await;
        let Some(running) = running.upgrade() else { return };
        let ended: Vec<_> =
            lock(&running).extract_if(.., |_, member| member.process.ended().is_some()).collect();
        for (node, mut member) in ended {
            let said = match member.process.ended().and_then(platform::ending_signal) {
                Some(signal) => format!("killed by signal {signal}"),
                None => fatal_error(&member.log),
            };
            journal.record(TraceEventKind::Ended { node, said });
        }
    }
}

/// The last fatal error in a log. Etcd writes each line as JSON, with `msg` and `error`.
fn fatal_error(log: &Path) -> String {
    let text = fs::read_to_string(log).unwrap_or_default();
    let reason = |line: &str| {
        let line: serde_json::Value = serde_json::from_str(line).ok()?;
        let word = |name: &str| line.get(name).and_then(|value| value.as_str()).unwrap_or_default();
        let is_last = matches!(word("level"), "fatal" | "panic");
        is_last.then(|| format!("{} {}", word("msg"), word("error")).trim().to_string())
    };
    text.lines().rev().find_map(reason).unwrap_or_default()
}
