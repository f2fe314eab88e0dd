//! Compiled programs, such as a Go lab. Their code is in a *module*, which an engine has loaded.
//!
//! The [`Source`] of such a program is only a [`ModuleRef`], one line of text. So scripts, links
//! and saved runs can name the program without containing it.

use std::fmt;
use std::sync::{Arc, OnceLock};

use kvorum_determinism::digest::Digest;
use serde::{Deserialize, Serialize};

use super::{Engine, ProgramValue, Source};

/// The field in which an engine can keep data that isn't displayed. It must be the last field of a
/// memory, a message, or saved data.
pub const HIDDEN_FIELD: &str = "kvorum:hidden";

/// In a memory's [`HIDDEN_FIELD`] record, the list of applied commands.
pub const APPLIED_FIELD: &str = "applied";
/// In a memory's [`HIDDEN_FIELD`] record, whether the visible fields are out of date.
pub const STALE_FIELD: &str = "stale";
/// In a memory's [`HIDDEN_FIELD`] record, a forbidden step that only the engine can see, as a list
/// of its line and its description.
pub const MISTAKE_FIELD: &str = "mistake";
/// In a memory's [`HIDDEN_FIELD`] record, the number of entries that a snapshot has replaced.
pub const SNAPSHOT_END_FIELD: &str = "snapshotEnd";

/// In a [`StepTrace`](super::StepTrace), the name under which the step's first statement is listed.
pub const HANDLER: &str = "handler";

/// What a module is tested on: the lab up to and including one of its parts, or Maelstrom's
/// `lin-kv` workload.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum Part {
    Elections,
    Log,
    Persistence,
    Snapshots,
    LinKv,
}

impl Part {
    pub const OF_LAB: [Self; 4] = [Self::Elections, Self::Log, Self::Persistence, Self::Snapshots];

    /// The lab's letter, or the name of Maelstrom's workload.
    pub const fn name(self) -> &'static str {
        match self {
            Self::Elections => "A",
            Self::Log => "B",
            Self::Persistence => "C",
            Self::Snapshots => "D",
            Self::LinKv => "lin-kv",
        }
    }

    pub fn serves_clients(self) -> bool {
        self != Self::Elections
    }

    /// Whether a node must keep its promises after a crash.
    pub fn needs_disk(self) -> bool {
        matches!(self, Self::Persistence | Self::Snapshots)
    }
}

/// For example, `part B (the log)`.
impl fmt::Display for Part {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let subject = match self {
            Self::Elections => "elections",
            Self::Log => "the log",
            Self::Persistence => "persistence",
            Self::Snapshots => "snapshots",
            Self::LinKv => return f.write_str(self.name()),
        };
        write!(f, "part {} ({subject})", self.name())
    }
}

/// Identifies a module and says how to run it.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct ModuleRef {
    pub digest: Digest,
    pub part: Part,
    pub numbering: Numbering,
    /// Whether a busy loop stops its node. Otherwise, the loop is made to sleep.
    pub is_strict: bool,
    /// The `--node-count` of a Maelstrom program. If it's set, the program knows the last node as
    /// `n0`.
    pub node_count: Option<u32>,
}

/// How a program numbers its entries. Each offset is what to add to that index to get the paper's,
/// since some programs count from 0 and some refer to the entry after the last. An index whose
/// offset is unknown isn't checked.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct Numbering {
    pub commit_index: Option<i8>,
    pub leader_commit: Option<i8>,
    pub prev_log_index: Option<i8>,
    pub last_log_index: Option<i8>,
    /// Whether the list that looks like the program's log has turned out to be something else.
    pub has_no_log: bool,
}

impl Numbering {
    /// Returns the numbering for a program that's checked without its log.
    pub fn without_log() -> Self {
        Self { has_no_log: true, ..Self::default() }
    }

    /// Parses four offsets and an optional suffix, as in `0,0,1,?,no-log`.
    fn parse(word: &str) -> Option<Self> {
        let has_no_log = word.ends_with(NO_LOG);
        let offsets = word.strip_suffix(NO_LOG).unwrap_or(word);

        let offsets: Vec<_> = offsets.split(',').map(|offset| offset.parse().ok()).collect();
        let [commit_index, leader_commit, prev_log_index, last_log_index] =
            offsets.try_into().ok()?;
        Some(Self { commit_index, leader_commit, prev_log_index, last_log_index, has_no_log })
    }
}

/// For example, `0,0,1,?`, where `?` is an unknown offset.
impl fmt::Display for Numbering {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let offsets =
            [self.commit_index, self.leader_commit, self.prev_log_index, self.last_log_index];
        let offsets =
            offsets.map(|offset| offset.map_or("?".to_owned(), |offset| offset.to_string()));
        write!(f, "{}{}", offsets.join(","), if self.has_no_log { NO_LOG } else { "" })
    }
}

const PREFIX: &str = "// Go module ";
const NO_LOG: &str = ",no-log";
const NODE_COUNT: &str = "node-count=";
const STRICT: &str = " strict";

