//! The course as data: lessons that ask, challenges that are graded, the counterexample of each rule, and the tour of
//! the page.
//!
//! A lesson or a challenge is a script file of `lessons/` or `challenges/`, which `kvorum run` executes too.
//! `file.rs` reads it and `directives.rs` its comments. Its first two lines are its title and its summary. A comment
//! that begins with `#:` is the sentence of a step, and the lines below it are the step: actions and conditions to wait
//! for. A lesson never waits for seconds, so it plays the same at any speed.
//!
//! [`Player`] plays a lesson. [`Attempt`] is a visitor's attempt at a challenge, and [`grade`] grades a recording of
//! it. [`Assignment`] and [`Answer`] are the two links of homework. The browser stores [`Progress`] and [`Solutions`].
//! [`Collected`] finds the answers of a class in its files, and a [`Judge`] grades them. A teacher writes a challenge
//! as a [`Draft`]; [`check_challenge`] validates it, like the built-in ones. A [`Famous`] opens as a run of two
//! branches. In a [`Stage`], the student writes a program. A [`Protocol`] is Raft or an alternative to it, as a
//! program. Nothing here depends on a browser.

mod caption;
mod catalog;
mod challenge;
mod collected;
mod desk;
mod directives;
mod famous;
mod file;
mod homework;
mod lesson;
mod player;
mod playthrough;
mod progress;
mod protocols;
mod stages;
mod tour;

pub use crate::course::caption::{Caption, Outcome, Prediction, Question, Trouble};
pub use crate::course::catalog::{CHALLENGES, Entry, LESSONS};
pub use crate::course::challenge::attempt::{Attempt, ChallengeView, Looked, try_solution};
pub use crate::course::challenge::builder::{
    Beginning, Commands, Draft, DraftGoal, Unfinished, is_early_enough,
};
pub use crate::course::challenge::facts::{Fact, facts};
pub use crate::course::challenge::grading::{Grade, Grader, Grading, Solved, Ungradable, grade};
pub use crate::course::challenge::preparation::Preparation;
pub use crate::course::challenge::soundness::{Unsound, check_challenge};
pub use crate::course::challenge::{Challenge, Goal, Script, Start, When};
pub use crate::course::collected::report::{Judge, Judging, Row, grades_as_csv};
pub use crate::course::collected::{Collected, HandedIn, MOST_COLLECTED, NoAnswer};
pub use crate::course::desk::effort::Effort;
pub use crate::course::desk::overview::{Hurdle, Mark, Overview, Student, Task};
pub use crate::course::desk::sheet::{Sheet, SheetQuestion};
pub(crate) use crate::course::desk::spreadsheet::{as_csv, cell};
pub use crate::course::desk::stopwatch::Stopwatch;
pub use crate::course::famous::{FAMOUS, Famous};
pub use crate::course::file::{CourseFile, Unplayable};
pub use crate::course::homework::solutions::Solutions;
pub use crate::course::homework::{
    ANSWER_MARK, ASSIGNMENT_MARK, Answer, Assignment, BadHomework, MOST_PARTS, Part, homework_in,
};
pub use crate::course::lesson::{Choice, Heading, Lesson, LessonStep, Slug};
pub use crate::course::player::Player;
pub use crate::course::progress::{Best, LessonProgress, Progress};
pub use crate::course::protocols::{Experiment, Measured, PROTOCOLS, Protocol, Service, Weakness};
pub use crate::course::stages::{Clue, Failed, STAGES, STORMS, Stage, TIME_LIMIT, Trial, Verdict};
pub use crate::course::tour::{ACTS, Act, Tour};

#[cfg(test)]
mod tests;
