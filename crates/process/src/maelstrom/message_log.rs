//! Prints the messages of a cluster to stderr, for Maelstrom's `--log-net-send` and
//! `--log-net-recv`.

use std::fmt::Display;
use std::io::{self, Write};

use serde_json::json;

use super::protocol::Message;

/// Whether to print messages when they're sent and when they're received. A lost message is never
/// received, and a duplicated message is received twice.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct MessageLog {
    pub sent: bool,
    pub received: bool,
}

impl MessageLog {
    pub(super) fn print_sent(self, message: impl Display) {
        if self.sent {
            print("sent", message);
        }
    }

    pub(super) fn print_received(self, message: impl Display) {
        if self.received {
            print("received", message);
        }
    }
}

fn print(verb: &str, message: impl Display) {
    // A closed stderr must not end the test.
    let _ = writeln!(io::stderr(), "{verb} {}", message.to_string().trim_end());
}

/// The message as one line of JSON.
impl Display for Message {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        let [src, dest] = [&self.src, &self.dest].map(|name| json!(name));
        write!(f, "{{\"src\":{src},\"dest\":{dest},\"body\":{}}}", self.raw_body)
    }
}
