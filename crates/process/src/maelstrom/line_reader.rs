//! Reads a process's output line by line. It limits the length of a line and measures the rate of
//! output, so that a runaway program can't exhaust Kvorum's memory.

use std::time::Duration;

use tokio::io::{AsyncBufReadExt, AsyncRead, AsyncReadExt, BufReader};
use tokio::task::coop;
use tokio::time::Instant;

pub(super) const MAX_LINE_BYTES: usize = 4 * 1024 * 1024;
pub(super) const MAX_BYTES_PER_SECOND: usize = 2 * MAX_LINE_BYTES;

pub(super) struct LineReader<R> {
    pipe: BufReader<R>,
    /// The number of the line that was read last, counting from 1.
    pub(super) line_number: u64,
    /// Whether that line was longer than [`MAX_LINE_BYTES`].
    pub(super) is_truncated: bool,
    window: RateWindow,
}

/// How much has been read during one second.
struct RateWindow {
    ends_at: Instant,
    lines: usize,
    bytes: usize,
}

impl<R: AsyncRead + Unpin> LineReader<R> {
    pub(super) fn new(pipe: R) -> Self {
        Self {
            pipe: BufReader::new(pipe),
            line_number: 0,
            is_truncated: false,
            window: RateWindow { ends_at: Instant::now(), lines: 0, bytes: 0 },
        }
    }

    /// Reads the next line, including its newline. Returns `None` once the pipe closes or fails.
    pub(super) async fn next_line(&mut self) -> Option<String> {
        // Yield now and then, so that buffered lines don't starve the other nodes.
        coop::consume_budget().await;

        // Skip the rest of the previous line if it was too long.
        while self.is_truncated {
            self.read_chunk().await?;
        }
        let line = self.read_chunk().await?;
        self.line_number += 1;

        let now = Instant::now();
        if now >= self.window.ends_at {
            self.window = RateWindow { ends_at: now + Duration::from_secs(1), lines: 0, bytes: 0 };
        }
        self.window.lines += 1;
        self.window.bytes += line.len();

        Some(String::from_utf8_lossy(&line).into_owned())
    }

    /// Reads through the next newline, but no more than [`MAX_LINE_BYTES`].
    async fn read_chunk(&mut self) -> Option<Vec<u8>> {
        let mut chunk = Vec::new();
        let mut limited_pipe = (&mut self.pipe).take(MAX_LINE_BYTES as u64);
        let length = limited_pipe.read_until(b'\n', &mut chunk).await.ok()?;

        self.is_truncated = length == MAX_LINE_BYTES && !chunk.ends_with(b"\n");
        (length > 0).then_some(chunk)
    }

    /// If the process has printed too many lines or bytes in the current second, returns when that
    /// second ends.
    pub(super) fn throttled_until(&self, max_lines_per_second: usize) -> Option<Instant> {
        let is_over_limit =
            self.window.lines > max_lines_per_second || self.window.bytes > MAX_BYTES_PER_SECOND;
        is_over_limit.then_some(self.window.ends_at)
    }
}
