//! Whether a challenge is sound: it is solved neither where it begins nor by waiting, and its own
//! solution solves it.

use std::fmt;
use std::rc::Rc;

use kvorum_determinism::time::Duration;
use kvorum_playground::Playground;
use kvorum_script::recording::{Instant, Recording, RunPosition};

use crate::challenge::grading::{Grade, Grader, SolutionPoint};
use crate::course_file::CourseError;
use crate::course_file::challenge::{Challenge, Start, play};

/// How long the check waits without acting, in cluster time and in events.
const IDLE_TIME: Duration = Duration::from_secs(60);
const MAX_IDLE_EVENTS: u64 = 300_000;

/// Why a challenge is not sound.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum SoundnessError {
    /// Its set-up or its solution can't be played.
    Unplayable(CourseError),
    /// The goal is met where the visitor begins.
    SolvedAtStart,
    /// The goal is met by doing nothing for a while.
    SolvedByWaiting,
    NoSolution,
    /// Its solution does not reach these parts of the goal.
    Unsolved(Vec<String>),
    /// The solution exceeds the limits; holds its number of actions and its cluster time.
    OverLimits(usize, Duration),
}

impl fmt::Display for SoundnessError {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Unplayable(why) => why.fmt(f),
            Self::SolvedAtStart => write!(f, "the goal is already met at the start"),
            Self::SolvedByWaiting => {
                write!(f, "the goal is met by doing nothing for a minute")
            }
            Self::NoSolution => write!(f, "it has no solution"),
            Self::Unsolved(goals) => {
                write!(f, "the solution misses these goals: {}", goals.join("; "))
            }
            Self::OverLimits(actions, time) => {
                let actions =
                    kvorum_determinism::text::counts::counted(*actions as u64, "action", "actions");
                write!(f, "the solution needs {actions} and {time}, which exceeds the limits")
            }
        }
    }
}

impl std::error::Error for SoundnessError {}

/// Checks a challenge by playing it. Returns how its own solution solves it.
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
    grade.solved.ok_or_else(|| {
        let missed = challenge.missed_goals(&grade);
        if missed.is_empty() {
            SoundnessError::OverLimits(grade.actions, grade.time)
        } else {
            SoundnessError::Unsolved(missed)
        }
    })
}

fn is_solved_by_waiting(challenge: &Rc<Challenge>, start: &Start) -> bool {
    let RunPosition { instant: Instant { events, at }, done } = start.position;
    let last = Instant { events: events + MAX_IDLE_EVENTS, at: at + IDLE_TIME };
    let mut grader = Grader::new(Rc::clone(challenge), start);
    loop {
        let is_over = grader.follow(&start.recording, RunPosition { instant: last, done }, 1_000);
        let grade = grader.grade();
        if grade.solved.is_some() || is_over || grade.time >= IDLE_TIME {
            return grade.solved.is_some();
        }
    }
}

/// Plays a challenge's own solution and grades it.
pub fn try_solution(
    challenge: &Rc<Challenge>,
) -> Result<(Grade, Recording, RunPosition), CourseError> {
    let mut playground = Playground::new(1, 1);
    let start = challenge.play_set_up(&mut playground)?;
    play(&challenge.solution, &mut playground).map_err(|why| match why {
        CourseError::SetUp(why) => CourseError::Solution(why),
        why => why,
    })?;
    let (recording, end) = (playground.recording().clone(), playground.spot().position);
    let mut grader = Grader::new(Rc::clone(challenge), &start);
    while !grader.follow(&recording, end, u32::MAX) {}
    Ok((grader.grade(), recording, end))
}
