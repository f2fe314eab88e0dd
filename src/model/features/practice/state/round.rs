//! One pass through a set of problems, including the student's answer to the current problem.

use kvorum_practice::{
    Error, Feedback, Kinds, Lesson, NodeId, Outcome, Problem, ProblemId, ProblemSet, Progress,
    Question, Response, Session, Watch,
};
use serde::{Deserialize, Serialize};

use super::review::Review;
use crate::rc_by_pointer::RcByPointer;

/// Where a round's problems come from.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) enum Source {
    /// Random problems that adapt to the student's results.
    Study(Kinds),
    /// Like `Study`, but limited to the rules taught up to this lesson.
    Lesson(Lesson),
    Problem(ProblemId),
    Set(ProblemSet),
    /// The student's variant of an assigned set.
    Homework(ProblemSet),
}

impl Source {
    pub(crate) fn kinds(self) -> Kinds {
        match self {
            Self::Study(kinds) => kinds,
            Self::Lesson(lesson) => lesson.kinds(),
            Self::Problem(id) => id.kind.into(),
            Self::Set(set) | Self::Homework(set) => set.kinds(),
        }
    }

    pub(crate) fn is_homework(self) -> bool {
        matches!(self, Self::Homework(_))
    }
}

/// Which problem the student wants after the current one.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum NextProblem {
    InOrder,
    /// A new problem about the same idea.
    Similar,
}

/// A problem and the student's answer so far.
#[derive(Clone, PartialEq)]
pub(crate) struct Attempt {
    pub(crate) problem: RcByPointer<Problem>,
    pub(crate) response: Response,
    /// The result of the last check, unless the response was edited since.
    pub(crate) outcome: Option<Outcome>,
}

impl Attempt {
    /// A blank attempt at the session's current problem, if it has one.
    fn blank(session: &Session) -> Result<Option<Self>, Error> {
        let Some(id) = session.current() else { return Ok(None) };
        let problem = RcByPointer::new(Problem::generate(id)?);
        Ok(Some(Self { response: problem.initial_response(), problem, outcome: None }))
    }

    /// The node that the student acts as, unless the problem is about whole logs.
    pub(crate) fn node(&self) -> Option<NodeId> {
        match self.problem.question() {
            Question::Vote(question) => Some(question.node.id),
            Question::Append(question) => Some(question.node.id),
            Question::Leader(question) => Some(question.node.id),
            Question::Winners(_) | Question::Safe(_) | Question::Possible(_) => None,
        }
    }

    pub(crate) fn feedback(&self) -> Option<&Feedback> {
        match &self.outcome {
            Some(Outcome::Checked(feedback)) => Some(feedback),
            Some(Outcome::Incomplete(_)) | None => None,
        }
    }
}

#[derive(Clone, PartialEq)]
pub(crate) struct Round {
    pub(crate) source: Source,
    /// The order of the problems, and their results so far.
    pub(crate) session: Session,
    /// `None` after the last problem.
    pub(crate) attempt: Option<Attempt>,
    /// Present if the round only shows answers that were given earlier.
    pub(crate) review: Option<Review>,
}

/// A round without its problem and feedback, which can both be computed again.
#[derive(Serialize, Deserialize)]
pub(super) struct SavedRound {
    source: Source,
    session: Session,
    response: Option<Response>,
    review: Option<Review>,
}

impl Round {
    pub(super) fn start(source: Source, seed: u64, progress: &Progress) -> Result<Self, Error> {
        let session = match source {
            Source::Study(kinds) => Session::study(kinds, seed, progress),
            Source::Lesson(lesson) => Session::after_lesson(lesson, seed, progress),
            Source::Problem(id) => Session::single(id),
            Source::Set(set) | Source::Homework(set) => Session::fixed(&set),
        };
        Self::new(source, session)
    }

    /// Opens an assigned set at the first problem that has no response.
    pub(super) fn continue_homework(
        set: ProblemSet,
        responses: &[Option<Response>],
    ) -> Result<Self, Error> {
        let mut session = Session::fixed(&set);
        let results = set.grade(responses)?.results;
        for is_correct in results.into_iter().map_while(|result| result) {
            session.record(is_correct);
            session.advance();
        }
        Self::new(Source::Homework(set), session)
    }

