//! Homework: a teacher makes a challenge and an assignment, a student solves it and hands it in,
//! and it is graded.

use std::path::Path;
use std::rc::Rc;

use driver::{Outcome, Page, Site, Window};
use kvorum_course::{
    Answer, Assignment, CHALLENGES, Challenge, Entry, LESSONS, Part, task_title, try_solution,
};
use serde_json::{Value, json};
use test_support::sweep;
use thirtyfour::Key;
use thirtyfour::error::WebDriverResult;

use crate::binary;
use crate::looks::axe::Axe;

/// Opens a dialog of homework from the contents of the course.
pub(crate) async fn open(page: &Page, item: &str) -> WebDriverResult<()> {
    page.click("button", "Lessons").await?;
    page.click("button", item).await
}

/// The link in a field, once it is there.
pub(crate) async fn link(page: &Page, name: &str, mark: &str) -> WebDriverResult<String> {
    link_where(page, name, |link| link.contains(mark)).await
}

/// The link in a field, once it has followed a change of its form.
pub(crate) async fn link_where(
    page: &Page,
    name: &str,
    is_ready: impl Fn(&str) -> bool,
) -> WebDriverResult<String> {
    let field = page.find("textbox", name).await?;
    page.wait_until("a link", async || {
        let link = field.prop("value").await?.unwrap_or_default();
        Ok(is_ready(&link).then_some(link))
    })
    .await
}

/// Chooses a file in the open dialog, skipping the field for a Canvas or Moodle sheet.
pub(crate) async fn choose_file(page: &Page, name: &str, text: &str) -> WebDriverResult<()> {
    let file = Path::new(env!("CARGO_TARGET_TMPDIR")).join(name);
    std::fs::write(&file, text).expect("a file can be written");
    let field = thirtyfour::By::Css("dialog[open] input[type=file]:not(.desk-export *)");
    let find = async || page.driver().find(field.clone()).await.map(Some);
    let input = page.wait_until("a dialog that takes a file", find).await?;
    input.send_keys(file.to_string_lossy()).await
}

/// A challenge in which another node than this leader must lead, made by playing it.
async fn build(page: &Page) -> WebDriverResult<(u32, String)> {
    const IS_RESULT_VISIBLE: &str = "() => {
        const box = selector => document.querySelector(selector).getBoundingClientRect();
        return box('#builder-result').bottom <= box('[open] .dialog-foot').top;
    }";

    page.find("button", "Play").await?;
    page.press_keys("]").await?;
    let old = page.wait_for_leader_except(&[]).await?;
    open(page, "Build a challenge").await?;
    page.click("button", "Check and finish").await?;
    page.wait_for_text_in(
        "dialog",
        "Build a challenge",
        "Not ready yet. The challenge has no start",
    )
    .await?;
    page.wait_for_js("the result above the dialog's buttons", IS_RESULT_VISIBLE, &[]).await?;
    page.click("button", "Use this moment as the start").await?;
    page.wait_for_text_in("dialog", "Build a challenge", "Starts with 5 nodes").await?;
    page.press_keys(Key::Escape + "").await?;
    page.click_node_button(old, "Kill").await?;
    page.click("button", "Play").await?;
    let new = page.fast_forward(page.wait_for_leader_except(&[old])).await?;
    page.click("button", "Pause").await?;
    open(page, "Build a challenge").await?;
    page.click("button", "Use this moment as the goal").await?;
    page.set_checked(&format!("n{new} is the leader (new since the start)"), true).await?;
    page.fill("Title", "Somebody else").await?;
    page.fill("Task", &format!("Make n{new} lead.")).await?;
    page.reload().await?;
    open(page, "Build a challenge").await?;
    page.wait_for_text_in("dialog", "Build a challenge", "Starts with 5 nodes").await?;
    page.click("button", "Check and finish").await?;
    page.wait_for_text_in(
        "dialog",
        "Build a challenge",
        "The challenge works, and your solution takes 1 action.",
    )
    .await?;
    let link = link(page, "Link to an assignment with this challenge", "#assignment=").await?;
    Ok((old, link))
}

