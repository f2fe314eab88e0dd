//! The course as data: lessons that ask, challenges that are graded, the counterexample of each
//! rule, and the tour of the page.
//!
//! A lesson or a challenge is a script file of `content/lessons/` or `content/challenges/`, which
//! `kvorum run` executes too. `file.rs` reads it and `directives.rs` its comments. Its first two
//! lines are its title and its summary. A comment that begins with `#:` is the sentence of a step,
//! and the lines below it are the step: actions, and conditions or cluster time to wait for. So a
//! lesson plays the same at any speed.
//!
//! [`Player`] plays a lesson, and a [`Rehearsal`] plays it at once. A [`Talk`] is a lesson that a
//! teacher edits, and a [`Recorder`] makes its steps. [`Attempt`] is a visitor's attempt at a
//! challenge, and [`grade`] grades a recording of it. [`Assignment`] and [`Answer`] are the two
//! links of homework. The browser stores [`Progress`] and [`Solutions`]. [`Submissions`] finds the
//! answers of a class in its files, and a [`ClassGrader`] grades them. A teacher writes a challenge
//! as a [`Draft`]; [`check_challenge`] validates it, like the built-in ones. A
//! [`RuleCounterexample`] opens as a run of two branches. In an [`Exercise`], the student writes a
//! program. A [`Protocol`] is Raft or an alternative to it, as a program. An [`Incident`] retells a
//! public failure. A [`Scene`] is the instant that a thumbnail of any of these shows. Nothing here
//! depends on a browser.
//!
//! [`CourseSearch`] answers a student's question from these texts. [`Feedback`] explains a lesson's
//! wrong choices, and a [`Quiz`] keeps the student's score.

// `tests/lessons` is also compiled outside of this crate.
#[cfg(test)]
extern crate self as kvorum_course;

mod ask;
mod attempt;
mod caption;
mod catalog;
mod challenge;
mod class;
mod counterexamples;
mod directives;
mod exercises;
mod feedback;
mod file;
mod full_speed;
mod homework;
mod incidents;
mod lesson;
mod plans;
mod player;
mod playthrough;
mod progress;
mod protocols;
mod quiz;
mod rehearsal;
mod scene;
mod spreadsheet;
mod subject;
mod submissions;
mod summary;
mod talk;
mod teacher;
mod tour;

pub use crate::ask::faq::CommonQuestion;
pub use crate::ask::{CourseSearch, Passage};
pub use crate::attempt::preparation::Preparation;
pub use crate::attempt::{Attempt, ChallengeView, GradingStatus};
pub use crate::caption::{Caption, Outcome, Prediction, Question, StepProblem};
pub use crate::catalog::{CHALLENGES, Entry, LESSONS, REMEDIES, STORIES, is_story, remedy_of};
pub use crate::challenge::builder::{
    Commands, Draft, DraftError, DraftGoal, DraftStart, is_early_enough,
};
pub use crate::challenge::facts::{Fact, facts};
pub use crate::challenge::grading::{Grade, Grader, Grading, GradingError, SolutionPoint, grade};
pub use crate::challenge::soundness::{SoundnessError, check_challenge, try_solution};
pub use crate::challenge::{Challenge, Goal, GoalTiming, Script, Start};
pub use crate::class::lesson_questions::{LessonQuestions, question_of};
pub use crate::class::tallies::Tallies;
pub use crate::class::wording::for_all;
pub use crate::counterexamples::{COUNTEREXAMPLES, RuleCounterexample};
pub use crate::directives::MAX_TEXT_CHARS;
pub use crate::exercises::{
    Clue, EXERCISES, Exercise, ExerciseFailure, ExerciseProgram, KILL_TIMEOUT, TIME_LIMIT,
    TRIALS_PER_EXERCISE, Verdict,
};
pub use crate::feedback::Feedback;
pub use crate::file::{CourseError, CourseFile};
pub use crate::homework::practice::{AssignedSet, PracticeSubmission};
pub use crate::homework::solutions::Solutions;
pub use crate::homework::{
    ANSWER_MARK, ASSIGNMENT_MARK, Answer, Assignment, BadHomework, MAX_ASSIGNMENT_PARTS, Part,
    homework_in,
};
pub use crate::incidents::{INCIDENTS, Incident};
pub use crate::lesson::{Choice, Heading, Lesson, LessonStep, Slug};
pub use crate::plans::{LECTURE_PLANS, LecturePart, LecturePlan};
pub use crate::player::Player;
pub use crate::progress::{BestResult, LessonProgress, Progress};
pub use crate::protocols::{Experiment, ExperimentResult, PROTOCOLS, Protocol, Service, Weakness};
pub use crate::quiz::{Quiz, QuizScore};
pub use crate::rehearsal::{PlayedStep, Rehearsal};
pub use crate::scene::{Scene, ScenePlayer};
pub use crate::spreadsheet::cell;
pub use crate::subject::step_subjects;
pub use crate::submissions::export::{ListedAnswer, grades_as_csv, grades_as_json, listed_answers};
pub use crate::submissions::handouts::Handouts;
pub use crate::submissions::identity::Identity;
pub use crate::submissions::report::{AnswerGrading, ClassGrader};
pub use crate::submissions::row::GradeRow;
pub use crate::submissions::score::{PASSING_PERCENT, Points, Score};
pub use crate::submissions::{
    MAX_FORM_FIELD_CHARS, MAX_SUBMISSION_BYTES, NoAnswer, Submission, Submissions,
};
pub use crate::talk::link::{TALK_MARK, talk_fragment, talk_in};
pub use crate::talk::recorder::{Recorder, RecordingStatus};
pub use crate::talk::shelf::Talks;
pub use crate::talk::{Talk, TalkChoice, TalkQuestion, TalkStep};
pub use crate::teacher::effort::Effort;
pub use crate::teacher::gradebook::Gradebook;
pub use crate::teacher::gradescope::gradescope_results;
pub use crate::teacher::overview::{HardTask, Mark, Overview, Student, Task};
pub use crate::teacher::stopwatch::Stopwatch;
pub use crate::teacher::worksheet::{Worksheet, WorksheetQuestion};
pub use crate::tour::{ACTS, Act, Tour};

#[cfg(test)]
mod tests;