impl ModuleRef {
    /// Parses the output of [`Display`](fmt::Display): a comment that lists the digest, the part,
    /// the numbering, and any options. Returns `None` for any other text.
    pub fn parse(text: &str) -> Option<Self> {
        let mut words = text.strip_prefix(PREFIX)?.split(' ');
        let digest = Digest(u64::from_str_radix(words.next()?, 16).ok()?);
        let part_name = words.next()?;
        let part =
            Part::OF_LAB.into_iter().chain([Part::LinKv]).find(|part| part.name() == part_name)?;
        let numbering = Numbering::parse(words.next()?)?;
        let is_strict = text.ends_with(STRICT);
        let node_count = words.next().and_then(|word| word.strip_prefix(NODE_COUNT)?.parse().ok());

        // The steps above are lenient, so make sure that they've accounted for the whole text.
        let parsed = Self { digest, part, numbering, is_strict, node_count };
        (parsed.to_string() == text).then_some(parsed)
    }

    pub fn source(self) -> Source {
        Source::new(self.to_string())
    }
}

impl fmt::Display for ModuleRef {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let Self { digest, part, numbering, is_strict, node_count } = self;
        write!(f, "{PREFIX}{digest} {} {numbering}", part.name())?;
        if let Some(count) = node_count {
            write!(f, " {NODE_COUNT}{count}")?;
        }
        if *is_strict {
            f.write_str(STRICT)?;
        }
        Ok(())
    }
}

/// The files from which a module was built. Effects, failures, and wrong steps number their lines
/// as if these files were concatenated.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Listing {
    pub files: Vec<ListedFile>,
}

#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct ListedFile {
    /// The file's name, without its folder.
    pub name: String,
    pub text: String,
    /// The number of lines in the files before it.
    pub offset: u32,
}

impl Listing {
    /// Numbers the lines of these files, given by name and text.
    pub fn new(files: impl IntoIterator<Item = (String, String)>) -> Self {
        let mut lines_so_far: u32 = 0;
        let to_listed_file = |(name, text): (String, String)| {
            let offset = lines_so_far;
            let line_count = u32::try_from(text.lines().count()).unwrap_or(u32::MAX);
            lines_so_far = offset.saturating_add(line_count);
            ListedFile { name, text, offset }
        };
        Self { files: files.into_iter().map(to_listed_file).collect() }
    }

    /// Converts a line number in the whole listing to a file and a line number in that file.
    pub fn locate(&self, line: u32) -> Option<(&ListedFile, u32)> {
        let file = self.files.iter().rfind(|file| file.offset < line)?;
        Some((file, line - file.offset))
    }

    /// Formats a line's location, as in `raft.go:12`.
    pub fn place(&self, line: u32) -> Option<String> {
        self.locate(line).map(|(file, line)| format!("{}:{line}", file.name))
    }

    pub fn text_of(&self, line: u32) -> Option<&str> {
        let (file, line) = self.locate(line)?;
        file.text.lines().nth(line as usize - 1)
    }
}

static ENGINE: OnceLock<&'static dyn Engine> = OnceLock::new();

/// Installs the engine that runs modules. Only the first call has an effect.
pub fn install(engine: &'static dyn Engine) {
    let _ = ENGINE.set(engine);
}

pub(super) fn engine() -> Option<&'static dyn Engine> {
    ENGINE.get().copied()
}

impl Source {
    /// The module that this source names, if it is a compiled program.
    pub fn module(&self) -> Option<ModuleRef> {
        self.0.module
    }

    /// Returns the files of a compiled program, if its module is loaded.
    pub fn listing(&self) -> Option<Arc<Listing>> {
        self.module().and_then(|_| self.engine()?.listing(self))
    }

    /// The text of a line of the program, without its indentation.
    pub fn line_text(&self, line: u32) -> String {
        let listing = self.listing();
        let text = match &listing {
            Some(listing) => listing.text_of(line),
            // Lines count from 1, so line 0 wraps around and finds nothing.
            None => self.text().lines().nth((line as usize).wrapping_sub(1)),
        };
        text.unwrap_or_default().trim().to_owned()
    }

    /// Formats a line's location for a reader: `12`, or `raft.go:12` in a compiled program.
    pub fn place(&self, line: u32) -> String {
        self.listing().and_then(|listing| listing.place(line)).unwrap_or_else(|| line.to_string())
    }
}

/// Whether a lab's message is a call or a reply, along with the ID of the call.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Rpc {
    Call(u64),
    Reply(u64),
}

/// Returns the text that the receiver's harness gets, which is hidden inside the message.
pub fn wire_text(message: &ProgramValue) -> Option<&str> {
    message.get(HIDDEN_FIELD)?.as_list()?.first()?.as_str()
}

/// Identifies a lab's message by the start of its [`wire_text`] text: `call 7 …` or `reply 7 …`.
pub fn rpc_of(message: &ProgramValue) -> Option<Rpc> {
    let mut words = wire_text(message)?.split(' ');
    match (words.next()?, words.next()?.parse().ok()?) {
        ("call", id) => Some(Rpc::Call(id)),
        ("reply", id) => Some(Rpc::Reply(id)),
        _ => None,
    }
}

