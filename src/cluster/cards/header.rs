//! The header of a node's card.
//!
//! The header rarely changes, while the rest of the card changes with every log entry. Making it a
//! separate component lets Yew skip it on most renders.

use std::rc::Rc;

use kvorum_playground::view::{Membership, NodeView, Part, RoleView, Status};
use kvorum_raft::NodeId;
use kvorum_render::format::decimals::Fixed;
use kvorum_render::format::words::{outsider_words, role_words, shown_vote, vote_count};
use kvorum_render::geometry::layout::Density;
use kvorum_render::geometry::signs;
use kvorum_sim::cluster::Action;
use yew::{Callback, Html, Properties, component, html};

use crate::cluster::animation::renderer::{OTHER_STAGE_PREFIX, RING_LENGTH};
use crate::cluster::cards::buttons::action_button;
use crate::cluster::cards::process;
use crate::ui::canvas::palette::hue;
use crate::ui::widgets::icons;

#[derive(Properties)]
pub(super) struct HeadProps {
    pub(super) node: Rc<NodeView>,
    pub(super) membership: Membership,
    pub(super) has_tally: bool,
    pub(super) density: Density,
    pub(super) has_inspector: bool,
    pub(super) is_mine: bool,
    pub(super) on_inspect: Callback<NodeId>,
    pub(super) on_act: Callback<Action>,
}

/// Must compare each field of the node that the head shows.
impl PartialEq for HeadProps {
    fn eq(&self, other: &Self) -> bool {
        let shown = |Self { node, density, has_inspector, is_mine, .. }: &Self| {
            let who =
                (node.id, node.status, node.role, node.votes, node.parts(), node.failure.clone());
            (who, node.term, node.voted_for, node.settled, (*density, *has_inspector), *is_mine)
        };
        shown(self) == shown(other)
            && (self.has_tally, self.membership) == (other.has_tally, other.membership)
            && (&self.on_inspect, &self.on_act) == (&other.on_inspect, &other.on_act)
    }
}

const MAX_ROLE_CHARS_BESIDE_NAME: usize = 9;

#[component]
pub(super) fn Head(props: &HeadProps) -> Html {
    let node = &props.node;
    let name = node.id.to_string();
    let is_full = props.density == Density::Full;
    let outsider = outsider_words(node, props.membership);
    let words = outsider.map_or_else(|| role_words(node), String::from);
    let shown = match node.role {
        _ if node.status == Status::Paused => short_words(node),
        // The tally has the count.
        Some(role @ RoleView::Candidate) if props.has_tally => role.to_string(),
        _ if is_full || outsider.is_some() => words.clone(),
        _ => short_words(node),
    };
    let is_small = props.density.is_small();
    let is_applied_term = node.process.as_ref().is_some_and(|process| !process.has_wire);
    let term_title = if is_applied_term {
        format!("The last entry that {name} applied is from term {}", node.term)
    } else {
        format!("{name} is in term {}", node.term)
    };
    // A full card has its role beside its name, unless the role is too long for that.
    let is_role_first = is_full && shown.chars().count() <= MAX_ROLE_CHARS_BESIDE_NAME;
    let is_term_short = is_small || !is_full && (shown.len() > 9 || node.term > 99);
    let term = node.has(Part::Term).then(|| {
        html! {
            <span class="card-term" data-hue={hue(node.term)} title={term_title}>
                { format!("{}{}", if is_term_short { "T" } else { "term " }, node.term) }
            </span>
        }
    });
    let role = Some(html! { <span class="card-role" title={words}>{ shown }</span> });
    let (beside_name, second_line) = match props.density {
        _ if is_small => (term, [role, None]),
        _ if is_role_first => (role, [term, detail(node)]),
        _ => (None, [role, term]),
    };
    let id = node.id;
    let on_inspect = props.on_inspect.reform(move |_| id);
    html! {
        <div class="card-head">
            { badge(props) }
            <div class="card-who">
                <div class="card-title">
                    if props.density.is_small() || !props.has_inspector || !props.is_mine {
                        <strong class="card-name" translate="no">{ name.clone() }</strong>
                    } else {
                        <button
                            type="button"
                            class="card-name"
                            translate="no"
                            onclick={on_inspect}
                            aria-label={format!("Inspect {name}")}
                            title={format!("Inspect {name}")}
                        >
                            { name.clone() }
                        </button>
                    }
                    { beside_name }
                    if props.is_mine && !props.density.is_small() { { power_button(props) } }
                </div>
                <div class="card-title">
                    { second_line.into_iter().flatten().collect::<Html>() }
                </div>
            </div>
        </div>
    }
}

