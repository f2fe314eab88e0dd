//! The *Saved runs* dialog, where the user names or exports the current run, and reopens or deletes
//! the earlier ones that are stored in this browser.

use kvorum_playground::formats::entry::Entry;
use wasm_bindgen_futures::spawn_local;
use web_sys::MouseEvent;
use yew::{Callback, Html, Properties, component, html, use_effect_with, use_state};

use crate::browser::clock;
use crate::features::runs::run_store::{MAX_RUNS, StoreEntry, key_words};
use crate::features::runs::save_as::SaveAs;
use crate::features::runs::share::open_button;
use crate::features::runs::storage::Storage;
use crate::model::run::saving::{StorageEvent, StoredRun, TabRun};
use crate::ui::handles::Handles;
use crate::ui::widgets::dialog::{Dialog, closer, status_line};
use crate::ui::widgets::events::{callback, field_value};

const UNREADABLE_RUN: &str =
    "This run can't be read because it was altered or saved by another version of Kvorum.";

#[derive(Properties, PartialEq)]
pub(crate) struct Props {
    pub(crate) handles: Handles,
    pub(crate) storage: Storage,
}

enum RunList {
    Loading,
    /// The browser doesn't let this page store anything.
    Unavailable,
    Loaded(Vec<StoreEntry>),
}

#[component]
pub(crate) fn RunsDialog(props: &Props) -> Html {
    let session = &props.handles.session;
    let status = use_state(String::new);

    let runs = use_state(|| RunList::Loading);
    let reload = callback((props.storage.clone(), runs.setter()), |(storage, runs), ()| {
        let storage = storage.clone();
        let runs = runs.clone();
        spawn_local(async move {
            runs.set(storage.list().await.map_or(RunList::Unavailable, RunList::Loaded));
        });
    });
    use_effect_with((), {
        let reload = reload.clone();
        move |()| reload.emit(())
    });

    // Rename on every keystroke, because closing the dialog with a key fires no `change` event.
    let on_name = session.sender().reform(|event| StorageEvent::Rename(field_value(event)));
    let name = session.state().saved_as().map(|entry| entry.name.clone()).unwrap_or_default();

    html! {
        <Dialog
            class="dialog at-top runs"
            id="runs-title"
            title="Saved runs"
            on_close={closer(session)}
        >
            <div class="group">
                <label class="field">
                    <span>{ "Name of this run" }</span>
                    <input type="text" maxlength="60" value={name.clone()} oninput={on_name} />
                </label>
                <SaveAs handles={props.handles.clone()} {name} status={status.setter()} />
            </div>
            <section class="group">
                <h3>{ "Earlier runs" }</h3>
                { earlier_runs(props, &runs, &reload) }
                <small>
                    { format!("Your last {MAX_RUNS} runs are stored in this browser only. To keep a \
                        run permanently, save it as a file.") }
                </small>
            </section>
            <div class="dialog-foot">
                { status_line(&status) }
                { open_button(session, closer(session)) }
            </div>
        </Dialog>
    }
}

/// Lists the stored runs other than the current one, or explains why there are none.
fn earlier_runs(props: &Props, runs: &RunList, reload: &Callback<()>) -> Html {
    let entries = match runs {
        RunList::Loading => return html! { <p>{ "Looking for earlier runs…" }</p> },
        RunList::Unavailable => {
            return html! { <p>{ "Browser storage isn't available for this page." }</p> };
        }
        RunList::Loaded(entries) => entries,
    };

    let current = props.handles.session.state().saved_as().cloned();
    let is_earlier = |run: &StoredRun| {
        let is_this_run =
            |entry: &Entry| entry.id == run.id || entry.replaces.as_ref() == Some(&run.id);
        !run.is_idle && !current.as_ref().is_some_and(is_this_run)
    };

    // Entries that can't be read are listed too, so that the user can delete them.
    let listed = entries.iter().filter(|entry| entry.run.as_ref().is_none_or(is_earlier));
    let rows: Vec<Html> =
        listed.enumerate().map(|(index, entry)| row(props, index, entry, reload)).collect();
    if rows.is_empty() {
        return html! { <p>{ "No earlier runs yet. Your work is saved automatically." }</p> };
    }

    html! { <ul role="list" class="lined-list run-list">{ for rows }</ul> }
}

fn row(props: &Props, index: usize, entry: &StoreEntry, reload: &Callback<()>) -> Html {
    let key_text = key_words(&entry.key);
    // Two database keys may have the same text.
    let key = format!("{index}: {key_text}");

    let handles = (props.storage.clone(), entry.key.clone(), reload.clone());
    let on_delete = callback(handles, |handles, _| {
        let (storage, key, reload) = handles.clone();
        spawn_local(async move {
            storage.delete(&key).await;
            reload.emit(());
        });
    });

    let Some(run) = &entry.run else {
        return html! {
            <li {key}>
                <div><b>{ format!("Entry {key_text}") }</b><small>{ UNREADABLE_RUN }</small></div>
                { row_button("Delete", &format!("entry {key_text}"), on_delete) }
            </li>
        };
    };

    let on_close = closer(&props.handles.session);
    let on_open =
        callback((props.storage.clone(), run.id.clone(), run.line.clone()), move |handles, _| {
            let (storage, id, line) = handles.clone();
            spawn_local(async move {
                storage.reopen(TabRun { id, line }).await;
            });
            on_close.emit(());
        });

    html! {
        <li {key}>
            <div>
                <b>{ &run.name }</b>
                <small>{ format!("{}: {}", clock::format_local_time(run.saved), run.about) }</small>
            </div>
            { row_button("Open", &run.name, on_open) }
            { row_button("Delete", &run.name, on_delete) }
        </li>
    }
}

fn row_button(action: &'static str, run_name: &str, onclick: Callback<MouseEvent>) -> Html {
    html! {
        <button
            type="button"
            class="button compact"
            {onclick}
            aria-label={format!("{action} {run_name}")}
        >
            { action }
        </button>
    }
}
