//! The command palette, which the page calls *Search*: answers to questions, everything the page
//! can do, and any line of the script language.
//!
//! The palette is a dialog with a field and a list, in which one row is always selected. The app or
//! the console executes that row.

use std::cell::RefCell;
use std::rc::Rc;

use kvorum_playground::Input;
use kvorum_playground::view::NodeView;
use kvorum_sim::counts::counted;
use web_sys::{HtmlInputElement, KeyboardEvent, SubmitEvent};
use yew::{
    Callback, Html, NodeRef, Properties, component, html, use_effect_with, use_force_update,
    use_mut_ref, use_node_ref,
};

use crate::app::commands::list::{Command, CommandAction};
use crate::app::commands::search::search;
use crate::browser::page;
use crate::ui::handles::Keys;
use crate::ui::session::Session;
use crate::ui::widgets::dialog::{Dialog, close_now, close_then, closer};
use crate::ui::widgets::events::{callback, field_value};
use crate::ui::widgets::text::marked_text::{problem_text, text_with_marks};

#[derive(Clone, Properties, PartialEq)]
pub(crate) struct Props {
    pub(crate) session: Session,
    pub(crate) nodes: Vec<Rc<NodeView>>,
    pub(crate) keys: Keys,
}

/// The field's text, the selected row, and the last error.
#[derive(Clone, Default)]
struct PaletteState {
    text: String,
    row: usize,
    problem: Option<String>,
}

/// A `RefCell` instead of a Yew state, since fast typing outruns the rendering.
type SharedPaletteState = Rc<RefCell<PaletteState>>;

/// Replaces the palette's state, and renders it.
type SetPaletteState = Callback<PaletteState>;

#[component]
pub(crate) fn CommandPalette(props: &Props) -> Html {
    let field = use_node_ref();
    let (draft, render) = (use_mut_ref(PaletteState::default), use_force_update());
    let set: SetPaletteState = {
        let draft = Rc::clone(&draft);
        Callback::from(move |new: PaletteState| {
            draft.replace(new);
            render.force_update();
        })
    };
    let PaletteState { text, row, problem } = draft.borrow().clone();
    let (rows, problem) = match rows(props, &text) {
        Ok(rows) => (rows, problem),
        Err(why) => (Vec::new(), Some(why)),
    };
    let chosen = row.min(rows.len().saturating_sub(1));
    use_effect_with((chosen, text.clone()), |(chosen, _)| show_row(*chosen));
    let choose = choose(props, &draft, &set, &field);
    let oninput =
        set.reform(|event| PaletteState { text: field_value(event), ..PaletteState::default() });
    let onkeydown = walk(props, &draft, &set);
    let onsubmit = submit(props, &draft, &choose);
    let list = rows.iter().enumerate();
    let list = list.map(|(number, command)| option(number, command, number == chosen, &choose));
    html! {
        <Dialog class="dialog commands" title="Search" on_close={closer(&props.session)}>
            <form {onsubmit}>
                <input
                    type="text"
                    role="combobox"
                    ref={field}
                    aria-label="Question or command"
                    aria-controls="command-list"
                    aria-expanded="true"
                    aria-autocomplete="list"
                    aria-activedescendant={(!rows.is_empty()).then(|| format!("command-{chosen}"))}
                    aria-describedby="command-problem"
                    value={text}
                    {oninput}
                    {onkeydown}
                    placeholder="Ask about Raft or type a command"
                    autocomplete="off"
                    autocapitalize="off"
                    spellcheck="false"
                    enterkeyhint="go"
                />
                <p class="problem" id="command-problem" role="alert">
                    { problem_text(problem.as_deref()) }
                </p>
                <ul id="command-list" class="command-list" role="listbox" aria-label="Results">
                    { for list }
                </ul>
                <p class="hidden" role="status">
                    { counted(rows.len() as u64, "result", "results") }
                </p>
            </form>
        </Dialog>
    }
}

