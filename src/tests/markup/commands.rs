//! Searching the command palette for answers to a student's questions.

use std::rc::Rc;

use expect_test::expect;
use kvorum_course::{CommonQuestion, Entry, Lesson};

use crate::app::commands::list::{Command, CommandAction};
use crate::app::commands::search::{Results, search};
use crate::model::keys::keymap::Keymap;
use crate::model::startup::StartupContext;
use crate::model::{AppState, Event};

fn started_app() -> AppState {
    let mut state =
        AppState::new(StartupContext { has_deferred: true, ..StartupContext::default() });
    state.update(Event::Start);
    state
}

/// Returns the rows for `query`, or the message that the palette shows instead.
fn search_palette(query: &str) -> Result<Vec<Command>, String> {
    palette_results(query).map(|results| results.rows)
}

fn palette_results(query: &str) -> Result<Results, String> {
    let state = started_app();
    let nodes: Vec<_> = state.shown().view().nodes.into_iter().map(Rc::new).collect();
    search(&state, &nodes, &Keymap::default(), query)
}

/// Returns the labels of the first `count` rows, each followed by a newline.
fn top_labels(query: &str, count: usize) -> String {
    let rows = search_palette(query).unwrap_or_else(|error| panic!("{query}: {error}"));
    rows.into_iter().take(count).map(|row| row.label + "\n").collect()
}

#[test]
fn each_common_question_is_found_and_opens_its_lesson_step() {
    for CommonQuestion { question, step, .. } in CommonQuestion::all() {
        // The question is among the first three results for its own text.
        let row =
            search_palette(question).unwrap().into_iter().take(3).find(|row| row.label == question);
        let row = row.unwrap_or_else(|| panic!("{question} finds {}", top_labels(question, 3)));
        assert_eq!(row.hint, if step.is_some() { "Show me" } else { "" }, "{question}");

        // If a lesson step demonstrates the answer, choosing the row opens that step.
        let Some((id, step)) = step else { continue };
        let CommandAction::Shortcut(show) = row.action else { panic!("{question} opens nothing") };
        let mut state = started_app();
        state.update(show.into());

        let lesson = Lesson::parse(Entry::named(id).expect(id).text).unwrap();
        if lesson.has_program() {
            // This lesson waits for the JavaScript engine, so the engine's tests cover its steps.
            assert!(state.has_or_resumes_course() && step <= lesson.steps.len(), "{question}");
        } else {
            let caption = state.caption().expect(question);
            assert_eq!(caption.id.as_str(), id);
            assert_eq!(caption.number, step);
            assert_eq!(caption.trouble, None);
        }
    }
}

#[test]
fn the_palette_opens_with_example_questions_that_have_answers() {
    for example in search_palette("").unwrap().into_iter().take(3) {
        assert_eq!(example.action, CommandAction::Complete(example.label.clone()));

        let best_match = search_palette(&example.label).unwrap().remove(0);
        assert_eq!(best_match.label, example.label);
        assert!(best_match.answer.is_some(), "{}", example.label);
    }
}

#[test]
fn a_relevant_answer_is_among_the_first_three_results() {
    // Each query is paired with part of the expected label. A newline marks the end of a label.
    for (query, expected) in [
        ("odd number of nodes", "an odd number"),
        ("split brain two leaders", "two leaders at once"),
        ("split brain", "split brain\n"),
        ("commitIndex vs lastApplied", "commitIndex and lastApplied differ"),
        ("matchindex", "nextIndex and matchIndex"),
        ("prev_log_term", "prevLogTerm"),
        ("byzantine", "nodes that lie"),
        ("bizantine", "nodes that lie"),
        ("byzan", "nodes that lie"),
        ("heartbeat", "heartbeats for"),
        ("haertbeats", "heartbeats for"),
        ("snapshot", "grow forever"),
        ("what is Raft?", "Raft for"),
        ("why would my 4 servers be no better than 3", "an odd number"),
        ("The master died before it notified anybody of a commit. Now what?", "middle of a write"),
        ("what is the Raft consensus algorithm?", "Raft for"),
        ("ties in the Raft distributed consensus algorithm", "same number of votes"),
        ("Hi, I wonder if someone could say what the downsides are, thanks", "give up"),
        ("define committed log entries", "a write committed"),
        ("what is a candidate", "candidate\n"),
        ("zookeeper", "from Zab"),
        ("what does digest mean", "digest"),
        ("who gets the lock, Ada or Bob?", "What the log is for, step"),
        ("what went wrong at Cloudflare", "A switch that fails halfway"),
        ("B has no connectivity to A, though C reaches both", "only some links"),
        ("what is C_old", "How does a membership change work?"),
        ("my FSM panicked", "fails to apply"),
        ("tell me how Raft works", "in short"),
        ("5.4.2", "counting copies"),
        ("what is the thesis", "thesis\n"),
    ] {
        let found = top_labels(query, 3);
        assert!(found.contains(expected), "“{query}” finds:\n{found}");
    }
}

