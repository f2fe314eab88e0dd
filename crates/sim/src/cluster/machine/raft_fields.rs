//! The Raft fields of a program's memory, by which it is displayed and judged like the built-in
//! Raft. The program's [layout](kvorum_program::layout) says where they are.

use std::sync::Arc;

use kvorum_program::ProgramValue;
pub use kvorum_program::layout::RoleKind;
use kvorum_program::layout::{StateField, StateLayout};
use kvorum_program::module::{APPLIED, HIDDEN, MISTAKE, SNAPSHOT_END, STALE};
use kvorum_raft::{Data, Entry, Index, MessageKind, NodeId, Payload, Term};

use super::translation::entry_for_raft;

/// The Raft fields of a program's memory. Missing fields are `None` or empty.
#[derive(Clone, Debug, Default)]
pub struct RaftFields {
    pub stance: Option<RoleKind>,
    pub current_term: Option<Term>,
    pub voted_for: Option<NodeId>,
    pub log: Arc<Vec<Entry>>,
    pub commit_index: Option<Index>,
    /// The program's list, and the number of entries before it that a snapshot has replaced.
    list: Option<Arc<[ProgramValue]>>,
    compacted: usize,
    /// The term that the program has noted for the last of these entries.
    pub(crate) snapshot_term: Option<Term>,
    /// The items that `log` was made of: the list, after the entries that a snapshot has replaced.
    items: Option<Arc<[ProgramValue]>>,
    /// The number of items before the first entry.
    dummies: usize,
    /// In a mixed cluster: the log as the built-in Raft would store it.
    translated: Option<Arc<Vec<Entry>>>,
    pub(crate) reported: EngineReport,
}

/// The facts that a module's engine reports for the judges. For other programs they are empty.
#[derive(Clone, Debug, Default)]
pub(crate) struct EngineReport {
    pub(crate) applied: ProgramValue,
    pub(crate) is_stale: bool,
    pub(crate) mistake: Option<(u32, Arc<str>)>,
    pub(crate) snapshot_end: Option<Index>,
}

impl EngineReport {
    pub(in crate::cluster) fn of(memory: &ProgramValue) -> Self {
        let field = |name| memory.get(HIDDEN)?.get(name);
        let mistake = || match field(MISTAKE)?.as_list()? {
            [line, ProgramValue::Text(words)] => {
                Some((line.as_whole()?.try_into().ok()?, Arc::clone(words)))
            }
            _ => None,
        };
        Self {
            applied: field(APPLIED).cloned().unwrap_or_default(),
            is_stale: field(STALE) == Some(&ProgramValue::Bool(true)),
            mistake: mistake(),
            snapshot_end: field(SNAPSHOT_END).and_then(|value| Index::new(value.as_whole()?)),
        }
    }
}

impl RaftFields {
    pub(in crate::cluster) fn new(is_mixed: bool) -> Self {
        Self { translated: is_mixed.then(Arc::default), ..Self::default() }
    }

    /// The log in a form that is comparable with every other node's, including those of the
    /// built-in Raft.
    pub fn comparable_log(&self) -> &[Entry] {
        self.translated.as_ref().unwrap_or(&self.log)
    }

    /// The entries of the log as the program wrote them.
    pub fn log_items(&self) -> &[ProgramValue] {
        self.items.as_ref().map_or(&[], |items| &items[self.dummies..])
    }

    /// The number of entries at the beginning of `log` that the program has replaced with a
    /// snapshot.
    pub fn compacted(&self) -> usize {
        self.compacted
    }

    /// Whether the memory has a log, even an empty one.
    pub(crate) fn has_log(&self) -> bool {
        self.items.is_some()
    }