/// The election timer around the sign of the role. The ring is empty until the painter turns it.
fn badge(props: &HeadProps) -> Html {
    let (node, length) = (&props.node, Fixed(RING_LENGTH).to_string());
    let (stage, radius) =
        (if props.is_mine { "" } else { OTHER_STAGE_PREFIX }, Fixed(signs::RING).to_string());
    // With a gap as long as the ring, the next dash would show as a line where an empty ring ends.
    let dashes = format!("{length} {}", Fixed(RING_LENGTH + 1.0));
    html! {
        <svg class="badge" viewBox="-18 -18 36 36" aria-hidden="true">
            <circle class="badge-track" r={radius.clone()} />
            <circle
                class="badge-ring"
                r={radius}
                pathLength={length.clone()}
                stroke-dasharray={dashes}
                stroke-dashoffset={length}
                data-ring={format!("{stage}{}", node.id.0)}
                transform="rotate(-90)"
            />
            { icons::sign(signs::role(node.status, node.role), "") }
        </svg>
    }
}

/// The text beside a full card's term. This is normally the node's vote, but a paused node shows
/// its role here because “Paused” has taken the role's usual place.
fn detail(node: &NodeView) -> Option<Html> {
    match node.role {
        Some(role) if node.status == Status::Paused && node.has(Part::Role) => {
            Some(html! { <span class="card-role">{ role.to_string() }</span> })
        }
        _ => node.has(Part::Vote).then(|| vote(node)),
    }
}

/// The candidate that the node has voted for.
fn vote(node: &NodeView) -> Html {
    if let Some(process) = &node.process {
        return process::vote(node, process);
    }
    let unsettled = (!node.settled).then_some("memory");
    html! {
        <span class="card-vote" data-safety={unsettled} title={vote_title(node)}>
            { shown_vote(node).map(|vote| format!("voted for {vote}")) }
        </span>
    }
}

/// The role in words for a small card.
fn short_words(node: &NodeView) -> String {
    match (node.status, node.role, vote_count(node)) {
        // There is no room for the role too; the badge shows a raised hand.
        (Status::Running, Some(RoleView::Candidate), Some(votes)) => votes,
        (Status::Running, Some(role), Some(_)) => role.to_string(),
        (Status::Paused, ..) => "Paused".to_string(),
        _ => role_words(node),
    }
}

fn vote_title(node: &NodeView) -> String {
    match (node.voted_for, node.settled) {
        _ if !node.has(Part::Term) => String::new(),
        (Some(vote), true) => {
            format!("Voted for {vote} in term {}, and saved the vote to disk", node.term)
        }
        (Some(vote), false) => {
            format!("Voted for {vote} in term {}, but the vote isn't on disk yet", node.term)
        }
        (None, _) => format!("Hasn't voted in term {}", node.term),
    }
}

fn power_button(props: &HeadProps) -> Html {
    let id = props.node.id;
    let (verb, action) = match props.node.status {
        Status::Down => ("Restart", Action::Restart(id)),
        Status::Running | Status::Paused => ("Kill", Action::Kill(id)),
    };
    action_button(&props.on_act, action, verb, id, "power")
}
