//! Warms up the code by playing the first event of a throwaway cluster, invisibly, before the real
//! cluster's.
//!
//! Chromium compiles a function when it is first called. The first event calls 60 kB of functions,
//! and the first message on the stage needs a canvas, a font and more functions: either can block a
//! slow phone for three frames. The warm-up does the same work layer by layer, each in a short
//! task.

use std::cell::RefCell;
use std::hint::black_box;
use std::mem::ManuallyDrop;
use std::rc::Rc;

use kvorum_playground::{Input, Playground, ViewSource};
use kvorum_sim::cluster::{Cluster, ClusterConfig};

use crate::app::painter::Painter;
use crate::browser::page;

/// The first event of this cluster is a timeout, at which a node sends messages.
const WARM_UP_CLUSTER: ClusterConfig = ClusterConfig { nodes: 2, seed: 0 };

/// Warms up the nodes, then the judges and the history, then the texts, then the drawing. The two
/// small clusters are leaked, because their drop code is in the deferred module.
pub(super) async fn warm_up(painter: Rc<RefCell<Painter>>) {
    page::next_task().await;
    black_box(ManuallyDrop::new(Cluster::new(WARM_UP_CLUSTER)).step());
    page::next_task().await;
    let playground = first_event();
    page::next_task().await;
    black_box((playground.view(), playground.sentences(0).next_back()));
    page::next_task().await;
    painter.borrow_mut().warm_up(playground.traffic());
}

fn first_event() -> ManuallyDrop<Playground> {
    let mut playground =
        ManuallyDrop::new(Playground::new(WARM_UP_CLUSTER.nodes, WARM_UP_CLUSTER.seed));
    // A new cluster always has a next event.
    let _ = playground.apply(Input::Step);
    playground
}

#[cfg(test)]
mod tests {
    #[test]
    fn there_is_a_message_to_draw() {
        assert!(!super::first_event().motion().messages.is_empty());
    }
}