#[test]
fn a_matching_command_ranks_above_answers() {
    assert_eq!(top_labels("crash n2", 1), "Kill n2\n");
}

#[test]
fn a_complete_console_line_is_the_only_result() {
    assert_eq!(top_labels("set city Rome", 3), "set city Rome\n");
}

#[test]
fn completions_of_a_partial_console_line_rank_above_answers() {
    let labels = top_labels("cut n1 -> n", 2);

    assert!(!labels.is_empty());
    assert!(labels.lines().all(|label| label.starts_with("cut n1 -> n")), "{labels}");
}

#[test]
fn a_misspelled_console_line_gets_a_suggestion() {
    expect!["Line 1, column 1: expected a command (see `help` for a list), found `kil`; did you mean `kill n2 n3`?"].assert_eq(&search_palette("kil n2 n3").unwrap_err());
    expect!["Line 1, column 1: expected a command (see `help` for a list), found `netwrk`; did you mean `network latency 5ms`?"].assert_eq(&search_palette("netwrk latency 5ms").unwrap_err());
}

fn assert_finds_nothing(query: &str) {
    let message = search_palette(query).expect_err(query);
    expect!["Kvorum has no answer to that. Try other words, a question such as “How do I delete a key?”, or a command such as `set city Rome`."].assert_eq(&message);
}

#[test]
fn a_question_unrelated_to_raft_gets_no_results() {
    for query in [
        "how long should I let my sourdough starter rise?",
        "who won the election in 1960?",
        "best way to split logs for a fire",
        "why is the sky blue",
    ] {
        assert_finds_nothing(query);
    }
}

#[test]
fn blank_or_noisy_queries_still_get_results() {
    for query in ["", " ", "???", "<b>leader</b>", &"leader éé ".repeat(1_200)] {
        assert!(!top_labels(query, 1).is_empty(), "{query}");
    }
}

#[test]
fn unusual_queries_without_a_known_word_get_no_results() {
    for query in ["<img>", "кто лидер", "领导者\u{3000}选举", "🦀", &"x".repeat(10_000)]
    {
        assert_finds_nothing(query);
    }
}

/// Returns the questions whose first result doesn't fit, each with that result. In `list`, each
/// paragraph is a question followed by the beginnings of the labels that would fit.
///
/// The lists in `questions/` are model-labelled. A model reworded them from public threads about
/// Raft and about other simulators, and put every second one aside before any tuning.
fn first_result_misses(list: &str) -> Vec<String> {
    let mut misses = Vec::new();
    for paragraph in list.split("\n\n") {
        let mut lines = paragraph.lines().map(str::trim);
        let question = lines.next().unwrap();
        let first = search_palette(question).map_or_else(|why| why, |rows| rows[0].label.clone());
        if !lines.any(|label| first.starts_with(label)) {
            misses.push(format!("{question} → {first}"));
        }
    }
    misses
}

#[test]
fn the_first_result_fits_most_of_the_questions_that_the_search_was_tuned_on() {
    let misses = first_result_misses(include_str!("questions/tuning.txt"));

    assert!(misses.len() <= 6, "{} misses: {misses:#?}", misses.len());
}

