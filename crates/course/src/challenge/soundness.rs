//! Checks that a challenge is worth handing out. A sound challenge isn't already solved at the
//! start, can't be solved just by waiting, and is solved by its own solution.

use std::rc::Rc;

use kvorum_determinism::text::counts::counted;
use kvorum_determinism::time::Duration;
use kvorum_playground::Playground;
use kvorum_script::recording::{Instant, Recording, RunPosition};

use crate::challenge::grading::{Grade, Grader, SolutionPoint};
use crate::course_file::CourseError;
use crate::course_file::challenge::{Challenge, Start, run_script};

/// How long the check waits without acting, in cluster time and in events.
const IDLE_TIME: Duration = Duration::from_secs(60);
const MAX_IDLE_EVENTS: u64 = 300_000;

/// How many events to run before checking whether the wait can end early.
const EVENTS_PER_BATCH: u32 = 1_000;

/// Why a challenge is not sound.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
pub enum SoundnessError {
    /// The setup or the solution fails to run.
    #[error("{0}")]
    Unplayable(CourseError),
    #[error("the goal is already met at the start")]
    SolvedAtStart,
    #[error("the goal is met by doing nothing for a minute")]
    SolvedByWaiting,
    #[error("it has no solution")]
    NoSolution,
    /// The solution misses the goals with these descriptions.
    #[error("the solution misses these goals: {}", .0.join("; "))]
    Unsolved(Vec<String>),
    /// The solution takes this many actions and this much cluster time, which exceeds the limits.
    #[error(
        "the solution needs {actions} and {1}, which exceeds the limits",
        actions = counted(*.0 as u64, "action", "actions")
    )]
    OverLimits(usize, Duration),
}

/// Checks that a challenge is sound, and returns the point where its own solution meets the goals.
pub fn check_challenge(challenge: &Rc<Challenge>) -> Result<SolutionPoint, SoundnessError> {
    let start =
        challenge.play_set_up(&mut Playground::new(1, 1)).map_err(SoundnessError::Unplayable)?;

    if Grader::new(Rc::clone(challenge), &start).grade().solved.is_some() {
        return Err(SoundnessError::SolvedAtStart);
    }
    if is_solved_by_waiting(challenge, &start) {
        return Err(SoundnessError::SolvedByWaiting);
    }
    if challenge.solution.is_empty() {
        return Err(SoundnessError::NoSolution);
    }

    let (grade, _, _) = try_solution(challenge).map_err(SoundnessError::Unplayable)?;
    if let Some(solved) = grade.solved {
        return Ok(solved);
    }

    // If the solution meets every goal, it must have used too many actions or too much time.
    let missed_goals = challenge.missed_goals(&grade);
    if missed_goals.is_empty() {
        Err(SoundnessError::OverLimits(grade.actions, grade.time))
    } else {
        Err(SoundnessError::Unsolved(missed_goals))
    }
}

/// Whether the challenge solves itself if the student does nothing for [`IDLE_TIME`].
fn is_solved_by_waiting(challenge: &Rc<Challenge>, start: &Start) -> bool {
    let RunPosition { instant: Instant { events, at }, done } = start.position;
    let deadline = Instant { events: events + MAX_IDLE_EVENTS, at: at + IDLE_TIME };
    let end = RunPosition { instant: deadline, done };

    let mut grader = Grader::new(Rc::clone(challenge), start);
    loop {
        let has_ended = grader.follow(&start.recording, end, EVENTS_PER_BATCH);
        let grade = grader.grade();
        if grade.solved.is_some() {
            return true;
        }
        if has_ended || grade.time >= IDLE_TIME {
            return false;
        }
    }
}

/// Runs a challenge's own solution, and returns its grade, recording, and final position.
pub fn try_solution(
    challenge: &Rc<Challenge>,
) -> Result<(Grade, Recording, RunPosition), CourseError> {
    let mut playground = Playground::new(1, 1);
    let start = challenge.play_set_up(&mut playground)?;

    // `play` reports a failed line as a setup error, whichever script it came from.
    run_script(&challenge.solution, &mut playground).map_err(|error| match error {
        CourseError::SetUp(why) => CourseError::Solution(why),
        other => other,
    })?;

    let recording = playground.recording().clone();
    let end = playground.spot().position;
    let mut grader = Grader::new(Rc::clone(challenge), &start);
    while !grader.follow(&recording, end, u32::MAX) {}
    Ok((grader.grade(), recording, end))
}