/// The type of a [`loss_notice`].
const LOSS_NOTICE: &str = "no reply";

/// Why a lab's call gets no reply, which determines when the call returns.
#[derive(Clone, Copy)]
pub enum CallLoss {
    Dropped,
    Unreachable,
    /// The peer received the call, and was then killed or cut off.
    Interrupted,
}

/// Whether a message comes from a harness that understands [`CallLoss::Interrupted`], which it
/// signals with a second `true` after the [`wire_text`] text. Older modules must keep their timing.
pub fn is_interruptible(message: &ProgramValue) -> bool {
    let hidden = message.get(HIDDEN_FIELD).and_then(ProgramValue::as_list);
    matches!(hidden, Some([_, _, ProgramValue::Bool(true)]))
}

/// Builds the message that tells a lab's caller that its call, or the reply to it, was lost.
/// Returns `None` unless `message` asks for this with a `true` after its [`wire_text`] text. The
/// oldest harness doesn't ask, because its calls time out by themselves.
pub fn loss_notice(message: &ProgramValue, loss: CallLoss) -> Option<(Rpc, ProgramValue)> {
    let [_, ProgramValue::Bool(true), ..] = message.get(HIDDEN_FIELD)?.as_list()? else {
        return None;
    };
    let rpc @ (Rpc::Call(id) | Rpc::Reply(id)) = rpc_of(message)?;

    let cause = match loss {
        CallLoss::Dropped => "dropped",
        CallLoss::Interrupted if is_interruptible(message) => "interrupted",
        CallLoss::Interrupted | CallLoss::Unreachable => "unreachable",
    };
    let wire = ProgramValue::List([ProgramValue::text(&format!("lost {id} {cause}"))].into());
    let notice = ProgramValue::record([
        ("type", ProgramValue::text(LOSS_NOTICE)),
        ("cause", ProgramValue::text(cause)),
        (HIDDEN_FIELD, wire),
    ]);
    Some((rpc, notice))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_module_reference_round_trips_unless_code_follows_it() {
        for part in Part::OF_LAB.into_iter().chain([Part::LinKv]) {
            for (has_no_log, is_strict) in [(false, false), (true, false), (true, true)] {
                let numbering =
                    Numbering { commit_index: Some(-1), has_no_log, ..Numbering::default() };
                let node_count = has_no_log.then_some(3);
                let reference =
                    ModuleRef { digest: Digest(0xf00), part, numbering, is_strict, node_count };

                assert_eq!(reference.source().module(), Some(reference));
                assert_eq!(ModuleRef::parse(&format!("{reference}\nfunction start() {{}}")), None);
            }
        }
    }

    #[test]
    fn an_ordinary_comment_is_not_a_module_reference() {
        assert_eq!(ModuleRef::parse("// Go module of my own"), None);
    }

    #[test]
    fn only_a_message_that_asks_for_it_gets_a_notice_of_its_loss() {
        let message = |items: &[ProgramValue]| {
            ProgramValue::record([(HIDDEN_FIELD, ProgramValue::List(items.into()))])
        };
        let reply = ProgramValue::text("reply 7 a b");

        assert_eq!(loss_notice(&message(std::slice::from_ref(&reply)), CallLoss::Dropped), None);

        // A `true` after the text asks for a notice.
        let (rpc, notice) =
            loss_notice(&message(&[reply, ProgramValue::Bool(true)]), CallLoss::Dropped).unwrap();
        assert_eq!((rpc, wire_text(&notice)), (Rpc::Reply(7), Some("lost 7 dropped")));

        // Losing the notice doesn't produce another one.
        assert_eq!(loss_notice(&notice, CallLoss::Dropped), None);
    }

    #[test]
    fn an_interruption_is_reported_as_unreachable_to_an_older_harness() {
        // An older harness puts one `true` after the text, and a newer one puts two.
        for (flag_count, expected) in [(1, "lost 7 unreachable"), (2, "lost 7 interrupted")] {
            let mut hidden = vec![ProgramValue::text("reply 7 a b")];
            hidden.resize(1 + flag_count, ProgramValue::Bool(true));
            let message = ProgramValue::record([(HIDDEN_FIELD, ProgramValue::List(hidden.into()))]);

            let (_, notice) = loss_notice(&message, CallLoss::Interrupted).unwrap();

            assert_eq!(wire_text(&notice), Some(expected));
        }
    }

    #[test]
    fn a_listing_numbers_lines_consecutively_across_files() {
        let files = [("a.go", "a1\na2\n"), ("empty.go", ""), ("b.go", "b1\r\nb2")];
        let listing = Listing::new(files.map(|(name, text)| (name.into(), text.into())));

        let found = [0, 1, 2, 3, 4].map(|line| listing.place(line).zip(listing.text_of(line)));

        let expected = [("a.go:1", "a1"), ("a.go:2", "a2"), ("b.go:1", "b1"), ("b.go:2", "b2")];
        assert_eq!(found[0], None, "line numbers start at 1");
        assert_eq!(found[1..], expected.map(|(place, text)| Some((place.to_owned(), text))));
    }
}
