//! Draws a problem's logs.
//!
//! The log table (`cluster/log_table`) reads a running cluster, so it can't show a problem's logs
//! or make entries into form controls.

use kvorum_practice::{Entry, Index, Term};
use yew::{Callback, Html, html};

use crate::ui::canvas::palette::hue;

/// One entry as it's drawn.
#[derive(Default)]
pub(super) struct Cell<'a> {
    pub(super) term: Term,
    pub(super) command: Option<&'a str>,
    pub(super) is_committed: bool,
    pub(super) is_struck_out: bool,
    pub(super) checkbox: Option<Checkbox>,
}

/// Makes an entry selectable.
pub(super) struct Checkbox {
    pub(super) label: String,
    pub(super) is_checked: bool,
    /// Whether Tab skips it because an earlier copy of the entry does the same thing.
    pub(super) is_copy: bool,
    pub(super) on_toggle: Callback<()>,
    /// What the student got wrong about this checkbox, if anything.
    pub(super) mistake: Option<&'static str>,
}

impl<'a> Cell<'a> {
    pub(super) fn of(entry: &'a Entry, is_committed: bool) -> Self {
        Self { term: entry.term, command: Some(&entry.command), is_committed, ..Self::default() }
    }
}

/// A table of logs with a column for each index from 1 to `width`. Build `rows` with [`row`].
pub(super) fn table(label: &'static str, width: Index, rows: Html) -> Html {
    let headings = (1..=width).map(|index| html! { <th scope="col">{ index }</th> });
    html! {
        <table
            class="practice-table practice-logs"
            aria-label={label}
            style={columns_style(width as usize)}
        >
            <thead><tr><th scope="col">{ "index" }</th>{ for headings }</tr></thead>
            <tbody>{ rows }</tbody>
        </table>
    }
}

/// Lets the stylesheet limit a table's width, so that a short log doesn't get very wide entries.
pub(super) fn columns_style(columns: usize) -> String {
    format!("--columns:{}", columns.max(1))
}

/// A row with one cell for each index from 1 to `width`, or the word "empty" if it has no entries.
pub(super) fn row<'a>(
    heading: Html,
    width: Index,
    cell_at: impl Fn(Index) -> Option<Cell<'a>>,
) -> Html {
    let cells: Vec<_> = (1..=width).map(cell_at).collect();
    let is_empty = cells.iter().all(Option::is_none);

    html! {
        <tr>
            <th scope="row">{ heading }</th>
            if is_empty {
                <td class="quiet" colspan={width.max(1).to_string()}>{ "empty" }</td>
            } else {
                { for cells.into_iter().map(|cell| html! { <td>{ cell.map(entry_box) }</td> }) }
            }
        </tr>
    }
}

/// Draws an entry in its term's color, with its checkbox and any mistake that the student made.
fn entry_box(Cell { term, command, is_committed, is_struck_out, checkbox }: Cell<'_>) -> Html {
    let mistake = checkbox.as_ref().and_then(|checkbox| checkbox.mistake);
    html! {
        <div
            class="practice-entry"
            data-hue={hue(term.into())}
            data-committed={is_committed.then_some("")}
            data-struck-out={is_struck_out.then_some("")}
        >
            { checkbox.map(checkbox_input) }
            <b><span>{ "term " }</span>{ term }</b>
            if let Some(command) = command { <p translate="no">{ command }</p> }
            if is_committed { <span class="hidden">{ "committed" }</span> }
            if let Some(mistake) = mistake { <strong class="practice-wrong">{ mistake }</strong> }
        </div>
    }
}

fn checkbox_input(Checkbox { label, is_checked, is_copy, on_toggle, .. }: Checkbox) -> Html {
    html! {
        <input
            type="checkbox"
            aria-label={label}
            tabindex={is_copy.then_some("-1")}
            checked={is_checked}
            onchange={on_toggle.reform(|_| ())}
        />
    }
}
