//! The default keyboard shortcuts.

use kvorum_playground::view::{NodeView, RoleView, Status};
use kvorum_raft::NodeId;
use kvorum_sim::cluster::Action;

use super::follower;
use crate::features::course::guide::request_for_key;
use crate::model::keys::keymap::Keymap;
use crate::model::keys::{Focus, KEYS, NODE_KEYS, NodeKey, Shortcut, node_key};

/// Returns the shortcut that `key` triggers on its own.
fn press(key: &str, focus: Focus) -> Option<Shortcut> {
    Keymap::default().shortcut(key, focus, false)
}

/// Returns the shortcut that `key` triggers while Ctrl is held down.
fn press_with_ctrl(key: &str, focus: Focus) -> Option<Shortcut> {
    Keymap::default().shortcut(key, focus, true)
}

#[test]
fn space_plays_or_pauses_unless_the_focused_control_needs_it() {
    for focus in [Focus::Elsewhere, Focus::Pressable, Focus::Adjustable] {
        assert_eq!(press(" ", focus), Some(Shortcut::PlayOrPause), "{focus:?}");
    }

    assert_eq!(press(" ", Focus::Text), None, "it types a space");
    assert_eq!(press(" ", Focus::Choice), None, "it checks a box or chooses a menu item");
}

#[test]
fn shortcuts_work_while_a_button_has_the_focus() {
    assert_eq!(press("?", Focus::Pressable), Some(Shortcut::Help));
    assert_eq!(press("+", Focus::Pressable), Some(Shortcut::Faster));
    assert_eq!(press("ArrowRight", Focus::Pressable), Some(Shortcut::Step));
}

#[test]
fn keys_that_move_a_focused_slider_trigger_no_shortcut() {
    for key in ["+", "-", "ArrowLeft", "ArrowRight"] {
        assert_eq!(press(key, Focus::Adjustable), None, "{key}");
    }
}

#[test]
fn ctrl_a_is_left_to_the_browser() {
    assert_eq!(press_with_ctrl("a", Focus::Elsewhere), None);
}

#[test]
fn ctrl_k_opens_the_command_palette_even_in_a_text_field() {
    assert_eq!(press_with_ctrl("k", Focus::Text), Some(Shortcut::Commands));
}

#[test]
fn ctrl_z_undoes_an_action_except_in_a_text_field() {
    assert_eq!(press_with_ctrl("z", Focus::Elsewhere), Some(Shortcut::Undo));
    assert_eq!(press_with_ctrl("z", Focus::Text), None, "the field has its own undo");
}

#[test]
fn a_digit_selects_the_node_with_that_number() {
    assert_eq!(press("7", Focus::Elsewhere), Some(Shortcut::Node(NodeId(7))));
}

#[test]
fn k_on_a_card_kills_a_running_node_and_restarts_a_dead_one() {
    let leader = NodeView { role: Some(RoleView::Leader), ..follower(3) };
    let dead = NodeView { status: Status::Down, ..follower(3) };

    assert_eq!(node_key("k", &leader), Some(NodeKey::Act(Action::Kill(NodeId(3)))));
    assert_eq!(node_key("k", &dead), Some(NodeKey::Act(Action::Restart(NodeId(3)))));
}

#[test]
fn t_on_a_card_times_out_a_follower_but_not_a_leader() {
    assert_eq!(node_key("t", &follower(3)), Some(NodeKey::Act(Action::Timeout(NodeId(3)))));

    // The card still consumes the key, which would otherwise change the app's theme.
    let leader = NodeView { role: Some(RoleView::Leader), ..follower(3) };
    assert_eq!(node_key("t", &leader), Some(NodeKey::Nothing));
}

#[test]
fn a_card_leaves_keys_that_it_does_not_use_to_the_app() {
    let leader = NodeView { role: Some(RoleView::Leader), ..follower(3) };

    assert_eq!(node_key("z", &leader), None);
}

#[test]
fn the_help_dialog_lists_exactly_the_letters_that_a_card_handles() {
    let node = follower(1);

    for letter in 'a'..='z' {
        let key = letter.to_string();
        let is_listed = NODE_KEYS.iter().any(|(keys, _)| *keys == key);
        assert_eq!(node_key(&key, &node).is_some(), is_listed, "{key}");
    }
}

#[test]
fn no_key_is_bound_to_two_shortcuts() {
    let mut bound = Vec::new();
    for key in KEYS.iter().flat_map(|row| row.keys.iter().copied()) {
        assert!(!bound.contains(&key), "{key} is bound twice");
        bound.push(key);
    }
}

#[test]
fn escape_does_not_end_a_lesson_because_remotes_send_it() {
    assert_eq!(request_for_key("Escape", Focus::Elsewhere), None);
}
