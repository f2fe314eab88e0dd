//! The student behind each answer, according to the downloads of learning platforms and forms.

use super::submissions::{archive, collected, grade, link, of_text};
use crate::{
    Assignment, CHALLENGES, CsvStyle, Gradebook, MAX_FORM_FIELD_CHARS, Part, PointValues, Slug,
    SubmissionGrader, Submissions, gradescope_results, submissions_as_json,
};

const PICTURE: &str = "\u{0}PNG";

/// Replaces `ONE` and `TWO` with unsigned answers to two challenges, and `ADA` with an answer that
/// Ada has signed.
fn with_links(text: &str) -> String {
    let links = [("ONE", 0, ""), ("TWO", 1, ""), ("ADA", 0, "Ada")];
    let links = links.iter().filter(|(mark, ..)| text.contains(mark));
    links.fold(text.to_string(), |text, (mark, challenge, name)| {
        text.replace(mark, &link(CHALLENGES[*challenge].text, name))
    })
}

fn class(files: &[(&str, &str)]) -> Submissions {
    let files: Vec<_> =
        files.iter().map(|(name, text)| (*name, with_links(text).into_bytes())).collect();
    let mut class = collected(&files);
    class.complete();
    class
}

/// Each student as `name|email|id|tasks passed`.
fn students(class: &Submissions) -> Vec<String> {
    let rows = grade(class, &mut SubmissionGrader::default());
    let gradebook = Gradebook::new(&rows, &class.columns, None, &PointValues::default());
    let students = gradebook.students().map(|(student, record)| (student, &record.identity));
    students
        .map(|(student, it)| format!("{}|{}|{}|{}", it.name, it.email, it.id, student.passed))
        .collect()
}

fn of_table(table: &str) -> Vec<String> {
    students(&class(&[("t.csv", table)]))
}

#[test]
fn moodles_numbers_tell_namesakes_apart_with_and_without_folders() {
    let class = class(&[
        ("m/Alex Kim_101_assignsubmission_file/a.txt", "ADA"),
        ("m/Alex Kim_101_assignsubmission_onlinetext/onlinetext.html", "<a href=\"TWO\">TWO</a>"),
        ("m/Alex Kim_102_assignsubmission_file_/a.txt", "Here: ONE"),
        ("m/Bo Lind_103_assignsubmission_file_a.txt", "ONE"),
        ("m/Bo Lind_103_assignsubmission_file_shot.png", PICTURE),
        ("m/Cam Ruiz_104_assignsubmission_file_shot.png", PICTURE),
        ("m/Cam Ruiz_104_assignsubmission_file_shot 2.png", PICTURE),
    ]);
    assert_eq!(
        students(&class),
        ["Alex Kim||101|2", "Alex Kim||102|1", "Bo Lind||103|1", "Cam Ruiz||104|0"]
    );
    assert_eq!(class.skipped.len(), 2, "{:?}", class.skipped);

    let parts = [0, 1].map(|place| Part::Known(Slug::new(CHALLENGES[place].id).unwrap()));
    let mut judge =
        SubmissionGrader::of(&Assignment { parts: parts.into(), ..Assignment::default() }).unwrap();
    let missing = grade(&class, &mut judge);
    let missing =
        submissions_as_json(&judge.missing(&missing), &class.columns, &PointValues::default());
    let ids: Vec<_> = missing.as_array().unwrap().iter().map(|row| &row["id"]).collect();
    assert_eq!(ids, ["102", "103"]);
}

#[test]
fn anonymous_marking_shows_no_name_from_an_answer() {
    let class = class(&[
        ("Participant_7_assignsubmission_file/a.txt", "ADA"),
        ("Teilnehmerin_8_assignsubmission_file/a.txt", "ADA"),
        ("anon_x7Kp2_901_a.txt", "ADA"),
        ("LATE_anon_X7kp2_text.html", "ADA"),
    ]);
    assert_eq!(
        students(&class),
        ["anon x7Kp2||x7Kp2|1", "anon X7kp2||X7kp2|1", "Participant 7||7|1", "Teilnehmerin 8||8|1"]
    );
}

