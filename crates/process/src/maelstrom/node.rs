//! Runs a node's process: feeds its stdin, routes the messages on its stdout, and records its
//! stderr and its exit. Restarting a node creates a new [`Node`].

use std::collections::BTreeSet;
use std::process::ExitStatus;
use std::sync::{Arc, Mutex};
use std::time::Duration;

use anyhow::{Context, Result, anyhow};
use futures_util::future::maybe_done;
use kvorum_trace::TraceEventKind;
use tokio::io::AsyncWriteExt;
use tokio::process::{ChildStderr, ChildStdin, ChildStdout};
use tokio::sync::oneshot;
use tokio::task::JoinHandle;
use tokio::time::{sleep, sleep_until, timeout};

use super::line_reader::{LineReader, MAX_BYTES_PER_SECOND, MAX_LINE_BYTES};
use super::protocol::{self, Message, Reply, is_better_exit_reason, printable_excerpt};
use super::router::{Inbox, MessageRouter};
use super::{NodeNames, Options};
use crate::live::{Journal, problem_kind};
use crate::lock;
use crate::system::platform;
use crate::system::supervisor::{EXIT_POLL_INTERVAL, Process};

/// The rate limit, which applies to stdout and stderr separately.
const MAX_LINES_PER_SECOND: usize = 2_000;

/// The rate limit for stdout under Maelstrom's conventions. It's higher because `--rate` can ask
/// for far more requests than other fault-injection runs send.
const MAX_MAELSTROM_MESSAGES_PER_SECOND: usize = 20_000;

/// Lines on stderr are shortened to this length.
const MAX_STDERR_CHARS: usize = 1_000;

/// How many kinds of problems the trace records for each process.
const MAX_PROBLEM_KINDS: usize = 5;

/// How long to keep reading a process's output after it has exited.
const FINAL_OUTPUT_TIMEOUT: Duration = Duration::from_secs(1);

const BYTES_PER_MIB: usize = 1024 * 1024;
const BYTE_ORDER_MARK: char = '\u{feff}';

/// A node whose process has been started. Dropping it kills the process and discards any unread
/// output.
pub(super) struct Node {
    process: Arc<NodeProcess>,
    io_task: JoinHandle<()>,
    pub(super) is_paused: bool,
}

/// The part of a [`Node`] that it shares with its I/O task.
struct NodeProcess {
    node: u32,
    names: NodeNames,
    max_messages_per_second: usize,
    journal: Arc<Journal>,
    router: Arc<MessageRouter>,
    state: Mutex<ProcessState>,
}

#[derive(Default)]
struct ProcessState {
    /// `None` once the process has exited or been killed.
    child: Option<Process>,
    has_exited: bool,
    is_initialized: bool,
    recorded_problem_kinds: BTreeSet<String>,
    /// The line on stderr that would best explain an exit.
    exit_reason: String,
}

impl Node {
    /// Starts the node's process, with `init` as the first message in its inbox.
    pub(super) fn start(
        node: u32,
        options: &Options,
        journal: &Arc<Journal>,
        router: &Arc<MessageRouter>,
    ) -> Result<Self> {
        let folder = options.node_folder(node);
        std::fs::create_dir_all(&folder)
            .with_context(|| format!("Can't write to {}.", folder.display()))?;

        let (child, pipes) = options.program.start(&folder)?;
        let stdin = ChildStdin::from_std(pipes.stdin)?;
        let stdout = ChildStdout::from_std(pipes.stdout)?;
        let stderr = ChildStderr::from_std(pipes.stderr)?;

        let inbox = router.open_inbox(node);
        let init_reply = router
            .send_client_request(0, node, protocol::init_body(node, options.names()))
            .context("can't send `init` to the new node")?;

        let max_messages_per_second = if options.follows_maelstrom() {
            MAX_MAELSTROM_MESSAGES_PER_SECOND
        } else {
            MAX_LINES_PER_SECOND
        };
        let process = Arc::new(NodeProcess {
            node,
            names: options.names(),
            max_messages_per_second,
            journal: Arc::clone(journal),
            router: Arc::clone(router),
            state: Mutex::new(ProcessState { child: Some(child), ..ProcessState::default() }),
        });

        let init_timeout = options.init_timeout();
        let task_process = Arc::clone(&process);
        let io_task = tokio::spawn(async move {
            let send_input = async {
                tokio::join!(
                    copy_inbox_to_stdin(inbox, stdin),
                    task_process.wait_for_init(init_reply, init_timeout)
                )
            };
            task_process.run_until_exit(send_input, stdout, stderr).await;
        });
        Ok(Self { process, io_task, is_paused: false })
    }

