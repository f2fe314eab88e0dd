//! Spreads the updates of many cards over several renders.
//!
//! When clients are busy, every card gets new values and entries all the time, and laying them all
//! out takes longer than a frame. So while a large cluster is playing, its cards take turns. A new
//! role, term, or status always shows up immediately. So does any change to a leader, because its
//! followers would otherwise appear to be ahead of it.

use std::cell::RefCell;
use std::rc::Rc;

use gloo_timers::callback::Timeout;
use kvorum_playground::view::{NodeView, RoleView};
use kvorum_render::content::StoreRows;
use yew::{UseForceUpdateHandle, use_force_update, use_mut_ref};

/// If nothing else causes a render within this time, all cards catch up. It's longer than the frame
/// scheduler's longest delay, so the timer doesn't fire between ordinary frames.
const CATCH_UP_MS: u32 = 600;

/// The node that a card shows, and its rows of keys and values.
pub(in crate::cluster) type CardContent = (Rc<NodeView>, StoreRows);

/// Returns what each card should show in this render, in the same order as `latest`. If
/// `take_turns` is set, some cards may keep their previous contents for a few renders.
#[yew::hook]
pub(in crate::cluster) fn use_staggered_updates(
    latest: Vec<CardContent>,
    take_turns: bool,
) -> Vec<CardContent> {
    let turns = use_mut_ref(Turns::default);
    let rerender = use_force_update();
    if take_turns {
        return next_turn(&turns, latest, rerender);
    }

    // Forget the old contents and cancel the catch-up timer.
    turns.take();
    latest
}

/// Updates the cards whose turn it is, and returns what every card should show. If any card is left
/// behind, a timer brings it up to date in case this is the last render for a while.
#[inline(never)]
fn next_turn(
    turns: &Rc<RefCell<Turns>>,
    latest: Vec<CardContent>,
    rerender: UseForceUpdateHandle,
) -> Vec<CardContent> {
    // `Turns` owns the timer, so a strong reference here would create a cycle.
    let weak_turns = Rc::downgrade(turns);
    let catch_up = move || {
        if let Some(turns) = weak_turns.upgrade() {
            // With no old contents to keep, every card shows its latest.
            turns.borrow_mut().shown.clear();
            rerender.force_update();
        }
    };

    let mut turns = turns.borrow_mut();
    let is_behind = turns.advance(latest);
    turns.catch_up_timer = is_behind.then(|| Timeout::new(CATCH_UP_MS, catch_up));
    turns.shown.clone()
}

/// Tracks what each card is showing and which card gets to update next.
#[derive(Default)]
struct Turns {
    shown: Vec<CardContent>,
    /// The index of the card whose turn is next, modulo the number of cards.
    next_card: usize,
    catch_up_timer: Option<Timeout>,
}

impl Turns {
    /// Every card gets a turn within this many renders.
    const MAX_RENDERS_PER_ROUND: usize = 8;
    const MIN_TURNS_PER_RENDER: usize = 2;

    /// Replaces the shown contents with `latest`, except on the cards that have to wait for their
    /// turn. Returns whether any card was left behind.
    fn advance(&mut self, latest: Vec<CardContent>) -> bool {
        let previous = std::mem::replace(&mut self.shown, latest);
        let card_count = self.shown.len();
        let mut turns_left =
            card_count.div_ceil(Self::MAX_RENDERS_PER_ROUND).max(Self::MIN_TURNS_PER_RENDER);

        // Go around the cards once, starting where the previous render left off.
        let first_card = self.next_card;
        let mut is_behind = false;
        for offset in 0..card_count {
            let index = (first_card + offset) % card_count;

            // New cards, unchanged cards, and urgent changes don't use up a turn.
            let Some(old) = previous.get(index) else { continue };
            if !may_wait(old, &self.shown[index]) {
                continue;
            }

            if turns_left > 0 {
                turns_left -= 1;
                self.next_card = index + 1;
            } else {
                self.shown[index] = old.clone();
                is_behind = true;
            }
        }
        is_behind
    }
}

