//! A page of the view *Data*: a row for each key, and a cell for each node.
//!
//! The stores are merged in the order of their keys, so a page without a filter costs the same in a
//! store of any size. Nodes with equal stores share one pass.

use std::iter::Peekable;

use kvorum_playground::view::{NodeView, Part, Status};
use kvorum_raft::store::Store;
use kvorum_sim::cluster::Cluster;

use super::rows::{Staleness, is_applied};
use super::write::Write;

#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Query {
    /// A part of the wanted keys, in upper or lower case.
    pub filter: String,
    /// Leaves out the keys on which all running nodes agree.
    pub only_differences: bool,
    /// The page begins at this key.
    pub first: String,
}

#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Table {
    pub rows: Vec<Row>,
    /// The first key of the next page.
    pub next: Option<String>,
}

#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Row {
    pub key: String,
    /// The value on the node that has applied most.
    pub latest: Option<String>,
    pub cells: Vec<Cell>,
}

#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Cell {
    Down,
    /// A program or a real process has not shown this part of its store.
    Unknown,
    Known {
        value: Option<String>,
        staleness: Staleness,
        /// The last write that the node has in its log and has not applied; `Some(None)` is a
        /// delete.
        waiting: Option<Option<String>>,
    },
}

type Entries<'a> = Peekable<Box<dyn Iterator<Item = (&'a str, &'a str)> + 'a>>;

/// A pass over one store.
struct Cursor<'a> {
    /// `None` if only the node's view is known, which may have only the first keys.
    store: Option<&'a Store>,
    entries: Entries<'a>,
    is_whole: bool,
    /// The value of the current key; `None` if that is unknown.
    current: Option<Option<&'a str>>,
}

impl<'a> Cursor<'a> {
    fn new(node: &'a NodeView, store: Option<&'a Store>, first: &'a str) -> Self {
        let entries: Box<dyn Iterator<Item = _>> = match store {
            Some(store) => Box::new(
                store.entries_from(first).map(|(key, value)| (key.as_str(), value.as_str())),
            ),
            None => {
                let head = node.store.iter().map(|(key, value)| (key.as_str(), value.as_str()));
                Box::new(head.filter(move |(key, _)| *key >= first))
            }
        };
        let is_whole = store.is_some() || node.store.len() >= node.store_len;
        Self { store, entries: entries.peekable(), is_whole, current: None }
    }

    fn advance(&mut self, key: &str) {
        let is_known = self.is_whole || self.entries.peek().is_some();
        let value = self.entries.next_if(|(next, _)| *next == key).map(|(_, value)| value);
        self.current = is_known.then_some(value);
    }
}

struct Column<'a> {
    node: &'a NodeView,
    /// The place of its cursor, if it shows a store.
    cursor: Option<usize>,
    waiting: Vec<Write>,
}

impl Column<'_> {
    fn value<'a>(&self, cursors: &[Cursor<'a>]) -> Option<Option<&'a str>> {
        cursors[self.cursor?].current
    }

    fn cell(&self, key: &str, cursors: &[Cursor<'_>], ahead: &Self) -> Cell {
        let Some(value) = self.value(cursors) else {
            return if self.node.status == Status::Down { Cell::Down } else { Cell::Unknown };
        };
        // Only our own nodes tell their store and their index at the same instant.
        let is_exact = self.node.program.is_none() && self.node.process.is_none();
        let staleness = if ahead.value(cursors).is_none_or(|latest| latest == value) {
            Staleness::Current
        } else if is_exact && self.node.last_applied == ahead.node.last_applied {
            Staleness::Differs
        } else {
            Staleness::OutOfDate
        };

        let mut current = value;
        let mut waiting = None;
        for write in self.waiting.iter().filter(|write| write.key == key) {
            if write.succeeds_on(current) {
                current = write.value.as_deref();
                waiting = Some(write.value.clone());
            }
        }

        Cell::Known { value: value.map(str::to_string), staleness, waiting }
    }
}

/// `cluster` has the whole stores of simulated nodes.
pub fn table(
    nodes: &[&NodeView],
    cluster: Option<&Cluster>,
    query: &Query,
    max_rows: usize,
) -> Table {
    let (columns, mut cursors) = columns(nodes, cluster, &query.first);
    let with_store = columns.iter().filter(|column| column.cursor.is_some());
    let ahead =
        with_store.max_by_key(|column| (column.node.last_applied, column.node.commit_index));
    let Some(ahead) = ahead else { return Table::default() };
    let mut waiting: Vec<&str> =
        columns.iter().flat_map(|column| &column.waiting).map(|write| &*write.key).collect();
    tiny_sort::unstable::sort(&mut waiting);
    waiting.dedup();
    let mut waiting = waiting.into_iter().filter(|key| **key >= *query.first).peekable();
    let mut rows = Vec::new();
    loop {
        let stored = cursors.iter_mut().filter_map(|cursor| Some(cursor.entries.peek()?.0));
        let Some(key) = stored.chain(waiting.peek().copied()).min() else {
            return Table { rows, next: None };
        };
        let is_waiting = waiting.next_if_eq(&key).is_some();
        for cursor in &mut cursors {
            cursor.advance(key);
        }
        let latest = ahead.value(&cursors).flatten();
        let differs = || {
            is_waiting
                || cursors.iter().any(|cursor| cursor.current.is_some_and(|value| value != latest))
        };
        if !contains(key, &query.filter) || query.only_differences && !differs() {
            continue;
        }
        if rows.len() == max_rows {
            return Table { rows, next: Some(key.to_string()) };
        }
        let cells = columns.iter().map(|column| column.cell(key, &cursors, ahead)).collect();
        rows.push(Row { key: key.to_string(), latest: latest.map(str::to_string), cells });
    }
}

