//! The header of a node's card.
//!
//! The header rarely changes, while the rest of the card changes with every log entry. Making it a
//! separate component lets Yew skip it on most renders.

use std::rc::Rc;

use kvorum_playground::director::Tally;
use kvorum_playground::view::{Membership, NodeView, Part, Status};
use kvorum_raft::NodeId;
use kvorum_render::content::candidate_tally;
use kvorum_render::format::decimals::Fixed;
use kvorum_render::format::words::{non_member_label, role_words};
use kvorum_render::geometry::layout::Density;
use kvorum_render::geometry::signs;
use kvorum_sim::cluster::Action;
use yew::{Callback, Html, Properties, component, html};

use crate::cluster::animation::renderer::OTHER_VIEW_PREFIX;
use crate::cluster::animation::timer_rings::RING_LENGTH;
use crate::cluster::cards::buttons::action_button;
use crate::cluster::cards::tally::tally_label;
use crate::cluster::cards::vote::{short_vote_label, vote_label};
use crate::ui::widgets::icons;

/// A longer role doesn't fit beside the name on a full card, so it moves to the second line.
const MAX_ROLE_CHARS_BESIDE_NAME: usize = 10;

// On a narrow card, the role and the term share a line. Beyond either of these limits, or
// beside a tally, "term 12" is abbreviated to "T12".
const MAX_ROLE_LEN_BESIDE_FULL_TERM: usize = 9;
const MAX_UNABBREVIATED_TERM: u64 = 99;

#[derive(Properties)]
pub(super) struct HeaderProps {
    pub(super) node: Rc<NodeView>,
    pub(super) membership: Membership,
    /// The director's tally. Without one, a candidate shows the votes in its own view.
    pub(super) tally: Option<Tally>,
    /// Whether a card that's smaller than a full one has room for the node's vote.
    pub(super) has_room_for_vote: bool,
    pub(super) density: Density,
    pub(super) card_width: f64,
    pub(super) has_inspector: bool,
    /// On a slide, *Kill* floats on the card's edge, which leaves room for any role.
    pub(super) is_on_slide: bool,
    /// False in the read-only half of the split view.
    pub(super) is_interactive: bool,
    pub(super) on_inspect: Callback<NodeId>,
    pub(super) on_action: Callback<Action>,
}

impl HeaderProps {
    fn shown_tally(&self) -> Option<Tally> {
        // A paused node isn't counting, and it needs the second line for its role.
        if self.node.status != Status::Running {
            return None;
        }
        self.tally.or_else(|| candidate_tally(&self.node))
    }
}

impl PartialEq for HeaderProps {
    /// Ignores the node's log and store, so that new entries don't re-render the header. If you
    /// show another field of the node in the header, compare it here, or Yew won't update it.
    fn eq(&self, other: &Self) -> bool {
        // The configuration only affects a candidate's vote count, such as "2 of 5".
        let is_vote_count_unchanged = self.node.votes == other.node.votes
            && (self.node.votes.is_none() || self.node.config == other.node.config);

        let is_node_unchanged = self.node.id == other.node.id
            && self.node.status == other.node.status
            && self.node.role == other.node.role
            && is_vote_count_unchanged
            && self.node.parts() == other.node.parts()
            && self.node.failure == other.node.failure
            && self.node.term == other.node.term
            && self.node.voted_for == other.node.voted_for
            && self.node.settled == other.node.settled;

        is_node_unchanged
            && self.density == other.density
            && self.has_inspector == other.has_inspector
            && self.is_on_slide == other.is_on_slide
            && self.is_interactive == other.is_interactive
            && self.tally == other.tally
            && self.has_room_for_vote == other.has_room_for_vote
            && self.card_width.to_bits() == other.card_width.to_bits()
            && self.membership == other.membership
            && self.on_inspect == other.on_inspect
            && self.on_action == other.on_action
    }
}

/// A card's header, with the election timer on the left and two lines of text beside it.
#[component]
pub(super) fn Header(props: &HeaderProps) -> Html {
    let node = &props.node;
    let is_small = props.density.is_small();

    let RoleText { label, tooltip } = role_text(props);
    let is_role_short = label.chars().count() <= MAX_ROLE_CHARS_BESIDE_NAME;
    let role_fits_beside_name =
        props.density == Density::Full && (is_role_short || props.is_on_slide);
    let term = node.has(Part::Term).then(|| term_label(props, &label));

    let tally = props
        .shown_tally()
        .map(|tally| tally_label(tally, node.role, props.density, props.card_width));
    let has_tally = tally.is_some();

    // On a small card, the tally takes the role's place.
    let role_class = if is_small && has_tally { "hidden" } else { "card-role" };
    let role = Some(html! { <span class={role_class} title={tooltip}>{ label }</span> });

    let short_vote =
        || if props.has_room_for_vote && !has_tally { short_vote_label(node) } else { None };
    let (beside_name, second_line) = if is_small {
        (term, [short_vote(), role, tally])
    } else if role_fits_beside_name {
        (role, [term, tally.or_else(|| vote_or_paused_role(node)), None])
    } else {
        let vote = if props.density == Density::Narrow { short_vote() } else { None };
        (vote, [role, term, tally])
    };

    html! {
        <div class="card-head" data-tally={has_tally.then_some("")}>
            { timer_badge(props) }
            <div class="card-who">
                <div class="card-title">
                    { node_name(props) }
                    { beside_name }
                    if props.is_interactive && !is_small { { power_button(props) } }
                </div>
                <div class="card-title">
                    { second_line.into_iter().flatten().collect::<Html>() }
                </div>
            </div>
        </div>
    }
}

