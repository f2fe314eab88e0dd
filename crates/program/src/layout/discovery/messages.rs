//! Finds the format of Raft's four messages, using the samples from the other experiments.
//!
//! We know what each sample means from the situation in which it was sent, and we know its sender's
//! state. For each kind of message, that lets us answer three questions:
//!
//! * How do we recognize it? Usually by a tag, such as `type: "ask"`, and otherwise by its fields.
//! * Which number is which? If `n` is one less than the length of the sender's log in every vote
//!   request, then `n` is `lastLogIndex`, counted from 0.
//! * How does a response say yes? With a value that all positive samples have and rejections don't.

use kvorum_raft::{MessageKind, NodeId};

use super::sandbox::SentMessage;
use super::{Discovery, prefer_name};
use crate::ProgramValue;
use crate::layout::messages::{Condition, MessageFormat};
use crate::layout::path::Path;
use crate::layout::state::parse_node_name;
use crate::layout::{MessageField, StateField, StateLayout};

/// How far a program's indexes may be from the paper's. It may count from 0, or count a dummy.
const MAX_INDEX_OFFSET: i64 = 2;

/// Messages whose meaning we know from the situation in which they were sent.
#[derive(Default)]
pub(super) struct MessageSamples {
    pub(super) vote_requests: Vec<SentMessage>,
    pub(super) granted_votes: Vec<SentMessage>,
    /// Responses to vote requests that Raft denies. A buggy program may have granted them.
    pub(super) denied_votes: Vec<SentMessage>,
    /// The new leader's first message.
    pub(super) heartbeat: Option<SentMessage>,
    /// All messages from the nodes that became leaders.
    from_leaders: Vec<SentMessage>,
    accepted_appends: Vec<SentMessage>,
    pub(super) rejected_appends: Vec<SentMessage>,
    /// Messages that are none of the four kinds, such as those of PreVote.
    pub(super) unrelated: Vec<SentMessage>,
}

impl MessageSamples {
    /// Adds the leader's messages in `history`, and the responses of followers whose logs grew.
    pub(super) fn add_replication(
        &mut self,
        layout: &StateLayout,
        leader: NodeId,
        history: &[SentMessage],
    ) {
        for sent in history {
            if sent.from == leader {
                self.from_leaders.push(sent.clone());
            } else if sent.to == leader
                && layout.last_index(&sent.sender_after) > layout.last_index(&sent.sender_before)
            {
                self.accepted_appends.push(sent.clone());
            }
        }
    }
}

/// The samples of one kind of message.
struct SampleGroup<'a> {
    kind: MessageKind,
    /// Requests of this kind, or responses that say yes.
    examples: &'a [SentMessage],
    rejections: &'a [SentMessage],
}

impl Discovery {
    /// Replaces the paper's format for each kind of message that we have examples of. If the
    /// examples don't reveal a format, that kind is no longer recognized at all.
    pub(super) fn find_message_formats(&mut self) {
        use MessageKind::{AppendEntries, AppendEntriesResponse, RequestVote, RequestVoteResponse};

        let samples = &self.samples;
        let layout = &self.layout.memory;
        let entries_path = find_entries_path(layout, &samples.from_leaders);
        let appends: Vec<SentMessage> = match &entries_path {
            Some(path) => {
                let has_entries =
                    |sent: &&SentMessage| prev_log_index(layout, sent, path).is_some();
                samples.from_leaders.iter().filter(has_entries).cloned().collect()
            }
            None => samples.heartbeat.iter().cloned().collect(),
        };

        let groups = [
            SampleGroup::new(RequestVote, &samples.vote_requests, &[]),
            SampleGroup::new(RequestVoteResponse, &samples.granted_votes, &samples.denied_votes),
            SampleGroup::new(AppendEntries, &appends, &[]),
            SampleGroup::new(
                AppendEntriesResponse,
                &samples.accepted_appends,
                &samples.rejected_appends,
            ),
        ];
        for group in groups.iter().filter(|group| !group.examples.is_empty()) {
            let other_groups = groups.iter().filter(|other| other.kind != group.kind);
            let other_kinds: Vec<&SentMessage> =
                other_groups.flat_map(|other| other.examples).chain(&samples.unrelated).collect();
            let format = group.find_format(&other_kinds, layout, entries_path.as_ref());

            // The first matching format applies, so ours goes ahead of the paper's.
            let formats = &mut self.layout.messages.formats;
            formats.retain(|format| format.kind != group.kind);
            formats.splice(..0, format);
        }
    }
}

