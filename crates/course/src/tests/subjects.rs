//! The `#show` directive, and the guess that replaces it in older lessons.

use expect_test::expect;
use kvorum_playground::view::{EntryRange, MessageFilter, Subject};
use kvorum_raft::{MessageKind, NodeId};

use super::{HEAD, begin_lesson_text};
use crate::{CourseFile, LESSONS, Lesson, LessonStep, Slug, Walkthrough};

/// A lesson whose first step begins in line 6.
fn lesson(steps: &str) -> String {
    format!("{HEAD}cluster 3\n{steps}\n")
}

fn subjects(text: &str) -> Vec<Subject> {
    Lesson::parse(text).unwrap().steps.iter().map(LessonStep::subject).collect()
}

fn error(steps: &str) -> String {
    CourseFile::parse(&lesson(steps)).unwrap_err().to_string()
}

#[test]
fn show_directives_are_parsed_into_subjects() {
    let text = lesson(
        "#: A\n#show n1 n3, entry 1,entries 2-3 of term 2 on n1 n2 , AppendEntries from n3 to n1, \
         client, lease, members, progress, history, basics\nwait 1s\n#: B\nwait 1s\n\
         #show RequestVote to n2",
    );

    let [n1, n2, n3] = [1, 2, 3].map(NodeId);
    let entries_on = |node| EntryRange { first: 2, last: 3, node: Some(node), term: Some(2) };
    let first = Subject {
        nodes: vec![n1, n3],
        entries: vec![
            EntryRange { first: 1, last: 1, node: None, term: None },
            entries_on(n1),
            entries_on(n2),
        ],
        clients: Vec::new(),
        keys: Vec::new(),
        request: None,
        message: Some(MessageFilter {
            kind: MessageKind::AppendEntries,
            from: Some(n3),
            to: Some(n1),
        }),
        client: true,
        lease: true,
        members: true,
        progress: true,
        history: true,
        basics: true,
    };
    let message = MessageFilter { kind: MessageKind::RequestVote, from: None, to: Some(n2) };
    assert_eq!(subjects(&text), [first, Subject { message: Some(message), ..Subject::default() }]);
}

#[test]
fn a_step_highlights_the_named_clients_that_exist() {
    let text = lesson(
        "#: A\n#show clients Cy Dee, client Ada\nclient Ada add\nclient Bob add\nclient Cy add",
    );
    let (player, playground) = begin_lesson_text(&text);

    let step = &player.lesson().steps[0];
    let clients = playground.view().clients;
    assert_eq!(step.clients_in(playground.cluster()), [clients[2].id, clients[0].id]);
    assert!(!step.subject().client, "only `client` without a name highlights the latest request");
}

#[test]
fn a_key_is_written_as_in_a_command() {
    let text = lesson("#: A\n#show key job/1,n1, keys n2 \"a, b\" 'c d' “é”, key it's");

    assert_eq!(subjects(&text)[0].keys, ["job/1", "n2", "a, b", "c d", "é", "it's"]);
    assert_eq!(subjects(&text)[0].nodes, [NodeId(1)]);
}

#[test]
fn only_a_step_without_the_directive_is_searched_for_keywords() {
    let step = "#: Your lease on n2, not n3x: members, nextIndex.";

    // Only the first step has a directive, because `# show n1` is a comment.
    let text = lesson(&format!(
        "{step}\n#show nothing\nwait 1s\n{step}\n# show n1\nwait 1s\n#: `set lease n1` is released."
    ));

    let guessed = Subject {
        nodes: vec![NodeId(2)],
        client: true,
        lease: true,
        members: true,
        progress: true,
        ..Subject::default()
    };
    let request = Subject { client: true, ..Subject::default() };
    assert_eq!(subjects(&text), [Subject::default(), guessed, request]);
}

