//! The runs of *Build it* and of the teacher's desk.

use std::rc::Rc;

use kvorum_course::{Answer, Challenge, EXERCISES, Entry, Exercise, ExerciseProgram, try_solution};
use kvorum_sim::program::Source;
use thirtyfour::error::WebDriverResult;

use crate::page::Page;

/// The button that tests the program of an exercise.
pub const TEST: &str = "Run 200 tests";

/// The link of an answer.
pub fn link_of(answer: &Answer) -> String {
    format!("http://localhost/#{}", answer.to_fragment())
}

/// The answer with this program.
pub fn built(stage: &'static Exercise, program: &str) -> Answer {
    Answer::for_stage(&ExerciseProgram { stage, source: Source::new(program) })
}

/// A form's CSV table with the answers of six students to a challenge and to exercises 1 and 4.
/// Three of its seven links pass. In exercise 4, two programs vote twice; in exercise 1, one
/// answers nobody.
pub fn class_table() -> String {
    let text = Entry::named("quiet-election").expect("a challenge").text;
    let challenge = Rc::new(Challenge::parse(text).expect("it is sound"));
    let (grade, recording, _) = try_solution(&challenge).expect("it can be played");
    let solved = Answer::new(&challenge, &recording, grade.solved.expect("it is solved"), 0);
    let (store, vote) = (&EXERCISES[0], &EXERCISES[3]);
    let twice = built(vote, &vote.solution().replace("this.votedFor && ", "false && "));
    let link = |answer: &Answer, minutes, hints| {
        link_of(&Answer { minutes: Some(minutes), hints, ..answer.clone() })
    };
    let passed = built(store, &store.solution());
    let rows = [
        ("Ada Lovelace", format!("{} {}", link(&solved, 4, 0), link(&passed, 9, 1))),
        ("Barbara Liskov", format!("{} {}", link(&solved, 6, 2), link(&twice, 31, 3))),
        ("Edsger Wybe Dijkstra van Rotterdam", link(&twice, 12, 0)),
        ("Frances Allen", link(&built(store, &store.start()), 2, 0)),
        ("Grace Hopper", link(&passed, 5, 0)[..90].to_string()),
        ("Leslie Lamport", String::new()),
    ];
    format!("Name;Links\n{}", rows.map(|(name, links)| format!("{name};{links}\n")).concat())
}

pub(super) async fn desk(page: &Page) -> WebDriverResult<()> {
    page.drop_files(&[("week-3.csv", &class_table())]).await?;
    page.find("list", "Where students struggled").await?;
    page.click("button", "Close").await
}

/// Exercise 4 at its start, with all its hints shown.
pub(super) async fn hints(page: &Page) -> WebDriverResult<()> {
    for left in (1..=3).rev() {
        page.click("button", &format!("Hint ({left} left)")).await?;
    }
    page.find("button", "No more hints").await.map(drop)
}

/// Exercise 4 after testing the unfinished program.
pub(super) async fn failed(page: &Page) -> WebDriverResult<()> {
    page.click("button", TEST).await?;
    page.reports("First incorrect step").await
}

/// Exercise 2 after its solution has passed, and then lost a write in a partition.
pub(super) async fn passed(page: &Page) -> WebDriverResult<()> {
    page.has_program(&EXERCISES[1].start()).await?;
    page.paste_program(&EXERCISES[1].solution()).await?;
    page.click("button", TEST).await?;
    page.click("button", "Cut the link").await?;
    page.reports("partition n1").await
}