impl<'a> SampleGroup<'a> {
    fn new(kind: MessageKind, examples: &'a [SentMessage], rejections: &'a [SentMessage]) -> Self {
        Self { kind, examples, rejections }
    }

    /// Finds the format of this kind of message. Returns `None` if we can't tell it apart from the
    /// `other_kinds`, or can't tell whether a response says yes.
    fn find_format(
        &self,
        other_kinds: &[&SentMessage],
        layout: &StateLayout,
        entries_path: Option<&Path>,
    ) -> Option<MessageFormat> {
        let conditions = find_conditions(self.examples, other_kinds)?;
        let mut format = MessageFormat { conditions, ..MessageFormat::from_paper(self.kind) };

        // Some programs reject a request with a different kind of message.
        let rejections: Vec<&SentMessage> =
            self.rejections.iter().filter(|sent| format.matches(&sent.message)).collect();

        let all_samples = self.examples.iter().chain(rejections.clone());
        let sender_term = |sent: &SentMessage| Some(layout.term(&sent.sender_after)?.0);
        find_number(&mut format, MessageField::Term, all_samples, sender_term);

        match self.kind {
            MessageKind::RequestVote => {
                find_vote_request_fields(&mut format, layout, self.examples)
            }
            MessageKind::AppendEntries => {
                if let Some(entries_path) = entries_path {
                    find_append_fields(&mut format, layout, self.examples, entries_path);
                }
            }
            _ => format.success_values = find_success_values(self.examples, &rejections)?,
        }
        Some(format)
    }
}

/// Lists the fields that have the same value in all `examples`. Node names are left out, because
/// they would be different in messages between other nodes.
fn constant_fields(examples: &[SentMessage]) -> Vec<(Path, ProgramValue)> {
    let first = &examples[0].message;
    let with_constant_value = |path: Path| {
        let value = path.get(first)?.clone();
        let is_constant = examples.iter().all(|sent| path.get(&sent.message) == Some(&value));
        let is_node_name = value.as_str().and_then(parse_node_name).is_some();
        (is_constant && !is_node_name).then_some((path, value))
    };
    Path::all_in(first).into_iter().filter_map(with_constant_value).collect()
}

/// Finds conditions that all `examples` meet, and that together rule out each of the `other_kinds`.
/// Returns `None` if one of those can't be told apart from the examples.
fn find_conditions(
    examples: &[SentMessage],
    other_kinds: &[&SentMessage],
) -> Option<Vec<Condition>> {
    let constants = constant_fields(examples);
    let holds_for_examples =
        |condition: &Condition| examples.iter().all(|sent| condition.holds_for(&sent.message));
    let first_fields = Path::all_in(&examples[0].message).into_iter();
    let shape: Vec<Condition> =
        first_fields.map(Condition::Has).filter(holds_for_examples).collect();

    // Start with a tag, preferably a string. Without one, go by which fields are present.
    let tags = constants.iter().filter(|(path, value)| is_tag(path, value, other_kinds));
    let mut conditions = match tags.min_by_key(|(_, value)| value.as_str().is_none()) {
        Some((path, value)) => vec![Condition::Equals(path.clone(), value.clone())],
        None => shape.clone(),
    };

    // Add one more condition for each message of another kind that would still match.
    for SentMessage { message: other, .. } in other_kinds {
        if !conditions.iter().all(|condition| condition.holds_for(other)) {
            continue;
        }
        let absent_fields =
            Path::all_in(other).into_iter().map(Condition::Lacks).filter(holds_for_examples);
        let flags = constants.iter().filter(|(_, value)| is_flag(value)).cloned();
        let flag_values = flags.map(|(path, value)| Condition::Equals(path, value));

        let mut choices = absent_fields.chain(flag_values).chain(shape.iter().cloned());
        conditions.push(choices.find(|condition| !condition.holds_for(other))?);
    }
    Some(conditions)
}

