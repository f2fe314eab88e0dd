//! One incarnation of a node: the input and output of its process, from start to exit.

use std::collections::BTreeSet;
use std::process::ExitStatus;
use std::sync::{Arc, Mutex};
use std::time::Duration;

use anyhow::{Context, Result, anyhow};
use kvorum_trace::TraceEventKind;
use tokio::io::{AsyncBufReadExt, AsyncRead, AsyncReadExt, AsyncWriteExt, BufReader};
use tokio::process::{ChildStderr, ChildStdin, ChildStdout};
use tokio::sync::oneshot;
use tokio::task::{JoinHandle, coop};
use tokio::time::{Instant, sleep, sleep_until, timeout};

use super::protocol::{self, Message, Reply, explains_better, printable};
use super::router::{Inbox, MessageRouter};
use super::{NodeNames, Options};
use crate::live::{Journal, problem_kind};
use crate::lock;
use crate::system::platform;
use crate::system::supervisor::{EXIT_POLL_INTERVAL, Process};

/// The longest line that is read, in bytes.
const MAX_LINE_BYTES: usize = 4 * 1024 * 1024;

/// The rate limit of each pipe: lines and bytes per second.
const RATE_LIMIT: (usize, usize) = (2_000, 2 * MAX_LINE_BYTES);

/// The messages per second of a node under Maelstrom's conventions, whose `--rate` may be far above
/// that of other storms.
const MAELSTROM_MESSAGE_RATE: usize = 20_000;

/// How many characters of a line on stderr are kept.
const MAX_STDERR_CHARS: usize = 1_000;

/// How many kinds of problems of one process the trace gets.
const MAX_PROBLEMS: usize = 5;

/// A node whose process was started. Dropping it kills the process, and discards its unread output.
pub(super) struct Node {
    life: Arc<Incarnation>,
    task: JoinHandle<()>,
    pub(super) is_paused: bool,
}

struct Incarnation {
    node: u32,
    names: NodeNames,
    /// How many messages a second the node may print.
    message_rate: usize,
    journal: Arc<Journal>,
    router: Arc<MessageRouter>,
    state: Mutex<ProcessState>,
}

#[derive(Default)]
struct ProcessState {
    /// `None` once the process has exited or was killed.
    process: Option<Process>,
    has_ended: bool,
    is_ready: bool,
    /// The kinds of problems that were recorded.
    problems: BTreeSet<String>,
    /// The line on stderr that best explains an exit.
    exit_reason: String,
}

impl Node {
    /// Starts the process, and sends it `init` before anything else.
    pub(super) fn start(
        node: u32,
        options: &Options,
        journal: &Arc<Journal>,
        router: &Arc<MessageRouter>,
    ) -> Result<Self> {
        let folder = options.folder(node);
        std::fs::create_dir_all(&folder)
            .with_context(|| format!("Can't write to {}.", folder.display()))?;
        let (process, pipes) = options.program.start(&folder)?;
        let stdin = ChildStdin::from_std(pipes.stdin)?;
        let output = (ChildStdout::from_std(pipes.stdout)?, ChildStderr::from_std(pipes.stderr)?);
        let inbox = router.open(node);
        let init = router.call(0, node, protocol::init(node, options.names()));
        let init = init.context("can't send `init` to the new node")?;
        let message_rate =
            if options.follows_maelstrom() { MAELSTROM_MESSAGE_RATE } else { RATE_LIMIT.0 };
        let life = Arc::new(Incarnation {
            node,
            names: options.names(),
            message_rate,
            journal: Arc::clone(journal),
            router: Arc::clone(router),
            state: Mutex::new(ProcessState { process: Some(process), ..ProcessState::default() }),
        });
        let (of_task, time_limit) = (Arc::clone(&life), options.init_timeout());
        let task = tokio::spawn(async move {
            let talk =
                async { tokio::join!(feed(stdin, inbox), of_task.wait_for_init(init, time_limit)) };
            of_task.live(talk, output).await;
        });
        Ok(Self { life, task, is_paused: false })
    }

    /// Whether the process is alive, as far as the journal knows.
    pub(super) fn runs(&self) -> bool {
        !lock(&self.life.state).has_ended
    }

