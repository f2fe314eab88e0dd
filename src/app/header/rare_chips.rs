//! The header's status chips that don't appear on a first visit.
//!
//! This module loads later, so callers should check that a chip is needed before asking for it.
//! `#[inline(never)]` keeps the compiler from pulling a chip back into the initial download.

use kvorum_determinism::time::Time;
use kvorum_playground::demonstrations;
use kvorum_playground::director::Extension;
use kvorum_playground::projection::rules::ever_switched;
use kvorum_playground::view::{RaftDeviation, ViolationSummary};
use kvorum_raft::{NodeId, Rule};
use kvorum_render::format::clock::clock_text;
use kvorum_server_protocol::StoreLocation;
use kvorum_sim::check::Property;
use yew::{Callback, Html, MouseEvent, html};

use crate::model::server::store::StoreStatus;
use crate::ui::session::Session;

/// Renders the chip that names the system that a real cluster is running.
#[inline(never)]
pub(super) fn real_cluster(system_name: &str) -> Html {
    html! {
        <li
            class="chip chip-engine"
            title="This is a real cluster, so you see only what Kvorum has observed"
        >
            { system_name }
        </li>
    }
}

/// Renders the chip that says that the nodes aren't running Kvorum's own Raft.
#[inline(never)]
pub(super) fn custom_program() -> Html {
    html! {
        <li
            class="chip chip-engine"
            title="The nodes are running a custom program instead of Kvorum's own Raft"
        >
            { "Program" }
        </li>
    }
}

