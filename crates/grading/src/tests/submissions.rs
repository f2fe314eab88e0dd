//! A class's submissions, in the formats of mail clients, learning platforms and spreadsheets.

use std::io::{Cursor, Write};
use std::rc::Rc;

use base64ct::{Base64, Encoding};
use kvorum_course::{
    Assignment, BadHomework, CHALLENGES, Challenge, Part, SubmittedWork, try_solution,
};
use kvorum_playground::formats::csv_table::CsvStyle;
use zip::ZipWriter;
use zip::write::SimpleFileOptions;

use crate::{
    Gradebook, GradedSubmission, NoAnswer, PointValues, SubmissionGrader, Submissions,
    submissions_as_csv,
};

/// The names of three students, each with a signed solution to a different challenge.
pub(super) fn signed_links() -> Vec<(&'static str, String)> {
    let each = CHALLENGES.iter().zip(["Ada", "Bjørn", "Çelik"]);
    each.map(|(entry, name)| (name, solution_link(entry.text, name))).collect()
}

/// A link that submits the reference solution of the challenge in `text`, signed with `name`.
pub(super) fn solution_link(text: &str, name: &str) -> String {
    let challenge = Rc::new(Challenge::parse(text).unwrap());
    let (grade, recording, _) = try_solution(&challenge).unwrap();
    let answer = SubmittedWork::new(&challenge, &recording, grade.solved.unwrap(), 0);
    let answer = SubmittedWork { name: name.to_string(), ..answer };
    format!("http://127.0.0.1:8080/#{}", answer.to_fragment())
}

pub(super) fn class_from_files(files: &[(&str, Vec<u8>)]) -> Submissions {
    let mut collected = Submissions::default();
    files.iter().for_each(|(name, bytes)| collected.add(name, bytes));
    collected
}

pub(super) fn class_from_text(name: &str, text: &str) -> Submissions {
    class_from_files(&[(name, text.as_bytes().to_vec())])
}

pub(super) fn grade(class: &Submissions, grader: &mut SubmissionGrader) -> Vec<GradedSubmission> {
    grader.identify(class);
    class.answers.iter().map(|submission| grader.begin(submission).finish()).collect()
}

/// Grades the class and formats each submission as `source student: result`.
pub(super) fn summaries(collected: &Submissions) -> Vec<String> {
    let rows = grade(collected, &mut SubmissionGrader::default());
    let result =
        |row: &GradedSubmission| if row.passed() { "passed".to_string() } else { row.reason() };
    rows.iter().map(|row| format!("{} {}: {}", row.source, row.name, result(row))).collect()
}

pub(super) fn zip_archive(files: &[(&str, &[u8])]) -> Vec<u8> {
    let mut zip = ZipWriter::new(Cursor::new(Vec::new()));
    for (name, bytes) in files {
        zip.start_file(*name, SimpleFileOptions::default()).unwrap();
        zip.write_all(bytes).unwrap();
    }
    zip.finish().unwrap().into_inner()
}

/// Base64, as mail clients encode a text with umlauts.
fn base64_mail_body(text: &str) -> String {
    let encoded = Base64::encode_string(format!("Grüße,\n{text}\n").as_bytes());
    encoded.as_bytes().chunks(76).map(|line| String::from_utf8_lossy(line) + "\n").collect()
}

#[test]
fn a_message_yields_one_submission_in_any_text_or_mail_format() {
    let (_, link) = signed_links().remove(0);
    let shortened = format!("{}…", &link[..60]);

    // Quoted-printable encoding escapes `=` and wraps long lines.
    let quoted = link.replace('=', "=3D");
    let wrapped: Vec<String> = quoted
        .as_bytes()
        .chunks(70)
        .map(|line| String::from_utf8_lossy(line).into_owned())
        .collect();

    for (name, text) in [
        ("a.txt", format!("{link}\n")),
        ("a.txt", format!("\u{feff}\r\n\r\n{link}.\r\n\r\n")),
        ("a.txt", format!("Hello,\nhere is mine:\n{link}\n\n-- \nAda, https://school.example\n")),
        ("a.html", format!("<p>Hi</p><a href=\"{link}\">{shortened}</a>")),
        ("a.html", format!("<a href=\"{link}\">{link}</a>")),
        (
            "a.eml",
            format!(
                "Subject: mine\n\n{}\n\n<a href=3D\"{quoted}\">here</a>",
                wrapped.join("=\r\n")
            ),
        ),
        ("a.md", format!("[{shortened}]({link})")),
        (
            "a.eml",
            format!(
                "Subject: mine\nContent-Transfer-Encoding: base64\n\n{}\n\n",
                base64_mail_body(&link)
            ),
        ),
    ] {
        let results = summaries(&class_from_text(name, &text));

        assert_eq!(results.len(), 1, "{text}: {results:?}");
        assert!(results[0].ends_with("Ada: passed"), "{text}: {results:?}");
    }
}

