//! The help dialog's list of keyboard shortcuts.

use yew::{Html, html};

use crate::model::keys::keymap::{Keymap, key_name};
use crate::model::keys::{KEYS, NODE_KEYS, Shortcut};

const LESSON_KEYS: [(&str, &str); 3] =
    [("Enter or PgDn", "Continue"), ("PgUp", "Go back"), ("1 to 9", "Choose an answer")];

/// The heading that a global shortcut is listed under.
#[derive(Clone, Copy, PartialEq, Eq)]
enum Category {
    Playback,
    Cluster,
    Views,
    Details,
    General,
}

impl Category {
    fn of(shortcut: Shortcut) -> Self {
        use Shortcut::{
            AddNode, AutomaticSpeed, Branches, Checks, Closer, Console, End, Events, Faster, Heal,
            Inspector, Key, Leader, Messages, Mode, Next, Node, Pin, PlayOrPause, Previous,
            RestartLeader, ReviveAll, Search, Slower, Step, StepBack, Undo, View, Wider,
        };

        match shortcut {
            PlayOrPause | Step | StepBack | End | Next | Previous | Closer | Wider | Faster
            | Slower | AutomaticSpeed => Self::Playback,
            Undo | AddNode | Heal | Messages | Key | Node(_) | Leader | RestartLeader
            | ReviveAll => Self::Cluster,
            View(_) | Pin => Self::Views,
            Console | Events | Inspector | Checks | Branches | Search | Mode => Self::Details,
            _ => Self::General,
        }
    }
}

pub(super) fn shortcuts(keymap: &Keymap) -> Html {
    html! {
        <>
            { group("Playback", global_rows(keymap, Category::Playback)) }
            { group("The cluster", global_rows(keymap, Category::Cluster)) }
            { group("On a node's card", fixed_rows(&NODE_KEYS)) }
            { group("During a lesson or the tour", fixed_rows(&LESSON_KEYS)) }
            { group("Views", global_rows(keymap, Category::Views)) }
            { group("Details", global_rows(keymap, Category::Details)) }
            { group("General", global_rows(keymap, Category::General)) }
        </>
    }
}

fn group(title: &'static str, rows: Vec<Html>) -> Html {
    html! { <section class="group"><h3>{ title }</h3><dl class="keys">{ for rows }</dl></section> }
}

/// Lists the shortcuts in a category. Each shows its default keys unless the user has turned them
/// off, followed by the user's custom key if there is one.
fn global_rows(keymap: &Keymap, category: Category) -> Vec<Html> {
    let mut rows = Vec::new();
    for (index, binding) in KEYS.iter().enumerate() {
        if Category::of(binding.shortcut) == category {
            let default_keys = keymap.has_defaults().then_some(binding.label);
            let custom_key = keymap.custom_key(index).map(key_name);
            let keys: Vec<&str> = default_keys.into_iter().chain(custom_key).collect();
            rows.push(row(binding.description, &keys));
        }
    }
    rows
}

/// Lists shortcuts that can't be customized.
fn fixed_rows(bindings: &[(&str, &'static str)]) -> Vec<Html> {
    bindings.iter().map(|&(keys, description)| row(description, &[keys])).collect()
}

fn row(description: &'static str, keys: &[&str]) -> Html {
    html! {
        <div key={description}>
            <dt>{ description }</dt>
            <dd>{ for keys.iter().map(|key| html! { <kbd translate="no">{ *key }</kbd> }) }</dd>
        </div>
    }
}
