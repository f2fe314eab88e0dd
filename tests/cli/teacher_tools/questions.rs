//! Prepared questions, and how classes answered.

use kvorum_course::Tallies;
use kvorum_hub_protocol::{ClassQuestion, Command, HostView, Person, PreparedQuestion};
use kvorum_script::text::decode;
use proptest::prelude::proptest;

use crate::teacher_tools::cells;

const PLAIN: &str =
    "Who leads?\n- n1\n* The first to ask\nBecause: It’s quick.\n\nMore?\n- Yes\n- No\n";

fn expected() -> Vec<PreparedQuestion> {
    let question = |text: &str, choices: [&str; 2]| PreparedQuestion {
        text: text.to_string(),
        choices: choices.map(str::to_string).into(),
        ..PreparedQuestion::default()
    };
    let first = question("Who leads?", ["n1", "The first to ask"]);
    let because = Some("It’s quick.".to_string());
    vec![PreparedQuestion { right: Some(1), because, ..first }, question("More?", ["Yes", "No"])]
}

#[test]
fn questions_are_read_as_people_write_them() {
    for text in [
        PLAIN,
        "# Week 3\n\n1. Who leads?\n  a) n1\n  *b) The first to ask\n  Why: It’s quick.\n\
         2. More?\n  a) Yes\n  b) No",
        "Who leads?\nA. n1\nB. The first to ask\nANSWER: B\nExplanation: It’s quick.\nMore?\n\
         A. Yes\nB. No\n",
        "Who\u{a0}leads?\n\n•\tn1\n\n•\tThe first to ask (correct)\n\nBecause: It’s quick.\n\n\
         More?\n\n•\tYes\n\n•\tNo\n",
        "Who leads?\n- [ ] n1\n- [x] The first to ask\nbecause: It’s quick.\n---\nMore?\n* Yes\n\
         * No\n",
        "Who\nleads?\n* n1\n* The first\nto ask *\nBecause: It’s\n  quick.\n\nMore?\n(a) Yes\n\
         (b) No\n",
        "Who leads?\n– n1\n– The first to ask\nAnswer: the first to ask\nBecause: It’s quick.\n\n\
         More?\n- Yes\n- No\n",
    ] {
        assert_eq!(PreparedQuestion::read_all(text), Ok(expected()), "{text}");
    }
}

#[test]
fn questions_are_read_as_editors_save_them() {
    let windows = PLAIN.replace('\n', "\r\n");
    let utf16 = format!("\u{feff}{windows}").encode_utf16().flat_map(u16::to_le_bytes).collect();
    let legacy = windows.chars().map(|it| u8::try_from(it).unwrap_or(0x92)).collect();
    let marked = format!("\u{feff}{windows}").into_bytes();
    for bytes in [utf16, legacy, marked, PLAIN.replace('\n', "\r").into_bytes()] {
        assert_eq!(PreparedQuestion::read_all(&decode(&bytes).0), Ok(expected()), "{bytes:?}");
    }
}

#[test]
fn what_only_looks_like_a_mark_stays_in_the_answer() {
    let read =
        PreparedQuestion::read_all("Why: is 2 * 3 six?\n- -1\n- a. b. c\n* 2 * 3\n- B\n").unwrap();
    assert_eq!(read[0].text, "Why: is 2 * 3 six?");
    assert_eq!(
        (&read[0].choices[0], &read[0].choices[2..]),
        (&"-1".into(), &["2 * 3".to_string(), "B".into()][..])
    );
    assert_eq!(read[0].right, Some(2));
}

