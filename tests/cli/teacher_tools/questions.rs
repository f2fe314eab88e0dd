//! Prepared questions, and how classes answered.

use expect_test::expect;
use kvorum_class::Tallies;
use kvorum_script::text::decode;
use kvorum_server_protocol::{ClassQuestion, Command, HostView, Person, PreparedQuestion};
use proptest::prelude::proptest;

use crate::teacher_tools::parse_csv;

const TWO_QUESTIONS: &str =
    "Who leads?\n- n1\n* The first to ask\nBecause: It’s quick.\n\nMore?\n- Yes\n- No\n";

/// Returns what `TWO_QUESTIONS` should parse to.
fn parsed_questions() -> Vec<PreparedQuestion> {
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
fn common_list_styles_parse_to_the_same_questions() {
    for text in [
        TWO_QUESTIONS,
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
        assert_eq!(PreparedQuestion::read_all(text), Ok(parsed_questions()), "{text}");
    }
}

#[test]
fn questions_parse_in_any_common_encoding_and_line_ending() {
    let windows = TWO_QUESTIONS.replace('\n', "\r\n");
    let utf16 = format!("\u{feff}{windows}").encode_utf16().flat_map(u16::to_le_bytes).collect();
    let utf8_with_bom = format!("\u{feff}{windows}").into_bytes();

    for bytes in [utf16, utf8_with_bom, TWO_QUESTIONS.replace('\n', "\r").into_bytes()] {
        assert_eq!(
            PreparedQuestion::read_all(&decode(&bytes).unwrap()),
            Ok(parsed_questions()),
            "{bytes:?}"
        );
    }
}

#[test]
fn text_that_resembles_a_list_marker_or_keyword_is_kept() {
    let text = "Why: is 2 * 3 six?\n- -1\n- a. b. c\n* 2 * 3\n- B\n";

    let question = &PreparedQuestion::read_all(text).unwrap()[0];

    assert_eq!(question.text, "Why: is 2 * 3 six?");
    assert_eq!(question.choices[0], "-1");
    assert_eq!(question.choices[2..], ["2 * 3", "B"]);
    assert_eq!(question.right, Some(2));
}

#[test]
fn the_form_reads_the_same_format_as_prepared_questions() {
    let whole_question = "Who leads?\n- n1\n* The first to ask\nBecause: It’s quick.";
    for (text, answers) in [
        ("Who leads?", "n1\nThe first to ask\nAnswer: B\nWhy: It’s quick."),
        ("1. Who leads?", "a) n1\nb) The first to ask\nCorrect: b\nExplanation: It’s\n  quick."),
        ("Who leads?", "n1\n\n* The first to ask\nBecause: It’s quick."),
        (whole_question, ""),
        ("", whole_question),
    ] {
        let question = PreparedQuestion::of_form(text, answers);
        assert_eq!(question.as_ref(), Ok(&parsed_questions()[0]), "{text} / {answers}");
    }
}

#[test]
fn the_form_takes_exactly_one_question() {
    let error = |text| PreparedQuestion::of_form(text, "").unwrap_err();

    expect!["enter one question here, or add several as prepared questions"]
        .assert_eq(&error(TWO_QUESTIONS));
    expect!["enter a question and at least two answers, each on its own line"]
        .assert_eq(&error("Who leads?"));
}

#[track_caller]
fn parse_error(text: &str) -> String {
    PreparedQuestion::read_all(text).expect_err("the text is invalid").to_string()
}

#[test]
fn a_malformed_list_of_answers_is_rejected_with_its_line_number() {
    let title_without_answers = "Quiz\n\nWho?\n- n1\n- n2";
    expect!["line 1: this question needs at least two answers, each on a line that starts with “-” or “a)”; if it's a title, start it with “#”"].assert_eq(&parse_error(title_without_answers));

    let answers_without_question = "- n1\n- n2";
    expect!["line 1: this answer appears before the first question"]
        .assert_eq(&parse_error(answers_without_question));

    let duplicate_answers = "Who?\n- n1\n- n1";
    expect!["line 1: this question has an empty or duplicate answer"]
        .assert_eq(&parse_error(duplicate_answers));
}

#[test]
fn an_ambiguous_or_missing_correct_answer_is_rejected_with_its_line_number() {
    let two_starred = format!("{TWO_QUESTIONS}\nWho?\n* n1\n* n2\n- n3");
    expect!["line 10: this question has more than one correct answer"]
        .assert_eq(&parse_error(&two_starred));

    let star_contradicts_letter = "Who?\n* n1\n- n2\nAnswer: B";
    expect!["line 1: this question has more than one correct answer"]
        .assert_eq(&parse_error(star_contradicts_letter));

    let unknown_letter = "Who?\n- n1\n- n2\nAnswer: C";
    expect!["line 1: “C” isn't one of this question's answers"]
        .assert_eq(&parse_error(unknown_letter));

    let explanation_only = "Who?\n- n1\n- n2\nWhy: So.";
    expect![
        "line 1: this question has an explanation but no correct answer; mark one with an asterisk"
    ]
    .assert_eq(&parse_error(explanation_only));
}

#[test]
fn questions_that_exceed_a_size_limit_are_rejected() {
    let nine_answers: String = (1..=9).map(|number| format!("- n{number}\n")).collect();
    expect!["line 1: this question has more than 8 answers"]
        .assert_eq(&parse_error(&format!("Who?\n{nine_answers}")));

    let long_question = format!("{}?\n- n1\n- n2", "é".repeat(400));
    expect!["line 1: this question, one of its answers, or its explanation is longer than 400 characters"].assert_eq(&parse_error(&long_question));

    let long_file = TWO_QUESTIONS.repeat(1_000);
    expect!["the questions exceed the limit of 20000 characters"]
        .assert_eq(&parse_error(&long_file));
}

#[test]
fn word_processor_files_are_rejected() {
    let rtf = "{\\rtf1\\ansi Who?}";
    expect!["this isn't plain text; save the questions as a .txt file"]
        .assert_eq(&parse_error(rtf));

    let docx = "PK\u{3}\u{4}\u{14}\0";
    expect!["this isn't plain text; save the questions as a .txt file"]
        .assert_eq(&parse_error(docx));
}

proptest! {
    #[test]
    fn any_parsed_question_converts_to_commands_without_changes(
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

/// Returns the host's view of question `number` after `answered` people have responded. Its text
/// and choices look like spreadsheet formulas.
fn host_view(number: u32, answered: usize, tally: Option<[u32; 2]>) -> HostView {
    let person = Person { client: None, name: "Ada".into(), is_here: true, has_answered: true };
    let votes = tally.unwrap_or([answered as u32, 0]).to_vec();
    let mut view = HostView { people: vec![person; answered], votes, ..HostView::default() };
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

/// Records two classes, with the IDs 7 and 8, that each answered one question.
fn sample_tallies() -> Tallies {
    let mut tallies = Tallies::default();
    tallies.note(7, &host_view(1, 1, None), "first");
    tallies.note(7, &host_view(1, 3, Some([1, 2])), "later");
    tallies.note(7, &HostView::default(), "withdrawn");
    tallies.note(7, &host_view(2, 0, None), "nobody answers");
    tallies.note(8, &host_view(1, 2, None), "another class");
    tallies
}

#[test]
fn the_csv_has_the_latest_tally_of_each_answered_question_with_formulas_escaped() {
    let tallies = sample_tallies();

    // A leading apostrophe stops a spreadsheet from evaluating the cell.
    let text = "'=1+1, or \"what\"?";
    assert_eq!(
        parse_csv(&tallies.to_csv(), b','),
        [
            ["asked", "number", "question", "answer", "right", "votes", "answered"],
            ["first", "1", text, "'@n1", "false", "1", "3"],
            ["first", "1", text, "-1", "true", "2", "3"],
            ["another class", "1", text, "'@n1", "", "2", "2"],
            ["another class", "1", text, "-1", "", "0", "2"],
        ]
    );
}

#[test]
fn saved_tallies_contain_no_names() {
    assert!(!sample_tallies().to_text().contains("Ada"));
}

#[test]
fn saved_tallies_are_restored_unless_they_are_damaged() {
    let tallies = sample_tallies();

    let saved = tallies.to_text();

    assert_eq!(Tallies::parse(&saved), Some(tallies));
    assert_eq!(Tallies::parse(&saved[1..]), None);
}

#[test]
fn old_tallies_are_never_dropped_to_make_room() {
    let mut tallies = sample_tallies();

    for number in 2..600 {
        tallies.note(8, &host_view(number, 1, None), "");
    }

    assert_eq!(tallies.count(), 600);
    assert_eq!(tallies.of_class(7).count(), 1);
}

#[test]
fn restoring_deleted_tallies_keeps_the_newer_ones_without_repeating_the_open_question() {
    let mut tallies = Tallies::default();
    tallies.note(8, &host_view(1, 2, None), "another class");

    tallies.restore(sample_tallies());

    assert_eq!(tallies, sample_tallies());
}
