//! The [`Subject`] of a lesson's step: the parts of the picture that its sentence is about.
//!
//! A step states its subject with `#show`. Lessons and talks that were saved before that directive
//! existed don't have it, so their subjects are guessed from the words of each sentence.
//!
//! Subjects are kept apart from the steps because the library has released [`LessonStep`], which
//! therefore can't gain a field.

use kvorum_playground::view::{EntryRange, MessageFilter, Subject};
use kvorum_raft::{MessageKind, NodeId};
use kvorum_script::{Mistake, closest_spelling};

use crate::course_file::directives::{expected, shift_column};
use crate::course_file::lesson::{Lesson, LessonStep};
use crate::course_file::sources_of_steps;

/// The subject of each step of a lesson. `source` is the text that the lesson was parsed from.
/// Without it, all subjects are guessed.
pub fn step_subjects(lesson: &Lesson, source: Option<&str>) -> Vec<Subject> {
    let mut sources =
        source.and_then(|text| sources_of_steps(text).ok()).unwrap_or_default().into_iter();
    let subject = |step: &LessonStep| match sources.next().and_then(|source| source.show) {
        Some(show) => show.subject,
        None => guess_subject(&step.sentence),
    };
    lesson.steps.iter().map(subject).collect()
}

fn guess_subject(sentence: &str) -> Subject {
    // Backticks enclose a user's keys and values, which could be any word.
    let prose = || sentence.split('`').step_by(2);
    let words = || prose().flat_map(|text| text.split(|it: char| !it.is_ascii_alphabetic()));
    let mentions = |keywords: &[&str]| {
        words().any(|word| keywords.iter().any(|keyword| keyword.eq_ignore_ascii_case(word)))
    };
    let names = prose().flat_map(|text| text.split(|it: char| !it.is_alphanumeric()));
    Subject {
        nodes: names.filter_map(node_id).collect(),
        client: sentence.contains('`') || mentions(&["you", "your", "client"]),
        lease: mentions(&["lease", "leases"]),
        members: mentions(&["member", "members", "configuration"]),
        progress: mentions(&["nextIndex", "matchIndex"]),
        ..Subject::default()
    }
}

/// A `#show` directive.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct Show {
    /// The text after `#show`, which the talk editor writes back unchanged.
    pub(crate) text: String,
    subject: Subject,
}

const KEYWORDS: [&str; 7] =
    ["entry", "entries", "client", "lease", "members", "progress", "history"];

impl Show {
    /// Parses a list such as `n1 n3, entries 2-3 on n1, AppendEntries from n3, progress`.
    pub(crate) fn parse(text: &str) -> Result<Self, Mistake> {
        let mut subject = Subject::default();
        if text != "nothing" {
            let mut parser = Parser { text, rest: text };
            parser.item(&mut subject)?;
            while parser.accept(",") {
                parser.item(&mut subject)?;
            }
            if !parser.peek().is_empty() {
                return Err(parser.mistake("a comma or the end of the line"));
            }
        }
        Ok(Self { text: text.to_string(), subject })
    }
}

struct Parser<'a> {
    text: &'a str,
    /// The unread end of `text`, without leading whitespace.
    rest: &'a str,
}

impl<'a> Parser<'a> {
    fn item(&mut self, subject: &mut Subject) -> Result<(), Mistake> {
        let word = self.peek();
        if node_id(word).is_some() {
            subject.nodes.extend(self.nodes()?);
        } else if self.accept("entry") || self.accept("entries") {
            self.entries(&mut subject.entries)?;
        } else if let Some(kind) = MessageKind::ALL.into_iter().find(|kind| kind.name() == word) {
            if subject.message.is_some() {
                return Err(self.mistake("at most one kind of message in a step"));
            }
            self.advance();
            let from = self.accept("from").then(|| self.node()).transpose()?;
            let to = self.accept("to").then(|| self.node()).transpose()?;
            subject.message = Some(MessageFilter { kind, from, to });
        } else {
            match word {
                "client" => subject.client = true,
                "lease" => subject.lease = true,
                "members" => subject.members = true,
                "progress" => subject.progress = true,
                "history" => subject.history = true,
                _ => return Err(self.unknown_item()),
            }
            self.advance();
        }
        Ok(())
    }

    /// Parses `2-3 of term 2 on n1 n2`, where the term and the nodes are optional.
    fn entries(&mut self, entries: &mut Vec<EntryRange>) -> Result<(), Mistake> {
        let (first, last) =
            self.parse("a log index such as 2, or a range such as 2-4", |word| {
                let (first, last) = word.split_once('-').unwrap_or((word, word));
                let (first, last): (u64, u64) = (first.parse().ok()?, last.parse().ok()?);
                (1..=last).contains(&first).then_some((first, last))
            })?;
        let mut range = EntryRange { first, last, node: None, term: None };
        if self.accept("of") {
            self.parse("`term`", |word| (word == "term").then_some(()))?;
            range.term = Some(self.parse("a term number such as 2", |word| word.parse().ok())?);
        }
        if self.accept("on") {
            let on_node = |node| EntryRange { node: Some(node), ..range };
            entries.extend(self.nodes()?.into_iter().map(on_node));
        } else {
            entries.push(range);
        }
        Ok(())
    }

    /// Parses one or more nodes.
    fn nodes(&mut self) -> Result<Vec<NodeId>, Mistake> {
        let mut nodes = vec![self.node()?];
        while node_id(self.peek()).is_some() {
            nodes.push(self.node()?);
        }
        Ok(nodes)
    }

    fn node(&mut self) -> Result<NodeId, Mistake> {
        self.parse("a node such as n1", node_id)
    }

    fn parse<T>(&mut self, what: &str, parse: fn(&str) -> Option<T>) -> Result<T, Mistake> {
        let value = parse(self.peek()).ok_or_else(|| self.mistake(what))?;
        self.advance();
        Ok(value)
    }

    /// The next word or comma, or an empty string at the end of the line.
    fn peek(&self) -> &'a str {
        let end = self.rest.find(|it: char| it == ',' || it.is_whitespace());
        &self.rest[..end.map_or(self.rest.len(), |end| end.max(1))]
    }

    fn advance(&mut self) {
        self.rest = self.rest[self.peek().len()..].trim_start();
    }

    fn accept(&mut self, word: &str) -> bool {
        let is_next = self.peek() == word;
        if is_next {
            self.advance();
        }
        is_next
    }

    fn mistake(&self, what: &str) -> Mistake {
        shift_column(expected(what, self.peek()), self.text, self.peek())
    }

    fn unknown_item(&self) -> Mistake {
        let what = "a node, `entry`, `entries`, a message such as `AppendEntries`, `client`, \
            `lease`, `members`, `progress`, or `history`";
        let known: Vec<&'static str> =
            KEYWORDS.into_iter().chain(MessageKind::ALL.map(MessageKind::name)).collect();
        Mistake {
            meant: closest_spelling(self.peek(), &known).map(str::to_string),
            ..self.mistake(what)
        }
    }
}

fn node_id(word: &str) -> Option<NodeId> {
    let digits = word.strip_prefix('n').filter(|rest| rest.bytes().all(|it| it.is_ascii_digit()));
    digits?.parse().ok().map(NodeId)
}
