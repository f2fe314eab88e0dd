//! Tests for confirming and undoing changes to a live store.

use expect_test::expect;
use kvorum_playground::Input;

use super::action;
use super::store::{
    ORDER_PAID_DUMP, caption, catch_up, open_shop, run_frames, send_and_confirm, server,
};
use super::world::World;
use crate::model::Event;
use crate::model::keys::Shortcut;
use crate::model::notice::Offer;
use crate::model::run::confirmation::Confirmation;

#[test]
fn start_over_and_its_undo_both_require_confirmation_even_after_a_reload() {
    let mut world = open_shop();

    for (key, before, after) in
        [(Shortcut::StartOver, ORDER_PAID_DUMP, ""), (Shortcut::Undo, "", ORDER_PAID_DUMP)]
    {
        world.send_and_settle(key);
        assert!(world.state.pending_confirmation().is_some());
        assert_eq!(server(&mut world).ask("dump"), before);

        world.send_and_settle(Event::Confirmed);
        assert_eq!(server(&mut world).ask("dump"), after);

        world.reload_and_settle();
        assert!(!world.state.can_go_back(), "Back never replaces the store");
    }
}

#[test]
fn undo_still_restores_the_store_after_an_action_on_the_new_one() {
    let mut world = open_shop();
    world.send_and_settle(Shortcut::StartOver);
    world.send_and_settle(Event::Confirmed);

    send_and_confirm(&mut world, Input::Act(action("kill n1")));
    run_frames(&mut world, 10);
    assert_eq!(server(&mut world).playground.recording().actions.len(), 1);

    world.send_and_settle(Shortcut::Undo);
    world.send_and_settle(Event::Confirmed);
    assert_eq!(server(&mut world).ask("dump"), ORDER_PAID_DUMP);
}

#[test]
fn an_action_that_costs_the_store_its_majority_waits_for_confirmation() {
    let mut world = open_shop();

    send_and_confirm(&mut world, Input::Act(action("kill n1")));

    // The store records its original write and `kill n1`, but not `kill n2` yet.
    world.send(Input::Act(action("kill n2")));
    run_frames(&mut world, 5);
    assert_eq!(world.state.pending_confirmation(), Some(Confirmation::Majority));
    assert_eq!(server(&mut world).playground.recording().actions.len(), 2);

    world.send(Event::Confirmed);
    run_frames(&mut world, 5);
    assert_eq!(server(&mut world).playground.recording().actions.len(), 3);
}

#[test]
fn a_tabs_first_change_to_the_store_waits_for_confirmation_but_a_read_or_a_second_one_does_not() {
    let first_changes: [Event; 4] = [
        Input::Act(action("set order lost")).into(),
        Input::Console("remove n3".into()).into(),
        Shortcut::AddNode.into(),
        Shortcut::RestartLeader.into(),
    ];
    for change in first_changes {
        let mut world = open_shop();
        let action_count = |world: &mut World| {
            run_frames(world, 5);
            server(world).playground.recording().actions.len()
        };

        world.send(Input::Act(action("get order")));
        assert_eq!(action_count(&mut world), 2);

        world.send(change);
        assert_eq!(action_count(&mut world), 2);
        assert_eq!(world.state.pending_confirmation(), Some(Confirmation::Change));

        world.send(Event::Confirmed);
        let count_after_change = action_count(&mut world);
        assert!(count_after_change > 2);

        world.send(Input::Act(action("set other 1")));
        assert_eq!(action_count(&mut world), count_after_change + 1);
    }
}

#[test]
fn every_delete_from_the_store_waits_for_confirmation() {
    let mut world = open_shop();
    send_and_confirm(&mut world, Shortcut::Heal);

    world.send(Input::Act(action("delete order")));
    run_frames(&mut world, 5);
    assert_eq!(world.state.pending_confirmation(), Some(Confirmation::Change));
    assert_eq!(world.state.keys_to_delete()[0].as_str(), "order");
    assert_eq!(server(&mut world).playground.recording().actions.len(), 2);

    world.send(Event::Confirmed);
    run_frames(&mut world, 5);
    assert_eq!(server(&mut world).playground.recording().actions.len(), 3);
}

#[test]
fn undo_never_calls_a_change_to_the_store_undone() {
    let mut world = open_shop();
    send_and_confirm(&mut world, Input::Act(action("delete order")));
    catch_up(&mut world);

    // The second undo happens on the copy, and takes back the write from before the delete.
    for _ in 0..2 {
        world.send(Shortcut::Undo);
        run_frames(&mut world, 2);

        expect!["This copy is from before the last step. The real store hasn't gone back."]
            .assert_eq(&caption(&world.state.playground).expect("a caption"));
    }
}

#[test]
fn undo_says_that_the_store_is_still_offline_and_offers_to_repair_it() {
    let mut notices = Vec::new();
    for fault in ["kill n2", "pause n2", "partition n2"] {
        let mut world = open_shop();
        assert!(!world.state.offers_demonstrations());

        // Two of the three nodes become unavailable.
        for line in ["kill n1", fault] {
            world.send(Input::Act(action(line)));
            world.send(Event::Confirmed);
            run_frames(&mut world, 5);
        }

        world.send(Shortcut::Undo);
        run_frames(&mut world, 5);
        let notice = world.state.notice().expect("a notice about the copy");
        notices.push(format!("{fault}: {}", notice.text));
        assert_eq!(notice.offers, [Offer::RepairStore, Offer::ReturnToStore]);
        assert!(server(&mut world).playground.check_health().is_err());

        world.send(Event::RepairStore);
        run_frames(&mut world, 30);
        assert!(server(&mut world).playground.check_health().is_ok(), "{fault}");
        assert!(world.state.server.shows_store());
    }

    expect![[r#"
        kill n2: You're working on a copy, and the real store is still offline. To bring it back online, Kvorum can restart n2.
        pause n2: You're working on a copy, and the real store is still offline. To bring it back online, Kvorum can resume n2.
        partition n2: You're working on a copy, and the real store is still offline. To bring it back online, Kvorum can heal the network."#]].assert_eq(&notices.join("\n"));
}