/// Whether a constant field can be the tag that gives a message's kind. All other kinds must have
/// the field too. A string may be shared with some of them, but a number must be unique.
fn is_tag(path: &Path, value: &ProgramValue, other_kinds: &[&SentMessage]) -> bool {
    if other_kinds.iter().any(|other| path.get(&other.message).is_none()) {
        return false;
    }

    let has_other_value = |other: &&SentMessage| path.get(&other.message) != Some(value);
    match value {
        ProgramValue::Text(_) => other_kinds.iter().any(has_other_value),
        ProgramValue::Number(_) => other_kinds.iter().all(has_other_value),
        _ => false,
    }
}

/// Whether a value has a type that can express a choice, as `true` and `"granted"` do.
fn is_flag(value: &ProgramValue) -> bool {
    matches!(value, ProgramValue::Bool(_) | ProgramValue::Text(_))
}

/// Finds the values with which a response says yes. Returns `None` if there are rejections, but no
/// flag sets them apart and the successes have no boolean in common.
fn find_success_values(
    successes: &[SentMessage],
    rejections: &[&SentMessage],
) -> Option<Vec<(Path, ProgramValue)>> {
    let mut flags = constant_fields(successes);
    flags.retain(|(_, value)| is_flag(value));

    // Pick the flag that differs in the most rejections. On a tie, prefer a boolean, and then the
    // earliest field. The list is reversed because `max_by_key` returns the last maximum.
    let is_bool = |value: &ProgramValue| matches!(value, ProgramValue::Bool(_));
    let differing_rejections = |(path, yes): &(Path, ProgramValue)| {
        rejections.iter().filter(|sent| path.get(&sent.message) != Some(yes)).count()
    };
    let deciding = flags.iter().filter(|flag| differing_rejections(flag) > 0);
    let best = deciding.rev().max_by_key(|flag| (differing_rejections(flag), is_bool(&flag.1)));
    if let Some(flag) = best {
        return Some(vec![flag.clone()]);
    }

    // The program rejected nothing, or it rejects by staying silent or with another kind of
    // message. Require all the booleans that the successes have in common.
    flags.retain(|(_, value)| is_bool(value));
    if flags.is_empty() && !rejections.is_empty() {
        return None;
    }
    Some(flags)
}

/// Looks for a number that tracks the `expected` value of `field` in all samples, and stores its
/// path and offset in `format`. If there's no clear match, the field keeps the paper's name.
fn find_number<'m>(
    format: &mut MessageFormat,
    field: MessageField,
    samples: impl IntoIterator<Item = &'m SentMessage>,
    expected: impl Fn(&SentMessage) -> Option<u64>,
) {
    let to_case =
        |sent: &'m SentMessage| Some((&sent.message, i64::try_from(expected(sent)?).ok()?));
    let cases: Vec<(&ProgramValue, i64)> = samples.into_iter().filter_map(to_case).collect();
    let Some(&(first_message, first_value)) = cases.first() else { return };

    // An index may have an offset, so if it never changed, any nearby constant would match it.
    let value_varies = cases.iter().any(|(_, value)| *value != first_value);
    if !field.is_term() && !value_varies {
        return;
    }

    let max_offset = if field.is_term() { 0 } else { MAX_INDEX_OFFSET };
    let offset_at = |path: &Path| Some(first_value - path.integer(first_message)?);
    let tracks_value = |path: &Path| {
        let Some(offset) = offset_at(path) else { return false };
        offset.abs() <= max_offset
            && cases.iter().all(|(message, value)| path.integer(message) == Some(value - offset))
    };
    let mut paths = Path::all_in(first_message);
    paths.retain(|path| is_available_for(format, field, path) && tracks_value(path));

    // If several numbers track a changing term, they're all copies of it. Otherwise, some of the
    // matches may be coincidences, so only the paper's name can settle it.
    let is_unambiguous = paths.len() == 1 || (field == MessageField::Term && value_varies);
    let Some(path) = prefer_name(paths, field.paper_name()) else { return };
    if is_unambiguous || path.last_name() == Some(field.paper_name()) {
        let offset = offset_at(&path).unwrap_or(0);
        format.numbers[field as usize] = (path, offset);
    }
}