/// The node's name, as a button if clicking it can open the inspector.
fn node_name(props: &HeaderProps) -> Html {
    let id = props.node.id;
    let name = id.to_string();

    let opens_inspector = props.has_inspector && props.is_interactive && !props.density.is_small();
    if !opens_inspector {
        return html! { <strong class="card-name" translate="no">{ name }</strong> };
    }

    html! {
        <button
            type="button"
            class="card-name"
            translate="no"
            onclick={props.on_inspect.reform(move |_| id)}
            aria-label={format!("Inspect {id}")}
            title={format!("Inspect {id}")}
        >
            { name }
        </button>
    }
}

struct RoleText {
    label: String,
    tooltip: String,
}

/// Describes the node's role in full for the tooltip, and as briefly as necessary for the label.
fn role_text(props: &HeaderProps) -> RoleText {
    let node = &props.node;
    // A node outside the cluster shows "Not joined" or "Removed" instead of a role.
    let non_member_text = non_member_label(node, props.membership);
    let full_text = non_member_text.map_or_else(|| role_words(node), String::from);

    let label = match (node.status, node.role) {
        (Status::Paused, _) => "Paused".to_string(),
        // The full text includes the vote count, which the tally already shows.
        (Status::Running, Some(role)) if node.votes.is_some() && non_member_text.is_none() => {
            role.to_string()
        }
        _ => full_text.clone(),
    };
    RoleText { label, tooltip: full_text }
}

/// The node's term, as "term 12", or as "T12" if the card is short of room.
fn term_label(props: &HeaderProps, role_label: &str) -> Html {
    let node = &props.node;
    let is_abbreviated = match props.density {
        Density::Full => false,
        Density::Narrow => {
            props.shown_tally().is_some()
                || role_label.len() > MAX_ROLE_LEN_BESIDE_FULL_TERM
                || node.term > MAX_UNABBREVIATED_TERM
        }
        Density::Brief | Density::Compact => true,
    };
    let prefix = if is_abbreviated { "T" } else { "term " };

    // Without seeing a real node's messages, Kvorum knows only the term of its last applied entry.
    let is_api_only = node.process.as_ref().is_some_and(|process| !process.has_wire);
    let tooltip = if is_api_only {
        format!("The last entry that {} applied is from term {}", node.id, node.term)
    } else {
        format!("{} is in term {}", node.id, node.term)
    };

    html! { <span class="card-term" title={tooltip}>{ format!("{prefix}{}", node.term) }</span> }
}

/// The role's icon inside the election timer's ring. The ring is rendered empty, and the painter
/// then finds it by its `data-ring` attribute and animates it.
fn timer_badge(props: &HeaderProps) -> Html {
    let node = &props.node;
    // The split view shows each node twice, so the read-only half prefixes its ring IDs.
    let ring_prefix = if props.is_interactive { "" } else { OTHER_VIEW_PREFIX };

    let radius = Fixed(signs::RING).to_string();
    let length = Fixed(RING_LENGTH).to_string();
    // The gap is longer than the ring. Otherwise, the next dash would show up as a thin line at the
    // end of an empty ring.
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
                data-ring={format!("{ring_prefix}{}", node.id.0)}
                transform="rotate(-90)"
            />
            { icons::sign(signs::in_ring(node.status, node.role)) }
        </svg>
    }
}

/// The text beside a full card's term. This is normally the node's vote, but a paused node shows
/// its role here because “Paused” has taken the role's usual place.
fn vote_or_paused_role(node: &NodeView) -> Option<Html> {
    match node.role {
        Some(role) if node.status == Status::Paused && node.has(Part::Role) => {
            Some(html! { <span class="card-role">{ role.to_string() }</span> })
        }
        _ => node.has(Part::Vote).then(|| vote_label(node)),
    }
}

/// The *Kill* button, which becomes *Restart* while the node is down.
fn power_button(props: &HeaderProps) -> Html {
    let id = props.node.id;
    let (label, action) = match props.node.status {
        Status::Down => ("Restart", Action::Restart(id)),
        Status::Running | Status::Paused => ("Kill", Action::Kill(id)),
    };
    action_button(&props.on_action, action, label, id, "power")
}

#[cfg(test)]
mod tests {
    use kvorum_playground::Playground;
    use kvorum_raft::Config;

    use super::*;

    /// The header of a node with these votes, in a cluster with `voters` voters.
    fn header(votes: Option<(usize, usize)>, voters: u32) -> HeaderProps {
        let mut node = Playground::new(1, 1).view().nodes.remove(0);
        node.votes = votes;
        node.config = Some(Config::new((1..=voters).map(NodeId)));

        HeaderProps {
            node: Rc::new(node),
            membership: Membership::Member,
            tally: None,
            has_room_for_vote: true,
            card_width: 256.0,
            density: Density::Full,
            has_inspector: true,
            is_on_slide: false,
            is_interactive: true,
            on_inspect: Callback::noop(),
            on_action: Callback::noop(),
        }
    }

    /// Whether Yew would render the header again if the cluster grew from four voters to five.
    fn rerenders_for_a_fifth_voter(votes: Option<(usize, usize)>) -> bool {
        let before = header(votes, 4);
        let after = HeaderProps {
            on_inspect: before.on_inspect.clone(),
            on_action: before.on_action.clone(),
            ..header(votes, 5)
        };
        before != after
    }

    #[test]
    fn the_header_rerenders_when_the_total_in_its_vote_count_changes() {
        // A majority is three in both clusters, but "2 of 4" has to become "2 of 5".
        assert!(rerenders_for_a_fifth_voter(Some((2, 3))));
        assert!(!rerenders_for_a_fifth_voter(None));
    }
}
