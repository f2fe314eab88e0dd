//! The header: the cluster's current status, and the page's own buttons.

use std::rc::Rc;

use kvorum_determinism::time::Time;
use kvorum_hub_protocol::StoreLocation;
use kvorum_playground::ServedStore;
use kvorum_playground::director::raft_words;
use kvorum_playground::view::{Part, RaftDeviation, Summary, ViolationSummary};
use kvorum_raft::NodeId;
use kvorum_render::format::words::quorum_size;
use kvorum_sim::check::Property;
use kvorum_sim::counts::noun;
use yew::{Callback, Html, Properties, component, html};

use crate::app::header::drawers::drawer_buttons;
use crate::app::header::menu::Menu;
use crate::app::header::rare_chips;
use crate::model::hub::store::StoreStatus;
use crate::model::keys::Shortcut;
use crate::model::layout::main_view::ViewMode;
use crate::model::layout::screen::Screen;
use crate::ui::session::Session;
use crate::ui::widgets::icons;
use crate::ui::widgets::start_over::start_over;
use crate::ui::widgets::text::glossary_term::glossary_term;

#[derive(Properties, PartialEq)]
pub(crate) struct Props {
    pub(crate) session: Session,
    pub(crate) summary: Summary,
    /// The property that was violated most recently.
    #[prop_or_default]
    pub(crate) violated: Option<Property>,
    /// The name of the system, if the cluster is a real one.
    pub(crate) engine: Option<String>,
    /// How many members of a real cluster are not among the user's endpoints.
    #[prop_or_default]
    pub(crate) unasked: usize,
    /// The number of cards, which includes nodes without a vote.
    pub(crate) nodes: usize,
    /// How many nodes are on each side of a partition.
    pub(crate) sides: Vec<usize>,
    /// How often faults come at random, in parts per million.
    pub(crate) chaos: u32,
    /// The end of the branch, if the instant that is shown is before it.
    pub(crate) past: Option<Time>,
    /// The title of a screen that covers the cluster.
    #[prop_or_default]
    pub(crate) heading: Option<String>,
    /// The content before the buttons.
    pub(crate) children: Html,
    pub(crate) screen: Screen,
    /// Whether the cluster is the user's own, outside of a lesson.
    pub(crate) is_own: bool,
    pub(crate) shows_data: bool,
    pub(crate) menu: Menu,
    /// The location of the hub's store, and the status of the shown cluster.
    pub(crate) store: Option<(Rc<StoreLocation>, StoreStatus)>,
}

/// The text after the number of running nodes.
fn running_words(Props { summary, unasked, .. }: &Props) -> String {
    let asked = summary.members.saturating_sub(*unasked);
    match (summary.is_only_asked, unasked) {
        (false, _) => format!(" of {asked} running"),
        (true, 0) => format!(" of {asked} responding"),
        (true, _) => format!(" of {asked} responding, {unasked} not contacted"),
    }
}

#[component]
pub(crate) fn Header(props: &Props) -> Html {
    html! {
        <header class="top">
            { icons::logo() }
            <h1 translate="no">{ "Kvorum" }</h1>
            <p class="tagline">
                { "A key-value store built on Raft." }
                <span class="long">{ " Try to break it." }</span>
            </p>
            if let Some(heading) = &props.heading { <p class="top-heading">{ heading }</p> }
            { chips(props) }
            { buttons(props) }
        </header>
    }
}

fn chips(props: &Props) -> Html {
    let Summary { leader, rivals, term, members, running, modified, violation, parts, .. } =
        &props.summary;
    let rules = props.session.page().playground.cluster().settings().rules;
    let quorum = quorum_size(&props.summary, rules);
    let is_only_asked = props.summary.is_only_asked;
    let term_label = if is_only_asked { "Applied term" } else { "Term" };
    let deviation = if *modified == RaftDeviation::No {
        html! { <li hidden=true /> }
    } else {
        rare_chips::deviation(&props.session, modified)
    };
    let past = props.past.map_or_else(|| html! { <li hidden=true /> }, rare_chips::past);
    let on_verdicts = props.screen.has_tabs().then(|| props.session.on_click(Shortcut::Checks));
    html! {
        <ul role="list" class="chips" aria-label="The cluster now">
            if let Some(engine) = &props.engine { { rare_chips::engine(engine) } }
            if props.summary.has_programs && props.is_own { { rare_chips::program() } }
            if let Some((location, status)) = &props.store {
                { rare_chips::store(location, *status, props.session.on_click(Shortcut::End)) }
            }
            if props.menu.has_paper_chip {
                <li class="chip chip-engine chip-paper" title={raft_words(true)}>
                    <span class="long">{ "Basic Raft (as in Figure 2)" }</span>
                    <span class="short">{ "Basic Raft" }</span>
                </li>
            }
            if parts.has(Part::Role) && (*running > 0 || !is_only_asked) {
                { leader_chip(*leader, rivals) }
            }
            if parts.has(Part::Term) && (*term > 0 || props.engine.is_none()) {
                <li class="chip chip-term">
                    { glossary_term(term_label, "term") }
                    { " " }
                    <b>{ term }</b>
                </li>
            }
            // A protocol without votes may need no majority.
            if parts.has(Part::Vote) && !is_only_asked {
                { quorum_chip(quorum, *running, *members, props.nodes) }
            } else {
                <li class="chip"><b>{ running }</b>{ running_words(props) }</li>
            }
            { deviation }
            { fault_chips(&props.sides, props.chaos) }
            { verdict_chip(violation.as_ref(), props, on_verdicts) }
            { past }
        </ul>
    }
}

