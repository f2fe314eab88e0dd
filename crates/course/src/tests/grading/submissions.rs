//! A class's submissions, in the formats of mail clients, learning platforms and spreadsheets.

use std::io::{Cursor, Write};
use std::rc::Rc;

use base64ct::{Base64, Encoding};
use zip::ZipWriter;
use zip::write::SimpleFileOptions;

use crate::{
    Answer, Assignment, BadHomework, CHALLENGES, Challenge, ClassGrader, GradeRow,
    GradedSubmission, NoAnswer, Part, SubmissionGrader, Submissions, grades_as_csv, try_solution,
};

/// The links of a few persons: the solution of a challenge each.
fn links() -> Vec<(&'static str, String)> {
    let each = CHALLENGES.iter().zip(["Ada", "Bjørn", "Çelik"]);
    each.map(|(entry, name)| (name, link(entry.text, name))).collect()
}

pub(super) fn link(text: &str, name: &str) -> String {
    let challenge = Rc::new(Challenge::parse(text).unwrap());
    let (grade, recording, _) = try_solution(&challenge).unwrap();
    let answer = Answer::new(&challenge, &recording, grade.solved.unwrap(), 0);
    let answer = Answer { name: name.to_string(), ..answer };
    format!("http://127.0.0.1:8080/#{}", answer.to_fragment())
}

pub(super) fn collected(files: &[(&str, Vec<u8>)]) -> Submissions {
    let mut collected = Submissions::default();
    files.iter().for_each(|(name, bytes)| collected.add(name, bytes));
    collected
}

pub(super) fn of_text(name: &str, text: &str) -> Submissions {
    collected(&[(name, text.as_bytes().to_vec())])
}

pub(super) fn grade(class: &Submissions, grader: &mut SubmissionGrader) -> Vec<GradedSubmission> {
    grader.identify(class);
    class.answers.iter().map(|submission| grader.begin(submission).finish()).collect()
}

/// Like [`grade`], but goes through the released API.
pub(super) fn graded(collected: &Submissions, judge: &mut ClassGrader) -> Vec<GradeRow> {
    judge.identify(collected);
    collected.answers.iter().map(|handed| judge.begin(handed).finish()).collect()
}

/// The source, the student and the result of each answer.
fn summaries(collected: &Submissions) -> Vec<String> {
    let rows = graded(collected, &mut ClassGrader::default());
    let word = |row: &GradeRow| if row.passed { "passed".to_string() } else { row.why.clone() };
    rows.iter().map(|row| format!("{} {}: {}", row.from, row.name, word(row))).collect()
}

pub(super) fn archive(files: &[(&str, &[u8])]) -> Vec<u8> {
    let mut zip = ZipWriter::new(Cursor::new(Vec::new()));
    for (name, bytes) in files {
        zip.start_file(*name, SimpleFileOptions::default()).unwrap();
        zip.write_all(bytes).unwrap();
    }
    zip.finish().unwrap().into_inner()
}

/// Base64, as mail clients encode a text with umlauts.
fn packed(text: &str) -> String {
    let letters = Base64::encode_string(format!("Grüße,\n{text}\n").as_bytes());
    letters.as_bytes().chunks(76).map(|line| String::from_utf8_lossy(line) + "\n").collect()
}

#[test]
fn a_letter_is_one_answer_however_it_was_sent() {
    const NAME: &str = "a.txt";
    let (_, link) = links().remove(0);
    let shown = format!("{}…", &link[..60]);
    let quoted = link.replace('=', "=3D");
    let wrapped: Vec<String> = quoted
        .as_bytes()
        .chunks(70)
        .map(|line| String::from_utf8_lossy(line).into_owned())
        .collect();
    for (name, text) in [
        (NAME, format!("{link}\n")),
        (NAME, format!("\u{feff}\r\n\r\n{link}.\r\n\r\n")),
        (NAME, format!("Hello,\nhere is mine:\n{link}\n\n-- \nAda, https://school.example\n")),
        ("a.html", format!("<p>Hi</p><a href=\"{link}\">{shown}</a>")),
        ("a.html", format!("<a href=\"{link}\">{link}</a>")),
        (
            "a.eml",
            format!(
                "Subject: mine\n\n{}\n\n<a href=3D\"{quoted}\">here</a>",
                wrapped.join("=\r\n")
            ),
        ),
        ("a.md", format!("[{shown}]({link})")),
        (
            "a.eml",
            format!("Subject: mine\nContent-Transfer-Encoding: base64\n\n{}\n\n", packed(&link)),
        ),
    ] {
        let told = summaries(&of_text(name, &text));
        assert_eq!(told.len(), 1, "{text}: {told:?}");
        assert!(told[0].ends_with("Ada: passed"), "{text}: {told:?}");
    }
}