#[test]
fn a_student_stays_one_over_two_moodle_assignments() {
    let class = class(&[
        ("week-1/Ada Okafor_101_assignsubmission_file/a.txt", "ONE"),
        ("week-2/Ada Okafor_205_assignsubmission_file/a.txt", "TWO"),
        ("week-1/Participant_102_assignsubmission_file/a.txt", "ONE"),
        ("week-2/Participant_206_assignsubmission_file/a.txt", "TWO"),
    ]);
    assert_eq!(
        students(&class),
        ["Ada Okafor||101|2", "Participant 102||102|1", "Participant 206||206|1"]
    );
}

#[test]
fn anonymous_participants_of_two_assignments_stay_apart_even_with_one_number() {
    let class = class(&[
        ("week-1/Participant_101_assignsubmission_file/a.txt", "ONE"),
        ("week-2/Participant_101_assignsubmission_file/a.txt", "TWO"),
        ("week-2/Participant_101_assignsubmission_file/b.txt", "ONE"),
    ]);
    assert_eq!(students(&class), ["Participant 101||101|1", "Participant 101||101|2"]);
}

#[test]
fn japanese_headers_tell_namesakes_apart() {
    let table =
        "氏名,学籍番号,メールアドレス,回答\n山田太郎,1001,a@x.org,ONE\n山田太郎,1002,,ONE\n";
    assert_eq!(of_table(table), ["山田太郎|a@x.org|1001|1", "山田太郎||1002|1"]);
}

#[test]
fn a_platforms_list_of_students_adds_addresses_and_those_who_sent_nothing() {
    let worksheet = "Identifier,\"Full name\",\"Email address\",Status,Grade\n\"Participant \
        101\",\"Alex Kim\",kim1@x.org,Submitted,\n\"Participant 102\",\"Alex \
        Kim\",kim2@x.org,\"No submission\",\n";
    let moodle =
        class(&[("Alex Kim_101_assignsubmission_file/a.txt", "ONE"), ("Grades.csv", worksheet)]);
    assert_eq!(students(&moodle), ["Alex Kim|kim1@x.org|101|1", "Alex Kim|kim2@x.org|102|0"]);
    let hidden = "Identifier,Status,Grade\n\"Participant 7\",Submitted,\n";
    let anonymous =
        class(&[("Participant_7_assignsubmission_file/a.txt", "ADA"), ("Grades.csv", hidden)]);
    assert_eq!(students(&anonymous), ["Participant 7||7|1"]);
    let gradebook = "Student,ID,SIS User ID,SIS Login ID,Section\n    Points Possible,,,,\n\
        \"Okafor, Ada\",11,U1001,ada@x.org,A\n\"Lind, Bo\",12,U1002,bo@x.org,A\n";
    let canvas = class(&[("okaforada_11_901_a.txt", "ONE"), ("Grades.csv", gradebook)]);
    assert_eq!(students(&canvas), ["Lind, Bo|bo@x.org|12|0", "Okafor, Ada|ada@x.org|11|1"]);
}

#[test]
fn every_kind_of_canvas_submission_names_its_student() {
    let upload = archive(&[("src/a.txt", with_links("ONE").as_bytes())]);
    let [ada, two, url] =
        ["ADA", "TWO", "<meta content=\"0; url=ONE\">\n<a href=\"ONE\">Click</a>"].map(with_links);
    let download = archive(&[
        ("okaforada_11_901_answer_12_345_b.txt", ada.as_bytes()),
        ("okaforada_11_902_b.txt", two.as_bytes()),
        ("lindbo_LATE_12_link.html", url.as_bytes()),
        ("müllerzoë_13_text.html", ada.as_bytes()),
        ("ruizcam_14_903_all.zip", &upload),
        ("wu_li15_question_7_904_a.txt", ada.as_bytes()),
    ]);
    assert_eq!(
        students(&collected(&[("submissions.zip", download)])),
        ["lindbo||12|1", "müllerzoë||13|1", "okaforada||11|2", "ruizcam||14|1", "wu li||15|1"]
    );
}

#[test]
fn numbers_in_a_name_that_somebody_chose_are_no_account() {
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
        assert_eq!(students(&class(&[(name, "ADA")])), ["Ada|||1"], "{name}");
    }
}

