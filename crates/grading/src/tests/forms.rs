//! Identifying students and their links in the table of responses that a form exports.

use kvorum_course::MAX_FORM_FIELD_CHARS;

use super::platforms::{class_with_links, expand_links, student_summaries};
use super::submissions::class_from_text;

/// The [`student_summaries`] of a class that consists of one CSV file.
fn students_in_table(table: &str) -> Vec<String> {
    student_summaries(&class_with_links(&[("t.csv", table)]))
}

/// Each student is summarized as `name|email|id|tasks passed`.
#[test]
fn japanese_name_id_and_email_headers_are_recognized() {
    // The columns are name, student ID, email address, and answer.
    let table =
        "氏名,学籍番号,メールアドレス,回答\n山田太郎,1001,a@x.org,LINK_1\n山田太郎,1002,,LINK_1\n";

    assert_eq!(students_in_table(table), ["山田太郎|a@x.org|1001|1", "山田太郎||1002|1"]);
}

/// Each student is summarized as `name|email|id|tasks passed`.
#[test]
fn score_and_feedback_columns_are_not_taken_for_name_columns() {
    for table in [
        "Timestamp,Total score,Name,Name [Score],Name [Feedback],Student link,Student link \
         [Score]\n2031/03/14 9:26:53 PM GMT+1,0.00 / 0,Ada Okafor,-- / 0,Good,LINK_1,-- / 0\n",
        "Horodateur,Prénom,Prénom [Score],Prénom [Commentaires],Nom,Nom [Commentaires],Lien\n\
         2031/03/14 9:26,Ada,-- / 0,Bien,Okafor,Bien,LINK_1\n",
        "ID,Start time,Completion time,Email,Name,Your name,Points - Your name,Feedback - Your \
         name,Link\n1,3/14/31 9:00,3/14/31 9:05,anonymous,,Ada Okafor,0,Good,LINK_1\n",
        "Name [as in Moodle],Team name,Your name,Link\nAda Okafor,Red,ada o.,LINK_1\n",
    ] {
        assert_eq!(students_in_table(table), ["Ada Okafor|||1"], "{table}");
    }
}

#[test]
fn anonymous_form_responses_are_merged_only_if_their_links_are_signed() {
    for (head, placeholder) in [
        ("ID;Start time;Completion time;Email;Name;Comment;Link", "anonymous"),
        ("ID;Startzeit;Fertigstellungszeit;E-Mail;Name;Kommentar;Link", "anonym"),
    ] {
        let row =
            |(id, link)| format!("{id};3/14/31 9:00;3/14/31 9:05;{placeholder};;none;{link}\n");
        let rows =
            (1..).zip(["LINK_1", "LINK_1", "ADAS_LINK", "ADAS_LINK"]).map(row).collect::<String>();

        // Each unsigned response counts as a separate student, named after its row.
        assert_eq!(
            students_in_table(&format!("{head}\n{rows}")),
            ["Ada|||1", "t.csv:2|||1", "t.csv:3|||1"]
        );
    }
}

/// Each student is summarized as `name|email|id|tasks passed`.
#[test]
fn students_are_identified_by_email_rather_than_name() {
    for head in ["Email Address", "Username", "E-Mail-Adresse", "What is your university email?"] {
        let table = format!(
            "Name,{head},Link\nAlex Kim,k1@x.org,LINK_1\nAlex Kim,k2@x.org,ADAS_LINK\n\
             Sasha,K1@x.org ,LINK_2\n"
        );
        assert_eq!(
            students_in_table(&table),
            ["Alex Kim|k1@x.org||2", "Alex Kim|k2@x.org||1"],
            "{head}"
        );
    }
}

#[test]
fn students_are_identified_by_id_rather_than_name() {
    for head in ["Student ID", "Student number", "Matrikelnummer", "ID", "Login"] {
        let table = format!(
            "Name,{head},Link\nAlex Kim,s1,LINK_1\nAlex Kim,s2,ADAS_LINK\nalex,s1,LINK_2\n"
        );
        assert_eq!(students_in_table(&table), ["Alex Kim||s1|2", "Alex Kim||s2|1"], "{head}");
    }
}

#[test]
fn an_id_exported_as_a_decimal_matches_the_integer() {
    let exported = "Name,Student ID,Link\nAda,71.0,LINK_1\nAda,71,LINK_2\n---,---,---\n";
    assert_eq!(students_in_table(exported), ["Ada||71|2"]);
}

#[test]
fn a_student_listed_only_by_email_gets_the_name_from_a_signed_link() {
    assert_eq!(
        students_in_table("Email,Link\ns1@x.org,LINK_2\ns1@x.org,ADAS_LINK\n"),
        ["Ada|s1@x.org||2"]
    );
}

