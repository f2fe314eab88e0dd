//! The *Details* panel, which has a tab each for the events, the requests, the inspector, the
//! checks, the console, and the branches.

pub(crate) mod branches;
pub(crate) mod causes;
pub(crate) mod checks;
pub(crate) mod console;
mod event_filter;
pub(crate) mod events;
pub(crate) mod inspector;
pub(crate) mod machine;
mod node_fields;
mod process;
mod program;
pub(crate) mod slots;
pub(crate) mod tools;

use std::rc::Rc;

use kvorum_determinism::time::Time;
use kvorum_playground::view::{
    BranchView, ComparisonView, Explanation, NodeView, RequestTraceView,
};
use kvorum_raft::NodeId;
use web_sys::KeyboardEvent;
use yew::{Callback, Html, Properties, component, html};

use crate::browser::focus;
use crate::cluster::requests::traces::trace_list;
use crate::features::details::branches::Branches;
use crate::features::details::checks::ChecksTab;
use crate::features::details::console::Console;
use crate::features::details::events::Events;
use crate::features::details::inspector::Inspector;
use crate::model::layout::panels::{PanelMessage, Tab};
use crate::ui::highlight::SharedHighlight;
use crate::ui::session::Session;
use crate::ui::widgets::events::tab_for_key;

/// The properties of the *Events* and *Console* tabs.
#[derive(Properties, PartialEq)]
pub(crate) struct LogProps {
    pub(crate) session: Session,
    /// Increases when there are new events, to trigger a render.
    pub(crate) feed: u64,
}

#[derive(Properties, PartialEq)]
pub(crate) struct Props {
    pub(crate) session: Session,
    pub(crate) pointer: SharedHighlight,
    /// The tabs that apply to this cluster, from left to right.
    pub(crate) tabs: Vec<Tab>,
    pub(crate) tab: Tab,
    pub(crate) nodes: Vec<Rc<NodeView>>,
    pub(crate) selected: Option<NodeId>,
    /// The user's latest requests, newest first.
    pub(crate) request_traces: Vec<RequestTraceView>,
    /// Increases when there are new events, to trigger a render.
    pub(crate) feed: u64,
    /// Whether the panel is open on a narrow screen, where it's a sheet.
    pub(crate) is_open: bool,
    /// The last *Why?* question, with its explanation.
    pub(crate) explanation: Option<Rc<Explanation>>,
    /// The number of events up to the time on screen, to mark the explanation's current step.
    pub(crate) event_count: u64,
    pub(crate) branches: Vec<BranchView>,
    pub(crate) comparison: Option<ComparisonView>,
    /// The time on screen, which only matters to a comparison.
    pub(crate) now: Time,
}

/// The *Details* panel, with its row of tabs and the content of the selected one.
#[component]
pub(crate) fn DetailsPanel(props: &Props) -> Html {
    let id = tab_id(props.tab);

    html! {
        <section
            class="panel tabs"
            id="sheet-log"
            tabindex="-1"
            aria-label="Details"
            data-open={props.is_open.to_string()}
        >
            <h2 class="hidden">{ "Details" }</h2>
            <div
                class="segments tab-list"
                role="tablist"
                aria-label="Panels"
                onkeydown={select_with_arrows(props)}
            >
                { for props.tabs.iter().map(|tab| tab_button(props, *tab)) }
            </div>
            <div
                key={id}
                class="tab-panel"
                role="tabpanel"
                tabindex="-1"
                id={format!("panel-{id}")}
                aria-label={format!("{id} panel")}
            >
                { tab_content(props) }
            </div>
        </section>
    }
}

/// A key handler that selects and focuses another tab on an arrow key, Home, or End.
fn select_with_arrows(props: &Props) -> Callback<KeyboardEvent> {
    let session = props.session.clone();
    let tabs = props.tabs.clone();
    let current = tabs.iter().position(|tab| *tab == props.tab).unwrap_or_default();

    Callback::from(move |event: KeyboardEvent| {
        let Some(next) = tab_for_key(&event.key(), current, tabs.len()) else { return };

        event.prevent_default();
        event.stop_propagation();
        session.send(PanelMessage::SelectTab(tabs[next]));
        focus::set(&format!("#tab-{}", tab_id(tabs[next])));
    })
}

fn tab_button(props: &Props, tab: Tab) -> Html {
    let id = tab_id(tab);
    let is_selected = tab == props.tab;

    html! {
        <button
            key={id}
            type="button"
            role="tab"
            class="segment"
            id={format!("tab-{id}")}
            aria-selected={is_selected.to_string()}
            aria-controls={is_selected.then(|| format!("panel-{id}"))}
            tabindex={if is_selected { "0" } else { "-1" }}
            onclick={props.session.on_click(PanelMessage::SelectTab(tab))}
        >
            { tab_label(tab) }
        </button>
    }
}

fn tab_content(props: &Props) -> Html {
    let session = props.session.clone();
    let pointer = props.pointer.clone();
    let explanation = props.explanation.clone();
    let Props { feed, event_count, selected, now, .. } = *props;

    match props.tab {
        Tab::Events => html! { <Events {session} {feed} /> },
        Tab::Requests => trace_list(&session, &props.request_traces),
        Tab::Inspector => {
            let nodes = props.nodes.clone();
            html! { <Inspector {session} {pointer} {nodes} {selected} {explanation} {event_count} /> }
        }
        Tab::Checks => {
            html! { <ChecksTab {session} {pointer} {feed} {explanation} {event_count} /> }
        }
        Tab::Console => html! { <Console {session} {feed} /> },
        Tab::Branches => {
            let branches = props.branches.clone();
            let comparison = props.comparison.clone();
            html! { <Branches {session} {branches} {comparison} {now} {feed} /> }
        }
    }
}

/// The tab's name in element IDs.
fn tab_id(tab: Tab) -> &'static str {
    match tab {
        Tab::Events => "events",
        Tab::Requests => "requests",
        Tab::Inspector => "inspector",
        Tab::Checks => "verdicts",
        Tab::Console => "console",
        Tab::Branches => "branches",
    }
}

fn tab_label(tab: Tab) -> &'static str {
    match tab {
        Tab::Events => "Events",
        Tab::Requests => "Requests",
        Tab::Inspector => "Inspector",
        Tab::Checks => "Checks",
        Tab::Console => "Console",
        Tab::Branches => "Branches",
    }
}
