//! The header's menu, which holds the commands that a newcomer doesn't need right away.
//!
//! The menu is an HTML popover, so the browser takes care of opening it, and of closing it when the
//! user presses Escape or clicks elsewhere.

use kvorum_playground::director::raft_description;
use yew::{Callback, Html, MouseEvent, classes, html};

use crate::browser::focus;
use crate::model::keys::Shortcut;
use crate::model::layout::appearance::AppearanceMessage;
use crate::model::layout::screen::{Drawer, Mode};
use crate::model::{AppState, Event};
use crate::ui::session::Session;

struct Item {
    shortcut: Shortcut,
    label: &'static str,
    /// The tooltip.
    title: &'static str,
}

/// A wide screen has this in the header instead.
const EXPLORE_ITEM: Item = Item {
    shortcut: Shortcut::Explore,
    label: "Explore…",
    title: "Counterexamples, real incidents, other protocols, and your own program",
};

/// The items that share or replace the run.
const RUN_ITEMS: [Item; 3] = [
    Item {
        shortcut: Shortcut::Share,
        label: "Share…",
        title: "Share this run as a link, a web page, or a slide (s)",
    },
    Item {
        shortcut: Shortcut::Runs,
        label: "Saved runs…",
        title: "Open a run saved in this browser (r)",
    },
    Item {
        shortcut: Shortcut::NewCluster,
        label: "New cluster…",
        title: "Choose the number of nodes and the seed",
    },
];

/// The items that change how you work with the cluster.
fn mode_items() -> [Item; 4] {
    [
        Item {
            shortcut: Shortcut::Projector,
            label: "Projector",
            title: "Enlarge everything for a projector (p)",
        },
        Item { shortcut: Shortcut::Paper, label: "Basic Raft", title: raft_description(true) },
        Item {
            shortcut: Shortcut::ByHand,
            label: "Manual mode",
            title: "Choose which timers fire and which messages are delivered or dropped",
        },
        Item { shortcut: Shortcut::Code, label: "Code", title: "Write the protocol yourself" },
    ]
}

/// The items about the app itself.
const APP_ITEMS: [Item; 2] = [
    Item {
        shortcut: Shortcut::Settings,
        label: "Settings",
        title: "Change colors, motion, text size, sounds, and shortcuts (Shift+s)",
    },
    Item { shortcut: Shortcut::Help, label: "Help", title: "Legend and keyboard shortcuts (?)" },
];

/// Which items the menu offers, and which of its toggles are on.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub(crate) struct Menu {
    offers_runs: bool,
    offers_new_cluster: bool,
    offers_code: bool,
    /// Whether to offer *Basic Raft* and *Manual mode*, which require that the user is in control
    /// of a cluster that runs Kvorum's own Raft.
    offers_raft_toggles: bool,
    is_projector: bool,
    is_basic_raft: bool,
    /// Whether the header labels the cluster as Basic Raft. It doesn't in the built-in lessons,
    /// which simply teach Raft.
    pub(crate) has_basic_raft_chip: bool,
    /// Whether *Manual mode* is on.
    pub(crate) is_manual_mode: bool,
}

impl Menu {
    /// Works out which items apply to the app's current state.
    pub(crate) fn of(state: &AppState) -> Self {
        let is_simulated = state.observation().is_none();
        // A tab that mirrors someone else's cluster can only watch it.
        let is_in_control = is_simulated && !state.is_mirror();
        let is_projector = state.appearance.screen.projector;

        Self {
            offers_runs: is_in_control && state.lists_runs(),
            offers_new_cluster: is_in_control,
            offers_code: state.is_editor_available() && !state.is_editor_open() && !is_projector,
            offers_raft_toggles: state.is_editor_available() && !state.playground.has_programs(),
            is_projector,
            is_basic_raft: is_simulated && state.playground.is_paper(),
            has_basic_raft_chip: is_simulated && state.has_chosen_paper(),
            is_manual_mode: is_in_control && state.playground.is_by_hand(),
        }
    }

