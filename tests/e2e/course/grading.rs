//! Grading a class's submissions in the app, which must agree with `kvorum grade`.

use std::path::Path;
use std::rc::Rc;

use driver::{Outcome, Window};
use kvorum_course::{CHALLENGES, Challenge, Entry, SubmittedWork, try_solution};
use kvorum_grading::task_title;
use serde_json::{Value, json};
use test_support::sweep;

use super::homework::{choose_file, open_from_lessons_dialog};
use crate::binary;
use crate::looks::axe::Axe;

/// Returns a CSV export from a school's online form, with 200 students. In every ten, seven hand in
/// a solution, one a truncated link, one an unrelated link, and one nothing.
fn class_csv() -> String {
    let link = |entry: &Entry| {
        let challenge = Rc::new(Challenge::parse(entry.text).expect("a challenge"));
        let (grade, recording, _) = try_solution(&challenge).expect("it can be played");
        let solved = grade.solved.expect("its solution solves it");
        let answer = SubmittedWork::new(&challenge, &recording, solved, 0);
        format!("http://localhost:8080/#{}", answer.to_fragment())
    };
    let links: Vec<String> = CHALLENGES.iter().take(4).map(link).collect();
    let row = |index: usize| {
        let link = &links[index % links.len()];
        let link = match index % 10 {
            3 => &link[..link.len() / 2],
            5 => "https://school.example",
            7 => "",
            _ => link,
        };
        format!("\"Person {index}\";{link};\"3,5\"\r\n")
    };
    format!("Week 3\r\n\r\nName;Link;Points\r\n{}", (0..200).map(row).collect::<String>())
}

#[tokio::test]
async fn a_class_csv_gets_the_same_grades_in_the_app_as_from_kvorum_grade() -> Outcome {
    let mut rows = Value::Null;
    Window::LAPTOP
        .open("?seed=42&paused", async |page| {
            open_from_lessons_dialog(page, "Grade submissions").await?;
            choose_file(page, "class.csv", &class_csv()).await?;
            page.wait_for_text_in("dialog", "Grade submissions", "140 of 200 submissions passed")
                .await?;

            // Read each row's name, task, and result.
            let read = "return [...document.querySelectorAll('.class-grades tbody tr')]
                .map(row => [row.cells[0].firstChild.data, row.cells[1].innerText,
                    row.cells[2].firstChild.data])";
            rows = page.run_js(read).await?;
            Axe::new().assert_no_violations(page, "the grades of a class").await?;

            // A submission's run can be opened from its row.
            page.click("button", "Watch Person 1").await?;
            page.wait_until_gone("dialog", "Grade submissions").await?;
            page.wait_for_text("You're viewing the end of the submitted run").await?;
            Ok(())
        })
        .await?;

    // Grade the file that `choose_file` wrote with `kvorum grade`, and compare the rows.
    let file = Path::new(env!("CARGO_TARGET_TMPDIR")).join("class.csv");
    let expected_row = |row: &Value| {
        let why = row["why"].as_str().unwrap_or_default();
        let result = match (row["passed"] == true, row["actions"].is_null()) {
            (true, _) => "Passed".to_owned(),
            (false, true) => format!("Not graded: {why}"),
            (false, false) => format!("Not passed: {why}"),
        };
        let task = task_title(row["challenge"].as_str().unwrap_or_default());
        json!([row["name"], task, result])
    };
    let expected: Vec<Value> =
        cli_grades(&file.to_string_lossy()).iter().map(expected_row).collect();
    assert_eq!(expected.len(), 200);
    assert_eq!(rows, Value::from(expected));
    Ok(())
}

#[tokio::test]
#[ignore = "thorough"]
async fn dropped_files_are_graded_and_unreadable_ones_are_reported() -> Outcome {
    let csv = class_csv();
    let mut links = csv.split(';').filter(|cell| cell.starts_with("http:"));
    let mut link = || links.next().expect("a link");
    let files = [("Ada.txt", link()), ("Bob.txt", link()), ("empty.txt", "")];

    Window::LAPTOP
        .open("?seed=42&paused", async |page| {
            page.drop_files(&files).await?;
            page.wait_for_text_in("dialog", "Grade submissions", "2 of 3 submissions passed")
                .await?;
            page.wait_for_text_in("dialog", "Grade submissions", "this file is empty").await?;

            // This spreadsheet ends right after its ZIP signature.
            page.click("button", "Close").await?;
            page.drop_files(&[("class.xlsx", "PK\u{3}\u{4}")]).await?;
            page.wait_for_text("class.xlsx: this archive is damaged").await?;
            Ok(())
        })
        .await
}

