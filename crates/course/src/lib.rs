//! Kvorum's teaching material, and the code that runs and grades it.
//!
//! This includes lessons, challenges, homework, a counterexample for each Raft rule, and the tour
//! of the app. Nothing here depends on a browser, so the app and the command-line tool share the
//! same code.
//!
//! # Where things are
//!
//! - `course_file/` parses the files of lessons and challenges.
//! - `catalog/` lists the built-in lessons, challenges, counterexamples, and incidents.
//! - `lesson/` takes a student through a lesson.
//! - [`demonstrations`] leads a lecturer through a show on their own cluster.
//! - `walkthrough/` records, shares, and stores a teacher's own lessons.
//! - `challenge/` grades and builds challenges, and `attempt/` follows a student's work on one.
//! - `exercises/` has the programming exercises, and `protocols/` has the alternatives to Raft.
//! - `homework/` defines assignments and submissions.
//! - `help_search/` searches the course for the answer to a question.
//!
//! # Course files
//!
//! Lessons and challenges are scripts in `content/lessons/` and `content/challenges/`, and you can
//! also execute them with `kvorum run`. Start reading at `course_file/mod.rs`, which parses these
//! files, and `course_file/directives.rs`, which interprets their comments.
//!
//! The first two lines of a file give its title and summary. Each step starts with a `#:` comment
//! that contains its caption. The lines below the comment perform actions, wait for a condition, or
//! let simulated time pass. Because steps never depend on real time, a lesson runs the same way at
//! any speed.
//!
//! # Lessons
//!
//! [`Player`] takes a student through a lesson step by step, while [`LessonTranscript`] runs it all
//! at once. Each [`Choice`] can explain a wrong answer to the lesson's questions, and [`Quiz`] keeps
//! score. [`check_lesson`] finds the mistakes in a lesson's file. A [`Walkthrough`] is a lesson in
//! the form that a teacher can edit, and a [`WalkthroughRecorder`] captures its steps.
//!
//! # Challenges and homework
//!
//! [`Attempt`] tracks a student's work on a challenge, and [`grade`] checks a recording of that
//! work. The app keeps everything that a student has done in their [`Record`]. A teacher's own
//! challenge starts as a [`Draft`], which [`check_challenge`] validates in the same way as the
//! built-in challenges.
//!
//! Homework is exchanged as links. The teacher hands out an [`Assignment`], and each student
//! submits a [`SubmittedWork`]. The `grading` crate turns a class's submissions into grades.
//!
//! # Which type runs what
//!
//! - [`Player`] runs a lesson at the student's pace, and stops at each question.
//! - [`LessonTranscript`] runs a whole lesson at once, and keeps what each step shows.
//! - [`ThumbnailRunner`] runs a script only as far as the moment that a thumbnail shows.
//! - `ChallengeScriptRunner` runs a challenge's setup or solution at full speed. [`Preparation`]
//!   uses it to get an [`Attempt`] ready.
//! - `RecordingReplay` replays a recording rather than a script, and needs no playground. It stops
//!   after every event so that claims can be checked.
//!
//! # Which type grades what
//!
//! - [`Grader`] tracks a challenge's goals in a run that may still grow or be rewound.
//! - [`Grading`] grades one finished run. It checks the run's start and actions, and then replays
//!   it with a `Grader`.
//!
//! # Other material
//!
//! - A [`RuleCounterexample`] uses a run with two branches to show why Raft needs a rule.
//! - An [`Exercise`] asks the student to write a program.
//! - A [`Protocol`] is a program that implements Raft or one of its alternatives.
//! - An [`Incident`] recreates a publicly reported failure.
//! - A [`ThumbnailScene`] identifies the moment to show in the thumbnail for a lesson or other
//!   item.
//! - [`CourseSearch`] searches the course material for the answer to a question.

mod attempt;
mod catalog;
mod challenge;
mod course_file;
pub mod demonstrations;
mod exercises;
mod help_search;
mod homework;
mod lecture_plans;
mod lesson;
mod playthrough;
mod progress;
mod protocols;
mod thumbnails;
mod tour;
mod walkthrough;