#[test]
fn each_link_in_a_list_is_reported_with_its_line_number_and_name() {
    let links = signed_links();
    let truncated = &links[1].1[..links[1].1.len() - 30];
    let text = format!("Answers\n\n{}\n\n\nBjørn: {truncated}\n{}\n", links[0].1, links[2].1);

    let damaged = "this link is damaged: some of it is missing or was changed";
    let expected = [
        "l:3 Ada: passed".to_string(),
        format!("l:6 Bjørn: {damaged}"),
        "l:7 Çelik: passed".to_string(),
    ];
    assert_eq!(summaries(&class_from_text("l", &text)), expected);
}

#[test]
fn a_csv_table_is_read_with_any_delimiter_and_title_line() {
    let links = signed_links();
    let quote_cell = |delimiter: char, text: &str| {
        if text.contains([delimiter, '"', ' ']) {
            format!("\"{}\"", text.replace('"', "\"\""))
        } else {
            text.to_string()
        }
    };

    for (delimiter, end) in [(',', "\r\n"), (';', "\r\n"), ('\t', "\n")] {
        for title in ["", "Week 3", "\u{feff}sep="] {
            // One student without a link, then three with links, separated by empty rows.
            let mut rows = vec![vec!["Surname, first name", "Link", "Points"]];
            rows.push(vec!["Nobody", "", ""]);
            for (name, link) in &links {
                rows.push(vec![name, link, "3,5"]);
                rows.push(vec!["", "", ""]);
            }
            let lines = rows.iter().map(|row| {
                let cells: Vec<String> =
                    row.iter().map(|text| quote_cell(delimiter, text)).collect();
                cells.join(&delimiter.to_string()) + end
            });

            // Excel's `sep=` line declares the delimiter.
            let title = match title {
                "" => String::new(),
                "Week 3" => format!("Week 3{end}"),
                mark => format!("{mark}{delimiter}{end}"),
            };
            let text = title + &lines.collect::<String>();

            let class = class_from_text("class.csv", &text);

            assert_eq!(class.columns, ["Surname, first name", "Points"], "{text}");
            let results = summaries(&class);
            assert_eq!(results.len(), 4, "{text}: {results:?}");
            assert!(results[0].ends_with("Nobody: nothing was handed in"), "{results:?}");
            assert!(results[1..].iter().all(|row| row.ends_with(": passed")), "{results:?}");
            assert_eq!(class.answers[1].cells, ["Ada", "3,5"]);
        }
    }
}

#[test]
fn title_rows_and_blank_lines_are_skipped_but_count_toward_line_numbers() {
    let links = signed_links();
    let text = format!(
        "Course;Systems;\nTeacher;Dr. Who;\n\nName;E-Mail;Link\n\nZoe;z@x;\nAda;a@x;{}\n",
        links[0].1
    );

    let nothing = "nothing was handed in";
    assert_eq!(
        summaries(&class_from_text("t.csv", &text)),
        [format!("t.csv:6 Zoe: {nothing}"), "t.csv:7 Ada: passed".to_string()]
    );
}

#[test]
fn a_repeated_column_header_is_replaced_by_the_columns_number() {
    let links = signed_links();

    let class = class_from_text("t.csv", &format!("Name,Note,Note,Link\nAda,a,b,{}\n", links[0].1));

    assert_eq!(class.columns, ["Name", "Note", "column 3"]);
    assert_eq!(class.answers[0].cells, ["Ada", "a", "b"]);
}

