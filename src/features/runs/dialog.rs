//! The *Saved runs* dialog, where the user names or exports the current run, and reopens or deletes
//! the earlier ones that are stored in this browser.

use kvorum_playground::formats::entry::Entry;
use wasm_bindgen_futures::spawn_local;
use web_sys::MouseEvent;
use yew::{
    Callback, Html, Properties, UseStateHandle, component, html, use_effect_with, use_state,
};

use crate::browser::clock;
use crate::features::runs::rows::row_button;
use crate::features::runs::run_store::{
    DeletedRecord, MAX_UNNAMED_RUNS, StorageError, StoreEntry, format_key,
};
#[cfg(feature = "extras")]
use crate::features::runs::save_as::SaveAs;
use crate::features::runs::share::open_file_button;
use crate::features::runs::storage::Storage;
#[cfg(not(feature = "extras"))]
use crate::features::shared::unbuilt;
use crate::model::run::saving::{StorageEvent, StoredRun, TabRun};
use crate::ui::handles::Handles;
use crate::ui::widgets::dialog::{Dialog, close_callback, status_line};
use crate::ui::widgets::events::{callback, field_value, set_state};

const UNREADABLE_RUN: &str =
    "This run can't be read because it was altered or saved by another version of Kvorum.";

const RESTORE_FAILED: &str =
    "Couldn't restore the run because your browser's storage is full or blocked.";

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
    use_effect_with((), {
        let storage = props.storage.clone();
        let runs = runs.setter();
        move |()| {
            spawn_local(async move {
                runs.set(storage.list().await.map_or(RunList::Unavailable, RunList::Loaded));
            });
        }
    });

    let session = &props.handles.session;
    let name = session.state().saved_as().map(|entry| entry.name.clone()).unwrap_or_default();

    // The field keeps its own text, or clearing it would bring back the generated name at once.
    let typed_name = use_state(|| None::<String>);
    let shown_name = Option::clone(&typed_name).unwrap_or_else(|| name.clone());
    // Rename on every keystroke, because closing the dialog with a key fires no `change` event.
    let on_name = callback((session.clone(), typed_name), |(session, typed_name), event| {
        let text = field_value(event);
        session.send(StorageEvent::Rename(text.clone()));
        typed_name.set(Some(text));
    });

    let save_as = cfg_select! {
        feature = "extras" => html! {
            <SaveAs handles={props.handles.clone()} name={name.clone()} status={status.setter()} />
        },
        _ => unbuilt::button("Save as"),
    };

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
                    <input
                        type="text"
                        maxlength="60"
                        value={shown_name}
                        placeholder={name.clone()}
                        oninput={on_name}
                    />
                </label>
                { save_as }
            </div>
            <section class="group">
                <h3>{ "Earlier runs" }</h3>
                { earlier_runs(props, &runs, &set_state(&status)) }
                <small>
                    { format!("This browser keeps every run that you name, and your last \
                        {MAX_UNNAMED_RUNS} others. To use a run elsewhere, save it as a file.") }
                </small>
            </section>
            <div class="dialog-foot">
                { status_line(&status) }
                { open_file_button(session, close_callback(session)) }
            </div>
        </Dialog>
    }
}

/// Lists the stored runs other than the current one, or explains why there are none.
fn earlier_runs(props: &Props, runs: &RunList, on_status: &Callback<String>) -> Html {
    let entries = match runs {
        RunList::Loading => return html! { <p>{ "Looking for earlier runs…" }</p> },
        RunList::Unavailable => {
            return html! { <p>{ "Browser storage isn't available for this page." }</p> };
        }
        RunList::Loaded(entries) => entries,
    };

    let current_entry = props.handles.session.state().saved_as().cloned();
    let should_list = |entry: &StoreEntry| match &entry.run {
        Some(run) => {
            (!run.is_idle || run.is_named()) && !is_current_run(run, current_entry.as_ref())
        }
        // Unreadable entries are listed so that the user can delete them.
        None => true,
    };

    let row = |(index, entry): (usize, &StoreEntry)| {
        html! {
            <Row
                key={index}
                storage={props.storage.clone()}
                entry={entry.clone()}
                on_close={close_callback(&props.handles.session)}
                on_status={on_status.clone()}
            />
        }
    };
    let rows: Vec<Html> =
        entries.iter().enumerate().filter(|(_, entry)| should_list(entry)).map(row).collect();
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

#[derive(Properties, PartialEq)]
struct RowProps {
    storage: Storage,
    entry: StoreEntry,
    on_close: Callback<()>,
    on_status: Callback<String>,
}

/// An entry with buttons to open and delete it. An unreadable one can only be deleted. A deleted
/// entry keeps its row until the dialog closes, so that the user can undo that.
#[component]
fn Row(props: &RowProps) -> Html {
    let deleted = use_state(|| None::<DeletedRecord>);
    let on_delete_or_undo = on_delete_or_undo(props, &deleted);

    let key_text = format_key(&props.entry.key);
    let (title, name, description) = match &props.entry.run {
        Some(run) => (run.name.clone(), run.name.clone(), describe(run)),
        None => (format!("Entry {key_text}"), format!("entry {key_text}"), UNREADABLE_RUN.into()),
    };

    // *Delete* and *Undo* are the same element, so that it keeps the focus.
    let (description, text, label) = if deleted.is_some() {
        ("Deleted".to_string(), "Undo", format!("Undo deleting {name}"))
    } else {
        (description, "Delete", format!("Delete {name}"))
    };
    let openable_run = if deleted.is_some() { None } else { props.entry.run.as_ref() };

    html! {
        <li>
            <div><b>{ title }</b><small>{ description }</small></div>
            if let Some(run) = openable_run {
                { row_button("Open", format!("Open {name}"), on_open(props, run)) }
            }
            { row_button(text, label, on_delete_or_undo) }
        </li>
    }
}

/// Says when a run was saved, followed by its summary if it has one.
fn describe(run: &StoredRun) -> String {
    let saved = clock::format_local_time(run.saved);
    if run.about.is_empty() { saved } else { format!("{saved}: {}", run.about) }
}

fn on_open(props: &RowProps, run: &StoredRun) -> Callback<MouseEvent> {
    let storage = props.storage.clone();
    let run = TabRun { id: run.id.clone(), line: run.line.clone() };
    let on_close = props.on_close.clone();

    Callback::from(move |_| {
        let storage = storage.clone();
        let run = run.clone();
        spawn_local(async move { storage.reopen(run).await });
        on_close.emit(());
    })
}

fn on_delete_or_undo(
    props: &RowProps,
    deleted: &UseStateHandle<Option<DeletedRecord>>,
) -> Callback<MouseEvent> {
    let key = props.entry.key.clone();
    let captured = (props.storage.clone(), key, deleted.clone(), props.on_status.clone());

    callback(captured, |captured, _| {
        let (storage, key, deleted, on_status) = captured.clone();
        spawn_local(async move {
            match Option::clone(&deleted) {
                None => match storage.delete(&key).await {
                    Ok(Some(record)) => deleted.set(Some(record)),
                    // This is the second half of a double click, or another tab got there first.
                    Ok(None) => {
                        on_status.emit("That run has already been deleted or replaced.".into())
                    }
                    Err(StorageError) => on_status.emit("Couldn't delete the run.".into()),
                },
                Some(record) => match storage.restore(&key, &record).await {
                    Ok(()) => deleted.set(None),
                    Err(StorageError) => on_status.emit(RESTORE_FAILED.into()),
                },
            }
        });
    })
}
