//! Plays a challenge's set-up in a separate playground, and incrementally, because an untrusted
//! file may take long.

use std::rc::Rc;

use kvorum_playground::{Input, Playground};
use kvorum_raft::Behavior;

use crate::attempt::Attempt;
use crate::challenge::grading::Grader;
use crate::course_file::CourseError;
use crate::course_file::challenge::{Challenge, ScriptPlayback, Start};
use crate::playthrough::Playthrough;

/// The number of events per batch.
const EVENTS_PER_BATCH: u32 = 500;

/// A challenge whose set-up is being played.
#[derive(Debug)]
pub struct Preparation {
    challenge: Rc<Challenge>,
    playground: Playground,
    phase: Phase,
}

#[derive(Debug)]
enum Phase {
    SetUp(ScriptPlayback),
    /// The start is known, and the run is replayed up to it for the grader.
    Grader(Start, Playthrough),
    Ready(Start, Grader),
}

impl Preparation {
    /// Starts the set-up.
    pub fn begin(challenge: Rc<Challenge>) -> Result<Self, CourseError> {
        Self::with_behavior(challenge, Behavior::NEWEST)
    }

    fn with_behavior(challenge: Rc<Challenge>, behavior: Behavior) -> Result<Self, CourseError> {
        let mut playground = Playground::with_behavior(1, 1, behavior).in_small_pieces();
        let phase = Phase::SetUp(challenge.begin_set_up(&mut playground)?);
        Ok(Self { challenge, playground, phase })
    }

    pub fn challenge(&self) -> &Rc<Challenge> {
        &self.challenge
    }

    /// Whether the visitor can begin.
    pub fn is_ready(&self) -> bool {
        matches!(self.phase, Phase::Ready(..))
    }

    /// Plays the next batch of events. Returns whether the visitor can begin.
    pub fn go_on(&mut self) -> Result<bool, CourseError> {
        match &mut self.phase {
            Phase::SetUp(set_up) => {
                if set_up.go_on(&mut self.playground)? {
                    let start = self.challenge.end_set_up(&mut self.playground);
                    let run = Playthrough::new(&start.recording, start.behavior);
                    self.phase = Phase::Grader(start, run);
                }
            }
            Phase::Grader(start, run) => {
                let has_more = (0..EVENTS_PER_BATCH).all(|_| run.step_to(start.position));
                if !has_more {
                    let grader = Grader::at(Rc::clone(&self.challenge), run.clone());
                    self.phase = Phase::Ready(start.clone(), grader);
                }
            }
            Phase::Ready(..) => {}
        }
        Ok(self.is_ready())
    }

    /// Finishes the set-up, and resumes the challenge in the playground's current run. `None` if
    /// that run does not begin like the challenge.
    pub fn take_up(
        mut self,
        playground: &mut Playground,
        hints: usize,
    ) -> Result<Option<Attempt>, CourseError> {
        if self.playground.behavior() != playground.behavior() {
            // The run was started by an older version of the page.
            self = Self::with_behavior(self.challenge, playground.behavior())?;
        }
        while !self.go_on()? {}
        let Phase::Ready(start, grader) = self.phase else { return Ok(None) };
        if !start.is_start_of(playground.recording()) {
            return Ok(None);
        }
        // This input can't be refused.
        let _ = playground.apply(Input::Permit(self.challenge.permission.clone()));
        let mut attempt = Attempt::new(self.challenge, playground.run_id(), start, grader);
        for _ in 0..hints {
            attempt.take_hint();
        }
        Ok(Some(attempt))
    }

    /// Finishes the set-up, and replaces the playground's run with the challenge.
    ///
    /// On failure, the playground keeps its run.
    pub fn finish(mut self, playground: &mut Playground) -> Result<Attempt, CourseError> {
        loop {
            if let Phase::Ready(start, grader) = self.phase {
                playground.take_over(self.playground);
                return Ok(Attempt::new(self.challenge, playground.run_id(), start, grader));
            }
            self.go_on()?;
        }
    }
}
