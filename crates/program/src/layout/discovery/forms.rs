//! Finds how a program writes Raft's four messages, from those that the experiments have provoked.
//!
//! A number in a message is taken for a field if it follows the sender's state in every sample.

use kvorum_raft::{MessageKind, NodeId};

use super::rig::Mail;
use super::{Discovery, prefer};
use crate::ProgramValue;
use crate::layout::messages::{Mark, MessageForm};
use crate::layout::path::Path;
use crate::layout::state::node_named;
use crate::layout::{MessageField, StateField, StateLayout};

/// By how much a program's indexes may differ from the paper's: it can count from 0, or count a
/// dummy entry.
const MAX_OFFSET: i64 = 2;

/// Messages whose meaning follows from the moment at which they were sent.
#[derive(Default)]
pub(super) struct Samples {
    pub(super) vote_requests: Vec<Mail>,
    pub(super) votes: Vec<Mail>,
    /// Answers to requests that Raft refuses. A faulty program may have granted them.
    pub(super) refused_votes: Vec<Mail>,
    /// The first message of the new leader.
    pub(super) heartbeat: Option<Mail>,
    /// All messages of the nodes that have become leaders.
    pub(super) of_leader: Vec<Mail>,
    pub(super) acceptances: Vec<Mail>,
    pub(super) refused_entries: Vec<Mail>,
    /// Messages that are none of the four, such as those of a pre-vote.
    pub(super) others: Vec<Mail>,
}

impl Samples {
    /// Takes a leader's messages, and the answers of followers whose logs they have made longer.
    pub(super) fn add_replication(&mut self, state: &StateLayout, leader: NodeId, all: &[Mail]) {
        let length = |memory| state.last_index(memory);
        for mail in all {
            if mail.from == leader {
                self.of_leader.push(mail.clone());
            } else if mail.to == leader && length(&mail.after) > length(&mail.before) {
                self.acceptances.push(mail.clone());
            }
        }
    }
}

impl Discovery {
    pub(super) fn learn_messages(&mut self) {
        let (samples, state) = (&self.samples, &self.layout.memory);
        let entries = find_entries(state, &samples.of_leader);
        let appends: Vec<Mail> = match &entries {
            Some(path) => {
                let has_entries = |mail: &&Mail| prev_index(state, mail, path).is_some();
                samples.of_leader.iter().filter(has_entries).cloned().collect()
            }
            None => samples.heartbeat.iter().cloned().collect(),
        };
        let groups: [(MessageKind, &[Mail], &[Mail]); 4] = [
            (MessageKind::RequestVote, &samples.vote_requests, &[]),
            (MessageKind::RequestVoteResponse, &samples.votes, &samples.refused_votes),
            (MessageKind::AppendEntries, &appends, &[]),
            (MessageKind::AppendEntriesResponse, &samples.acceptances, &samples.refused_entries),
        ];
        for (kind, own, refusals) in groups.into_iter().filter(|(_, own, _)| !own.is_empty()) {
            let rivals = groups.iter().filter(|group| group.0 != kind).flat_map(|group| group.1);
            let rivals: Vec<&Mail> = rivals.chain(&samples.others).collect();
            let form = marks(own, &rivals).and_then(|marks| {
                let is_same = |mail: &&Mail| marks.iter().all(|mark| mark.is_on(&mail.message));
                let refusals: Vec<&Mail> = refusals.iter().filter(is_same).collect();
                let mut form = MessageForm { marks, ..MessageForm::of_paper(kind) };
                let term = |mail: &Mail| Some(state.term(&mail.after)?.0);
                learn(&mut form, MessageField::Term, own.iter().chain(refusals.clone()), term);
                match (kind, &entries) {
                    (MessageKind::RequestVote, _) => learn_last_entry(&mut form, state, own),
                    (MessageKind::AppendEntries, Some(path)) => {
                        learn_append(&mut form, state, own, path);
                    }
                    (MessageKind::AppendEntries, None) => {}
                    _ => form.consent = consent(own, &refusals)?,
                }
                Some(form)
            });
            let forms = &mut self.layout.messages.forms;
            forms.retain(|form| form.kind != kind);
            forms.splice(..0, form);
        }
    }
}

