//! The board as squares that can be edited. Each edit rewrites the text.
//!
//! Tab stops at the first square of a row. The arrow keys and the space bar move from there.

use std::rc::Rc;

use kvorum_board::{Draft, Explanation, MAX_ENTRIES, MAX_NODES, Mistake, Naming, Row, Square};
use web_sys::{FocusEvent, HtmlInputElement, KeyboardEvent};
use yew::{Callback, Html, TargetCast, html};

use crate::browser::focus;
use crate::features::blackboard::state::{POSSIBLE_ANSWER, SAFE_ANSWER};
use crate::ui::canvas::palette::hue;
use crate::ui::widgets::events::field_value;

/// The fewest columns, so that a short board has room to grow.
const MIN_COLUMNS: usize = 6;

/// The sources of the marks on squares.
pub(super) struct Marks<'a> {
    pub(super) mistake: Option<&'a Mistake>,
    pub(super) explanation: Option<&'a Explanation>,
    pub(super) hidden: [bool; 3],
}

impl Marks<'_> {
    fn is_wrong(&self, square: Square) -> bool {
        let contradiction = self
            .explanation
            .filter(|_| !self.hidden[POSSIBLE_ANSWER])
            .and_then(Explanation::contradiction);
        self.mistake.is_some_and(|mistake| mistake.square == Some(square))
            || contradiction.is_some_and(|contradiction| contradiction.squares.contains(&square))
    }

    fn legend(&self) -> Html {
        let has_safe =
            self.explanation.is_some_and(|explanation| explanation.safe_index() > Some(0));
        html! {
            if has_safe && !self.hidden[SAFE_ANSWER] {
                <span class="quiet end">{ "Filled squares are safe." }</span>
            }
        }
    }

    fn is_safe(&self, square: Square) -> bool {
        !self.hidden[SAFE_ANSWER]
            && self.explanation.is_some_and(|explanation| explanation.is_safe(square))
    }
}

/// Makes callbacks that change the draft, and pass its new text on.
struct Editor<'a> {
    draft: Rc<Draft>,
    on_type: &'a Callback<String>,
}

impl Editor<'_> {
    fn edit<E: 'static>(&self, change: impl Fn(&mut Draft, E) + 'static) -> Callback<E> {
        let draft = Rc::clone(&self.draft);
        self.on_type.reform(move |event| {
            let mut draft = Draft::clone(&draft);
            change(&mut draft, event);
            draft.to_string()
        })
    }
}

pub(super) fn squares(draft: &Draft, marks: &Marks<'_>, on_type: &Callback<String>) -> Html {
    let editor = Editor { draft: draft.clone().into(), on_type };
    let naming = draft.naming();

    // A board that's too large keeps one extra row or column, where that mistake is marked.
    let rows = &draft.rows[..draft.rows.len().min(MAX_NODES + 1)];
    let longest = rows.iter().map(|row| row.cells.len()).max().unwrap_or(0);
    let max_columns = if longest > MAX_ENTRIES { MAX_ENTRIES + 1 } else { MAX_ENTRIES };
    let columns = (longest + 1).clamp(MIN_COLUMNS, max_columns);

    let node_row = |(node, cells)| row(node, cells, columns, &naming, marks, &editor);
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

/// The same board without its controls, for the host's followers.
pub(super) fn fixed_squares(draft: &Draft, marks: &Marks<'_>) -> Html {
    let naming = draft.naming();
    let rows = &draft.rows[..draft.rows.len().min(MAX_NODES)];
    let columns = rows.iter().map(|row| row.cells.len()).max().unwrap_or(0).clamp(1, MAX_ENTRIES);
    let square = |square @ Square { node, index }| {
        let Some(text) = rows[node].cells.get(index) else { return html! { <td /> } };
        html! {
            <td>
                <span
                    class="board-square"
                    data-hue={text.parse().ok().filter(|term| *term > 0).map(hue)}
                    data-safe={marks.is_safe(square).then_some("")}
                    data-wrong={marks.is_wrong(square).then_some("")}
                >
                    { text }
                </span>
            </td>
        }
    };
    let row = |(node, row): (usize, &Row)| {
        html! {
            <tr data-down={row.is_down.then_some("")}>
                <th scope="row" translate="no">
                    { &naming.names[node] }
                    <small>{ row.marks() }</small>
                </th>
                { for (0..columns).map(|index| square(Square { node, index })) }
            </tr>
        }
    };
    html! {
        <div class="board-squares group">
            <table aria-label="The logs on the board" style={size_style(draft)}>
                <thead>
                    <tr><th scope="col">{ "Node" }</th>{ for index_headings(&naming, columns) }</tr>
                </thead>
                <tbody>{ for rows.iter().enumerate().map(row) }</tbody>
            </table>
            { marks.legend() }
        </div>
    }
}

/// Lets the styles fit a board into its room. Entries that a cluster adds later change no size.
pub(super) fn size_style(draft: &Draft) -> String {
    let entries = draft.rows.iter().map(|row| row.cells.len()).max().unwrap_or(0).max(4);
    let letters = draft.naming().names.iter().map(|name| name.chars().count()).max().unwrap_or(0);
    format!("--entries:{entries};--nodes:{};--letters:{letters}", draft.rows.len())
}

fn index_headings(naming: &Naming, columns: usize) -> impl Iterator<Item = Html> {
    (0..columns).map(|position| html! { <th scope="col">{ naming.index(position) }</th> })
}

fn row(
    node: usize,
    row: &Row,
    columns: usize,
    naming: &Naming,
    marks: &Marks<'_>,
    editor: &Editor<'_>,
) -> Html {
    let name = &naming.names[node];
    let square = |index: usize| {
        let square = Square { node, index };
        let text = row.cells.get(index).cloned().unwrap_or_default();
        let term = text.parse::<u64>().ok().filter(|term| *term > 0);
        let is_safe = marks.is_safe(square);
        let oninput = editor
            .edit(move |draft, event: yew::InputEvent| draft.set(square, &field_value(event)));
        html! {
            <td>
                <input
                    type="text"
                    class="board-square"
                    inputmode="numeric"
                    maxlength="2"
                    autocomplete="off"
                    id={id(square)}
                    value={text}
                    data-hue={term.map(hue)}
                    data-safe={is_safe.then_some("")}
                    aria-invalid={marks.is_wrong(square).to_string()}
                    tabindex={if index == 0 { "0" } else { "-1" }}
                    aria-label={format!("{name}, entry {}", naming.index(index))}
                    aria-description={is_safe.then_some("safe")}
                    {oninput}
                    onfocus={select_text}
                    onkeydown={move |event| move_focus(&event, square)}
                />
            </td>
        }
    };
    html! {
        <tr data-down={row.is_down.then_some("")}>
            <th scope="row" translate="no">
                { name }
                if !row.label.is_empty() && row.label != *name { <small>{ &row.label }</small> }
                if row.is_leader && !name.eq_ignore_ascii_case("leader") {
                    <small>{ "leader" }</small>
                }
            </th>
            <td class="board-down">
                <input
                    type="checkbox"
                    checked={row.is_down}
                    aria-label={format!("{name} is down")}
                    onchange={editor.edit(move |draft, _| draft.rows[node].is_down ^= true)}
                />
            </td>
            { for (0..columns).map(square) }
        </tr>
    }
}

fn id(Square { node, index }: Square) -> String {
    format!("square-{}-{}", node + 1, index + 1)
}

fn select_text(event: FocusEvent) {
    if let Some(input) = event.target_dyn_into::<HtmlInputElement>() {
        input.select();
    }
}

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
    focus::set(&format!("#{}", id(Square { node, index })));
}
