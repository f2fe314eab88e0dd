//! Canvas applies every cell of an upload, even an empty one, so the file has only the new grades.

use expect_test::expect;
use kvorum_course::CHALLENGES;

use super::{
    CANVAS_FILE, CANVAS_HEADER, REPLACING, UNSCALED, assert_fills, fill, fill_with,
    quarter_point_link,
};
use crate::tests::submissions::solution_link;
use crate::{FillOptions, GradeSheet};

/// A submission that earns 1 point, whoever hands it in.
fn one_point_link() -> String {
    solution_link(CHALLENGES[0].text, "Ada")
}

#[test]
fn the_upload_has_only_the_graded_column_and_students() {
    let sheet = "Student,ID,Section,Notes,Week 2 (76),Week 3 (77),Current Score (2031)\r\n\
        ,,,,,Manual Posting,\r\n    Points Possible,,,,\"1,000.00\",2.00,(read only)\r\n\
        \"Okafor, Ada\",11,A,\"- one\r\n- two\",EX,,50.00\r\n\
        \"Okafor, Ada\",12,A,,-1.00,1.00,0\r\n\
        \"Li, Ben\",13,A,,,,0\r\n";
    assert_eq!(
        GradeSheet::parse(sheet).unwrap().grade_column_headers(),
        ["Week 2 (76)", "Week 3 (77)"]
    );

    let filled = fill(sheet, &[(CANVAS_FILE, &quarter_point_link())]);

    let expected = "Student,ID,Section,Week 3 (77)\r\n    Points Possible,,,2.00\r\n\
        \"Okafor, Ada\",11,A,0.25\r\n";
    assert_eq!(filled.text, expected);
    expect![[r#"
        No grade was entered for 2 students in the sheet.
        The new file leaves out what your sheet has in row 5. If you typed that in yourself, enter it in Canvas."#]].assert_eq(&filled.warnings.join("\n"));
}

#[test]
fn the_separator_and_the_decimal_style_are_kept() {
    let sheet = "LastName;FirstName;ID;Section;Week 3 (77)\nPoints Possible;;;;2,00\n\
        Okafor;Ada;11;Übung;GRADE\n";

    assert_fills(sheet, &[(CANVAS_FILE, &quarter_point_link())], "0,25");
    assert_fills(&sheet.replace("2,00", "2.00"), &[(CANVAS_FILE, &quarter_point_link())], "0.25");
}

#[test]
fn a_forms_students_are_found_by_email_or_id() {
    let first = "Ada Okafor,11,S1,A@x.org,A,";
    let sheet = format!("{CANVAS_HEADER}{first}\nAda Okafor,12,S2,b@x.org,A,\n");

    for (header, value) in [("Email", "a@x.org"), ("Student ID", "s1")] {
        let form = format!("Name,{header},Link\nAda,{value},{}\n", quarter_point_link());
        let filled = fill(&sheet, &[("form.csv", &form)]);
        assert_eq!(filled.text, format!("{CANVAS_HEADER}{first}0.25\n"));
    }
}

#[test]
fn a_plain_file_is_matched_by_the_name_in_it() {
    let sheet = format!("{CANVAS_HEADER}\"OKAFOR, Ada\",11,,,A,\nBen Okafor,12,,,A,\n");

    let filled = fill(&sheet, &[("a.txt", &quarter_point_link())]);

    assert_eq!(filled.text, format!("{CANVAS_HEADER}\"OKAFOR, Ada\",11,,,A,0.25\n"));
}

#[test]
fn a_doubtful_match_gets_a_warning_instead_of_a_grade() {
    let link = quarter_point_link();

    // Canvas's file name has Ada's ID (11), but an emailed file has only the name in the link.
    let download = (CANVAS_FILE, &*link);
    let email = ("a.txt", &*link);
    let mut warnings = Vec::new();

    for (rows, files) in [
        ("Ada Okafor,11,,,A,\nAda Okafor,12,,,A,\n", &[email][..]),
        ("Ada Okafor,11,,,A,\n", &[email, download]),
        ("Ada Okafor,12,,,A,\nTom Park,11,,,A,\n", &[download]),
        ("Ada Okafor,12,,,A,\n", &[download]),
        ("Ada Okafor,11,,,A,EX\n", &[download]),
        ("Ada Okafor,11,,,A,2\n", &[(CANVAS_FILE, &link[..50])]),
    ] {
        let filled = fill(&format!("{CANVAS_HEADER}{rows}"), files);

        assert_eq!((&*filled.text, filled.changed_grades), (CANVAS_HEADER, 0), "{rows}");
        warnings.push(filled.warnings.join("\n"));
    }

    expect![[r#"
        Ada Okafor could belong in rows 2 and 3, so their grade of 0.25 wasn't entered.
        No grade was entered for 2 students in the sheet.

        Ada Okafor and okaforada (11) each match row 2, so no grade was entered.
        No grade was entered for 1 student in the sheet.

        okaforada (11) could belong in rows 2 and 3, so their grade of 0.25 wasn't entered.
        No grade was entered for 2 students in the sheet.

        okaforada (11) isn't in the sheet, so their grade of 0.25 wasn't entered.
        No grade was entered for 1 student in the sheet.

        okaforada (11) earned 0.25, but the sheet has “EX” in row 2, so it wasn't entered.
        No grade was entered for 1 student in the sheet.
        The new file leaves out what your sheet has in row 2. If you typed that in yourself, enter it in Canvas.

        Nothing from okaforada (11) in row 2 could be graded, so no grade was entered.
        No grade was entered for 1 student in the sheet.
        The new file leaves out what your sheet has in row 2. If you typed that in yourself, enter it in Canvas."#]].assert_eq(&warnings.join("\n\n"));
}

#[test]
fn a_group_is_matched_only_by_its_members_id() {
    let sheet = format!("{CANVAS_HEADER}Ada Okafor,11,,,A,GRADE\n");
    let files = [
        ("redteam_11_901_a.txt", &*one_point_link()),
        ("blueteam_99_902_a.txt", &*one_point_link()),
    ];

    let filled = assert_fills(&sheet, &files, "1");

    expect![[r#"
        blueteam (99) isn't in the sheet, so their grade of 1 wasn't entered.
        redteam (11) was matched to “Ada Okafor” in row 2 by ID, although the names differ. That's normal for a group's work."#]].assert_eq(&filled.warnings.join("\n"));
}

#[test]
fn an_anonymous_id_is_never_taken_for_a_students_id() {
    let sheet = format!("{CANVAS_HEADER}Ada Okafor,12345,,,A,\n");

    let filled = fill(&sheet, &[("anon_12345_901_a.txt", &one_point_link())]);

    assert_eq!(filled.text, CANVAS_HEADER);
}

#[test]
fn a_different_grade_stays_by_default() {
    let sheet = format!("{CANVAS_HEADER}Ada Okafor,11,,,A,1.00\n");

    let filled = fill(&sheet, &[(CANVAS_FILE, &quarter_point_link())]);

    assert_eq!((&*filled.text, filled.changed_grades), (CANVAS_HEADER, 0));
    expect![[r#"
        okaforada (11) earned 0.25, but keeps the grade of 1.00 in row 2.
        Kept 1 grade that the sheet already had.
        The new file leaves out what your sheet has in row 2. If you typed that in yourself, enter it in Canvas."#]].assert_eq(&filled.warnings.join("\n"));
}

#[test]
fn a_different_grade_is_replaced_on_request() {
    let sheet = format!("{CANVAS_HEADER}Ada Okafor,11,,,A,1.00\n");

    let filled = fill_with(&sheet, &[(CANVAS_FILE, &quarter_point_link())], REPLACING);

    assert_eq!(filled.text, format!("{CANVAS_HEADER}Ada Okafor,11,,,A,0.25\n"));
    expect!["The grade for okaforada (11) in row 2 was changed from 1.00 to 0.25."]
        .assert_eq(&filled.warnings.join("\n"));
}

#[test]
fn a_students_name_never_becomes_a_formula() {
    let sheet = format!("{CANVAS_HEADER}=Ada+Okafor,11,,,A,\n");

    let filled = fill(&sheet, &[(CANVAS_FILE, &quarter_point_link())]);

    assert_eq!(filled.text, format!("{CANVAS_HEADER}'=Ada+Okafor,11,,,A,0.25\n"));
}

const LATE_FILE: &str = "okaforada_LATE_11_901_a.txt";

#[test]
fn late_work_is_pointed_out_whether_or_not_its_grade_is_entered() {
    for old_grade in ["", "0.00", "1.00"] {
        let sheet = format!("{CANVAS_HEADER}Ada Okafor,11,,,A,{old_grade}\n");

        let filled = fill(&sheet, &[(LATE_FILE, &quarter_point_link())]);

        let warning = "okaforada (11) in row 2 submitted late. Kvorum doesn't lower the grade for \
            that, but Canvas may apply your late policy.";
        assert!(filled.warnings.iter().any(|it| it == warning), "{:?}", filled.warnings);
    }
}

#[test]
fn a_zero_for_late_work_is_decided_apart_from_the_other_grades() {
    // Ada was late, Ben was on time, Cleo was late but has another grade, and Dev sent an email.
    let sheet = format!(
        "{CANVAS_HEADER}Ada Okafor,11,,,A,0.00\nBen Li,12,,,A,0.00\nCleo Paz,13,,,A,0.50\n\
         Dev Rao,14,,,A,0\n"
    );
    let link = one_point_link();
    let devs_link = solution_link(CHALLENGES[0].text, "Dev Rao");
    let files = [
        (LATE_FILE, &*link),
        ("liben_12_902_a.txt", &link),
        ("pazcleo_LATE_13_903_a.txt", &link),
        ("email.txt", &devs_link),
    ];
    let fill = |options| fill_with(&sheet, &files, options);

    let undecided = fill(UNSCALED);
    assert_eq!((undecided.changed_grades, undecided.differing_grades), (0, 2));
    expect!["The sheet has a 0 for Dev Rao in row 5 and Ada Okafor in row 2. Canvas can give a 0 automatically when work is missing, and it stays even if the work comes in later."].assert_eq(&undecided.zero_question.unwrap());

    let zeros = fill(FillOptions { replaces_zeros: Some(true), ..UNSCALED });
    assert_eq!(zeros.text, format!("{CANVAS_HEADER}Ada Okafor,11,,,A,1\nDev Rao,14,,,A,1\n"));

    let others = fill(FillOptions { replaces_zeros: Some(false), ..REPLACING });
    assert_eq!(others.text, format!("{CANVAS_HEADER}Ben Li,12,,,A,1\nCleo Paz,13,,,A,1\n"));
}
