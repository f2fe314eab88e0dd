//! Moodle's grading worksheet, which is translated and has different columns in each course.

use expect_test::expect;

use super::{
    MOODLE_FILE, assert_fills, fill, link_to, practice_submission, quarter_point_link, set,
};
use crate::CHALLENGES;
use crate::tests::grading::submissions::solution_link;

const HEADER: &str =
    "Identifier,Full name,Status,Grade,Maximum grade,Grade can be changed,Last modified (grade)\n";
const GROUP_HEADER: &str =
    "Identifier,Full name,Status,Group,Grade,Maximum Grade,Grade can be changed\n";

/// A submission that earns 1 point, whoever hands it in.
fn one_point_link() -> String {
    solution_link(CHALLENGES[0].text, "Ada")
}

fn group_file(name: &str, id: u32) -> String {
    format!("{name}_{id}_assignsubmission_file/a.txt")
}

/// A worksheet with one student for each pair of a group and a grade.
fn group_sheet(students: &[(&str, &str)]) -> String {
    let mut sheet = GROUP_HEADER.to_string();
    for (number, (group, grade)) in (1..).zip(students) {
        sheet += &format!("Participant {number},Student {number},Done,{group},{grade},2.00,Yes\n");
    }
    sheet
}

#[test]
fn a_german_worksheet_is_filled_with_a_decimal_comma() {
    let german = "\u{feff}ID,Vollständiger Name,ID-Nummer,Status,\
        Bewertung,Bestwertung,Änderbar,Feedback\n\
        Teilnehmer/in11,Ada Okafor,0042,Abgegeben,GRADE,\"2,00\",Ja,- gut\n";
    let filled = assert_fills(german, &[(MOODLE_FILE, &quarter_point_link())], "\"0,25\"");

    assert_eq!(filled.warnings, [""; 0]);
}

