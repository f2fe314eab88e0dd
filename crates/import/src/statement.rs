//! What log lines say, independent of their format. The readers in `formats/` turn each line into
//! [`Statement`]s and collect them in [`ParsedLogs`], from which `merge/` builds a trace.

use kvorum_sim::cluster::MAX_NODES;
use kvorum_trace::format::{Fate, Report, Role, TraceAnswer};
use kvorum_trace::{Kind, RaftMessage, SymptomKind};

use super::line_notes::{LineCorrection, LineNotes};
use super::{LogFile, lines};

/// A node, as the index of its name in [`ParsedLogs::names`].
pub(super) type NameId = u32;

#[derive(Clone, Copy, Debug)]
pub(super) struct SourceLine<'a> {
    /// The file's index among the imported files.
    pub(super) file: usize,
    /// The line number, counted from 1.
    pub(super) line: usize,
    pub(super) text: &'a str,
}

/// One fact that a node states in a line.
#[derive(Debug)]
pub(super) struct Statement<'a> {
    pub(super) source_line: SourceLine<'a>,
    /// The line's timestamp in microseconds, according to the node's own clock.
    pub(super) at: Option<u64>,
    /// The node that wrote the line.
    pub(super) writer: NameId,
    pub(super) fact: Fact,
}

/// Something that a line reveals. "The node" is the node that wrote the line.
#[derive(Clone, Debug)]
pub(super) enum Fact {
    /// The node's process starts. `is_empty` is true only if the line shows an empty disk.
    Starts {
        is_empty: bool,
    },
    Stops,
    /// Lines may be missing here, or the node may have restarted.
    Gap,
    /// The node's state. Nodes in the report are [`NameId`]s, not yet numbers.
    State(Box<Report>),
    /// The node sends a message, whose fate is unknown unless the receiver logs its arrival.
    Sends(Box<PeerMessage>),
    /// The node sends a message in a program's own JSON.
    SendsJson {
        to: NameId,
        body: String,
        fate: Fate,
    },
    Receives {
        packet: Box<PeerMessage>,
        if_unlogged: IfSendUnlogged,
    },
    /// A node has reached at least this membership status. Nodes replay old changes when they
    /// start.
    Member(NameId, MemberStatus),
    /// The complete membership from here on.
    Members(Vec<(NameId, MemberStatus)>),
    /// The node's lines up to here have named all voters.
    ListsVoters,
    /// A candidate needs this many votes to win.
    Quorum(u64),
    /// The line names another node, which may or may not be a member.
    Mentions(NameId),
    /// A client sends the node a request. `action` is a script line.
    Asked {
        request: u64,
        action: String,
    },
    Answered {
        request: u64,
        answer: TraceAnswer,
    },
    /// Text for the event log.
    Prints(String),
    /// Text for the event log that may explain a leader change.
    Symptom(Box<SymptomLine>),
    /// The placeholder for a statement that was retracted.
    Retracted,
}

/// The treatment of a received message whose sender's log doesn't show it being sent.
#[derive(Clone, Copy, Debug)]
pub(super) enum IfSendUnlogged {
    /// The receiver's line is proof enough, so add the message to the trace.
    AddMessage,
    Ignore,
}

/// A line that may explain a leader change, such as a warning about a slow disk.
#[derive(Clone, Debug)]
pub(super) struct SymptomLine {
    pub(super) kind: SymptomKind,
    pub(super) peer: Option<NameId>,
    /// The peer's term, according to this line.
    pub(super) peer_term: Option<u64>,
    pub(super) text: String,
}

/// A message, and the node at its other end.
#[derive(Clone, Debug)]
pub(super) struct PeerMessage {
    pub(super) peer: NameId,
    pub(super) message: RaftMessage,
}

/// A node's membership status, in the order in which it can advance.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(super) enum MemberStatus {
    /// The node is a member, but it's unknown whether it can vote.
    Listed,
    Learner,
    Voter,
    Removed,
}

impl Fact {
    pub(super) fn state(report: Report) -> Self {
        Self::State(Box::new(report))
    }

    pub(super) fn symptom(kind: SymptomKind, peer: Option<NameId>, text: &str) -> Self {
        let text = lines::printable(text);
        Self::Symptom(Box::new(SymptomLine { kind, peer, peer_term: None, text }))
    }

