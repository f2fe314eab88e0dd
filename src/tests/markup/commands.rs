//! What the palette finds for a student's question.

use std::rc::Rc;

use kvorum_course::{CommonQuestion, Entry, Lesson};

use crate::app::commands::list::{Command, CommandAction};
use crate::app::commands::search::search;
use crate::model::keys::keymap::Keymap;
use crate::model::startup::StartupContext;
use crate::model::{AppState, Event};

fn state() -> AppState {
    let mut state =
        AppState::new(StartupContext { has_deferred: true, ..StartupContext::default() });
    state.update(Event::Start);
    state
}

fn find(text: &str) -> Result<Vec<Command>, String> {
    let state = state();
    let nodes: Vec<_> = state.shown().view().nodes.into_iter().map(Rc::new).collect();
    search(&state, &nodes, &Keymap::default(), text)
}

fn titles(text: &str, count: usize) -> String {
    let rows = find(text).unwrap_or_else(|why| panic!("{text}: {why}"));
    rows.into_iter().take(count).map(|row| row.label + "\n").collect()
}

#[test]
fn each_common_question_is_found_and_opens_its_step() {
    for CommonQuestion { question, step, .. } in CommonQuestion::all() {
        let row = find(question).unwrap().into_iter().take(3).find(|row| row.label == question);
        let row = row.unwrap_or_else(|| panic!("{question} finds {}", titles(question, 3)));
        assert_eq!(row.hint, if step.is_some() { "Show me" } else { "" }, "{question}");
        let Some((id, step)) = step else { continue };
        let CommandAction::Shortcut(show) = row.action else { panic!("{question} opens nothing") };
        let mut state = state();
        state.update(show.into());
        let lesson = Lesson::parse(Entry::named(id).expect(id).text).unwrap();
        if lesson.has_program() {
            // It waits for the JavaScript engine, whose own tests play all its steps.
            assert!(state.has_or_resumes_course() && step <= lesson.steps.len(), "{question}");
        } else {
            let caption = state.caption().expect(question);
            assert_eq!((caption.id.as_str(), caption.number, caption.trouble), (id, step, None));
        }
    }
}

#[test]
fn the_palette_opens_with_example_questions_that_have_answers() {
    for example in find("").unwrap().into_iter().take(3) {
        assert_eq!(example.action, CommandAction::Complete(example.label.clone()));

        let best_match = find(&example.label).unwrap().remove(0);
        assert_eq!(best_match.label, example.label);
        assert!(best_match.answer.is_some(), "{}", example.label);
    }
}

#[test]
fn one_of_the_first_three_rows_answers() {
    for (text, title) in [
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
        let found = titles(text, 3);
        assert!(found.contains(title), "“{text}” finds:\n{found}");
    }
}

#[test]
fn commands_and_lines_come_before_answers() {
    assert_eq!(titles("crash n2", 1), "Kill n2\n");
    assert_eq!(titles("set city Rome", 3), "set city Rome\n");
    assert!(titles("cut n1 -> n", 2).lines().all(|row| row.starts_with("cut n1 -> n")));
    for line in ["kil n2 n3", "netwrk latency 5ms"] {
        assert!(find(line).unwrap_err().contains("did you mean"), "{line}");
    }
}

#[test]
fn a_question_about_something_else_gets_no_results() {
    for text in [
        "how long should I let my sourdough starter rise?",
        "who won the election in 1960?",
        "best way to split logs for a fire",
        "why is the sky blue",
    ] {
        assert!(find(text).unwrap_err().starts_with("No results found."), "{text}");
    }
}

#[test]
fn any_text_gets_rows_or_a_friendly_sentence() {
    for text in ["", " ", "???", "<b>leader</b>", &"leader éé ".repeat(1_200)] {
        assert!(!titles(text, 1).is_empty());
    }
    for text in ["<img>", "кто лидер", "领导者\u{3000}选举", "🦀", &"x".repeat(10_000)]
    {
        assert!(find(text).unwrap_err().starts_with("No results found."), "{text}");
    }
}