    /// Updates the fields from the memory of `node`. `restore` gives so many of the first entries.
    pub(in crate::cluster) fn update(
        &mut self,
        layout: &StateLayout,
        node: NodeId,
        memory: &ProgramValue,
        restore: impl FnOnce(usize) -> Vec<ProgramValue>,
    ) {
        self.stance = layout.role(memory, node);
        self.current_term = layout.term(memory);
        self.voted_for = layout.vote(memory);
        self.commit_index = layout.commit(memory).and_then(Index::new);
        let (Some(ProgramValue::List(items)), Some(entries)) =
            (layout.get(StateField::Log, memory), layout.log(memory))
        else {
            (self.log, self.items, self.list, self.compacted) = (Arc::default(), None, None, 0);
            self.translated = self.translated.take().map(|_| Arc::default());
            return;
        };
        let compacted = layout.compacted(memory);
        self.snapshot_term = layout.snapshot_term(memory);
        if compacted == self.compacted
            && self.list.as_ref().is_some_and(|old| Arc::ptr_eq(items, old))
        {
            return;
        }
        let restored = if compacted > 0 { restore(compacted) } else { Vec::new() };
        (self.list, self.compacted) = (Some(Arc::clone(items)), restored.len());
        let whole: Option<Arc<[ProgramValue]>> =
            (compacted > 0).then(|| restored.into_iter().chain(entries.iter().cloned()).collect());
        let (items, entries) = whole.as_ref().map_or((items, entries), |whole| (whole, whole));
        let old = self.log_items();
        let common = entries.iter().zip(old).take_while(|(one, other)| one == other).count();
        if common < entries.len().max(old.len()) {
            let log = Arc::make_mut(&mut self.log);
            log.truncate(common);
            log.extend(entries[common..].iter().map(|item| entry(layout, item)));
            if let Some(log) = self.translated.as_mut().map(Arc::make_mut) {
                log.truncate(common);
                log.extend(entries[common..].iter().map(entry_for_raft));
            }
        }
        (self.items, self.dummies) = (Some(Arc::clone(items)), items.len() - entries.len());
    }

    /// Whether the program says that it leads.
    pub fn is_leader(&self) -> bool {
        self.stance == Some(RoleKind::Leader)
    }
}

/// Converts an entry for the judges: its term, and its content as text.
fn entry(layout: &StateLayout, item: &ProgramValue) -> Entry {
    let (term, rest) = (layout.term_of(item).unwrap_or_default(), layout.content_of(item));
    let rest = match &rest {
        // Most programs use `{ term, command }`.
        ProgramValue::Record(fields) if fields.len() == 1 => &fields[0].1,
        rest => rest,
    };
    match rest {
        ProgramValue::Null => Entry { term, payload: Payload::Noop },
        rest => Entry { term, payload: Payload::Command(Data::new(rest.to_string().into_bytes())) },
    }
}

/// The kind that a message's `type` names. The network and the built-in Raft know no program's
/// layout.
pub(in crate::cluster) fn kind_of(message: &ProgramValue) -> Option<MessageKind> {
    let name = message.get("type")?.as_str()?;
    MessageKind::ALL.into_iter().find(|kind| kind.name() == name)
}

#[cfg(test)]
mod tests {
    use super::*;

    fn item(term: f64, command: &str) -> ProgramValue {
        ProgramValue::record([
            ("term", ProgramValue::Number(term)),
            ("command", ProgramValue::text(command)),
        ])
    }

    fn memory(log: &[ProgramValue]) -> ProgramValue {
        ProgramValue::record([
            ("state", ProgramValue::text("Leader")),
            ("currentTerm", ProgramValue::Number(3.0)),
            ("votedFor", ProgramValue::text("n2")),
            ("commitIndex", ProgramValue::Number(0.0)),
            ("log", ProgramValue::List(log.into())),
        ])
    }

    fn update(fields: &mut RaftFields, memory: &ProgramValue) {
        fields.update(&StateLayout::default(), NodeId(1), memory, |_| Vec::new());
    }

    #[test]
    fn the_papers_names_are_understood() {
        let mut fields = RaftFields::default();
        update(&mut fields, &memory(&[item(1.0, "a"), item(3.0, "b")]));
        assert!(fields.is_leader());
        assert_eq!((fields.current_term, fields.voted_for), (Some(Term(3)), Some(NodeId(2))));
        assert_eq!((fields.commit_index, fields.log.len()), (None, 2));
        update(&mut fields, &ProgramValue::Null);
        assert_eq!((fields.stance, fields.current_term, fields.log.len()), (None, None, 0));
    }

    /// Incremental updates must give the same result as reading the log from scratch.
    #[test]
    fn a_log_is_followed_through_every_change() {
        let (zero, a, b, c) = (item(0.0, ""), item(1.0, "a"), item(1.0, "b"), item(2.0, "c"));
        let logs: [&[ProgramValue]; 8] = [
            &[],
            std::slice::from_ref(&a),
            &[a.clone(), b.clone()],
            &[a.clone(), c.clone(), b.clone()],
            std::slice::from_ref(&zero),
            &[zero.clone(), a.clone(), b.clone()],
            &[zero.clone(), a.clone()],
            &[c.clone(), a.clone()],
        ];
        for from in logs {
            for to in logs {
                let (mut followed, mut fresh) = (RaftFields::default(), RaftFields::default());
                update(&mut followed, &memory(from));
                update(&mut followed, &memory(to));
                update(&mut fresh, &memory(to));
                assert_eq!(followed.log, fresh.log, "{from:?} to {to:?}");
                assert_eq!(fresh.log.iter().filter(|entry| entry.term == Term(0)).count(), 0);
            }
        }
    }
}