#[tokio::test]
#[ignore = "thorough"]
async fn messy_downloads_get_the_same_grades_in_the_app_as_from_kvorum_grade() -> Outcome {
    const DOWNLOADS: [&[&str]; 8] = [
        &["damaged-link.csv"],
        &["one-pasted-the-assignment.csv"],
        &["reply-quotes-assignment.eml"],
        &["hyperlinks.xlsx"],
        &["microsoft-forms.xlsx"],
        &["canvas/mullerzoe_7100_99001_answer.txt", "canvas-gradebook.csv"],
        &["moodle-quiz.csv"],
        &["student-number.csv"],
    ];
    const USE_FILE_PICKER: &str =
        "document.querySelector('dialog[open] input[type=file]').id = 'file'";
    // WebDriver can give files only to a field, so this one drops them.
    const USE_DRAG_AND_DROP: &str = "const field = Object.assign(document.createElement('input'),
            { type: 'file', multiple: true, id: 'file' });
        field.onchange = () => {
            const dataTransfer = new DataTransfer();
            for (const file of field.files) dataTransfer.items.add(file);
            document.body.dispatchEvent(
                new DragEvent('drop', { dataTransfer, bubbles: true, cancelable: true })
            );
            field.remove();
        };
        document.body.append(field);";
    const READ_STUDENT_ROWS: &str =
        "return [...document.querySelectorAll('.desk-students tbody tr')]
        .map(row => [
            row.cells[0].firstChild.data,
            row.querySelectorAll('[data-passed]').length,
            row.cells[0].innerText.includes(\"can't be read\")
        ])";

    let folder = Path::new(env!("REPOSITORY")).join("tests/cli/platforms/downloads");
    Window::LAPTOP
        .open("?seed=42&paused", async |page| {
            for (index, names) in DOWNLOADS.into_iter().enumerate() {
                let files: Vec<_> =
                    names.iter().map(|it| folder.join(it).display().to_string()).collect();

                let expected = cli_student_rows(&folder, names);

                // The small sweep alternates between the file picker and drag and drop.
                let ways = if index % 2 == 0 {
                    [USE_FILE_PICKER, USE_DRAG_AND_DROP]
                } else {
                    [USE_DRAG_AND_DROP, USE_FILE_PICKER]
                };
                for way in sweep::sample(2, ways) {
                    if way == USE_FILE_PICKER {
                        open_from_lessons_dialog(page, "Grade submissions").await?;
                        page.find("dialog", "Grade submissions").await?;
                    }
                    page.run_js(way).await?;
                    page.driver()
                        .find(thirtyfour::By::Id("file"))
                        .await?
                        .send_keys(files.join("\n"))
                        .await?;

                    page.find("group", "Students").await?;
                    assert_eq!(page.run_js(READ_STUDENT_ROWS).await?, expected, "{names:?}");

                    page.click("button", "Clear gradebook").await?;
                    page.click("button", "Close").await?;
                    page.wait_until_gone("dialog", "Grade submissions").await?;
                }
            }
            Ok(())
        })
        .await
}

/// Returns each student's name, their number of passed tasks, and whether a submission of theirs is
/// unreadable, according to `kvorum grade`.
fn cli_student_rows(folder: &Path, files: &[&str]) -> Value {
    let mut command = binary::command(&["grade", "--json", "--students"]);
    let output = command.args(files).current_dir(folder).output().expect("kvorum runs");
    let students: Vec<Value> = serde_json::from_slice(&output.stdout).expect("it prints JSON");

    let row = |student: &Value| {
        let marks = student["tasks"].as_object().expect("tasks").values();
        let passed = marks.filter_map(Value::as_str).filter(|it| it.starts_with("passed"));
        json!([student["name"], passed.count(), student["unreadable"][0].is_string()])
    };
    students.iter().map(row).collect()
}

/// Runs `kvorum grade` on a link or a file, and returns one JSON row for each submission.
pub(super) fn cli_grades(source: &str) -> Vec<Value> {
    let output = binary::command(&["grade", "--json", source]).output().expect("kvorum runs");
    serde_json::from_slice(&output.stdout).expect("it prints JSON")
}
