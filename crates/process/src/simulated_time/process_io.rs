//! Synchronous line I/O with a node's process. Real time is used only to detect a program that
//! hangs.

use std::io::{self, BufRead, ErrorKind, Read, Write};
use std::mem::take;
use std::path::Path;
use std::thread::sleep;
use std::time::{Duration, Instant};

use super::StepError;
use crate::maelstrom::{NodeCommand, Pipes};
use crate::system::platform;
use crate::system::supervisor::Process;

/// The timeout of a step. The first step gets longer, since the program may have to be compiled.
const STEP_TIMEOUT: Duration = Duration::from_secs(10);
const FIRST_STEP_TIMEOUT: Duration = Duration::from_secs(60);

/// The limit of a step's output on stdout.
const MAX_STDOUT_BYTES: usize = 5_000_000;

/// Only this many of the last bytes of a step's stderr are kept.
const MAX_STDERR_BYTES: usize = 64 * 1024;

pub(super) struct ProcessIo {
    process: Process,
    pipes: Pipes,
    unsent: Vec<u8>,
    /// The step's output on stdout. The first `taken` bytes were already returned as lines.
    output: Vec<u8>,
    taken: usize,
    printed: Vec<u8>,
    buffer: Vec<u8>,
    began: Instant,
    timeout: Duration,
}

#[expect(clippy::disallowed_methods, reason = "a run never depends on it")]
fn real_time() -> Instant {
    Instant::now()
}

impl ProcessIo {
    pub(super) fn start(program: &NodeCommand, folder: &Path) -> anyhow::Result<Self> {
        let (process, pipes) = program.start(folder)?;
        platform::set_nonblocking(&pipes.stdin, &pipes.stderr)?;
        Ok(Self {
            process,
            pipes,
            unsent: Vec::new(),
            output: Vec::new(),
            taken: 0,
            printed: Vec::new(),
            buffer: vec![0; MAX_STDERR_BYTES],
            began: real_time(),
            timeout: FIRST_STEP_TIMEOUT,
        })
    }

    /// Begins a step with this line.
    pub(super) fn send_line(&mut self, line: &str) {
        if self.taken > 0 {
            self.timeout = STEP_TIMEOUT;
        }
        self.output.drain(..take(&mut self.taken));
        self.began = real_time();
        self.unsent.extend_from_slice(line.as_bytes());
        self.unsent.push(b'\n');
        self.send();
    }

    /// Waits for the next line of stdout.
    pub(super) fn line(&mut self) -> Result<String, StepError> {
        let mut searched = self.taken;
        loop {
            let mut rest = &self.output[searched..];
            searched += rest.skip_until(b'\n').unwrap_or_default();
            if let Some(line) = self.output[self.taken..searched].strip_suffix(b"\n") {
                self.taken = searched;
                return Ok(String::from_utf8_lossy(line).into_owned());
            }
            if self.output.len() > MAX_STDOUT_BYTES {
                let megabytes = MAX_STDOUT_BYTES / 1_000_000;
                return Err(StepError::Fatal(format!(
                    "it wrote more than {megabytes} MB in one step."
                )));
            }
            self.receive()?;
        }
    }

    /// The whole lines on stderr since the last call.
    pub(super) fn take_printed(&mut self) -> Vec<String> {
        self.read_stderr();
        let whole = self.printed.iter().rposition(|byte| *byte == b'\n').map_or(0, |at| at + 1);
        let text = String::from_utf8_lossy(&self.printed[..whole]).into_owned();
        self.printed.drain(..whole);
        text.lines().map(str::to_owned).collect()
    }

    fn send(&mut self) {
        match self.pipes.stdin.write(&self.unsent) {
            Ok(sent) => {
                self.unsent.drain(..sent);
            }
            Err(error) if error.kind() == ErrorKind::WouldBlock => {}
            // The process has exited; reading stdout will report that.
            Err(_) => self.unsent.clear(),
        }
    }

    /// Reads the available bytes from stderr. Returns whether it is still open.
    fn read_stderr(&mut self) -> bool {
        let read = self.pipes.stderr.read(&mut self.buffer);
        if let Ok(count) = read {
            self.printed.extend_from_slice(&self.buffer[..count]);
            self.printed.drain(..self.printed.len().saturating_sub(MAX_STDERR_BYTES));
        }
        !matches!(read, Ok(0))
    }

    /// Waits for more output on stdout. Meanwhile it serves the other pipes, so that the process
    /// never blocks on them.
    fn receive(&mut self) -> Result<(), StepError> {
        let failed =
            |error: io::Error| StepError::Fatal(format!("its output can't be read: {error}"));
        let mut has_stderr = true;
        while let Some(left) = self.timeout.checked_sub(real_time() - self.began) {
            let has_unsent = !self.unsent.is_empty();
            let Pipes { stdin, stdout, stderr } = &self.pipes;
            let (stderr, stdin) = (has_stderr.then_some(stderr), has_unsent.then_some(stdin));
            if platform::wait_for_pipes(stdout, stderr, stdin, left).map_err(failed)? {
                let count = self.pipes.stdout.read(&mut self.buffer).map_err(failed)?;
                self.output.extend_from_slice(&self.buffer[..count]);
                return if count == 0 { Err(self.ended()) } else { Ok(()) };
            }
            has_stderr = self.read_stderr();
            if has_unsent {
                self.send();
            }
        }
        // The process may have exited while a child keeps the pipes open.
        if self.process.ended().is_some() {
            return Err(self.ended());
        }
        Err(StepError::Fatal(format!(
            "it didn't print `done` within {} s of real time. Check for an infinite loop or \
             unflushed output.",
            self.timeout.as_secs()
        )))
    }

    /// Waits briefly for the exit of a process that has closed stdout.
    fn ended(&mut self) -> StepError {
        let status = (0..2_000).find_map(|_| {
            sleep(Duration::from_millis(1));
            self.process.ended()
        });
        self.read_stderr();
        if self.printed.last().is_some_and(|last| *last != b'\n') {
            self.printed.push(b'\n');
        }
        StepError::Ended(match status {
            Some(status) => format!("its process exited ({status})"),
            None => "its process closed stdout".to_owned(),
        })
    }
}