fn buttons(props: &Props) -> Html {
    let key = |shortcut: Shortcut| props.session.on_click(shortcut);
    let other_view = if props.shows_data { ViewMode::Cluster } else { ViewMode::Data };
    html! {
        <div class="top-buttons">
            { props.children.clone() }
            { start_over(&props.session, props.is_own) }
            <button
                type="button"
                class="button search-button"
                aria-label="Search"
                aria-haspopup="dialog"
                title="Ask about Raft, or find a command (: or Ctrl+K)"
                onclick={key(Shortcut::Commands)}
            >
                { icons::icon(icons::SEARCH) }
                <span>{ "Search" }</span>
            </button>
            <button
                type="button"
                id="lessons"
                class="button"
                aria-haspopup="dialog"
                title="Lessons, challenges, and the tour (Shift+l)"
                onclick={key(Shortcut::Lessons)}
            >
                { "Lessons" }
            </button>
            <button
                type="button"
                id="explore"
                class="button"
                aria-haspopup="dialog"
                title="Counterexamples, real incidents, other protocols, and your own program"
                onclick={key(Shortcut::Explore)}
            >
                { "Explore" }
            </button>
            <button
                type="button"
                class="button data-button"
                aria-pressed={props.shows_data.to_string()}
                title="Compare every key on every node (Shift+k)"
                onclick={key(Shortcut::View(other_view))}
            >
                { "Data" }
            </button>
            { drawer_buttons(&props.session, props.screen.mode, props.is_own) }
            { props.menu.html(&props.session, props.screen.mode, props.is_own) }
        </div>
    }
}

fn quorum_chip(quorum: usize, running: usize, members: usize, nodes: usize) -> Html {
    let title = format!("{running} of {members} members are running, and a quorum takes {quorum}");
    if members == 0 {
        // Nothing is known yet.
        return html! { <li hidden=true /> };
    }
    if running < quorum {
        return html! {
            <li class="chip" data-tone="fault" {title}>
                { "No quorum: " }
                <b>{ running }</b>
                { format!(" of {members}") }
                <span class="long">{ " running" }</span>
            </li>
        };
    }
    html! {
        <li class="chip" {title}>
            <b>{ running }</b>
            { format!(" of {members} {} up", if nodes > members { "voters" } else { noun(members as u64, "node", "nodes") }) }
            <span class="chip-word">
                { ", " }
                { glossary_term("quorum", "quorum") }
                { format!(" {quorum}") }
            </span>
        </li>
    }
}

fn leader_chip(leader: Option<NodeId>, rivals: &[NodeId]) -> Html {
    match leader {
        Some(leader) if !rivals.is_empty() => rare_chips::leaders(leader, rivals),
        Some(leader) => html! {
            <li class="chip" data-tone="leader">
                { "Leader " }
                <b translate="no">{ leader.to_string() }</b>
            </li>
        },
        None => html! { <li class="chip" data-tone="waiting">{ "No leader" }</li> },
    }
}

/// The chips for cluster-wide faults: a partition, and chaos.
fn fault_chips(sides: &[usize], chaos: u32) -> Html {
    let counts: Vec<String> = sides.iter().map(usize::to_string).collect();
    html! {
        <>
            <li
                class="chip"
                data-tone="fault"
                hidden={counts.is_empty()}
                title="The number of nodes on each side of the split"
            >
                { "Split " }
                <b>{ counts.join(" | ") }</b>
            </li>
            <li
                class="chip"
                data-tone="fault"
                hidden={chaos == 0}
                title="Faults are being injected at random"
            >
                { "Chaos " }
                <b>{ format!("{} %", chaos / 10_000) }</b>
            </li>
        </>
    }
}

/// The broken property in few words, so that the header stays one line. The whole sentence is
/// announced, and is in the event log. `on_open` shows the verdicts, where the page has them.
fn verdict_chip(
    violation: Option<&ViolationSummary>,
    props: &Props,
    on_open: Option<Callback<yew::MouseEvent>>,
) -> Html {
    let checked = if props.engine.is_some() {
        "The properties under Checks are tested against what Kvorum has observed"
    } else if props.summary.has_programs {
        "Every property that applies to this program is checked after each event"
    } else {
        "Every property is checked after each event, including the five in the Raft paper, \
         linearizability, and liveness"
    };
    let is_partial = props.engine.is_some() || props.summary.has_programs;
    let verdict = if is_partial { "no violation seen" } else { "all properties hold" };
    match violation {
        None if props.summary.is_unjudged && props.engine.is_some() => html! { <li hidden=true /> },
        // It takes the place of the chip below, and gives way to faults as that one does.
        None if props.summary.is_unjudged => rare_chips::unjudged(),
        None => html! {
            <li class="chip" data-tone="good" title={checked}>
                { "✓ " }
                <span class="long">{ verdict }</span>
                <span class="short">{ "OK" }</span>
            </li>
        },
        Some(broken) => rare_chips::broken(broken, props.violated, on_open),
    }
}
