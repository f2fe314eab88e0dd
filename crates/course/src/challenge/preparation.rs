//! The way to where a visitor begins: played beside the run that is shown, and in pieces, since a file from elsewhere may
//! need long for it.

use std::rc::Rc;

use kvorum_playground::{Input, Playground};
use kvorum_raft::Behavior;

use crate::challenge::attempt::Attempt;
use crate::challenge::grading::Grader;
use crate::challenge::{Challenge, Playing, Start};
use crate::file::Unplayable;
use crate::playthrough::Playthrough;

/// The number of events of a piece.
const EVENTS: u32 = 500;

/// A challenge on the way to its start.
#[derive(Debug)]
pub struct Preparation {
    challenge: Rc<Challenge>,
    playground: Playground,
    way: Way,
}

/// How far it has come.
#[derive(Debug)]
enum Way {
    SetUp(Playing),
    /// The start is known, and is played to once more for the grader.
    Grader(Start, Playthrough),
    Ready(Start, Grader),
}

impl Preparation {
    /// Does what can be done at once.
    ///
    /// # Errors
    ///
    /// Why it can't be begun.
    pub fn begin(challenge: Rc<Challenge>) -> Result<Self, Unplayable> {
        Self::with_behavior(challenge, Behavior::NEWEST)
    }

    fn with_behavior(challenge: Rc<Challenge>, behavior: Behavior) -> Result<Self, Unplayable> {
        let mut playground = Playground::with_behavior(1, 1, behavior).in_small_pieces();
        let way = Way::SetUp(challenge.begin_set_up(&mut playground)?);
        Ok(Self { challenge, playground, way })
    }

    pub fn challenge(&self) -> &Rc<Challenge> {
        &self.challenge
    }

    /// Whether the visitor can begin.
    pub fn is_ready(&self) -> bool {
        matches!(self.way, Way::Ready(..))
    }

    /// Goes on by a piece. Returns whether the visitor can begin.
    ///
    /// # Errors
    ///
    /// Why it can't be begun.
    pub fn go_on(&mut self) -> Result<bool, Unplayable> {
        match &mut self.way {
            Way::SetUp(set_up) => {
                if set_up.go_on(&mut self.playground)? {
                    let start = self.challenge.end_set_up(&mut self.playground);
                    let run = Playthrough::new(&start.recording, start.behavior);
                    self.way = Way::Grader(start, run);
                }
            }
            Way::Grader(start, run) => {
                let has_more = (0..EVENTS).all(|_| run.step_to(start.position));
                if !has_more {
                    let grader = Grader::at(Rc::clone(&self.challenge), run.clone());
                    self.way = Way::Ready(start.clone(), grader);
                }
            }
            Way::Ready(..) => {}
        }
        Ok(self.is_ready())
    }

    /// Goes the rest of the way, and takes the challenge up in the run that a playground shows, if it was begun there.
    ///
    /// # Errors
    ///
    /// Why it can't be begun.
    pub fn take_up(
        mut self,
        playground: &mut Playground,
        hints: usize,
    ) -> Result<Option<Attempt>, Unplayable> {
        if self.playground.behavior() != playground.behavior() {
            // It was begun with an older version of the page.
            self = Self::with_behavior(self.challenge, playground.behavior())?;
        }
        while !self.go_on()? {}
        let Way::Ready(start, grader) = self.way else { return Ok(None) };
        let (run, begun) = (playground.recording(), &start.recording);
        let is_begun = run.cluster_config == begun.cluster_config
            && run.actions.get(..begun.actions.len()) == Some(begun.actions.as_slice());
        if !is_begun {
            return Ok(None);
        }
        // No permission is refused.
        let _ = playground.apply(Input::Permit(self.challenge.permission.clone()));
        let mut attempt = Attempt::new(self.challenge, playground.run_id(), start, grader);
        (0..hints).for_each(|_| attempt.take_hint());
        Ok(Some(attempt))
    }

    /// Goes the rest of the way, and begins the challenge in place of the run that a playground shows.
    ///
    /// # Errors
    ///
    /// Why it can't be begun. Then the run that is shown stays.
    pub fn finish(mut self, playground: &mut Playground) -> Result<Attempt, Unplayable> {
        loop {
            if let Way::Ready(start, grader) = self.way {
                playground.take_over(self.playground);
                return Ok(Attempt::new(self.challenge, playground.run_id(), start, grader));
            }
            self.go_on()?;
        }
    }
}
