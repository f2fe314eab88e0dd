//! Parses a single log line of hashicorp/raft, whichever logger wrote it.
//!
//! A message may come as text, JSON, or `key=value` pairs. [`Record`] reduces all of these to the
//! text that HashiCorp's logger, hclog, would write, so the other modules handle only that form.

use kvorum_trace::SymptomKind;
use kvorum_trace::format::Role;

use self::Product::{Consul, Nomad, Vault};
use super::fields::StructuredLine;
use super::hashicorp_lines::{self, KnownLine, WriterRole};
use crate::statement::{MemberStatus, SourceLine};
use crate::{lines, timestamp};

/// The last line that a Consul or Nomad agent writes.
pub(super) const SHUTDOWN_LINE: &str = "shutdown complete";

/// How Consul and Nomad report any signal, and how Vault reports a fatal one.
const SIGNAL_LINE: &str = "Caught";
const VAULT_SIGNAL_LINE: &str = "Vault shutdown triggered";

/// The signals that end an agent. In JSON they may be numbers.
const FATAL_SIGNALS: [&str; 4] = ["terminated", "interrupt", "15", "2"];

/// Every Consul agent logs this when a new leader announces itself. The leader's name follows.
pub(super) const ANNOUNCEMENT_LINE: &str = "New leader elected: ";

/// A product that embeds the library. A shared journal may mix the lines of several.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord)]
pub(super) enum Product {
    #[default]
    Consul,
    Nomad,
    Vault,
}