    pub(super) fn sends(peer: NameId, message: RaftMessage) -> Self {
        Self::Sends(Box::new(PeerMessage { peer, message }))
    }

    pub(super) fn receives(
        peer: NameId,
        message: RaftMessage,
        if_unlogged: IfSendUnlogged,
    ) -> Self {
        Self::Receives { packet: Box::new(PeerMessage { peer, message }), if_unlogged }
    }

    /// If the node says that it's the leader, returns its term, or 0 if the term is unknown.
    pub(super) fn leader_term(&self) -> Option<u64> {
        match self {
            Self::State(state) if state.role == Some(Role::Leader) => {
                Some(state.term.unwrap_or_default())
            }
            _ => None,
        }
    }

    /// The node's current term, if this fact is a state that includes it.
    pub(super) fn term(&self) -> Option<u64> {
        match self {
            Self::State(report) => report.term.filter(|term| *term > 0),
            _ => None,
        }
    }

    /// Whether this fact is only informational, and doesn't change any node's Raft state.
    pub(super) fn is_remark(&self) -> bool {
        matches!(
            self,
            Self::Prints(_)
                | Self::Symptom(_)
                | Self::Mentions(_)
                | Self::ListsVoters
                | Self::Quorum(_)
                | Self::Gap
                | Self::Retracted
        )
    }

    /// The nodes that this fact refers to, such as a message's peer or a state's leader.
    pub(super) fn mentioned_nodes(&self) -> Vec<NameId> {
        match self {
            Self::State(report) => report.vote.into_iter().chain(report.leader).collect(),
            Self::Sends(packet) | Self::Receives { packet, .. } => vec![packet.peer],
            Self::SendsJson { to: name, .. } | Self::Member(name, _) | Self::Mentions(name) => {
                vec![*name]
            }
            Self::Symptom(line) => line.peer.into_iter().collect(),
            Self::Members(members) => members.iter().map(|(name, _)| *name).collect(),
            _ => Vec::new(),
        }
    }
}

/// Creates a message for which only the kind and the term are known.
pub(super) fn message(kind: Kind, term: u64) -> RaftMessage {
    RaftMessage { kind, term, ..RaftMessage::default() }
}

/// The statements from the lifetime of one cluster. A test suite's output has several runs.
#[derive(Debug, Default)]
pub(super) struct Run<'a> {
    /// The line that announces the run, such as the name of a test.
    pub(super) title: Option<SourceLine<'a>>,
    /// Which cluster this is, such as `the cluster of Nomad`, if the files mix several.
    pub(super) cluster: Option<String>,
    /// The names of its nodes, if they are not in [`ParsedLogs::names`].
    pub(super) own_names: Option<Vec<String>>,
    /// Whether a line says that its test has failed.
    pub(super) has_failed: bool,
    pub(super) statements: Vec<Statement<'a>>,
}

#[derive(Debug, Default)]
pub(super) struct ParsedLogs<'a> {
    pub(super) names: Vec<String>,
    /// The first run collects the lines that don't follow a title in their file.
    pub(super) runs: Vec<Run<'a>>,
    /// Whether each line was understood, indexed by file and then by line number.
    understood: Vec<Vec<bool>>,
    /// For each file, whether it is read from its end.
    newest_first: Vec<bool>,
    /// Sentences that explain the result to the user.
    pub(super) notes: Vec<String>,
    pub(super) line_notes: LineNotes<'a>,
    /// The first line that can't be read, and why.
    pub(super) first_error: Option<(SourceLine<'a>, String)>,
}

impl<'a> ParsedLogs<'a> {
    /// Prepares to read one file for each item of `newest_first`, which says whether to reverse it.
    pub(super) fn new(newest_first: Vec<bool>) -> Self {
        let understood = vec![Vec::new(); newest_first.len()];
        Self { runs: vec![Run::default()], understood, newest_first, ..Self::default() }
    }

    /// Forgets everything that was read, except for the direction of each file.
    pub(super) fn clear(&mut self) {
        *self = Self::new(std::mem::take(&mut self.newest_first));
    }

    pub(super) fn file_count(&self) -> usize {
        self.understood.len()
    }

