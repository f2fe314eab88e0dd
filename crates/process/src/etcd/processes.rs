//! The members' processes. On Linux, the kernel kills them when the thread that started them ends, so none outlives
//! this process.

use std::collections::BTreeMap;
use std::fs::{self, File};
use std::path::{Path, PathBuf};
use std::process::Stdio;
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};

use anyhow::{Context, Result, bail};
use kvorum_trace::TraceEventKind;
use tokio::process::{Child, Command};
use tokio::sync::{mpsc, oneshot};

use super::cluster::Pace;
use super::executable::EtcdExecutable;
use super::ports::Ports;
use crate::live::Journal;
use crate::platform::{self, Signal};

struct RunningProcess {
    pid: u32,
    is_paused: bool,
    /// Asks the supervising task to kill the process. The task replies once the process has exited.
    end: mpsc::Sender<oneshot::Sender<()>>,
}

/// All processes, by their members' numbers.
pub(super) struct Processes {
    program: EtcdExecutable,
    folder: PathBuf,
    pace: Pace,
    journal: Arc<Journal>,
    running: Arc<Mutex<BTreeMap<u32, RunningProcess>>>,
}

/// How a member finds the others when it is started.
pub(super) struct InitialCluster {
    /// `n1=http://127.0.0.1:1234,...`, with itself.
    pub(super) initial_cluster: String,
    /// Whether the member joins an existing cluster.
    pub(super) exists: bool,
}

impl Processes {
    pub(super) fn new(
        program: EtcdExecutable,
        folder: PathBuf,
        pace: Pace,
        journal: Arc<Journal>,
    ) -> Self {
        Self { program, folder, pace, journal, running: Arc::default() }
    }

    fn lock(&self) -> MutexGuard<'_, BTreeMap<u32, RunningProcess>> {
        lock(&self.running)
    }

    /// Starts a member's process, and a task that supervises it.
    pub(super) fn start(&self, node: u32, ports: Ports, others: &InitialCluster) -> Result<()> {
        let log = self.log(node);
        let written =
            File::create(&log).with_context(|| format!("{} can't be written.", log.display()))?;
        let mut child = self
            .command(node, ports, others)
            .stdin(Stdio::null())
            .stdout(written.try_clone()?)
            .stderr(written)
            .kill_on_drop(true)
            .spawn()
            .with_context(|| format!("{} can't be started.", self.program.file.display()))?;
        let pid = child.id().context("A process stopped as soon as it started.")?;
        let (end, mut ends) = mpsc::channel::<oneshot::Sender<()>>(1);
        self.lock().insert(node, RunningProcess { pid, is_paused: false, end });
        let (running, journal) = (Arc::clone(&self.running), Arc::clone(&self.journal));
        tokio::spawn(async move {
            tokio::select! {
                ended = child.wait() => {
                    lock(&running).remove(&node);
                    let signal = ended.ok().and_then(platform::ending_signal);
                    let by_signal = signal.map(|signal| format!("by signal {signal}"));
                    let said = by_signal.unwrap_or_else(|| fatal_error(&log));
                    journal.record(TraceEventKind::Ended { node, said });
                }
                Some(answer) = ends.recv() => {
                    kill(&mut child).await;
                    lock(&running).remove(&node);
                    // The caller may have stopped waiting.
                    let _ = answer.send(());
                }
            }
        });
        Ok(())
    }

    fn command(&self, node: u32, ports: Ports, others: &InitialCluster) -> Command {
        let url = |port: u16| format!("http://127.0.0.1:{port}");
        let mut command = match cfg!(target_os = "linux") {
            // Make the kernel kill etcd when this process exits, for whatever reason.
            true => {
                let mut command = Command::new("setpriv");
                command.args(["--pdeathsig", "KILL"]).arg(&self.program.file);
                command
            }
            false => Command::new(&self.program.file),
        };
        let state = if others.exists { "existing" } else { "new" };
        let millis = |span: std::time::Duration| span.as_millis().to_string();
        let arguments = [
            ("name", format!("n{node}")),
            ("listen-peer-urls", url(ports.peer)),
            ("initial-advertise-peer-urls", url(ports.gate)),
            ("listen-client-urls", url(ports.client)),
            ("advertise-client-urls", url(ports.client)),
            ("initial-cluster", others.initial_cluster.clone()),
            ("initial-cluster-state", state.to_string()),
            ("initial-cluster-token", "kvorum".to_string()),
            ("heartbeat-interval", millis(self.pace.heartbeat())),
            ("election-timeout", millis(self.pace.election_timeout())),
            ("snapshot-count", self.pace.entries_for_a_snapshot().to_string()),
            ("logger", "zap".to_string()),
            ("log-level", "warn".to_string()),
        ];
        command.arg("--data-dir").arg(self.data(node));
        command.args(arguments.map(|(name, value)| format!("--{name}={value}")));
        // Etcd refuses to start on some architectures without this variable, though it works there.
        command.env("ETCD_UNSUPPORTED_ARCH", std::env::consts::ARCH.replace("aarch64", "arm64"));
        command
    }

    /// Kills a member's process and waits for its exit. Fails if it is not running.
    pub(super) async fn kill(&self, node: u32) -> Result<()> {
        let end = self.lock().get(&node).map(|running| running.end.clone());
        let end = end.with_context(|| format!("n{node} is already down"))?;
        let (answer, ended) = oneshot::channel();
        end.send(answer).await.ok().with_context(|| format!("n{node} has just stopped"))?;
        // The supervising task replies, or has ended because the process exited.
        let _ = ended.await;
        Ok(())
    }

    /// Pauses or resumes a process. Fails if it is down or already in that state.
    pub(super) fn pause(&self, node: u32, is_paused: bool) -> Result<()> {
        let mut running = self.lock();
        let Some(process) = running.get_mut(&node) else { bail!("n{node} is down") };
        if process.is_paused == is_paused {
            bail!("n{node} is already {}", if is_paused { "paused" } else { "running" });
        }
        platform::signal_process(
            process.pid,
            if is_paused { Signal::Pause } else { Signal::Resume },
        )?;
        process.is_paused = is_paused;
        Ok(())
    }

    pub(super) fn runs(&self, node: u32) -> bool {
        self.lock().contains_key(&node)
    }

    pub(super) fn is_paused(&self, node: u32) -> bool {
        self.lock().get(&node).is_some_and(|running| running.is_paused)
    }

    /// Deletes a member's data.
    pub(super) fn wipe(&self, node: u32) -> Result<()> {
        let folder = self.data(node);
        if folder.exists() {
            fs::remove_dir_all(&folder)
                .with_context(|| format!("{} can't be removed.", folder.display()))?;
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

async fn kill(child: &mut Child) {
    // An error means that it has already exited.
    let _ = child.kill().await;
}

fn lock(
    running: &Mutex<BTreeMap<u32, RunningProcess>>,
) -> MutexGuard<'_, BTreeMap<u32, RunningProcess>> {
    running.lock().unwrap_or_else(PoisonError::into_inner)
}

/// The last fatal error in a log. Etcd writes each line as JSON, with `msg` and `error`.
fn fatal_error(log: &Path) -> String {
    let text = fs::read_to_string(log).unwrap_or_default();
    let reason = |line: &str| {
        let line: serde_json::Value = serde_json::from_str(line).ok()?;
        let word = |name: &str| line.get(name).and_then(|it| it.as_str()).unwrap_or_default();
        let is_last = matches!(word("level"), "fatal" | "panic");
        is_last.then(|| format!("{} {}", word("msg"), word("error")).trim().to_string())
    };
    text.lines().rev().find_map(reason).unwrap_or_default()
}
