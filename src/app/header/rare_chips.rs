//! The chips of the header that a first visit doesn't show. They load later.

use kvorum_determinism::time::Time;
use kvorum_hub_protocol::StoreLocation;
use kvorum_playground::demonstrations;
use kvorum_playground::director::Extension;
use kvorum_playground::view::{RaftDeviation, ViolationSummary};
use kvorum_raft::NodeId;
use kvorum_render::format::clock::clock_text;
use kvorum_sim::check::Property;
use yew::{Callback, Html, MouseEvent, html};

use crate::model::hub::store::StoreStatus;
use crate::ui::session::Session;

#[inline(never)]
pub(super) fn engine(engine: &str) -> Html {
    html! {
        <li
            class="chip chip-engine"
            title="This is a real cluster, so you see only what Kvorum has observed"
        >
            { engine }
        </li>
    }
}

#[inline(never)]
pub(super) fn program() -> Html {
    html! {
        <li
            class="chip chip-engine chip-program"
            title="The nodes are running a custom program instead of Kvorum's own Raft"
        >
            { "Program" }
        </li>
    }
}

#[inline(never)]
pub(super) fn leaders(leader: NodeId, rivals: &[NodeId]) -> Html {
    let mut leaders = [&[leader], rivals].concat();
    tiny_sort::unstable::sort(&mut leaders);
    let names: Vec<String> = leaders.iter().map(ToString::to_string).collect();
    html! {
        <li class="chip" data-tone="fault" title="These nodes are leaders in the same term">
            { "Leaders " }
            <b translate="no">{ names.join(", ") }</b>
        </li>
    }
}

#[inline(never)]
pub(super) fn past(end: Time) -> Html {
    html! {
        <li
            class="chip"
            data-tone="past"
            title="Your next action will start a new branch, and this one will be kept"
        >
            { "In the past" }
            <span class="long">{ " (latest: " }<b>{ clock_text(end) }</b>{ ")" }</span>
        </li>
    }
}

#[inline(never)]
pub(super) fn unjudged() -> Html {
    html! {
        <li
            class="chip"
            data-tone="good"
            data-unjudged=""
            title="The linearizability checker gave up. See Checks for details"
        >
            { "? " }
            <span class="long">{ "responses not checked" }</span>
            <span class="short">{ "unchecked" }</span>
        </li>
    }
}

#[inline(never)]
pub(super) fn store(
    location: &StoreLocation,
    status: StoreStatus,
    to_present: Callback<MouseEvent>,
) -> Html {
    let (title, words) = match (status, location) {
        (StoreStatus::Behind, _) => {
            let title = "Your actions affect the live store, which is ahead of what you see";
            return catch_up("Live: catch up", title, to_present);
        }
        (StoreStatus::Past, _) => {
            let title = "The store has moved on. While you're paused or in the past, your actions \
                         apply to a copy";
            return catch_up("Copy: catch up", title, to_present);
        }
        (StoreStatus::Present, StoreLocation::Memory) => (
            "Clients are using this cluster, and its data will be lost when the server stops"
                .into(),
            html! { "Live store in memory" },
        ),
        (StoreStatus::Present, StoreLocation::Folder(folder)) => (
            format!("Clients are using this cluster, and its data is saved in the {folder} folder"),
            html! { <>{ "Live store in " }<b translate="no">{ folder.as_str() }</b></> },
        ),
        (StoreStatus::Disconnected, _) => (
            "The store's server isn't responding. Trying again…".into(),
            html! { <strong>{ "Not connected" }</strong> },
        ),
        (StoreStatus::Aside, _) => (
            "Clients are still using the store's own cluster".into(),
            html! { "Only on this page" },
        ),
    };
    html! { <li class="chip chip-folder" {title}>{ words }</li> }
}

#[inline(never)]
fn catch_up(label: &'static str, title: &'static str, onclick: Callback<MouseEvent>) -> Html {
    html! {
        <li class="chip-folder">
            <button type="button" class="chip" {title} {onclick}>{ label }</button>
        </li>
    }
}

