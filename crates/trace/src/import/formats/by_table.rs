//! Reads logs with a table of patterns: etcd's, that of MIT's course, or the user's own.

use std::collections::{BTreeMap, BTreeSet};

use super::false_leaders;
use super::groups::{Group, doubt_mixed_writers, has_shared_id, process};
use super::node_attribution::Writers;
use super::pattern::{Line, PatternMatch, Placeholder};
use super::table::{Meaning, Patterns};
use crate::format::message::{Entry, Kind, RaftMessage};
use crate::format::symptom::SymptomKind;
use crate::format::{Report, Role};
use crate::import::line_notes::Treatment;
use crate::import::lines::{origin, printable, stem};
use crate::import::statement::{
    Fact, MemberStatus, Name, ParsedLogs, Run, SourceLine, SymptomLine, message,
};
use crate::import::{LogFile, lines};

/// Limits the entries of a message that is built from a log line.
const MAX_ENTRIES: u64 = 16;

/// How programs write that there is no leader or no vote.
const NOBODY: [&str; 5] = ["-1", "none", "null", "nil", "nobody"];

/// The fields of etcd's JSON that are quoted with a symptom.
const DETAILS: [&str; 4] = ["took", "exceeded-duration", "signal", "error"];

/// Whether etcd wrote this line. Its lines have a timestamp, unless `journalctl -o cat` removed it.
pub(super) fn is_of_etcd(table: &Patterns, line: &Line) -> bool {
    use SymptomKind::{LateHeartbeat, LostPeer, SlowDisk};
    let Some((meaning, found)) = table.find(line) else { return false };
    if matches!(meaning, Meaning::Symptom(SlowDisk | LateHeartbeat | LostPeer)) {
        return table.time(line).is_some();
    }
    let is_id = |name: &&str| name.bytes().all(|byte| byte.is_ascii_hexdigit());
    let is_bare = |id: &str| id.len() > 12 && found.words.len() == line.text.len();
    found
        .get(Placeholder::Node)
        .filter(is_id)
        .is_some_and(|id| is_bare(id) || table.time(line).is_some())
}

/// Whether a line has the course's usual form.
pub(super) fn is_of_course(table: &Patterns, line: &Line) -> bool {
    table.find(line).is_some_and(|(_, found)| {
        found.get(Placeholder::Node).is_some() && table.time(line).is_some()
    })
}

pub(super) fn read<'a>(table: &Patterns, files: &[LogFile<'a>], logs: &mut ParsedLogs<'a>) {
    let lines = logs.lines(files);
    TableReader::new(logs, false, Writers::default()).read(table, files, lines);
}

/// Reads the lines as those of one cluster, and starts again if they name several Raft groups.
pub(super) fn read_etcd<'a>(table: &Patterns, files: &[LogFile<'a>], logs: &mut ParsedLogs<'a>) {
    let lines = logs.lines(files);
    let groups =
        TableReader::new(logs, true, Writers::with_headings(files)).read(table, files, lines);
    if groups.len() > 1 {
        logs.clear();
        read_groups(table, files, logs, |place| Group::of(place.text));
    } else if has_shared_id(logs) {
        logs.clear();
        let name = |place: SourceLine<'a>| process(place).unwrap_or(files[place.file].title());
        read_groups(table, files, logs, |place| Some(Group::of_process(name(place))));
    } else {
        doubt_mixed_writers(logs);
    }
}

