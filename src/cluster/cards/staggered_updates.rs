//! Spreads the changes of many cards over several renders.
//!
//! With busy clients every card has new values and entries all the time, and laying them all out
//! takes longer than a frame. So while a large cluster plays, its cards take turns. A new role,
//! term or status never waits. Neither does a leader, or its followers would seem to be ahead of
//! it.

use std::cell::RefCell;
use std::rc::Rc;

use gloo_timers::callback::Timeout;
use kvorum_playground::view::{NodeView, RoleView};
use kvorum_render::data::StoreRows;
use yew::{UseForceUpdateHandle, use_force_update, use_mut_ref};

/// The content of a card.
pub(in crate::cluster) type Content = (Rc<NodeView>, StoreRows);

/// The contents to render now, in the order of `latest`. Without `take_turns` they are the latest
/// ones.
#[yew::hook]
pub(in crate::cluster) fn use_staggered_updates(
    latest: Vec<Content>,
    take_turns: bool,
) -> Vec<Content> {
    let (turns, render) = (use_mut_ref(Turns::default), use_force_update());
    if take_turns {
        return next_turn(&turns, latest, render);
    }
    turns.take();
    latest
}

#[inline(never)]
fn next_turn(
    turns: &Rc<RefCell<Turns>>,
    latest: Vec<Content>,
    render: UseForceUpdateHandle,
) -> Vec<Content> {
    /// If no render follows within this time, all cards catch up. It is longer than the frame
    /// scheduler's longest delay.
    const CATCH_UP_MS: u32 = 600;
    // The timeout belongs to the turns, so it must not keep them alive.
    let weak = Rc::downgrade(turns);
    let catch_up = move || {
        if let Some(turns) = weak.upgrade() {
            turns.borrow_mut().shown.clear();
            render.force_update();
        }
    };
    let mut turns = turns.borrow_mut();
    let is_behind = turns.advance(latest);
    turns.catch_up = is_behind.then(|| Timeout::new(CATCH_UP_MS, catch_up));
    turns.shown.clone()
}

#[derive(Default)]
struct Turns {
    shown: Vec<Content>,
    /// The index of the card whose turn is next.
    next: usize,
    catch_up: Option<Timeout>,
}

impl Turns {
    /// Every card has its turn within this many renders.
    const MAX_RENDERS: usize = 8;
    /// In each render, at least this many cards may change.
    const MIN_CARDS: usize = 2;

    /// Shows `latest`, except on the cards that must wait. Returns whether there are any.
    fn advance(&mut self, latest: Vec<Content>) -> bool {
        let before = std::mem::replace(&mut self.shown, latest);
        let (count, first) = (self.shown.len(), self.next);
        let mut left = count.div_ceil(Self::MAX_RENDERS).max(Self::MIN_CARDS);
        let mut is_behind = false;
        for index in (first..first + count).map(|index| index % count) {
            let new = &mut self.shown[index];
            let Some(old) = before.get(index).filter(|old| may_wait(old, new)) else { continue };
            if left > 0 {
                left -= 1;
                self.next = index + 1;
            } else {
                *new = old.clone();
                is_behind = true;
            }
        }
        is_behind
    }
}

/// Whether a card has changed, but its node is in the same state and does not lead.
fn may_wait((old, old_rows): &Content, (new, new_rows): &Content) -> bool {
    let state = |node: &NodeView| {
        let faults = (node.disk, node.failure.is_some());
        (node.id, node.status, node.role, node.term, node.voted_for, node.votes, faults)
    };
    let leads = matches!(new.role, Some(RoleView::Leader | RoleView::OldLeader));
    (!Rc::ptr_eq(old, new) || old_rows != new_rows) && state(old) == state(new) && !leads
}

#[cfg(test)]
mod tests {
    use kvorum_playground::Playground;
    use kvorum_playground::view::Status;
    use kvorum_raft::NodeId;

    use super::*;

    /// Cards whose logs all have this length.
    fn cards(count: usize, log_len: u64) -> Vec<Content> {
        let node = Playground::new(1, 1).view().nodes.remove(0);
        let card = |id| {
            (Rc::new(NodeView { id: NodeId(id), log_len, ..node.clone() }), StoreRows::default())
        };
        (1..).take(count).map(card).collect()
    }

    fn lengths(turns: &Turns) -> Vec<u64> {
        turns.shown.iter().map(|(node, _)| node.log_len).collect()
    }

    #[test]
    fn few_cards_change_in_a_render_and_none_waits_long() {
        for (count, changed, lag) in [(1, 1, 0), (2, 2, 0), (5, 2, 2), (17, 3, 5), (51, 7, 7)] {
            let mut turns = Turns::default();
            assert!(!turns.advance(cards(count, 0)), "the first render shows all");
            for now in 1..30 {
                assert_eq!(turns.advance(cards(count, now)), lag > 0);
                let shown = lengths(&turns);
                assert_eq!(
                    shown.iter().filter(|&&length| length == now).count(),
                    changed,
                    "{shown:?}"
                );
                assert!(shown.iter().all(|length| now - length <= lag), "{shown:?}");
            }
        }
    }

    #[test]
    fn cards_that_have_caught_up_take_no_turn() {
        let (mut turns, latest) = (Turns::default(), cards(5, 1));
        turns.advance(cards(5, 0));
        assert_eq!([(); 3].map(|()| turns.advance(latest.clone())), [true, true, false]);
        assert_eq!(lengths(&turns), [1; 5]);
    }

    #[test]
    fn a_leader_never_waits() {
        for leader in 0..5 {
            let mut turns = Turns::default();
            for now in 0..10 {
                let mut latest = cards(5, now);
                Rc::make_mut(&mut latest[leader].0).role = Some(RoleView::Leader);
                turns.advance(latest);
                let shown = lengths(&turns);
                assert!(
                    shown[leader] == now && shown.iter().all(|length| now - length <= 1),
                    "{shown:?}"
                );
            }
        }
    }

    #[test]
    fn a_new_state_or_node_does_not_wait() {
        let changes: [fn(&mut NodeView); 4] = [
            |node| node.status = Status::Down,
            |node| node.role = None,
            |node| node.term += 1,
            |node| node.id = NodeId(9),
        ];
        for change in changes {
            let (mut turns, mut latest) = (Turns::default(), cards(6, 1));
            turns.advance(cards(5, 0));
            change(Rc::make_mut(&mut latest[4].0));
            turns.advance(latest);
            assert_eq!(lengths(&turns), [1, 1, 0, 0, 1, 1]);
            assert!(!turns.advance(Vec::new()) && turns.shown.is_empty());
        }
    }
}
