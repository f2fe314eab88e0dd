//! The console: everything that can be clicked can be typed here.
//!
//! The core parses and answers the commands. This component adds history and completion, and runs
//! pasted scripts.

use kvorum_playground::Input;
use kvorum_playground::view::{ConsoleKind, ConsoleLine};
use kvorum_render::format::sentences::abridged;
use wasm_bindgen::JsCast;
use web_sys::{ClipboardEvent, Element, InputEvent, KeyboardEvent, SubmitEvent};
use yew::{
    Callback, Html, UseStateHandle, component, html, use_effect_with, use_node_ref, use_state,
};

use crate::features::details::LogProps;
use crate::ui::session::Session;
use crate::ui::widgets::events::{callback, field_value};

/// The line that is being typed, and those before it.
#[derive(Clone, Default)]
struct InputLine {
    text: String,
    history: Vec<String>,
    /// The position in the history, counted back from the newest line.
    back: usize,
    hints: Vec<String>,
}

#[component]
pub(crate) fn Console(props: &LogProps) -> Html {
    let line =
        use_state(|| InputLine { history: typed_before(&props.session), ..InputLine::default() });
    let output = use_node_ref();
    let newest = props.session.shown().console(0).next_back().map_or(0, |line| line.id + 1);
    use_effect_with((newest, output.clone()), |(_, output)| {
        if let Some(output) = output.cast::<Element>() {
            output.set_scroll_top(output.scroll_height());
        }
    });
    let playground = props.session.shown();
    html! {
        <div class="console">
            <div
                class="console-output"
                role="log"
                aria-label="Console output"
                tabindex="0"
                ref={output}
            >
                if newest == 0 {
                    <p class="quiet">
                        { "Type " }
                        <code translate="no">{ "help" }</code>
                        { " to see the available commands." }
                    </p>
                } else {
                    <ol role="list">{ for playground.console(0).map(row) }</ol>
                }
            </div>
            <p class="console-hints" translate="no" role="status">{ line.hints.join("   ") }</p>
            { input_form(&props.session, &line) }
        </div>
    }
}

fn input_form(session: &Session, line: &UseStateHandle<InputLine>) -> Html {
    let oninput = callback(line.clone(), move |line, event: InputEvent| {
        let text = field_value(event);
        line.set(InputLine { text, back: 0, hints: Vec::new(), ..(**line).clone() });
    });
    let onsubmit = {
        let (line, session) = (line.clone(), session.clone());
        Callback::from(move |event: SubmitEvent| {
            event.prevent_default();
            submit(&session, &line);
        })
    };
    let onkeydown = {
        let (line, session) = (line.clone(), session.clone());
        Callback::from(move |event: KeyboardEvent| on_key(&session, &line, &event))
    };
    let onpaste = {
        let (line, session) = (line.clone(), session.clone());
        Callback::from(move |event: yew::Event| {
            if let Some(script) = pasted_script(&event) {
                event.prevent_default();
                run(&session, &line, &script, line.text.clone());
            }
        })
    };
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

fn row(line: &ConsoleLine) -> Html {
    let kind = match line.kind {
        ConsoleKind::Input => "input",
        ConsoleKind::Output => "output",
        ConsoleKind::Error => "error",
    };
    let text = if line.kind == ConsoleKind::Input {
        // A pasted script is long without any large value.
        line.text.lines().map(abridged).collect::<Vec<_>>().join("\n")
    } else {
        abridged(&line.text)
    };
    // Commands and their output contain keys and values.
    let translate = (line.kind != ConsoleKind::Error).then_some("no");
    html! { <li key={line.id.to_string()} data-kind={kind} {translate}>{ text }</li> }
}

/// Rebuilds the history from the console's output, so that it survives a change of tabs.
fn typed_before(session: &Session) -> Vec<String> {
    let playground = session.shown();
    let typed = playground.console(0).filter(|line| line.kind == ConsoleKind::Input);
    typed.map(|line| line.text.trim_start_matches(['>', ' ', '›']).to_string()).collect()
}

fn submit(session: &Session, line: &UseStateHandle<InputLine>) {
    let text = line.text.trim().to_string();
    if text.is_empty() {
        return;
    }
    run(session, line, &text, String::new());
}

/// Runs a line or a script, and leaves `rest` in the field.
fn run(session: &Session, line: &UseStateHandle<InputLine>, text: &str, rest: String) {
    // The console's output shows any error.
    let _ = session.apply(Input::Console(text.to_string()));
    let lines = text.lines().map(str::trim).filter(|line| !line.is_empty());
    let history = line.history.iter().cloned().chain(lines.map(str::to_string)).collect();
    line.set(InputLine { text: rest, history, ..InputLine::default() });
}

/// The pasted text, if it has several lines: the input field would join them.
fn pasted_script(event: &yew::Event) -> Option<String> {
    let carried = event.dyn_ref::<ClipboardEvent>()?.clipboard_data()?;
    carried.get_data("text/plain").ok().filter(|text| text.trim().contains('\n'))
}

fn on_key(session: &Session, line: &UseStateHandle<InputLine>, event: &KeyboardEvent) {
    let back = match event.key().as_str() {
        "ArrowUp" => (line.back + 1).min(line.history.len()),
        "ArrowDown" => line.back.saturating_sub(1),
        "Escape" => {
            line.set(InputLine { hints: Vec::new(), ..(**line).clone() });
            return;
        }
        // With nothing to complete, Tab moves the focus as usual.
        "Tab" if !event.shift_key() && !line.text.is_empty() => {
            let (text, hints) = complete(&line.text, session.shown().completions(&line.text));
            if text != line.text || !hints.is_empty() {
                event.prevent_default();
                line.set(InputLine { text, hints, ..(**line).clone() });
            }
            return;
        }
        _ => return,
    };
    event.prevent_default();
    let text = line.history.iter().rev().nth(back.wrapping_sub(1)).cloned().unwrap_or_default();
    line.set(InputLine { text, back, hints: Vec::new(), ..(**line).clone() });
}

/// Completes the last word to the candidates' common prefix. Also returns the candidates if several
/// remain.
pub(crate) fn complete(line: &str, candidates: Vec<String>) -> (String, Vec<String>) {
    let word = line.rfind(char::is_whitespace).map_or(line, |space| &line[space + 1..]);
    let head = &line[..line.len() - word.len()];
    match candidates.as_slice() {
        [] => (line.to_string(), Vec::new()),
        [only] => (format!("{head}{only} "), Vec::new()),
        [first, ..] => {
            let agreed =
                candidates.iter().fold(first.as_str(), |agreed, other| common(agreed, other));
            let word = if agreed.len() > word.len() { agreed } else { word };
            (format!("{head}{word}"), candidates)
        }
    }
}

fn common<'a>(a: &'a str, b: &str) -> &'a str {
    let end = a.char_indices().zip(b.chars()).find(|((_, a), b)| a != b).map(|((at, _), _)| at);
    &a[..end.unwrap_or(a.len().min(b.len()))]
}