#[tokio::test]
async fn a_challenge_is_built_given_out_solved_handed_in_and_graded() -> Outcome {
    let site = Site::start().await;
    let (mut old, mut assignment) = (0, String::new());
    Window::LAPTOP
        .open_at(&format!("{}?seed=42&paused", site.url()), async |page| {
            let (leader, link_of_one) = build(page).await?;
            page.press_keys(Key::Escape + "").await?;
            let Part::Own(text) = Assignment::parse(&link_of_one)?.parts.remove(0) else {
                panic!("the file of the challenge is in the link");
            };
            open(page, "Make an assignment").await?;
            page.fill("Assignment title", "Week 1").await?;
            page.fill("Note", "Until Friday").await?;
            page.set_checked(LESSONS[0].title(), true).await?;
            choose_file(page, "own.kvorum", &text).await?;
            page.wait_for_text_in("list", "Your own files", "Somebody else").await?;
            (old, assignment) =
                (leader, link(page, "Link to the assignment", "#assignment=").await?);
            Ok(())
        })
        .await?;

    let mut answer = String::new();
    Window::LAPTOP
        .open_at(&assignment, async |page| {
            page.wait_for_text_in("dialog", "Week 1", "Until Friday").await?;
            page.wait_for_text_in("dialog", "Week 1", "0 of 2 parts done").await?;
            page.click("button", "Start: Somebody else").await?;
            page.wait_for_text_in("region", "Challenge", "lead.").await?;
            page.click_node_button(old, "Kill").await?;
            page.click("button", "Play").await?;
            page.fast_forward(page.wait_for_text_in("region", "Challenge", "Solved in 1 action"))
                .await?;
            page.click("button", "Hand in…").await?;
            page.fill("Your name", "Ada").await?;
            let is_adas = |link: &str| {
                link.contains("#answer=")
                    && Answer::parse(link).is_ok_and(|answer| answer.name == "Ada")
            };
            answer = link_where(page, "Link to your submission", is_adas).await?;
            page.reload().await?;
            page.wait_for_text_in("dialog", "Week 1", "Solved in 1 action, without hints").await?;
            page.click("button", "Hand in a solution").await?;
            page.wait_for_text_in("dialog", "Hand in a solution", "You solved “Somebody else”")
                .await?;
            assert_eq!(link(page, "Link to your submission", "#answer=").await?, answer);
            Ok(())
        })
        .await?;

    Window::LAPTOP
        .open_at(&answer, async |page| {
            page.wait_for_text_in("dialog", "Grade submissions", "Passed").await?;
            page.wait_for_text_in("dialog", "Grade submissions", "Ada").await?;
            page.click("button", "Watch it").await?;
            page.wait_for_text_in("group", &format!("n{old}"), "Down").await?;
            Ok(())
        })
        .await?;

    let row = grade(&answer);
    assert_eq!((&row["passed"], &row["name"]), (&Value::Bool(true), &Value::from("Ada")));
    assert_eq!((&row["actions"], &row["par"]), (&Value::from(1), &Value::from(1)));
    Ok(())
}

/// A table as a school's online form exports it: two hundred people, of whom some sent half a link,
/// a wrong one, or nothing.
fn table() -> String {
    let link = |entry: &Entry| {
        let challenge = Rc::new(Challenge::parse(entry.text).expect("a challenge"));
        let (grade, recording, _) = try_solution(&challenge).expect("it can be played");
        let solved = grade.solved.expect("its solution solves it");
        let answer = Answer::new(&challenge, &recording, solved, 0);
        format!("http://localhost:8080/#{}", answer.to_fragment())
    };
    let links: Vec<String> = CHALLENGES.iter().take(4).map(link).collect();
    let row = |place: usize| {
        let link = &links[place % links.len()];
        let link = match place % 10 {
            3 => &link[..link.len() / 2],
            5 => "https://school.example",
            7 => "",
            _ => link,
        };
        format!("\"Person {place}\";{link};\"3,5\"\r\n")
    };
    format!("Week 3\r\n\r\nName;Link;Points\r\n{}", (0..200).map(row).collect::<String>())
}

