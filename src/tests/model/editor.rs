//! Opening and closing the code editor.

use super::world::World;
use super::{paused_after, run_state};
use crate::model::features::editor::EditorEvent;
use crate::model::keys::Shortcut;
use crate::model::layout::appearance::AppearanceMessage;
use crate::model::layout::screen::{Drawer, Mode};

/// Opens the editor and waits for its engine to load.
fn open_editor(world: &mut World) {
    world.send(AppearanceMessage::Code);
    world.tick();
    world.settle();
    world.tick();
}

#[test]
fn opening_the_editor_changes_neither_the_cluster_nor_the_open_drawer() {
    let mut world = paused_after(&[], false);
    world.send(AppearanceMessage::Drawer(Drawer::Faults));
    let before = run_state(&world.state);

    // The cluster stays the same, even if the app is reloaded with the editor open.
    open_editor(&mut world);
    world.reload_and_settle();
    world.tick();
    world.settle();
    world.tick();
    assert!(world.state.is_editor_open());
    assert_eq!(run_state(&world.state), before);

    // Closing the editor returns to the drawer that was open before it.
    world.send(AppearanceMessage::Code);
    world.send(AppearanceMessage::Drawer(Drawer::Faults));
    open_editor(&mut world);
    world.send(AppearanceMessage::Code);
    assert_eq!(
        (run_state(&world.state), world.state.appearance.screen.mode),
        (before, Mode::Faults)
    );
}

#[test]
fn closing_the_editor_restores_the_cluster_unless_the_program_was_edited() {
    for is_edited in [false, true] {
        let mut world = paused_after(&["kill n2"], false);
        let before = run_state(&world.state);

        open_editor(&mut world);
        world.send(EditorEvent::Preview(World::program(), None));
        assert_eq!(world.state.playground.program(), Some(World::program()));

        if is_edited {
            world.send(EditorEvent::Edited);
        }
        world.send_and_settle(AppearanceMessage::Code);

        // An edited program keeps running until the user goes back.
        assert_eq!(world.state.can_go_back(), is_edited);
        if is_edited {
            world.send(Shortcut::Back);
        }
        world.settle();
        assert_eq!(run_state(&world.state), before);
    }
}

#[test]
fn back_leaves_a_program_even_after_a_reload() {
    let mut world = World::open("?mode=code", false, 1);
    world.tick();
    world.settle_paused();
    world.tick();

    world.reload_and_settle();
    assert!(world.state.playground.program().is_some());

    // Back leads to the default cluster of five nodes, which accepts a sixth.
    world.send(Shortcut::Back);
    world.tick();
    world.send(Shortcut::AddNode);
    assert_eq!((world.state.shown().view().nodes.len(), world.state.notice()), (6, None));
}
