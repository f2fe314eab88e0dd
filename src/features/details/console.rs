//! The *Console* tab, where the user can type commands instead of clicking.
//!
//! The playground parses and runs the commands. This component adds history and completion, and
//! handles pasted scripts.

use kvorum_playground::Input;
use kvorum_playground::view::{ConsoleKind, ConsoleLine};
use kvorum_render::format::sentences::abridged;
use wasm_bindgen::JsCast;
use web_sys::{ClipboardEvent, Element, InputEvent, KeyboardEvent, SubmitEvent};
use yew::{Html, UseStateHandle, component, html, use_effect_with, use_node_ref, use_state};

use crate::features::details::LogProps;
use crate::ui::session::Session;
use crate::ui::widgets::events::{callback, field_value};

/// The state of the input field.
#[derive(Clone, Default)]
struct InputLine {
    text: String,
    history: Vec<String>,
    /// How many lines back in the history the user has gone. At 0, they're typing a new line.
    history_offset: usize,
    /// The possible completions, if there are several.
    hints: Vec<String>,
}

#[component]
pub(crate) fn Console(props: &LogProps) -> Html {
    let shown = props.session.shown();
    let next_line_id = shown.console(0).next_back().map_or(0, |line| line.id + 1);

    let line = use_state(|| InputLine {
        history: restore_history(&props.session),
        ..InputLine::default()
    });
    let output = use_node_ref();
    // Scroll to the bottom whenever a line is added.
    use_effect_with((next_line_id, output.clone()), |(_, output)| {
        if let Some(output) = output.cast::<Element>() {
            output.set_scroll_top(output.scroll_height());
        }
    });

    html! {
        <div class="console">
            <div
                class="console-output"
                role="log"
                aria-label="Console output"
                tabindex="0"
                ref={output}
            >
                if next_line_id == 0 {
                    <p class="quiet">
                        { "Type " }
                        <code translate="no">{ "help" }</code>
                        { " to see the available commands." }
                    </p>
                } else {
                    <ol role="list">{ for shown.console(0).map(output_line) }</ol>
                }
            </div>
            <p class="console-hints" translate="no" role="status">{ line.hints.join("   ") }</p>
            { input_form(&props.session, &line) }
        </div>
    }
}

/// The command field. Pasting several lines runs them right away and keeps what was already typed.
fn input_form(session: &Session, line: &UseStateHandle<InputLine>) -> Html {
    let oninput = callback(line.clone(), move |line, event: InputEvent| {
        let text = field_value(event);
        line.set(InputLine { text, history_offset: 0, hints: Vec::new(), ..(**line).clone() });
    });
    let onsubmit =
        callback((session.clone(), line.clone()), |(session, line), event: SubmitEvent| {
            event.prevent_default();
            submit(session, line);
        });
    let onkeydown =
        callback((session.clone(), line.clone()), |(session, line), event: KeyboardEvent| {
            on_keydown(session, line, &event);
        });
    let onpaste =
        callback((session.clone(), line.clone()), |(session, line), event: yew::Event| {
            if let Some(script) = pasted_script(&event) {
                event.prevent_default();
                run_commands(session, line, &script, line.text.clone());
            }
        });

    html! {
        <form class="console-form" {onsubmit}>
            <input
                type="text"
                id="console"
                aria-label="Console"
                value={line.text.clone()}
                {oninput}
                {onkeydown}
                {onpaste}
                placeholder="set city Rome"
                autocomplete="off"
                autocapitalize="off"
                spellcheck="false"
                enterkeyhint="send"
            />
        </form>
    }
}

fn output_line(line: &ConsoleLine) -> Html {
    let kind = match line.kind {
        ConsoleKind::Input => "input",
        ConsoleKind::Output => "output",
        ConsoleKind::Error => "error",
    };

    let text = if line.kind == ConsoleKind::Input {
        // A pasted script can be long even if its values are short, so abridge it line by line.
        line.text.lines().map(abridged).collect::<Vec<_>>().join("\n")
    } else {
        abridged(&line.text)
    };

    // Commands and their output contain keys and values, which the browser must not translate.
    let translate = (line.kind != ConsoleKind::Error).then_some("no");
    html! { <li key={line.id.to_string()} data-kind={kind} {translate}>{ text }</li> }
}