/// Whether a card has changed in a way that can wait for its turn, such as by gaining an entry.
fn may_wait((old, old_rows): &CardContent, (new, new_rows): &CardContent) -> bool {
    let has_changed = !Rc::ptr_eq(old, new) || old_rows != new_rows;
    let has_urgent_change = old.id != new.id
        || old.status != new.status
        || old.role != new.role
        || old.term != new.term
        || old.voted_for != new.voted_for
        || old.votes != new.votes
        || old.disk != new.disk
        || old.failure.is_some() != new.failure.is_some();
    // If a leader waited, its followers would appear to be ahead of it.
    let is_leader = matches!(new.role, Some(RoleView::Leader | RoleView::OldLeader));

    has_changed && !has_urgent_change && !is_leader
}

#[cfg(test)]
mod tests {
    use kvorum_playground::Playground;
    use kvorum_playground::view::Status;
    use kvorum_raft::NodeId;

    use super::*;

    /// Builds `count` cards whose logs all have `log_len` entries.
    fn cards(count: usize, log_len: u64) -> Vec<CardContent> {
        let node = Playground::new(1, 1).view().nodes.remove(0);
        let card = |id| {
            (Rc::new(NodeView { id: NodeId(id), log_len, ..node.clone() }), StoreRows::default())
        };
        (1..).take(count).map(card).collect()
    }

    fn shown_log_lengths(turns: &Turns) -> Vec<u64> {
        turns.shown.iter().map(|(node, _)| node.log_len).collect()
    }

    #[test]
    fn each_render_updates_a_few_cards_and_none_lags_far_behind() {
        // A render updates an eighth of the cards, rounded up, but at least two.
        for (count, updated_cards, max_lag) in
            [(1, 1, 0), (2, 2, 0), (5, 2, 2), (17, 3, 5), (51, 7, 7)]
        {
            let mut turns = Turns::default();
            assert!(!turns.advance(cards(count, 0)), "the first render shows all");

            // Every log grows by one entry per render, so its length shows when its card was
            // updated.
            for latest_len in 1..30 {
                assert_eq!(turns.advance(cards(count, latest_len)), max_lag > 0);

                let shown = shown_log_lengths(&turns);
                assert_eq!(
                    shown.iter().filter(|&&length| length == latest_len).count(),
                    updated_cards,
                    "{shown:?}"
                );
                assert!(shown.iter().all(|length| latest_len - length <= max_lag), "{shown:?}");
            }
        }
    }

    #[test]
    fn cards_catch_up_once_the_changes_stop() {
        let (mut turns, latest) = (Turns::default(), cards(5, 1));
        turns.advance(cards(5, 0));

        // Five cards need three renders, at two per render.
        assert_eq!([(); 3].map(|()| turns.advance(latest.clone())), [true, true, false]);
        assert_eq!(shown_log_lengths(&turns), [1; 5]);
    }

    #[test]
    fn the_leaders_card_is_updated_in_every_render() {
        for leader in 0..5 {
            let mut turns = Turns::default();

            // Every log grows by one entry per render.
            for latest_len in 0..10 {
                let mut latest = cards(5, latest_len);
                Rc::make_mut(&mut latest[leader].0).role = Some(RoleView::Leader);
                turns.advance(latest);

                // The four followers take turns in pairs, so they lag by at most one render.
                let shown = shown_log_lengths(&turns);
                assert!(
                    shown[leader] == latest_len
                        && shown.iter().all(|length| latest_len - length <= 1),
                    "{shown:?}"
                );
            }
        }
    }

    #[test]
    fn an_urgent_change_or_a_new_card_is_shown_immediately() {
        let changes: [fn(&mut NodeView); 4] = [
            |node| node.status = Status::Down,
            |node| node.role = None,
            |node| node.term += 1,
            |node| node.id = NodeId(9),
        ];

        for change in changes {
            let (mut turns, mut latest) = (Turns::default(), cards(6, 1));
            turns.advance(cards(5, 0));

            // All logs grow, the fifth card changes urgently, and a sixth card appears.
            change(Rc::make_mut(&mut latest[4].0));
            turns.advance(latest);

            // The first two cards get this render's turns, so only the next two wait.
            assert_eq!(shown_log_lengths(&turns), [1, 1, 0, 0, 1, 1]);

            // Removing cards doesn't wait either.
            assert!(!turns.advance(Vec::new()) && turns.shown.is_empty());
        }
    }
}
