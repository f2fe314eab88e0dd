//! *Build it*: eight stages in which a student writes Raft. `docs/learn/build-it.md` describes them for users.
//!
//! A [`Stage`] has a program with gaps (`versions.rs` derives it and its solution from one source), and short storms that
//! aim at what the gaps decide (`weather.rs`, played by `storm.rs`). A [`Trial`] plays them over a student's program and
//! gives a [`Verdict`]. `likeness.rs` compares programs.

mod clues;
mod likeness;
mod storm;
mod table;
mod trial;
mod versions;
mod weather;

pub use crate::course::stages::clues::Clue;
pub(super) use likeness::Shape;
pub use table::STAGES;
pub use trial::{Failed, STORMS, TIME_LIMIT, Trial, Verdict};

use crate::course::lesson::Slug;
use crate::course::stages::weather::Weather;

/// A step on the way from a store on one node to Raft.
#[derive(Debug)]
pub struct Stage {
    /// From 1.
    pub number: usize,
    pub id: &'static str,
    pub title: &'static str,
    /// What is missing, in a sentence.
    pub missing: &'static str,
    /// What its storms do.
    pub storms: &'static str,
    /// From weak to strong.
    pub hints: [&'static str; 3],
    pub remember: &'static str,
    /// An estimate, for somebody who knows JavaScript and the first eight lessons.
    pub minutes: usize,
    /// `easy`, `medium` or `hard`.
    pub difficulty: &'static str,
    /// What a storm shows that no solution survives, if the stage ends with one ([`Trial::epilogue`]).
    pub epilogue: Option<&'static str>,
    /// All versions of its program.
    source: &'static str,
    weather: Weather,
}

impl PartialEq for Stage {
    fn eq(&self, other: &Self) -> bool {
        self.number == other.number
    }
}

impl Eq for Stage {}

impl Stage {
    /// The stage with this id or number.
    pub fn named(name: &str) -> Option<&'static Self> {
        STAGES.iter().find(|stage| stage.id == name || name.parse() == Ok(stage.number))
    }

    /// The stage that progress, an assignment or an answer means by this id.
    pub fn of(id: &Slug) -> Option<&'static Self> {
        STAGES.iter().find(|stage| stage.id == id.as_str())
    }

    /// # Panics
    ///
    /// Never: a test reads every id.
    pub fn slug(&self) -> Slug {
        Slug::new(self.id).expect("the id of a stage")
    }

    /// `Stage 3: Elect a leader`.
    pub fn heading(&self) -> String {
        format!("Stage {}: {}", self.number, self.title)
    }

    pub fn next(&self) -> Option<&'static Self> {
        STAGES.get(self.number)
    }

    /// The size of the cluster on which a student tries the program by hand.
    pub fn nodes(&self) -> u32 {
        self.weather.sizes[0]
    }

    /// The program with its gaps. It has nothing of later stages.
    pub fn start(&self) -> String {
        self.program(false)
    }

    pub fn solution(&self) -> String {
        self.program(true)
    }

    fn program(&self, is_solved: bool) -> String {
        let text = versions::version(self.source, (self.number, is_solved));
        format!("// {}. Fill in the gaps marked TODO.\n//\n{text}", self.heading())
    }

    /// Whether a program is the page's example `raft.js`, which passes the later stages, too.
    pub(super) fn is_example(&self, program: &str) -> bool {
        Shape::of(program) == Shape::of(&versions::version(self.source, (STAGES.len() + 1, false)))
            && self.number > 2
    }

    /// How many lines of the program with gaps were added, replaced or removed, apart from comments and spacing.
    pub fn lines_changed(&self, program: &str) -> usize {
        likeness::lines_changed(&self.start(), program)
    }
}