#[test]
fn show_directives_change_nothing_in_a_lesson_but_its_subjects() {
    let split_sentence = lesson("#: A\n#show n1\n#: B\nwait 1s");
    for text in LESSONS.iter().map(|entry| entry.text).chain([split_sentence.as_str()]) {
        let without: Vec<&str> = text.lines().filter(|line| !line.starts_with("#show")).collect();
        let mut lesson = Lesson::parse(text).unwrap();
        for step in &mut lesson.steps {
            step.show = None;
        }
        assert_eq!(lesson, Lesson::parse(&without.join("\n")).unwrap());
    }
}

#[test]
fn subjects_survive_editing_and_sharing() {
    for entry in LESSONS {
        let mut walkthrough =
            Walkthrough::parse(entry.text).unwrap().copy(Slug::new("copy").unwrap());

        // Replace the captions, so that the subjects can't be guessed, and reorder the steps.
        for step in &mut walkthrough.steps {
            step.caption = "My own words.".to_string();
        }
        walkthrough.steps.reverse();

        let mut shared = subjects(&walkthrough.without_notes().to_string());
        shared.reverse();
        assert_eq!(shared, subjects(entry.text), "{}", entry.id);
    }
}

#[test]
fn a_malformed_show_directive_is_reported_with_its_column() {
    let arguments = [
        "",
        "n1,",
        "n1, leese",
        "AppendEntry",
        "n1 client",
        "entry 0",
        "entries 3-2",
        "entry 2 of 3",
        "entry 2 on é",
        "PreVote from",
        "PreVote, PreVote",
        "clients",
        "client Ada Bob",
        "clients Ada 2",
        "key",
        "key a b",
        "keys a \"b",
    ];

    let errors = arguments.map(|argument| error(format!("#: A\n#show {argument}").trim_end()));

    expect![[r#"
        line 7, column 6: expected a node, `entry`, `entries`, a message such as `AppendEntries`, `client`, `clients`, `key`, `keys`, `lease`, `members`, `progress`, `history`, or `basics`, but reached the end of the line
        line 7, column 10: expected a node, `entry`, `entries`, a message such as `AppendEntries`, `client`, `clients`, `key`, `keys`, `lease`, `members`, `progress`, `history`, or `basics`, but reached the end of the line
        line 7, column 11: expected a node, `entry`, `entries`, a message such as `AppendEntries`, `client`, `clients`, `key`, `keys`, `lease`, `members`, `progress`, `history`, or `basics`, found `leese`; did you mean `lease`?
        line 7, column 7: expected a node, `entry`, `entries`, a message such as `AppendEntries`, `client`, `clients`, `key`, `keys`, `lease`, `members`, `progress`, `history`, or `basics`, found `AppendEntry`; did you mean `AppendEntries`?
        line 7, column 10: expected a comma or the end of the line, found `client`
        line 7, column 13: expected a log index such as 2, or a range such as 2-4, found `0`
        line 7, column 15: expected a log index such as 2, or a range such as 2-4, found `3-2`
        line 7, column 18: expected `term`, found `3`
        line 7, column 18: expected a node such as n1, found `é`
        line 7, column 19: expected a node such as n1, but reached the end of the line
        line 7, column 16: expected at most one kind of message in a step, found `PreVote`
        line 7, column 14: expected a client's name such as Ada, but reached the end of the line
        line 7, column 18: expected a comma or the end of the line, found `Bob`
        line 7, column 19: expected a client's name such as Ada, found `2`
        line 7, column 10: expected a key, but reached the end of the line
        line 7, column 13: expected a comma or the end of the line, found `b`
        line 7, column 14: expected a closing quote, found `"b`"#]].assert_eq(&errors.join("\n"));
}

#[test]
fn a_misplaced_show_directive_is_rejected() {
    assert_eq!(
        error("#show n1\n#: A"),
        "line 6, column 1: `#show` must come below its step's caption"
    );
    assert_eq!(
        error("#: A\n#show n1\n#show n2"),
        "line 8, column 1: a step can have only one `#show`, so separate its items with commas"
    );
    assert_eq!(
        error("#challenge\n#show n1"),
        "line 7, column 1: a challenge can't have this line here"
    );
}