    /// Renders the *Menu* button and its popover. `is_own_cluster` is true if the user is working
    /// with their own cluster rather than, say, a lesson's.
    pub(super) fn html(self, session: &Session, mode: Mode, is_own_cluster: bool) -> Html {
        let items = |group: &[Item]| -> Html {
            group.iter().map(|item| self.item(session, item)).collect()
        };
        // Without the Raft toggles, a narrow screen has none of the modes.
        let modes_need_wide_screen = !self.offers_raft_toggles;

        html! {
            <>
                <button
                    type="button"
                    id="menu-button"
                    class="button text"
                    popovertarget="page-menu"
                >
                    { "Menu" }
                </button>
                <div
                    id="page-menu"
                    class="popup menu-list page-menu"
                    popover="auto"
                    role="group"
                    aria-label="Menu"
                >
                    { self.item(session, &EXPLORE_ITEM) }
                    { phone_items(session, mode, is_own_cluster) }
                    { items(&RUN_ITEMS) }
                    <hr data-wide={modes_need_wide_screen.then_some("")} />
                    { items(&mode_items()) }
                    <hr />
                    { items(&APP_ITEMS) }
                </div>
            </>
        }
    }

    /// Renders a menu item that closes the menu and runs its shortcut.
    fn item(self, session: &Session, &Item { shortcut, label, title }: &Item) -> Html {
        let needs_wide_screen = matches!(shortcut, Shortcut::Code | Shortcut::Projector);
        let onclick = on_choose(session, shortcut);
        html! {
            <button
                type="button"
                class={classes!("menu-item", (shortcut == Shortcut::Explore).then_some("explore-item"))}
                popovertarget="page-menu"
                popovertargetaction="hide"
                data-wide={needs_wide_screen.then_some("")}
                hidden={!self.offers(shortcut)}
                aria-pressed={self.toggle_state(shortcut).map(|is_on| is_on.to_string())}
                {title}
                {onclick}
            >
                { label }
            </button>
        }
    }

    /// Whether the menu currently shows the item for `shortcut`.
    fn offers(self, shortcut: Shortcut) -> bool {
        match shortcut {
            Shortcut::Runs => self.offers_runs,
            Shortcut::NewCluster => self.offers_new_cluster,
            Shortcut::Code => self.offers_code,
            Shortcut::Paper | Shortcut::ByHand => self.offers_raft_toggles,
            _ => true,
        }
    }

    /// Returns whether the item for `shortcut` is on, or `None` if it isn't a toggle.
    fn toggle_state(self, shortcut: Shortcut) -> Option<bool> {
        match shortcut {
            Shortcut::Projector => Some(self.is_projector),
            Shortcut::Paper => Some(self.is_basic_raft),
            Shortcut::ByHand => Some(self.is_manual_mode),
            _ => None,
        }
    }
}

/// Renders menu items for the buttons that don't fit in the header on a phone. Each item has the
/// same class as the button it replaces, so any screen that hides one also hides the other.
fn phone_items(session: &Session, mode: Mode, is_own_cluster: bool) -> Html {
    let item = |label: &'static str,
                class: &'static str,
                is_open: Option<bool>,
                onclick: Callback<MouseEvent>| {
        html! {
            <button
                type="button"
                popovertarget="page-menu"
                popovertargetaction="hide"
                aria-pressed={is_open.map(|is_open| is_open.to_string())}
                class={classes!("menu-item", class)}
                {onclick}
            >
                { label }
            </button>
        }
    };
    let drawer_item = |label, drawer| {
        let onclick = on_choose(session, AppearanceMessage::Sheet(drawer));
        item(label, "drawer", Some(mode.has(drawer)), onclick)
    };

    html! {
        <div class="phone-items">
            { item("Search", "search-button", None, on_choose(session, Shortcut::Commands)) }
            { drawer_item("Faults", Drawer::Faults) }
            { drawer_item("Details", Drawer::Details) }
            if is_own_cluster {
                { item("Start over", "start-over", None, on_choose(session, Shortcut::StartOver)) }
            }
            <hr/>
        </div>
    }
}

/// Creates the click handler for a menu item that sends `event`.
fn on_choose(session: &Session, event: impl Into<Event> + Clone + 'static) -> Callback<MouseEvent> {
    let session = session.clone();
    Callback::from(move |_| {
        // If the event opens a dialog, it will restore the focus when it closes. An item in the
        // closed menu can't take the focus, so move it to the menu's button first.
        focus::set("#menu-button");
        session.send(event.clone());
    })
}