fn columns<'a>(
    nodes: &[&'a NodeView],
    cluster: Option<&'a Cluster>,
    first: &'a str,
) -> (Vec<Column<'a>>, Vec<Cursor<'a>>) {
    let mut columns = Vec::new();
    let mut cursors: Vec<Cursor<'_>> = Vec::new();
    for node in nodes {
        if node.status == Status::Down || !node.has(Part::Store) {
            columns.push(Column { node, cursor: None, waiting: Vec::new() });
            continue;
        }
        let store = cluster.and_then(|cluster| cluster.server(node.id)?.store());
        let is_equal = |cursor: &Cursor<'_>| {
            cursor.store.zip(store).is_some_and(|(one, other)| one.digest() == other.digest())
        };
        let place = cursors.iter().position(is_equal).unwrap_or(cursors.len());
        if place == cursors.len() {
            cursors.push(Cursor::new(node, store, first));
        }
        let open = node.log.iter().filter(|entry| !is_applied(node, entry));
        let waiting = open.filter_map(|entry| Write::in_entry(&entry.what)).collect();
        columns.push(Column { node, cursor: Some(place), waiting });
    }
    (columns, cursors)
}

fn contains(key: &str, part: &str) -> bool {
    let Some(first) = part.as_bytes().first() else { return true };
    let fits = |window: &[u8]| {
        window[0].eq_ignore_ascii_case(first) && window.eq_ignore_ascii_case(part.as_bytes())
    };
    key.as_bytes().windows(part.len()).any(fits)
}

#[cfg(test)]
mod tests {
    use kvorum_determinism::time::RealTime;
    use kvorum_playground::{Input, Playground, ServedStore, Speed};

    use super::*;

    /// The old leader n1 is cut off with two open writes, and n5 is down.
    fn partitioned() -> Playground {
        let keys: String = (0..120).map(|number| format!("set a{number:03} 1\n")).collect();
        let script = format!(
            "timeout n1\nwait until leader n1\n{keys}set city Oslo\nwait agree\nkill n5\npartition n1
            as c1 set city Lima via n1 &\nas c2 set new 1 via n1 &\nwait 50ms\npause n1\nwait 5s\nwait leader
            set city Cairo\ndelete new\nset color blue\nwait 200ms"
        );
        let mut playground = Playground::new(5, 1);
        playground.apply(Input::Speed(Speed::UNBOUNDED)).unwrap();
        playground.apply(Input::Console(script)).unwrap();
        while playground.script_progress().is_some() {
            playground.apply(Input::Advance(RealTime::from_micros(1))).unwrap();
        }
        playground
    }

    fn line(row: &Row) -> String {
        let word = |cell: &Cell| match cell {
            Cell::Known { value, staleness, waiting } => {
                let mark = if *staleness == Staleness::Current { "" } else { "!" };
                let waiting = waiting.clone().flatten().map(|value| format!("({value})"));
                format!("{}{mark}{}", value.as_deref().unwrap_or("-"), waiting.unwrap_or_default())
            }
            other => format!("{other:?}"),
        };
        format!("{}: {}", row.key, row.cells.iter().map(word).collect::<Vec<_>>().join(" "))
    }

    #[test]
    fn a_partition_can_be_read_beyond_the_keys_of_a_view() {
        let playground = partitioned();
        let view = playground.view();
        let nodes: Vec<_> = view.nodes.iter().collect();
        let page = |query, cluster| {
            let Table { rows, next } = table(&nodes, cluster, &query, 3);
            (rows.iter().map(line).collect::<Vec<_>>(), next)
        };
        let whole = Some(playground.cluster());
        let differing = Query { only_differences: true, ..Query::default() };
        let expected = [
            "city: Oslo!(Lima) Cairo Cairo Cairo Down",
            "color: -! blue blue blue Down",
            "new: -(1) - - - Down",
        ];
        assert_eq!(page(differing.clone(), whole), (expected.map(String::from).into(), None));
        assert_eq!(page(differing, None).0[0], "city: Unknown Unknown Unknown Unknown Down");
        let (rows, next) =
            page(Query { filter: "A11".into(), first: "a112".into(), ..Query::default() }, whole);
        assert_eq!((&*rows[0], next.as_deref()), ("a112: 1 1 1 1 Down", Some("a115")));
    }
}
