//! The command palette, which the interface calls *Search*. It finds answers to questions, lists
//! everything that the app can do, and runs lines of the script language.
//!
//! The palette is a dialog with a text field and a list of results. One row is always selected, and
//! pressing Enter executes it.

use std::cell::RefCell;
use std::rc::Rc;

use kvorum_determinism::text::counts::counted;
use kvorum_playground::Input;
use kvorum_playground::view::NodeView;
use web_sys::{HtmlInputElement, KeyboardEvent, SubmitEvent};
use yew::{
    Callback, Html, NodeRef, Properties, UseForceUpdateHandle, component, html, use_effect_with,
    use_force_update, use_mut_ref, use_node_ref,
};

use crate::app::commands::list::{Command, CommandAction};
use crate::app::commands::search::{Results, search};
use crate::app::commands::type_ahead::{self, FIELD_LABEL, FIELD_PLACEHOLDER};
use crate::browser::dom;
use crate::model::keys::KEYS;
use crate::ui::handles::Keys;
use crate::ui::session::Session;
use crate::ui::widgets::dialog::{Dialog, close_callback, close_now, close_then_send};
use crate::ui::widgets::events::{callback, field_value};
use crate::ui::widgets::text::marked_text::{formatted_text, problem_text};

const WEAK_RESULTS: &str =
    "Kvorum has no good answer to that. These results only share some of your words.";

#[derive(Clone, Properties, PartialEq)]
pub(crate) struct Props {
    pub(crate) session: Session,
    pub(crate) nodes: Vec<Rc<NodeView>>,
    pub(crate) keys: Keys,
}

#[derive(Clone, Default)]
struct PaletteState {
    text: String,
    /// The index of the selected row. It may be past the end if the results have changed.
    selected: usize,
    /// The reason why the last command was rejected.
    error: Option<String>,
}

/// The palette's state, shared with its event handlers.
///
/// It's in a `RefCell` rather than a Yew state, because fast typing can outrun the rendering and
/// the handlers would then see outdated text.
#[derive(Clone)]
struct PaletteHandle {
    state: Rc<RefCell<PaletteState>>,
    renderer: UseForceUpdateHandle,
}

impl PaletteHandle {
    fn get(&self) -> PaletteState {
        self.state.borrow().clone()
    }

    /// Replaces the state and renders the palette again.
    fn set(&self, state: PaletteState) {
        self.state.replace(state);
        self.renderer.force_update();
    }

    /// Starts a new search, which clears the error and selects the first row.
    fn set_text(&self, text: String) {
        self.set(PaletteState { text, ..PaletteState::default() });
    }
}

/// The *Search* dialog, which lists the commands and answers that match what the user types.
#[component]
pub(crate) fn CommandPalette(props: &Props) -> Html {
    let field = use_node_ref();
    let state = use_mut_ref(|| {
        let text = type_ahead::take(props.session.state().panels.dialog_generation);
        PaletteState { text, ..PaletteState::default() }
    });
    let palette = PaletteHandle { state, renderer: use_force_update() };
    use_effect_with(field.clone(), move_caret_to_end);

    let PaletteState { text, selected, error } = palette.get();
    let (Results { rows, are_weak }, error) = match find_rows(props, &text) {
        Ok(results) => (results, error),
        Err(search_error) => (Results::default(), Some(search_error)),
    };
    let selected = selected.min(rows.len().saturating_sub(1));
    use_effect_with((selected, text.clone()), |(selected, _)| scroll_row_into_view(*selected));

    let execute = execute_callback(props.session.clone(), palette.clone(), field.clone());
    let onkeydown = arrow_key_handler(props.clone(), palette.clone());
    let onsubmit = submit_handler(props.clone(), palette.clone(), execute.clone());
    let oninput = Callback::from(move |event| palette.set_text(field_value(event)));

    let active_row_id = (!rows.is_empty()).then(|| format!("command-{selected}"));
    let items = rows
        .iter()
        .enumerate()
        .map(|(index, command)| list_item(index, command, index == selected, &execute));

    html! {
        <Dialog
            class="dialog at-top commands"
            id="commands-title"
            title="Search"
            on_close={close_callback(&props.session)}
        >
            <form {onsubmit}>
                <input
                    type="text"
                    role="combobox"
                    ref={field}
                    aria-label={FIELD_LABEL}
                    aria-controls="command-list"
                    aria-expanded="true"
                    aria-autocomplete="list"
                    aria-activedescendant={active_row_id}
                    aria-describedby="command-problem"
                    value={text}
                    {oninput}
                    {onkeydown}
                    placeholder={FIELD_PLACEHOLDER}
                    autofocus=true
                    autocomplete="off"
                    autocapitalize="off"
                    spellcheck="false"
                    enterkeyhint="go"
                />
                <p class="problem" id="command-problem" role="alert">
                    { problem_text(error.as_deref()) }
                </p>
                if are_weak { <p class="quiet" role="status">{ WEAK_RESULTS }</p> }
                <ul id="command-list" class="command-list" role="listbox" aria-label="Results">
                    { for items }
                </ul>
                <p class="hidden" role="status">
                    { counted(rows.len() as u64, "result", "results") }
                </p>
            </form>
        </Dialog>
    }
}