#[test]
fn a_table_without_links_still_lists_its_students() {
    let class = class_from_text("t.csv", "Name,Link\nZoe,\nBob,\n");

    let nothing = "nothing was handed in";
    assert_eq!(
        summaries(&class),
        [format!("t.csv:2 Zoe: {nothing}"), format!("t.csv:3 Bob: {nothing}")]
    );
}

#[test]
fn a_challenge_that_comes_with_a_submission_earns_nothing_unless_the_teacher_supplies_it() {
    for id in ["own-down", "figure-8", "build-store"] {
        let text = format!(
            "# Down\n# Kill a node.\n#id {id}\n#chapter own\n#challenge\ncluster 3 seed 4\n\
             #: Kill n3.\n#goal n3 is down :: now n3 is down\n#solution\nkill n3\n"
        );
        let class = class_from_text("a.txt", &solution_link(&text, "Mallory"));
        let gradebook = |challenges| {
            let rows = grade(&class, &mut SubmissionGrader::new(challenges));
            Gradebook::new(&rows, &[], None, &PointValues::default())
        };

        let unsupplied = gradebook(Vec::new());
        assert_eq!((unsupplied.students[0].passed, unsupplied.warnings().len()), (0, 1), "{id}");

        let supplied = gradebook(vec![Rc::new(Challenge::parse(&text).unwrap())]);
        assert_eq!((supplied.students[0].passed, supplied.warnings().len()), (1, 0), "{id}");
    }
}

#[test]
fn only_assigned_challenges_count_and_missing_ones_are_listed() {
    let own = "# Down\n# Somebody must go.\n#id own-down\n#chapter own\n#challenge\n\
        cluster 3 seed 4\n#: Kill n3.\n#goal n3 is down :: now n3 is down\n#limit 1 action\n\
        #solution\nkill n3\n";
    // Mallory keeps the ID but removes the limit on actions.
    let easy = own.replace("#limit 1 action\n", "").replace("kill n3\n", "kill n1\nkill n3\n");
    let parts = vec![
        Part::Own(own.to_string()),
        Part::Known(kvorum_course::Slug::new(CHALLENGES[0].id).unwrap()),
    ];
    let assignment = Assignment { parts, ..Assignment::default() };

    let text = [
        solution_link(own, "Ada"),
        solution_link(&easy, "Mallory"),
        solution_link(CHALLENGES[1].text, "Ada"),
        solution_link(CHALLENGES[0].text, "Ada"),
    ]
    .join("\n");

    let mut grader = SubmissionGrader::of(&assignment).unwrap();
    let rows = grade(&class_from_text("l", &text), &mut grader);

    let reasons: Vec<_> = rows.iter().map(GradedSubmission::reason).collect();
    let results: Vec<_> =
        rows.iter().zip(&reasons).map(|(row, reason)| (row.passed(), &**reason)).collect();
    let wrong_version = "this submission is for a different version of the challenge";
    assert_eq!(
        results,
        [
            (true, ""),
            (false, wrong_version),
            (false, "this challenge is not part of the assignment"),
            (true, "")
        ]
    );

    // Mallory handed in nothing for the second part.
    let missing = grader.missing(&rows);
    let missing: Vec<_> = missing.iter().map(|row| (&*row.name, &*row.task)).collect();
    assert_eq!(missing, [("Mallory", CHALLENGES[0].id)]);
}

#[test]
fn the_grades_csv_escapes_text_that_could_be_a_formula() {
    let row = |name: &str| GradedSubmission {
        source: "=a.txt".to_string(),
        name: name.to_string(),
        cells: vec!["-5".to_string()],
        ..GradedSubmission::default()
    };

    let table = submissions_as_csv(
        &[row(" =1+1"), row("@x"), row("Ada")],
        &["+head".to_string()],
        None,
        CsvStyle::default(),
    );

    // A leading apostrophe disables a formula. The number -5 needs none.
    assert!(table.starts_with("\u{feff}'+head,from,"), "{table}");
    assert!(
        table.contains("\n-5,'=a.txt,' =1+1,")
            && table.contains(",'@x,")
            && table.contains(",Ada,"),
        "{table}"
    );
}

