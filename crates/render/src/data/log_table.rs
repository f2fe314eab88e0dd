//! Chooses the columns of the log table, and the text of its entries.
//!
//! The table has a fixed width, while logs keep growing. The entries under discussion and the
//! newest ones get wide columns that show their commands. Older ones shrink to their terms.

use kvorum_playground::view::{EntryText, MAX_EXCERPT_CHARS, NodeView, excerpt};
use kvorum_raft::Payload;

use super::log_marks::{MarkSources, is_discussed};
use super::write::Write;

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Column {
    /// The entries at this index, with their terms and commands.
    Wide(u64),
    /// The entries at this index, with only their terms.
    Narrow(u64),
    /// Stands for the omitted indexes before this one.
    Gap(u64),
    /// Stands for the entries up to this index, which are too old to be in any node's view.
    Earlier(u64),
}

impl Column {
    /// The index of the entries in this column, unless it stands for omitted ones.
    pub fn index(self) -> Option<u64> {
        match self {
            Self::Wide(index) | Self::Narrow(index) => Some(index),
            Self::Gap(_) | Self::Earlier(_) => None,
        }
    }

    /// Whether the node's snapshot has replaced everything that this column stands for.
    pub fn is_in_snapshot(self, node: &NodeView) -> bool {
        let last = match self {
            Self::Wide(index) | Self::Narrow(index) | Self::Earlier(index) => index,
            Self::Gap(next) => next - 1,
        };
        last <= node.snapshot && node.log.first().is_none_or(|entry| last < entry.index)
    }
}

/// The width available to all columns and the width of each kind of column, in pixels.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct ColumnWidths {
    pub total: usize,
    pub wide: usize,
    pub narrow: usize,
}

/// Once a log outgrows the table, this many narrow columns stay visible as context.
const MIN_NARROW_COLUMNS: usize = 2;

/// A few columns beyond the left edge make the table scrollable.
const OVERSCAN_COLUMNS: usize = 3;

/// The table's columns, oldest first. Unless `is_scrolled`, there are only a few more than fit,
/// because a fast run changes every column in every frame.
pub fn columns(
    nodes: &[&NodeView],
    MarkSources { subject, failed_checks, .. }: MarkSources<'_>,
    widths: ColumnWidths,
    is_scrolled: bool,
) -> Vec<Column> {
    let fit = widths.total / widths.wide;
    let indexes = known_indexes(nodes, fit as u64);
    let wide_count = if indexes.len() <= fit {
        fit
    } else {
        let context = MIN_NARROW_COLUMNS * widths.narrow;
        (widths.total.saturating_sub(context) / widths.wide).max(fit.min(1))
    };
    let newest_first = || indexes.iter().rev().copied();
    let is_discussed = |index: &u64| {
        failed_checks.iter().any(|check| check.prev.index == *index)
            || nodes.iter().any(|it| is_discussed(it, *index, subject))
    };
    let mut wide: Vec<u64> = newest_first().filter(is_discussed).take(wide_count).collect();
    for index in newest_first().take(wide_count) {
        if wide.len() < wide_count && !wide.contains(&index) {
            wide.push(index);
        }
    }
    let mut kept = wide.clone();
    let narrow_count = widths.total.saturating_sub(wide.len() * widths.wide) / widths.narrow;
    let narrow = || newest_first().filter(|index| !wide.contains(index));
    let oldest_wide = wide.iter().copied().min().unwrap_or(u64::MAX);
    // If an old entry is under discussion, a gap takes the place of the entries after it.
    let has_gap = narrow().nth(narrow_count).is_some_and(|index| index > oldest_wide);
    kept.extend(narrow().take(narrow_count.saturating_sub(usize::from(has_gap))));
    let oldest = kept.iter().copied().min().unwrap_or(u64::MAX);
    kept.extend(newest_first().filter(|index| *index < oldest).take(OVERSCAN_COLUMNS));

    let (mut columns, mut previous) = (Vec::new(), None);
    let last_omitted = indexes.first().map_or(0, |first| first - 1);
    if is_scrolled && nodes.iter().any(|node| node.snapshot < last_omitted) {
        columns.push(Column::Earlier(last_omitted));
    }
    for &index in indexes.iter().filter(|index| is_scrolled || kept.contains(index)) {
        if previous.replace(index).is_some_and(|previous| previous + 1 < index) {
            columns.push(Column::Gap(index));
        }
        let is_wide = wide.contains(&index);
        columns.push(if is_wide { Column::Wide(index) } else { Column::Narrow(index) });
    }
    columns
}

/// The indexes that the nodes' views contain, in order. Short logs are padded up to `min_last`.
fn known_indexes(nodes: &[&NodeView], min_last: u64) -> Vec<u64> {
    // A node that was down for a long time may be thousands of entries behind the others.
    let range = |node: &&NodeView| {
        let first = node.log.first().map_or(node.log_len, |entry| entry.index);
        (first.saturating_sub(u64::from(first == node.snapshot + 1)).max(1), node.log_len)
    };
    let mut ranges: Vec<(u64, u64)> = nodes.iter().map(range).collect();
    if ranges.iter().all(|(_, last)| *last <= min_last) {
        return (1..=min_last.max(1)).collect();
    }
    tiny_sort::unstable::sort(&mut ranges);
    let mut indexes: Vec<u64> = Vec::new();
    for (first, last) in ranges {
        let next = indexes.last().map_or(first, |known| first.max(known + 1));
        indexes.extend(next..=last);
    }
    indexes
}

/// An entry's command in as few characters as possible, such as `city=Oslo` or `no-op`.
pub fn command_label(entry: &EntryText) -> String {
    match entry {
        EntryText::Payload(Payload::Noop) => "no-op".to_string(),
        _ => write_label(entry),
    }
}

