//! The *Saved runs* dialog, where the user names or exports the current run, and reopens or deletes
//! the earlier ones that are stored in this browser.

use kvorum_playground::formats::entry::Entry;
use wasm_bindgen_futures::spawn_local;
use web_sys::MouseEvent;
use yew::{
    Callback, Html, Properties, UseStateSetter, component, html, use_effect_with, use_state,
};

use crate::browser::clock;
use crate::features::runs::rows::row_button;
use crate::features::runs::run_store::{MAX_RUNS, StoreEntry, format_key};
use crate::features::runs::save_as::SaveAs;
use crate::features::runs::share::open_file_button;
use crate::features::runs::storage::Storage;
use crate::model::run::saving::{StorageEvent, StoredRun, TabRun};
use crate::ui::handles::Handles;
use crate::ui::widgets::dialog::{Dialog, close_callback, status_line};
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
    /// The browser doesn't let the app store anything.
    Unavailable,
    Loaded(Vec<StoreEntry>),
}

#[component]
pub(crate) fn RunsDialog(props: &Props) -> Html {
    let status = use_state(String::new);
    let runs = use_state(|| RunList::Loading);
    let reload = on_reload(props.storage.clone(), runs.setter());
    use_effect_with((), {
        let reload = reload.clone();
        move |()| reload.emit(())
    });

    let session = &props.handles.session;
    let name = session.state().saved_as().map(|entry| entry.name.clone()).unwrap_or_default();

    // Rename on every keystroke, because closing the dialog with a key fires no `change` event.
    let on_name = session.sender().reform(|event| StorageEvent::Rename(field_value(event)));

    html! {
        <Dialog
            class="dialog at-top runs"
            id="runs-title"
            title="Saved runs"
            on_close={close_callback(session)}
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
                { open_file_button(session, close_callback(session)) }
            </div>
        </Dialog>
    }
}

fn on_reload(storage: Storage, runs: UseStateSetter<RunList>) -> Callback<()> {
    Callback::from(move |()| {
        let storage = storage.clone();
        let runs = runs.clone();
        spawn_local(async move {
            runs.set(storage.list().await.map_or(RunList::Unavailable, RunList::Loaded));
        });
    })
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

    let current_entry = props.handles.session.state().saved_as().cloned();
    let should_list = |entry: &StoreEntry| match &entry.run {
        Some(run) => !run.is_idle && !is_current_run(run, current_entry.as_ref()),
        // Unreadable entries are listed so that the user can delete them.
        None => true,
    };

    let listed = entries.iter().filter(|entry| should_list(entry));
    let rows: Vec<Html> =
        listed.enumerate().map(|(index, entry)| row(props, index, entry, reload)).collect();
    if rows.is_empty() {
        return html! { <p>{ "No earlier runs yet. Your work is saved automatically." }</p> };
    }

    html! { <ul role="list" class="lined-list run-list">{ for rows }</ul> }
}

/// Whether `run` is the one on screen. After being reopened, that run keeps its old entry until
/// it's saved to the new one.
fn is_current_run(run: &StoredRun, current_entry: Option<&Entry>) -> bool {
    current_entry
        .is_some_and(|entry| entry.id == run.id || entry.replaces.as_ref() == Some(&run.id))
}

/// Renders an entry with buttons to open and delete it. An unreadable one can only be deleted.
fn row(props: &Props, index: usize, entry: &StoreEntry, reload: &Callback<()>) -> Html {
    // Yew needs a unique key, but two database keys may have the same text.
    let key_text = format_key(&entry.key);
    let key = format!("{index}: {key_text}");
    let on_delete = on_delete(props, entry, reload);

    let Some(run) = &entry.run else {
        return html! {
            <li {key}>
                <div><b>{ format!("Entry {key_text}") }</b><small>{ UNREADABLE_RUN }</small></div>
                { row_button("Delete", format!("Delete entry {key_text}"), on_delete) }
            </li>
        };
    };

    html! {
        <li {key}>
            <div><b>{ &run.name }</b><small>{ describe(run) }</small></div>
            { row_button("Open", format!("Open {}", run.name), on_open(props, run)) }
            { row_button("Delete", format!("Delete {}", run.name), on_delete) }
        </li>
    }
}

/// Says when a run was saved, followed by its summary if it has one.
fn describe(run: &StoredRun) -> String {
    let saved = clock::format_local_time(run.saved);
    if run.about.is_empty() { saved } else { format!("{saved}: {}", run.about) }
}

fn on_open(props: &Props, run: &StoredRun) -> Callback<MouseEvent> {
    let storage = props.storage.clone();
    let run = TabRun { id: run.id.clone(), line: run.line.clone() };
    let on_close = close_callback(&props.handles.session);

    Callback::from(move |_| {
        let storage = storage.clone();
        let run = run.clone();
        spawn_local(async move { storage.reopen(run).await });
        on_close.emit(());
    })
}

fn on_delete(props: &Props, entry: &StoreEntry, reload: &Callback<()>) -> Callback<MouseEvent> {
    let captured = (props.storage.clone(), entry.key.clone(), reload.clone());
    callback(captured, |captured, _| {
        let (storage, key, reload) = captured.clone();
        spawn_local(async move {
            storage.delete(&key).await;
            reload.emit(());
        });
    })
}
