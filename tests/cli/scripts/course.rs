//! Checks the lessons and challenges in `content`, and the list of them for teachers.

use std::fs;

use expect_test::expect_file;
use kvorum_course::{CHALLENGES, CourseFile, Entry, LESSONS};

use super::{list_scripts, repository_path, run_passing_script, script_names};

#[test]
fn every_lesson_and_challenge_file_is_in_the_catalog() {
    for (folder, entries) in [("content/lessons", LESSONS), ("content/challenges", CHALLENGES)] {
        let mut catalog: Vec<&str> = entries.iter().map(|entry| entry.id).collect();
        catalog.sort_unstable();

        assert_eq!(script_names(folder), catalog);
    }
}

/// The tests in `suites::lessons` run each lesson as a script.
#[test]
fn every_challenge_passes_as_a_script() {
    for file in list_scripts("content/challenges") {
        run_passing_script(&file);
    }
}

/// `UPDATE_EXPECT=1 cargo test --test cli scripts` regenerates the list.
#[test]
fn the_course_list_for_teachers_is_up_to_date() {
    // The list is everything after the page's first HTML comment.
    let path = repository_path("docs/teach/course.md");
    let page = fs::read_to_string(&path).expect("the page is readable");
    let (handwritten, _) = page.split_once("-->\n").expect("a comment precedes the list");

    let lessons = markdown_table(LESSONS);
    let challenges = markdown_table(CHALLENGES);
    let list = format!("\n### Lessons\n\n{lessons}\n### Challenges\n\n{challenges}");

    expect_file![path].assert_eq(&format!("{handwritten}-->\n{list}"));
}

fn markdown_table(entries: &[Entry]) -> String {
    let row = |entry: &Entry| {
        let file = CourseFile::parse(entry.text).expect("a valid course file");
        let chapter = file.heading().chapter.as_heading();
        let (title, id, effort) = (entry.title(), entry.id, entry.effort());
        format!("| {chapter} | {title} | `{id}` | {effort} |\n")
    };
    let header = "| Chapter | Title | ID | Effort |\n|---|---|---|---|\n";
    header.to_string() + &entries.iter().map(row).collect::<String>()
}
