//! Identifying the student behind each submission in a download from a learning platform.

use expect_test::expect;
use kvorum_course::{Assignment, CHALLENGES, Part, Slug};
use kvorum_playground::formats::csv_table::CsvStyle;

use super::submissions::{class_from_files, grade, solution_link, zip_archive};
use crate::{
    Gradebook, PointValues, SubmissionGrader, Submissions, gradescope_results, submissions_as_json,
};

const PICTURE: &str = "\u{0}PNG";

/// Replaces `LINK_1` and `LINK_2` with unsigned answers to two challenges, and `ADAS_LINK`
/// with an answer that Ada has signed.
pub(super) fn expand_links(text: &str) -> String {
    let links = [("LINK_1", 0, ""), ("LINK_2", 1, ""), ("ADAS_LINK", 0, "Ada")];
    let links = links.iter().filter(|(mark, ..)| text.contains(mark));
    links.fold(text.to_string(), |text, (mark, challenge, name)| {
        text.replace(mark, &solution_link(CHALLENGES[*challenge].text, name))
    })
}

/// Collects files, given by name and text, after expanding the link placeholders in them.
pub(super) fn class_with_links(files: &[(&str, &str)]) -> Submissions {
    let files: Vec<_> =
        files.iter().map(|(name, text)| (*name, expand_links(text).into_bytes())).collect();
    let mut class = class_from_files(&files);
    class.complete();
    class
}

/// Each student as `name|email|id|tasks passed`.
pub(super) fn student_summaries(class: &Submissions) -> Vec<String> {
    let rows = grade(class, &mut SubmissionGrader::default());
    let gradebook = Gradebook::new(&rows, &class.columns, None, &PointValues::default());
    let students = gradebook.students.iter().map(|student| (student, &student.identity));
    students
        .map(|(student, it)| format!("{}|{}|{}|{}", it.name, it.email, it.id, student.passed))
        .collect()
}

/// Each student is summarized as `name|email|id|tasks passed`.
#[test]
fn moodle_submissions_are_grouped_by_participant_id_rather_than_name() {
    let class = class_with_links(&[
        ("m/Alex Kim_101_assignsubmission_file/a.txt", "ADAS_LINK"),
        (
            "m/Alex Kim_101_assignsubmission_onlinetext/onlinetext.html",
            "<a href=\"LINK_2\">LINK_2</a>",
        ),
        ("m/Alex Kim_102_assignsubmission_file_/a.txt", "Here: LINK_1"),
        ("m/Bo Lind_103_assignsubmission_file_a.txt", "LINK_1"),
        ("m/Bo Lind_103_assignsubmission_file_shot.png", PICTURE),
        ("m/Cam Ruiz_104_assignsubmission_file_shot.png", PICTURE),
        ("m/Cam Ruiz_104_assignsubmission_file_shot 2.png", PICTURE),
    ]);

    assert_eq!(
        student_summaries(&class),
        ["Alex Kim||101|2", "Alex Kim||102|1", "Bo Lind||103|1", "Cam Ruiz||104|0"]
    );

    // Bo's picture and Cam's second picture are skipped.
    assert_eq!(class.skipped.len(), 2, "{:?}", class.skipped);

    // The list of missing work also tells the two students named Alex Kim apart.
    let parts = [0, 1].map(|index| Part::Known(Slug::new(CHALLENGES[index].id).unwrap()));
    let mut grader =
        SubmissionGrader::of(&Assignment { parts: parts.into(), ..Assignment::default() }).unwrap();
    let rows = grade(&class, &mut grader);
    let missing = submissions_as_json(&grader.missing(&rows), &class.columns, None);
    let ids: Vec<_> = missing.as_array().unwrap().iter().map(|row| &row["id"]).collect();
    assert_eq!(ids, ["102", "103"]);
}

