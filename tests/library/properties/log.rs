//! Compares the log with a simple model, which is a list of entries and their indexes.

use kvorum_raft::{Data, Entry, Index, Log, Payload, Position, Term, count};
use proptest::prelude::{Just, Strategy, any, prop, prop_assert_eq, proptest};
use proptest::prop_oneof;

/// A change to a log. Offsets count from two indexes before the first entry, so that they can also
/// fall outside the log.
#[derive(Clone, Debug)]
enum Change {
    /// Appends an entry whose term is higher by this much.
    Append(u64),
    TruncateFrom(u64),
    /// Compacts through this offset. The snapshot's term matches the log's unless an increase is
    /// given.
    BeginAfter(u64, Option<u64>),
}

fn changes() -> impl Strategy<Value = Vec<Change>> {
    let change = prop_oneof![
        4 => prop_oneof![3 => Just(0), 1 => 1_u64..3].prop_map(Change::Append),
        1 => (0_u64..12).prop_map(Change::TruncateFrom),
        1 => (0_u64..12, prop::option::of(1_u64..3))
            .prop_map(|(at, term)| Change::BeginAfter(at, term)),
    ];
    prop::collection::vec(change, 0..40)
}

#[derive(Default)]
struct ModelLog {
    base: Option<Position>,
    kept: Vec<(Index, Entry)>,
}

impl ModelLog {
    fn base_index(&self) -> Option<Index> {
        self.base.map(|base| base.index)
    }

    fn last(&self) -> Option<Position> {
        let last =
            self.kept.last().map(|(index, entry)| Position { term: entry.term, index: *index });
        last.or(self.base)
    }

    fn get(&self, index: Index) -> Option<&Entry> {
        self.kept.iter().find(|(at, _)| *at == index).map(|(_, entry)| entry)
    }

    fn term_at(&self, index: Index) -> Option<Term> {
        let base = self.base.filter(|base| base.index == index);
        base.map(|base| base.term).or(self.get(index).map(|entry| entry.term))
    }

    fn index_at(&self, offset: u64) -> Option<Index> {
        Index::new((count(self.base_index()) + offset).saturating_sub(1))
    }

    fn last_index_of(&self, term: Term) -> Option<Index> {
        let kept = self.kept.iter().rev().find(|(_, entry)| entry.term == term);
        let base = self.base.filter(|base| base.term == term).map(|base| base.index);
        kept.map(|(index, _)| *index).or(base)
    }

    fn first_index_of_term_at(&self, index: Index) -> Index {
        let Some(term) = self.term_at(index) else { return index };
        let first = self.kept.iter().find(|(_, entry)| entry.term >= term);
        first.map_or(Index::after(self.last().map(|last| last.index)), |(index, _)| *index)
    }

    /// Applies a change to both the model and `log`. `number` makes each new entry unique.
    fn apply_to_both(&mut self, log: &mut Log, change: &Change, number: usize) {
        let term = self.last().map_or(Term(1), |last| last.term);
        match change {
            Change::Append(term_increase) => {
                let data = Data::new(number.to_le_bytes().to_vec());
                let entry =
                    Entry { term: Term(term.0 + term_increase), payload: Payload::Command(data) };
                let index = Index::after(self.last().map(|last| last.index));
                let position = Position { term: entry.term, index };
                self.kept.push((index, entry.clone()));
                assert_eq!(log.append(entry), position);
            }
            Change::TruncateFrom(offset) => {
                let Some(index) = self.index_at(*offset) else { return };
                self.kept.retain(|(at, _)| *at < index);
                log.truncate_from(index);
            }
            Change::BeginAfter(offset, term_increase) => {
                let Some(index) = self.index_at(*offset) else { return };
                let matching_term = self.term_at(index).filter(|_| term_increase.is_none());
                let base = Position {
                    term: matching_term.unwrap_or(Term(term.0 + term_increase.unwrap_or(1))),
                    index,
                };
                log.begin_after(base);
                if Some(index) < self.base_index() {
                    return;
                }
                let keeps_suffix = matching_term.is_some();
                self.kept.retain(|(at, _)| keeps_suffix && *at > index);
                self.base = Some(base);
            }
        }
    }
}

/// Checks that every lookup at `index` gives the same result in the log as in the model.
fn assert_lookups_match(log: &Log, model: &ModelLog, index: Index, limit: usize) {
    let term = model.term_at(index);
    let is_compacted = Some(index) < model.base_index();
    assert_eq!(log.get(index), model.get(index));
    assert_eq!(log.term_at(index), term);
    assert_eq!(log.position(Some(index)), term.map(|term| Position { term, index }));
    assert_eq!(log.is_compacted(Some(index)), is_compacted);
    assert_eq!(log.first_index_of_term_at(index), model.first_index_of_term_at(index));

    // A slice is empty if its first entry has been compacted.
    let mut slice: Vec<&Entry> = Vec::new();
    if Some(index) > model.base_index() {
        let suffix = model.kept.iter().filter(|(at, _)| *at >= index);
        slice.extend(suffix.map(|(_, entry)| entry).take(limit));
    }
    assert_eq!(log.from(index, limit).iter().collect::<Vec<_>>(), slice);

    let last_term = model.last().map_or(0, |last| last.term.0);
    for term in (0..=last_term + 1).map(Term) {
        let contains = is_compacted || model.term_at(index) == Some(term);
        assert_eq!(log.contains(Some(Position { term, index })), contains);
        assert_eq!(log.last_index_of_term(term), model.last_index_of(term));
    }
}

proptest! {
    #[test]
    fn the_log_behaves_like_a_list_of_indexed_entries(changes in changes(), limit in 0_usize..6) {
        let mut model = ModelLog::default();
        let mut log = Log::default();

        // The bounds match after every change.
        for (number, change) in changes.iter().enumerate() {
            model.apply_to_both(&mut log, change, number);
            prop_assert_eq!((log.base(), log.last()), (model.base, model.last()));
            prop_assert_eq!(log.first_index(), Index::after(model.base_index()));
            prop_assert_eq!((log.len(), log.is_empty()), (model.kept.len(), model.kept.is_empty()));
            prop_assert_eq!(log.last_index(), model.last().map(|last| last.index));
        }

        // The entries match at the end, and the log can be rebuilt from them.
        let entries: Vec<&Entry> = model.kept.iter().map(|(_, entry)| entry).collect();
        prop_assert_eq!(log.entries().iter().collect::<Vec<_>>(), entries);
        prop_assert_eq!(&Log::new(log.base(), log.entries().to_vec()), &log);

        // Lookups match from before the first index until two past the last.
        prop_assert_eq!((log.position(None), log.contains(None)), (None, true));
        for index in (1..=count(log.last_index()) + 2).filter_map(Index::new) {
            assert_lookups_match(&log, &model, index, limit);
        }
    }

    /// Section 5.4.1: the log with the later last term is more up-to-date. If the terms are equal,
    /// the longer log is.
    #[test]
    fn positions_are_ordered_by_term_and_then_by_index(
        left in any::<(u8, u8)>(),
        right in any::<(u8, u8)>(),
    ) {
        // Index 0 stands for an empty log, which has no position and sorts first.
        let position = |(term, index): (u8, u8)| {
            Index::new(index.into()).map(|index| Position { term: Term(term.into()), index })
        };
        let sort_key = |(term, index): (u8, u8)| (index > 0).then_some((term, index));

        prop_assert_eq!(position(left).cmp(&position(right)), sort_key(left).cmp(&sort_key(right)));
    }
}
