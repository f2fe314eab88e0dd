//! The keys and values on a card.

use kvorum_playground::view::NodeView;
use kvorum_render::data::{KeyRow, Staleness, StoreRows};
use yew::{Html, html};

use crate::ui::widgets::value::{direction, value};

/// Remembers the waiting values of a card, to show those that a new leader has overwritten.
#[derive(Default)]
pub(super) struct LostValues {
    rows: Vec<KeyRow>,
    /// Each row as it was when it lost its waiting value, and the length of the log at that time.
    lost: Vec<(KeyRow, u64)>,
}

impl LostValues {
    /// A value is lost if an entry of a later term has taken its index. It is remembered until the
    /// log changes again.
    fn follow(&mut self, node: &NodeView, rows: &[KeyRow]) {
        let is_replaced = |row: &KeyRow| {
            row.waiting.as_ref().is_some_and(|((index, term), _)| {
                node.log.iter().any(|entry| entry.index == *index && entry.term > *term)
            })
        };
        self.lost.retain(|(row, length)| is_replaced(row) && *length == node.log_len);
        let before = std::mem::replace(&mut self.rows, rows.to_vec());
        self.lost.extend(before.into_iter().filter(is_replaced).map(|row| (row, node.log_len)));
    }

    fn of(&self, key: &str) -> Option<&str> {
        let (row, _) = self.lost.iter().find(|(row, _)| row.key == key)?;
        row.waiting.as_ref()?.1.as_deref()
    }
}

/// `name` is the card's accessible name.
#[inline(never)]
pub(super) fn rows(node: &NodeView, store: &StoreRows, name: &str, lost: &mut LostValues) -> Html {
    lost.follow(node, &store.rows);
    let (shown, more) = (&store.rows, store.more);
    let row = |(number, row): (usize, &KeyRow)| {
        let more = (more > 0 && number + 1 == shown.len()).then(|| {
            html! { <span class="pairs-more" title="Show all keys">{ format!("+{more}") }</span> }
        });
        let lost = || Some(value(Some(lost.of(&row.key)?), "lost", "overwritten by a new leader"));
        // Rows have no keys, and a missing part leaves an empty list in its place. So Yew changes
        // the text of the elements that are there, which costs the browser far less than new or
        // moved ones.
        html! {
            <li
                data-latest={row.is_latest.then_some("")}
                data-in-memory={row.is_waiting_in_memory.then_some("")}
            >
                <span
                    class="pair-key"
                    dir={direction(&row.key)}
                    translate="no"
                    title={row.key.clone()}
                >
                    { &row.key }
                </span>
                <span class="hidden">{ " = " }</span>
                { applied(row).unwrap_or_default() }
                { waiting(row).or_else(lost).unwrap_or_default() }
                { more.unwrap_or_default() }
            </li>
        }
    };
    html! {
        <ul role="list" class="pairs" aria-label={format!("Store of {name}")}>
            { for shown.iter().enumerate().map(row) }
        </ul>
    }
}

fn applied(row: &KeyRow) -> Option<Html> {
    let text = row.applied.as_deref().or(Some(row.absence.words()));
    match row.staleness {
        // The waiting value shows that the key is on its way.
        _ if row.applied.is_none() && row.waiting.is_some() => None,
        Staleness::Current if row.applied.is_none() => Some(value(text, "absent", "")),
        Staleness::Current => Some(value(text, "applied", "")),
        Staleness::OutOfDate => Some(value(text, "stale", "out of date")),
        Staleness::Differs => Some(value(text, "differs", "differs from other nodes")),
    }
}

fn waiting(row: &KeyRow) -> Option<Html> {
    row.waiting
        .as_ref()
        .map(|(_, text)| value(text.as_deref().or(Some("delete")), "waiting", "not applied yet"))
}