#[tokio::test]
async fn a_table_of_a_class_is_graded_as_in_the_terminal_and_each_answer_can_be_watched() -> Outcome
{
    let mut rows = Value::Null;
    Window::LAPTOP
        .open("?seed=42&paused", async |page| {
            open(page, "Grade submissions").await?;
            choose_file(page, "class.csv", &table()).await?;
            page.wait_for_text_in("dialog", "Grade submissions", "140 of 200 submissions passed")
                .await?;
            let read = "return [...document.querySelectorAll('.class-grades tbody tr')]
                .map(row => [row.cells[0].firstChild.data, row.cells[1].innerText,
                    row.cells[2].firstChild.data])";
            rows = page.run_js(read).await?;
            Axe::new().judge_both(page, "the grades of a class").await?;
            page.click("button", "Watch Person 1").await?;
            page.wait_until_gone("dialog", "Grade submissions").await?;
            page.wait_for_text("You're viewing the end of the submitted run").await?;
            Ok(())
        })
        .await?;
    let file = Path::new(env!("CARGO_TARGET_TMPDIR")).join("class.csv");
    let told = |row: &Value| {
        let why = row["why"].as_str().unwrap_or_default();
        let result = match (row["passed"] == true, row["actions"].is_null()) {
            (true, _) => "Passed".to_owned(),
            (false, true) => format!("Not graded: {why}"),
            (false, false) => format!("Not passed: {why}"),
        };
        let task = task_title(row["challenge"].as_str().unwrap_or_default());
        json!([row["name"], task, result])
    };
    let expected: Vec<Value> = grades(&file.to_string_lossy()).iter().map(told).collect();
    assert_eq!(expected.len(), 200);
    assert_eq!(rows, Value::from(expected));
    Ok(())
}

#[tokio::test]
async fn the_files_of_a_class_are_dropped_on_the_page() -> Outcome {
    let (_, first) =
        table().split_once("Points").map(|(a, b)| (a.to_owned(), b.to_owned())).expect("a head");
    let mut links = first.split(';').filter(|cell| cell.starts_with("http:"));
    let mut link = || links.next().expect("a link");
    let files = [("Ada.txt", link()), ("Bob.txt", link()), ("empty.txt", "")];
    Window::LAPTOP
        .open("?seed=42&paused", async |page| {
            page.drop_files(&files).await?;
            page.wait_for_text_in("dialog", "Grade submissions", "2 of 3 submissions passed")
                .await?;
            page.wait_for_text_in("dialog", "Grade submissions", "this file is empty").await?;
            page.click("button", "Close").await?;
            page.drop_files(&[("class.xlsx", "PK\u{3}\u{4}")]).await?;
            page.wait_for_text("class.xlsx: this archive is damaged").await?;
            Ok(())
        })
        .await
}

