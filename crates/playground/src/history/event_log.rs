//! The event log as of an instant.

use std::collections::VecDeque;
use std::rc::Rc;

use kvorum_determinism::time::Time;
use kvorum_raft::{Index, NodeId, Note};
use kvorum_sim::check::{Evidence, Violation};
use kvorum_sim::cluster::{
    Cluster, Endpoint, Fact, FactKind, Fault, Topic, no_op_commit_in_plain_words,
};

use crate::history::json_summary::{is_json, summarize};
use crate::history::leaders::{Leaders, Significance};
use crate::history::moments;
use crate::view::{Sentence, ViolationSummary};

/// The number of facts that are kept.
const MAX_FACTS: usize = 500;

/// The latest facts as of an instant. They are formatted only when they are displayed.
#[derive(Clone, Debug, Default)]
pub struct EventLog {
    latest: VecDeque<Rc<LogItem>>,
    /// The total number of items, including dropped ones.
    count: u64,
    /// The property that broke last, and the item about it.
    violation: Option<(&'static str, LogItem)>,
    /// The number of broken properties that were reported.
    broken: usize,
    leaders: Leaders,
    /// Whether nodes run programs, so that sentences must not presume Raft.
    pub has_programs: bool,
}

/// An item of the event log.
#[derive(Clone, Debug)]
enum LogItem {
    Fact(Fact, Significance),
    /// The description, and the evidence if the cluster is a simulated one.
    Violation(Time, Rc<str>, Option<Rc<Evidence>>),
}

/// A line of the event log, not yet formatted: in a fast run, few lines are ever read.
#[derive(Clone, Copy, Debug)]
pub struct LogLine<'a> {
    id: u64,
    item: &'a LogItem,
    has_programs: bool,
}

impl EventLog {
    /// The log at the beginning of a run, which may have inherited a leader.
    pub(crate) fn new(cluster: &Cluster) -> Self {
        Self { leaders: Leaders::of(cluster), ..Self::default() }
    }

    pub(crate) fn note(&mut self, fact: Fact) {
        let significance = self.leaders.note(&fact.what);
        self.keep(LogItem::Fact(fact, significance));
    }

    /// Adds a fact of a real cluster, which can't be paused. Printed lines and lost messages can
    /// flood a full log: a kind that takes over a third of it evicts its own oldest item. The ids
    /// of older items then shift up by one.
    pub fn note_observed(&mut self, fact: Fact) {
        let oldest_of_many = |is_kind: fn(&LogItem) -> bool| {
            let mut items = self.latest.iter().enumerate().filter(|(_, item)| is_kind(item));
            let (oldest, _) = items.next()?;
            items.nth(MAX_FACTS / 3).map(|_| oldest)
        };
        if self.latest.len() == MAX_FACTS
            && let Some(place) =
                oldest_of_many(LogItem::is_loss).or_else(|| oldest_of_many(LogItem::is_printed))
        {
            self.latest.remove(place);
        }
        self.note(fact);
    }

    /// Adds a broken property.
    pub(crate) fn violated(&mut self, at: Time, violation: &Violation) {
        let evidence = Some(Rc::new(violation.evidence));
        let item = LogItem::Violation(at, violation.to_string().into(), evidence);
        self.keep_violation(violation.property.name(), item);
    }

    /// Adds a broken property, given its name and a description of the violation.
    pub fn violated_as(&mut self, at: Time, property: &'static str, words: &str) {
        self.keep_violation(property, LogItem::Violation(at, words.into(), None));
    }

    fn keep_violation(&mut self, property: &'static str, item: LogItem) {
        self.violation = Some((property, item.clone()));
        self.broken += 1;
        self.keep(item);
    }

    /// The number of broken properties that were reported.
    pub fn broken(&self) -> usize {
        self.broken
    }

    fn keep(&mut self, item: LogItem) {
        let is_full = self.latest.len() == MAX_FACTS;
        let mut room = if is_full { self.latest.pop_front() } else { None };
        // Reuse the oldest item's allocation, unless a keyframe shares it.
        if let Some(free) = room.as_mut().and_then(Rc::get_mut) {
            *free = item;
        } else {
            room = Some(Rc::new(item));
        }
        self.latest.extend(room);
        self.count += 1;
    }

