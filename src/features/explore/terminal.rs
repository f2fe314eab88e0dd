//! The *Bring your own program* topic, which lists command lines to copy.

use yew::{Callback, Html, Properties, component, html, use_node_ref, use_state};

use crate::features::shared::link::{copy_to_clipboard, select_all_on_focus};
use crate::model::explore::TERMINAL_COMMANDS;
use crate::ui::widgets::button::plain_button;
use crate::ui::widgets::dialog::status_line;
use crate::ui::widgets::events::callback;

#[derive(Properties, PartialEq)]
pub(super) struct Props {
    /// Opens the editor.
    pub(super) on_code: Callback<()>,
}

/// Lists the commands that run a user's own program, and offers the editor as an alternative.
#[component]
pub(super) fn TerminalCommands(props: &Props) -> Html {
    let command = |(title, description, line)| {
        html! { <TerminalCommand key={title} {title} {description} {line} /> }
    };
    let on_open_editor = props.on_code.reform(|_| ());

    html! {
        <ul role="list" class="lined-list terminal-commands">
            { for TERMINAL_COMMANDS.map(command) }
            <li>
                <div>
                    <h3>{ "Or stay in your browser" }</h3>
                    <p>
                        { "Write a protocol in JavaScript with nothing to install. Kvorum replays the \
                       run as you type." }
                    </p>
                </div>
                <div class="row">
                    { plain_button("button primary", "Open the editor", on_open_editor) }
                </div>
            </li>
        </ul>
    }
}

#[derive(Properties, PartialEq)]
struct CommandProps {
    title: &'static str,
    description: &'static str,
    line: &'static str,
}

#[component]
fn TerminalCommand(&CommandProps { title, description, line }: &CommandProps) -> Html {
    let field = use_node_ref();
    let status = use_state(String::new);

    let on_copy = callback((field.clone(), status.setter()), move |(field, status), _| {
        copy_to_clipboard("command", line.to_string(), field.clone(), status.clone())
    });

    html! {
        <li>
            <div><h3>{ title }</h3><p>{ description }</p></div>
            <div class="row">
                <textarea
                    ref={field}
                    class="copyable"
                    rows="1"
                    readonly=true
                    spellcheck="false"
                    translate="no"
                    aria-label={format!("Command: {title}")}
                    value={line}
                    onfocus={select_all_on_focus()}
                />
                <button
                    type="button"
                    class="button"
                    aria-label={format!("Copy: {title}")}
                    onclick={on_copy}
                >
                    { "Copy" }
                </button>
                { status_line(&status) }
            </div>
        </li>
    }
}
