//! Draws the blackboard's logs as a table, with a row for each node and a square for each entry.
//! Editing a square rewrites the blackboard's text.
//!
//! Tab stops only at the first square of each row. From there, the arrow keys and the space bar
//! move between squares.

use std::rc::Rc;

use kvorum_board::{Draft, Explanation, MAX_ENTRIES, MAX_NODES, Mistake, Naming, Row, Square};
use web_sys::{FocusEvent, HtmlInputElement, KeyboardEvent};
use yew::{Callback, Html, InputEvent, TargetCast, html};

use crate::browser::focus;
use crate::model::features::blackboard::state::{POSSIBLE_ANSWER, SAFE_ANSWER};
use crate::ui::canvas::palette::hue;
use crate::ui::widgets::events::field_value;

/// An editable table has at least this many columns, so that short logs have room to grow.
const MIN_COLUMNS: usize = 6;

/// The stylesheet sizes shorter logs as if they had this many entries.
const MIN_ENTRIES_FOR_SIZING: usize = 4;

/// Decides which squares are marked as wrong or safe, without giving away a hidden answer.
pub(super) struct Marks<'a> {
    pub(super) mistake: Option<&'a Mistake>,
    pub(super) explanation: Option<&'a Explanation>,
    /// Whether each of the three answers is hidden.
    pub(super) hidden: [bool; 3],
}

impl Marks<'_> {
    /// Whether the square has a mistake, or is part of the reason why the logs are impossible.
    fn is_wrong(&self, square: Square) -> bool {
        if self.mistake.is_some_and(|mistake| mistake.square == Some(square)) {
            return true;
        }

        // Marking a contradiction would give away the answer to "Can this happen?"
        if self.hidden[POSSIBLE_ANSWER] {
            return false;
        }
        let contradiction = self.explanation.and_then(Explanation::contradiction);
        contradiction.is_some_and(|contradiction| contradiction.squares.contains(&square))
    }

    fn is_safe(&self, square: Square) -> bool {
        !self.hidden[SAFE_ANSWER]
            && self.explanation.is_some_and(|explanation| explanation.is_safe(square))
    }

    /// Explains the filled squares, if there are any.
    fn legend(&self) -> Html {
        let safe_index = self.explanation.and_then(Explanation::safe_index);
        let has_safe_entries = safe_index.is_some_and(|index| index > 0);
        html! {
            if has_safe_entries && !self.hidden[SAFE_ANSWER] {
                <span class="quiet end">{ "Filled squares are safe." }</span>
            }
        }
    }
}

/// Turns edits in the table into new text for the blackboard.
struct Editor<'a> {
    draft: Rc<Draft>,
    on_type: &'a Callback<String>,
}

impl Editor<'_> {
    /// A callback that applies `change` to a copy of the draft and emits the result as text.
    fn edit<E: 'static>(&self, change: impl Fn(&mut Draft, E) + 'static) -> Callback<E> {
        let draft = Rc::clone(&self.draft);
        self.on_type.reform(move |event| {
            let mut draft = Draft::clone(&draft);
            change(&mut draft, event);
            draft.to_string()
        })
    }
}

/// The table in which the user edits the logs, with buttons to add and remove nodes.
pub(super) fn editable_squares(
    draft: &Draft,
    marks: &Marks<'_>,
    on_type: &Callback<String>,
) -> Html {
    let editor = Editor { draft: draft.clone().into(), on_type };
    let naming = draft.naming();

    // A board that's too large keeps one extra row or column, where that mistake is marked.
    let rows = &draft.rows[..draft.rows.len().min(MAX_NODES + 1)];
    let longest = longest_log_len(rows);
    let max_columns = if longest > MAX_ENTRIES { MAX_ENTRIES + 1 } else { MAX_ENTRIES };
    // Leave an empty square after the longest log, where the user can type the next entry.
    let columns = (longest + 1).clamp(MIN_COLUMNS, max_columns);

    let node_row = |(node, row)| editable_row(node, row, columns, &naming, marks, &editor);
    html! {
        <div class="board-squares group">
            <div class="board-scroll">
                <table aria-label="The logs on the board" style={size_style(draft)}>
                    <thead>
                        <tr>
                            <th scope="col">{ "Node" }</th>
                            <th scope="col">{ "Down" }</th>
                            { for index_headings(&naming, columns) }
                        </tr>
                    </thead>
                    <tbody>{ for rows.iter().enumerate().map(node_row) }</tbody>
                </table>
            </div>
            <div class="row">{ node_buttons(rows.len(), &editor) }{ marks.legend() }</div>
        </div>
    }
}

fn node_buttons(node_count: usize, editor: &Editor<'_>) -> Html {
    let on_add = editor.edit(|draft, _| draft.rows.push(Row::default()));
    let on_remove = editor.edit(|draft, _| {
        draft.rows.pop();
    });

    html! {
        <>
            <button
                type="button"
                class="button compact"
                disabled={node_count >= MAX_NODES}
                onclick={on_add}
            >
                { "Add a node" }
            </button>
            <button
                type="button"
                class="button compact"
                disabled={node_count <= 1}
                onclick={on_remove}
            >
                { "Remove last node" }
            </button>
        </>
    }
}

