//! The instant of a run that stands for a lesson, a counterexample or an incident in a thumbnail.

use kvorum_determinism::time::RealTime;
use kvorum_playground::view::View;
use kvorum_playground::{Archive, ArchivedBranch, Input, Playground, Speed};
use kvorum_raft::{Behavior, Rule};

use crate::catalog::Entry;
use crate::catalog::counterexamples::RuleCounterexample;
use crate::catalog::incidents::Incident;
use crate::exercises::Exercise;

/// For each exercise, a script that lets the built-in Raft do what the exercise's program must
/// learn.
const EXERCISE_SCRIPTS: [&str; crate::exercises::EXERCISES.len()] = [
    "cluster 1; wait leader; set city Rome",
    "cluster 2; timeout n1; wait leader; set city Rome; wait agree; kill n1",
    "cluster 3; timeout n1; wait leader",
    "cluster 5; kill n4; timeout n2; timeout n5; wait until n2 is candidate",
    "cluster 3; timeout n1; wait leader; set a 1; set b 2; wait agree; set c 3",
    "cluster 3; timeout n1; wait leader; wait agree; partition n1; set a 1 via n1 &; wait 1s; set \
     a 2 via leader",
    "cluster 5; timeout n1; wait leader; wait agree; kill n3 n4; set a 1; set b 2; wait 200ms",
    "cluster 3; timeout n1; wait leader; set a 1; wait agree; kill n1; wait leader; set a 1; wait \
     200ms",
];

/// The lessons whose subject shows best at another question than their last, with its index.
const QUESTIONS: [(&str, usize); 8] = [
    ("one-copy", 1),
    ("first-election", 0),
    ("split-vote", 0),
    ("partition-and-heal", 1),
    ("restart-from-disk", 1),
    ("quorum", 0),
    ("paxos", 0),
    ("two-phase-commit", 1),
];

/// The subject of a thumbnail.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Scene {
    /// Both branches of the rule's counterexample, when the property breaks.
    Counterexample(Rule),
    /// An incident, at the end of its story.
    Incident(&'static Incident),
    /// A lesson at one of its questions, or a challenge at its start, which gives away no solution.
    Course(&'static Entry),
    Exercise(&'static Exercise),
}

impl Scene {
    /// The picture of the table that compares the protocols: Raft, after the loss of its leader.
    pub fn protocol_comparison() -> Self {
        Self::Course(Entry::named("leader-lost").unwrap_or(&crate::catalog::LESSONS[0]))
    }

    /// Whether its nodes run a program, which needs the JavaScript engine.
    pub fn needs_engine(self) -> bool {
        matches!(self, Self::Course(entry) if entry.text.contains("\nprogram "))
    }

    /// For each picture, the input that leads a new playground to it.
    fn inputs(self, has_engine: bool) -> Vec<Input> {
        let script = match self {
            Self::Counterexample(rule) => {
                let archive = RuleCounterexample::of(rule).archive().unwrap_or_default();
                let open = |branch| open_at_end(branch, archive.behavior);
                return archive.branches.into_iter().map(open).collect();
            }
            Self::Incident(incident) => {
                Entry::named(incident.id).map_or("", |story| story.text).to_string()
            }
            Self::Course(entry @ Entry { id, text }) => {
                let mut questions = text.match_indices("\n#predict ").map(|(start, _)| start);
                let end = match QUESTIONS.iter().find(|(lesson, _)| lesson == id) {
                    _ if self.needs_engine() && !has_engine => text.find("\nprogram "),
                    _ if entry.is_challenge() => text.find("\n#: "),
                    Some((_, index)) => questions.nth(*index),
                    None => questions.last(),
                };
                text[..end.unwrap_or(text.len())].to_string()
            }
            Self::Exercise(exercise) => EXERCISE_SCRIPTS[exercise.number - 1].replace("; ", "\n"),
        };
        vec![Input::Console(script)]
    }
}

fn open_at_end(branch: ArchivedBranch, behavior: Option<Behavior>) -> Input {
    let branches = vec![ArchivedBranch { shown: branch.played, ..branch }];
    Input::Open(Box::new(Archive { behavior, branches, ..Archive::default() }))
}

/// Plays a scene in small pieces, so that a page stays responsive meanwhile.
#[derive(Debug)]
pub struct ScenePlayer {
    inputs: std::vec::IntoIter<Input>,
    playground: Option<Playground>,
    views: Vec<View>,
}

impl ScenePlayer {
    /// Without the engine, a scene ends before its nodes get their program.
    pub fn new(scene: Scene, has_engine: bool) -> Self {
        Self { inputs: scene.inputs(has_engine).into_iter(), playground: None, views: Vec::new() }
    }

    /// Plays the next piece. After the last one, returns the scene's clusters: two for a
    /// counterexample, else one.
    pub fn advance(&mut self) -> Option<&[View]> {
        if let Some(playground) = &mut self.playground {
            if !advance(playground) {
                self.views.push(playground.view());
                self.playground = None;
            }
            return None;
        }
        let Some(input) = self.inputs.next() else { return Some(&self.views) };
        let playground = self.playground.insert(Playground::new(1, 1).in_small_pieces());
        // A script that fails stops where it is, and that instant is the scene.
        let _ = playground.apply(Input::Speed(Speed::UNBOUNDED));
        let _ = playground.apply(input);
        None
    }
}

/// Continues a script, or the opening of a run. Returns whether there was more to do.
fn advance(playground: &mut Playground) -> bool {
    let has_script = playground.script_progress().is_some();
    if has_script && !playground.is_playing() {
        // A broken property pauses the run, but the script has to continue.
        let _ = playground.apply(Input::Play);
    }
    (has_script || playground.progress().is_some())
        && playground.apply(Input::Advance(RealTime::from_micros(1))).is_ok()
}