/// Rebuilds the history from the commands echoed in the output, so that it survives switching tabs.
fn restore_history(session: &Session) -> Vec<String> {
    const PROMPT_CHARS: [char; 3] = ['>', ' ', '›'];

    let shown = session.shown();
    let commands = shown.console(0).filter(|line| line.kind == ConsoleKind::Input);
    commands.map(|line| line.text.trim_start_matches(PROMPT_CHARS).to_string()).collect()
}

/// Runs the typed command, unless it's blank, and clears the field.
fn submit(session: &Session, line: &UseStateHandle<InputLine>) {
    let text = line.text.trim().to_string();
    if text.is_empty() {
        return;
    }
    run_commands(session, line, &text, String::new());
}

/// Runs a command or a script and adds its lines to the history. The field then shows `next_text`.
fn run_commands(
    session: &Session,
    line: &UseStateHandle<InputLine>,
    script: &str,
    next_text: String,
) {
    // Any error already appears in the console's output.
    let _ = session.apply(Input::Console(script.to_string()));

    let commands = script.lines().map(str::trim).filter(|command| !command.is_empty());
    let history = line.history.iter().cloned().chain(commands.map(str::to_string)).collect();
    line.set(InputLine { text: next_text, history, ..InputLine::default() });
}

/// Returns the pasted text if it has several lines, which the input field would join into one.
fn pasted_script(event: &yew::Event) -> Option<String> {
    let clipboard = event.dyn_ref::<ClipboardEvent>()?.clipboard_data()?;
    clipboard.get_data("text/plain").ok().filter(|text| text.trim().contains('\n'))
}

/// Browses the history with the arrow keys, completes with Tab, and hides the hints with Escape.
fn on_keydown(session: &Session, line: &UseStateHandle<InputLine>, event: &KeyboardEvent) {
    match event.key().as_str() {
        "ArrowUp" => {
            event.prevent_default();
            recall_history(line, (line.history_offset + 1).min(line.history.len()));
        }
        "ArrowDown" => {
            event.prevent_default();
            recall_history(line, line.history_offset.saturating_sub(1));
        }
        "Escape" => line.set(InputLine { hints: Vec::new(), ..(**line).clone() }),
        "Tab" if !event.shift_key() && !line.text.is_empty() => {
            let (text, hints) =
                complete_last_word(&line.text, session.shown().completions(&line.text));
            // If there's nothing to complete, Tab moves the focus as usual.
            if text != line.text || !hints.is_empty() {
                event.prevent_default();
                line.set(InputLine { text, hints, ..(**line).clone() });
            }
        }
        _ => {}
    }
}

/// Fills the field with the command from `history_offset` lines ago. An offset of 0 clears it.
fn recall_history(line: &UseStateHandle<InputLine>, history_offset: usize) {
    let index = line.history.len().checked_sub(history_offset);
    let text = index.and_then(|index| line.history.get(index)).cloned().unwrap_or_default();
    line.set(InputLine { text, history_offset, hints: Vec::new(), ..(**line).clone() });
}

/// Completes the last word to the candidates' common prefix. Also returns the candidates if several
/// remain.
pub(crate) fn complete_last_word(line: &str, candidates: Vec<String>) -> (String, Vec<String>) {
    let head = line.trim_end_matches(|c: char| !c.is_whitespace());
    let word = &line[head.len()..];

    match candidates.as_slice() {
        [] => (line.to_string(), Vec::new()),
        [only] => (format!("{head}{only} "), Vec::new()),
        [first, ..] => {
            let prefix = candidates
                .iter()
                .fold(first.as_str(), |prefix, other| common_prefix(prefix, other));
            let word = if prefix.len() > word.len() { prefix } else { word };
            (format!("{head}{word}"), candidates)
        }
    }
}

fn common_prefix<'a>(a: &'a str, b: &str) -> &'a str {
    for ((offset, a_char), b_char) in a.char_indices().zip(b.chars()) {
        if a_char != b_char {
            return &a[..offset];
        }
    }
    &a[..a.len().min(b.len())]
}
