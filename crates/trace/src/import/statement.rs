//! The content of log lines, independent of their format.

use kvorum_sim::cluster::MAX_NODES;

use super::line_notes::{LineNotes, Treatment};
use super::{LogFile, lines};
use crate::format::message::{Kind, RaftMessage};
use crate::format::symptom::SymptomKind;
use crate::format::{Fate, Report, Role, TraceAnswer};

/// A node, as the index of its name in [`ParsedLogs::names`].
pub(super) type Name = u32;

/// A line of a file.
#[derive(Clone, Copy, Debug)]
pub(super) struct SourceLine<'a> {
    pub(super) file: usize,
    /// From 1.
    pub(super) line: usize,
    pub(super) text: &'a str,
}

/// One fact that a node states in a line.
#[derive(Debug)]
pub(super) struct Statement<'a> {
    pub(super) place: SourceLine<'a>,
    /// In microseconds, by the node's clock.
    pub(super) at: Option<u64>,
    pub(super) speaker: Name,
    pub(super) fact: Fact,
}

#[derive(Clone, Debug)]
pub(super) enum Fact {
    /// The node's process starts. `is_empty` is true only if the line shows an empty disk.
    Starts {
        is_empty: bool,
    },
    Ends,
    /// Lines may be missing here, or the node may have restarted.
    Gap,
    /// The node's state. Nodes in the report are [`Name`]s, not yet numbers.
    State(Box<Report>),
    /// The node sends a message, which has this fate unless the receiver logs it.
    Sends(Box<PeerMessage>, Fate),
    /// The node sends a message in a program's own JSON.
    Writes {
        to: Name,
        body: String,
        fate: Fate,
    },
    /// The node receives a message. With `is_proof`, it counts as sent even if the sender does not
    /// log it.
    Receives {
        packet: Box<PeerMessage>,
        is_proof: bool,
    },
    /// A node has reached at least this membership status. Nodes replay old changes when they
    /// start.
    Member(Name, MemberStatus),
    /// The complete membership from here on.
    Members(Vec<(Name, MemberStatus)>),
    /// The node's lines up to here have named all voters.
    ListsVoters,
    /// A candidate needs so many votes.
    Quorum(u64),
    /// The line names another node, which may or may not be a member.
    Mentions(Name),
    /// A client sends the node a request. `action` is a script line.
    Asked {
        request: u64,
        action: String,
    },
    Answered {
        request: u64,
        answer: TraceAnswer,
    },
    /// Words for the event log.
    Prints(String),
    /// Words for the event log that may explain a change of leader.
    Symptom(Box<SymptomLine>),
    /// A retracted statement.
    Nothing,
}

#[derive(Clone, Debug)]
pub(super) struct SymptomLine {
    pub(super) kind: SymptomKind,
    pub(super) peer: Option<Name>,
    /// The term in which the line shows the peer.
    pub(super) peer_term: Option<u64>,
    pub(super) words: String,
}

/// A message, and the node at its other end.
#[derive(Clone, Debug)]
pub(super) struct PeerMessage {
    pub(super) peer: Name,
    pub(super) message: RaftMessage,
}

/// A node's membership status, in the order in which it can advance.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(super) enum MemberStatus {
    /// It belongs to the cluster, with or without a vote.
    Listed,
    Learner,
    Voter,
    Removed,
}

impl Fact {
    pub(super) fn state(report: Report) -> Self {
        Self::State(Box::new(report))
    }

    pub(super) fn symptom(kind: SymptomKind, peer: Option<Name>, words: &str) -> Self {
        let words = lines::printable(words);
        Self::Symptom(Box::new(SymptomLine { kind, peer, peer_term: None, words }))
    }

    pub(super) fn sends(peer: Name, message: RaftMessage) -> Self {
        Self::Sends(Box::new(PeerMessage { peer, message }), Fate::Unknown)
    }

    pub(super) fn receives(peer: Name, message: RaftMessage, is_proof: bool) -> Self {
        Self::Receives { packet: Box::new(PeerMessage { peer, message }), is_proof }
    }

    /// The term that the speaker claims to lead, if any; 0 if the term is unknown.
    pub(super) fn leads(&self) -> Option<u64> {
        match self {
            Self::State(state) if state.role == Some(Role::Leader) => {
                Some(state.term.unwrap_or_default())
            }
            _ => None,
        }
    }

    /// The speaker's term, if the fact shows it.
    pub(super) fn term(&self) -> Option<u64> {
        match self {
            Self::State(report) => report.term.filter(|term| *term > 0),
            _ => None,
        }
    }

    /// Whether it says nothing about the state of Raft on any node.
    pub(super) fn is_remark(&self) -> bool {
        matches!(
            self,
            Self::Prints(_)
                | Self::Symptom(_)
                | Self::Mentions(_)
                | Self::ListsVoters
                | Self::Quorum(_)
                | Self::Gap
                | Self::Nothing
        )
    }

    /// The other nodes that the fact mentions.
    pub(super) fn names(&self) -> Vec<Name> {
        match self {
            Self::State(report) => report.vote.into_iter().chain(report.leader).collect(),
            Self::Sends(packet, _) | Self::Receives { packet, .. } => vec![packet.peer],
            Self::Writes { to: name, .. } | Self::Member(name, _) | Self::Mentions(name) => {
                vec![*name]
            }
            Self::Symptom(line) => line.peer.into_iter().collect(),
            Self::Members(all) => all.iter().map(|(name, _)| *name).collect(),
            _ => Vec::new(),
        }
    }
}

