//! The event log, which lists the most recent facts and property violations up to an instant.

use std::collections::VecDeque;
use std::rc::Rc;

use kvorum_determinism::time::Time;
use kvorum_raft::store::ClientId;
use kvorum_raft::{Index, NodeId, Note, Term};
use kvorum_sim::check::{Evidence, Violation};
use kvorum_sim::cluster::{
    Cluster, Endpoint, Fact, FactKind, Fault, Topic, describe_no_op_commit_plainly,
};

use crate::history::fences::fence_request;
use crate::history::json_summary::{is_json, summarize};
use crate::history::leaders::{Leaders, Significance};
use crate::history::{RealClients, moments};
use crate::view::{Sentence, ViolationSummary, name_in_sentence};

const MAX_ITEMS: usize = 500;

/// The most recent facts and violations. They aren't formatted until they're displayed.
#[derive(Clone, Debug, Default)]
pub struct EventLog {
    /// Oldest first. Keyframes share these items.
    items: VecDeque<Rc<LogItem>>,
    /// The number of items ever added, including those that have been evicted.
    total_count: u64,
    last_violation: Option<LastViolation>,
    violation_count: usize,
    leaders: Leaders,
    /// Whether nodes run programs, in which case the sentences can't assume that they use Raft.
    pub has_programs: bool,
}

#[derive(Clone, Debug)]
enum LogItem {
    Fact(Fact, Significance),
    Violation {
        at: Time,
        description: Rc<str>,
        /// Only simulated clusters provide evidence.
        evidence: Option<Rc<Evidence>>,
    },
}

/// The most recent violation, which is remembered even after it has been evicted from the log.
#[derive(Clone, Debug)]
struct LastViolation {
    property: &'static str,
    item: LogItem,
}

/// A line of the event log. It's formatted on demand, because few lines are ever read in a fast
/// run.
#[derive(Clone, Copy, Debug)]
pub struct LogLine<'a> {
    id: u64,
    item: &'a LogItem,
    has_programs: bool,
    pub(crate) real_clients: RealClients<'a>,
}

impl EventLog {
    /// Creates an empty log for a new run, which may have inherited a leader from an earlier run.
    pub(crate) fn new(cluster: &Cluster) -> Self {
        Self { leaders: Leaders::new(cluster), ..Self::default() }
    }

    /// Appends a fact, along with what it means for the current leaders.
    pub(crate) fn note(&mut self, fact: Fact) {
        let significance = self.leaders.update(&fact.what);
        self.push(LogItem::Fact(fact, significance));
    }

    /// Leaves a fact out of the log, but keeps [`Self::latest_led_term`] up to date.
    pub(crate) fn skip(&mut self, fact: &Fact) {
        self.leaders.update(&fact.what);
    }

    /// The latest term that has had a leader, even if that leader is gone.
    pub(crate) fn latest_led_term(&self) -> Term {
        self.leaders.latest_term
    }

    /// Appends a fact from a real cluster.
    ///
    /// A real cluster can't be paused, so lost messages and printed output could push everything
    /// else out of the log before the user reads it. If either kind floods a full log, its own
    /// oldest item is evicted instead, which shifts the IDs of the older items up by one.
    pub fn note_observed(&mut self, fact: Fact) {
        if self.items.len() == MAX_ITEMS {
            let index_to_evict = self
                .oldest_if_flooding(LogItem::is_lost_message)
                .or_else(|| self.oldest_if_flooding(LogItem::is_process_output));
            if let Some(index) = index_to_evict {
                self.items.remove(index);
            }
        }
        self.note(fact);
    }

    /// Returns the index of the oldest matching item, but only if such items take up more than a
    /// third of the log.
    fn oldest_if_flooding(&self, is_match: fn(&LogItem) -> bool) -> Option<usize> {
        let mut matches = self.items.iter().enumerate().filter(|(_, item)| is_match(item));
        let (oldest_index, _) = matches.next()?;

        let is_flooding = matches.nth(MAX_ITEMS / 3).is_some();
        is_flooding.then_some(oldest_index)
    }

