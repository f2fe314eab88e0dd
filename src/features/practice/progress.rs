//! Saves the student's results in the browser, and shares them between tabs.

use gloo_events::EventListener;
use kvorum_practice::Progress;
use yew::{hook, use_effect_with, use_memo};

use crate::browser::dom;
use crate::features::practice::state::PracticeEvent;
use crate::model::startup::StorageKey;
use crate::ui::session::Session;
use crate::ui::stored_value::{StorageSpec, StoredValue};

const PROGRESS: StorageSpec<Progress> = StorageSpec {
    storage_key: StorageKey::PracticeProgress.name(),
    to_text: Progress::to_text,
    parse: |text| Progress::parse(text).ok(),
    read_failure: "Your saved practice results couldn't be read, so your progress will start over. \
        The old data has been set aside.",
    save_failure: "Browser storage is full or unavailable. You can keep practicing, but you'll \
        lose your new results when you close this page.",
};

/// Merges `progress` with the saved results whenever either of them changes.
#[hook]
pub(super) fn use_saved_progress(session: &Session, progress: &Progress) {
    let stored = use_memo((), |()| StoredValue::new(&PROGRESS, session.clone()));

    let session = session.clone();
    use_effect_with(progress.clone(), move |progress| {
        let progress = progress.clone();
        let sync = move || sync_with_storage(&progress, &stored, &session);
        sync();

        // The browser fires this event when another tab changes the storage.
        let listener =
            dom::window().map(|window| EventListener::new(&window, "storage", move |_| sync()));
        || drop(listener)
    });
}

/// Adds this tab's results to the saved ones, and takes over any saved results that are new to it.
fn sync_with_storage(progress: &Progress, stored: &StoredValue<Progress>, session: &Session) {
    stored.change(|saved| saved.merge(progress));

    let saved = stored.get();
    let mut merged = progress.clone();
    merged.merge(&saved);
    if merged != *progress {
        session.send(PracticeEvent::MergeProgress(saved));
    }
}
