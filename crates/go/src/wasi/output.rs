//! Collects what a node writes in a step.

/// The most bytes of all records and messages of a step.
const MAX_BYTES: usize = 32 << 20;

/// The prints of a step that are kept, and the bytes of each.
const MAX_PRINTS: usize = 200;
const MAX_PRINT_BYTES: usize = 1_000;

/// The lines that are kept of the stack traces with which Go ends a program.
const MAX_CRASH_LINES: usize = 400;

/// The beginnings of the records that end a node.
const LAST_RECORDS: [&str; 3] = ["[\"fail\"", "[\"stuck\"", "[\"refuse\""];

/// Something that a node has written, after the line of its last statement.
#[derive(Clone)]
pub(crate) enum Output {
    /// A record of the harness, in JSON.
    Record(u32, Vec<u8>),
    /// A line on the stdout of a program for Maelstrom.
    Message(u32, Vec<u8>),
    Print(u32, String),
}

#[derive(Clone, Default)]
pub(crate) struct Outputs {
    has_stdout_messages: bool,
    keeps_outputs: bool,
    pub(crate) all: Vec<Output>,
    /// The lines from Go's `panic:` or `fatal error:` on.
    pub(crate) crash: Vec<String>,
    /// The step's last print, which `log.Fatal` writes before it exits.
    pub(crate) last_print: String,
    pub(crate) exit_status: Option<u32>,
    pub(crate) has_sent: bool,
    pub(crate) is_too_much: bool,
    bytes: usize,
    prints: usize,
    /// The unfinished lines of stderr and stdout.
    pending: [Vec<u8>; 2],
}

impl Outputs {
    pub(super) fn new(has_stdout_messages: bool) -> Self {
        Self { has_stdout_messages, ..Self::default() }
    }

    pub(super) fn begin(&mut self, keeps_outputs: bool) {
        let pending = std::mem::take(&mut self.pending);
        *self = Self { keeps_outputs, pending, ..Self::new(self.has_stdout_messages) };
    }

    /// `None` if the step must end.
    pub(super) fn record(&mut self, line: u32, record: Vec<u8>) -> Option<()> {
        self.has_sent |= record.starts_with(b"[\"send\"");
        let is_last = LAST_RECORDS.iter().any(|start| record.starts_with(start.as_bytes()));
        self.count(record.len())?;
        self.keep(Output::Record(line, record));
        (!is_last).then_some(())
    }

    pub(super) fn write(&mut self, line: u32, is_stdout: bool, bytes: &[u8]) -> Option<()> {
        let (stream, is_message) = (usize::from(is_stdout), is_stdout && self.has_stdout_messages);
        for piece in bytes.split_inclusive(|byte| *byte == b'\n') {
            self.count(if is_message { piece.len() } else { 0 })?;
            let pending = &mut self.pending[stream];
            let room = if is_message { MAX_BYTES } else { MAX_PRINT_BYTES };
            pending.extend(piece.iter().take(room.saturating_sub(pending.len())));
            if !piece.ends_with(b"\n") {
                continue;
            }
            let text = std::mem::take(pending);
            if is_message {
                self.has_sent = true;
                self.keep(Output::Message(line, text));
            } else if self.keeps_outputs {
                self.print(line, without_colors(&String::from_utf8_lossy(&text)));
            }
        }
        Some(())
    }

    fn print(&mut self, line: u32, text: String) {
        let begins_crash = ["panic: ", "fatal error: "].iter().any(|word| text.starts_with(word));
        if begins_crash || !self.crash.is_empty() {
            if self.crash.len() < MAX_CRASH_LINES {
                self.crash.push(text);
            }
        } else if !text.is_empty() && !text.starts_with("runtime: ") {
            self.last_print.clone_from(&text);
            self.prints += 1;
            if self.prints <= MAX_PRINTS {
                self.keep(Output::Print(line, text));
            } else if self.prints == MAX_PRINTS + 1 {
                self.keep(Output::Print(
                    line,
                    "(further output from this step was omitted)".into(),
                ));
            }
        }
    }

    fn count(&mut self, bytes: usize) -> Option<()> {
        self.bytes += bytes;
        self.is_too_much = self.bytes > MAX_BYTES;
        (!self.is_too_much).then_some(())
    }

    fn keep(&mut self, output: Output) {
        if self.keeps_outputs {
            self.all.push(output);
        }
    }
}

/// Removes a terminal's control sequences, such as `ESC [ 3 2 m`, and the blanks at the end.
fn without_colors(text: &str) -> String {
    let mut pieces = text.split("\u{1b}[");
    let first = pieces.next().unwrap_or_default().to_owned();
    let plain = pieces.fold(first, |plain, piece| {
        plain + piece.split_once(|last| ('@'..='~').contains(&last)).map_or("", |(_, rest)| rest)
    });
    plain.trim_end().to_owned()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn colors_are_removed_also_if_the_print_is_cut_inside_one() {
        for (colored, plain) in [
            ("\u{1b}[32mpeer 1\u{1b}[0m [ok]\n", "peer 1 [ok]"),
            ("a\u{1b}[1;38;5;208mé\u{1b}[K \u{1b}[m", "aé"),
            ("cut \u{1b}[3", "cut"),
        ] {
            assert_eq!(without_colors(colored), plain);
        }
    }
}