#[test]
fn an_anonymous_japanese_worksheet_is_filled_by_participant_id() {
    let anonymous = "\u{feff}ID,ステータス,評点,最大評点,変更可能,最終更新\n\
        参加者11,提出済み,GRADE,100.00,Yes,-\n参加者12,未提出,,100.00,Yes,-\n";
    let file = "参加者_11_assignsubmission_file/a.txt";
    let filled = assert_fills(anonymous, &[(file, &quarter_point_link())], "0.25");

    expect![[r#"
        The maximum grade in Moodle is 100.00, but the tasks add up to 2. Grades aren't scaled, so you may want to change the points for each task.
        No grade was entered for 1 student in the sheet."#]].assert_eq(&filled.warnings.join("\n"));
}

#[test]
fn a_groups_grade_goes_to_its_members_and_not_to_the_participant_with_its_id() {
    let sheet = format!(
        "{GROUP_HEADER}Participant 1,Ada Okafor,Submitted,Team: Park,GRADE,2.00,Yes\n\
         Participant 2,Ben Li,Submitted,Team: Park,GRADE,2.00,Yes\n\
         Participant 17,Tom Park,No submission,Other,,2.00,Yes\n"
    );

    assert_fills(&sheet, &[(&group_file("Team Park", 17), &one_point_link())], "1");
}

#[test]
fn a_missing_groups_grade_does_not_go_to_the_participant_with_its_id() {
    let sheet = format!("{GROUP_HEADER}Participant 17,Tom Park,No submission,Other,,2.00,Yes\n");

    let filled = assert_fills(&sheet, &[(&group_file("Team Park", 17), &one_point_link())], "");

    expect![[r#"
        Team Park (17) has the same ID as “Tom Park” in row 2 but a different name, so their grade of 1 wasn't entered.
        No grade was entered for 1 student in the sheet."#]].assert_eq(&filled.warnings.join("\n"));
}

#[test]
fn groups_with_similar_names_are_kept_apart() {
    for (group, in_file_name, other_group) in [
        ("Team C++", "Team C++", "Team C#"),
        ("Group 1.1", "Group 1.1", "Group 11"),
        ("Team a", "Team a", "Team A"),
        ("Team 🦀", "Team 🦀", "Team 🐍"),
        ("R&D_1", "Ramp;D 1", "RD1"),
    ] {
        let sheet = group_sheet(&[(group, "GRADE"), (other_group, "")]);

        let filled =
            fill(&sheet.replace("GRADE", ""), &[(&group_file(in_file_name, 7), &one_point_link())]);

        assert_eq!(filled.text.trim_start_matches('\u{feff}'), sheet.replace("GRADE", "1"));
    }
}

#[test]
fn two_groups_with_similar_names_each_get_their_own_grade() {
    let sheet = group_sheet(&[("Team C++", ""), ("Team C#", "")]);
    let challenge = (&*group_file("Team C++", 17), &*one_point_link());
    let practice =
        (&*group_file("Team C#", 18), &*link_to(&practice_submission(&set(), "Team C#", 2, 0)));

    let filled = fill(&sheet, &[challenge, practice]);

    assert_eq!(filled.text, group_sheet(&[("Team C++", "1"), ("Team C#", "0.25")]));
}

#[test]
fn groups_that_share_a_file_name_get_no_grade() {
    let sheet = group_sheet(&[("A/B", ""), ("AB", "")]);

    let filled = assert_fills(&sheet, &[(&group_file("AB", 17), &one_point_link())], "");

    expect![[r#"
        AB (17) could belong in rows 2 and 3, so their grade of 1 wasn't entered.
        No grade was entered for 2 students in the sheet."#]]
    .assert_eq(&filled.warnings.join("\n"));
}

#[test]
fn a_group_is_not_confused_with_another_column() {
    let sheet = "Identifier,Full name,Department,Status,Group,Grade,Maximum grade,Changeable\n\
        Participant 1,Ada Okafor,Math,Submitted,Physics,GRADE,2.00,Yes\n\
        Participant 2,Ben Li,Physics,No submission,Math,,2.00,Yes\n";

    assert_fills(sheet, &[(&group_file("Physics", 17), &one_point_link())], "1");
}

#[test]
fn a_warning_about_a_group_appears_once_and_names_its_rows() {
    let sheet = group_sheet(&[("Red", "2.00"), ("Blue", ""), ("Red", "2.00")]);

    let filled = fill(&sheet, &[(&group_file("Red", 17), &one_point_link())]);

    expect![[r#"
        The grade for Red (17) in rows 2 and 4 was changed from 2.00 to 1.
        No grade was entered for 1 student in the sheet.
        Moodle may skip the new grade in rows 2 and 4 because it already has a grade or feedback there. Download a fresh worksheet to fill in, and select “Allow updating records that have been modified more recently in Moodle than in the spreadsheet” when you upload it."#]].assert_eq(&filled.warnings.join("\n"));
}

#[test]
fn a_grade_that_moodle_would_skip_is_not_counted() {
    let mut warnings = Vec::new();

    // The grade is locked (in English or German), above the maximum, or already entered.
    for cells in [",2.00,No", ",2.00,Nein", ",0.10,Yes", "0.25,2.00,Yes"] {
        let sheet = format!("{HEADER}Participant 11,Ada Okafor,Submitted,{cells},-\n");

        let filled = assert_fills(&sheet, &[(MOODLE_FILE, &quarter_point_link())], "");

        assert_eq!(filled.changed_grades, 0, "{cells}");
        warnings.push(filled.warnings.join("\n"));
    }

    expect![[r#"
        Ada Okafor (11) earned 0.25, but Moodle has locked the grade in row 2, so it wasn't entered.
        No grade was entered for 1 student in the sheet.

        Ada Okafor (11) earned 0.25, but Moodle has locked the grade in row 2, so it wasn't entered.
        No grade was entered for 1 student in the sheet.

        The maximum grade in Moodle is 0.10, but the tasks add up to 2. Grades aren't scaled, so you may want to change the points for each task.
        Ada Okafor (11) earned 0.25, which is above the maximum, so nothing was entered in row 2.
        No grade was entered for 1 student in the sheet.

        The sheet already had the right grade for 1 student."#]].assert_eq(&warnings.join("\n\n"));
}

#[test]
fn earlier_feedback_causes_a_warning_that_moodle_may_skip_the_grade() {
    // Ada has no grade yet, but her feedback ("Gut") was saved at 10:15.
    let sheet = "ID,Name,Status,Bewertung,Bestwertung,Änderbar,Abgabe,Bewertet,Feedback\n\
        Teilnehmer/in11,Ada Okafor,Abgegeben,,2,Ja,4. Januar 09:00,4. Januar 10:15,Gut\n";

    let filled = fill(sheet, &[(MOODLE_FILE, &quarter_point_link())]);

    expect!["Moodle may skip the new grade in row 2 because it already has a grade or feedback there. Download a fresh worksheet to fill in, and select “Allow updating records that have been modified more recently in Moodle than in the spreadsheet” when you upload it."].assert_eq(&filled.warnings.join("\n"));
}

#[test]
fn students_text_never_becomes_a_formula() {
    // The student's cells are escaped, but the teacher's feedback isn't.
    let sheet = "Identifier,Full name,Status,Grade,Maximum Grade,Modified,Online text,Feedback\n\
        Participant 11,@Ada,Submitted,,2.00,-,=1+1,+ good\n";

    let text = fill(sheet, &[(MOODLE_FILE, &quarter_point_link())]).text;
    assert!(text.ends_with(",'@Ada,Submitted,0.25,2.00,-,'=1+1,+ good\n"), "{text}");

    // A last column that isn't feedback is escaped too.
    let without_feedback = sheet.replace(",Feedback", "").replace(",+ good", "");
    let text = fill(&without_feedback, &[(MOODLE_FILE, &quarter_point_link())]).text;
    assert!(text.ends_with(",'=1+1\n"), "{text}");
}

#[test]
fn the_teachers_feedback_is_unchanged_even_if_other_columns_follow_it() {
    for header in [
        "Identifier,Full name,Status,Grade,Maximum grade,Grade can be changed,\
         Last modified (submission),Online text,Last modified (grade),Feedback comments,Outcomes",
        "Id,Nom,Statut,Note,Maximum,Modifiable,Remis,Texte en ligne,Noté,Commentaires,Objectifs",
    ] {
        // The student's text is escaped, but the feedback ("- good") isn't.
        let row = "Participant 11,Ada Okafor,Done,,2,Yes,4/1/27 9:00,=A1+10:15,-,- good,Goal 1: No";

        let text =
            fill(&format!("{header}\n{row}\n"), &[(MOODLE_FILE, &quarter_point_link())]).text;

        assert!(text.ends_with(",'=A1+10:15,-,- good,Goal 1: No\n"), "{text}");
    }
}