/// Each student is summarized as `name|email|id|tasks passed`.
#[test]
fn anonymous_marking_hides_the_name_in_a_signed_link() {
    let class = class_with_links(&[
        ("Participant_7_assignsubmission_file/a.txt", "ADAS_LINK"),
        ("Teilnehmerin_8_assignsubmission_file/a.txt", "ADAS_LINK"),
        ("anon_x7Kp2_901_a.txt", "ADAS_LINK"),
        ("LATE_anon_X7kp2_text.html", "ADAS_LINK"),
    ]);

    assert_eq!(
        student_summaries(&class),
        ["anon x7Kp2||x7Kp2|1", "anon X7kp2||X7kp2|1", "Participant 7||7|1", "Teilnehmerin 8||8|1"]
    );
}

/// Each student is summarized as `name|email|id|tasks passed`.
#[test]
fn a_named_student_is_merged_across_moodle_assignments() {
    // Moodle gives each student a new participant ID in each assignment.
    let class = class_with_links(&[
        ("week-1/Ada Okafor_101_assignsubmission_file/a.txt", "LINK_1"),
        ("week-2/Ada Okafor_205_assignsubmission_file/a.txt", "LINK_2"),
        ("week-1/Participant_102_assignsubmission_file/a.txt", "LINK_1"),
        ("week-2/Participant_206_assignsubmission_file/a.txt", "LINK_2"),
    ]);

    assert_eq!(
        student_summaries(&class),
        ["Ada Okafor||101|2", "Participant 102||102|1", "Participant 206||206|1"]
    );
}

/// Each student is summarized as `name|email|id|tasks passed`.
#[test]
fn anonymous_participants_with_the_same_id_are_not_merged_across_assignments() {
    let class = class_with_links(&[
        ("week-1/Participant_101_assignsubmission_file/a.txt", "LINK_1"),
        ("week-2/Participant_101_assignsubmission_file/a.txt", "LINK_2"),
        ("week-2/Participant_101_assignsubmission_file/b.txt", "LINK_1"),
    ]);

    assert_eq!(student_summaries(&class), ["Participant 101||101|1", "Participant 101||101|2"]);
}

#[test]
fn a_moodle_worksheet_adds_emails_and_students_without_submissions() {
    let worksheet = "Identifier,\"Full name\",\"Email address\",Status,Grade\n\"Participant \
        101\",\"Alex Kim\",kim1@x.org,Submitted,\n\"Participant 102\",\"Alex \
        Kim\",kim2@x.org,\"No submission\",\n";
    let moodle = class_with_links(&[
        ("Alex Kim_101_assignsubmission_file/a.txt", "LINK_1"),
        ("Grades.csv", worksheet),
    ]);

    assert_eq!(
        student_summaries(&moodle),
        ["Alex Kim|kim1@x.org|101|1", "Alex Kim|kim2@x.org|102|0"]
    );
}

#[test]
fn an_anonymous_moodle_worksheet_keeps_the_students_name_hidden() {
    let worksheet = "Identifier,Status,Grade\n\"Participant 7\",Submitted,\n";
    let anonymous = class_with_links(&[
        ("Participant_7_assignsubmission_file/a.txt", "ADAS_LINK"),
        ("Grades.csv", worksheet),
    ]);

    assert_eq!(student_summaries(&anonymous), ["Participant 7||7|1"]);
}

#[test]
fn a_canvas_gradebook_adds_emails_and_students_without_submissions() {
    let gradebook = "Student,ID,SIS User ID,SIS Login ID,Section\n    Points Possible,,,,\n\
        \"Okafor, Ada\",11,U1001,ada@x.org,A\n\"Lind, Bo\",12,U1002,bo@x.org,A\n";
    let canvas =
        class_with_links(&[("okaforada_11_901_a.txt", "LINK_1"), ("Grades.csv", gradebook)]);

    assert_eq!(
        student_summaries(&canvas),
        ["Lind, Bo|bo@x.org|12|0", "Okafor, Ada|ada@x.org|11|1"]
    );
}