#[test]
fn the_lines_of_a_list_keep_their_numbers_and_names() {
    let links = links();
    let cut = &links[1].1[..links[1].1.len() - 30];
    let text = format!("Answers\n\n{}\n\n\nBjørn: {cut}\n{}\n", links[0].1, links[2].1);
    let damaged = "this link is damaged: some of it is missing or was changed";
    let expected = [
        "l:3 Ada: passed".to_string(),
        format!("l:6 Bjørn: {damaged}"),
        "l:7 Çelik: passed".to_string(),
    ];
    assert_eq!(summaries(&of_text("l", &text)), expected);
}

#[test]
fn a_table_has_a_row_for_each_person_in_any_of_its_forms() {
    let links = links();
    let cell = |delimiter: char, text: &str| {
        if text.contains([delimiter, '"', ' ']) {
            format!("\"{}\"", text.replace('"', "\"\""))
        } else {
            text.to_string()
        }
    };
    for (delimiter, end) in [(',', "\r\n"), (';', "\r\n"), ('\t', "\n")] {
        for title in ["", "Week 3", "\u{feff}sep="] {
            let mut rows = vec![vec!["Surname, first name", "Link", "Points"]];
            rows.push(vec!["Nobody", "", ""]);
            for (name, link) in &links {
                rows.push(vec![name, link, "3,5"]);
                rows.push(vec!["", "", ""]);
            }
            let lines = rows.iter().map(|row| {
                let cells: Vec<String> = row.iter().map(|text| cell(delimiter, text)).collect();
                cells.join(&delimiter.to_string()) + end
            });
            let title = match title {
                "" => String::new(),
                "Week 3" => format!("Week 3{end}"),
                mark => format!("{mark}{delimiter}{end}"),
            };
            let text = title + &lines.collect::<String>();
            let class = of_text("class.csv", &text);
            assert_eq!(class.columns, ["Surname, first name", "Points"], "{text}");
            let told = summaries(&class);
            assert_eq!(told.len(), 4, "{text}: {told:?}");
            assert!(told[0].ends_with("Nobody: nothing was handed in"), "{told:?}");
            assert!(told[1..].iter().all(|row| row.ends_with(": passed")), "{told:?}");
            assert_eq!(class.answers[1].cells, ["Ada", "3,5"]);
        }
    }
}

#[test]
fn a_table_with_titles_and_empty_lines_keeps_its_persons_and_their_lines() {
    let links = links();
    let text = format!(
        "Course;Systems;\nTeacher;Dr. Who;\n\nName;E-Mail;Link\n\nZoe;z@x;\nAda;a@x;{}\n",
        links[0].1
    );
    let nothing = "nothing was handed in";
    assert_eq!(
        summaries(&of_text("t.csv", &text)),
        [format!("t.csv:6 Zoe: {nothing}"), "t.csv:7 Ada: passed".to_string()]
    );
    let twice = of_text("t.csv", &format!("Name,Note,Note,Link\nAda,a,b,{}\n", links[0].1));
    assert_eq!(twice.columns, ["Name", "Note", "column 3"]);
    assert_eq!(twice.answers[0].cells, ["Ada", "a", "b"]);
    let nobody = of_text("t.csv", "Name,Link\nZoe,\nBob,\n");
    assert_eq!(
        summaries(&nobody),
        [format!("t.csv:2 Zoe: {nothing}"), format!("t.csv:3 Bob: {nothing}")]
    );
}

