//! The settings dialog: preferences that last across visits, and key bindings.

use web_sys::KeyboardEvent;
use yew::{Callback, Html, Properties, component, html, use_state};

use crate::browser::keyboard::key_press;
use crate::browser::preferences::{ALL, Preference, SOUNDS};
use crate::browser::tone;
use crate::model::keys::keymap::{BindError, key_name};
use crate::model::keys::{DefaultBinding, KEYS, Shortcut};
use crate::ui::handles::Keys;
use crate::ui::session::Session;
use crate::ui::widgets::dialog::{Dialog, closer};
use crate::ui::widgets::events::{callback, is_checked};

#[derive(Properties, PartialEq)]
pub(crate) struct Props {
    pub(crate) keys: Keys,
    /// Called when a setting has changed, so that the page renders again.
    pub(crate) on_change: Callback<()>,
    pub(crate) session: Session,
}

#[component]
pub(crate) fn Settings(props: &Props) -> Html {
    let status = use_state(String::new);
    // Shows a status message after a choice, and renders the page.
    let say = {
        let (status, on_change) = (status.setter(), props.on_change.clone());
        Callback::from(move |text: String| {
            status.set(text);
            on_change.emit(());
        })
    };
    html! {
        <Dialog
            class="dialog settings"
            id="settings-title"
            title="Settings"
            on_close={closer(&props.session)}
        >
            { for ALL.map(|preference| choices(preference, &say)) }
            { keys(&props.keys, &say) }
            <p role="status" class="share-said">{ (*status).clone() }</p>
            <p class="quiet">{ "Settings are saved in this browser, not in links." }</p>
        </Dialog>
    }
}

fn choices(preference: &'static Preference, say: &Callback<String>) -> Html {
    let choice = |(value, words): &(&'static str, &'static str)| {
        let value = *value;
        let onchange = say.reform(move |_: yew::Event| {
            if preference == &SOUNDS && value == "on" {
                tone::play(660.0, 0.5, 0.2);
            }
            if preference.choose(value) {
                String::new()
            } else {
                "Your browser isn't storing data for this page, so your settings will reset when \
                 you close it."
                    .to_string()
            }
        });
        html! {
            <label key={value} class="choice">
                <input
                    type="radio"
                    name={preference.title}
                    checked={preference.get() == value}
                    {onchange}
                />
                <span>{ *words }</span>
            </label>
        }
    };
    html! {
        <fieldset key={preference.title} class="choices">
            <legend>{ preference.title }</legend>
            { for preference.choices.iter().map(choice) }
        </fieldset>
    }
}

/// The list of shortcuts, each with a field to rebind it.
fn keys(keys: &Keys, say: &Callback<String>) -> Html {
    let on_usual = callback((keys.clone(), say.clone()), move |(keys, say), event: yew::Event| {
        let theirs = keys.change(|keymap| keymap.enable_defaults(is_checked(event))).join(", ");
        let text = format!(
            "The default shortcuts are back on, replacing your custom shortcuts for {theirs}."
        );
        say.emit(if theirs.is_empty() { String::new() } else { text });
    });
    let row = |(place, binding): (usize, &DefaultBinding)| {
        let DefaultBinding { label: usual, description: what, .. } = binding;
        let chosen = keys.look().chosen(place).map_or("", key_name).to_string();
        html! {
            <li key={place}>
                <span>{ *what }</span>
                <kbd translate="no">{ *usual }</kbd>
                <input
                    type="text"
                    readonly=true
                    value={chosen}
                    aria-label={format!("Custom shortcut: {what}")}
                    onkeydown={take_key(keys, place, say)}
                />
            </li>
        }
    };
    let rows =
        KEYS.iter().enumerate().filter(|(_, row)| !matches!(row.shortcut, Shortcut::Node(_)));
    html! {
        <details class="own-keys">
            <summary>{ "Keyboard shortcuts" }</summary>
            <label class="choice">
                <input type="checkbox" checked={keys.look().has_defaults()} onchange={on_usual} />
                <span>{ "Use the default shortcuts" }</span>
            </label>
            <p class="quiet">
                { "To set a shortcut, select its field and press a key, or press Backspace to \
                   clear it. If you turn off the defaults, only your own shortcuts will work, \
                   even though buttons still show the default ones. Ctrl+K always lists every \
                   command." }
            </p>
            <ul role="list">{ for rows.map(row) }</ul>
        </details>
    }
}

/// Binds the key that is pressed in a field to the command at this index of `KEYS`.
fn take_key(keys: &Keys, place: usize, say: &Callback<String>) -> Callback<KeyboardEvent> {
    let (keys, say) = (keys.clone(), say.clone());
    Callback::from(move |event: KeyboardEvent| {
        let press = key_press(&event);
        let key = press.typed();
        if press.is_modified() {
            return;
        }
        let done = match key.as_str() {
            "Backspace" | "Delete" => {
                keys.change(|keymap| keymap.forget(place));
                Ok(())
            }
            _ => keys.change(|keymap| keymap.choose(place, &key)),
        };
        match done {
            // The key is needed to move the focus or to close the dialog.
            Err(BindError::Needed) => return,
            Err(BindError::Taken(taken)) => {
                say.emit(format!("{} is already assigned to “{taken}”.", key_name(&key)))
            }
            Ok(()) => say.emit(String::new()),
        }
        event.prevent_default();
    })
}
