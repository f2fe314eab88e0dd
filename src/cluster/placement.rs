//! Measures a stage, and places its cards.

use std::rc::Rc;

use kvorum_raft::NodeId;
use kvorum_render::geometry::clients::with_large_clients;
use kvorum_render::geometry::layout::{Layout, readable_layout};
use kvorum_render::geometry::{Point, sides};
use yew::{NodeRef, use_memo, use_state_eq};

use crate::browser::deferred;
use crate::cluster::props::StageView;
use crate::ui::frame_context::StageOutput;
use crate::ui::widgets::size::use_size;

pub(super) struct Placement {
    pub(super) layout: Rc<Layout>,
    /// The layout without a partition.
    whole: Layout,
    is_apart: bool,
    cracks: Rc<[(Point, Point)]>,
}

impl Placement {
    pub(super) fn is_apart(&self) -> bool {
        self.is_apart
    }

    pub(super) fn output(&self, view: &StageView) -> StageOutput {
        StageOutput {
            layout: self.layout.clone(),
            cracks: self.cracks.clone(),
            data: view.data(),
            is_paused: view.is_paused,
        }
    }

    /// How far a partition has moved a card. The card glides when this changes.
    pub(super) fn shift(&self, node: NodeId) -> Point {
        match (self.whole.node(node), self.layout.node(node)) {
            (Some(home), Some(place)) => (place.x - home.x, place.y - home.y),
            _ => (0.0, 0.0),
        }
    }
}

/// Lays out the nodes whenever the stage's size, the nodes or the sides change. `unmeasured` is the
/// size until it is measured.
#[yew::hook]
pub(super) fn use_placement(
    stage: &NodeRef,
    view: &StageView,
    unmeasured: (i32, i32),
    is_readable: bool,
) -> Rc<Placement> {
    let size = use_state_eq(|| unmeasured);
    use_size(stage, size.setter());
    let ids: Vec<NodeId> = view.nodes.iter().map(|node| node.id).collect();
    // Until the code that moves the sides has loaded, only the cards' labels show them.
    let sides = if deferred::is_loaded() { view.network.sides.clone() } else { Vec::new() };
    let is_stale = view.last_requests.iter().flatten().map(|last| last.missed.is_some()).max();
    let clients = is_stale.map(|is_stale| (view.settings.has_other_clients(), is_stale));
    let inputs = (*size, ids, sides, clients, is_readable);
    use_memo(inputs, |((width, height), ids, sides, clients, is_readable)| {
        let whole = if *width == 0 || *height == 0 {
            // The stage was not measured yet, so there is no place for a card.
            Layout::default()
        } else if *is_readable {
            readable_layout(f64::from(*width), f64::from(*height), ids)
        } else {
            Layout::new(f64::from(*width), f64::from(*height), ids)
        };
        let apart = if sides.is_empty() {
            None
        } else if *is_readable {
            sides::apart_and_readable(&whole, sides)
        } else {
            sides::apart(&whole, sides)
        };
        let cracks = apart.as_ref().map_or(Vec::new(), |apart| sides::cracks(apart, sides)).into();
        let cards = apart.as_ref().unwrap_or(&whole);
        let layout = match *clients {
            Some((has_others, is_stale)) => with_large_clients(cards, has_others, is_stale),
            None => cards.clone(),
        };
        Placement { layout: Rc::new(layout), is_apart: apart.is_some(), whole, cracks }
    })
}