#[test]
fn the_score_columns_of_a_quiz_are_no_part_of_a_name() {
    for table in [
        "Timestamp,Total score,Name,Name [Score],Name [Feedback],Student link,Student link \
         [Score]\n2031/03/14 9:26:53 PM GMT+1,0.00 / 0,Ada Okafor,-- / 0,Good,ONE,-- / 0\n",
        "Horodateur,Prénom,Prénom [Score],Prénom [Commentaires],Nom,Nom [Commentaires],Lien\n\
         2031/03/14 9:26,Ada,-- / 0,Bien,Okafor,Bien,ONE\n",
        "ID,Start time,Completion time,Email,Name,Your name,Points - Your name,Feedback - Your \
         name,Link\n1,3/14/31 9:00,3/14/31 9:05,anonymous,,Ada Okafor,0,Good,ONE\n",
        "Name [as in Moodle],Team name,Your name,Link\nAda Okafor,Red,ada o.,ONE\n",
    ] {
        assert_eq!(of_table(table), ["Ada Okafor|||1"], "{table}");
    }
}

#[test]
fn an_anonymous_response_is_a_student_unless_it_is_signed() {
    for (head, nobody) in [
        ("ID;Start time;Completion time;Email;Name;Comment;Link", "anonymous"),
        ("ID;Startzeit;Fertigstellungszeit;E-Mail;Name;Kommentar;Link", "anonym"),
    ] {
        let row = |(id, link)| format!("{id};3/14/31 9:00;3/14/31 9:05;{nobody};;none;{link}\n");
        let rows = (1..).zip(["ONE", "ONE", "ADA", "ADA"]).map(row).collect::<String>();
        assert_eq!(of_table(&format!("{head}\n{rows}")), ["Ada|||1", "t.csv:2|||1", "t.csv:3|||1"]);
    }
}

#[test]
fn an_address_or_id_joins_answers_and_parts_namesakes() {
    for head in ["Email Address", "Username", "E-Mail-Adresse", "What is your university email?"] {
        let table = format!(
            "Name,{head},Link\nAlex Kim,k1@x.org,ONE\nAlex Kim,k2@x.org,ADA\nSasha,K1@x.org ,TWO\n"
        );
        assert_eq!(of_table(&table), ["Alex Kim|k1@x.org||2", "Alex Kim|k2@x.org||1"], "{head}");
    }
    for head in ["Student ID", "Student number", "Matrikelnummer", "ID", "Login"] {
        let table = format!("Name,{head},Link\nAlex Kim,s1,ONE\nAlex Kim,s2,ADA\nalex,s1,TWO\n");
        assert_eq!(of_table(&table), ["Alex Kim||s1|2", "Alex Kim||s2|1"], "{head}");
    }
    let exported = "Name,Student ID,Link\nAda,71.0,ONE\nAda,71,TWO\n---,---,---\n";
    assert_eq!(of_table(exported), ["Ada||71|2"]);
    assert_eq!(of_table("Email,Link\ns1@x.org,TWO\ns1@x.org,ADA\n"), ["Ada|s1@x.org||2"]);
    assert_eq!(
        of_table("Name,メール,Link\nAda Okafor,okafor@x.org,ONE\n"),
        ["Ada Okafor|okafor@x.org||1"]
    );
}

#[test]
fn a_value_that_students_share_does_not_make_them_one() {
    for (head, value) in [
        ("Tutor's email", "tutor@x.org"),
        ("Which node id won?", "n3"),
        ("Course ID", "6824"),
        ("Student ID", "n/a"),
        ("Student ID", "0"),
        ("Student ID", "1.23E+11"),
    ] {
        let table = format!("Name,{head},Link\nAda,{value},ONE\nBo,{value},TWO\n");
        assert_eq!(of_table(&table), ["Ada|||1", "Bo|||1"], "{head}: {value}");
    }
    assert_eq!(of_table("Name,Student ID,Link\nAda,7,ONE\nBo,7,TWO\n"), ["Ada||7|1", "Bo||7|1"]);
}

#[test]
fn a_link_that_a_row_has_twice_is_one_answer() {
    let shortened = format!("[{}…](ONE)", &with_links("ONE")[..60]);
    for cell in ["ONE ONE", "<a href='ONE'>ONE</a>", "\"ONE\nONE\nThanks\"", "ONE,ONE", &shortened]
    {
        let class = class(&[("t.csv", &format!("Name,Link,Again\nAda,{cell}\nBo,ONE TWO\n"))]);
        let answers: Vec<_> =
            class.answers.iter().map(|it| (&*it.beside, it.answer.is_ok())).collect();
        assert_eq!(answers, [("Ada", true), ("Bo", true), ("Bo", true)], "{cell}");
    }
}

