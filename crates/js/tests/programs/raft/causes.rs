//! A report leads from the line that did the harm to the line that has the mistake.

use kvorum_diagnosis::{Explanation, explain};
use kvorum_sim::check::WrongStep;

use super::mistakes::RAFT;
use super::searched;
use super::styles::{edited, raft};

/// The wrong step that the steered search finds in a program, and its explanation.
fn explained(program: &str) -> (WrongStep, Explanation) {
    let search = searched(program, 0, 60_000);
    let run = search.finding().expect("a finding");
    let step = run.report.wrong_step.clone().expect("a wrong step");
    let explanation = explain(&run.recording, run.report.events, &step);
    (step, explanation)
}

fn explained_edit(name: &str, edit: (&str, &str)) -> (WrongStep, Explanation) {
    explained(&edited(raft(name), &[edit]))
}

fn lines(explanation: &Explanation) -> Vec<u32> {
    explanation.causes.iter().map(|cause| cause.line).collect()
}

#[test]
fn the_comparison_behind_a_variable_comes_first() {
    let (step, why) = explained_edit("big-switch", ("lastLogTerm > my", "lastLogTerm >= my"));
    assert_eq!((step.lines[0].0, why.causes[0].line), (91, 88), "{why:?}");
    assert_eq!(why.causes[0].part, "this evaluated to true");
    assert!(why.causes[0].text.starts_with("const upToDate = "), "{why:?}");
}

#[test]
fn an_early_return_that_was_not_taken_is_named_in_a_pure_helper() {
    let (step, why) = explained_edit("pure-helpers", ("ayes.length * 2", "(ayes.length + 1) * 2"));
    assert_eq!((step.lines[0].0, &lines(&why)[..2]), (172, &[81, 83][..]), "{why:?}");
    assert_eq!(why.causes[1].part, "this condition was false");
    assert!(why.stack_lines_to_show(&step).len() + why.causes.len() <= 4, "{why:?}");
}

#[test]
fn an_expression_of_several_lines_is_quoted_whole() {
    let edit = (
        "upToDate = msg.lastLogTerm > myLastTerm ||",
        "upToDate =\n msg.lastLogTerm >= myLastTerm ||\n",
    );
    let (_, why) = explained_edit("big-switch", edit);
    assert_eq!((why.causes[0].line, why.causes[0].last_line), (88, 90), "{why:?}");
    assert!(why.causes[0].text.ends_with("msg.lastLogIndex >= last);"), "{why:?}");
}

#[test]
fn an_entry_that_is_not_compared_is_seen_in_a_program_with_no_op_entries() {
    let edit = (" || this.log[msg.prevIndex].term !== msg.prevTerm", "");
    let (step, why) = explained_edit("big-switch", edit);
    assert!(step.what.starts_with("accepts entries that follow entry"), "{step}");
    assert!(step.what.ends_with("is not the leader's"), "{step}");
    assert!(lines(&why).contains(&124), "{why:?}");
}

#[test]
fn entries_of_an_old_term_are_seen_without_a_known_response() {
    let edit = ("if (m.epoch < epoch) return", "if (m.epoch < -epoch) return");
    let (step, why) = explained_edit("handler-table", edit);
    assert!(step.what.ends_with("which is over"), "{step}");
    assert!(lines(&why).contains(&137), "{why:?}");
}

#[test]
fn a_wrong_answer_is_traced_to_the_line_that_applied_an_entry() {
    let (_, why) =
        explained_edit("big-switch", ("before === command.from", "before !== command.from"));
    assert!(why.background.as_ref().is_some_and(|it| it.contains("as if entry")), "{why:?}");
    assert_eq!(why.causes[0].line, 185, "{why:?}");
}

#[test]
fn a_wrong_answer_shows_the_line_that_wrote_to_the_store() {
    let (_, why) = explained_edit("ticking-class", ("type === \"delete\"", "type !== \"delete\""));
    assert!(lines(&why).contains(&225), "{why:?}");
}

#[test]
fn a_field_that_is_not_restored_is_traced_to_those_that_are() {
    let (step, why) = explained_edit("big-switch", ("this.log = node.saved.log;", ""));
    assert_eq!((step.lines[0].0, lines(&why)), (41, vec![44, 43, 42]), "{why:?}");
}

#[test]
fn a_match_index_of_an_earlier_term_is_traced_to_the_election() {
    let (_, why) = explained(&edited(RAFT, &[("matchIndex[peer] = 0", "matchIndex[peer] ??= 0")]));
    let is_said =
        |it: &String| it.contains("`matchIndex.n") && it.ends_with("from an earlier term");
    assert!(why.background.as_ref().is_some_and(is_said), "{why:?}");
    assert!(why.causes[0].text.contains("??= 0"), "{why:?}");
}

#[test]
fn a_vote_that_is_saved_and_not_restored_is_blamed_on_the_start() {
    // In a list of its own, the vote on the disk can't be read.
    let hidden = ("save([this.term, this.vote,", "save([this.term, [this.vote],");
    let program = edited(raft("ticking-class"), &[hidden, ("saved !== null", "saved === 0")]);
    let (step, why) = explained(&program);
    assert!(step.what.contains("but doesn't restore it after a restart"), "{step}");
    assert_eq!((step.lines[0].0, why.causes[0].line), (43, 44), "{why:?}");
}

