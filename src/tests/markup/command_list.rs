//! The command palette's list of commands, and how typing filters it.

use std::rc::Rc;

use expect_test::expect;
use kvorum_course::{CHALLENGES, LESSONS};
use kvorum_determinism::text::counts::counted;
use kvorum_determinism::time::RealTime;
use kvorum_playground::view::NodeView;
use kvorum_playground::{Input, Playground, Speed};

use super::follower;
use crate::app::commands::list::{
    Command, CommandAction, commands, completion_rows, matching_commands,
};
use crate::model::keys::keymap::Keymap;

/// The commands for a cluster that consists of n1 and n2.
fn all_commands() -> Vec<Command> {
    commands(&[Rc::new(follower(1)), Rc::new(follower(2))], &Keymap::default())
}

fn matching_labels(query: &str) -> Vec<String> {
    matching_commands(all_commands(), query).into_iter().map(|command| command.label).collect()
}

#[test]
fn a_query_matches_whole_or_partial_words_in_any_order() {
    expect!["Kill n2"].assert_eq(&matching_labels("n2 kil").join("\n"));
    expect!["Isolate n2 from all other nodes"].assert_eq(&matching_labels("isolate n2").join("\n"));
}

#[test]
fn a_query_can_match_a_word_that_is_not_in_the_label() {
    let labels = matching_labels("partition from");

    assert!(labels.iter().any(|label| label == "Split network: separate n1 from n2"), "{labels:?}");
}

#[test]
fn an_empty_query_matches_every_command() {
    assert_eq!(matching_labels("").len(), all_commands().len());
}

#[test]
fn an_unknown_word_matches_no_command() {
    assert!(matching_labels("nonsense").is_empty());
}

#[test]
fn every_lesson_and_challenge_has_a_command() {
    assert_eq!(matching_labels("lesson:").len(), LESSONS.len());

    // The search also finds the command that builds a challenge, so filter that out.
    let mut challenges = matching_labels("challenge:");
    challenges.retain(|label| label.starts_with("Challenge: "));
    assert_eq!(challenges.len(), CHALLENGES.len());
}

#[test]
fn each_completion_row_finishes_the_last_word_of_the_line() {
    let rows = completion_rows("kill n", vec!["n1".to_string(), "n2".to_string()]);

    let actions: Vec<CommandAction> = rows.into_iter().map(|row| row.action).collect();
    let complete_to = |line: &str| CommandAction::Complete(line.to_string());
    assert_eq!(actions, [complete_to("kill n1 "), complete_to("kill n2 ")]);
}

#[test]
fn the_number_of_commands_is_pluralized() {
    let counts = [0, 1, 2].map(|number| counted(number, "command", "commands"));

    assert_eq!(counts, ["0 commands", "1 command", "2 commands"]);
}

/// A cluster in which n1 is the leader, n2 is paused, and n3 is down, so that the palette offers
/// the commands for each of those states.
fn cluster_with_faults() -> Playground {
    let mut playground = Playground::new(3, 1);
    let script = "timeout n1\nwait leader\nset color blue\nwait agree\nkill n3\npause n2";
    playground.apply(Input::Speed(Speed::UNBOUNDED)).expect("a speed");
    playground.apply(Input::Console(script.to_string())).expect("a script");
    while playground.script_progress().is_some() {
        playground.apply(Input::Advance(RealTime::from_micros(1))).expect("time passes");
    }
    playground
}

#[test]
fn the_console_accepts_every_line_that_the_palette_offers() {
    let nodes: Vec<Rc<NodeView>> =
        cluster_with_faults().view().nodes.into_iter().map(Rc::new).collect();

    let mut line_count = 0;
    for command in commands(&nodes, &Keymap::default()) {
        if let CommandAction::Line(line) = command.action {
            assert_eq!(cluster_with_faults().apply(Input::Console(line.clone())), Ok(()), "{line}");
            line_count += 1;
        }
    }

    assert!(line_count > 20, "only {line_count} lines were checked");
}
