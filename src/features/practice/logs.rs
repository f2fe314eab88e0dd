//! Draws a problem's logs with the markup and styles of the log table (`views/matrix`).
//!
//! That component reads a running cluster, so it can't show a problem's logs or make entries into
//! form controls.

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
    /// Says that the student got this checkbox wrong.
    pub(super) tag: Option<Html>,
}

impl<'a> Cell<'a> {
    pub(super) fn of(entry: &'a Entry, is_committed: bool) -> Self {
        Self { term: entry.term, command: Some(&entry.command), is_committed, ..Self::default() }
    }
}

pub(super) fn table(label: &'static str, width: Index, rows: Html) -> Html {
    let headings = (1..=width).map(|index| html! { <th scope="col">{ index }</th> });
    html! {
        <div class="matrix-scroll practice-logs" style={format!("--columns:{}", width.max(1))}>
            <table aria-label={label}>
                <thead>
                    <tr>
                        <th scope="col">{ "index" }</th>
                        { for headings }
                        <td class="matrix-rest" />
                    </tr>
                </thead>
                <tbody>{ rows }</tbody>
            </table>
        </div>
    }
}

/// A row with one cell for each index from 1 to `width`.
pub(super) fn row<'a>(
    heading: Html,
    width: Index,
    cell_at: impl Fn(Index) -> Option<Cell<'a>>,
) -> Html {
    let cells: Vec<_> = (1..=width).map(cell_at).collect();
    let is_empty = cells.iter().all(Option::is_none);
    let has_commands = cells.iter().flatten().any(|cell| cell.command.is_some());
    let cells = cells.into_iter().map(|cell| {
        html! { <td data-wide="">{ cell.map_or_else(|| html! { <div /> }, block) }</td> }
    });
    html! {
        <tr data-commands={has_commands.then_some("")}>
            <th scope="row">{ heading }</th>
            if is_empty {
                <td class="practice-empty" colspan={(width + 1).to_string()}>{ "empty" }</td>
            } else {
                { for cells }
                <td class="matrix-rest" />
            }
        </tr>
    }
}

fn block(Cell { term, command, is_committed, is_struck_out, checkbox }: Cell<'_>) -> Html {
    let input = checkbox.map(|Checkbox { label, is_checked, is_copy, on_toggle, tag }| {
        html! {
            <>
                <input
                    type="checkbox"
                    aria-label={label}
                    tabindex={is_copy.then_some("-1")}
                    checked={is_checked}
                    onchange={on_toggle.reform(|_| ())}
                />
                { tag }
            </>
        }
    });
    html! {
        <div
            class="block"
            data-hue={hue(term.into())}
            data-safety={if is_committed { "committed" } else { "disk" }}
            data-struck-out={is_struck_out.then_some("")}
        >
            { input }
            <b><span>{ "term " }</span>{ term }</b>
            if let Some(command) = command { <code translate="no">{ command }</code> }
            if is_committed { <span class="hidden">{ "committed" }</span> }
        </div>
    }
}