/// This is a separate function so that the first download needs no code to decode commands.
#[inline(never)]
fn write_label(entry: &EntryText) -> String {
    let label = match Write::in_entry(entry) {
        Some(Write { key, value: Some(value), is_conditional: false }) => format!("{key}={value}"),
        Some(Write { key, value: Some(value), .. }) => format!("cas {key}={value}"),
        Some(Write { key, value: None, .. }) => format!("delete {key}"),
        None => entry.to_string(),
    };
    excerpt(&label, MAX_EXCERPT_CHARS)
}

#[cfg(test)]
mod tests {
    use std::ops::RangeInclusive;

    use kvorum_playground::view::{
        EntryRange, EntryView, FailedCheck, LogPosition, Safety, Status, Subject,
    };
    use kvorum_raft::NodeId;

    use super::Column::{Earlier, Gap, Narrow, Wide};
    use super::*;

    const WIDTHS: ColumnWidths = ColumnWidths { total: 400, wide: 90, narrow: 30 };

    fn node(id: u32, tail: RangeInclusive<u64>) -> NodeView {
        let what = EntryText::Payload(Payload::Noop);
        let entry =
            |index| EntryView { index, term: 1, safety: Safety::OnDisk, what: what.clone() };
        let (log_len, log) = (*tail.end(), tail.map(entry).collect());
        NodeView { log, log_len, ..NodeView::blank(NodeId(id), Status::Running) }
    }

    fn columns(
        nodes: &[&NodeView],
        subject: &Subject,
        widths: ColumnWidths,
        is_scrolled: bool,
    ) -> Vec<Column> {
        let sources = MarkSources { leader: None, subject, failed_checks: &[] };
        super::columns(nodes, sources, widths, is_scrolled)
    }

    fn about(index: u64, node: Option<NodeId>) -> Subject {
        let entries = vec![EntryRange { first: index, last: index, node, term: None }];
        Subject { entries, ..Subject::default() }
    }

    #[test]
    fn a_short_log_keeps_the_same_columns_while_it_grows() {
        for last in 0..=4 {
            let found = columns(&[&node(1, 1..=last)], &Subject::default(), WIDTHS, false);
            assert_eq!(found, [Wide(1), Wide(2), Wide(3), Wide(4)]);
        }
    }

    #[test]
    fn older_entries_shrink_to_their_terms() {
        let found = columns(&[&node(1, 1..=5)], &Subject::default(), WIDTHS, false);
        assert_eq!(found, [Narrow(1), Narrow(2), Wide(3), Wide(4), Wide(5)]);
    }

    #[test]
    fn an_entry_under_discussion_is_wide_and_visible_without_scrolling() {
        for index in 1..=60 {
            let found = columns(&[&node(1, 1..=60)], &about(index, None), WIDTHS, false);
            let width = |it: &Column| if matches!(it, Wide(_)) { 90 } else { 30 };
            let position = found.iter().position(|it| *it == Wide(index)).expect("a wide column");
            assert!(found[position..].iter().map(width).sum::<usize>() <= 400, "{found:?}");
            assert_eq!(found.last(), Some(&Wide(60)));
        }
    }

    #[test]
    fn a_node_that_is_far_behind_adds_only_its_own_columns() {
        let nodes = [&node(1, 9_937..=10_000), &node(2, 1..=2)];
        let scrolled = columns(&nodes, &Subject::default(), WIDTHS, true);
        assert_eq!(scrolled[..4], [Narrow(1), Narrow(2), Gap(9_937), Narrow(9_937)]);
        assert_eq!(scrolled.len(), 67);
        assert_eq!(columns(&nodes, &Subject::default(), WIDTHS, false), scrolled[57..]);
    }

    #[test]
    fn the_index_of_a_failed_check_is_wide() {
        let prev = LogPosition { index: 7, term: 1 };
        let failed_checks = &[FailedCheck { follower: NodeId(2), prev, found_term: None }];
        let sources = MarkSources { leader: None, subject: &Subject::default(), failed_checks };
        assert!(super::columns(&[&node(1, 1..=60)], sources, WIDTHS, false).contains(&Wide(7)));
    }

    #[test]
    fn scrolling_back_ends_at_a_column_for_the_earlier_entries_unless_a_snapshot_has_them() {
        let first = |node: &NodeView| columns(&[node], &Subject::default(), WIDTHS, true)[0];
        assert_eq!(first(&node(1, 37..=100)), Earlier(36));
        assert_eq!(first(&node(1, 1..=64)), Narrow(1));
        let compacted = NodeView { snapshot: 36, ..node(1, 37..=100) };
        assert_eq!(first(&compacted), Narrow(36));
        let covered = [Narrow(36), Gap(37), Narrow(37)].map(|it| it.is_in_snapshot(&compacted));
        assert_eq!(covered, [true, true, false]);
    }

    #[test]
    fn a_snapshot_has_a_column_at_its_last_index() {
        let compacted = NodeView { snapshot: 20, ..node(1, 21..=22) };
        let found = columns(&[&compacted], &Subject::default(), WIDTHS, false);
        assert_eq!(found, [Wide(20), Wide(21), Wide(22)]);
    }

    #[test]
    fn a_missing_entry_is_highlighted_only_on_the_node_that_the_sentence_names() {
        let lagging = node(2, 1..=2);
        assert!(is_discussed(&lagging, 3, &about(3, Some(NodeId(2)))));
        assert!(!is_discussed(&lagging, 3, &about(3, None)));
        assert!(is_discussed(&lagging, 2, &about(2, None)));
    }
}
