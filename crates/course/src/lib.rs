//! The course as data: lessons that ask, challenges that are graded, the counterexample of each rule, and the tour of
//! the page.
//!
//! A lesson or a challenge is a script file of `content/lessons/` or `content/challenges/`, which `kvorum run` executes too.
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

pub use crate::caption::{Caption, Outcome, Prediction, Question, Trouble};
pub use crate::catalog::{CHALLENGES, Entry, LESSONS};
pub use crate::challenge::attempt::{Attempt, ChallengeView, Looked, try_solution};
pub use crate::challenge::builder::{
    Beginning, Commands, Draft, DraftGoal, Unfinished, is_early_enough,
};
pub use crate::challenge::facts::{Fact, facts};
pub use crate::challenge::grading::{Grade, Grader, Grading, Solved, Ungradable, grade};
pub use crate::challenge::preparation::Preparation;
pub use crate::challenge::soundness::{Unsound, check_challenge};
pub use crate::challenge::{Challenge, Goal, Script, Start, When};
pub use crate::collected::report::{Judge, Judging, Row, grades_as_csv};
pub use crate::collected::{Collected, HandedIn, MOST_COLLECTED, NoAnswer};
pub use crate::desk::effort::Effort;
pub use crate::desk::overview::{Hurdle, Mark, Overview, Student, Task};
pub use crate::desk::sheet::{Sheet, SheetQuestion};
pub use crate::desk::spreadsheet::{as_csv, cell};
pub use crate::desk::stopwatch::Stopwatch;
pub use crate::famous::{FAMOUS, Famous};
pub use crate::file::{CourseFile, Unplayable};
pub use crate::homework::solutions::Solutions;
pub use crate::homework::{
    ANSWER_MARK, ASSIGNMENT_MARK, Answer, Assignment, BadHomework, MOST_PARTS, Part, homework_in,
};
pub use crate::lesson::{Choice, Heading, Lesson, LessonStep, Slug};
pub use crate::player::Player;
pub use crate::progress::{Best, LessonProgress, Progress};
pub use crate::protocols::{Experiment, Measured, PROTOCOLS, Protocol, Service, Weakness};
pub use crate::stages::{Clue, Failed, STAGES, STORMS, Stage, TIME_LIMIT, Trial, Verdict};
pub use crate::tour::{ACTS, Act, Tour};

#[cfg(test)]
mod tests;