fn says(explanation: &Explanation, ending: &str) -> bool {
    explanation.background.as_ref().is_some_and(|it| it.ends_with(ending))
}

#[test]
fn a_condition_that_skips_a_save_is_named() {
    let (_, why) = explained_edit("big-switch", ("entries.length > 0", "entries.length > 1"));
    assert!(lines(&why).contains(&134), "{why:?}");
}

#[test]
fn a_commit_of_an_unsaved_entry_is_traced_to_its_append() {
    let edit = ("action });\n      this.writeToDisk(node);", "action });\n");
    let (_, why) = explained_edit("ticking-class", edit);
    assert!(says(&why, "but hasn't saved it"), "{why:?}");
    assert_eq!(why.causes[0].line, 77, "{why:?}");
}

#[test]
fn votes_of_an_earlier_election_are_traced_to_the_beginning_of_this_one() {
    // A candidate that does not count itself would stall first.
    let counts_itself = ("this.votes.add(from);", "this.votes.add(from).add(node.id);");
    let edits = [("this.votes = new Set([node.id]);", ""), counts_itself];
    let (_, why) = explained(&edited(raft("big-switch"), &edits));
    assert!(says(&why, "without resetting `votes`"), "{why:?}");
    assert_eq!(why.causes[0].line, 58, "{why:?}");
}

#[test]
fn a_tally_that_is_added_to_instead_of_reset_is_named() {
    let (_, why) = explained_edit(
        "big-switch",
        ("this.votes = new Set([node.id]);", "this.votes.add(node.id);"),
    );
    assert!(why.causes[0].text.starts_with("this.votes.add(node.id)"), "{why:?}");
}

#[test]
fn a_second_vote_of_a_candidate_is_traced_to_its_request_for_votes() {
    let (_, why) = explained_edit("handler-table", ("disk.choice = node.id;", ""));
    assert!(why.background.as_ref().is_some_and(|it| it.contains("asked for votes")), "{why:?}");
    assert_eq!(why.causes[0].line, 44, "{why:?}");
}

#[test]
fn the_test_of_a_commands_type_is_not_taken_for_the_dispatch_of_a_message() {
    let (_, why) = explained_edit("big-switch", ("type === \"delete\"", "type !== \"delete\""));
    assert!(lines(&why).contains(&186), "{why:?}");
}

#[test]
fn a_constant_condition_is_named_and_an_endless_loop_is_not() {
    let rule = "this.termOf(idx) === this.term && this.isMajority(node, holders)";
    let endless = ("let holders = 1;", "let holders = 1; while (true) break;");
    let (_, why) = explained(&edited(raft("ticking-class"), &[(rule, "true"), endless]));
    assert!(why.causes[0].line == 211 && !lines(&why).contains(&207), "{why:?}");
}

#[test]
fn an_outdated_vote_is_traced_to_the_comparison_of_terms() {
    let edit = (
        "\"campaign\" || m.epoch !== disk.epoch) return;",
        "\"campaign\" || m.epoch !== disk.epoch) {}",
    );
    let (_, why) = explained_edit("handler-table", edit);
    assert!(lines(&why).contains(&127), "{why:?}");
}

#[test]
fn a_follower_that_appends_a_request_is_traced_to_the_test_of_its_role() {
    let goes_on = [
        ("leaderId);\n      return;", "leaderId);\n"),
        (
            "op });\n    this.persist(node);\n    this.broadcast(node);",
            "op });\n    this.persist(node);\n",
        ),
    ];
    let (step, why) = explained(&edited(raft("big-switch"), &goes_on));
    assert!(step.what.ends_with("even though it isn't the leader"), "{step}");
    assert_eq!((step.lines[0].0, why.causes[0].line), (171, 166), "{why:?}");
}

#[test]
fn a_refusal_that_counts_is_traced_to_the_condition_of_the_tally() {
    let (step, why) = explained_edit("handler-table", ("m.yes && ", ""));
    assert!(step.what.ends_with("has refused its vote"), "{step}");
    assert_eq!(why.causes[0].line, 128, "{why:?}");
}

#[test]
fn a_node_that_keeps_its_role_is_traced_to_a_test_after_the_new_term() {
    let demotion = "\n    if (this.status === FOLLOWER) this.status = FOLLOWER;\n";
    let edit = (
        "this.status = FOLLOWER;\n    this.term = term;\n",
        &*format!("this.term = term;{demotion}"),
    );
    let (step, why) = explained_edit("ticking-class", edit);
    assert!(step.what.ends_with("but does not become a follower"), "{step}");
    assert_eq!((step.lines[0].0, why.causes[0].line), (104, 105), "{why:?}");
}

#[test]
fn a_request_that_is_in_the_log_twice_is_traced_to_its_second_execution() {
    let (_, why) = explained_edit("handler-table", (" || app.outcomes.has(rid)", ""));
    assert!(says(&why, "which repeats an earlier request, had taken effect again"), "{why:?}");
}
