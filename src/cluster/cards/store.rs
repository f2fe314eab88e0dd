//! The keys and values on a card.

use kvorum_playground::view::labels::revision_label;
use kvorum_playground::view::{NodeView, RoleView};
use kvorum_raft::store::Revision;
use kvorum_render::content::{KeyRow, Staleness, StoreRows};
use yew::{Html, html};

use crate::ui::widgets::icons::{self, icon};
use crate::ui::widgets::value::{dir_attribute, store_value};

/// Remembers the values that were waiting to be applied, so that a card can show which of them a
/// new leader has overwritten.
#[derive(Default)]
pub(super) struct LostValues {
    previous_rows: Vec<KeyRow>,
    lost: Vec<LostValue>,
}

struct LostValue {
    /// The row as it was just before its waiting value was overwritten.
    row: KeyRow,
    /// The length of the log when the loss was noticed.
    log_len: u64,
}

impl LostValues {
    /// Records the values that were overwritten since the previous render. Each one is remembered
    /// until the log changes again.
    fn update(&mut self, node: &NodeView, rows: &[KeyRow]) {
        self.lost.retain(|lost| is_overwritten(&lost.row, node) && lost.log_len == node.log_len);

        let previous_rows = std::mem::replace(&mut self.previous_rows, rows.to_vec());
        for row in previous_rows {
            if is_overwritten(&row, node) {
                self.lost.push(LostValue { row, log_len: node.log_len });
            }
        }
    }

    /// The overwritten value for `key`, if there is one. An overwritten delete has no value.
    fn get(&self, key: &str) -> Option<&str> {
        let lost = self.lost.iter().find(|lost| lost.row.key == key)?;
        let (_position, value) = lost.row.waiting.as_ref()?;
        value.as_deref()
    }
}

/// Whether an entry from a later term has replaced the entry that `row` was waiting to apply.
fn is_overwritten(row: &KeyRow, node: &NodeView) -> bool {
    let Some(((index, term), _)) = row.waiting else { return false };
    node.log.iter().any(|entry| entry.index == index && entry.term > term)
}

/// Renders the list of keys and values on a card. `name` is the card's accessible name.
#[inline(never)]
pub(super) fn rows(
    node: &NodeView,
    store: &StoreRows,
    name: &str,
    lost_values: &mut LostValues,
) -> Html {
    lost_values.update(node, &store.rows);

    // The last row also says how many keys didn't fit.
    let items = store.rows.iter().enumerate().map(|(index, row)| {
        let is_last = index + 1 == store.rows.len();
        let hidden_key_count = if is_last { store.more } else { 0 };
        key_row(node, row, lost_values, hidden_key_count)
    });

    html! {
        <ul role="list" class="pairs" aria-label={format!("Store of {name}")}>{ for items }</ul>
    }
}

/// Renders a key and its applied value, followed by any value that's waiting or was overwritten.
fn key_row(
    node: &NodeView,
    row: &KeyRow,
    lost_values: &LostValues,
    hidden_key_count: usize,
) -> Html {
    let unapplied_value = waiting_value(row).or_else(|| lost_value(row, lost_values));
    let more_keys = (hidden_key_count > 0).then(|| {
        let label = format!("+{hidden_key_count}");
        html! { <span class="pairs-more" title="Show all keys">{ label }</span> }
    });

    // The row has no Yew key, and each missing part leaves an empty placeholder. That way, Yew
    // updates the text of existing elements, which is far cheaper than creating or moving them.
    html! {
        <li
            data-latest={row.is_latest.then_some("")}
            data-discussed={row.is_discussed.then_some("")}
            data-in-memory={row.is_waiting_in_memory.then_some("")}
        >
            <span
                class="pair-key"
                dir={dir_attribute(&row.key)}
                translate="no"
                title={row.shown_key()}
            >
                { row.shown_key() }
            </span>
            <span class="hidden">{ " = " }</span>
            { row.expiring_revision.map(|_| icon(icons::LOCK)).unwrap_or_default() }
            { applied_value(row).unwrap_or_default() }
            { expiry(node, row).unwrap_or_default() }
            { unapplied_value.unwrap_or_default() }
            { more_keys.unwrap_or_default() }
        </li>
    }
}

/// The revision of a key that expires. Only a leader times the key, so only its card gets a bar,
/// which `lifetime_bars.rs` drains.
fn expiry(node: &NodeView, row: &KeyRow) -> Option<Html> {
    let revision = row.expiring_revision?;
    let is_timing = matches!(node.role, Some(RoleView::Leader | RoleView::OldLeader));

    Some(html! {
        <>
            if is_timing {
                <span class="lifetime" data-lifetime={format!("{} {}", node.id, row.key)} />
            }
            <span
                class="pair-expiry"
                title={format!("Revision {revision}, which expires")}
            >
                { format!(" {}", revision_label(Revision(revision))) }
            </span>
        </>
    })
}

/// The key's value in the node's store, marked if it's out of date or differs from other nodes.
fn applied_value(row: &KeyRow) -> Option<Html> {
    // Don't report a key as missing when its first value is already on the way.
    if row.applied.is_none() && row.waiting.is_some() {
        return None;
    }

    let text = row.applied.as_deref().unwrap_or(row.absence.label());
    let (state, description) = match row.staleness {
        Staleness::Current if row.applied.is_none() => ("absent", ""),
        Staleness::Current => ("applied", ""),
        Staleness::OutOfDate => ("stale", "out of date"),
        Staleness::Differs => ("differs", "differs from other nodes"),
    };
    Some(store_value(Some(text), state, description))
}

/// The write to this key that's in the node's log but hasn't been applied yet.
fn waiting_value(row: &KeyRow) -> Option<Html> {
    let (_position, new_value) = row.waiting.as_ref()?;
    let text = new_value.as_deref().unwrap_or("delete");
    Some(store_value(Some(text), "waiting", "not applied yet"))
}

/// The value for this key that a new leader overwrote before the node could apply it.
fn lost_value(row: &KeyRow, lost_values: &LostValues) -> Option<Html> {
    let text = lost_values.get(&row.key)?;
    Some(store_value(Some(text), "lost", "overwritten by a new leader"))
}
