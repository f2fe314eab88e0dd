//! Exchanges lines with a node's process synchronously. Real time is used only to detect a program
//! that hangs.

use std::io::{self, BufRead, ErrorKind, Read, Write};
use std::path::Path;
use std::thread::sleep;
use std::time::{Duration, Instant};

use super::StepError;
use crate::maelstrom::{NodeCommand, Pipes};
use crate::system::platform;
use crate::system::supervisor::Process;

const STEP_TIMEOUT: Duration = Duration::from_secs(10);
/// The first step gets more time, because the program may have to be compiled.
const FIRST_STEP_TIMEOUT: Duration = Duration::from_secs(60);

/// After a process closes stdout, we check for its exit status this many times, 1 ms apart.
const MAX_EXIT_POLLS: usize = 2_000;

/// A step fails if it writes more than this to stdout.
const MAX_STDOUT_BYTES: usize = 5_000_000;

/// Only this much is kept from the end of a step's stderr.
const MAX_STDERR_BYTES: usize = 64 * 1024;

pub(super) struct ProcessIo {
    process: Process,
    pipes: Pipes,
    /// Input that hasn't fit into the stdin pipe yet.
    unsent_input: Vec<u8>,
    /// What the current step has written to stdout.
    stdout: Vec<u8>,
    /// How many bytes of `stdout` have already been returned as lines.
    stdout_consumed: usize,
    stderr: Vec<u8>,
    read_buffer: Vec<u8>,
    step_started_at: Instant,
    step_timeout: Duration,
}

#[expect(clippy::disallowed_methods, reason = "a run never depends on it")]
fn real_time() -> Instant {
    Instant::now()
}

impl ProcessIo {
    /// Starts `program` with `folder` as its data folder.
    pub(super) fn start(program: &NodeCommand, folder: &Path) -> anyhow::Result<Self> {
        let (process, pipes) = program.start(folder)?;
        platform::set_nonblocking(&pipes.stdin, &pipes.stderr)?;
        Ok(Self {
            process,
            pipes,
            unsent_input: Vec::new(),
            stdout: Vec::new(),
            stdout_consumed: 0,
            stderr: Vec::new(),
            read_buffer: vec![0; MAX_STDERR_BYTES],
            step_started_at: real_time(),
            step_timeout: FIRST_STEP_TIMEOUT,
        })
    }

    /// Sends a step's input to the process, and restarts the timeout.
    pub(super) fn begin_step(&mut self, input_line: &str) {
        let has_responded_before = self.stdout_consumed > 0;
        if has_responded_before {
            self.step_timeout = STEP_TIMEOUT;
        }
        self.step_started_at = real_time();

        self.stdout.drain(..self.stdout_consumed);
        self.stdout_consumed = 0;

        self.unsent_input.extend_from_slice(input_line.as_bytes());
        self.unsent_input.push(b'\n');
        self.write_stdin();
    }

    /// Waits for the next line on stdout, and returns it without its newline.
    pub(super) fn read_line(&mut self) -> Result<String, StepError> {
        let mut line_end = self.stdout_consumed;
        loop {
            // Advance past the next newline, or to the end if there isn't one yet.
            let mut unsearched = &self.stdout[line_end..];
            line_end += unsearched.skip_until(b'\n').unwrap_or_default();
            if let Some(line) = self.stdout[self.stdout_consumed..line_end].strip_suffix(b"\n") {
                self.stdout_consumed = line_end;
                return Ok(String::from_utf8_lossy(line).into_owned());
            }

            if self.stdout.len() > MAX_STDOUT_BYTES {
                let megabytes = MAX_STDOUT_BYTES / 1_000_000;
                return Err(StepError::Fatal(format!(
                    "it wrote more than {megabytes} MB in one step."
                )));
            }
            self.wait_for_stdout()?;
        }
    }

