//! The dialog of the runs saved in this browser: reopen, rename or delete them.

use kvorum_playground::formats::entry::Entry;
use wasm_bindgen_futures::spawn_local;
use web_sys::MouseEvent;
use yew::{Callback, Html, Properties, component, html, use_effect_with, use_state};

use crate::browser::page;
use crate::features::runs::run_store::{MAX_RUNS, StoreEntry, key_words};
use crate::features::runs::save_as::SaveAs;
use crate::features::runs::share::open_button;
use crate::features::runs::storage::Storage;
use crate::model::run::saving::{StorageEvent, StoredRun, TabRun};
use crate::ui::handles::Handles;
use crate::ui::widgets::dialog::{Dialog, closer};
use crate::ui::widgets::events::{callback, field_value};

#[derive(Properties, PartialEq)]
pub(crate) struct Props {
    pub(crate) handles: Handles,
    pub(crate) storage: Storage,
}

enum RunList {
    /// The list is still loading.
    NotYet,
    /// Storage is unavailable.
    Nowhere,
    Runs(Vec<StoreEntry>),
}

#[component]
pub(crate) fn RunsDialog(props: &Props) -> Html {
    let runs = use_state(|| RunList::NotYet);
    let reload = callback((props.storage.clone(), runs.setter()), move |(storage, runs), ()| {
        let (storage, runs) = (storage.clone(), runs.clone());
        spawn_local(async move {
            runs.set(storage.list().await.map_or(RunList::Nowhere, RunList::Runs));
        });
    });
    use_effect_with((), {
        let reload = reload.clone();
        move |()| reload.emit(())
    });
    let session = &props.handles.session;
    let current = session.state().saved_as().cloned();
    let is_current = |run: &StoredRun| {
        let is_it = |entry: &Entry| entry.id == run.id || entry.replaces.as_ref() == Some(&run.id);
        current.as_ref().is_some_and(is_it)
    };
    // Rename on every keystroke: closing the dialog by a key fires no `change` event.
    let on_name = session.sender().reform(|event| StorageEvent::Rename(field_value(event)));
    let is_earlier = |run: &StoredRun| !is_current(run) && !run.is_idle;
    let all = if let RunList::Runs(all) = &*runs { all.as_slice() } else { &[] };
    let is_shown = |stored: &&StoreEntry| stored.run.as_ref().is_none_or(is_earlier);
    let earlier: Vec<&StoreEntry> = all.iter().filter(is_shown).collect();
    let name = current.as_ref().map_or(String::new(), |entry| entry.name.clone());
    let run_row = |numbered| row(props, numbered, &reload);
    html! {
        <Dialog class="dialog runs" id="runs-title" title="Saved runs" on_close={closer(session)}>
            <label class="field">
                <span>{ "Name of this run" }</span>
                <input type="text" maxlength="60" value={name.clone()} oninput={on_name} />
            </label>
            <h3>{ "Earlier runs" }</h3>
            if earlier.is_empty() {
                <p class="quiet">
                    { match *runs {
                    RunList::NotYet => "Looking for earlier runs…",
                    RunList::Nowhere => "Browser storage isn't available for this page.",
                    RunList::Runs(_) => "No earlier runs yet. Your work is saved automatically.",
                } }
                </p>
            } else {
                <ul role="list" class="run-list">
                    { for earlier.into_iter().enumerate().map(run_row) }
                </ul>
            }
            <p class="quiet">
                { format!("Your last {MAX_RUNS} runs are stored in this browser only. To keep a \
                    run permanently, save it as a file.") }
            </p>
            <SaveAs handles={props.handles.clone()} {name} />
            <div class="row">{ open_button(session, closer(session)) }</div>
        </Dialog>
    }
}

fn row(props: &Props, (place, stored): (usize, &StoreEntry), reload: &Callback<()>) -> Html {
    let words = key_words(&stored.key);
    // Two database keys may have the same text.
    let key = format!("{place}: {words}");
    let delete = {
        let (storage, key, reload) = (props.storage.clone(), stored.key.clone(), reload.clone());
        Callback::from(move |_: MouseEvent| {
            let (storage, key, reload) = (storage.clone(), key.clone(), reload.clone());
            spawn_local(async move {
                storage.delete(&key).await;
                reload.emit(());
            });
        })
    };
    let delete = |name: &str| {
        html! {
            <button
                type="button"
                class="button"
                onclick={delete}
                aria-label={format!("Delete {name}")}
            >
                { "Delete" }
            </button>
        }
    };
    let Some(run) = &stored.run else {
        let why =
            "This run can't be read because it was altered or saved by another version of Kvorum.";
        return html! {
            <li {key}>
                <div><b>{ format!("Entry {words}") }</b><small>{ why }</small></div>
                { delete(&format!("entry {words}")) }
            </li>
        };
    };
    let open = {
        let (storage, on_close) = (props.storage.clone(), closer(&props.handles.session));
        let (id, line) = (run.id.clone(), run.line.clone());
        Callback::from(move |_: MouseEvent| {
            let (storage, id, line) = (storage.clone(), id.clone(), line.clone());
            spawn_local(async move {
                storage.reopen(TabRun { id, line }).await;
            });
            on_close.emit(());
        })
    };
    html! {
        <li {key}>
            <div>
                <b>{ &run.name }</b>
                <small>{ format!("{}: {}", page::local_time(run.saved), run.about) }</small>
            </div>
            <button
                type="button"
                class="button"
                onclick={open}
                aria-label={format!("Open {}", run.name)}
            >
                { "Open" }
            </button>
            { delete(&run.name) }
        </li>
    }
}
