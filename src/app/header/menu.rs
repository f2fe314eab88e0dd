//! The header's menu, with everything that a newcomer does not need to add, kill, set and get.
//!
//! It is a popover, so the browser opens it, and closes it on Escape or on a click elsewhere.

use kvorum_playground::director::raft_words;
use yew::{Callback, Html, MouseEvent, html};

use crate::browser::focus;
use crate::model::keys::Shortcut;
use crate::model::layout::appearance::AppearanceMessage;
use crate::model::layout::screen::{Drawer, Mode};
use crate::model::{AppState, Event};
use crate::ui::session::Session;

/// The items that the menu offers, and the switches that are on.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub(crate) struct Menu {
    offers_runs: bool,
    offers_new_cluster: bool,
    offers_code: bool,
    /// Whether the user controls a cluster of Kvorum's own Raft.
    offers_switches: bool,
    is_projector: bool,
    is_paper: bool,
    /// The built-in lessons simply teach Raft, so they don't label their cluster as Basic Raft.
    pub(crate) has_paper_chip: bool,
    pub(crate) is_by_hand: bool,
}

impl Menu {
    pub(crate) fn of(page: &AppState) -> Self {
        let is_simulated = page.observation().is_none();
        let is_in_control = is_simulated && !page.follows();
        let is_projector = page.appearance.screen.projector;
        let is_paper = is_simulated && page.playground.is_paper();
        Self {
            offers_runs: is_in_control && page.lists_runs(),
            offers_new_cluster: is_in_control,
            offers_code: page.can_code() && !page.shows_code() && !is_projector,
            offers_switches: page.can_code() && !page.playground.has_programs(),
            is_projector,
            is_paper,
            has_paper_chip: is_simulated && page.has_chosen_paper(),
            is_by_hand: is_in_control && page.playground.is_by_hand(),
        }
    }

    /// `is_own` says whether the cluster is the user's own, outside of a lesson.
    pub(super) fn html(self, session: &Session, mode: Mode, is_own: bool) -> Html {
        let item = |&(shortcut, label, title): &(Shortcut, &'static str, &'static str)| {
            let (is_offered, is_on) = self.state(shortcut);
            let needs_width = matches!(shortcut, Shortcut::Code | Shortcut::Projector);
            let onclick = on_choose(session, shortcut);
            html! {
                <button
                    type="button"
                    popovertarget="page-menu"
                    popovertargetaction="hide"
                    data-wide={needs_width.then_some("")}
                    hidden={!is_offered}
                    aria-pressed={is_on.map(|is_on| is_on.to_string())}
                    {title}
                    {onclick}
                >
                    { label }
                </button>
            }
        };
        let items = [
            (Shortcut::Help, "Help", "Legend and keyboard shortcuts (?)"),
            (Shortcut::Share, "Share…", "Share this run as a link, QR code, or file (s)"),
            (Shortcut::Runs, "Saved runs…", "Open a run saved in this browser (r)"),
            (Shortcut::NewCluster, "New cluster…", "Choose the number of nodes and the seed"),
            (Shortcut::Code, "Code", "Write the protocol yourself"),
            (
                Shortcut::Settings,
                "Settings",
                "Change colors, motion, text size, sounds, and shortcuts (Shift+s)",
            ),
            (Shortcut::Projector, "Projector", "Enlarge everything for a projector (p)"),
            (Shortcut::Paper, "Basic Raft", raft_words(true)),
            (
                Shortcut::ByHand,
                "Manual mode",
                "Choose which timers fire and which messages are delivered or dropped",
            ),
        ];
        html! {
            <>
                <button type="button" id="menu-button" class="button" popovertarget="page-menu">
                    { "Menu" }
                </button>
                <div
                    id="page-menu"
                    class="page-menu"
                    popover="auto"
                    role="group"
                    aria-label="Menu"
                >
                    { phone_items(session, mode, is_own) }
                    { for items.iter().map(item) }
                </div>
            </>
        }
    }

    /// Whether an item is offered and, for a switch, whether it is on.
    fn state(self, item: Shortcut) -> (bool, Option<bool>) {
        match item {
            Shortcut::Runs => (self.offers_runs, None),
            Shortcut::NewCluster => (self.offers_new_cluster, None),
            Shortcut::Code => (self.offers_code, None),
            Shortcut::Projector => (true, Some(self.is_projector)),
            Shortcut::Paper => (self.offers_switches, Some(self.is_paper)),
            Shortcut::ByHand => (self.offers_switches, Some(self.is_by_hand)),
            _ => (true, None),
        }
    }
}

/// The buttons that don't fit in a phone's header. Each has the same class as its counterpart
/// there, so that the styles hide both on the same screens.
fn phone_items(session: &Session, mode: Mode, is_own: bool) -> Html {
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
                {class}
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
            if is_own {
                { item("Start over", "start-over", None, on_choose(session, Shortcut::StartOver)) }
            }
        </div>
    }
}

fn on_choose(session: &Session, event: impl Into<Event> + Clone + 'static) -> Callback<MouseEvent> {
    let session = session.clone();
    Callback::from(move |_| {
        // A dialog can't return the focus to an item of the closed menu.
        focus::set("#menu-button");
        session.send(event.clone());
    })
}