/// A message of which only the kind and the term are known.
pub(super) fn message(kind: Kind, term: u64) -> RaftMessage {
    RaftMessage { kind, term, ..RaftMessage::default() }
}

/// The life of one cluster. The output of a test suite has several.
#[derive(Debug, Default)]
pub(super) struct Run<'a> {
    /// The line that announces it.
    pub(super) title: Option<SourceLine<'a>>,
    /// Which cluster it is, if the files mix several: `the cluster of Nomad`.
    pub(super) cluster: Option<String>,
    /// The names of its nodes, if they are not in [`ParsedLogs::names`].
    pub(super) own_names: Option<Vec<String>>,
    /// Whether a line says that its test has failed.
    pub(super) has_failed: bool,
    pub(super) statements: Vec<Statement<'a>>,
}

/// All statements parsed from the files.
#[derive(Debug, Default)]
pub(super) struct ParsedLogs<'a> {
    pub(super) names: Vec<String>,
    /// The first one has the lines that no title precedes in their file.
    pub(super) runs: Vec<Run<'a>>,
    /// By file and number, whether a line was understood.
    understood: Vec<Vec<bool>>,
    /// For each file, whether it is read from its end.
    newest_first: Vec<bool>,
    /// Remarks on the result for the user, as sentences.
    pub(super) notes: Vec<String>,
    pub(super) line_notes: LineNotes<'a>,
    /// The first line that can't be read, and why.
    pub(super) mistake: Option<(SourceLine<'a>, String)>,
}

impl<'a> ParsedLogs<'a> {
    pub(super) fn new(newest_first: Vec<bool>) -> Self {
        let understood = vec![Vec::new(); newest_first.len()];
        Self { runs: vec![Run::default()], understood, newest_first, ..Self::default() }
    }

    /// Forgets all lines that were read.
    pub(super) fn clear(&mut self) {
        *self = Self::new(std::mem::take(&mut self.newest_first));
    }

    pub(super) fn files(&self) -> usize {
        self.understood.len()
    }

    /// The lines of all files, the oldest first.
    pub(super) fn lines(
        &self,
        files: &[LogFile<'a>],
    ) -> impl Iterator<Item = SourceLine<'a>> + use<'a> {
        lines::all(files, self.newest_first.clone())
    }

    /// The number of understood lines in each file.
    pub(super) fn counts(&self) -> Vec<usize> {
        self.understood
            .iter()
            .map(|lines| lines.iter().filter(|is_understood| **is_understood).count())
            .collect()
    }

    pub(super) fn is_understood(&self, place: SourceLine<'_>) -> bool {
        self.understood[place.file].get(place.line) == Some(&true)
    }

    pub(super) fn mark_understood(&mut self, place: SourceLine<'_>) {
        let understood = &mut self.understood[place.file];
        understood.resize(understood.len().max(place.line + 1), false);
        understood[place.line] = true;
    }

    /// A number that sorts the lines of a file from the oldest to the newest.
    pub(super) fn rank_in_file(&self, place: SourceLine<'_>) -> usize {
        if self.newest_first[place.file] { usize::MAX - place.line } else { place.line }
    }

    /// Records that a recognized line is not used.
    pub(super) fn leave_out(&mut self, treatment: Treatment, place: SourceLine<'a>) {
        if let Some(is_understood) = self.understood[place.file].get_mut(place.line) {
            *is_understood = false;
        }
        self.line_notes.add(treatment, place);
    }

    /// Like `name`, for a node that a line only mentions. Addresses change, so such names must
    /// leave room for the others.
    pub(super) fn mentioned(&mut self, name: &str) -> Option<Name> {
        let has_room = self.names.len() < MAX_NODES / 2;
        (has_room || self.names.iter().any(|known| known == name)).then(|| self.name(name))
    }

    pub(super) fn name(&mut self, name: &str) -> Name {
        let known = self.names.iter().position(|known| known == name);
        if known.is_none() && self.names.len() <= MAX_NODES {
            self.names.push(name.to_string());
        }
        known.unwrap_or(self.names.len() - 1) as Name
    }

    /// Records the facts that a node states in a line.
    pub(super) fn add_facts(
        &mut self,
        (place, at): (SourceLine<'a>, Option<u64>),
        speaker: Name,
        facts: impl IntoIterator<Item = Fact>,
    ) {
        if let Some(name) = self.names.get(MAX_NODES) {
            let why = format!(
                "Kvorum can show at most {MAX_NODES} nodes, and `{name}` would exceed that limit"
            );
            return self.refuse(place, why);
        }
        let statements = facts.into_iter().map(|fact| Statement { place, at, speaker, fact });
        self.run_at(place).statements.extend(statements);
    }

    /// Begins another run with this line.
    pub(super) fn begin_run(&mut self, title: SourceLine<'a>) {
        self.runs.push(Run { title: Some(title), ..Run::default() });
        self.run_at(title);
    }

    /// Returns the run that a line belongs to, and counts the line as understood.
    pub(super) fn run_at(&mut self, place: SourceLine<'a>) -> &mut Run<'a> {
        self.mark_understood(place);
        let last = self.runs.len() - 1;
        let Run { title, cluster, .. } = &self.runs[last];
        let is_begun = cluster.is_some() || title.is_some_and(|title| title.file == place.file);
        &mut self.runs[if is_begun { last } else { 0 }]
    }

    pub(super) fn refuse(&mut self, place: SourceLine<'a>, why: String) {
        self.mistake.get_or_insert((place, why));
    }
}
