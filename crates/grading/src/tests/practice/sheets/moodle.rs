//! Moodle's grading worksheet, which is translated and has different columns in each course.

use expect_test::expect;
use kvorum_course::CHALLENGES;

use super::{
    MOODLE_FILE, REPLACING, fill, fill_with, link_to, practice_submission, quarter_point_link, set,
};
use crate::tests::submissions::solution_link;
use crate::{FillOptions, FilledSheet};

const HEADER: &str =
    "Identifier,Full name,Status,Grade,Maximum grade,Grade can be changed,Last modified (grade)\n";
const GROUP_HEADER: &str = "Identifier,Full name,Status,Group,Grade,Maximum Grade,\
    Grade can be changed,Last modified (grade)\n";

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
        sheet +=
            &format!("Participant {number},Student {number},Done,{group},{grade},2.00,Yes,-\n");
    }
    sheet
}

/// Lists the rows of an upload that has names as `identifier: grade`.
fn uploaded_grades(filled: &FilledSheet) -> Vec<String> {
    let rows = filled.text.lines().skip(1).map(|line| Vec::from_iter(line.split(',')));
    rows.map(|cells| format!("{}: {}", cells[0], cells[2])).collect()
}

#[test]
fn a_german_worksheet_is_filled_with_a_decimal_comma() {
    let german = "\u{feff}ID,Vollständiger Name,ID-Nummer,Status,\
        Bewertung,Bestwertung,Änderbar,Bewertet,Feedback\n\
        Teilnehmer/in11,Ada Okafor,0042,Abgegeben,,\"2,00\",Ja,-,\n";

    let filled = fill(german, &[(MOODLE_FILE, &quarter_point_link())]);

    let expected = "\u{feff}ID,Vollständiger Name,Bewertung,Bestwertung,Bewertet\n\
        Teilnehmer/in11,Ada Okafor,\"0,25\",\"2,00\",-\n";
    assert_eq!(filled.text, expected);
    assert_eq!(filled.warnings, [""; 0]);
}

#[test]
fn an_anonymous_japanese_worksheet_is_filled_by_participant_id() {
    let anonymous = "\u{feff}ID,ステータス,評点,最大評点,変更可能,最終更新\n\
        参加者11,提出済み,,100.00,Yes,-\n参加者12,未提出,,100.00,Yes,-\n";
    let file = "参加者_11_assignsubmission_file/a.txt";

    let filled = fill_with(anonymous, &[(file, &quarter_point_link())], FillOptions::default());

    assert_eq!(filled.text, "\u{feff}ID,評点,最大評点,最終更新\n参加者11,12.5,100.00,-\n");
    assert_eq!(filled.warnings, ["No grade was entered for 1 student in the sheet."]);
}

#[test]
fn a_groups_grade_goes_to_its_members_and_not_to_the_participant_with_its_id() {
    let sheet = format!(
        "{GROUP_HEADER}Participant 1,Ada Okafor,Submitted,Team: Park,,2.00,Yes,-\n\
         Participant 2,Ben Li,Submitted,Team: Park,,2.00,Yes,-\n\
         Participant 17,Tom Park,No submission,Other,,2.00,Yes,-\n"
    );

    let filled = fill(&sheet, &[(&group_file("Team Park", 17), &one_point_link())]);

    assert_eq!(uploaded_grades(&filled), ["Participant 1: 1", "Participant 2: 1"]);
}

#[test]
fn a_missing_groups_grade_does_not_go_to_the_participant_with_its_id() {
    let sheet = format!("{GROUP_HEADER}Participant 17,Tom Park,No submission,Other,,2.00,Yes,-\n");

    let filled = fill(&sheet, &[(&group_file("Team Park", 17), &one_point_link())]);

    assert_eq!(uploaded_grades(&filled), [""; 0]);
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
        let sheet = group_sheet(&[(group, ""), (other_group, "")]);

        let filled = fill(&sheet, &[(&group_file(in_file_name, 7), &one_point_link())]);

        assert_eq!(uploaded_grades(&filled), ["Participant 1: 1"], "{group}");
    }
}