/// A node's name, its *Down* checkbox, and its log. `node` is the row's position in the draft.
fn editable_row(
    node: usize,
    row: &Row,
    columns: usize,
    naming: &Naming,
    marks: &Marks<'_>,
    editor: &Editor<'_>,
) -> Html {
    let on_toggle_down = editor.edit(move |draft, _| {
        let row = &mut draft.rows[node];
        row.is_down = !row.is_down;
    });

    let name = &naming.names[node];
    let shows_label = !row.label.is_empty() && row.label != *name;
    let shows_leader_tag = row.is_leader && !name.eq_ignore_ascii_case("leader");
    let square = |index| editable_square(Square { node, index }, row, naming, marks, editor);

    html! {
        <tr data-down={row.is_down.then_some("")}>
            <th scope="row" translate="no">
                { name }
                if shows_label { <small>{ &row.label }</small> }
                if shows_leader_tag { <small>{ "leader" }</small> }
            </th>
            <td class="board-down">
                <input
                    type="checkbox"
                    checked={row.is_down}
                    aria-label={format!("{name} is down")}
                    onchange={on_toggle_down}
                />
            </td>
            { for (0..columns).map(square) }
        </tr>
    }
}

/// The field for one entry's term. It's empty if the square is past the end of the log.
fn editable_square(
    square: Square,
    row: &Row,
    naming: &Naming,
    marks: &Marks<'_>,
    editor: &Editor<'_>,
) -> Html {
    let oninput =
        editor.edit(move |draft, event: InputEvent| draft.set(square, &field_value(event)));
    let onkeydown = move |event: KeyboardEvent| move_focus(&event, square);

    let text = row.cells.get(square.index).cloned().unwrap_or_default();
    let term = parse_term(&text);
    let label = format!("{}, entry {}", naming.names[square.node], naming.index(square.index));
    let is_safe = marks.is_safe(square);

    html! {
        <td>
            <input
                type="text"
                class="board-square"
                inputmode="numeric"
                maxlength="2"
                autocomplete="off"
                id={element_id(square)}
                value={text}
                data-hue={term.map(hue)}
                data-safe={is_safe.then_some("")}
                aria-invalid={marks.is_wrong(square).to_string()}
                tabindex={if square.index == 0 { "0" } else { "-1" }}
                aria-label={label}
                aria-description={is_safe.then_some("safe")}
                {oninput}
                onfocus={select_text}
                {onkeydown}
            />
        </td>
    }
}

/// The table of logs without any controls, for tabs that are following the host.
pub(super) fn read_only_squares(draft: &Draft, marks: &Marks<'_>) -> Html {
    let naming = draft.naming();
    let rows = &draft.rows[..draft.rows.len().min(MAX_NODES)];
    let columns = longest_log_len(rows).clamp(1, MAX_ENTRIES);

    let node_row = |(node, row): (usize, &Row)| {
        let square = |index| read_only_square(Square { node, index }, row, marks);
        html! {
            <tr data-down={row.is_down.then_some("")}>
                <th scope="row" translate="no">
                    { &naming.names[node] }
                    <small>{ row.marks() }</small>
                </th>
                { for (0..columns).map(square) }
            </tr>
        }
    };

    html! {
        <div class="board-squares group">
            <table aria-label="The logs on the board" style={size_style(draft)}>
                <thead>
                    <tr><th scope="col">{ "Node" }</th>{ for index_headings(&naming, columns) }</tr>
                </thead>
                <tbody>{ for rows.iter().enumerate().map(node_row) }</tbody>
            </table>
            { marks.legend() }
        </div>
    }
}

fn read_only_square(square: Square, row: &Row, marks: &Marks<'_>) -> Html {
    let Some(text) = row.cells.get(square.index) else { return html! { <td /> } };
    html! {
        <td>
            <span
                class="board-square"
                data-hue={parse_term(text).map(hue)}
                data-safe={marks.is_safe(square).then_some("")}
                data-wrong={marks.is_wrong(square).then_some("")}
            >
                { text }
            </span>
        </td>
    }
}

/// Sets the CSS variables that the stylesheet uses to fit the logs into the available space. They
/// depend only on the draft, so squares keep their size when a cluster appends more entries.
pub(super) fn size_style(draft: &Draft) -> String {
    let entries = longest_log_len(&draft.rows).max(MIN_ENTRIES_FOR_SIZING);
    let nodes = draft.rows.len();
    let name_len = draft.naming().names.iter().map(|name| name.chars().count()).max().unwrap_or(0);
    format!("--entries:{entries};--nodes:{nodes};--letters:{name_len}")
}

fn longest_log_len(rows: &[Row]) -> usize {
    rows.iter().map(|row| row.cells.len()).max().unwrap_or(0)
}

/// Parses a square's text as a term. Terms start at 1.
fn parse_term(text: &str) -> Option<u64> {
    text.parse::<u64>().ok().filter(|term| *term > 0)
}

fn index_headings(naming: &Naming, columns: usize) -> impl Iterator<Item = Html> {
    (0..columns).map(|position| html! { <th scope="col">{ naming.index(position) }</th> })
}

fn element_id(Square { node, index }: Square) -> String {
    format!("square-{}-{}", node + 1, index + 1)
}

/// Selects a square's text when it gets the focus, so that typing replaces the term.
fn select_text(event: FocusEvent) {
    if let Some(input) = event.target_dyn_into::<HtmlInputElement>() {
        input.select();
    }
}

/// Moves the focus from the given square to another one, if the key is a navigation key. The space
/// bar and the slash move to the next entry and the next node, as they do in the text field.
fn move_focus(event: &KeyboardEvent, Square { node, index }: Square) {
    let is_empty = field_value(event.clone()).is_empty();
    let (node, index) = match event.key().as_str() {
        "ArrowLeft" => (node, index.saturating_sub(1)),
        "Backspace" if is_empty => (node, index.saturating_sub(1)),
        "ArrowRight" | " " => (node, index + 1),
        "ArrowUp" => (node.saturating_sub(1), index),
        "ArrowDown" => (node + 1, index),
        "Enter" | "/" => (node + 1, 0),
        _ => return,
    };

    event.prevent_default();
    event.stop_propagation();
    focus::set(&format!("#{}", element_id(Square { node, index })));
}