#[test]
fn a_question_that_cannot_be_asked_is_refused_with_its_line() {
    let nine: String = (1..=9).map(|number| format!("- n{number}\n")).collect();
    for (text, why) in [
        (
            "Quiz\n\nWho?\n- n1\n- n2".to_string(),
            "line 1: this question needs at least two answers",
        ),
        ("- n1\n- n2".to_string(), "line 1: this answer appears before"),
        (
            format!("{PLAIN}\nWho?\n* n1\n* n2\n- n3"),
            "line 10: this question has more than one correct",
        ),
        (
            "Who?\n* n1\n- n2\nAnswer: B".to_string(),
            "line 1: this question has more than one correct",
        ),
        ("Who?\n- n1\n- n2\nAnswer: C".to_string(), "line 1: “C” isn't one of"),
        ("Who?\n- n1\n- n1".to_string(), "line 1: this question has an empty or duplicate answer"),
        (
            "Who?\n- n1\n- n2\nWhy: So.".to_string(),
            "line 1: this question has an explanation but no correct",
        ),
        (format!("Who?\n{nine}"), "line 1: this question has more than 8"),
        (
            format!("{}?\n- n1\n- n2", "é".repeat(400)),
            "line 1: this question, one of its answers, or its explanation is longer than 400",
        ),
        (PLAIN.repeat(1_000), "the questions exceed the limit of 20000"),
        ("{\\rtf1\\ansi Who?}".to_string(), "this isn't plain text"),
        ("PK\u{3}\u{4}\u{14}\0".to_string(), "this isn't plain text"),
    ] {
        let said = PreparedQuestion::read_all(&text).expect_err(why).to_string();
        assert!(said.starts_with(why), "{said}");
    }
}

proptest! {
    #[test]
    fn whatever_is_read_reaches_the_class_unchanged(
        text in "Q\n([-*•] ?[a-cé(). *✓]{0,5}\n|Answer: .\n|Why: é\n|Q\n|\n){2,5}"
    ) {
        for question in PreparedQuestion::read_all(&text).unwrap_or_default() {
            let PreparedQuestion { text, choices, right, because } = question.clone();
            assert!(right.is_none_or(|right| usize::from(right) < choices.len()));
            let put = Command::Put { text, choices, is_of_lesson: false };
            let right = right.map(|choice| Command::Right { choice, because });
            assert_eq!(question.commands(), [put].into_iter().chain(right).collect::<Vec<_>>());
        }
    }
}

/// The host's view of a question with this many answers.
fn view(number: u32, answered: usize, tally: Option<[u32; 2]>) -> HostView {
    let person = Person { client: None, name: "Ada".into(), is_here: true, has_answered: true };
    let mut view = HostView { people: vec![person; answered], ..HostView::default() };
    view.class.question = Some(ClassQuestion {
        number,
        text: "=1+1, or \"what\"?".to_string(),
        choices: vec!["@n1".to_string(), "-1".to_string()],
        tally: tally.map(Vec::from),
        right: tally.map(|_| 1),
        because: None,
        is_of_lesson: false,
    });
    view
}

#[test]
fn each_answered_question_has_one_tally_and_no_formula_in_its_table() {
    let mut tallies = Tallies::default();
    tallies.note(7, &view(1, 1, None), "first");
    tallies.note(7, &view(1, 3, Some([1, 2])), "later");
    tallies.note(7, &HostView::default(), "withdrawn");
    tallies.note(7, &view(2, 0, None), "nobody answers");
    tallies.note(8, &view(1, 2, None), "another class");
    let text = "'=1+1, or \"what\"?";
    assert_eq!(
        cells(&tallies.to_csv(), b','),
        [
            ["asked", "number", "question", "answer", "right", "votes", "answered"],
            ["first", "1", text, "'@n1", "false", "1", "3"],
            ["first", "1", text, "-1", "true", "2", "3"],
            ["another class", "1", text, "'@n1", "", "", "2"],
            ["another class", "1", text, "-1", "", "", "2"],
        ]
    );
    let kept = tallies.to_text();
    assert!(!kept.contains("Ada"), "no names are kept");
    assert_eq!((Tallies::parse(&kept), Tallies::parse(&kept[1..])), (Some(tallies.clone()), None));
    (2..600).for_each(|number| tallies.note(8, &view(number, 1, None), ""));
    assert_eq!((tallies.count(), tallies.of_class(7).count()), (500, 0));
}