    /// Whether it has answered `init`, and still runs.
    pub(super) fn is_ready(&self) -> bool {
        self.runs() && lock(&self.life.state).is_ready
    }

    pub(super) fn process_id(&self) -> Option<u32> {
        lock(&self.life.state).process.as_ref().map(Process::id)
    }

    pub(super) fn pause(&mut self, is_paused: bool) -> Result<()> {
        lock(&self.life.state).process.iter().try_for_each(|process| process.pause(is_paused))?;
        self.is_paused = is_paused;
        Ok(())
    }

    /// Reports a protocol violation of this node.
    pub(super) fn report_problem(&self, sentence: String) {
        self.life.report_problem(sentence);
    }
}

impl Drop for Node {
    fn drop(&mut self) {
        self.task.abort();
        self.life.router.close(self.life.node);
        lock(&self.life.state).process = None;
    }
}

impl Incarnation {
    /// Drives the process's pipes until it exits on its own, and records the exit.
    async fn live(&self, talk: impl Future, (stdout, stderr): (ChildStdout, ChildStderr)) {
        let mut listening = std::pin::pin!(futures_util::future::maybe_done(async {
            tokio::join!(self.route(stdout), self.record(stderr))
        }));
        let working = async {
            tokio::join!(talk, listening.as_mut());
            std::future::pending().await
        };
        let status = tokio::select! {
            status = self.ended() => status,
            never = working => never,
        };
        self.router.close(self.node);
        // Kill its children, so that the pipes close and the last lines can be read. The timeout
        // covers a child that has left the process group.
        lock(&self.state).process = None;
        let _ = timeout(Duration::from_secs(1), listening).await;
        let how = match (status.code(), platform::ending_signal(status)) {
            (None, Some(signal)) => format!("killed by signal {signal}"),
            (code, _) => format!("exit status {}", code.unwrap_or_default()),
        };
        let words = printable(&lock(&self.state).exit_reason, 200);
        let said = if words.is_empty() { how } else { format!("{how}, after printing `{words}`") };
        lock(&self.state).has_ended = true;
        self.journal.record(TraceEventKind::Ended { node: self.node, said });
    }

    async fn ended(&self) -> ExitStatus {
        loop {
            let ended = lock(&self.state).process.as_mut().and_then(Process::ended);
            match ended {
                Some(status) => return status,
                None => sleep(EXIT_POLL_INTERVAL).await,
            }
        }
    }

    /// Waits for the answer to `init`.
    async fn wait_for_init(&self, mut init: oneshot::Receiver<Reply>, time_limit: Duration) {
        let answer = match timeout(time_limit, &mut init).await {
            Ok(answer) => answer,
            Err(_) => {
                self.report_problem(format!(
                    "it didn't respond to `init` (line 1 of its input) within {} s. It must \
                     print `init_ok` on a single line and flush stdout.",
                    time_limit.as_secs_f32()
                ));
                init.await
            }
        };
        let Ok(Reply { body: answer, .. }) = answer else { return };
        if answer["type"] == "init_ok" {
            lock(&self.state).is_ready = true;
        } else {
            let answer = printable(&answer.to_string(), 120);
            self.report_problem(format!(
                "it responded to `init` with `{answer}` instead of `init_ok`."
            ));
        }
    }

    /// Routes the messages on stdout. A flood is throttled without loss: the process blocks while
    /// its pipe is full.
    async fn route(&self, stdout: ChildStdout) {
        let (mut lines, mut has_flooded) = (Lines::new(stdout), false);
        while let Some(line) = lines.next().await {
            let sent = match line.trim_start_matches('\u{feff}').trim() {
                _ if lines.is_cut => Err(anyhow!("is longer than {} MB.", MAX_LINE_BYTES >> 20)),
                "" => Ok(()),
                line => Message::read(line, self.node, self.names)
                    .and_then(|message| self.router.send(self.node, message)),
            };
            if let Err(why) = sent {
                self.report_problem(format!("line {} of its output {why:#}", lines.number));
            }
            if let Some(until) = lines.is_too_fast(self.message_rate) {
                if !std::mem::replace(&mut has_flooded, true) {
                    self.report_problem(format!(
                        "it started flooding the network at line {} of its output. Kvorum is \
                         limiting it to {} messages and {} MB per second.",
                        lines.number,
                        self.message_rate,
                        RATE_LIMIT.1 >> 20
                    ));
                }
                sleep_until(until).await;
            }
        }
    }