/// Renders one result with its label and hint, plus its answer if it has one.
fn list_item(
    index: usize,
    command: &Command,
    is_selected: bool,
    execute: &Callback<Command>,
) -> Html {
    let onclick = callback((execute.clone(), command.clone()), move |(execute, command), _| {
        execute.emit(command.clone())
    });
    let opens_something = matches!(command.action, CommandAction::Shortcut(_));

    html! {
        <li
            key={index}
            id={format!("command-{index}")}
            class="command"
            role="option"
            aria-selected={is_selected.to_string()}
            {onclick}
        >
            <span>{ &command.label }</span>
            if let Some(answer) = command.answer {
                <small class={opens_something.then_some("tag")}>{ &command.hint }</small>
                <p>{ formatted_text(answer) }</p>
            } else if !command.hint.is_empty() {
                { hint(command) }
            }
        </li>
    }
}

/// Renders a command's hint as a key, a script line, or a plain word, depending on what it is.
fn hint(Command { hint, action, .. }: &Command) -> Html {
    let is_key = match action {
        CommandAction::Shortcut(shortcut) => {
            KEYS.iter().any(|binding| binding.shortcut == *shortcut)
        }
        CommandAction::JumpToNext(_) | CommandAction::JumpToPrevious(_) => true,
        CommandAction::Line(_) | CommandAction::Complete(_) => false,
    };
    let is_script = matches!(action, CommandAction::Line(line) if line == hint);

    html! {
        <small>
            if is_key {
                <kbd translate="no">{ hint }</kbd>
            } else if is_script {
                <code translate="no">{ hint }</code>
            } else {
                { hint }
            }
        </small>
    }
}

/// Lets the user carry on after any text that they typed while the palette was loading.
fn move_caret_to_end(field: &NodeRef) {
    if let Some(field) = field.cast::<HtmlInputElement>() {
        // A position beyond the end means the end, and this can't fail on a text field.
        let end = u32::try_from(field.value().len()).unwrap_or_default();
        let _ = field.set_selection_range(end, end);
    }
}

/// Returns a callback that executes a command and closes the palette. The palette stays open if the
/// command is rejected, or if it only completes the text in the `field`.
fn execute_callback(session: Session, palette: PaletteHandle, field: NodeRef) -> Callback<Command> {
    Callback::from(move |command: Command| {
        let input = match command.action {
            CommandAction::Complete(text) => {
                palette.set_text(text);
                if let Some(field) = field.cast::<HtmlInputElement>() {
                    let _ = field.focus();
                }
                return;
            }
            CommandAction::Shortcut(shortcut) => {
                close_then_send(&session).emit(shortcut);
                return;
            }
            CommandAction::JumpToNext(landmark) => Input::Next(landmark),
            CommandAction::JumpToPrevious(landmark) => Input::Previous(landmark),
            CommandAction::Line(line) => Input::Console(line),
        };

        match session.apply(input) {
            Ok(()) => close_now(&session),
            Err(error) => palette.set(PaletteState { error: Some(error), ..palette.get() }),
        }
    })
}

/// Returns a `keydown` handler that moves the selection up and down, wrapping around at both ends.
fn arrow_key_handler(props: Props, palette: PaletteHandle) -> Callback<KeyboardEvent> {
    Callback::from(move |event: KeyboardEvent| {
        let state = palette.get();
        let rows = find_rows(&props, &state.text).unwrap_or_default().rows;
        let last = rows.len().saturating_sub(1);
        let current = state.selected.min(last);

        let selected = match event.key().as_str() {
            "ArrowDown" if current == last => 0,
            "ArrowDown" => current + 1,
            "ArrowUp" if current == 0 => last,
            "ArrowUp" => current - 1,
            _ => return,
        };

        event.prevent_default();
        palette.set(PaletteState { selected, ..state });
    })
}

/// Returns a `submit` handler that executes the selected row when the user presses Enter.
fn submit_handler(
    props: Props,
    palette: PaletteHandle,
    execute: Callback<Command>,
) -> Callback<SubmitEvent> {
    Callback::from(move |event: SubmitEvent| {
        event.prevent_default();

        // Search again, because the rendered rows may lag behind what the user has typed.
        let state = palette.get();
        let mut rows = find_rows(&props, &state.text).unwrap_or_default().rows;
        if rows.is_empty() {
            return;
        }

        let selected = state.selected.min(rows.len() - 1);
        execute.emit(rows.swap_remove(selected));
    })
}

/// Scrolls the list of results just far enough to show the row at `index`.
fn scroll_row_into_view(index: usize) {
    let Some(row) = dom::find_html(&format!("#command-{index}")) else { return };
    let Some(list) = row.parent_element() else { return };

    let row_top = row.offset_top();
    let row_bottom = row_top + row.offset_height();
    let min_scroll_top = row_bottom - list.client_height();
    list.set_scroll_top(list.scroll_top().max(min_scroll_top).min(row_top));
}

/// Returns the rows that match `text`, or a message that explains why there are none.
fn find_rows(props: &Props, text: &str) -> Result<Results, String> {
    search(&props.session.state(), &props.nodes, &props.keys.keymap(), text)
}