/// Renders the chip that warns of several leaders in one term, which violates Election Safety.
#[inline(never)]
pub(super) fn multiple_leaders(leader: NodeId, rivals: &[NodeId]) -> Html {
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

/// Renders the chip that says that the user has rewound to a time before the end of the branch.
#[inline(never)]
pub(super) fn in_the_past(branch_end: Time) -> Html {
    let title = format!(
        "This branch continues until {}. Your next action will start a new branch, and this one \
         will be kept",
        clock_text(branch_end)
    );
    html! { <li class="chip" data-tone="past" {title}>{ "In the past" }</li> }
}

/// Renders the chip that says that the linearizability checker gave up.
#[inline(never)]
pub(super) fn unchecked() -> Html {
    html! {
        <li
            class="chip chip-verdict"
            title="The linearizability checker gave up. See Checks for details"
        >
            { "? Responses not checked" }
        </li>
    }
}

/// Renders the chip that says how the cluster on screen relates to the server's live store. If the
/// store is ahead, the chip is a button for catching up with it.
#[inline(never)]
pub(super) fn live_store(
    location: &StoreLocation,
    status: StoreStatus,
    on_catch_up: Callback<MouseEvent>,
) -> Html {
    let (title, content) = match (status, location) {
        (StoreStatus::Behind, _) => {
            let title = "Your actions affect the live store, which is ahead of what you see";
            return catch_up_button("Live: catch up", title, on_catch_up);
        }
        (StoreStatus::Past, _) => {
            let title = "The store has moved on. While you're paused or in the past, your actions \
                         apply to a copy";
            return catch_up_button("Copy: catch up", title, on_catch_up);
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
        (StoreStatus::Detached, _) => (
            "Clients are still using the store's own cluster".into(),
            html! { "Only on this page" },
        ),
    };

    html! { <li class="chip chip-store" {title}>{ content }</li> }
}

/// Renders a chip that the user can click to jump to the present.
fn catch_up_button(
    label: &'static str,
    title: &'static str,
    onclick: Callback<MouseEvent>,
) -> Html {
    html! {
        <li class="chip-store">
            <button type="button" class="chip" {title} {onclick}>{ label }</button>
        </li>
    }
}

/// Says how this run differs from the default Raft, and warns if that could make it unsafe.
#[inline(never)]
pub(super) fn deviation(session: &Session, deviation: &RaftDeviation) -> Html {
    let playground = session.playground();
    match demonstrations::disabled_extensions(&playground) {
        Some(extensions) => disabled_extensions(&extensions),
        None => modified_raft(deviation, &ever_switched(playground.cluster())),
    }
}

/// Renders the chip that lists the optional extensions to Raft that are turned off, if any.
fn disabled_extensions(extensions: &[Extension]) -> Html {
    if extensions.is_empty() {
        return html! { <li hidden=true /> };
    }

    let names: Vec<&str> = extensions.iter().map(|extension| extension.name()).collect();
    let names = names.join(" or ");
    let title = format!("The Raft paper doesn't use {names} either, so the cluster is still safe");
    html! { <li class="chip chip-engine" {title}>{ format!("No {names}") }</li> }
}

/// Renders the chip that warns that the cluster breaks Raft's rules, or did so earlier in the run.
fn modified_raft(deviation: &RaftDeviation, switched_rules: &[Rule]) -> Html {
    let is_past = matches!(deviation, RaftDeviation::Before);
    let (title, content) = match deviation {
        RaftDeviation::No => return Html::default(),
        RaftDeviation::Rules(rules) => {
            (format!("This cluster deviates from Raft: {rules}"), format!("Modified: {rules}"))
        }
        RaftDeviation::Before if switched_rules.is_empty() => (
            "Earlier in this run, a disk was wiped or lied about a write".to_string(),
            "A disk was unreliable".to_string(),
        ),
        RaftDeviation::Before => {
            let describe = |rule: &Rule| {
                format!("{rule} was {}", if rule.on_by_default() { "off" } else { "on" })
            };
            let rules = switched_rules.iter().map(describe).collect::<Vec<_>>().join(", ");
            (format!("Earlier in this run, {rules}"), rules)
        }
    };

    html! {
        <li
            class="chip"
            data-tone="fault"
            data-modified={if is_past { "before" } else { "now" }}
            {title}
        >
            { content }
        </li>
    }
}

/// Renders the chip for a violated property. The chip has only a few words so that the header fits
/// on one line, while its tooltip and its text for screen readers give the full explanation. If
/// `on_open` is given, the chip is a button that opens the *Checks* tab.
#[inline(never)]
pub(super) fn violation(
    summary: &ViolationSummary,
    property: Option<Property>,
    on_open: Option<Callback<MouseEvent>>,
) -> Html {
    let is_safety = property.is_some_and(|property| !PROGRESS_PROPERTIES.contains(&property));
    let prefix = if is_safety { "Safety violated: " } else { "Violated: " };
    let failure = match property {
        Some(property) => describe_failure(property).to_string(),
        None => summary.what.clone(),
    };

    let content =
        html! { <>{ "✕ " }<span class="broken-kind">{ prefix }</span>{ failure.clone() }</> };
    let title = summary.sentence.clone();
    html! {
        <li class="chip-broken">
            <span class="hidden">{ summary.sentence.clone() }</span>
            if let Some(on_open) = on_open {
                <button
                    type="button"
                    class="chip"
                    data-tone="fault"
                    {title}
                    onclick={on_open}
                    aria-label={format!("{prefix}{failure}. Show the checks")}
                >
                    { content }
                </button>
            } else {
                <span class="chip" data-tone="fault" {title}>{ content }</span>
            }
        </li>
    }
}

/// The properties that promise progress, rather than that nothing bad happens.
const PROGRESS_PROPERTIES: [Property; 4] =
    [Property::TransferEnds, Property::CatchUp, Property::Liveness, Property::Program];

/// Describes a violation of this property in a few words.
fn describe_failure(property: Property) -> &'static str {
    match property {
        Property::ElectionSafety => "two leaders in a term",
        Property::LeaderAppendOnly => "leader rewrote its log",
        Property::LogMatching => "logs don't match",
        Property::LeaderCompleteness => "committed entry lost",
        Property::StateMachineSafety => "states diverged",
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
        Property::AtomicTransactions => "half a transaction",
        Property::RisingRevisions => "wrong revision",
        Property::FullLifetimes => "key expired early",
        Property::CommittedWatches => "uncommitted write seen",
    }
}
