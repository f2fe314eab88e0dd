//! Collects a step's records, messages, and prints, within limits that stop a runaway program.

/// The limit on the combined size of a step's records and messages.
const MAX_BYTES: usize = 32 << 20;

// A step's prints are cut off after this many lines, and each line after this many bytes.
const MAX_PRINTS: usize = 200;
const MAX_PRINT_BYTES: usize = 1_000;

/// How many lines are kept from the report that Go prints when a program crashes.
const MAX_CRASH_LINES: usize = 400;

/// The prefixes of the records that stop a node.
const FATAL_RECORDS: [&str; 3] = ["[\"fail\"", "[\"stuck\"", "[\"refuse\""];

/// Something that a node wrote. `line` is the student's statement that most recently started.
#[derive(Clone)]
pub(crate) enum Output {
    /// A JSON record from the harness.
    Record { line: u32, bytes: Vec<u8> },
    /// A line that a Maelstrom program wrote to stdout.
    Message { line: u32, bytes: Vec<u8> },
    /// Any other line that the program printed.
    Print { line: u32, text: String },
}

/// Everything that a node has written during the current step.
#[derive(Clone, Default)]
pub(crate) struct Outputs {
    /// Whether stdout carries Maelstrom messages rather than prints.
    has_stdout_messages: bool,
    /// This is false while a step is being replayed.
    keeps_outputs: bool,
    pub(crate) items: Vec<Output>,
    /// Go's crash report, starting with its `panic:` or `fatal error:` line.
    pub(crate) crash_lines: Vec<String>,
    /// The step's last print, which is the reason for exiting if the program called `log.Fatal`.
    pub(crate) last_print: String,
    pub(crate) exit_status: Option<u32>,
    /// Whether the node has sent a message.
    pub(crate) has_sent: bool,
    /// Whether the records and messages have exceeded [`MAX_BYTES`].
    pub(crate) is_over_limit: bool,
    byte_count: usize,
    print_count: usize,
    partial_stdout: Vec<u8>,
    partial_stderr: Vec<u8>,
}

impl Outputs {
    pub(super) fn new(has_stdout_messages: bool) -> Self {
        Self { has_stdout_messages, ..Self::default() }
    }

    /// Forgets the previous step's outputs, except for lines that it didn't finish.
    pub(super) fn begin_step(&mut self, keeps_outputs: bool) {
        let partial_stdout = std::mem::take(&mut self.partial_stdout);
        let partial_stderr = std::mem::take(&mut self.partial_stderr);
        let empty = Self::new(self.has_stdout_messages);
        *self = Self { keeps_outputs, partial_stdout, partial_stderr, ..empty };
    }

    /// Adds a record from the harness. Returns `None` if the step must be aborted, either because
    /// the record stops the node or because the step has written too much.
    pub(super) fn add_record(&mut self, line: u32, bytes: Vec<u8>) -> Option<()> {
        if bytes.starts_with(b"[\"send\"") {
            self.has_sent = true;
        }
        let is_fatal = FATAL_RECORDS.iter().any(|prefix| bytes.starts_with(prefix.as_bytes()));

        self.count_bytes(bytes.len())?;
        self.push(Output::Record { line, bytes });
        if is_fatal { None } else { Some(()) }
    }

    /// Buffers bytes written to stdout or stderr, and turns each complete line into a message or a
    /// print. Returns `None` if the step has written too much.
    pub(super) fn write(&mut self, line: u32, is_stdout: bool, bytes: &[u8]) -> Option<()> {
        let is_message = is_stdout && self.has_stdout_messages;
        let max_line_bytes = if is_message { MAX_BYTES } else { MAX_PRINT_BYTES };

        for piece in bytes.split_inclusive(|byte| *byte == b'\n') {
            if is_message {
                self.count_bytes(piece.len())?;
            }

            let partial =
                if is_stdout { &mut self.partial_stdout } else { &mut self.partial_stderr };
            let room = max_line_bytes.saturating_sub(partial.len());
            partial.extend(piece.iter().take(room));
            if !piece.ends_with(b"\n") {
                continue;
            }

            let complete = std::mem::take(partial);
            if is_message {
                self.has_sent = true;
                self.push(Output::Message { line, bytes: complete });
            } else if self.keeps_outputs {
                self.add_print(line, without_colors(&String::from_utf8_lossy(&complete)));
            }
        }
        Some(())
    }

    /// Adds a printed line to the outputs, or to the crash report once Go has started one.
    fn add_print(&mut self, line: u32, text: String) {
        let starts_crash = text.starts_with("panic: ") || text.starts_with("fatal error: ");
        if starts_crash || !self.crash_lines.is_empty() {
            if self.crash_lines.len() < MAX_CRASH_LINES {
                self.crash_lines.push(text);
            }
            return;
        }

        // Skip blank lines and the Go runtime's own diagnostics.
        if text.is_empty() || text.starts_with("runtime: ") {
            return;
        }

        self.last_print.clone_from(&text);
        self.print_count += 1;
        if self.print_count <= MAX_PRINTS {
            self.push(Output::Print { line, text });
        } else if self.print_count == MAX_PRINTS + 1 {
            let text = "(further output from this step was omitted)".into();
            self.push(Output::Print { line, text });
        }
    }

    /// Counts bytes toward the step's limit, and returns `None` if they exceed it.
    fn count_bytes(&mut self, count: usize) -> Option<()> {
        self.byte_count += count;
        self.is_over_limit = self.byte_count > MAX_BYTES;
        if self.is_over_limit { None } else { Some(()) }
    }

    fn push(&mut self, output: Output) {
        if self.keeps_outputs {
            self.items.push(output);
        }
    }
}

/// Removes trailing whitespace and terminal control sequences, such as `ESC [ 3 2 m`.
fn without_colors(text: &str) -> String {
    let is_final_char = |character: char| ('@'..='~').contains(&character);

    let mut pieces = text.split("\u{1b}[");
    let mut plain = pieces.next().unwrap_or_default().to_owned();
    for piece in pieces {
        // A truncated print can end in the middle of a sequence.
        if let Some((_, after_sequence)) = piece.split_once(is_final_char) {
            plain.push_str(after_sequence);
        }
    }
    plain.trim_end().to_owned()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn ansi_color_codes_are_removed_even_if_they_are_cut_off() {
        for (colored, plain) in [
            ("\u{1b}[32mpeer 1\u{1b}[0m [ok]\n", "peer 1 [ok]"),
            ("a\u{1b}[1;38;5;208mé\u{1b}[K \u{1b}[m", "aé"),
            ("cut \u{1b}[3", "cut"),
        ] {
            assert_eq!(without_colors(colored), plain);
        }
    }
}
