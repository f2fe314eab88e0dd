//! Events, inspector, verdicts, console and branches: five panels of which one is open.

pub(crate) mod branches;
pub(crate) mod causes;
pub(crate) mod checks;
pub(crate) mod console;
pub(crate) mod events;
pub(crate) mod inspector;
pub(crate) mod machine;
mod process;
mod program;
pub(crate) mod slots;
pub(crate) mod tools;

use std::rc::Rc;

use kvorum_determinism::time::Time;
use kvorum_playground::view::{BranchView, ComparisonView, Explanation, NodeView};
use kvorum_raft::NodeId;
use web_sys::KeyboardEvent;
use yew::{Callback, Html, Properties, component, html};

use crate::browser::focus;
use crate::features::details::branches::Branches;
use crate::features::details::checks::ChecksTab;
use crate::features::details::console::Console;
use crate::features::details::events::Events;
use crate::features::details::inspector::Inspector;
use crate::model::layout::panels::PanelMessage;
use crate::model::layout::panels::Tab;
use crate::ui::highlight::Pointer;
use crate::ui::session::Session;
use crate::ui::widgets::events::next_tab;

const TABS: [(Tab, &str, &str); 5] = [
    (Tab::Events, "events", "Events"),
    (Tab::Inspector, "inspector", "Inspector"),
    (Tab::Checks, "verdicts", "Checks"),
    (Tab::Console, "console", "Console"),
    (Tab::Branches, "branches", "Branches"),
];

/// The properties of the tabs that list lines.
#[derive(Properties, PartialEq)]
pub(crate) struct LogProps {
    pub(crate) session: Session,
    /// Increases when there are new events, to trigger a render.
    pub(crate) feed: u64,
}

#[derive(Properties, PartialEq)]
pub(crate) struct Props {
    pub(crate) session: Session,
    pub(crate) pointer: Pointer,
    pub(crate) tab: Tab,
    pub(crate) nodes: Vec<Rc<NodeView>>,
    pub(crate) selected: Option<NodeId>,
    /// Increases when there are new events, to trigger a render.
    pub(crate) feed: u64,
    pub(crate) is_open: bool,
    /// The last “Why?” question, with its answer.
    pub(crate) reason: Option<Rc<Explanation>>,
    /// The number of events up to the shown instant, to mark the current step of that answer.
    pub(crate) events: u64,
    pub(crate) branches: Vec<BranchView>,
    pub(crate) comparison: Option<ComparisonView>,
    /// The instant that is shown; it matters to a comparison only.
    pub(crate) now: Time,
}

#[component]
pub(crate) fn Tabs(props: &Props) -> Html {
    let onkeydown = {
        let (session, tab) = (props.session.clone(), props.tab);
        Callback::from(move |event: KeyboardEvent| {
            if let Some(next) = neighbor(tab, &event.key()) {
                event.prevent_default();
                event.stop_propagation();
                session.send(PanelMessage::SelectTab(next));
                focus::set(&format!("#tab-{}", name(next)));
            }
        })
    };
    let buttons = TABS.iter().map(|(tab, id, label)| tab_button(props, *tab, id, label));
    let id = name(props.tab);
    html! {
        <section
            class="panel tabs"
            id="sheet-log"
            tabindex="-1"
            aria-label="Events, inspector, checks, console, and branches"
            data-open={props.is_open.to_string()}
        >
            <div class="tab-list" role="tablist" aria-label="Panels" {onkeydown}>
                { for buttons }
            </div>
            <div
                key={id}
                class="tab-panel"
                role="tabpanel"
                tabindex="-1"
                id={format!("panel-{id}")}
                aria-label={format!("{id} panel")}
            >
                { open_panel(props) }
            </div>
        </section>
    }
}

fn tab_button(props: &Props, tab: Tab, id: &'static str, label: &'static str) -> Html {
    let is_open = tab == props.tab;
    html! {
        <button
            key={id}
            type="button"
            role="tab"
            class="tab"
            id={format!("tab-{id}")}
            aria-selected={is_open.to_string()}
            aria-controls={is_open.then(|| format!("panel-{id}"))}
            tabindex={if is_open { "0" } else { "-1" }}
            onclick={props.session.on_click(PanelMessage::SelectTab(tab))}
        >
            { label }
        </button>
    }
}

fn open_panel(props: &Props) -> Html {
    match props.tab {
        Tab::Events => html! { <Events session={props.session.clone()} feed={props.feed} /> },
        Tab::Inspector => html! {
            <Inspector
                session={props.session.clone()}
                pointer={props.pointer.clone()}
                nodes={props.nodes.clone()}
                selected={props.selected}
                reason={props.reason.clone()}
                events={props.events}
            />
        },
        Tab::Checks => {
            html! {
                <ChecksTab
                    session={props.session.clone()}
                    pointer={props.pointer.clone()}
                    feed={props.feed}
                    reason={props.reason.clone()}
                    events={props.events}
                />
            }
        }
        Tab::Console => html! { <Console session={props.session.clone()} feed={props.feed} /> },
        Tab::Branches => html! {
            <Branches
                session={props.session.clone()}
                branches={props.branches.clone()}
                comparison={props.comparison.clone()}
                now={props.now}
                feed={props.feed}
            />
        },
    }
}

fn name(tab: Tab) -> &'static str {
    TABS.iter().find(|(of, ..)| *of == tab).map_or("events", |(_, id, _)| id)
}

fn neighbor(tab: Tab, key: &str) -> Option<Tab> {
    let position = TABS.iter().position(|(of, ..)| *of == tab)?;
    Some(TABS[next_tab(key, position, TABS.len())?].0)
}