#[test]
fn uploaded_files_are_asked_for_and_join_their_rows() {
    let table = "Name,Email,File\nAda,a@x.org,https://x.sharepoint.com/a.txt\nBo,b@x.org,\n";
    let alone = class(&[("t.csv", table)]);
    let rows = grade(&alone, &mut SubmissionGrader::default());
    assert!(alone.has_uploads() && rows[0].reason().contains("download"), "{rows:?}");
    assert_eq!(rows[1].reason(), "nothing was handed in");
    let both = class(&[("t.csv", table), ("files/a.txt", "ADA")]);
    assert_eq!(students(&both), ["Ada|a@x.org||1", "Bo|b@x.org||0"]);

    let mixed = class(&[("t.csv", "Name,Link\nAda,ONE\nBo,https://drive.example.org/open?id=2\n")]);
    assert!(mixed.doubts[0].1.starts_with("the column “Link” contains file URLs"));
    assert_eq!(class(&[("t.csv", "Name,Home page,Link\nAda,https://x.org,\n")]).doubts, []);
}

#[test]
fn a_link_that_fills_a_forms_field_is_said_to_be_cut() {
    let doubts = |length: usize| {
        of_text("t.csv", &format!("Name,Link\nAda,{:A<length$}\n", "https://x.org/#answer=1."))
            .doubts
    };
    let advice = "the form may have cut off this long link; ask for a file instead";
    assert_eq!(doubts(MAX_FORM_FIELD_CHARS), [("t.csv:2".to_string(), advice.to_string())]);
    assert_eq!(doubts(300), []);
}

#[test]
fn a_canvas_name_that_has_lost_its_letters_keeps_its_id() {
    let files = [
        ("_11_901_a.txt", "ADA"),
        ("_11_902_b.txt", "TWO"),
        ("_LATE_12_text.html", "ONE"),
        ("_13_question_7_904_a.txt", "ONE"),
        ("14_question_7_905_a.txt", "ONE"),
        ("o_15_question_7_906_a.txt", "ONE"),
    ];
    assert_eq!(
        students(&class(&files)),
        ["12||12|1", "13||13|1", "14||14|1", "Ada||11|2", "o||15|1"]
    );
    let gradebook = ("Grades.csv", "Student,ID,SIS Login ID\n\"山田, 太郎\",11,y@x.org\n");
    assert_eq!(students(&class(&[files[0], gradebook])), ["山田, 太郎|y@x.org|11|1"]);
}

#[test]
fn a_list_of_the_class_says_nothing_was_handed_in_only_if_no_file_came() {
    let worksheet = "Identifier,Full name,Email address\n\
        Participant 101,Alex Kim,kim1@x.org\nParticipant 102,Alex Kim,kim2@x.org\n";
    let class =
        class(&[("Grades.csv", worksheet), ("Alex Kim_101_assignsubmission_file/a.txt", "ONE")]);
    let rows = submissions_as_json(
        &grade(&class, &mut SubmissionGrader::default()),
        &class.columns,
        &PointValues::default(),
    );
    let fields = |row| ["/email", "/why", "/columns/Identifier"].map(|it| field(row, it));
    assert_eq!(
        rows.as_array().unwrap().iter().map(fields).collect::<Vec<_>>(),
        [
            ["kim2@x.org", "nothing was handed in", "Participant 102"],
            ["kim1@x.org", "", "Participant 101"]
        ]
    );
}

fn field<'v>(value: &'v serde_json::Value, pointer: &str) -> &'v str {
    value.pointer(pointer).and_then(|it| it.as_str()).unwrap_or_default()
}

#[test]
fn a_forms_name_counts_for_more_than_the_name_in_a_link() {
    assert_eq!(of_table("Name,Link\nBo Lind,ADA\nBo Lind,TWO\n"), ["Bo Lind|||2"]);
    assert_eq!(of_table("Name,Link\n,ADA\n"), ["Ada|||1"]);
}

