//! Several tabs that edit the same stored data.

use wasm_bindgen_test::wasm_bindgen_test;

use crate::browser::{random, storage};
use crate::ui::versions::Versions;

fn open_tab(key: &str) -> Versions {
    Versions::new(key, storage::local_get(key).unwrap_or_default())
}

fn save(tab: &Versions, key: &str, text: &str) {
    assert!(tab.save(storage::local_get(key), text, || storage::local_set(key, text)));
}

#[wasm_bindgen_test]
fn text_overwritten_by_a_stale_tab_is_kept_until_it_is_discarded() {
    let key = &format!("test-{}", random::id());
    let stale_tab = open_tab(key);
    let other_tab = open_tab(key);

    // One tab saves its work, and a tab that hasn't seen that work overwrites it twice.
    save(&other_tab, key, "ten lines");
    assert_eq!(other_tab.count_others(), 0);
    save(&stale_tab, key, "a space");
    save(&stale_tab, key, "two spaces");

    // After a reload, the user can switch to the overwritten text and back.
    let reloaded = open_tab(key);
    for (shown, other) in [("two spaces", "ten lines"), ("ten lines", "two spaces")] {
        assert_eq!(reloaded.count_others(), 1);
        assert_eq!(reloaded.switch(shown.into()).as_deref(), Some(other));
        save(&reloaded, key, other);
    }

    // Discarding the other version leaves the current one alone.
    reloaded.discard_others();
    assert_eq!(reloaded.count_others(), 0);
    assert_eq!(storage::local_get(key).as_deref(), Some("two spaces"));
}

#[wasm_bindgen_test]
fn only_the_latest_version_of_each_tab_is_kept() {
    let key = &format!("test-{}", random::id());
    let tabs = [open_tab(key), open_tab(key), open_tab(key)];

    // The tabs take turns overwriting each other.
    for round in 0..3 {
        for (number, tab) in tabs.iter().enumerate() {
            save(tab, key, &format!("tab {number}, round {round}"));
        }
    }
    assert_eq!(tabs[2].count_others(), 2);

    // Switching cycles through the versions from the last round only.
    let mut shown = "tab 2, round 2".to_string();
    for next in ["tab 1, round 2", "tab 0, round 2", "tab 2, round 2"] {
        shown = tabs[2].switch(shown).expect("another version");
        assert_eq!(shown, next);
        save(&tabs[2], key, &shown);
    }
}