/// This doesn't list its misses, because tuning the search to them would spoil the measurement.
#[test]
fn the_first_result_fits_most_of_the_held_out_questions() {
    let miss_count = first_result_misses(include_str!("questions/held_out.txt")).len();

    assert!(miss_count <= 7, "{miss_count} misses");
}

#[test]
fn a_beginners_short_question_gets_a_fitting_first_result() {
    let misses = first_result_misses(include_str!("questions/short.txt"));

    assert_eq!(misses, Vec::<String>::new());
}

#[test]
fn the_classic_questions_about_using_a_store_get_their_answers_first() {
    for (query, expected) in [
        ("What is the ABA problem?", "What is the ABA problem?"),
        ("Two clients both think they hold the lock", "Can two clients both think"),
        ("Compare-and-set failed, but the value changed", "Why did my compare-and-set fail"),
        ("How do I get notified when a key changes?", "How do I get notified when a key changes?"),
        ("What does ErrMaybe mean?", "What does ErrMaybe mean?"),
        ("Why does Put take a version number?", "Why does Put take a version number?"),
    ] {
        let found = top_labels(query, 1);
        assert!(found.starts_with(expected), "“{query}” finds:\n{found}");
    }
}

#[test]
fn the_terms_of_other_stores_find_the_matching_answer() {
    for (query, expected) in [
        ("what is CAS", "compare-and-set"),
        ("mod_revision", "What is a revision?"),
        ("ModifyIndex", "What is a revision?"),
        ("errmaybe", "ErrMaybe"),
        ("ErrVersion", "Put take a version number"),
        ("blocking query", "notified when a key changes"),
        ("ephemeral znode", "ephemeral node"),
        ("lease keepalive", "keep a key from expiring"),
        ("lock-delay", "if its holder crashes"),
    ] {
        let found = top_labels(query, 3);
        assert!(found.contains(expected), "“{query}” finds:\n{found}");
    }
}

/// A model reworded these questions from public threads about etcd, Consul, ZooKeeper, and similar
/// stores, and labelled them. It put a random third aside before writing the answers.
#[test]
fn the_first_result_fits_most_of_the_store_questions_that_the_search_was_tuned_on() {
    let misses = first_result_misses(include_str!("questions/store_tuning.txt"));

    assert!(misses.len() <= 1, "{} misses: {misses:#?}", misses.len());
}

#[test]
fn the_first_result_fits_most_of_the_held_out_store_questions() {
    let miss_count = first_result_misses(include_str!("questions/store_held_out.txt")).len();

    assert!(miss_count <= 5, "{miss_count} misses");
}

/// A model wrote and labelled these questions, and many of them are wordings in the index.
#[test]
fn the_first_result_fits_most_of_the_usage_questions_that_the_search_was_tuned_on() {
    let misses = first_result_misses(include_str!("questions/usage_tuning.txt"));

    assert!(misses.len() <= 1, "{} misses: {misses:#?}", misses.len());
}

#[test]
fn results_that_only_share_words_with_the_question_are_marked_as_weak() {
    for query in ["how do I rename a key", "how do I encrypt the data folder?", "memory card"] {
        assert!(palette_results(query).unwrap().are_weak, "{query}");
    }
    for query in ["How do I delete a key?", "split brain", "crash n2", "set city Rome"] {
        assert!(!palette_results(query).unwrap().are_weak, "{query}");
    }
}

#[test]
fn a_short_search_that_is_also_a_console_line_still_gets_its_answer() {
    assert_eq!(top_labels("delete key", 2), "delete key\nHow do I delete a key?\n");
}

#[test]
fn a_command_with_a_node_and_a_wrong_argument_gets_a_syntax_error() {
    assert!(search_palette("kill n2 zork").unwrap_err().contains("found `zork`"));
}

#[test]
fn plain_english_never_gets_a_syntax_error() {
    for query in [
        "export my zebras",
        "export zebras",
        "delete a zebra",
        "set up the zebra",
        "why did it elect n2",
        "what happens if I kill n2",
        "wait for the leader for 5s",
    ] {
        if let Err(message) = search_palette(query) {
            assert!(!message.contains("column"), "{query}: {message}");
        }
    }
}