#[test]
fn the_students_have_the_marks_of_their_copies() {
    let gradebook = |table| {
        let class = class(&[("t.csv", table)]);
        Gradebook::new(
            &grade(&class, &mut SubmissionGrader::default()),
            &class.columns,
            None,
            &PointValues::default(),
        )
    };
    let copied = gradebook("Name,Link\nAda,ADA\nBo,ADA\n");
    let mark = format!("{}: the same run as t.csv:2", CHALLENGES[0].id);
    assert_eq!(
        ["/0/same_as/0", "/1/same_as/0"].map(|it| field(&copied.to_json(), it).to_string()),
        ["", &mark]
    );
    let table = copied.to_csv(CsvStyle::default());
    assert!(table.contains(",same_as\n") && table.ends_with(&format!(",{mark}\n")), "{table}");
    assert!(
        !gradebook("Name,Link\nAda,ADA\nBo,ONE\n").to_csv(CsvStyle::default()).contains("same_as")
    );
}

#[test]
fn a_student_whose_only_file_is_skipped_has_a_row() {
    let mut class = class(&[
        ("m/Ada_1_assignsubmission_file/.answer", "ONE"),
        ("m/Bo_2_assignsubmission_file/.DS_Store", PICTURE),
        ("m/Cam_3_assignsubmission_file/a.zip", "PK\u{3}\u{4}cut"),
        ("m/Dan_4_assignsubmission_file/a.txt", "ONE"),
        ("m/Dan_4_assignsubmission_file/.a.txt.swp", "\u{0}ONE"),
        ("m/__MACOSX/Dan_4_assignsubmission_file/._a.txt", PICTURE),
        ("m/.DS_Store", PICTURE),
    ]);
    class.complete();
    assert_eq!(students(&class), ["Ada||1|1", "Bo||2|0", "Cam||3|0", "Dan||4|1"]);
    assert_eq!((class.answers.len(), class.skipped.len()), (4, 5));
}

#[test]
fn the_test_student_of_canvas_is_skipped() {
    let class = class(&[
        ("Grades.csv", "Student,ID,Section\n\"Lind, Bo\",12,A\n\"Student, Test\",99,A\n"),
        ("studenttest_99_901_a.txt", "ONE"),
        ("student_test99_question_7_902_a.png", PICTURE),
    ]);
    assert_eq!(students(&class), ["Lind, Bo||12|0"]);
    let why: Vec<_> = class.skipped.iter().map(|(_, why)| why).collect();
    assert_eq!(why, ["it belongs to Canvas's test student"; 3]);
}

#[test]
fn gradescope_says_why_an_answer_could_not_be_read() {
    let parts = vec![Part::Known(Slug::new(CHALLENGES[0].id).unwrap())];
    let assignment = Assignment { parts, ..Assignment::default() };
    let output = |file: (&str, &str)| {
        let class = class(&[file]);
        let rows = grade(&class, &mut SubmissionGrader::of(&assignment).unwrap());
        field(
            &gradescope_results(&rows, &class.skipped, &assignment, &PointValues::default()),
            "/tests/0/output",
        )
        .to_string()
    };
    for (file, why) in [
        (("a.txt", &with_links("ONE")[..80]), "a.txt: this link is damaged"),
        (("a.png", PICTURE), "a.png: this file isn't text"),
        (("a.zip", "PK\u{3}\u{4}cut"), "a.zip: this archive is damaged"),
    ] {
        let output = output(file);
        assert!(output.contains(why) && !output.contains("nothing"), "{output}");
    }
    assert_eq!(
        [("a.txt", "TWO"), (".DS_Store", PICTURE)].map(output),
        ["nothing was handed in"; 2]
    );
}

#[test]
fn canvas_may_spell_a_name_in_ascii() {
    for file in ["mullerjorg", "muellerjoerg", "mllerjrg"] {
        let file = format!("{file}_7100_99001_a.txt");
        let class = class(&[(&file, "ONE"), ("list.csv", "Student,ID\n\"Müller, Jörg\",7100\n")]);
        assert_eq!(students(&class), ["Müller, Jörg||7100|1"], "{file}");
    }
    let other =
        class(&[("meierbo_7100_99001_a.txt", "ONE"), ("list.csv", "Student,ID\nMüller,7100\n")]);
    assert_eq!(students(&other).len(), 2);
}

#[test]
fn a_remark_in_the_header_of_an_id_counts_only_if_it_names_somebody_else() {
    assert_eq!(of_table("Name,Student ID (as on your card),Link\nAda,0042,ONE\n"), ["Ada||0042|1"]);
    assert_eq!(of_table("Name,ID (of your tutor),Link\nAda,0042,ONE\n"), ["Ada|||1"]);
}