/// The fields that have the same value in all messages. Names of nodes would differ in other
/// messages.
fn constants(own: &[Mail]) -> Vec<(Path, ProgramValue)> {
    let first = &own[0].message;
    let constant = |path: Path| {
        let value = path.get(first)?.clone();
        let is_same = own.iter().all(|mail| path.get(&mail.message) == Some(&value));
        (is_same && value.as_str().and_then(node_named).is_none()).then_some((path, value))
    };
    Path::all_in(first).into_iter().filter_map(constant).collect()
}

/// The marks that all of `own` have, and none of `rivals`; `None` if nothing tells them apart.
fn marks(own: &[Mail], rivals: &[&Mail]) -> Option<Vec<Mark>> {
    let constants = constants(own);
    // A tag is a field that every kind of message has, and that differs between most of them.
    let is_tag = |(path, value): &&(Path, ProgramValue)| {
        let same = rivals.iter().filter(|rival| path.get(&rival.message) == Some(value)).count();
        let is_everywhere = rivals.iter().all(|rival| path.get(&rival.message).is_some());
        match value {
            ProgramValue::Text(_) => is_everywhere && same < rivals.len(),
            ProgramValue::Number(_) => is_everywhere && same == 0,
            _ => false,
        }
    };
    let tag = constants.iter().filter(is_tag).min_by_key(|(_, value)| value.as_str().is_none());
    let is_common = |mark: &Mark| own.iter().all(|mail| mark.is_on(&mail.message));
    let shape = Path::all_in(&own[0].message).into_iter().map(Mark::Has).filter(is_common);
    let shape: Vec<Mark> = shape.collect();
    let mut marks = match tag {
        Some((path, value)) => vec![Mark::Equals(path.clone(), value.clone())],
        None => shape.clone(),
    };
    for Mail { message, .. } in rivals {
        if marks.iter().all(|mark| mark.is_on(message)) {
            let lacking = Path::all_in(message).into_iter().map(Mark::Lacks).filter(is_common);
            let values = constants.iter().filter(|(_, value)| is_flag(value)).cloned();
            let values = values.map(|(path, value)| Mark::Equals(path, value));
            let mut all = lacking.chain(values).chain(shape.iter().cloned());
            marks.push(all.find(|mark| !mark.is_on(message))?);
        }
    }
    Some(marks)
}

fn is_flag(value: &ProgramValue) -> bool {
    matches!(value, ProgramValue::Bool(_) | ProgramValue::Text(_))
}

/// The values by which a response says yes; `None` if refusals differ in some other way.
fn consent(own: &[Mail], refusals: &[&Mail]) -> Option<Vec<(Path, ProgramValue)>> {
    let mut flags = constants(own);
    flags.retain(|(_, value)| is_flag(value));
    let is_bool = |value: &ProgramValue| matches!(value, ProgramValue::Bool(_));
    let denials = |(path, yes): &(Path, ProgramValue)| {
        refusals.iter().filter(|mail| path.get(&mail.message) != Some(yes)).count()
    };
    let deciding = flags.iter().filter(|flag| denials(flag) > 0);
    if let Some(flag) = deciding.rev().max_by_key(|flag| (denials(flag), is_bool(&flag.1))) {
        return Some(vec![flag.clone()]);
    }
    // The program has refused nothing, or it refuses by silence or with another kind of message.
    flags.retain(|(_, value)| is_bool(value));
    (!flags.is_empty() || refusals.is_empty()).then_some(flags)
}