/// Each student is summarized as `name|email|id|tasks passed`.
#[test]
fn the_student_is_identified_in_every_kind_of_canvas_file_name() {
    let upload = zip_archive(&[("src/a.txt", expand_links("LINK_1").as_bytes())]);
    let [ada, two, url] =
        ["ADAS_LINK", "LINK_2", "<meta content=\"0; url=LINK_1\">\n<a href=\"LINK_1\">Click</a>"]
            .map(expand_links);

    // Two file uploads, a late URL, a text entry, an archive, and an upload to a quiz.
    let zip = zip_archive(&[
        ("okaforada_11_901_answer_12_345_b.txt", ada.as_bytes()),
        ("okaforada_11_902_b.txt", two.as_bytes()),
        ("lindbo_LATE_12_link.html", url.as_bytes()),
        ("müllerzoë_13_text.html", ada.as_bytes()),
        ("ruizcam_14_903_all.zip", &upload),
        ("wu_li15_question_7_904_a.txt", ada.as_bytes()),
    ]);

    assert_eq!(
        student_summaries(&class_from_files(&[("submissions.zip", zip)])),
        ["lindbo||12|1", "müllerzoë||13|1", "okaforada||11|2", "ruizcam||14|1", "wu li||15|1"]
    );
}

#[test]
fn numbers_in_an_ordinary_file_name_are_not_taken_for_a_canvas_id() {
    for name in [
        "week_3_12345_a.txt",
        "answer_2031_03_14.txt",
        "answer_2031_1114_a.txt",
        "systems_101_2031_links.txt",
        "Lab_12_345_a.txt",
        "lab_12_345_fall/a.txt",
        "lab_12_345_fall.zip/a.txt",
        "11_901_a.txt",
        "_2031_1114_a.txt",
    ] {
        // The name comes from the link, and the email and ID stay empty.
        assert_eq!(
            student_summaries(&class_with_links(&[(name, "ADAS_LINK")])),
            ["Ada|||1"],
            "{name}"
        );
    }
}

#[test]
fn a_forms_uploads_are_requested_and_then_matched_to_their_rows() {
    let table = "Name,Email,File\nAda,a@x.org,https://x.sharepoint.com/a.txt\nBo,b@x.org,\n";

    // With only the table, the teacher is asked to download Ada's file.
    let alone = class_with_links(&[("t.csv", table)]);
    let rows = grade(&alone, &mut SubmissionGrader::default());
    assert!(alone.has_uploads());
    expect!["this is a link to an uploaded file; download the file and grade that instead"]
        .assert_eq(&rows[0].reason());
    assert_eq!(rows[1].reason(), "nothing was handed in");

    // Once the file is added, it counts for her row.
    let both = class_with_links(&[("t.csv", table), ("files/a.txt", "ADAS_LINK")]);

    assert_eq!(student_summaries(&both), ["Ada|a@x.org||1", "Bo|b@x.org||0"]);
}

#[test]
fn file_urls_cause_a_warning_only_in_the_link_column() {
    let mixed = class_with_links(&[(
        "t.csv",
        "Name,Link\nAda,LINK_1\nBo,https://drive.example.org/open?id=2\n",
    )]);

    expect!["the column “Link” contains file URLs, not submissions; download the files and grade them together with this table"].assert_eq(&mixed.warnings[0].1);

    assert_eq!(
        class_with_links(&[("t.csv", "Name,Home page,Link\nAda,https://x.org,\n")]).warnings,
        []
    );
}

/// Each student is summarized as `name|email|id|tasks passed`.
#[test]
fn a_canvas_file_name_without_a_student_name_is_identified_by_id() {
    // Canvas can drop some or all of a non-Latin name from the file name.
    let files = [
        ("_11_901_a.txt", "ADAS_LINK"),
        ("_11_902_b.txt", "LINK_2"),
        ("_LATE_12_text.html", "LINK_1"),
        ("_13_question_7_904_a.txt", "LINK_1"),
        ("14_question_7_905_a.txt", "LINK_1"),
        ("o_15_question_7_906_a.txt", "LINK_1"),
    ];

    assert_eq!(
        student_summaries(&class_with_links(&files)),
        ["12||12|1", "13||13|1", "14||14|1", "Ada||11|2", "o||15|1"]
    );

    // The gradebook supplies the missing name.
    let gradebook = ("Grades.csv", "Student,ID,SIS Login ID\n\"山田, 太郎\",11,y@x.org\n");

    assert_eq!(
        student_summaries(&class_with_links(&[files[0], gradebook])),
        ["山田, 太郎|y@x.org|11|1"]
    );
}

