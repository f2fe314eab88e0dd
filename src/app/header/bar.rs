//! The header component, which shows the app's name, the cluster's status, and the main buttons.

use std::rc::Rc;

use kvorum_determinism::time::Time;
use kvorum_playground::view::Summary;
use kvorum_server_protocol::StoreLocation;
use kvorum_sim::check::Property;
use yew::{Html, Properties, component, html};

use crate::app::header::drawers::drawer_buttons;
use crate::app::header::menu::Menu;
use crate::app::header::status::{count_extra_chips, status_line};
use crate::model::keys::Shortcut;
use crate::model::layout::main_view::ViewMode;
use crate::model::layout::screen::Screen;
use crate::model::server::store::StoreStatus;
use crate::ui::session::Session;
use crate::ui::widgets::icons;
use crate::ui::widgets::start_over::start_over_button;

#[derive(Properties, PartialEq)]
pub(crate) struct Props {
    pub(crate) session: Session,
    pub(crate) summary: Summary,
    /// The property that was violated most recently.
    #[prop_or_default]
    pub(crate) violated: Option<Property>,
    /// If the cluster is real, the name of the system that it runs.
    pub(crate) engine: Option<String>,
    /// How many members of a real cluster aren't contacted, because the user gave no endpoint.
    #[prop_or_default]
    pub(crate) not_contacted: usize,
    /// The number of nodes, including those that can't vote.
    pub(crate) node_count: usize,
    /// How many nodes are on each side of a partition.
    pub(crate) side_sizes: Vec<usize>,
    /// The rate of random faults, in parts per million.
    pub(crate) chaos: u32,
    /// If the user has rewound, the time at which the current branch ends.
    pub(crate) past: Option<Time>,
    /// The title of a screen that covers the cluster.
    #[prop_or_default]
    pub(crate) heading: Option<String>,
    /// Extra content to show before the standard buttons.
    pub(crate) children: Html,
    pub(crate) screen: Screen,
    /// Whether the cluster is the user's own, outside of a lesson.
    pub(crate) is_own_cluster: bool,
    /// Whether the *Data* view is open.
    pub(crate) shows_data: bool,
    pub(crate) menu: Menu,
    /// If the server runs a live store, where it's kept and how the cluster on screen relates to
    /// it.
    pub(crate) store: Option<(Rc<StoreLocation>, StoreStatus)>,
}

#[component]
pub(crate) fn Header(props: &Props) -> Html {
    html! {
        <header class="top" data-extra-chips={count_extra_chips(props).to_string()}>
            { icons::logo() }
            <h1 translate="no">{ "Kvorum" }</h1>
            if let Some(heading) = &props.heading { <p class="top-heading">{ heading }</p> }
            { status_line(props) }
            { buttons(props) }
        </header>
    }
}

/// Renders the buttons on the right side of the header, in three groups: dialogs that lead
/// somewhere else, toggles that show more of this cluster, and the menu.
fn buttons(props: &Props) -> Html {
    let Props { session, screen, .. } = props;
    // The *Data* button is a toggle, so a second click goes back to the cluster view.
    let toggled_view = if props.shows_data { ViewMode::Cluster } else { ViewMode::Data };

    html! {
        <div class="top-buttons">
            { props.children.clone() }
            { start_over_button(session, props.is_own_cluster) }
            <button
                type="button"
                class="button text search-button"
                aria-label="Search"
                aria-haspopup="dialog"
                title="Ask a question, or find a command (: or Ctrl+K)"
                onclick={session.on_click(Shortcut::Commands)}
            >
                { icons::icon(icons::SEARCH) }
                <span>{ "Search" }</span>
            </button>
            <button
                type="button"
                id="lessons"
                class="button text"
                aria-haspopup="dialog"
                title="Lessons, challenges, and the tour (Shift+l)"
                onclick={session.on_click(Shortcut::Lessons)}
            >
                { "Lessons" }
            </button>
            <button
                type="button"
                id="explore"
                class="button text"
                aria-haspopup="dialog"
                title="Counterexamples, real incidents, other protocols, and your own program"
                onclick={session.on_click(Shortcut::Explore)}
            >
                { "Explore" }
            </button>
            <button
                type="button"
                class="button text data-button"
                aria-pressed={props.shows_data.to_string()}
                title="Compare every key on every node (Shift+k)"
                onclick={session.on_click(Shortcut::View(toggled_view))}
            >
                { "Data" }
            </button>
            { drawer_buttons(session, screen.mode, props.is_own_cluster) }
            { props.menu.html(session, screen.mode, props.is_own_cluster) }
        </div>
    }
}