pub use crate::attempt::preparation::Preparation;
pub use crate::attempt::{Attempt, ChallengeView, GradingStatus};
pub use crate::catalog::counterexamples::{COUNTEREXAMPLES, RuleCounterexample};
pub use crate::catalog::incidents::{INCIDENTS, Incident};
pub use crate::catalog::rule_comparison::{can_compare_rule, rule_comparison};
pub use crate::catalog::{CHALLENGES, Entry, LESSONS, REMEDIES, STORIES, is_story, remedy_of};
pub use crate::challenge::builder::{
    Commands, Draft, DraftError, DraftGoal, DraftStart, is_early_enough,
};
pub use crate::challenge::facts::{Fact, facts};
pub use crate::challenge::grading::{Grade, Grader, Grading, GradingError, SolutionPoint, grade};
pub use crate::challenge::soundness::{SoundnessError, check_challenge, try_solution};
pub use crate::course_file::challenge::{Challenge, Goal, GoalTiming, Script, Start};
pub use crate::course_file::directives::MAX_TEXT_CHARS;
pub use crate::course_file::lesson::{Choice, Heading, Lesson, LessonStep, Slug};
pub use crate::course_file::subject::Show;
pub use crate::course_file::{CourseError, CourseFile};
pub use crate::exercises::{
    Clue, CodeFingerprint, EXERCISES, Exercise, ExerciseFailure, ExerciseProgram, KILL_TIMEOUT,
    TIME_LIMIT, TRIALS_PER_EXERCISE, Verdict,
};
pub use crate::help_search::faq::CommonQuestion;
pub use crate::help_search::{CourseSearch, Passage, SearchResults};
pub use crate::homework::effort::Effort;
pub use crate::homework::names;
pub use crate::homework::practice::{
    AssignedSet, PASSING_PERCENT, PracticeSubmission, Score, pass_mark_message,
};
pub use crate::homework::record::sign_in::{SignIn, SignInQuestion};
pub use crate::homework::record::store::{RecordId, RecordStorage, Records, StorageProblem};
pub use crate::homework::record::{Help, Record, RecordUpdate};
pub use crate::homework::solutions::Solutions;
pub use crate::homework::stopwatch::Stopwatch;
pub use crate::homework::{
    ANSWER_MARK, ASSIGNMENT_MARK, Assignment, BadHomework, MAX_ASSIGNMENT_PARTS,
    MAX_FORM_FIELD_CHARS, MAX_SUBMISSION_BYTES, Part, SubmittedRun, SubmittedWork, Work,
    homework_in,
};
pub use crate::lecture_plans::{LECTURE_PLANS, LecturePart, LecturePlan};
pub use crate::lesson::caption::{Caption, Outcome, Prediction, Question, StepProblem};
pub use crate::lesson::check::{
    LessonMistake, LessonMistakes, check_lesson, check_lesson_in, check_steps,
};
pub use crate::lesson::player::Player;
pub use crate::lesson::practice_worksheet::{PracticeWorksheet, WorksheetProblem, WorksheetTable};
pub use crate::lesson::quiz::{Quiz, QuizScore};
pub use crate::lesson::rehearsal::{ClientHistory, LessonTranscript, PlayedStep};
pub use crate::lesson::wording::for_all;
pub use crate::lesson::worksheet::{Worksheet, WorksheetQuestion};
pub use crate::progress::{BestResult, LessonProgress, Progress};
pub use crate::protocols::{Experiment, ExperimentResult, PROTOCOLS, Protocol, Service, Weakness};
pub use crate::thumbnails::{ThumbnailRunner, ThumbnailScene};
pub use crate::tour::{ACTS, Act, Tour};
pub use crate::walkthrough::link::{WALKTHROUGH_MARK, walkthrough_fragment, walkthrough_from_link};
pub use crate::walkthrough::recorder::{RecordingStatus, WalkthroughRecorder};
pub use crate::walkthrough::storage::StoredWalkthroughs;
pub use crate::walkthrough::{
    Walkthrough, WalkthroughChoice, WalkthroughQuestion, WalkthroughStep,
};

#[cfg(test)]
mod tests;