    /// Whether the process is running or paused. This stays true until its exit is recorded.
    pub(super) fn is_alive(&self) -> bool {
        !lock(&self.process.state).has_exited
    }

    /// Whether the node has responded to `init` and is still alive.
    pub(super) fn is_ready(&self) -> bool {
        self.is_alive() && lock(&self.process.state).is_initialized
    }

    pub(super) fn process_id(&self) -> Option<u32> {
        lock(&self.process.state).child.as_ref().map(Process::id)
    }

    pub(super) fn set_paused(&mut self, is_paused: bool) -> Result<()> {
        if let Some(child) = &lock(&self.process.state).child {
            child.set_paused(is_paused)?;
        }
        self.is_paused = is_paused;
        Ok(())
    }

    /// Reports that this node has violated the protocol.
    pub(super) fn report_problem(&self, sentence: String) {
        self.process.report_problem(sentence);
    }
}

impl Drop for Node {
    fn drop(&mut self) {
        self.io_task.abort();
        self.process.router.close_inbox(self.process.node);
        self.process.kill();
    }
}

impl NodeProcess {
    /// Runs `send_input` and reads the process's output until the process exits on its own. Then
    /// records the exit.
    async fn run_until_exit(
        &self,
        send_input: impl Future,
        stdout: ChildStdout,
        stderr: ChildStderr,
    ) {
        // `maybe_done` lets us await this again below, even if it has already finished.
        let mut read_output = std::pin::pin!(maybe_done(async {
            tokio::join!(self.route_stdout(stdout), self.record_stderr(stderr))
        }));
        let handle_io = async {
            tokio::join!(send_input, read_output.as_mut());
            // A process can close its pipes and keep running, so only an exit ends the wait.
            std::future::pending().await
        };
        let status = tokio::select! {
            status = self.wait_for_exit() => status,
            never = handle_io => never,
        };
        self.router.close_inbox(self.node);

        // Kill the process's children, so that the pipes close and the last lines can be read. The
        // timeout covers a child that has left the process group.
        self.kill();
        let _ = timeout(FINAL_OUTPUT_TIMEOUT, read_output).await;

        let said = self.describe_exit(status);
        lock(&self.state).has_exited = true;
        self.journal.record(TraceEventKind::Ended { node: self.node, said });
    }

    /// Kills the process and its children, by dropping its handle.
    fn kill(&self) {
        lock(&self.state).child = None;
    }

    async fn wait_for_exit(&self) -> ExitStatus {
        loop {
            let exit_status = lock(&self.state).child.as_mut().and_then(Process::exit_status);
            match exit_status {
                Some(status) => return status,
                None => sleep(EXIT_POLL_INTERVAL).await,
            }
        }
    }

    /// Says how the process exited, and quotes the line on stderr that best explains why.
    fn describe_exit(&self, status: ExitStatus) -> String {
        let cause = match (status.code(), platform::terminating_signal(status)) {
            (None, Some(signal)) => format!("killed by signal {signal}"),
            (code, _) => format!("exit status {}", code.unwrap_or_default()),
        };

        let reason = printable_excerpt(&lock(&self.state).exit_reason, 200);
        if reason.is_empty() { cause } else { format!("{cause}, after printing `{reason}`") }
    }

    /// Marks the node as initialized once it sends `init_ok`. A late response is reported as a
    /// problem, but it still counts.
    async fn wait_for_init(&self, mut init_reply: oneshot::Receiver<Reply>, time_limit: Duration) {
        let reply = match timeout(time_limit, &mut init_reply).await {
            Ok(reply) => reply,
            Err(_) => {
                self.report_problem(format!(
                    "it didn't respond to `init` (line 1 of its input) within {} s. It must \
                     print `init_ok` on a single line and flush stdout.",
                    time_limit.as_secs_f32()
                ));
                init_reply.await
            }
        };
        let Ok(Reply { body, .. }) = reply else { return };

        if body["type"] == "init_ok" {
            lock(&self.state).is_initialized = true;
        } else {
            let excerpt = printable_excerpt(&body.to_string(), 120);
            self.report_problem(format!(
                "it responded to `init` with `{excerpt}` instead of `init_ok`."
            ));
        }
    }