/// Whether `path` could hold `field`, given that it can't also be a tag or the sender's term.
fn is_available_for(format: &MessageFormat, field: MessageField, path: &Path) -> bool {
    let is_tag = format.conditions.iter().any(|condition| condition.tag_path() == Some(path));
    let (term_path, _) = &format.numbers[MessageField::Term as usize];
    !is_tag && (field == MessageField::Term || path != term_path)
}

/// Finds `lastLogIndex` and `lastLogTerm`, using the requests of candidates that have entries.
fn find_vote_request_fields(
    format: &mut MessageFormat,
    layout: &StateLayout,
    requests: &[SentMessage],
) {
    let last_index = |sent: &SentMessage| {
        let index = layout.last_index(&sent.sender_after)? as u64;
        (index > 0).then_some(index)
    };
    find_number(format, MessageField::LastLogIndex, requests, last_index);

    let last_term = |sent: &SentMessage| {
        let candidate = &sent.sender_after;
        Some(layout.term_at(candidate, layout.last_index(candidate)?)?.0)
    };
    find_number(format, MessageField::LastLogTerm, requests, last_term);
}

/// Records where AppendEntries holds its entries, and finds `prevLogIndex`, `prevLogTerm`, and
/// `leaderCommit`.
fn find_append_fields(
    format: &mut MessageFormat,
    layout: &StateLayout,
    appends: &[SentMessage],
    entries_path: &Path,
) {
    format.entries = entries_path.clone();
    format.has_single_entry = !has_list_at(&appends[0], entries_path);

    let prev_index = |sent: &SentMessage| prev_log_index(layout, sent, entries_path);
    find_number(format, MessageField::PrevLogIndex, appends, |sent| Some(prev_index(sent)? as u64));

    let prev_term =
        |sent: &SentMessage| Some(layout.term_at(&sent.sender_after, prev_index(sent)?)?.0);
    find_number(format, MessageField::PrevLogTerm, appends, prev_term);

    // Skip steps that changed the commit index, since the message could carry either value.
    let commit_index = |sent: &SentMessage| {
        let before = layout.get(StateField::Commit, &sent.sender_before);
        let after = layout.get(StateField::Commit, &sent.sender_after);
        if before == after { layout.commit(&sent.sender_after) } else { None }
    };
    find_number(format, MessageField::LeaderCommit, appends, commit_index);
}

/// Finds the field in which a leader sends a list of entries, or failing that, a single entry.
fn find_entries_path(layout: &StateLayout, from_leaders: &[SentMessage]) -> Option<Path> {
    let mut single_entries = Vec::new();
    for sent in from_leaders {
        for path in Path::all_in(&sent.message) {
            let Some(prev_index) = prev_log_index(layout, sent, &path) else { continue };
            if has_list_at(sent, &path) {
                return Some(path);
            }
            single_entries.push((prev_index, path));
        }
    }

    // A message may also hold the previous entry for the follower to compare, so take the latest.
    single_entries.into_iter().max_by_key(|(prev_index, _)| *prev_index).map(|(_, path)| path)
}

fn has_list_at(sent: &SentMessage, path: &Path) -> bool {
    path.get(&sent.message).and_then(ProgramValue::as_list).is_some()
}

/// Works out a message's real `prevLogIndex` by finding its first entry in the sender's log.
/// Returns `None` if the field at `entries_path` doesn't hold entries from that log.
fn prev_log_index(layout: &StateLayout, sent: &SentMessage, entries_path: &Path) -> Option<usize> {
    let first_sent = match entries_path.get(&sent.message)? {
        // Require a request ID, or any object with a term could be mistaken for a no-op entry.
        entry @ ProgramValue::Record(_) if layout.request_of(entry).is_some() => entry,
        list => list.as_list()?.first()?,
    };

    // Compare terms as well, because all no-op entries have the same content.
    let is_first_sent = |entry: &ProgramValue| {
        layout.content_of(entry) == layout.content_of(first_sent)
            && layout.term_of(first_sent).is_none_or(|term| layout.term_of(entry) == Some(term))
    };
    let leader = &sent.sender_after;
    let position = layout.log(leader)?.iter().position(is_first_sent)?;
    Some(layout.compacted(leader) + position)
}