/// Makes a run of each group, with names of its own.
fn read_groups<'a>(
    table: &Patterns,
    files: &[LogFile<'a>],
    logs: &mut ParsedLogs<'a>,
    group_of: impl Fn(SourceLine<'a>) -> Option<Group<'a>>,
) {
    let mut groups = BTreeMap::<Group<'a>, Vec<SourceLine<'a>>>::new();
    let mut line = Line::default();
    for place in logs.lines(files) {
        line.set(place.text);
        match table.find(&line).map(|_| group_of(place)) {
            Some(Some(group)) => groups.entry(group).or_default().push(place),
            Some(None) => logs.leave_out(Treatment::NoGroup, place),
            None => {}
        }
    }
    let mut runs = Vec::new();
    for (group, lines) in groups {
        logs.runs = vec![Run { cluster: Some(printable(&group.to_string())), ..Run::default() }];
        TableReader::new(logs, true, Writers::default()).read(table, files, lines.into_iter());
        logs.runs[0].own_names = Some(std::mem::take(&mut logs.names));
        runs.append(&mut logs.runs);
    }
    logs.runs = runs;
}

fn is_somebody(name: &&str) -> bool {
    !NOBODY.iter().any(|word| word.eq_ignore_ascii_case(name))
}

struct TableReader<'a, 'b> {
    logs: &'b mut ParsedLogs<'a>,
    is_etcd: bool,
    writers: Writers<'a>,
    /// The last role that each node has named, with its term; 0 if that is unknown.
    roles: BTreeMap<Name, (Role, u64)>,
    /// The last term that each node has named.
    terms: BTreeMap<Name, u64>,
    /// The nodes that have just become candidates, and whether each has asked for a vote since.
    has_asked: BTreeMap<Name, bool>,
}

impl<'a, 'b> TableReader<'a, 'b> {
    fn new(logs: &'b mut ParsedLogs<'a>, is_etcd: bool, writers: Writers<'a>) -> Self {
        Self {
            logs,
            is_etcd,
            writers,
            roles: BTreeMap::new(),
            terms: BTreeMap::new(),
            has_asked: BTreeMap::new(),
        }
    }

    /// Returns the Raft groups that etcd's lines name, and stops at the second one.
    fn read(
        mut self,
        table: &Patterns,
        files: &[LogFile<'a>],
        lines: impl Iterator<Item = SourceLine<'a>>,
    ) -> BTreeSet<Group<'a>> {
        let (mut line, mut file, names_nodes) = (Line::default(), 0, table.names_nodes());
        let cut_first: Vec<_> = files.iter().map(|file| lines::cut_first(file.text)).collect();
        let cut_last: Vec<_> = files.iter().map(|file| lines::cut_last(file.text)).collect();
        let mut groups = BTreeSet::new();
        for place in lines {
            // Lines may be missing between two files.
            if std::mem::replace(&mut file, place.file) != place.file {
                self.roles.clear();
            }
            line.set(place.text);
            let Some((meaning, found)) = table.find(&line) else { continue };
            if self.is_etcd {
                groups.extend(Group::of(place.text));
            }
            let is_json = line.text.contains("\"msg");
            // A cut may have taken the first letters of a name, or the last digits of a term.
            let is_cut = self.is_etcd
                && ([cut_first[file], cut_last[file]].contains(&Some(place.line))
                    || is_json && !found.words.contains('"')
                    || is_json && line.text.contains("}{\"")
                    || self.has_cut_term(&found, place, files[file].text));
            match meaning {
                _ if groups.len() > 1 => return groups,
                _ if is_cut => self.logs.leave_out(Treatment::Cut, place),
                Meaning::Run => {
                    self.logs.begin_run(place);
                    self.roles.clear();
                }
                Meaning::Failed => self.logs.run_at(place).has_failed = true,
                _ => {
                    let source = || origin(&line.text).unwrap_or(stem(files[file].name));
                    let name = found.get(Placeholder::Node).or((!names_nodes).then(source));
                    let stamp = (place, table.time(&line));
                    let Some(speaker) = self.speaker(stamp, name, meaning) else {
                        self.logs.leave_out(Treatment::NoWriter, place);
                        continue;
                    };
                    let printed = self.printed(speaker, meaning, &found, is_json);
                    let mut facts = self.facts(speaker, meaning, &found);
                    facts.extend(self.ends_requests(speaker, meaning));
                    // The line comes before its consequences, but a process starts before it
                    // prints.
                    let first = if meaning == Meaning::Start { facts.len() } else { 0 };
                    facts.splice(first..first, printed);
                    self.logs.add_facts(stamp, speaker, facts);
                }
            }
        }
        if self.is_etcd {
            self.writers.name_sections(files, self.logs);
            false_leaders::retract(self.logs);
        }
        self.writers.resolve(self.logs);
        groups
    }

    /// The node that has written a line. A line without a name belongs to the only node that writes
    /// there.
    fn speaker(
        &mut self,
        stamp: (SourceLine<'a>, Option<u64>),
        name: Option<&str>,
        meaning: Meaning,
    ) -> Option<Name> {
        let name = name.map(|name| self.logs.name(name));
        let candidates = self.writers.take(stamp, name);
        name.or(match (meaning, candidates.last) {
            (Meaning::Adds | Meaning::Removes, Some((last, _))) => Some(last),
            (Meaning::Adds | Meaning::Removes, None)
            | (Meaning::Symptom(_) | Meaning::Stop | Meaning::Mentions, _) => {
                Some(candidates.of_section)
            }
            (_, last) => last.and_then(|(last, is_alone)| is_alone.then_some(last)),
        })
    }

    /// Whether a file breaks off in this line, within the digits of the node's term or of the next
    /// one.
    fn has_cut_term(&self, found: &PatternMatch<'_>, place: SourceLine<'_>, file: &str) -> bool {
        let ends_file =
            file.as_bytes().as_ptr_range().end == place.text.as_bytes().as_ptr_range().end;
        let digits =
            found.get(Placeholder::Term).filter(|term| ends_file && found.words.ends_with(term));
        let is_shorter = |digits: &str| {
            let name = found.get(Placeholder::Node)?;
            let node = self.logs.names.iter().position(|known| known == name)?;
            let last = *self.terms.get(&(node as Name))?;
            let terms = [last, last + 1].map(|term| term.to_string());
            Some(digits.len() < terms[0].len() && terms.iter().any(|term| term.starts_with(digits)))
        };
        digits.and_then(is_shorter).unwrap_or_default()
    }

    /// The words of a line for the event log.
    fn printed(
        &mut self,
        node: Name,
        meaning: Meaning,
        found: &PatternMatch<'_>,
        is_json: bool,
    ) -> Option<Fact> {
        let words = found.words.split('"').next().filter(|_| is_json).unwrap_or(found.words);
        let mut words = printable(words.trim_end_matches('\\'));
        let kind = match meaning {
            Meaning::Polls | Meaning::GotVote
                if self.is_etcd && !self.roles.contains_key(&node) =>
            {
                SymptomKind::Candidacy
            }
            // Leaders send appends all the time, and the stage shows them.
            Meaning::Appends | Meaning::Mentions | Meaning::Polls => return None,
            Meaning::Grants if self.is_etcd => SymptomKind::Vote,
            Meaning::Refuses if self.is_etcd => SymptomKind::Refusal,
            Meaning::GotRefusal if self.is_etcd => SymptomKind::DeniedVote,
            Meaning::Symptom(kind) => kind,
            _ => return Some(Fact::Prints(words)),
        };
        let mut fields = found.words.split('"').skip(1).filter(|_| is_json);
        while let Some(key) = fields.find(|key| DETAILS.contains(key)) {
            words.extend(fields.nth(1).map(|value| format!(", {key} {}", printable(value))));
        }
        let peer = self.mentioned(found).or_else(|| self.name(found, Placeholder::Leader));
        let is_itself = kind == SymptomKind::LostLeader && peer == Some(node);
        let kind = if is_itself { SymptomKind::StepDown } else { kind };
        let peer_term = found.number(Placeholder::Term).filter(|_| kind == SymptomKind::HigherTerm);
        Some(Fact::Symptom(Box::new(SymptomLine { kind, peer, peer_term, words })))
    }

    fn mentioned(&mut self, found: &PatternMatch<'_>) -> Option<Name> {
        self.logs.mentioned(found.get(Placeholder::Peer).filter(is_somebody)?)
    }

    /// A candidate asks all voters at once, so they are known at its next line of another kind.
    fn ends_requests(&mut self, node: Name, meaning: Meaning) -> Option<Fact> {
        let had_asked = match meaning {
            Meaning::Becomes(Role::Candidate | Role::PreCandidate) => {
                self.has_asked.insert(node, false)
            }
            Meaning::Asks | Meaning::Polls => {
                self.has_asked.entry(node).and_modify(|has_asked| *has_asked = true);
                None
            }
            // A candidate may count its own vote before it asks.
            Meaning::GotVote | Meaning::Mentions if self.has_asked.get(&node) == Some(&false) => {
                None
            }
            _ => self.has_asked.remove(&node),
        };
        (had_asked == Some(true)).then_some(Fact::ListsVoters)
    }

    fn name(&mut self, found: &PatternMatch<'_>, hole: Placeholder) -> Option<Name> {
        found.get(hole).filter(is_somebody).map(|name| self.logs.name(name))
    }

    /// The term in which a node has this role, according to its lines.
    fn term_as(&self, node: Name, role: Role) -> Option<u64> {
        self.roles.get(&node).filter(|known| known.0 == role && known.1 > 0).map(|known| known.1)
    }

    fn facts(&mut self, node: Name, meaning: Meaning, found: &PatternMatch<'_>) -> Vec<Fact> {
        // The term in a line about a higher term is that of the peer, unless the node follows it.
        let is_peers = meaning == Meaning::Symptom(SymptomKind::HigherTerm)
            && found.get(Placeholder::Leader).is_none();
        let term = found.number(Placeholder::Term).filter(|_| !is_peers);
        let is_first_term = term.is_some_and(|term| self.terms.insert(node, term).is_none());
        let state = Report {
            term,
            vote: self.name(found, Placeholder::Vote),
            leader: self.name(found, Placeholder::Leader),
            commit_index: found.number(Placeholder::Commit),
            last_applied: found.number(Placeholder::Applied),
            last_index: found.number(Placeholder::Last),
            ..Report::default()
        };
        if self.roles.get(&node).is_some_and(|known| term.is_some_and(|term| term > known.1)) {
            self.roles.remove(&node);
        }
        let peer = match meaning {
            Meaning::Symptom(_) | Meaning::Mentions | Meaning::Show => self.mentioned(found),
            _ => self.name(found, Placeholder::Peer),
        };
        match (meaning, peer) {
            (Meaning::Becomes(role), _) => vec![Fact::state(self.becomes(node, role, state))],
            (Meaning::State | Meaning::Symptom(_), _) if self.is_etcd && state.leader.is_some() => {
                let role = if state.leader == Some(node) { Role::Leader } else { Role::Follower };
                vec![Fact::state(self.becomes(node, role, state))]
            }
            (Meaning::State, _) => vec![Fact::state(state)],
            (Meaning::Symptom(_), _) if is_first_term || state.leader.is_some() => {
                vec![Fact::state(state)]
            }
            (Meaning::Symptom(_), _) => Vec::new(),
            (Meaning::Mentions | Meaning::Show, Some(peer)) => vec![Fact::Mentions(peer)],
            (Meaning::Start, _) => {
                let is_empty = (state.term, state.last_index) == (Some(0), Some(0));
                let state = self.becomes(node, Role::Follower, state);
                let start = [Fact::Starts { is_empty }, Fact::state(state)];
                start.into_iter().chain(self.peers(found.words)).collect()
            }
            (Meaning::Stop, _) => vec![Fact::Ends],
            (Meaning::Quorum, _) => {
                Vec::from_iter(found.number(Placeholder::Count).map(Fact::Quorum))
            }
            (Meaning::Adds | Meaning::Polls, Some(peer)) => {
                vec![Fact::Member(peer, MemberStatus::Listed)]
            }
            (Meaning::Removes, Some(peer)) => vec![Fact::Member(peer, MemberStatus::Removed)],
            (Meaning::Show, _) => self.configuration(found.words),
            (Meaning::Appends, Some(peer)) => self
                .append(node, found)
                .map(|message| Fact::sends(peer, message))
                .into_iter()
                .collect(),
            (_, Some(peer)) if peer != node => self.election(node, peer, meaning, found, state),
            _ => Vec::new(),
        }
    }

    /// Completes the report of a role change. A leader keeps its term as a candidate, and has voted
    /// for itself.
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

    /// Builds an AppendEntries. A line without a term may be logged late, so only data that fits
    /// the leader's term is used.
    fn append(&self, node: Name, found: &PatternMatch<'_>) -> Option<RaftMessage> {
        let named = found.number(Placeholder::Term);
        let term = named.or(self.term_as(node, Role::Leader))?;
        let index = found.number(Placeholder::Prev);
        let log_term = found
            .number(Placeholder::PrevTerm)
            .filter(|previous| named.is_some() || *previous == term);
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

    /// The members in etcd's `switched to configuration voters=(1 2)&&(1) learners=(3)`. Only this
    /// line has ids as decimals.
    fn configuration(&mut self, words: &str) -> Vec<Fact> {
        let lists = [(" voters=(", MemberStatus::Voter), (" learners=(", MemberStatus::Learner)];
        let mut facts = Vec::new();
        for (key, status) in lists {
            let list = words.split_once(key).and_then(|(_, rest)| rest.split(')').next());
            let ids = list.unwrap_or_default().split(' ').filter_map(|id| id.parse::<u64>().ok());
            facts.extend(ids.map(|id| Fact::Member(self.logs.name(&format!("{id:x}")), status)));
        }
        if !facts.is_empty() {
            facts.push(Fact::ListsVoters);
        }
        facts
    }

    /// The voters in etcd's `newRaft a [peers: [a,b,c], ...`.
    fn peers(&mut self, words: &str) -> Vec<Fact> {
        let list = words.split_once(" [peers: [").and_then(|(_, rest)| rest.split_once(']'));
        let ids = list.unwrap_or_default().0.split(',').filter(|id| !id.is_empty());
        let mut facts: Vec<_> =
            ids.map(|id| Fact::Member(self.logs.name(id), MemberStatus::Listed)).collect();
        if !facts.is_empty() {
            facts.push(Fact::ListsVoters);
        }
        facts
    }
}