    /// Appends a property violation that one of the simulator's checkers found.
    pub(crate) fn violated(&mut self, at: Time, violation: &Violation) {
        let item = LogItem::Violation {
            at,
            description: violation.to_string().into(),
            evidence: Some(Rc::new(violation.evidence)),
        };
        self.push_violation(violation.property.name(), item);
    }

    /// Appends a property violation for which there's only a description, as in a real cluster.
    pub fn violated_as(&mut self, at: Time, property: &'static str, description: &str) {
        let item = LogItem::Violation { at, description: description.into(), evidence: None };
        self.push_violation(property, item);
    }

    /// Appends a violation, and keeps a copy so that it can still be shown after it's evicted.
    fn push_violation(&mut self, property: &'static str, item: LogItem) {
        self.last_violation = Some(LastViolation { property, item: item.clone() });
        self.violation_count += 1;
        self.push(item);
    }

    /// The number of property violations that have been logged.
    pub fn broken(&self) -> usize {
        self.violation_count
    }

    /// Appends an item, evicting the oldest one if the log is full.
    fn push(&mut self, item: LogItem) {
        self.total_count += 1;

        // Reuse the evicted item's allocation, unless a keyframe still shares it.
        if self.items.len() == MAX_ITEMS
            && let Some(mut evicted) = self.items.pop_front()
            && let Some(slot) = Rc::get_mut(&mut evicted)
        {
            *slot = item;
            self.items.push_back(evicted);
        } else {
            self.items.push_back(Rc::new(item));
        }
    }

    /// Whether every item in `earlier`, an older copy of this log, has since been evicted.
    pub(crate) fn is_entirely_after(&self, earlier: &Self) -> bool {
        self.total_count >= earlier.total_count + MAX_ITEMS as u64
    }

    /// Frees the items to save memory in a keyframe. A long enough replay refills the log.
    pub(crate) fn drop_items(&mut self) {
        self.items = VecDeque::new();
    }

    /// Describes the most recent violation, and gives the total if there have been several.
    pub(crate) fn violation(&self) -> Option<ViolationSummary> {
        let LastViolation { property, item } = self.last_violation.as_ref()?;
        let mut summary =
            ViolationSummary { what: property.to_string(), sentence: item.sentence(0).text };

        let count = self.violation_count;
        if count > 1 {
            summary.what = format!("{count} properties");
            summary.sentence += &format!(" In total, {count} properties have been violated.");
        }
        Some(summary)
    }

    /// Describes the latest noteworthy event in plain language, or returns an empty string.
    pub fn caption(&self) -> String {
        match self.newest_first().find(|line| line.is_news()) {
            Some(line) => line.sentence().plain,
            None => String::new(),
        }
    }

    /// Whether the leader's entry at `index` must still be on its way to the follower. That's the
    /// case if no fault or lost message could have stopped it since the leader appended it.
    pub(crate) fn is_only_delayed(&self, index: Index, leader: NodeId, follower: NodeId) -> bool {
        for fact in self.newest_first().filter_map(LogLine::fact) {
            match *fact {
                FactKind::Server(
                    proposer,
                    Note::Proposed { position, .. } | Note::ProposedConfig { position, .. },
                ) if position.index == index => return proposer == leader,
                FactKind::Lost { to, .. } if to == Endpoint::Node(follower) => return false,
                FactKind::Fault(_) | FactKind::Started(_) => return false,
                _ => {}
            }
        }

        // The entry was appended too long ago for the log to tell.
        false
    }

    /// The sequence numbers of the items that are still in the log. A run's first item is number 0.
    pub fn numbers(&self) -> std::ops::Range<u64> {
        let oldest = self.total_count - self.items.len() as u64;
        oldest..self.total_count
    }

    /// Lists the lines whose ID is at least `first_id`, oldest first. A line's ID is its sequence
    /// number plus `id_offset`.
    pub fn lines(
        &self,
        first_id: u64,
        id_offset: u64,
    ) -> impl DoubleEndedIterator<Item = LogLine<'_>> + '_ {
        let numbers = self.numbers();
        let first_number = first_id.saturating_sub(id_offset).clamp(numbers.start, numbers.end);
        // The difference is at most the length of the queue, so the cast is safe.
        let first_index = (first_number - numbers.start) as usize;

        self.items.range(first_index..).enumerate().map(move |(i, item)| LogLine {
            id: first_number + i as u64 + id_offset,
            item,
            has_programs: self.has_programs,
            real_clients: RealClients::default(),
        })
    }