    /// Whether all retained items are newer than `earlier`.
    pub(crate) fn is_entirely_after(&self, earlier: &Self) -> bool {
        self.count >= earlier.count + MAX_FACTS as u64
    }

    /// Drops everything that [`Self::is_entirely_after`] compares.
    pub(crate) fn forget(&mut self) {
        self.latest = VecDeque::new();
    }

    /// The property that broke last, and how many are broken if there are several.
    pub(crate) fn violation(&self) -> Option<ViolationSummary> {
        let (property, item) = self.violation.as_ref()?;
        let mut sentence = item.sentence(0).text;
        let mut what = property.to_string();
        if self.broken > 1 {
            sentence += &format!(" In total, {} properties have been violated.", self.broken);
            what = format!("{} properties", self.broken);
        }
        Some(ViolationSummary { what, sentence })
    }

    /// The last event that is not a detail, in plain words; empty if there is none.
    pub fn caption(&self) -> String {
        let last = self.lines(0, 0).rev().find(|line| line.is_news());
        last.map_or(String::new(), |line| line.sentence().plain)
    }

    /// Whether the leader's entry at this index must still be on its way to the follower, because
    /// no fault or lost message could have kept it away since the leader appended it.
    pub(crate) fn is_only_delayed(&self, index: Index, leader: NodeId, follower: NodeId) -> bool {
        for fact in self.lines(0, 0).rev().filter_map(LogLine::fact) {
            match *fact {
                FactKind::Server(
                    node,
                    Note::Proposed { position, .. } | Note::ProposedConfig { position, .. },
                ) if position.index == index => return node == leader,
                FactKind::Lost { to, .. } if to == Endpoint::Node(follower) => break,
                FactKind::Fault(_) | FactKind::Started(_) => break,
                _ => {}
            }
        }
        false
    }

    /// The numbers of the items that are kept.
    pub fn numbers(&self) -> std::ops::Range<u64> {
        self.count - self.latest.len() as u64..self.count
    }

    /// The retained lines from id `from` on; the id of an item is its number plus `base`.
    pub fn lines(&self, from: u64, base: u64) -> impl DoubleEndedIterator<Item = LogLine<'_>> + '_ {
        let numbers = self.numbers();
        let first = from.saturating_sub(base).clamp(numbers.start, numbers.end);
        // The offset is at most the queue's length, so the cast is safe.
        let items = self.latest.range((first - numbers.start) as usize..);
        items.enumerate().map(move |(at, item)| LogLine {
            id: first + at as u64 + base,
            item,
            has_programs: self.has_programs,
        })
    }
}

