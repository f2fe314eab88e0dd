//! Closing dialogs and explanations.

use kvorum_playground::Input;
use kvorum_raft::NodeId;
use kvorum_script::Question;

use super::paused_after;
use crate::model::Event;
use crate::model::keys::Shortcut;
use crate::model::layout::appearance::AppearanceMessage;
use crate::model::layout::screen::Drawer;

#[test]
fn closing_an_explanation_resumes_playback_unless_the_user_has_stepped() {
    for (has_stepped, resumes) in [(false, true), (true, false)] {
        let mut world = paused_after(&[], false);
        world.send(Input::Play);

        world.send(Event::Why(NodeId(1), Question::Role(1)));
        assert!(!world.state.playground.is_playing());
        if has_stepped {
            world.send(Input::Step);
        }

        // Toggling the drawer closes the explanation.
        world.send(AppearanceMessage::Drawer(Drawer::Details));
        assert_eq!(world.state.playground.is_playing(), resumes);
    }
}

#[test]
fn escape_closes_a_dialog_that_is_not_rendered_yet() {
    let mut world = paused_after(&[], false);
    world.send(Shortcut::Help);

    world.send(Event::Escape { has_sheet: false });

    assert_eq!(world.state.panels.dialog, None);
}
