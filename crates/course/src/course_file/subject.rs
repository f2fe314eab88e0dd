//! The [`Subject`] of a lesson's step: the parts of the cluster view that its caption is about.
//!
//! A step states its subject with `#show`. Without that directive, the subject is guessed from
//! the words of the caption.

use kvorum_determinism::text::spelling::closest_spelling;
use kvorum_playground::view::{EntryRange, MessageFilter, Subject};
use kvorum_raft::{MessageKind, NodeId};
use kvorum_script::{Command, Mistake, parse_command};
use kvorum_sim::cluster::{Action, ActorName};

use crate::course_file::directives::{expected, shift_column};

/// Guesses what a caption is about from the nodes and keywords that it mentions.
pub(super) fn guess_subject(caption: &str) -> Subject {
    // Skip the text in backticks, because a user's keys and values could be any word.
    let prose = || caption.split('`').step_by(2);
    let words = || prose().flat_map(|text| text.split(|c: char| !c.is_ascii_alphabetic()));
    let mentions = |keywords: &[&str]| {
        words().any(|word| keywords.iter().any(|keyword| keyword.eq_ignore_ascii_case(word)))
    };
    let words_with_digits = prose().flat_map(|text| text.split(|c: char| !c.is_alphanumeric()));

    Subject {
        nodes: words_with_digits.filter_map(parse_node_id).collect(),
        client: caption.contains('`') || mentions(&["you", "your", "client"]),
        lease: mentions(&["lease", "leases"]),
        members: mentions(&["member", "members", "configuration"]),
        progress: mentions(&["nextIndex", "matchIndex"]),
        ..Subject::default()
    }
}

/// A `#show` directive.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Show {
    /// The text after `#show`, which the lesson editor writes back unchanged.
    pub(crate) text: String,
    pub(super) subject: Subject,
    /// The clients to highlight. Only a cluster knows their IDs, so `subject` doesn't have them.
    pub(super) client_names: Vec<ActorName>,
}

/// The words that can start an item, which are suggested when one is misspelled.
const KEYWORDS: [&str; 11] = [
    "entry", "entries", "client", "clients", "key", "keys", "lease", "members", "progress",
    "history", "basics",
];

impl Show {
    /// Parses a list such as `n1 n3, entries 2-3 on n1, AppendEntries from n3, clients Ada Bob`.
    pub(crate) fn parse(text: &str) -> Result<Self, Mistake> {
        let mut show =
            Self { text: text.to_string(), subject: Subject::default(), client_names: Vec::new() };
        if text != "nothing" {
            let mut parser = Parser { text, rest: text };
            parser.item(&mut show)?;
            while parser.accept(",") {
                parser.item(&mut show)?;
            }
            if !parser.peek().is_empty() {
                return Err(parser.mistake("a comma or the end of the line"));
            }
        }
        Ok(show)
    }
}

/// Reads the text of a `#show` directive, one word or comma at a time.
struct Parser<'a> {
    text: &'a str,
    /// The unread end of `text`, without leading whitespace.
    rest: &'a str,
}

impl<'a> Parser<'a> {
    /// Parses one item of the comma-separated list, and adds it to `show`.
    fn item(&mut self, show: &mut Show) -> Result<(), Mistake> {
        let Show { subject, client_names, .. } = show;
        let word = self.peek();
        if parse_node_id(word).is_some() {
            subject.nodes.extend(self.nodes()?);
        } else if self.accept("entry") || self.accept("entries") {
            self.entries(&mut subject.entries)?;
        } else if self.accept("key") {
            subject.keys.push(self.key()?);
        } else if self.accept("keys") {
            subject.keys.push(self.key()?);
            while !self.is_at_end_of_item() {
                subject.keys.push(self.key()?);
            }
        } else if self.accept("clients") {
            client_names.extend(self.client_names()?);
        } else if self.accept("client") {
            if self.is_at_end_of_item() {
                subject.client = true;
            } else {
                client_names.push(self.client_name()?);
            }
        } else if let Some(kind) = MessageKind::ALL.into_iter().find(|kind| kind.name() == word) {
            if subject.message.is_some() {
                return Err(self.mistake("at most one kind of message in a step"));
            }
            self.advance();
            let from = if self.accept("from") { Some(self.node()?) } else { None };
            let to = if self.accept("to") { Some(self.node()?) } else { None };
            subject.message = Some(MessageFilter { kind, from, to });
        } else {
            match word {
                "lease" => subject.lease = true,
                "members" => subject.members = true,
                "progress" => subject.progress = true,
                "history" => subject.history = true,
                "basics" => subject.basics = true,
                _ => return Err(self.unknown_item()),
            }
            self.advance();
        }
        Ok(())
    }

