//! Measures the cluster view and works out where its cards go.

use std::rc::Rc;

use kvorum_raft::NodeId;
use kvorum_raft::store::ClientId;
use kvorum_render::format::decimals::Rem;
use kvorum_render::geometry::Point;
use kvorum_render::geometry::client_row::layout_with_clients;
use kvorum_render::geometry::clients::{ClientNeeds, with_large_clients};
use kvorum_render::geometry::layout::{Layout, Rect, readable_layout};
use kvorum_render::geometry::lesson_clients::{user_without_buttons, without_buttons};
use kvorum_render::geometry::sides::{self, Grounds};
use kvorum_render::geometry::slide::{SlideNeeds, picture_layout};
use yew::{NodeRef, use_memo, use_state_eq};

use crate::browser::deferred;
use crate::cluster::props::ClusterSnapshot;
use crate::cluster::slide;
use crate::ui::frame_context::AnimationData;
use crate::ui::widgets::size::use_size;

/// The positions of the cards and clients in a cluster view.
pub(super) struct Placement {
    pub(super) layout: Rc<Layout>,
    /// Where the cards would be if the network weren't partitioned.
    unpartitioned: Layout,
    /// Whether the cards have been moved apart to show the sides of a partition.
    pub(super) are_sides_apart: bool,
    /// The endpoints of the lines that separate the sides.
    cracks: Rc<[(Point, Point)]>,
    /// The places of the sides' names.
    side_names: Rc<[Rect]>,
}

impl Placement {
    /// Returns what the animation loop needs to draw messages between these cards.
    pub(super) fn animation_data(&self, view: &ClusterSnapshot) -> AnimationData {
        AnimationData {
            layout: self.layout.clone(),
            cracks: self.cracks.clone(),
            side_names: self.side_names.clone(),
            emphasis: view.message_emphasis(),
            is_paused: view.is_paused,
        }
    }

    /// Returns how far a partition has moved a node's card. The card glides when this changes.
    pub(super) fn partition_offset(&self, node: NodeId) -> Point {
        match (self.unpartitioned.node(node), self.layout.node(node)) {
            (Some(original), Some(moved)) => (moved.x - original.x, moved.y - original.y),
            _ => (0.0, 0.0),
        }
    }
}

/// Everything that a [`Placement`] depends on.
#[derive(PartialEq)]
struct LayoutInputs {
    /// The width and height of the cluster view, in pixels.
    size: (i32, i32),
    nodes: Vec<NodeId>,
    /// The nodes on each side of the partition, if there is one.
    sides: Vec<Vec<NodeId>>,
    /// `None` until a client has a request to show.
    clients: Option<ClientNeeds>,
    /// The clients that have cards.
    card_owners: Vec<ClientId>,
    offers_add_client: bool,
    prefers_readable_cards: bool,
    hides_buttons: bool,
    /// `None` unless the view is the picture of a slide.
    slide: Option<SlideNeeds>,
}

/// Returns `None` if there are no requests to show, in which case the clients' boxes stay small.
fn client_needs(view: &ClusterSnapshot) -> Option<ClientNeeds> {
    if view.last_requests.iter().all(Option::is_none) {
        return None;
    }

    let [user_request, ..] = &view.last_requests;
    let mut requests = view.last_requests.iter().flatten();
    Some(ClientNeeds {
        has_user_request: user_request.is_some(),
        has_other_clients: view.settings.has_other_clients(),
        has_stale_read: requests.any(|request| request.missed.is_some()),
    })
}

/// Positions a button or a client by its lower edge, so that it grows upward instead of into the
/// margin when the style sheet makes it taller for touch.
pub(super) fn control_style(rect: &Rect) -> String {
    let [left, bottom, width, height] =
        [rect.left(), rect.top() + rect.height, rect.width, rect.height].map(Rem);
    format!("left:{left};bottom:calc(100% - {bottom});width:{width};height:{height}")
}