#[test]
fn an_email_column_with_a_short_japanese_header_is_recognized() {
    assert_eq!(
        students_in_table("Name,メール,Link\nAda Okafor,okafor@x.org,LINK_1\n"),
        ["Ada Okafor|okafor@x.org||1"]
    );
}

/// Each student is summarized as `name|email|id|tasks passed`.
#[test]
fn students_are_not_merged_by_a_shared_value_that_identifies_neither() {
    for (head, value) in [
        ("Tutor's email", "tutor@x.org"),
        ("Which node id won?", "n3"),
        ("Course ID", "6824"),
        ("Student ID", "n/a"),
        ("Student ID", "0"),
        ("Student ID", "1.23E+11"),
    ] {
        let table = format!("Name,{head},Link\nAda,{value},LINK_1\nBo,{value},LINK_2\n");
        assert_eq!(students_in_table(&table), ["Ada|||1", "Bo|||1"], "{head}: {value}");
    }
}

#[test]
fn students_with_different_names_are_not_merged_by_a_shared_id() {
    assert_eq!(
        students_in_table("Name,Student ID,Link\nAda,7,LINK_1\nBo,7,LINK_2\n"),
        ["Ada||7|1", "Bo||7|1"]
    );
}

#[test]
fn a_link_repeated_within_a_row_counts_once() {
    let shortened = format!("[{}…](LINK_1)", &expand_links("LINK_1")[..60]);
    for cell in [
        "LINK_1 LINK_1",
        "<a href='LINK_1'>LINK_1</a>",
        "\"LINK_1\nLINK_1\nThanks\"",
        "LINK_1,LINK_1",
        &shortened,
    ] {
        let class = class_with_links(&[(
            "t.csv",
            &format!("Name,Link,Again\nAda,{cell}\nBo,LINK_1 LINK_2\n"),
        )]);

        // Bo's two links differ, so both count.
        let answers: Vec<_> =
            class.answers.iter().map(|it| (&*it.sender_label, it.answer.is_ok())).collect();
        assert_eq!(answers, [("Ada", true), ("Bo", true), ("Bo", true)], "{cell}");
    }
}

#[test]
fn a_link_at_a_forms_length_limit_is_reported_as_possibly_truncated() {
    // Returns the warnings for a link that is padded to `length` characters.
    let warnings = |length: usize| {
        class_from_text(
            "t.csv",
            &format!("Name,Link\nAda,{:A<length$}\n", "https://x.org/#answer=1."),
        )
        .warnings
    };

    let advice = "the form may have cut off this long link; ask for a file instead";
    assert_eq!(warnings(MAX_FORM_FIELD_CHARS), [("t.csv:2".to_string(), advice.to_string())]);
    assert_eq!(warnings(300), []);
}

/// Each student is summarized as `name|email|id|tasks passed`.
#[test]
fn the_name_in_a_form_takes_precedence_over_the_name_in_a_link() {
    assert_eq!(
        students_in_table("Name,Link\nBo Lind,ADAS_LINK\nBo Lind,LINK_2\n"),
        ["Bo Lind|||2"]
    );
    assert_eq!(students_in_table("Name,Link\n,ADAS_LINK\n"), ["Ada|||1"]);
}

/// Each student is summarized as `name|email|id|tasks passed`.
#[test]
fn an_id_column_is_ignored_if_its_header_refers_to_someone_else() {
    assert_eq!(
        students_in_table("Name,Student ID (as on your card),Link\nAda,0042,LINK_1\n"),
        ["Ada||0042|1"]
    );
    assert_eq!(students_in_table("Name,ID (of your tutor),Link\nAda,0042,LINK_1\n"), ["Ada|||1"]);
}

#[test]
fn full_width_brackets_and_digits_are_understood() {
    let table = "Name,Student number （7 digits）,Link\nAda,００４２,LINK_1\n";

    assert_eq!(students_in_table(table), ["Ada||0042|1"]);
}

#[test]
fn the_given_name_comes_first_whatever_the_order_of_the_columns() {
    for (head, cells) in [
        ("What is your last name?,What is your first name?", "Okafor,Ada"),
        ("Nom,Prénom", "Okafor,Ada"),
        ("Full name,Surname,First name", "Ada Okafor,Okafor,Ada"),
    ] {
        let table = format!("{head},Link\n{cells},LINK_1\n");
        assert_eq!(students_in_table(&table), ["Ada Okafor|||1"], "{head}");
    }
}