    fn newest_first(&self) -> impl Iterator<Item = LogLine<'_>> {
        self.lines(0, 0).rev()
    }
}

impl<'a> LogLine<'a> {
    /// Makes the line call these programs by their names.
    pub(crate) fn naming(self, real_clients: RealClients<'a>) -> Self {
        Self { real_clients, ..self }
    }

    /// The fact that this line reports, or `None` if it reports a violation.
    pub fn fact(self) -> Option<&'a FactKind> {
        let LogItem::Fact(fact, _) = self.item else { return None };
        Some(&fact.what)
    }

    /// If this line reports a violation, describes it for a caption, with any JSON from a program
    /// shortened.
    pub(crate) fn violation(self) -> Option<String> {
        let LogItem::Violation { description, .. } = self.item else { return None };
        if self.has_programs { Some(summarize(description)) } else { Some(description.to_string()) }
    }

    /// The checker's evidence, if this line reports a violation in a simulated cluster.
    pub(crate) fn evidence(self) -> Option<Rc<Evidence>> {
        let LogItem::Violation { evidence, .. } = self.item else { return None };
        evidence.clone()
    }

    pub fn topic(self) -> Topic {
        match self.item {
            LogItem::Fact(fact, _) => fact.what.topic(),
            LogItem::Violation { .. } => Topic::Fault,
        }
    }

    /// Whether this line is minor enough for a summary to leave it out.
    pub fn is_detail(self) -> bool {
        matches!(self.item, LogItem::Fact(fact, _) if fact.what.is_detail())
    }

    /// Whether this line is too important to miss, such as a new leader, a leader's death, or a
    /// violation.
    pub(crate) fn is_headline(self) -> bool {
        self.item.is_headline()
    }

    /// Whether this line reports that a leader committed its no-op entry.
    pub(crate) fn commits_no_op(self) -> bool {
        matches!(self.item, LogItem::Fact(_, Significance::NoOpCommitted))
    }

    pub(crate) fn at(self) -> Time {
        match self.item {
            LogItem::Fact(fact, _) => fact.at,
            LogItem::Violation { at, .. } => *at,
        }
    }

    /// Whether a program wrote this line by calling `node.log`.
    pub fn is_logged(self) -> bool {
        matches!(self.fact(), Some(FactKind::Said { .. }))
    }

    /// Whether this line is worth showing in a caption or a summary. Minor details and a process's
    /// ordinary output aren't.
    pub fn is_news(self) -> bool {
        !self.is_detail() && !self.item.is_process_output()
    }

    /// The node that this line is mainly about.
    pub(crate) fn node(self) -> Option<NodeId> {
        self.fact()?.node()
    }

    /// Returns the time and a short label if this line is worth labeling on the timeline.
    pub fn moment(self) -> Option<(Time, String)> {
        let LogItem::Fact(fact, _) = self.item else { return None };
        let label = moments::label(&fact.what)?;
        Some((fact.at, label))
    }

    /// Formats this line, both in full for the event log and in plain language for the caption.
    pub fn sentence(self) -> Sentence {
        let mut sentence = self.item.sentence(self.id);

        // A program might not implement Raft, so avoid Raft's terms.
        if self.has_programs
            && let Some(fact) = self.fact()
            && let Some(generic_text) = fact.in_general_words()
        {
            sentence.text = generic_text.clone();
            sentence.plain = generic_text;
        }

        if let Some(fact) = self.fact()
            && let Some(client) = unnamed_actor(fact)
            && let Some(name) = self.real_clients.actor_name(client)
            && let Some(text) = fact.with_client_name(name.as_str())
        {
            sentence.plain.clone_from(&text);
            sentence.text = text;
        }

        if let Some(
            fact @ (FactKind::Request { id, client, .. } | FactKind::Answered { id, client, .. }),
        ) = self.fact()
        {
            if let Some(name) = self.real_clients.sender_of_request(*client, *id)
                && let Some(text) = fact.with_client_name(&name_in_sentence(name))
            {
                sentence.plain.clone_from(&text);
                sentence.text = text;
            }
            sentence.text = fence_request(fact, sentence.text);
            sentence.plain = fence_request(fact, sentence.plain);
        }

        // Raw JSON is too long for a caption.
        if let Some(FactKind::Said { node, line, words: output }) = self.fact()
            && is_json(output)
        {
            sentence.plain = format!("{node} logs {} on line {line}.", summarize(output));
        } else if self.has_programs && self.item.may_quote_program() {
            sentence.plain = summarize(&sentence.plain);
        }

        sentence
    }
}