#[tokio::test]
async fn untidy_downloads_are_graded_as_in_the_terminal_whether_dropped_or_chosen() -> Outcome {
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
    const PICKER: &str = "document.querySelector('dialog[open] input[type=file]').id = 'file'";
    // WebDriver can give files only to a field, so this one drops them.
    const DROPPER: &str = "const field = Object.assign(document.createElement('input'),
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
    const STUDENTS: &str = "return [...document.querySelectorAll('.desk-students tbody tr')]
        .map(row => [
            row.cells[0].firstChild.data,
            parseInt(row.cells[1].innerText),
            row.cells[0].innerText.includes(\"can't be read\")
        ])";
    let folder = Path::new(env!("CARGO_MANIFEST_DIR")).join("tests/cli/platforms/downloads");
    Window::LAPTOP
        .open("?seed=42&paused", async |page| {
            for (place, names) in DOWNLOADS.into_iter().enumerate() {
                let files: Vec<_> =
                    names.iter().map(|it| folder.join(it).display().to_string()).collect();
                let output = binary::command(&["grade", "--json", "--students"])
                    .args(names)
                    .current_dir(&folder)
                    .output()?;
                let row =
                    |it: &Value| json!([it["name"], it["passed"], it["unreadable"][0].is_string()]);
                let expected: Value =
                    serde_json::from_slice::<Vec<Value>>(&output.stdout)?.iter().map(row).collect();
                // In the small sweep, the two ways take turns.
                let ways = if place % 2 == 0 { [PICKER, DROPPER] } else { [DROPPER, PICKER] };
                for way in sweep::sample(2, ways) {
                    if way == PICKER {
                        open(page, "Grade submissions").await?;
                        page.find("dialog", "Grade submissions").await?;
                    }
                    page.run_js(way).await?;
                    page.driver()
                        .find(thirtyfour::By::Id("file"))
                        .await?
                        .send_keys(files.join("\n"))
                        .await?;
                    page.find("group", "Students").await?;
                    assert_eq!(page.run_js(STUDENTS).await?, expected, "{names:?}");
                    page.click("button", "Clear gradebook").await?;
                    page.click("button", "Close").await?;
                    page.wait_until_gone("dialog", "Grade submissions").await?;
                }
            }
            Ok(())
        })
        .await
}

/// The grade that `kvorum grade` gives an answer.
fn grade(link: &str) -> Value {
    grades(link).remove(0)
}

pub(super) fn grades(of: &str) -> Vec<Value> {
    let output = binary::command(&["grade", "--json", of]).output().expect("kvorum runs");
    serde_json::from_slice(&output.stdout).expect("it prints JSON")
}

#[tokio::test]
async fn what_is_damaged_is_refused_and_the_cluster_stays() -> Outcome {
    Window::LAPTOP
        .open("?seed=42&paused", async |page| {
            page.find("button", "Play").await?;
            page.press_keys("]").await?;
            let leader = page.wait_for_leader_except(&[]).await?;
            for (fragment, why) in [
                ("assignment=1.AAAA", "This link is damaged"),
                ("assignment=9.AAAA", "This link has version 9"),
                ("answer=1.AAAA", "This link is damaged"),
            ] {
                page.run_js(&format!("location.hash = '{fragment}'")).await?;
                page.wait_for_text(why).await?;
                page.press_keys(Key::Escape + "").await?;
            }
            assert_eq!(page.wait_for_leader_except(&[]).await?, leader);
            Ok(())
        })
        .await
}

#[tokio::test]
async fn progress_goes_from_one_browser_to_another_and_is_forgotten_after_a_question() -> Outcome {
    const DONE: &str =
        r#"{"kvorum_progress":1,"lessons":{"split-vote":{"step":3,"done":true}},"challenges":{}}"#;
    Window::LAPTOP
        .open("?seed=42&paused", async |page| {
            open(page, "Progress as a file").await?;
            page.wait_for_text_in("dialog", "Your progress", "You've finished 0 lessons").await?;
            choose_file(page, "bad.json", &DONE[..40]).await?;
            page.wait_for_text_in("dialog", "Your progress", "This file isn't a progress file")
                .await?;
            choose_file(page, "progress.json", DONE).await?;
            page.wait_for_text_in(
                "dialog",
                "Your progress",
                "Progress loaded. You've finished 1 lesson",
            )
            .await?;
            page.reload().await?;
            open(page, "Progress as a file").await?;
            page.wait_for_text_in("dialog", "Your progress", "You've finished 1 lesson").await?;
            page.run_js(
                "const make = URL.createObjectURL;
                URL.createObjectURL = blob => {
                    blob.text().then(text => window.saved = text);
                    return make.call(URL, blob);
                };",
            )
            .await?;
            page.click("button", "Save progress as a file").await?;
            page.wait_until("the file", async || {
                let saved = page.run_js("return window.saved").await?;
                Ok((saved.as_str() == Some(DONE)).then_some(()))
            })
            .await?;
            page.click("button", "Start over…").await?;
            page.click("button", "Keep it").await?;
            page.wait_for_text_in("dialog", "Your progress", "You've finished 1 lesson").await?;
            page.click("button", "Start over…").await?;
            page.click("button", "Delete progress").await?;
            page.wait_for_text_in("dialog", "Your progress", "You've finished 0 lessons").await?;
            Ok(())
        })
        .await
}

#[tokio::test]
async fn axe_finds_nothing_in_the_dialogs_of_homework() -> Outcome {
    let axe = Axe::new();
    Window::LAPTOP
        .open("?seed=42&paused", async |page| {
            let (_, assignment) = build(page).await?;
            axe.judge_both(page, "a challenge that is built").await?;
            page.press_keys(Key::Escape + "").await?;
            for (item, dialog) in [
                ("Hand in a solution", "Hand in a solution"),
                ("Make an assignment", "Make an assignment"),
                ("Grade submissions", "Grade submissions"),
                ("Progress as a file", "Your progress"),
            ] {
                open(page, item).await?;
                page.find("dialog", dialog).await?;
                axe.judge_both(page, dialog).await?;
                page.press_keys(Key::Escape + "").await?;
                page.wait_until_gone("dialog", dialog).await?;
            }
            page.open_app_at(&assignment).await?;
            page.find("dialog", "Somebody else").await?;
            axe.judge_both(page, "an assignment").await
        })
        .await
}
