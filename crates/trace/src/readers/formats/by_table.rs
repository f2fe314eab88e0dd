//! Reads logs with a table of patterns: etcd's, that of MIT's course, or the user's own.

use std::collections::BTreeMap;

use super::pattern::{Line, PatternMatch, Placeholder};
use super::table::{Meaning, Patterns};
use crate::readers::lines::{origin, shown, stem};
use crate::readers::statement::{Fact, MemberStatus, Name, ParsedLogs, SourceLine, message};
use crate::readers::{LogFile, lines};
use crate::{Entry, Kind, RaftMessage, Report, Role};

/// Limits the entries of a message that is built from a log line.
const MAX_ENTRIES: u64 = 16;

/// How programs write that there is no leader or no vote.
const NOBODY: [&str; 5] = ["-1", "none", "null", "nil", "nobody"];

/// Whether etcd wrote this line. Its lines have a timestamp, unless `journalctl -o cat` removed it.
pub(super) fn is_of_etcd(table: &Patterns, line: &Line) -> bool {
    let Some((_, found)) = table.find(line) else { return false };
    let is_id = |name: &&str| name.bytes().all(|it| it.is_ascii_hexdigit());
    let is_bare = |id: &str| id.len() > 12 && found.words.len() == line.text.len();
    found
        .get(Placeholder::Node)
        .filter(is_id)
        .is_some_and(|id| is_bare(id) || table.time(line).is_some())
}

/// Whether a line has the course's usual form.
pub(super) fn is_of_course(table: &Patterns, line: &Line) -> bool {
    table
        .find(line)
        .is_some_and(|(_, it)| it.get(Placeholder::Node).is_some() && table.time(line).is_some())
}

pub(super) fn read<'a>(table: &Patterns, files: &[LogFile<'a>], book: &mut ParsedLogs<'a>) {
    let mut reader = Reader { book, sources: BTreeMap::new(), roles: BTreeMap::new() };
    let (mut line, mut file, names_nodes) = (Line::default(), 0, table.names_nodes());
    for place in lines::all(files) {
        // Lines may be missing between two files.
        if std::mem::replace(&mut file, place.file) != place.file {
            reader.roles.clear();
        }
        line.set(place.text);
        let Some((meaning, found)) = table.find(&line) else { continue };
        match meaning {
            Meaning::Run => {
                reader.book.begin_run(place);
                reader.roles.clear();
            }
            Meaning::Failed => reader.book.run_at(place).has_failed = true,
            _ => {
                let source = origin(&line.text).unwrap_or(stem(files[place.file].name));
                let name = found.get(Placeholder::Node).or((!names_nodes).then_some(source));
                let Some(speaker) = reader.speaker(place, name, meaning) else { continue };
                let facts = reader.facts(speaker, meaning, &found);
                let is_json = line.text.contains("\"msg");
                let words = found.words.split('"').next().filter(|_| is_json);
                // Don't print appends: leaders send them all the time, and the stage shows them.
                let words = (meaning != Meaning::Appends)
                    .then(|| Fact::Prints(shown(words.unwrap_or(found.words))));
                let facts = match meaning {
                    Meaning::Start => facts.into_iter().chain(words).collect::<Vec<_>>(),
                    _ => words.into_iter().chain(facts).collect(),
                };
                reader.book.say((place, table.time(&line)), speaker, facts);
            }
        }
    }
}

struct Reader<'a, 'b> {
    book: &'b mut ParsedLogs<'a>,
    /// By file and origin: the node that has written last, and whether it is the only one.
    sources: BTreeMap<(usize, Option<&'a str>), (Name, bool)>,
    /// The last role that each node has named, with its term; 0 if that is unknown.
    roles: BTreeMap<Name, (Role, u64)>,
}

impl<'a> Reader<'a, '_> {
    /// The node that has written a line. A line without a name belongs to the only node that writes there.
    fn speaker(
        &mut self,
        place: SourceLine<'a>,
        name: Option<&str>,
        meaning: Meaning,
    ) -> Option<Name> {
        let source = (place.file, origin(place.text));
        let Some(name) = name else {
            let (last, is_alone) = *self.sources.get(&source)?;
            let is_of_all = matches!(meaning, Meaning::Adds | Meaning::Removes);
            return (is_alone || is_of_all).then_some(last);
        };
        let name = self.book.name(name);
        let known = self.sources.entry(source).or_insert((name, true));
        *known = (name, known.1 && known.0 == name);
        Some(name)
    }

    fn name(&mut self, found: &PatternMatch<'_>, hole: Placeholder) -> Option<Name> {
        let is_somebody = |name: &&str| !NOBODY.iter().any(|it| it.eq_ignore_ascii_case(name));
        found.get(hole).filter(is_somebody).map(|name| self.book.name(name))
    }

    /// The term in which a node has this role, according to its lines.
    fn term_as(&self, node: Name, role: Role) -> Option<u64> {
        self.roles.get(&node).filter(|it| it.0 == role && it.1 > 0).map(|it| it.1)
    }