    /// Returns the complete lines that the process has printed to stderr since the last call.
    pub(super) fn take_stderr_lines(&mut self) -> Vec<String> {
        self.read_stderr();

        let last_newline = self.stderr.iter().rposition(|byte| *byte == b'\n');
        let complete_len = last_newline.map_or(0, |index| index + 1);
        let text = String::from_utf8_lossy(&self.stderr[..complete_len]).into_owned();
        self.stderr.drain(..complete_len);
        text.lines().map(str::to_owned).collect()
    }

    /// Writes as much of the unsent input as the pipe accepts without blocking.
    fn write_stdin(&mut self) {
        match self.pipes.stdin.write(&self.unsent_input) {
            Ok(sent_len) => {
                self.unsent_input.drain(..sent_len);
            }
            Err(error) if error.kind() == ErrorKind::WouldBlock => {}
            // The process has exited, which we'll report when we read stdout.
            Err(_) => self.unsent_input.clear(),
        }
    }

    /// Reads from stderr without blocking, and returns whether the pipe is still open.
    fn read_stderr(&mut self) -> bool {
        let Ok(len) = self.pipes.stderr.read(&mut self.read_buffer) else { return true };
        self.stderr.extend_from_slice(&self.read_buffer[..len]);

        let excess_len = self.stderr.len().saturating_sub(MAX_STDERR_BYTES);
        self.stderr.drain(..excess_len);
        len > 0
    }

    /// Waits for more output on stdout. Meanwhile, this keeps writing stdin and reading stderr, so
    /// that the process never blocks on those pipes.
    fn wait_for_stdout(&mut self) -> Result<(), StepError> {
        let mut is_stderr_open = true;
        while let Some(time_left) = self.time_left_in_step() {
            let has_unsent_input = !self.unsent_input.is_empty();
            let stderr = is_stderr_open.then_some(&self.pipes.stderr);
            let stdin = has_unsent_input.then_some(&self.pipes.stdin);
            let is_stdout_ready =
                platform::wait_for_pipes(&self.pipes.stdout, stderr, stdin, time_left)
                    .map_err(read_error)?;
            if is_stdout_ready {
                return self.read_stdout();
            }

            is_stderr_open = self.read_stderr();
            if has_unsent_input {
                self.write_stdin();
            }
        }

        // The process may have exited while one of its children keeps the pipes open.
        if self.process.exit_status().is_some() {
            return Err(self.wait_for_exit());
        }
        Err(StepError::Fatal(format!(
            "it didn't print `done` within {} s of real time. Check for an infinite loop or \
             unflushed output.",
            self.step_timeout.as_secs()
        )))
    }

    fn time_left_in_step(&self) -> Option<Duration> {
        self.step_timeout.checked_sub(real_time() - self.step_started_at)
    }

    /// Reads the available bytes from stdout. Fails if the process has closed it.
    fn read_stdout(&mut self) -> Result<(), StepError> {
        let len = self.pipes.stdout.read(&mut self.read_buffer).map_err(read_error)?;
        if len == 0 {
            return Err(self.wait_for_exit());
        }
        self.stdout.extend_from_slice(&self.read_buffer[..len]);
        Ok(())
    }

    /// Waits briefly for the exit status of a process whose output has ended, and returns the error
    /// to report.
    fn wait_for_exit(&mut self) -> StepError {
        let status = (0..MAX_EXIT_POLLS).find_map(|_| {
            sleep(Duration::from_millis(1));
            self.process.exit_status()
        });

        // Complete the last line of stderr, or `take_stderr_lines` would leave it out.
        self.read_stderr();
        if self.stderr.last().is_some_and(|byte| *byte != b'\n') {
            self.stderr.push(b'\n');
        }

        StepError::Exited(match status {
            Some(status) => format!("its process exited ({status})"),
            None => "its process closed stdout".to_owned(),
        })
    }
}

fn read_error(error: io::Error) -> StepError {
    StepError::Fatal(format!("its output can't be read: {error}"))
}