fn option(number: usize, command: &Command, is_chosen: bool, choose: &Callback<Command>) -> Html {
    let onclick = callback((choose.clone(), command.clone()), move |(choose, command), _| {
        choose.emit(command.clone())
    });
    let opens = matches!(command.action, CommandAction::Key(_));
    html! {
        <li
            key={number}
            id={format!("command-{number}")}
            class="command"
            role="option"
            aria-selected={is_chosen.to_string()}
            {onclick}
        >
            <span>{ &command.words }</span>
            if let Some(answer) = command.answer {
                <small data-opens={opens.then_some("")}>{ &command.hint }</small>
                <p>{ text_with_marks(answer) }</p>
            } else if !command.hint.is_empty() {
                <kbd translate="no">{ &command.hint }</kbd>
            }
        </li>
    }
}

/// Executes a row and closes the dialog, or shows why the row was refused.
fn choose(
    props: &Props,
    draft: &SharedPaletteState,
    set: &SetPaletteState,
    field: &NodeRef,
) -> Callback<Command> {
    let (session, draft, set) = (props.session.clone(), Rc::clone(draft), set.clone());
    let field = field.clone();
    Callback::from(move |command: Command| {
        let done = match command.action {
            CommandAction::Complete(text) => {
                set.emit(PaletteState { text, ..PaletteState::default() });
                if let Some(field) = field.cast::<HtmlInputElement>() {
                    let _ = field.focus();
                }
                return;
            }
            CommandAction::Key(shortcut) => return close_then(&session).emit(shortcut),
            CommandAction::Go(landmark, true) => session.apply(Input::Next(landmark)),
            CommandAction::Go(landmark, false) => session.apply(Input::Previous(landmark)),
            CommandAction::Line(line) => session.apply(Input::Console(line)),
        };
        match done {
            Ok(()) => close_now(&session),
            Err(problem) => {
                let draft = draft.borrow().clone();
                set.emit(PaletteState { problem: Some(problem), ..draft });
            }
        }
    })
}

/// Moves the selection with the arrow keys.
fn walk(
    props: &Props,
    draft: &SharedPaletteState,
    set: &SetPaletteState,
) -> Callback<KeyboardEvent> {
    let (props, draft, set) = (props.clone(), Rc::clone(draft), set.clone());
    Callback::from(move |event: KeyboardEvent| {
        let draft = draft.borrow().clone();
        let last = rows(&props, &draft.text).unwrap_or_default().len().saturating_sub(1);
        let row = match event.key().as_str() {
            "ArrowDown" if draft.row < last => draft.row + 1,
            "ArrowDown" => 0,
            "ArrowUp" => draft.row.min(last).checked_sub(1).unwrap_or(last),
            _ => return,
        };
        event.prevent_default();
        set.emit(PaletteState { row, ..draft });
    })
}

/// Enter executes the selected row.
fn submit(
    props: &Props,
    draft: &SharedPaletteState,
    choose: &Callback<Command>,
) -> Callback<SubmitEvent> {
    let (props, draft, choose) = (props.clone(), Rc::clone(draft), choose.clone());
    Callback::from(move |event: SubmitEvent| {
        event.prevent_default();
        let PaletteState { text, row, .. } = draft.borrow().clone();
        let mut rows = rows(&props, &text).unwrap_or_default();
        let row = row.min(rows.len().saturating_sub(1));
        if !rows.is_empty() {
            choose.emit(rows.swap_remove(row));
        }
    })
}

/// Scrolls the selected row into view.
fn show_row(row: usize) {
    let Some(row) = page::find_html(&format!("#command-{row}")) else { return };
    if let Some(list) = row.parent_element() {
        let (top, bottom) = (row.offset_top(), row.offset_top() + row.offset_height());
        let min_scroll = bottom - list.client_height();
        list.set_scroll_top(list.scroll_top().max(min_scroll).min(top));
    }
}

fn rows(props: &Props, text: &str) -> Result<Vec<Command>, String> {
    search(&props.session.page(), &props.nodes, &props.keys.look(), text)
}