    fn facts(&mut self, node: Name, meaning: Meaning, found: &PatternMatch<'_>) -> Vec<Fact> {
        let term = found.number(Placeholder::Term);
        let state = Report {
            term,
            vote: self.name(found, Placeholder::Vote),
            leader: self.name(found, Placeholder::Leader),
            commit_index: found.number(Placeholder::Commit),
            last_applied: found.number(Placeholder::Applied),
            last_index: found.number(Placeholder::Last),
            ..Report::default()
        };
        if self.roles.get(&node).is_some_and(|it| term.is_some_and(|term| term > it.1)) {
            self.roles.remove(&node);
        }
        match (meaning, self.name(found, Placeholder::Peer)) {
            (Meaning::Becomes(role), _) => vec![Fact::state(self.becomes(node, role, state))],
            (Meaning::State, _) => vec![Fact::state(state)],
            (Meaning::Start, _) => {
                let is_empty = (state.term, state.last_index) == (Some(0), Some(0));
                let state = self.becomes(node, Role::Follower, state);
                vec![Fact::Starts { is_empty }, Fact::state(state)]
            }
            (Meaning::Stop, _) => vec![Fact::Ends],
            (Meaning::Adds, Some(peer)) => vec![Fact::Member(peer, MemberStatus::Listed)],
            (Meaning::Removes, Some(peer)) => vec![Fact::Member(peer, MemberStatus::Removed)],
            (Meaning::Show, _) => self.configuration(found.words),
            (Meaning::Appends, Some(peer)) => {
                self.append(node, found).map(|it| Fact::sends(peer, it)).into_iter().collect()
            }
            (_, Some(peer)) if peer != node => self.election(node, peer, meaning, found, state),
            _ => Vec::new(),
        }
    }

    /// Completes the report of a role change. A leader keeps its term as a candidate, and has voted for itself.
    fn becomes(&mut self, node: Name, role: Role, state: Report) -> Report {
        let term = match role {
            Role::Follower | Role::PreCandidate => state.term,
            Role::Candidate => state.term.or(Some(0)),
            Role::Leader => {
                let earlier = self.term_as(node, Role::Candidate).or(self.term_as(node, role));
                state.term.or(earlier).or(Some(0))
            }
        };
        self.roles.insert(node, (role, term.unwrap_or_default()));
        let vote = state.vote.or((role == Role::Leader).then_some(node));
        Report { role: Some(role), term, vote, ..state }
    }

    fn election(
        &self,
        node: Name,
        peer: Name,
        meaning: Meaning,
        found: &PatternMatch<'_>,
        state: Report,
    ) -> Vec<Fact> {
        let Some(term) = state.term.or(self.term_as(node, Role::Candidate)) else {
            return Vec::new();
        };
        let reject = matches!(meaning, Meaning::Refuses | Meaning::GotRefusal);
        let answer = RaftMessage { reject, ..message(Kind::VoteResp, term) };
        let request = message(Kind::Vote, term);
        match meaning {
            Meaning::Asks => {
                let index = state.last_index.unwrap_or_default();
                let log_term = found.number(Placeholder::LastTerm).unwrap_or_default();
                let last = Report { last_index: state.last_index, ..Report::default() };
                let request = RaftMessage { index, log_term, ..request };
                vec![Fact::state(last), Fact::sends(peer, request)]
            }
            Meaning::Grants | Meaning::Refuses => vec![
                Fact::receives(peer, request, false),
                Fact::state(state),
                Fact::sends(peer, answer),
            ],
            // Without its term, the line could be about an answer to an earlier election.
            _ => vec![Fact::receives(peer, answer, state.term.is_some() && !reject)],
        }
    }

    /// Builds an AppendEntries. A line without a term may be logged late, so only data that fits the leader's term is
    /// used.
    fn append(&self, node: Name, found: &PatternMatch<'_>) -> Option<RaftMessage> {
        let named = found.number(Placeholder::Term);
        let term = named.or(self.term_as(node, Role::Leader))?;
        let index = found.number(Placeholder::Prev);
        let log_term =
            found.number(Placeholder::PrevTerm).filter(|it| named.is_some() || *it == term);
        let (index, log_term) =
            (index.unwrap_or_default(), index.and(log_term).unwrap_or_default());
        // Only entries after one of the leader's own term have a known term.
        let count =
            found.number(Placeholder::Count).filter(|_| log_term == term).unwrap_or_default();
        let entry = |index| Entry::new(term, index, "not in the log".to_string());
        Some(RaftMessage {
            index,
            log_term,
            entries: (index + 1..=index + count.min(MAX_ENTRIES)).map(entry).collect(),
            commit: found.number(Placeholder::Commit).unwrap_or_default(),
            ..message(Kind::App, term)
        })
    }

    /// The members in etcd's `switched to configuration voters=(1 2)&&(1) learners=(3)`. Only this line has ids as decimals.
    fn configuration(&mut self, words: &str) -> Vec<Fact> {
        let lists = [(" voters=(", MemberStatus::Voter), (" learners=(", MemberStatus::Learner)];
        let mut facts = Vec::new();
        for (key, standing) in lists {
            let list = words.split_once(key).and_then(|(_, rest)| rest.split(')').next());
            let ids = list.unwrap_or_default().split(' ').filter_map(|id| id.parse::<u64>().ok());
            facts.extend(ids.map(|id| Fact::Member(self.book.name(&format!("{id:x}")), standing)));
        }
        facts
    }
}