#[test]
fn only_listed_students_without_a_file_are_reported_as_missing() {
    let worksheet = "Identifier,Full name,Email address\n\
        Participant 101,Alex Kim,kim1@x.org\nParticipant 102,Alex Kim,kim2@x.org\n";
    let class = class_with_links(&[
        ("Grades.csv", worksheet),
        ("Alex Kim_101_assignsubmission_file/a.txt", "LINK_1"),
    ]);

    let rows =
        submissions_as_json(&grade(&class, &mut SubmissionGrader::default()), &class.columns, None);

    let fields = |row| ["/email", "/why", "/columns/Identifier"].map(|it| string_at(row, it));
    assert_eq!(
        rows.as_array().unwrap().iter().map(fields).collect::<Vec<_>>(),
        [
            ["kim2@x.org", "nothing was handed in", "Participant 102"],
            ["kim1@x.org", "", "Participant 101"]
        ]
    );
}

fn string_at<'v>(value: &'v serde_json::Value, pointer: &str) -> &'v str {
    value.pointer(pointer).and_then(|it| it.as_str()).unwrap_or_default()
}

#[test]
fn the_gradebook_exports_copy_marks_only_if_there_are_copies() {
    let gradebook = |table| {
        let class = class_with_links(&[("t.csv", table)]);
        Gradebook::new(
            &grade(&class, &mut SubmissionGrader::default()),
            &class.columns,
            None,
            &PointValues::default(),
        )
    };

    // Bo hands in Ada's link, so his record is marked in the JSON...
    let copied = gradebook("Name,Link\nAda,ADAS_LINK\nBo,ADAS_LINK\n");
    let mark = format!("{}: the same run as t.csv:2", CHALLENGES[0].id);
    assert_eq!(
        ["/0/same_as/0", "/1/same_as/0"].map(|it| string_at(&copied.to_json(), it).to_string()),
        ["", &mark]
    );

    // ...and in the CSV.
    let table = copied.to_csv(CsvStyle::default());
    assert!(table.contains(",same_as\n") && table.ends_with(&format!(",{mark}\n")), "{table}");

    // Without copies, the column is left out.
    assert!(
        !gradebook("Name,Link\nAda,ADAS_LINK\nBo,LINK_1\n")
            .to_csv(CsvStyle::default())
            .contains("same_as")
    );
}

/// Each student is summarized as `name|email|id|tasks passed`.
#[test]
fn a_student_is_listed_even_if_their_only_file_is_hidden_or_unreadable() {
    let mut class = class_with_links(&[
        ("m/Ada_1_assignsubmission_file/.answer", "LINK_1"),
        ("m/Bo_2_assignsubmission_file/.DS_Store", PICTURE),
        ("m/Cam_3_assignsubmission_file/a.zip", "PK\u{3}\u{4}cut"),
        ("m/Dan_4_assignsubmission_file/a.txt", "LINK_1"),
        ("m/Dan_4_assignsubmission_file/.a.txt.swp", "\u{0}LINK_1"),
        ("m/__MACOSX/Dan_4_assignsubmission_file/._a.txt", PICTURE),
        ("m/.DS_Store", PICTURE),
    ]);

    // Completing the class a second time must not add more rows.
    class.complete();

    assert_eq!(student_summaries(&class), ["Ada||1|1", "Bo||2|0", "Cam||3|0", "Dan||4|1"]);
    assert_eq!((class.answers.len(), class.skipped.len()), (4, 5));
}