// The marks that tell the products' lines apart. The logger's is what precedes `raft` in its name.
type Marks = [(&'static str, Product); 3];
const LOGGER_MARKS: Marks = [("agent.server.", Consul), ("nomad.", Nomad), ("storage.", Vault)];
const PROCESS_MARKS: Marks = [(" consul[", Consul), (" nomad[", Nomad), (" vault[", Vault)];
const PORT_MARKS: Marks = [(":8300 [", Consul), (":4647 [", Nomad), (":8201 [", Vault)];
const AGENT_MARKS: Marks = [(" consul: ", Consul), (" nomad: ", Nomad), ("agent.server", Consul)];

/// Every known line contains one of these, so most other lines can be skipped without parsing.
const HINTS: &str = "raft|ntering |lect|ailed to|ote|oting|eadership|peer|term|\
    onfiguration|ourself|ejected|shutdown|Caught";

/// If the logger isn't called `raft`, only these phrases set the library apart from other Rafts.
const SIGNATURES: &str = "Node at |last-leader|leader-address=|{Voter \
    |{Suffrage:|server-id=|tally=|peer=|since we have a leader|quorum of nodes|cluster leadership";

const DEBUG_LEVELS: [&str; 5] = ["[DEBUG]", "[TRACE]", "\"debug\"", "\"trace\"", "level=debug"];

pub(super) struct Record<'a> {
    pub(super) source_line: SourceLine<'a>,
    pub(super) at: Option<u64>,
    /// The message and its fields, as in `election won: term=4 tally=2`.
    pub(super) text: String,
    pub(super) known: Option<&'static KnownLine>,
    pub(super) is_debug: bool,
    pub(super) product: Option<Product>,
}

/// A line without its logger's prefix.
struct Message {
    product: Option<Product>,
    text: String,
}

impl<'a> Record<'a> {
    /// Returns `None` if the line comes from neither the library nor an agent that embeds it.
    pub(super) fn parse(source_line: SourceLine<'a>) -> Option<Self> {
        if !HINTS.split('|').any(|hint| source_line.text.contains(hint)) {
            return None;
        }

        let mut line = String::new();
        lines::normalize_into(source_line.text, &mut line);
        let is_debug = DEBUG_LEVELS.iter().any(|level| line.contains(level));
        let structured = StructuredLine::parse(&line);
        let at = time_of(&line, structured.as_ref());

        let Message { product, text } = structured
            .as_ref()
            .and_then(Message::from_structured)
            .or_else(|| Message::from_text(&line))
            .or_else(|| Message::from_other_logger(&line, structured.as_ref(), at))?;
        let product = product.or_else(|| guess_product(&line, &text));
        let known = hashicorp_lines::look_up(&text);
        Some(Self { source_line, at, text, known, is_debug, product })
    }

    /// Whether the message begins with `prefix`. See [`hashicorp_lines::matches_prefix`].
    pub(super) fn begins_with(&self, prefix: &str) -> bool {
        hashicorp_lines::matches_prefix(&self.text, prefix)
    }

    /// Whether only a node in this role writes such a line.
    pub(super) fn is_written_by(&self, role: WriterRole) -> bool {
        self.known.is_some_and(|known| known.role == role)
    }

    /// Whether the line is cut off in its writer's address or in a list of members.
    pub(super) fn is_cut_in_name(&self) -> bool {
        let is_unclosed = |start: &str, end: &str| {
            self.text.rsplit_once(start).is_some_and(|(_, rest)| !rest.contains(end))
        };
        is_unclosed("Node at ", " ") || is_unclosed("[{Suffrage:", "}]")
    }

    /// Returns the role in a message like `entering leader state`. Older versions capitalize it.
    pub(super) fn entered_role(&self) -> Option<Role> {
        let (role, _) = self.text.split_once("entering ")?.1.split_once(" state")?;
        match role {
            "follower" | "Follower" => Some(Role::Follower),
            "candidate" | "Candidate" => Some(Role::Candidate),
            "leader" | "Leader" => Some(Role::Leader),
            _ => None,
        }
    }

    /// Returns the name in Consul's announcement of a new leader. This is the agent's name, rather
    /// than the ID that the library uses.
    pub(super) fn announced_leader(&self) -> Option<&str> {
        if !self.text.starts_with(ANNOUNCEMENT_LINE) {
            return None;
        }
        self.word_after("payload=").or_else(|| self.word_after(ANNOUNCEMENT_LINE))
    }

    /// Returns the leader in `rejecting vote request ... since we have a leader: ADDRESS`.
    pub(super) fn leader_in_rejection(&self) -> Option<&str> {
        if self.symptom() != Some(SymptomKind::HasLeader) {
            return None;
        }
        let in_sentence = || self.word_after(" a leader: ").filter(|word| !word.contains('='));
        self.word_after(" leader=").or_else(in_sentence)
    }

    pub(super) fn symptom(&self) -> Option<SymptomKind> {
        self.known?.symptom
    }

    /// Returns the ID of the member that a leader is adding. `added peer` is no use here, because a
    /// new leader logs it for every member.
    pub(super) fn added_member(&self) -> Option<&str> {
        if self.begins_with("updating configuration with Add") {
            return self.word_after(" (");
        }
        self.begins_with("updating configuration*command=Add")
            .then(|| self.word_after(" server-id="))?
    }

    /// Returns the word that follows `key`, without the quotes or punctuation around it. For
    /// example, `" term="` finds `4` in `election won: term=4 tally=2`.
    pub(super) fn word_after(&self, key: &str) -> Option<&str> {
        let rest = self.text.split_once(key)?.1.trim_start_matches(['"', '\\']);
        let word = rest.split([' ', ',', ')']).next()?.trim_end_matches(['.', '"', '\\']);
        // A part of an address may be quoted: `east."node-1".east`.
        let word = if word.contains("\".") { word } else { word.split(['"', '\\']).next()? };
        Some(word).filter(|word| !word.is_empty())
    }

    /// Returns the number after the first of `keys` that is followed by one.
    pub(super) fn number_after(&self, keys: [&str; 2]) -> Option<u64> {
        keys.into_iter().find_map(|key| self.word_after(key)?.parse().ok())
    }
}

impl Message {
    /// Accepts a structured line from the library's logger, or one in which an agent announces a
    /// leader or shuts down.
    fn from_structured(line: &StructuredLine) -> Option<Self> {
        let text = line.text.clone();
        if let Some(prefix) = line.logger.strip_suffix("raft") {
            return Some(Self { product: product_of_logger(prefix), text });
        }
        if text.starts_with(ANNOUNCEMENT_LINE) {
            return Some(Self { product: Some(Consul), text });
        }

        let is_shutdown = text == SHUTDOWN_LINE || fatal_signal(&text).is_some();
        (line.logger == "agent" && is_shutdown).then_some(Self { product: None, text })
    }

    /// Accepts a plain text line that comes from the library's logger, or in which an agent
    /// announces a leader or shuts down.
    fn from_text(line: &str) -> Option<Self> {
        let message = |product, text: &str| Some(Self { product, text: text.to_string() });

        // This is hclog's JSON, which `from_structured` has already rejected.
        if line.contains("\"@message\"") {
            return None;
        }

        if line.ends_with(SHUTDOWN_LINE) {
            // Only the agent's own logger shows that the whole process has ended.
            let is_from_agent = line.contains(" agent: ");
            return if is_from_agent { message(None, SHUTDOWN_LINE) } else { None };
        }
        // As in `agent.server.raft: election won`.
        if let Some((logger_prefix, text)) = line.split_once("raft: ") {
            return message(product_of_logger(logger_prefix), text);
        }
        if let Some(start) = line.find(ANNOUNCEMENT_LINE) {
            return message(Some(Consul), &line[start..]);
        }
        message(None, fatal_signal(line)?)
    }

    /// Accepts a known message from a logger with any name, if the line has a time or a level.
    fn from_other_logger(
        line: &str,
        structured: Option<&StructuredLine>,
        at: Option<u64>,
    ) -> Option<Self> {
        let text = structured.map_or(line, |structured| structured.text.as_str());
        let text = hashicorp_lines::find_message(text)?;
        if at.is_none() && !has_level(line) {
            return None;
        }

        let product = find_product(AGENT_MARKS, |mark| line.contains(mark));
        Some(Self { product, text: text.to_string() })
    }
}

/// Returns the most precise time in a line.
fn time_of(line: &str, structured: Option<&StructuredLine>) -> Option<u64> {
    let outer = structured.and_then(|fields| fields.at).or_else(|| timestamp::from_line(line))?;

    // A logger with whole seconds may wrap a line that has a more precise time.
    match line.split_once(" msg=\"").and_then(|(_, message)| timestamp::from_line(message)) {
        Some(inner) if outer.abs_diff(inner) < timestamp::SECOND => Some(inner),
        _ => Some(outer),
    }
}

/// Returns the product with the first of `marks` that `is_present` accepts.
fn find_product(marks: Marks, is_present: impl Fn(&str) -> bool) -> Option<Product> {
    marks.into_iter().find(|(mark, _)| is_present(mark)).map(|(_, product)| product)
}

/// Returns the product whose logger's name has `prefix` before `raft`.
fn product_of_logger(prefix: &str) -> Option<Product> {
    find_product(LOGGER_MARKS, |mark| prefix.ends_with(mark))
}

/// Guesses the product from the process name in a journal, or else from the writer's port.
fn guess_product(line: &str, message: &str) -> Option<Product> {
    let is_writers_port = |port: &str| message.starts_with("Node at") && message.contains(port);
    find_product(PROCESS_MARKS, |process| line.contains(process))
        .or_else(|| find_product(PORT_MARKS, is_writers_port))
}

/// Returns the part of a line that reports a signal to shut down, as in
/// `Caught: signal=terminated`. Other signals only reload the configuration.
pub(super) fn fatal_signal(line: &str) -> Option<&str> {
    if line.ends_with(VAULT_SIGNAL_LINE) {
        return Some(VAULT_SIGNAL_LINE);
    }

    let text = &line[line.find(SIGNAL_LINE)?..];
    let signal = text.strip_prefix("Caught: signal=").or(text.strip_prefix("Caught signal: "))?;
    FATAL_SIGNALS.contains(&signal.trim_end()).then_some(text)
}

fn has_level(line: &str) -> bool {
    ["[INFO", "[WARN", "[ERR", "[DEBUG", "level\":", "level="]
        .iter()
        .any(|level| line.contains(level))
}

/// Whether this line is enough to identify its file as a hashicorp/raft log.
pub(super) fn recognizes(source_line: SourceLine<'_>) -> bool {
    let Some(record) = Record::parse(source_line) else { return false };

    let is_from_library =
        ["raft: ", "raft\"", "=raft"].iter().any(|logger| source_line.text.contains(logger))
            || SIGNATURES.split('|').any(|phrase| record.text.contains(phrase));
    // Without a time or a level, this could be prose that quotes a log.
    let is_log_line = record.at.is_some() || has_level(source_line.text);
    is_from_library && is_log_line && (record.known.is_some() || record.entered_role().is_some())
}

/// A cluster member, as a line describes it.
pub(super) struct Server<'a> {
    pub(super) id: &'a str,
    pub(super) address: &'a str,
    pub(super) status: MemberStatus,
}

/// Finds the members in a message. They look like `{Suffrage:Voter ID:id Address:address}` in a
/// configuration, and like `{Voter id address}` elsewhere.
pub(super) fn servers(text: &str) -> impl Iterator<Item = Server<'_>> {
    text.split('{').skip(1).filter_map(|rest| {
        let (fields, _) = rest.split_once('}')?;
        let mut words = fields.split(' ');
        let suffrage = words.next()?;
        let id = words.next()?.trim_start_matches("ID:");
        let address = words.next()?.trim_start_matches("Address:");

        let status = match suffrage {
            "Suffrage:Voter" => MemberStatus::Voter,
            "Suffrage:Nonvoter" | "Suffrage:Staging" => MemberStatus::Learner,
            "Voter" | "Nonvoter" | "Staging" => MemberStatus::Listed,
            _ => return None,
        };
        Some(Server { id, address, status })
    })
}