/// Says how this run differs from the default Raft, and warns if that could make it unsafe.
#[inline(never)]
pub(super) fn deviation(session: &Session, deviation: &RaftDeviation) -> Html {
    match demonstrations::disabled_extensions(&session.playground()) {
        Some(extensions) => extensions_off(&extensions),
        None => modified(deviation),
    }
}

fn extensions_off(extensions: &[Extension]) -> Html {
    if extensions.is_empty() {
        return html! { <li hidden=true /> };
    }

    let names: Vec<&str> = extensions.iter().map(|extension| extension.name()).collect();
    let names = names.join(" or ");
    let title = format!("The Raft paper doesn't use {names} either, so the cluster is still safe");
    html! {
        <li class="chip chip-engine chip-paper chip-extensions" {title}>
            { format!("No {names}") }
        </li>
    }
}

fn modified(modified: &RaftDeviation) -> Html {
    let is_past = matches!(modified, RaftDeviation::Before);
    let (title, words) = match modified {
        RaftDeviation::No => return Html::default(),
        RaftDeviation::Rules(rules) => (
            format!("This cluster deviates from Raft: {rules}"),
            html! {
                <>
                    <span class="long">{ "Modified: " }</span>
                    <span class="modified-brief" aria-hidden="true">{ "Modified" }</span>
                    <span class="modified-rules">{ rules }</span>
                </>
            },
        ),
        RaftDeviation::Before => (
            "Earlier in this run, a rule was changed, or a disk was wiped or lied".to_string(),
            html! { <span>{ "Modified" }<span class="long">{ " earlier" }</span></span> },
        ),
    };
    html! {
        <li
            class="chip"
            data-tone="fault"
            data-modified={if is_past { "before" } else { "now" }}
            {title}
        >
            { words }
        </li>
    }
}

#[inline(never)]
pub(super) fn broken(
    broken: &ViolationSummary,
    property: Option<Property>,
    on_open: Option<Callback<MouseEvent>>,
) -> Html {
    let ViolationSummary { what, sentence } = broken;
    let is_safety = property.is_some_and(|property| !PROGRESS_PROPERTIES.contains(&property));
    let kind = if is_safety { "Safety violated: " } else { "Violated: " };
    let failure = property.map_or_else(|| what.clone(), |it| failure_words(it).to_string());
    let words = html! { <>{ "✕ " }<span class="broken-kind">{ kind }</span>{ failure.clone() }</> };
    let title = sentence.clone();
    html! {
        <li class="chip-broken">
            <span class="hidden" role="alert">{ sentence.clone() }</span>
            if let Some(on_open) = on_open {
                <button
                    type="button"
                    class="chip"
                    data-tone="fault"
                    {title}
                    onclick={on_open}
                    aria-label={format!("{kind}{failure}. Show the checks")}
                >
                    { words }
                </button>
            } else {
                <span class="chip" data-tone="fault" {title}>{ words }</span>
            }
        </li>
    }
}

/// The properties that promise progress, rather than that nothing bad happens.
const PROGRESS_PROPERTIES: [Property; 4] =
    [Property::TransferEnds, Property::CatchUp, Property::Liveness, Property::Program];

/// Describes a violation of this property in a few words.
fn failure_words(property: Property) -> &'static str {
    match property {
        Property::ElectionSafety => "two leaders in a term",
        Property::LeaderAppendOnly => "leader rewrote its log",
        Property::LogMatching => "logs don't match",
        Property::LeaderCompleteness => "committed entry lost",
        Property::StateMachineSafety => "stores diverged",
        Property::OneVote => "two votes in a term",
        Property::Monotonic => "state went backward",
        Property::QuorumOverlap => "disjoint majorities",
        Property::LeaseSafety => "elected during a lease",
        Property::ExactlyOnce => "request applied twice",
        Property::AcknowledgedWrites => "acknowledged write lost",
        Property::RefusedStaysRefused => "rejected request applied",
        Property::AnsweredChanges => "wrong membership reply",
        Property::Linearizability => "not linearizable",
        Property::TransferEnds => "transfer never ends",
        Property::CatchUp => "follower can't catch up",
        Property::Liveness => "no progress",
        Property::Program => "program failed",
    }
}
