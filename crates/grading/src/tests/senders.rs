//! One file is one student, whatever names its links have.

use kvorum_course::CHALLENGES;

use super::platforms::{class_with_links, expand_links, student_summaries};
use super::submissions::{class_from_text, solution_link};
use crate::Submissions;

fn link(challenge: usize, name: &str) -> String {
    solution_link(CHALLENGES[challenge].text, name)
}

#[test]
fn a_file_or_row_without_a_name_is_one_student() {
    for (file, text, expected) in [
        ("answers.txt", "LINK_1\nLINK_2\n", "answers.txt|||2"),
        ("answers.txt", "Task 1: LINK_1\nTask 2: LINK_2\n", "answers.txt|||2"),
        ("answers.txt", "Ada: LINK_1\nLINK_2\n", "Ada|||2"),
        ("answers.txt", "LINK_2\nADAS_LINK\n", "Ada|||2"),
        ("t.csv", "Name,Links\n,LINK_2 ADAS_LINK\n", "Ada|||2"),
    ] {
        assert_eq!(student_summaries(&class_with_links(&[(file, text)])), [expected], "{text}");
    }
}

#[test]
fn a_damaged_link_belongs_to_the_student_who_sent_the_file() {
    let text = format!("{}\n{}\n", link(0, "Ada"), &link(1, "Ada")[..60]);

    assert_eq!(student_summaries(&class_from_text("a.txt", &text)), ["Ada|||1"]);
}

#[test]
fn two_files_without_a_name_are_two_students_even_if_they_share_a_link() {
    let file = |text: &str| class_from_text("answers.txt", &expand_links(text));
    let mut class = file("LINK_1\nLINK_2\n");

    class.merge(file(&format!("LINK_1\n{}\n", link(2, ""))));
    // Adding a file again changes nothing.
    class.merge(file("LINK_1\nLINK_2\n"));

    assert_eq!(student_summaries(&class), ["answers.txt|||2"; 2]);
    assert_eq!(class.answers.len(), 4);
}

#[test]
fn links_that_are_pasted_together_are_one_student() {
    let mut class = Submissions::default();

    class.paste_all(&[link(0, ""), link(1, "")]);
    class.paste_all(&[link(0, "Ann Lii"), link(1, "Ann Li")]);

    assert_eq!(student_summaries(&class), ["Ann Li|||2", "link 1|||2"]);
}

#[test]
fn a_list_that_has_a_task_under_two_names_is_a_whole_class() {
    for text in [
        [link(0, "Ada"), link(1, "Ada"), link(0, "Bo")].join("\n"),
        "Ada: LINK_1\nAda: LINK_2\nBo: LINK_1".to_string(),
    ] {
        let class = class_with_links(&[("class.txt", &text)]);

        assert_eq!(student_summaries(&class), ["Ada|||2", "Bo|||1"]);
        assert!(class.warnings[0].1.contains("read as a list"), "{:?}", class.warnings);
    }
}