/// Takes the number that follows `expected` in all samples for `field`. Without one, the paper's
/// name stays.
fn learn<'m>(
    form: &mut MessageForm,
    field: MessageField,
    samples: impl IntoIterator<Item = &'m Mail>,
    expected: impl Fn(&Mail) -> Option<u64>,
) {
    let pair = |mail: &'m Mail| Some((&mail.message, i64::try_from(expected(mail)?).ok()?));
    let pairs: Vec<(&ProgramValue, i64)> = samples.into_iter().filter_map(pair).collect();
    let Some((first, wanted)) = pairs.first() else { return };
    let is_term =
        matches!(field, MessageField::Term | MessageField::LastLogTerm | MessageField::PrevLogTerm);
    let offset = |path: &Path| Some(wanted - path.integer(first)?);
    let varies = pairs.iter().any(|(_, other)| other != wanted);
    let follows = |path: &Path| {
        let limit = if is_term { 0 } else { MAX_OFFSET };
        offset(path).filter(|offset| (varies || is_term) && offset.abs() <= limit).is_some_and(
            |offset| {
                pairs.iter().all(|(message, wanted)| path.integer(message) == Some(wanted - offset))
            },
        )
    };
    let is_free = |path: &Path| {
        let is_tag =
            form.marks.iter().any(|mark| matches!(mark, Mark::Equals(own, _) if own == path));
        let is_term = *path == form.numbers[MessageField::Term as usize].0;
        !is_tag && (field == MessageField::Term || !is_term)
    };
    let paths: Vec<Path> =
        Path::all_in(first).into_iter().filter(|path| is_free(path) && follows(path)).collect();
    // Several numbers that follow a changing term all are that term. One that never changed may be
    // a constant.
    let is_clear = paths.len() == 1 || (field == MessageField::Term && varies);
    let is_taken = |path: &Path| is_clear || path.names().next_back() == Some(field.paper_name());
    if let Some(path) = prefer(paths, field.paper_name()).filter(is_taken) {
        let offset = offset(&path).unwrap_or(0);
        form.numbers[field as usize] = (path, offset);
    }
}

fn learn_last_entry(form: &mut MessageForm, state: &StateLayout, own: &[Mail]) {
    let length =
        |mail: &Mail| Some(state.last_index(&mail.after)? as u64).filter(|length| *length > 0);
    learn(form, MessageField::LastLogIndex, own, length);
    let term = |mail: &Mail| Some(state.term_at(&mail.after, state.last_index(&mail.after)?)?.0);
    learn(form, MessageField::LastLogTerm, own, term);
}

fn learn_append(form: &mut MessageForm, state: &StateLayout, own: &[Mail], entries: &Path) {
    form.entries = entries.clone();
    form.has_single_entry = !is_list(entries, &own[0]);
    let prev = |mail: &Mail| prev_index(state, mail, entries);
    learn(form, MessageField::PrevLogIndex, own, |mail| Some(prev(mail)? as u64));
    let term = |mail: &Mail| Some(state.term_at(&mail.after, prev(mail)?)?.0);
    learn(form, MessageField::PrevLogTerm, own, term);
    // A step may send before or after it commits.
    let commit = |mail: &Mail| {
        let [before, after] =
            [&mail.before, &mail.after].map(|memory| state.get(StateField::Commit, memory));
        state.commit(&mail.after).filter(|_| before == after)
    };
    learn(form, MessageField::LeaderCommit, own, commit);
}

/// The field in which a leader sends a list of entries, or else a single one.
fn find_entries(state: &StateLayout, of_leader: &[Mail]) -> Option<Path> {
    let (mut lists, mut singles) = (Vec::new(), Vec::new());
    for mail in of_leader {
        for path in Path::all_in(&mail.message) {
            let Some(index) = prev_index(state, mail, &path) else { continue };
            if is_list(&path, mail) { lists.push(path) } else { singles.push((index, path)) }
        }
    }
    // A message may also have the entry before the new one, for the follower to compare.
    let single = singles.into_iter().max_by_key(|(index, _)| *index).map(|(_, path)| path);
    lists.into_iter().next().or(single)
}

fn is_list(path: &Path, mail: &Mail) -> bool {
    path.get(&mail.message).and_then(ProgramValue::as_list).is_some()
}

/// The index before the first entry in a field of a message, if that field has entries of its
/// sender's log.
fn prev_index(state: &StateLayout, mail: &Mail, entries: &Path) -> Option<usize> {
    let first = match entries.get(&mail.message)? {
        // Any object with a term could pass for a no-op entry.
        entry @ ProgramValue::Record(_) if state.request_of(entry).is_some() => entry,
        list => list.as_list()?.first()?,
    };
    // The no-op entries of all terms have the same content.
    let is_it = |entry: &ProgramValue| {
        state.content_of(entry) == state.content_of(first)
            && state.term_of(first).is_none_or(|term| state.term_of(entry) == Some(term))
    };
    Some(state.compacted(&mail.after) + state.log(&mail.after)?.iter().position(is_it)?)
}
