//! The settings dialog: preferences that last across visits, and key bindings.

use web_sys::KeyboardEvent;
use yew::{Callback, Html, Properties, component, html, use_state};

use crate::app::runtime::sounds::NEW_LEADER_SOUND;
use crate::browser::keyboard::key_press;
use crate::browser::preferences::{ALL, Preference, SOUNDS};
use crate::model::keys::keymap::{BindError, key_name};
use crate::model::keys::{DefaultBinding, KEYS, Shortcut};
use crate::ui::handles::Keys;
use crate::ui::session::Session;
use crate::ui::widgets::choices::{Segments, segment, switch};
use crate::ui::widgets::dialog::{Dialog, close_callback, status_line};
use crate::ui::widgets::events::callback;

const ABOUT_SHORTCUTS: &str = "To set a shortcut, select its field and press a key, or press \
    Backspace to clear it. If you turn off the defaults, only your own shortcuts will work, even \
    though buttons still show the default ones. Ctrl+K always lists every command.";

#[derive(Properties, PartialEq)]
pub(crate) struct Props {
    pub(crate) keys: Keys,
    /// Called when a setting has changed, so that the app renders again.
    pub(crate) on_change: Callback<()>,
    pub(crate) session: Session,
}

/// Lets the user change their preferences and keyboard shortcuts.
#[component]
pub(crate) fn SettingsDialog(props: &Props) -> Html {
    let status = use_state(String::new);

    // Every change reports a status message, which is empty if there's nothing to say.
    let report = callback(
        (status.setter(), props.on_change.clone()),
        |(status, on_change), message: String| {
            status.set(message);
            on_change.emit(());
        },
    );

    html! {
        <Dialog
            class="dialog at-top settings"
            id="settings-title"
            title="Settings"
            on_close={close_callback(&props.session)}
        >
            <div class="lined-list">
                { for ALL.map(|preference| preference_row(preference, &report)) }
                { shortcut_settings(&props.keys, &report) }
            </div>
            <div class="dialog-foot">
                { status_line(&status) }
                <p class="quiet">{ "Settings are saved in this browser, not in links." }</p>
            </div>
        </Dialog>
    }
}

/// Renders a preference's name and its control. Each change sends a status message to `report`.
fn preference_row(preference: &'static Preference, report: &Callback<String>) -> Html {
    let on_choose = report.reform(move |value| change_preference(preference, value));

    if preference == &SOUNDS {
        let on_switch = on_choose.reform(|is_on| if is_on { "on" } else { "off" });
        let label = html! { { preference.title } };
        return html! { <div>{ switch(label, preference.get() == "on", &on_switch) }</div> };
    }

    let choice = |&(value, label): &(&'static str, &'static str)| {
        segment(
            preference.title,
            label,
            preference.get() == value,
            on_choose.reform(move |_| value),
        )
    };
    html! {
        <div class="preference">
            <span aria-hidden="true">{ preference.title }</span>
            <Segments legend={preference.title} hides_legend=true>
                { for preference.choices.iter().map(choice) }
            </Segments>
        </div>
    }
}

/// Changes a preference. Returns a warning if it couldn't be saved, or else an empty string.
fn change_preference(preference: &'static Preference, value: &'static str) -> String {
    // Let the user hear what they've just turned on.
    if preference == &SOUNDS && value == "on" {
        NEW_LEADER_SOUND.play();
    }

    let is_saved = preference.choose(value);
    if is_saved {
        String::new()
    } else {
        "Your browser isn't storing data for this page, so your settings will reset when you close \
         it."
        .to_string()
    }
}

/// Renders the list of keyboard shortcuts, each with a field for choosing a custom key. Each change
/// sends a status message to `report`.
fn shortcut_settings(keys: &Keys, report: &Callback<String>) -> Html {
    let on_defaults = callback((keys.clone(), report.clone()), |(keys, report), is_enabled| {
        report.emit(set_defaults_enabled(keys, is_enabled));
    });
    let defaults_label = html! { "Use the default shortcuts" };

    // The digits that select a node can't be customized.
    let rows = KEYS
        .iter()
        .enumerate()
        .filter(|(_, binding)| !matches!(binding.shortcut, Shortcut::Node(_)))
        .map(|(index, binding)| shortcut_row(keys, index, binding, report));

    html! {
        <details class="own-keys">
            <summary>{ "Keyboard shortcuts" }</summary>
            <div class="stack">
                { switch(defaults_label, keys.keymap().has_defaults(), &on_defaults) }
                <p class="quiet">{ ABOUT_SHORTCUTS }</p>
                <ul role="list" class="lined-list">{ for rows }</ul>
            </div>
        </details>
    }
}

/// Turns the default shortcuts on or off. Turning them on removes any conflicting custom shortcuts,
/// in which case this returns a message that names them. Otherwise, it returns an empty string.
fn set_defaults_enabled(keys: &Keys, is_enabled: bool) -> String {
    let replaced = keys.change(|keymap| keymap.enable_defaults(is_enabled)).join(", ");
    if replaced.is_empty() {
        return String::new();
    }

    format!("The default shortcuts are back on, replacing your custom shortcuts for {replaced}.")
}

/// Renders the shortcut at `index` in `KEYS`, with a field for choosing a custom key.
fn shortcut_row(
    keys: &Keys,
    index: usize,
    binding: &DefaultBinding,
    report: &Callback<String>,
) -> Html {
    let custom_key = keys.keymap().custom_key(index).map_or("", key_name).to_string();

    html! {
        <li key={index}>
            <span>{ binding.description }</span>
            <kbd translate="no">{ binding.label }</kbd>
            <input
                type="text"
                class="compact"
                readonly=true
                value={custom_key}
                aria-label={format!("Custom shortcut: {}", binding.description)}
                onkeydown={rebind_handler(keys.clone(), index, report.clone())}
            />
        </li>
    }
}

/// Returns a `keydown` handler that binds the pressed key to the command at `index` in `KEYS`.
/// Backspace and Delete clear the binding instead.
fn rebind_handler(keys: Keys, index: usize, report: Callback<String>) -> Callback<KeyboardEvent> {
    Callback::from(move |event: KeyboardEvent| {
        let press = key_press(&event);
        if press.is_modified() {
            return;
        }

        let key = press.typed();
        let result = match key.as_str() {
            "Backspace" | "Delete" => {
                keys.change(|keymap| keymap.unbind(index));
                Ok(())
            }
            _ => keys.change(|keymap| keymap.bind(index, &key)),
        };

        let status = match result {
            Ok(()) => String::new(),
            Err(BindError::Taken(command)) => {
                format!("{} is already assigned to “{command}”.", key_name(&key))
            }
            // Let the browser handle keys that move the focus or close the dialog.
            Err(BindError::Reserved) => return,
        };
        report.emit(status);
        event.prevent_default();
    })
}