    /// Routes the messages on stdout until it closes. If the node sends too many, we stop reading
    /// for a moment. No messages are lost, because the process blocks while its pipe is full.
    async fn route_stdout(&self, stdout: ChildStdout) {
        let mut reader = LineReader::new(stdout);
        let mut has_reported_flood = false;

        while let Some(line) = reader.next_line().await {
            let result = if reader.is_truncated {
                Err(anyhow!("is longer than {} MiB.", MAX_LINE_BYTES / BYTES_PER_MIB))
            } else {
                self.route_line(&line)
            };
            if let Err(error) = result {
                self.report_problem(format!("line {} of its output {error:#}", reader.line_number));
            }

            if let Some(resume_at) = reader.throttled_until(self.max_messages_per_second) {
                if !has_reported_flood {
                    has_reported_flood = true;
                    self.report_problem(format!(
                        "it started flooding the network at line {} of its output. Kvorum is \
                         limiting it to {} messages and {} MiB per second.",
                        reader.line_number,
                        self.max_messages_per_second,
                        MAX_BYTES_PER_SECOND / BYTES_PER_MIB
                    ));
                }
                sleep_until(resume_at).await;
            }
        }
    }

    /// Parses a line from stdout and sends the message on its way. Blank lines are ignored.
    fn route_line(&self, line: &str) -> Result<()> {
        let line = line.trim_start_matches(BYTE_ORDER_MARK).trim();
        if line.is_empty() {
            return Ok(());
        }

        let message = Message::parse(line, self.node, self.names)?;
        self.router.route(self.node, message)
    }

    /// Records stderr in the journal until it closes. Lines over the rate limit are dropped,
    /// because logging must not slow a node down.
    async fn record_stderr(&self, stderr: ChildStderr) {
        let mut reader = LineReader::new(stderr);
        let mut has_reported_flood = false;

        while let Some(line) = reader.next_line().await {
            if reader.throttled_until(MAX_LINES_PER_SECOND).is_none() {
                self.record_stderr_line(&line);
            } else if !has_reported_flood {
                has_reported_flood = true;
                self.report_problem(format!(
                    "it started flooding stderr at line {}. Kvorum keeps {} lines per second \
                     and discards the rest.",
                    reader.line_number, MAX_LINES_PER_SECOND
                ));
            }
        }
    }

    /// Records a line without its color codes, shortening it if necessary. Blank lines are ignored.
    fn record_stderr_line(&self, raw_line: &str) {
        // This first cut leaves room for the color codes, which don't count toward the limit.
        let prefix = &raw_line[..raw_line.floor_char_boundary(8 * MAX_STDERR_CHARS)];
        let uncolored = anstream::adapter::strip_str(prefix).to_string();
        let line = printable_excerpt(&uncolored, MAX_STDERR_CHARS).trim_end().to_string();
        if line.is_empty() {
            return;
        }

        self.update_exit_reason(&line);
        self.journal.record(TraceEventKind::Printed { node: self.node, line });
    }

    fn update_exit_reason(&self, line: &str) {
        let mut state = lock(&self.state);
        if is_better_exit_reason(line, &state.exit_reason) {
            state.exit_reason = line.to_string();
        }
    }

    /// Counts a protocol violation for the report. The trace gets only the first problem of each
    /// kind, up to [`MAX_PROBLEM_KINDS`].
    fn report_problem(&self, mut sentence: String) {
        self.journal.count_problem(self.node, &sentence);

        let mut state = lock(&self.state);
        if state.recorded_problem_kinds.len() == MAX_PROBLEM_KINDS {
            return;
        }
        let is_new_kind = state.recorded_problem_kinds.insert(problem_kind(&sentence));
        if !is_new_kind {
            return;
        }
        if state.recorded_problem_kinds.len() == MAX_PROBLEM_KINDS {
            sentence += " Further problems with this process won't be reported.";
        }
        drop(state);

        self.journal.record(TraceEventKind::Problem { node: self.node, sentence });
    }
}

/// Writes each line in the inbox to stdin, until the inbox closes or a write fails.
async fn copy_inbox_to_stdin(mut inbox: Inbox, mut stdin: ChildStdin) {
    // Holding the permit counts the line toward the inbox's size until it has been written.
    while let Some((line, _permit)) = inbox.recv().await {
        if stdin.write_all(line.as_bytes()).await.is_err() {
            return;
        }
    }
}