    /// Parses `2-3 of term 2 on n1 n2`, where the term and the nodes are optional.
    fn entries(&mut self, entries: &mut Vec<EntryRange>) -> Result<(), Mistake> {
        let (first, last) =
            self.parse("a log index such as 2, or a range such as 2-4", parse_index_range)?;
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
        while parse_node_id(self.peek()).is_some() {
            nodes.push(self.node()?);
        }
        Ok(nodes)
    }

    fn node(&mut self) -> Result<NodeId, Mistake> {
        self.parse("a node such as n1", parse_node_id)
    }

    /// Parses one or more names of clients.
    fn client_names(&mut self) -> Result<Vec<ActorName>, Mistake> {
        let mut names = vec![self.client_name()?];
        while !self.is_at_end_of_item() {
            names.push(self.client_name()?);
        }
        Ok(names)
    }

    fn client_name(&mut self) -> Result<ActorName, Mistake> {
        self.parse("a client's name such as Ada", |word| ActorName::new(word).ok())
    }

    /// Parses a key. As in a command, it needs quotes if it contains a space, and here also if it
    /// contains a comma.
    fn key(&mut self) -> Result<String, Mistake> {
        let rest = self.rest;
        let separators = rest.match_indices(|c: char| c == ',' || c.is_whitespace());
        let mut candidates = separators.map(|(end, _)| &rest[..end]).chain([rest]);

        // A quoted key ends at the first separator at which the script's parser drops its quotes.
        let is_quoted = rest.starts_with(['"', '\'', '`', '“', '”', '„', '«', '»', '‘', '‚']);
        let written = if is_quoted {
            candidates.find(|text| parse_key(text).is_some_and(|key| key != *text))
        } else {
            candidates.next()
        };

        let Some((written, key)) = written.and_then(|text| Some((text, parse_key(text)?))) else {
            return Err(self.mistake(if is_quoted { "a closing quote" } else { "a key" }));
        };
        self.rest = rest[written.len()..].trim_start();
        Ok(key)
    }

    fn is_at_end_of_item(&self) -> bool {
        matches!(self.peek(), "" | ",")
    }

    /// Consumes the next word and converts it with `parse`. If that fails, the error says that
    /// `expectation` was expected.
    fn parse<T>(&mut self, expectation: &str, parse: fn(&str) -> Option<T>) -> Result<T, Mistake> {
        let value = parse(self.peek()).ok_or_else(|| self.mistake(expectation))?;
        self.advance();
        Ok(value)
    }

    /// Returns the next word or comma, or an empty string at the end of the line.
    fn peek(&self) -> &'a str {
        match self.rest.find(|c: char| c == ',' || c.is_whitespace()) {
            // `rest` has no leading whitespace, so this is a comma.
            Some(0) => &self.rest[..1],
            Some(end) => &self.rest[..end],
            None => self.rest,
        }
    }

    fn advance(&mut self) {
        self.rest = self.rest[self.peek().len()..].trim_start();
    }

    /// Consumes `word` if it comes next, and returns whether it did.
    fn accept(&mut self, word: &str) -> bool {
        let is_next = self.peek() == word;
        if is_next {
            self.advance();
        }
        is_next
    }

    /// Builds an error that points at the next word.
    fn mistake(&self, expectation: &str) -> Mistake {
        shift_column(expected(expectation, self.peek()), self.text, self.peek())
    }

    /// Builds the error for a word that can't start an item, suggesting a similar one if possible.
    fn unknown_item(&self) -> Mistake {
        let expectation = "a node, `entry`, `entries`, a message such as `AppendEntries`, \
            `client`, `clients`, `key`, `keys`, `lease`, `members`, `progress`, `history`, or \
            `basics`";
        let known: Vec<&'static str> =
            KEYWORDS.into_iter().chain(MessageKind::ALL.map(MessageKind::name)).collect();
        Mistake {
            meant: closest_spelling(self.peek(), &known).map(str::to_string),
            ..self.mistake(expectation)
        }
    }
}

/// Reads a key exactly as a command does.
fn parse_key(text: &str) -> Option<String> {
    match parse_command(&format!("get {text}")).ok()?? {
        Command::Act { action: Action::Request { operation, .. }, .. } => {
            Some(operation.key()?.as_str().to_string())
        }
        _ => None,
    }
}

/// Parses a log index such as `2`, or an inclusive range such as `2-4`. Indexes start at 1.
fn parse_index_range(word: &str) -> Option<(u64, u64)> {
    // Word processors turn the hyphen into a dash.
    let (first, last) = word.split_once(['-', '–']).unwrap_or((word, word));
    let first: u64 = first.parse().ok()?;
    let last: u64 = last.parse().ok()?;
    (1..=last).contains(&first).then_some((first, last))
}

/// Parses a node's name, such as `n1`.
fn parse_node_id(word: &str) -> Option<NodeId> {
    let digits = word.strip_prefix('n')?;
    // `parse` alone would also accept a leading `+`.
    if !digits.bytes().all(|byte| byte.is_ascii_digit()) {
        return None;
    }
    digits.parse().ok().map(NodeId)
}