impl<'a> LogLine<'a> {
    /// The fact that it reports; `None` for a broken property.
    pub fn fact(self) -> Option<&'a FactKind> {
        let LogItem::Fact(fact, _) = self.item else { return None };
        Some(&fact.what)
    }

    /// The broken property that it reports, in the words of a caption.
    pub(crate) fn violation(self) -> Option<String> {
        let LogItem::Violation(_, words, _) = self.item else { return None };
        Some(if self.has_programs { summarize(words) } else { words.to_string() })
    }

    /// The evidence for the violation that it reports.
    pub(crate) fn evidence(self) -> Option<Rc<Evidence>> {
        let LogItem::Violation(_, _, evidence) = self.item else { return None };
        evidence.clone()
    }

    pub fn topic(self) -> Topic {
        match self.item {
            LogItem::Fact(fact, _) => fact.what.topic(),
            LogItem::Violation(..) => Topic::Fault,
        }
    }

    /// Whether a summary may leave it out.
    pub fn is_detail(self) -> bool {
        matches!(self.item, LogItem::Fact(fact, _) if fact.what.is_detail())
    }

    /// Whether it must not be missed: a new leader, a leader's death, or a broken property.
    pub(crate) fn is_headline(self) -> bool {
        self.item.is_headline()
    }

    pub(crate) fn commits_no_op(self) -> bool {
        matches!(self.item, LogItem::Fact(_, Significance::NoOpCommitted))
    }

    pub(crate) fn at(self) -> Time {
        match self.item {
            LogItem::Fact(Fact { at, .. }, _) | LogItem::Violation(at, ..) => *at,
        }
    }

    /// Whether a program has written it with `node.log`.
    pub fn is_logged(self) -> bool {
        matches!(self.item, LogItem::Fact(Fact { what: FactKind::Said { .. }, .. }, _))
    }

    /// Whether a caption or a summary shows it: it is neither a detail nor a line that a process
    /// printed.
    pub fn is_news(self) -> bool {
        !self.is_detail() && !self.item.is_printed()
    }

    /// The node that it is mainly about.
    pub(crate) fn node(self) -> Option<NodeId> {
        match self.item {
            LogItem::Fact(fact, _) => fact.what.node(),
            LogItem::Violation(..) => None,
        }
    }

    /// Its time and a short name, if it is a moment that the timeline names.
    pub fn moment(self) -> Option<(Time, String)> {
        let LogItem::Fact(fact, _) = self.item else { return None };
        Some((fact.at, moments::name(&fact.what)?))
    }

    /// The line as a sentence.
    pub fn sentence(self) -> Sentence {
        let mut sentence = self.item.sentence(self.id);
        if let (true, LogItem::Fact(fact, _)) = (self.has_programs, self.item)
            && let Some(words) = fact.what.in_general_words()
        {
            (sentence.text, sentence.plain) = (words.clone(), words);
        }
        match self.item {
            LogItem::Fact(Fact { what: FactKind::Said { node, line, words }, .. }, _)
                if is_json(words) =>
            {
                sentence.plain = format!("{node} logs {} on line {line}.", summarize(words));
            }
            item if self.has_programs && item.may_quote_program() => {
                sentence.plain = summarize(&sentence.plain);
            }
            _ => {}
        }
        sentence
    }
}

impl LogItem {
    fn is_headline(&self) -> bool {
        let Self::Fact(fact, significance) = self else { return true };
        fact.what.is_headline() || *significance == Significance::LeaderDied
    }

    fn is_loss(&self) -> bool {
        matches!(self, Self::Fact(Fact { what: FactKind::Lost { .. }, .. }, _))
    }

    fn is_printed(&self) -> bool {
        matches!(
            self,
            Self::Fact(Fact { what: FactKind::Printed { is_problem: false, .. }, .. }, _)
        )
    }

    /// Whether the sentence may contain a program's output. In other sentences, JSON would be a
    /// user's value.
    fn may_quote_program(&self) -> bool {
        let Self::Fact(fact, _) = self else { return true };
        matches!(
            fact.what,
            FactKind::Said { .. } | FactKind::Printed { .. } | FactKind::Fault(Fault::Ended { .. })
        )
    }

    fn sentence(&self, id: u64) -> Sentence {
        match self {
            Self::Fact(Fact { at, what }, significance) => Sentence {
                id,
                at: *at,
                text: what.to_string(),
                plain: match significance {
                    Significance::NoOpCommitted => no_op_commit_in_plain_words(what),
                    _ => what.in_plain_words(),
                },
                topic: what.topic(),
                detail: what.is_detail(),
                headline: self.is_headline(),
            },
            Self::Violation(at, violation, _) => {
                let text = format!("A property was violated. {violation}.");
                let (plain, topic) = (text.clone(), Topic::Fault);
                Sentence { id, at: *at, text, plain, topic, detail: false, headline: true }
            }
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_caption_has_no_json_of_a_program() {
        let (node, json) = (NodeId(1), r#"{"type":"gossip","news":[1,2]}"#);
        let mut log = EventLog { has_programs: true, ..EventLog::default() };
        log.note(Fact {
            at: Time::ZERO,
            what: FactKind::Said { node, line: 7, words: json.into() },
        });
        assert_eq!(log.caption(), "n1 logs `gossip` on line 7.");
        let words = format!("it answers `read` with `{json}`.").into();
        log.note(Fact {
            at: Time::ZERO,
            what: FactKind::Printed { node, words, is_problem: true },
        });
        assert_eq!(log.caption(), "n1: it answers `read` with `gossip`.");
        log.violated_as(Time::ZERO, "echo", &format!("n1 answers with {json}"));
        assert_eq!(log.caption(), "A property was violated. n1 answers with `gossip`.");
        assert!(log.lines(0, 0).all(|line| line.sentence().text.contains(json)));
    }
}