#[test]
fn folders_archives_and_documents_are_looked_through_and_litter_is_named() {
    let links = links();
    let document = format!(
        "<w:p><w:r><w:t>Here: {}</w:t></w:r><w:r><w:t>{}</w:t></w:r></w:p>",
        &links[1].1[..50],
        &links[1].1[50..]
    );
    let letter =
        archive(&[("[Content_Types].xml", b"<x/>"), ("word/document.xml", document.as_bytes())]);
    let sheet = "<worksheet \
        xmlns=\"http://schemas.openxmlformats.org/spreadsheetml/2006/main\"><sheetData><row \
        r=\"1\"><c r=\"A1\" t=\"inlineStr\"><is><t>Name</t></is></c><c r=\"B1\" \
        t=\"inlineStr\"><is><t>Link</t></is></c></row><row r=\"3\"><c r=\"A3\" \
        t=\"inlineStr\"><is><t>Çelik</t></is></c><c r=\"B3\" \
        t=\"inlineStr\"><is><t>LINK</t></is></c></row></sheetData></worksheet>"
        .replace("LINK", &links[2].1);
    let book = archive(&[
        ("[Content_Types].xml", b"<Types \
            xmlns=\"http://schemas.openxmlformats.org/package/2006/content-types\"/>"),
        ("_rels/.rels", b"<Relationships \
            xmlns=\"http://schemas.openxmlformats.org/package/2006/relationships\"><Relationship \
            Id=\"rId1\" \
            Type=\"http://schemas.openxmlformats.org/officeDocument/2006/relationships/officeDocument\" \
            Target=\"xl/workbook.xml\"/></Relationships>"),
        ("xl/workbook.xml", b"<workbook \
            xmlns=\"http://schemas.openxmlformats.org/spreadsheetml/2006/main\" \
            xmlns:r=\"http://schemas.openxmlformats.org/officeDocument/2006/relationships\"><sheets><sheet \
            name=\"A\" sheetId=\"1\" r:id=\"rId1\"/></sheets></workbook>"),
        ("xl/_rels/workbook.xml.rels", b"<Relationships \
            xmlns=\"http://schemas.openxmlformats.org/package/2006/relationships\"><Relationship \
            Id=\"rId1\" \
            Type=\"http://schemas.openxmlformats.org/officeDocument/2006/relationships/worksheet\" \
            Target=\"worksheets/sheet1.xml\"/></Relationships>"),
        ("xl/worksheets/sheet1.xml", sheet.as_bytes()),
    ]);
    let class = archive(&[
        ("Ada_1_assignsubmission_file/answer.txt", links[0].1.as_bytes()),
        ("Ada_1_assignsubmission_file/.DS_Store", b"\0\0\0\x01Bud1"),
        ("__MACOSX/Ada/._answer.txt", b"\0\x05\x16\x07"),
        ("Bob_2/mine.docx", &letter),
        ("Eve_3/empty.txt", b" \r\n"),
        ("desktop.ini", b"[.ShellClassInfo]"),
        ("photo.png", b"\x89PNG\r\n\x1a\n\0\0\0\rIHDR"),
        ("marks.xlsx", &book),
    ]);
    let class = collected(&[("class.zip", class)]);
    assert_eq!(
        summaries(&class),
        [
            "class.zip/Ada_1_assignsubmission_file/answer.txt Ada: passed",
            "class.zip/Bob_2/mine.docx Bjørn: passed",
            "class.zip/Eve_3/empty.txt : this file is empty",
            "class.zip/marks.xlsx:3 Çelik: passed",
        ]
    );
    assert_eq!(class.skipped.len(), 4, "{:?}", class.skipped);

    let mut moodle = collected(&[
        ("m/Ada L_1_assignsubmission_file/shot.png", b"\x89PNG\r\n\x1a\n\0".to_vec()),
        ("m/Bob_2_assignsubmission_file/shot.png", b"\x89PNG\r\n\x1a\n\0".to_vec()),
        ("m/Bob_2_assignsubmission_file/a.txt", links[0].1.as_bytes().to_vec()),
    ]);
    moodle.complete();
    let picture =
        "m/Ada L_1_assignsubmission_file/shot.png Ada L: this file isn't text, so ask for the link";
    assert_eq!(summaries(&moodle), ["m/Bob_2_assignsubmission_file/a.txt Bob: passed", picture]);
}

#[test]
fn an_archive_that_unpacks_to_gigabytes_is_passed_over() {
    let zeros = vec![b' '; 40 << 20];
    let bomb = archive(&[("a.txt", &zeros), ("b.txt", &zeros)]);
    assert!(bomb.len() < 1 << 20);
    let class =
        collected(&[("bomb.zip", bomb.clone()), ("cut.zip", bomb[..bomb.len() / 2].to_vec())]);
    assert!(class.answers.is_empty());
    assert_eq!(class.skipped.len(), 2, "{:?}", class.skipped);
}

#[test]
fn an_assignment_says_what_counts_and_what_is_missing() {
    let own = "# Down\n# Somebody must go.\n#id own-down\n#chapter own\n#challenge\n\
        cluster 3 seed 4\n#: Kill n3.\n#goal n3 is down :: now n3 is down\n#limit 1 action\n\
        #solution\nkill n3\n";
    // The same id, and a goal that is met by anything.
    let easy = own.replace("#limit 1 action\n", "").replace("kill n3\n", "kill n1\nkill n3\n");
    let parts =
        vec![Part::Own(own.to_string()), Part::Known(crate::Slug::new(CHALLENGES[0].id).unwrap())];
    let assignment = Assignment { parts, ..Assignment::default() };
    let text = [
        link(own, "Ada"),
        link(&easy, "Mallory"),
        link(CHALLENGES[1].text, "Ada"),
        link(CHALLENGES[0].text, "Ada"),
    ]
    .join("\n");
    let mut judge = ClassGrader::of(&assignment).unwrap();
    let rows = graded(&of_text("l", &text), &mut judge);
    let told: Vec<_> = rows.iter().map(|row| (row.passed, &*row.why)).collect();
    let other = "this submission is for a different version of the challenge";
    assert_eq!(
        told,
        [
            (true, ""),
            (false, other),
            (false, "this challenge is not part of the assignment"),
            (true, "")
        ]
    );
    let missing = judge.missing(&rows);
    let missing: Vec<_> = missing.iter().map(|row| (&*row.name, &*row.challenge)).collect();
    assert_eq!(missing, [("Mallory", CHALLENGES[0].id)]);
}