/// Lays out the cluster to fit `container`, which is assumed to have `initial_size` until it's
/// measured. The layout is only recomputed when its inputs change.
#[yew::hook]
pub(super) fn use_placement(
    container: &NodeRef,
    view: &ClusterSnapshot,
    initial_size: (i32, i32),
    prefers_readable_cards: bool,
    hides_buttons: bool,
) -> Rc<Placement> {
    let size = use_state_eq(|| initial_size);
    use_size(container, size.setter());

    // The code that moves the sides apart loads later. Until then, only the labels on the cards
    // show a partition.
    let sides = if deferred::is_loaded() { view.network.sides.clone() } else { Vec::new() };

    let clients = client_needs(view);
    let inputs = LayoutInputs {
        size: *size,
        nodes: view.nodes.iter().map(|node| node.id).collect(),
        sides,
        // A slide's layout already has the clients' boxes at their full size.
        clients: if view.slide.is_some() { None } else { clients },
        slide: view.slide.as_ref().map(|options| slide::needs(view, options, clients)),
        card_owners: view.card_owners().iter().map(|client| client.id).collect(),
        offers_add_client: view.offers_add_client,
        prefers_readable_cards,
        hides_buttons,
    };
    use_memo(inputs, LayoutInputs::compute_placement)
}

impl LayoutInputs {
    /// Lays out the cards, moves the sides of any partition apart, and then enlarges the clients'
    /// boxes into the space that's left.
    fn compute_placement(&self) -> Placement {
        let unpartitioned = self.unpartitioned_layout();

        let partitioned = self.partitioned_layout(&unpartitioned);
        let grounds = match &partitioned {
            Some(partitioned) => sides::grounds(partitioned, &self.sides).unwrap_or_default(),
            None => Grounds::default(),
        };

        let mut layout = partitioned.as_ref().unwrap_or(&unpartitioned).clone();
        if !self.offers_add_client {
            layout = layout.without_add_client();
        }
        if let Some(needs) = self.clients {
            layout = with_large_clients(&layout, needs);
        }

        Placement {
            layout: Rc::new(self.with_room_of_buttons(layout)),
            are_sides_apart: partitioned.is_some(),
            unpartitioned,
            cracks: grounds.cracks.into(),
            side_names: grounds.names.into(),
        }
    }

    /// Lays out the cards as if the network weren't partitioned.
    fn unpartitioned_layout(&self) -> Layout {
        let (width, height) = self.size;
        if width == 0 || height == 0 {
            // The view hasn't been measured yet, so there's nowhere to put a card.
            Layout::default()
        } else if let Some(needs) = self.slide {
            picture_layout((width.into(), height.into()), &self.nodes, &self.card_owners, needs)
        } else if !self.card_owners.is_empty() {
            layout_with_clients(f64::from(width), f64::from(height), &self.nodes, &self.card_owners)
        } else if self.prefers_readable_cards {
            readable_layout(f64::from(width), f64::from(height), &self.nodes)
        } else {
            Layout::new(f64::from(width), f64::from(height), &self.nodes)
        }
    }

    /// If the buttons are hidden, gives their room to two boxes that both show a request, or to the
    /// user's box below the clients' cards, where requests tend to have a condition. In a small view,
    /// the user's box always gets it.
    fn with_room_of_buttons(&self, layout: Layout) -> Layout {
        let Some(needs) = self.clients else { return layout };
        if !self.hides_buttons || !needs.has_user_request {
            return layout;
        }

        if needs.has_other_clients {
            without_buttons(&layout)
        } else if self.card_owners.is_empty() && !layout.density.is_small() {
            layout
        } else {
            user_without_buttons(&layout)
        }
    }

    /// Moves the sides of the partition apart. Returns `None` if there's no partition or the sides
    /// can't be separated.
    fn partitioned_layout(&self, unpartitioned: &Layout) -> Option<Layout> {
        // This check also keeps the first render from waiting for code that loads later.
        if self.sides.is_empty() {
            return None;
        }

        if self.prefers_readable_cards {
            sides::apart_and_readable(unpartitioned, &self.sides)
        } else {
            sides::apart(unpartitioned, &self.sides)
        }
    }
}