#[test]
fn an_assignment_link_handed_in_as_a_submission_is_explained() {
    let parts = vec![Part::Known(kvorum_course::Slug::new(CHALLENGES[0].id).unwrap())];
    let assignment = Assignment { parts, ..Assignment::default() };
    let link = format!("http://127.0.0.1:8080/#{}", assignment.to_fragment());

    // The link arrives once in a file and once on its own.
    let mut class = class_from_text("Ada.txt", &link);
    class.add_link("link 1", &link);

    let why = "this is an assignment, not a submission; use “Hand in…” to create one";
    assert_eq!(summaries(&class), [format!("Ada.txt : {why}"), format!("link 1 : {why}")]);
}

#[test]
fn a_forms_timestamp_is_not_taken_for_the_students_name() {
    let link = solution_link(CHALLENGES[0].text, "");
    let table =
        format!("Timestamp,Email,Link\n2031/03/14 9:26:53 PM GMT+1,1ada@example.org,{link}\n");

    assert_eq!(summaries(&class_from_text("a.csv", &table)), ["a.csv:2 1ada@example.org: passed"]);
}

#[test]
fn merging_keeps_files_with_the_same_name_but_replaces_an_older_table() {
    let [one, two] = [0, 1].map(|index| solution_link(CHALLENGES[index].text, ""));
    let mut class = class_from_text("a.csv", &format!("Name;Link\nAda;{one}\nBob;\n"));

    class.merge(class_from_text("late.txt", &one));
    // Another student's file can have the same name.
    class.merge(class_from_text("late.txt", &two));

    // The newer copy of the table adds a column and Bob's link.
    class.merge(class_from_text("a.csv", &format!("Group;Name;Link\nA;Ada;{one}\nB;Bob;{two}\n")));

    let expected =
        ["late.txt : passed", "late.txt : passed", "a.csv:2 Ada: passed", "a.csv:3 Bob: passed"];
    assert_eq!(summaries(&class), expected);
    assert_eq!(class.columns, ["Name", "Group"]);
    assert_eq!(class.answers[3].cells, ["Bob", "B"]);
}

#[test]
fn a_link_pasted_repeatedly_counts_once_and_causes_one_warning() {
    let [one, two] = [0, 1].map(|index| solution_link(CHALLENGES[index].text, "Ada"));
    let mut class = Submissions::default();

    for link in [&one, &two, &one, &one] {
        class.paste(link);
    }

    assert_eq!(summaries(&class), ["link 1 Ada: passed", "link 2 Ada: passed"]);
    let again = ("link 1".to_string(), "it was added again but counts once".to_string());
    assert_eq!(class.warnings, [again]);
}

#[test]
fn summary_rows_without_a_link_are_skipped() {
    let link = solution_link(CHALLENGES[0].text, "");
    let table = format!("Name;Points;Link\nTotal;1;{link}\nSum;2;\nTOTAL:;3;\n;Average 1.5;\n");

    let class = class_from_text("a.csv", &table);

    // The row "Total" has a link, and "Sum" is also a name, so only the last two are skipped.
    assert_eq!(summaries(&class), ["a.csv:2 Total: passed", "a.csv:3 Sum: nothing was handed in"]);

    let skipped: Vec<_> = class.skipped.iter().map(|(row, why)| format!("{row}: {why}")).collect();
    assert_eq!(skipped, ["a.csv:4: it's a summary row", "a.csv:5: it's a summary row"]);
}

#[test]
fn text_that_starts_with_run_is_not_a_run_link() {
    let class = class_from_text("ada.txt", "running late, sorry");

    assert_eq!(class.answers[0].answer, Err(NoAnswer::Bad(BadHomework::NoLink)));
}

#[test]
fn a_pasted_run_url_is_reported_as_a_run() {
    let mut class = Submissions::default();

    class.paste("http://127.0.0.1:8080/#run=1.AAAA");

    assert_eq!(class.answers[0].answer, Err(NoAnswer::Run));
}

#[test]
fn a_progress_file_is_reported_instead_of_being_graded_in_part() {
    let class = class_from_text("ada.txt", &kvorum_course::Record::default().to_text());

    assert_eq!(class.answers.len(), 1);
    assert_eq!(class.answers[0].answer, Err(NoAnswer::Progress));
}