#[test]
fn two_groups_with_similar_names_each_get_their_own_grade() {
    let sheet = group_sheet(&[("Team C++", ""), ("Team C#", "")]);
    let challenge = (&*group_file("Team C++", 17), &*one_point_link());
    let practice =
        (&*group_file("Team C#", 18), &*link_to(&practice_submission(&set(), "Team C#", 2, 0)));

    let filled = fill(&sheet, &[challenge, practice]);

    assert_eq!(uploaded_grades(&filled), ["Participant 1: 1", "Participant 2: 0.25"]);
}

#[test]
fn groups_that_share_a_file_name_get_no_grade() {
    let sheet = group_sheet(&[("A/B", ""), ("AB", "")]);

    let filled = fill(&sheet, &[(&group_file("AB", 17), &one_point_link())]);

    assert_eq!(uploaded_grades(&filled), [""; 0]);
    expect![[r#"
        AB (17) could belong in rows 2 and 3, so their grade of 1 wasn't entered.
        No grade was entered for 2 students in the sheet."#]]
    .assert_eq(&filled.warnings.join("\n"));
}

#[test]
fn a_group_is_not_confused_with_another_column() {
    for (marker_headers, markers) in
        [("", ""), ("Marker,", "Ann,"), ("Marker 1,Marker 2,Marker 3,", "2,1.5,1,")]
    {
        let sheet = format!(
            "Identifier,Full name,Department,Status,Group,{marker_headers}Grade,Maximum grade,Date\n\
             Participant 1,Ada Okafor,Math,Submitted,Physics,{markers},2.00,-\n\
             Participant 2,Ben Li,Physics,No submission,Math,{markers},2.00,-\n"
        );

        let filled = fill(&sheet, &[(&group_file("Physics", 17), &one_point_link())]);

        // Moodle would import a marker's column, so that's left out too.
        let expected =
            "Identifier,Full name,Grade,Maximum grade,Date\nParticipant 1,Ada Okafor,1,2.00,-\n";
        assert_eq!(filled.text, expected);
    }
}

#[test]
fn a_warning_about_a_group_appears_once_and_names_its_rows() {
    let sheet = group_sheet(&[("Red", "2.00"), ("Blue", ""), ("Red", "2.00")]);

    let filled = fill_with(&sheet, &[(&group_file("Red", 17), &one_point_link())], REPLACING);

    expect![[r#"
        The grade for Red (17) in rows 2 and 4 was changed from 2.00 to 1.
        No grade was entered for 1 student in the sheet.
        Moodle may skip the new grade in rows 2 and 4 because it already has a grade or feedback there. Download a fresh worksheet to fill in, and select “Allow updating records that have been modified more recently in Moodle than in the spreadsheet” when you upload it."#]].assert_eq(&filled.warnings.join("\n"));
}

#[test]
fn a_locked_grade_is_not_entered_in_any_language() {
    // The third has a marking workflow, which adds a column.
    for (header, cells) in [("", "No"), ("", "Nein"), ("Workflow,", "In review,Ez"), ("", "نہیں")]
    {
        let header = HEADER.replace("Grade can", &format!("{header}Grade can"));
        let sheet = format!("{header}Participant 11,Ada Okafor,Submitted,,2.00,{cells},-\n");

        let filled = fill(&sheet, &[(MOODLE_FILE, &quarter_point_link())]);

        assert_eq!((filled.changed_grades, uploaded_grades(&filled).len()), (0, 0), "{cells}");
        assert_eq!(
            filled.warnings[0],
            "Ada Okafor (11) earned 0.25, but Moodle has locked the grade in row 2, so it wasn't \
             entered."
        );
    }
}

#[test]
fn locks_in_an_unknown_language_cause_a_warning() {
    let sheet = format!(
        "{HEADER}Participant 11,Ada Okafor,Submitted,,2.00,ghobe',-\n\
         Participant 12,Ben Li,Submitted,,2.00,HIja',-\n"
    );

    let filled = fill(&sheet, &[(MOODLE_FILE, &quarter_point_link())]);

    expect!["Some grades are locked, but Kvorum can't read which ones. Moodle will skip the rows that say no under “Grade can be changed”."].assert_eq(&filled.warnings[0]);
}

#[test]
fn a_grade_that_is_above_the_maximum_or_already_there_is_not_counted() {
    let mut warnings = Vec::new();

    for cells in [",0.10,Yes", "0.25,2.00,Yes"] {
        let sheet = format!("{HEADER}Participant 11,Ada Okafor,Submitted,{cells},-\n");

        let filled = fill(&sheet, &[(MOODLE_FILE, &quarter_point_link())]);

        assert_eq!((filled.changed_grades, uploaded_grades(&filled).len()), (0, 0), "{cells}");
        warnings.push(filled.warnings.join("\n"));
    }

    expect![[r#"
        Ada Okafor (11) earned 0.25, which is above the maximum, so nothing was entered in row 2.
        No grade was entered for 1 student in the sheet.

        The sheet already had the right grade for 1 student.
        The new file leaves out what your sheet has in row 2. If you typed that in yourself, enter it in Moodle."#]].assert_eq(&warnings.join("\n\n"));
}

#[test]
fn a_grade_of_zero_is_uploaded_and_named_but_not_counted() {
    let sheet = format!("{HEADER}Participant 11,Ada Okafor,Submitted,,2.00,Yes,-\n");
    let all_wrong = link_to(&practice_submission(&set(), "Ada Okafor", 0, 8));

    let filled = fill(&sheet, &[(MOODLE_FILE, &all_wrong)]);

    assert_eq!(uploaded_grades(&filled), ["Participant 11: 0"]);
    assert_eq!(filled.changed_grades, 0);
    expect![
        "Recent versions of Moodle skip a grade of 0, so enter it by hand for Ada Okafor in row 2."
    ]
    .assert_eq(&filled.warnings.join("\n"));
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
fn the_upload_has_the_grading_date_but_no_feedback_online_text_or_formula() {
    let link = format!("http://127.0.0.1:19000/{}", quarter_point_link());
    let row = format!("Participant 11,@Ada,Done,,2,Yes,4/1/27 9:00,{link},-,9.50 of 10,Goal 1: No");

    for (header, expected) in [
        (
            "Identifier,Full name,Status,Grade,Maximum grade,Grade can be changed,\
             Last modified (submission),Online text,Last modified (grade),Feedback comments,Outcomes",
            "Identifier,Full name,Grade,Maximum grade,Last modified (grade)\n\
             Participant 11,'@Ada,0.25,2,-\n",
        ),
        (
            "Id,Nom,Statut,Note,Maximum,Modifiable,Remis,Texte en ligne,Date,Commentaires,Objectifs",
            "Id,Nom,Note,Maximum,Remis,Date\nParticipant 11,'@Ada,0.25,2,4/1/27 9:00,-\n",
        ),
    ] {
        let filled = fill(&format!("{header}\n{row}\n"), &[(MOODLE_FILE, &quarter_point_link())]);

        assert_eq!(filled.text, expected);
    }
}

#[test]
fn with_several_markers_a_grade_is_entered_only_after_all_have_marked() {
    let fill_after = |headers: &str, marks: &str| {
        let header = HEADER.replace("Status,", &format!("Status,{headers},"));
        let sheet = format!("{header}Participant 11,Ada Okafor,Submitted,{marks},,2.00,Yes,-\n");
        fill(&sheet, &[(MOODLE_FILE, &quarter_point_link())])
    };

    for marks in [",", "1.50,", "Ann Lee,Bo Lind"] {
        let filled = fill_after("Marker 1,Marker 2", marks);

        assert_eq!((filled.changed_grades, uploaded_grades(&filled).len()), (0, 0), "{marks}");
        assert_eq!(
            filled.warnings[0],
            "Ada Okafor (11) earned 0.25, but Moodle accepts no grade in row 2 until all the \
             markers have given their marks, so it wasn't entered."
        );
    }
    assert_eq!(fill_after("Marker 1,Marker 2", "1.50,0.00").changed_grades, 1);
    assert_eq!(fill_after("Marker 1", "").changed_grades, 1);
}