    /// Records stderr in the journal. Excess lines are dropped, because logging must not slow a
    /// node down.
    async fn record(&self, stderr: ChildStderr) {
        let (mut lines, mut has_flooded) = (Lines::new(stderr), false);
        while let Some(line) = lines.next().await {
            if lines.is_too_fast(RATE_LIMIT.0).is_some() {
                if !std::mem::replace(&mut has_flooded, true) {
                    self.report_problem(format!(
                        "it started flooding stderr at line {}. Kvorum keeps {} lines per second \
                         and discards the rest.",
                        lines.number, RATE_LIMIT.0
                    ));
                }
                continue;
            }
            // Leave room for color codes, which are stripped next.
            let line = &line[..line.floor_char_boundary(8 * MAX_STDERR_CHARS)];
            let line = printable(&anstream::adapter::strip_str(line).to_string(), MAX_STDERR_CHARS);
            let line = line.trim_end().to_string();
            if !line.is_empty() {
                self.remember(&line);
                self.journal.record(TraceEventKind::Printed { node: self.node, line });
            }
        }
    }

    fn remember(&self, line: &str) {
        let mut state = lock(&self.state);
        if explains_better(line, &state.exit_reason) {
            state.exit_reason = line.to_string();
        }
    }

    /// Counts a problem, and records it if it is the first of its kind.
    fn report_problem(&self, mut sentence: String) {
        self.journal.count_problem(self.node, &sentence);
        let mut state = lock(&self.state);
        if state.problems.len() == MAX_PROBLEMS || !state.problems.insert(problem_kind(&sentence)) {
            return;
        }
        if state.problems.len() == MAX_PROBLEMS {
            sentence += " Further problems with this process won't be reported.";
        }
        drop(state);
        self.journal.record(TraceEventKind::Problem { node: self.node, sentence });
    }
}

/// Copies an inbox to the process's stdin, until a write fails.
async fn feed(mut stdin: ChildStdin, mut inbox: Inbox) {
    while let Some((line, _share)) = inbox.recv().await {
        if stdin.write_all(line.as_bytes()).await.is_err() {
            return;
        }
    }
}

/// The lines of a pipe, with bounded memory.
struct Lines<R> {
    pipe: BufReader<R>,
    /// The number of the last line, from 1.
    number: u64,
    /// Whether the last line was longer than [`MAX_LINE_BYTES`]. Its rest is skipped.
    is_cut: bool,
    /// The end of the current second, and the lines and bytes in it.
    second: (Instant, usize, usize),
}

impl<R: AsyncRead + Unpin> Lines<R> {
    fn new(pipe: R) -> Self {
        Self {
            pipe: BufReader::new(pipe),
            number: 0,
            is_cut: false,
            second: (Instant::now(), 0, 0),
        }
    }

    async fn next(&mut self) -> Option<String> {
        // Yield now and then, so that buffered lines don't starve the other nodes.
        coop::consume_budget().await;
        while self.is_cut {
            self.piece().await?;
        }
        let line = self.piece().await?;
        self.number += 1;
        let now = Instant::now();
        if now >= self.second.0 {
            self.second = (now + Duration::from_secs(1), 0, 0);
        }
        self.second.1 += 1;
        self.second.2 += line.len();
        Some(String::from_utf8_lossy(&line).into_owned())
    }

    /// Reads up to the next newline, but at most [`MAX_LINE_BYTES`] bytes.
    async fn piece(&mut self) -> Option<Vec<u8>> {
        let mut bytes = Vec::new();
        let read = (&mut self.pipe)
            .take(MAX_LINE_BYTES as u64)
            .read_until(b'\n', &mut bytes)
            .await
            .ok()?;
        self.is_cut = read == MAX_LINE_BYTES && !bytes.ends_with(b"\n");
        (read > 0).then_some(bytes)
    }

    /// The end of the current second, if the rate limit was exceeded in it.
    fn is_too_fast(&self, max_lines: usize) -> Option<Instant> {
        let (until, lines, bytes) = self.second;
        (lines > max_lines || bytes > RATE_LIMIT.1).then_some(until)
    }
}