    /// Opens `review` at the first saved answer at or after `start`. The answer is checked right
    /// away, so it shows its feedback and can't be edited.
    pub(super) fn review(review: Review, start: usize) -> Result<Self, Error> {
        let (position, response) = review.next_answered(start).ok_or(Error::DamagedResponse)?;
        let mut session = Session::fixed(&review.variant);
        for _ in 0..position {
            session.advance();
        }

        let mut round = Self::new(Source::Homework(review.variant), session)?;
        round.edit(response.clone());
        round.check()?;
        round.review = Some(review);
        Ok(round)
    }

    /// The position of the current problem, counting from 0.
    pub(crate) fn position(&self) -> usize {
        self.session.number() as usize - 1
    }

    fn new(source: Source, session: Session) -> Result<Self, Error> {
        Ok(Self { source, attempt: Attempt::blank(&session)?, session, review: None })
    }

    pub(super) fn to_saved(&self) -> SavedRound {
        let response = self.attempt.as_ref().map(|attempt| attempt.response.clone());
        SavedRound {
            source: self.source,
            session: self.session.clone(),
            response,
            review: self.review.clone(),
        }
    }

    /// Rebuilds a saved round, generating its problem and any feedback again.
    pub(super) fn restore(saved: SavedRound) -> Result<Self, Error> {
        let mut round = Self::new(saved.source, saved.session)?;
        round.review = saved.review;

        if let (Some(attempt), Some(response)) = (&mut round.attempt, saved.response) {
            // This also rejects a damaged response, so it's done even if there's no result yet.
            let outcome = attempt.problem.check(&response)?;
            attempt.response = response;

            let was_checked = round.session.result().is_some();
            if was_checked {
                attempt.outcome = Some(outcome);
            }
        }
        Ok(round)
    }

    pub(crate) fn feedback(&self) -> Option<&Feedback> {
        self.attempt.as_ref()?.feedback()
    }

    /// What *Watch it* shows for the current problem. Watching would give the answer away, so this
    /// is `None` until the answer has been checked.
    pub(crate) fn watch(&self) -> Option<&Watch> {
        let attempt = self.attempt.as_ref()?;
        if attempt.feedback().is_some() { Some(attempt.problem.watch()) } else { None }
    }

    /// The current attempt, unless it's final because it has been checked.
    fn unchecked_attempt(&mut self) -> Option<&mut Attempt> {
        self.attempt.as_mut().filter(|attempt| attempt.feedback().is_none())
    }

    /// Replaces the response to the current problem, unless it has already been checked.
    pub(super) fn edit(&mut self, response: Response) {
        if let Some(attempt) = self.unchecked_attempt() {
            attempt.response = response;
            attempt.outcome = None;
        }
    }

    /// Checks the response, and returns whether this gave the problem its first result, which is
    /// the only one that counts. An incomplete response gets no result.
    pub(super) fn check(&mut self) -> Result<bool, Error> {
        let Some(attempt) = self.unchecked_attempt() else { return Ok(false) };
        attempt.outcome = Some(attempt.problem.check(&attempt.response)?);

        let Some(feedback) = attempt.feedback() else { return Ok(false) };
        let is_correct = feedback.is_correct;
        Ok(self.session.record(is_correct))
    }

    /// Moves on to another problem, but only after the current one has been checked.
    pub(super) fn advance(&mut self, next: NextProblem) -> Result<(), Error> {
        if self.feedback().is_none() {
            return Ok(());
        }
        // Advancing would open a blank problem and let the reviewer answer it.
        if self.review.is_some() {
            return Ok(());
        }
        // Responses are handed in by position, so homework can't have extra problems.
        if next == NextProblem::Similar && self.source.is_homework() {
            return Ok(());
        }

        // Work on a copy, so that the round stays as it is if the problem can't be generated.
        let mut session = self.session.clone();
        match next {
            NextProblem::InOrder => session.advance(),
            NextProblem::Similar => session.try_similar(),
        }
        *self = Self::new(self.source, session)?;
        Ok(())
    }
}