#[test]
fn a_table_of_grades_has_no_formula_from_outside() {
    let row = |name: &str| GradeRow {
        from: "=a.txt".to_string(),
        name: name.to_string(),
        cells: vec!["-5".to_string()],
        ..GradeRow::default()
    };
    let table = grades_as_csv(
        &[row(" =1+1"), row("@x"), row("Ada")],
        &Submissions { columns: vec!["+head".to_string()], ..Submissions::default() },
    );
    assert!(table.starts_with("\u{feff}'+head,from,"), "{table}");
    assert!(
        table.contains("\n-5,'=a.txt,' =1+1,")
            && table.contains(",'@x,")
            && table.contains(",Ada,"),
        "{table}"
    );
}

#[test]
fn an_assignment_in_the_place_of_an_answer_is_named() {
    let parts = vec![Part::Known(crate::Slug::new(CHALLENGES[0].id).unwrap())];
    let assignment = Assignment { parts, ..Assignment::default() };
    let link = format!("http://127.0.0.1:8080/#{}", assignment.to_fragment());
    let mut collected = of_text("Ada.txt", &link);
    collected.add_link("link 1", &link);
    let why = "this is an assignment, not a submission; use “Hand in…” to create one";
    assert_eq!(summaries(&collected), [format!("Ada.txt : {why}"), format!("link 1 : {why}")]);
}

#[test]
fn the_time_in_a_form_is_nobody() {
    let link = link(CHALLENGES[0].text, "");
    let table =
        format!("Timestamp,Email,Link\n2031/03/14 9:26:53 PM GMT+1,1ada@example.org,{link}\n");
    assert_eq!(summaries(&of_text("a.csv", &table)), ["a.csv:2 1ada@example.org: passed"]);
}

#[test]
fn later_files_are_added_and_a_newer_copy_of_a_table_counts_once() {
    let [one, two] = [0, 1].map(|place| link(CHALLENGES[place].text, ""));
    let mut class = of_text("a.csv", &format!("Name;Link\nAda;{one}\nBob;\n"));
    class.merge(of_text("late.txt", &one));
    // Another student's file can have the same name.
    class.merge(of_text("late.txt", &two));
    class.merge(of_text("a.csv", &format!("Group;Name;Link\nA;Ada;{one}\nB;Bob;{two}\n")));
    let all =
        ["late.txt : passed", "late.txt : passed", "a.csv:2 Ada: passed", "a.csv:3 Bob: passed"];
    assert_eq!(summaries(&class), all);
    assert_eq!(class.columns, ["Name", "Group"]);
    assert_eq!(class.answers[3].cells, ["Bob", "B"]);
}

#[test]
fn a_link_that_is_pasted_again_counts_once_and_the_teacher_is_told() {
    let [one, two] = [0, 1].map(|place| link(CHALLENGES[place].text, "Ada"));
    let mut class = Submissions::default();
    for link in [&one, &two, &one, &one] {
        class.paste(link);
    }
    assert_eq!(summaries(&class), ["link 1 Ada: passed", "link 2 Ada: passed"]);
    let again = ("link 1".to_string(), "it was added again but counts once".to_string());
    assert_eq!(class.doubts, [again]);
}

#[test]
fn a_row_that_sums_up_a_table_is_nobody() {
    let link = link(CHALLENGES[0].text, "");
    let table = format!("Name;Points;Link\nTotal;1;{link}\nSum;2;\nTOTAL:;3;\n;Average 1.5;\n");
    let class = of_text("a.csv", &table);
    assert_eq!(summaries(&class), ["a.csv:2 Total: passed", "a.csv:3 Sum: nothing was handed in"]);
    let skipped: Vec<_> = class.skipped.iter().map(|(row, why)| format!("{row}: {why}")).collect();
    assert_eq!(skipped, ["a.csv:4: it's a summary row", "a.csv:5: it's a summary row"]);
}

#[test]
fn text_that_starts_with_run_is_not_a_run_link() {
    let class = of_text("ada.txt", "running late, sorry");

    assert_eq!(class.answers[0].answer, Err(NoAnswer::Bad(BadHomework::NoLink)));
}

#[test]
fn a_pasted_run_url_is_reported_as_a_run() {
    let mut class = Submissions::default();

    class.paste("http://127.0.0.1:8080/#run=1.AAAA");

    assert_eq!(class.answers[0].answer, Err(NoAnswer::Run));
}