/// The simulated client with a card that a fact mentions only by its ID.
fn unnamed_actor(fact: &FactKind) -> Option<ClientId> {
    let client = match fact {
        FactKind::Answered { client, actor_name: None, .. } => client,
        FactKind::Lost { from, to, .. } | FactKind::Handled { from, to, .. } => match (from, to) {
            (Endpoint::Client(client), _) | (_, Endpoint::Client(client)) => client,
            _ => return None,
        },
        _ => return None,
    };
    client.is_actor().then_some(*client)
}

impl LogItem {
    fn is_headline(&self) -> bool {
        match self {
            Self::Fact(fact, significance) => {
                fact.what.is_headline() || *significance == Significance::LeaderDied
            }
            Self::Violation { .. } => true,
        }
    }

    fn is_lost_message(&self) -> bool {
        let Self::Fact(fact, _) = self else { return false };
        matches!(fact.what, FactKind::Lost { .. })
    }

    /// Whether this is ordinary output that a process printed, as opposed to a problem report.
    fn is_process_output(&self) -> bool {
        let Self::Fact(fact, _) = self else { return false };
        matches!(fact.what, FactKind::Printed { is_problem: false, .. })
    }

    /// Whether this item's sentence may contain a program's output. Any JSON in other sentences is
    /// a value that the user wrote, and shouldn't be shortened.
    fn may_quote_program(&self) -> bool {
        match self {
            Self::Fact(fact, _) => matches!(
                fact.what,
                FactKind::Said { .. }
                    | FactKind::Printed { .. }
                    | FactKind::Fault(Fault::Ended { .. })
            ),
            Self::Violation { .. } => true,
        }
    }

    /// Formats this item on the assumption that the nodes run the built-in Raft.
    fn sentence(&self, id: u64) -> Sentence {
        match self {
            Self::Fact(Fact { at, what: fact }, significance) => Sentence {
                id,
                at: *at,
                text: fact.to_string(),
                plain: match significance {
                    Significance::NoOpCommitted => describe_no_op_commit_plainly(fact),
                    _ => fact.in_plain_words(),
                },
                topic: fact.topic(),
                detail: fact.is_detail(),
                headline: self.is_headline(),
            },
            Self::Violation { at, description, .. } => {
                let text = format!("A property was violated. {description}.");
                Sentence {
                    id,
                    at: *at,
                    plain: text.clone(),
                    text,
                    topic: Topic::Fault,
                    detail: false,
                    headline: true,
                }
            }
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_programs_json_is_summarized_in_the_caption_but_kept_in_the_log() {
        let node = NodeId(1);
        let json = r#"{"type":"gossip","news":[1,2]}"#;
        let mut log = EventLog { has_programs: true, ..EventLog::default() };

        // The JSON appears in a line that the program logs...
        log.note(Fact {
            at: Time::ZERO,
            what: FactKind::Said { node, line: 7, words: json.into() },
        });
        assert_eq!(log.caption(), "n1 logs `gossip` on line 7.");

        // ...in a problem report...
        let words = format!("it answers `read` with `{json}`.").into();
        log.note(Fact {
            at: Time::ZERO,
            what: FactKind::Printed { node, words, is_problem: true },
        });
        assert_eq!(log.caption(), "n1: it answers `read` with `gossip`.");

        // ...and in a violation.
        log.violated_as(Time::ZERO, "echo", &format!("n1 answers with {json}"));
        assert_eq!(log.caption(), "A property was violated. n1 answers with `gossip`.");

        // All of the log's lines still contain it in full.
        assert!(log.lines(0, 0).all(|line| line.sentence().text.contains(json)));
    }
}