#[test]
fn plain_files_are_matched_to_a_canvas_gradebook_whose_other_rows_are_not_students() {
    let link = solution_link(CHALLENGES[0].text, "Ada Okafor");

    for (gradebook, expected) in [
        (
            "Student,ID,Section,Name servers (77)\n,,,Manual Posting\n    Points Possible,,,2\n\
             \"Okafor, Ada\",11,A,\n",
            "Okafor, Ada||11|1",
        ),
        (
            "LastName,FirstName,ID,Section,Week 3 (77)\n,,,,Manuelles Posten\n\
             Okafor,Ada,11,A,\nStudent,Test,99,A,\n",
            "Ada Okafor||11|1",
        ),
    ] {
        let class = class_with_links(&[("a.txt", &link), ("Grades.csv", gradebook)]);

        assert_eq!(student_summaries(&class), [expected]);
    }
}

#[test]
fn a_plain_file_is_not_given_to_either_of_two_students_whose_names_have_the_same_words() {
    let link = solution_link(CHALLENGES[0].text, "Wei Li");
    let gradebook = "Student,ID,Section\n\"Li, Wei\",11,A\n\"Wei, Li\",12,A\n";

    let class = class_with_links(&[("a.txt", &link), ("Grades.csv", gradebook)]);

    assert_eq!(student_summaries(&class), ["Li, Wei||11|0", "Wei Li|||1", "Wei, Li||12|0"]);
}

#[test]
fn canvas_test_student_is_skipped() {
    let class = class_with_links(&[
        ("Grades.csv", "Student,ID,Section\n\"Lind, Bo\",12,A\n\"Student, Test\",99,A\n"),
        ("studenttest_99_901_a.txt", "LINK_1"),
        ("student_test99_question_7_902_a.png", PICTURE),
    ]);

    assert_eq!(student_summaries(&class), ["Lind, Bo||12|0"]);

    // Its gradebook row and both of its files are skipped.
    let why: Vec<_> = class.skipped.iter().map(|(_, why)| why.to_string()).collect();
    assert_eq!(why, ["it belongs to Canvas's test student"; 3]);
}

#[test]
fn gradescope_output_explains_why_a_submission_is_unreadable() {
    let parts = vec![Part::Known(Slug::new(CHALLENGES[0].id).unwrap())];
    let assignment = Assignment { parts, ..Assignment::default() };
    let output = |file: (&str, &str)| {
        let class = class_with_links(&[file]);
        let rows = grade(&class, &mut SubmissionGrader::of(&assignment).unwrap());
        string_at(
            &gradescope_results(&rows, &class.skipped, &assignment, &PointValues::default()),
            "/tests/0/output",
        )
        .to_string()
    };

    let truncated_link = &expand_links("LINK_1")[..80];
    let files = [("a.txt", truncated_link), ("a.png", PICTURE), ("a.zip", "PK\u{3}\u{4}cut")];
    let outputs = files.map(output).join("\n");
    expect![[r#"
        no submission for this task could be read
        a.txt: this link is damaged: some of it is missing or was changed
        no submission for this task could be read
        a.png: this file isn't text, so ask for the link
        no submission for this task could be read
        a.zip: this archive is damaged"#]]
    .assert_eq(&outputs);
    assert!(!outputs.contains("nothing"), "{outputs}");

    // An unassigned challenge or a system file counts as no submission.
    assert_eq!(
        [("a.txt", "LINK_2"), (".DS_Store", PICTURE)].map(output),
        ["nothing was handed in"; 2]
    );
}

#[test]
fn a_canvas_file_name_in_ascii_matches_the_accented_name() {
    for file in ["mullerjorg", "muellerjoerg", "mllerjrg"] {
        let file = format!("{file}_7100_99001_a.txt");
        let class = class_with_links(&[
            (&file, "LINK_1"),
            ("list.csv", "Student,ID\n\"Müller, Jörg\",7100\n"),
        ]);
        assert_eq!(student_summaries(&class), ["Müller, Jörg||7100|1"], "{file}");
    }

    // An unrelated name is a different student, even with the same ID.
    let other = class_with_links(&[
        ("meierbo_7100_99001_a.txt", "LINK_1"),
        ("list.csv", "Student,ID\nMüller,7100\n"),
    ]);

    assert_eq!(student_summaries(&other).len(), 2);
}