    /// Returns the lines of all files, from oldest to newest.
    pub(super) fn lines(
        &self,
        files: &[LogFile<'a>],
    ) -> impl Iterator<Item = SourceLine<'a>> + use<'a> {
        lines::oldest_first(files, self.newest_first.clone())
    }

    pub(super) fn statements(&self) -> impl Iterator<Item = &Statement<'a>> {
        self.runs.iter().flat_map(|run| &run.statements)
    }

    /// The number of understood lines in each file.
    pub(super) fn understood_counts(&self) -> Vec<usize> {
        self.understood
            .iter()
            .map(|lines| lines.iter().filter(|is_understood| **is_understood).count())
            .collect()
    }

    pub(super) fn is_understood(&self, source_line: SourceLine<'_>) -> bool {
        self.understood[source_line.file].get(source_line.line) == Some(&true)
    }

    pub(super) fn mark_understood(&mut self, source_line: SourceLine<'_>) {
        let understood = &mut self.understood[source_line.file];
        understood.resize(understood.len().max(source_line.line + 1), false);
        understood[source_line.line] = true;
    }

    /// A number that sorts the lines of a file from the oldest to the newest.
    pub(super) fn chronological_rank(&self, source_line: SourceLine<'_>) -> usize {
        if self.newest_first[source_line.file] {
            usize::MAX - source_line.line
        } else {
            source_line.line
        }
    }

    /// Records that a line was recognized but skipped, so it no longer counts as understood.
    pub(super) fn skip_line(&mut self, correction: LineCorrection, source_line: SourceLine<'a>) {
        if let Some(is_understood) = self.understood[source_line.file].get_mut(source_line.line) {
            *is_understood = false;
        }
        self.line_notes.add(correction, source_line);
    }

    /// Like `intern_name`, but for a node that a line only mentions. Addresses change, so there can
    /// be many such names. To leave room for the nodes that write lines, this returns `None` for a
    /// new name once half of the limit is used up.
    pub(super) fn intern_mentioned_name(&mut self, name: &str) -> Option<NameId> {
        let has_room = self.names.len() < MAX_NODES / 2;
        if has_room || self.names.iter().any(|known| known == name) {
            Some(self.intern_name(name))
        } else {
            None
        }
    }

    /// Returns the index of a node's name, and adds the name if it's new.
    pub(super) fn intern_name(&mut self, name: &str) -> NameId {
        if let Some(index) = self.names.iter().position(|known| known == name) {
            return index as NameId;
        }

        // Keep one name beyond the limit, so that `add_facts` can report it. Any further names
        // share its index.
        if self.names.len() <= MAX_NODES {
            self.names.push(name.to_string());
        }
        (self.names.len() - 1) as NameId
    }

    /// Records the facts that a node states in a line, or an error if there are too many nodes.
    pub(super) fn add_facts(
        &mut self,
        source_line: SourceLine<'a>,
        at: Option<u64>,
        writer: NameId,
        facts: impl IntoIterator<Item = Fact>,
    ) {
        if let Some(name) = self.names.get(MAX_NODES) {
            let why = format!(
                "Kvorum can show at most {MAX_NODES} nodes, and `{name}` would exceed that limit"
            );
            self.record_error(source_line, why);
            return;
        }

        let statements = facts.into_iter().map(|fact| Statement { source_line, at, writer, fact });
        self.run_at(source_line).statements.extend(statements);
    }

    pub(super) fn begin_run(&mut self, title: SourceLine<'a>) {
        self.runs.push(Run { title: Some(title), ..Run::default() });
        self.mark_understood(title);
    }

    /// Marks a line as understood and returns the run that it belongs to.
    pub(super) fn run_at(&mut self, source_line: SourceLine<'a>) -> &mut Run<'a> {
        self.mark_understood(source_line);

        // A title applies only to the rest of its own file, but a named cluster can span files.
        let latest = self.runs.len() - 1;
        let Run { title, cluster, .. } = &self.runs[latest];
        let is_in_latest =
            cluster.is_some() || title.is_some_and(|title| title.file == source_line.file);
        &mut self.runs[if is_in_latest { latest } else { 0 }]
    }

    /// Makes the import fail at this line. Only the first error is kept.
    pub(super) fn record_error(&mut self, source_line: SourceLine<'a>, why: String) {
        self.first_error.get_or_insert((source_line, why));
    }
}
