//! The signatures of the parts that aren't implemented yet.
#![allow(unused_variables, dead_code)]

use serde::{Deserialize, Serialize};

use crate::{Entry, Error, Index, Kind, Kinds, Outcome, Question, Response};

pub const DEFAULT_COUNT: u32 = 8;
pub const MAX_COUNT: u32 = 10_000;
pub const MAX_HOMEWORK_COUNT: u32 = 50;
pub const SLUG_PREFIX: &str = "practice-";
pub const MAX_PROGRESS_BYTES: usize = 32_768;

/// Everything that determines a problem.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
pub struct ProblemId {
    pub version: u32,
    pub kind: Kind,
    pub scenario: u32,
    pub seed: u32,
}
impl ProblemId {
    /// A new problem about the same idea.
    pub fn similar(self) -> Self {
        unimplemented!()
    }
}

#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Problem {
    id: ProblemId,
}
impl Problem {
    pub fn generate(id: ProblemId) -> Result<Self, Error> {
        unimplemented!()
    }
    pub fn id(&self) -> ProblemId {
        self.id
    }
    pub fn question(&self) -> &Question {
        unimplemented!()
    }
    pub fn statement(&self) -> Statement {
        unimplemented!()
    }
    pub fn initial_response(&self) -> Response {
        unimplemented!()
    }
    pub fn check(&self, response: &Response) -> Result<Outcome, Error> {
        unimplemented!()
    }
    pub fn key(&self) -> &Response {
        unimplemented!()
    }
    pub fn watch(&self) -> &Watch {
        unimplemented!()
    }
    pub fn to_json(&self) -> String {
        unimplemented!()
    }
}

#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Watch {
    Run { script: String, deliver: String },
    Board(String),
}

#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Statement {
    pub lead: String,
    pub situation: String,
    pub task: String,
    pub messages: Vec<MessageCard>,
    pub instructions: &'static str,
}

#[derive(Clone, Debug, PartialEq, Eq)]
pub struct MessageCard {
    pub title: String,
    pub fields: Vec<(&'static str, String)>,
    pub entries: Vec<(Index, Entry)>,
    pub note: Option<String>,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Misconception {
    LongerLogWins,
}
impl Misconception {
    pub fn id(self) -> &'static str {
        unimplemented!()
    }
    pub fn description(self) -> &'static str {
        unimplemented!()
    }
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct ProblemSet {
    kinds: Kinds,
}
impl ProblemSet {
    pub fn new(kinds: Kinds, count: u32, seed: u64) -> Result<Self, Error> {
        unimplemented!()
    }
    pub fn with_version(version: u32, kinds: Kinds, count: u32, seed: u64) -> Result<Self, Error> {
        unimplemented!()
    }
    pub fn version(&self) -> u32 {
        unimplemented!()
    }
    pub fn kinds(&self) -> Kinds {
        unimplemented!()
    }
    pub fn count(&self) -> u32 {
        unimplemented!()
    }
    pub fn seed(&self) -> u64 {
        unimplemented!()
    }
    pub fn title(&self) -> String {
        unimplemented!()
    }
    pub fn problem_ids(&self) -> Vec<ProblemId> {
        unimplemented!()
    }
    pub fn variant_for(&self, student_name: &str) -> Self {
        unimplemented!()
    }
    pub fn with_seed(&self, seed: u64) -> Self {
        unimplemented!()
    }
    pub fn grade(&self, responses: &[Option<Response>]) -> Result<Grade, Error> {
        unimplemented!()
    }
    pub fn to_slug(&self) -> Result<String, Error> {
        unimplemented!()
    }
    pub fn from_slug(slug: &str) -> Option<Result<Self, Error>> {
        unimplemented!()
    }
    pub fn worksheet(&self) -> Result<String, Error> {
        unimplemented!()
    }
}

#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Grade {
    pub results: Vec<Option<bool>>,
}
impl Grade {
    pub fn correct(&self) -> u32 {
        unimplemented!()
    }
    pub fn answered(&self) -> u32 {
        unimplemented!()
    }
    pub fn total(&self) -> u32 {
        unimplemented!()
    }
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Link {
    Menu,
    Study(Kinds),
    Problem(ProblemId),
    Set(ProblemSet),
}
impl Link {
    pub const PARAMETERS: [&str; 5] = ["practice", "problem", "set", "count", "generator"];
    pub fn from_query(query: &str) -> Option<Result<Self, Error>> {
        unimplemented!()
    }
    pub fn to_query(&self) -> String {
        unimplemented!()
    }
}

#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Session {
    position: u32,
}
impl Session {
    pub fn study(kinds: Kinds, seed: u64, progress: &Progress) -> Self {
        unimplemented!()
    }
    pub fn fixed(set: &ProblemSet) -> Self {
        unimplemented!()
    }
    pub fn single(id: ProblemId) -> Self {
        unimplemented!()
    }
    pub fn current(&self) -> Option<ProblemId> {
        unimplemented!()
    }
    pub fn number(&self) -> u32 {
        unimplemented!()
    }
    pub fn total(&self) -> u32 {
        unimplemented!()
    }
    pub fn solved(&self) -> u32 {
        unimplemented!()
    }
    pub fn attempted(&self) -> u32 {
        unimplemented!()
    }
    pub fn result(&self) -> Option<bool> {
        unimplemented!()
    }
    pub fn record(&mut self, is_correct: bool) -> bool {
        unimplemented!()
    }
    pub fn advance(&mut self) {
        unimplemented!()
    }
    pub fn try_similar(&mut self) {
        unimplemented!()
    }
}

#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Progress {
    results: Vec<bool>,
}
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct Tally {
    pub solved: u32,
    pub attempted: u32,
}
impl Progress {
    pub fn parse(text: &str) -> Result<Self, Error> {
        unimplemented!()
    }
    pub fn to_text(&self) -> String {
        unimplemented!()
    }
    pub fn record(&mut self, id: ProblemId, is_correct: bool) {
        unimplemented!()
    }
    pub fn merge(&mut self, other: &Self) {
        unimplemented!()
    }
    pub fn tally(&self, kind: Kind) -> Tally {
        unimplemented!()
    }
    pub fn summary(&self, kind: Kind) -> String {
        unimplemented!()
    }
}

/// A board for the blackboard's *Another one*, in the blackboard's notation.
pub fn blackboard_exercise(seed: u64) -> String {
    unimplemented!()
}
