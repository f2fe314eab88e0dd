//! Runs a whole lesson at once, and keeps what each step shows. Worksheets, slides, pictures, and
//! the lesson editor all use this.

use kvorum_determinism::time::Time;
use kvorum_playground::history::operation_history::Operations;
use kvorum_playground::history::stale_reads::StaleReads;
use kvorum_playground::view::{ClusterViewFacts, FailedCheck, MessageContent, View, reply_label};
use kvorum_playground::{Exportable, Playground, ViewSource};

use crate::course_file::lesson::Lesson;
use crate::lesson::caption::{Caption, StepProblem};
use crate::lesson::full_speed::{MAX_PAUSES, set_up};
use crate::lesson::player::Player;
use crate::lesson::summary::{LoggedEvent, summarize};

/// The result of running a lesson at full speed, up to its end or its first problem. Unlike the
/// [`Player`] that it drives, it needs no user and leaves every question unanswered.
#[derive(Debug)]
pub struct LessonTranscript {
    pub steps: Vec<PlayedStep>,
    /// Why the next step failed, or `None` if all of the steps ran.
    pub problem: Option<String>,
}

/// What one step of a [`LessonTranscript`] showed.
#[derive(Debug)]
pub struct PlayedStep {
    /// The cluster at the moment when the question is asked, or `None` if the step has no question.
    pub question_view: Option<(View, ClusterViewFacts)>,
    /// The clients' operations at that same moment.
    pub question_history: Option<ClientHistory>,
    /// The consistency checks that have just failed at that same moment.
    pub question_failed_checks: Vec<FailedCheck>,
    /// The index of the choice that came true.
    pub right_choice: Option<usize>,
    /// The cluster at the step's end.
    pub view: View,
    pub facts: ClusterViewFacts,
    /// The clients' operations at the step's end.
    pub history: ClientHistory,
    /// The consistency checks that have just failed at the step's end.
    pub failed_checks: Vec<FailedCheck>,
    /// The simulated times at which the visible part of the step starts and ends.
    pub span: (Time, Time),
    /// The step's events, in a few sentences.
    pub summary: String,
    /// The step's events, without minor details.
    pub(crate) events: Vec<LoggedEvent>,
}

/// The contents of the *Clients* view at one moment.
#[derive(Clone, Debug)]
pub struct ClientHistory {
    pub operations: Operations,
    pub stale_reads: StaleReads,
    pub now: Time,
}

impl ClientHistory {
    fn of(playground: &Playground) -> Self {
        let stale_reads = ViewSource::stale_reads(playground);
        Self { operations: playground.operations(), stale_reads, now: playground.now() }
    }
}

impl PlayedStep {
    /// Whether the step is a question for which no choice came true.
    pub fn has_no_right_choice(&self) -> bool {
        self.question_view.is_some() && self.right_choice.is_none()
    }
}

impl LessonTranscript {
    /// Runs the lesson in a temporary playground.
    pub fn run(lesson: &Lesson) -> Self {
        Self::run_in(lesson, &mut Playground::new(1, 1))
    }

    /// Runs the lesson in `playground`, replacing its current run.
    pub fn run_in(lesson: &Lesson, playground: &mut Playground) -> Self {
        let setup_result = set_up(lesson, playground);
        let mut first_line = next_log_line(playground).unwrap_or_default();
        let mut player = Player::after_setup(lesson.clone(), setup_result, playground);

        let mut steps = Vec::new();
        for _ in &lesson.steps {
            match run_step(&mut player, playground, first_line) {
                Ok(step) => steps.push(step),
                Err(reason) => return Self { steps, problem: Some(reason) },
            }

            first_line = next_log_line(playground).unwrap_or(first_line);
            player.next(playground);
        }
        Self { steps, problem: None }
    }

    /// Returns all of the lesson's steps. Fails if a step didn't run, or if a question has no right
    /// answer.
    pub fn into_all_steps(self) -> Result<Vec<PlayedStep>, String> {
        if let Some(index) = self.steps.iter().position(PlayedStep::has_no_right_choice) {
            return Err(format!("no answer to step {} comes true", index + 1));
        }
        if let Some(problem) = self.problem {
            let number = self.steps.len() + 1;
            return Err(format!("step {number} of the lesson can't be run: {problem}"));
        }
        Ok(self.steps)
    }
}

/// The ID after the last line in the event log, which is where the next step's summary starts.
fn next_log_line(playground: &Playground) -> Option<u64> {
    playground.sentences(0).next_back().map(|sentence| sentence.id + 1)
}

/// Runs the current step to its end, and captures what it shows. `first_line` is the ID of the
/// step's first line in the event log.
fn run_step(
    player: &mut Player,
    playground: &mut Playground,
    first_line: u64,
) -> Result<PlayedStep, String> {
    let question_view = player.asks().then(|| (playground.view(), slide_facts(playground)));
    let question_history = player.asks().then(|| ClientHistory::of(playground));
    let question_failed_checks = playground.failed_checks();
    player.answer(None, playground);
    let started_at = playground.now();

    let caption = wait_for_step_end(player, playground)?;
    let right_choice = caption.question.and_then(|question| question.prediction?.outcome?.right);

    let lines = playground.lines(first_line).filter(|line| line.is_news());
    let events: Vec<_> =
        lines.map(LoggedEvent::new).filter(|event| event.sentence.at >= started_at).collect();
    let summary = summarize(&events);

    Ok(PlayedStep {
        question_view,
        question_history,
        question_failed_checks,
        right_choice,
        view: playground.view(),
        facts: slide_facts(playground),
        history: ClientHistory::of(playground),
        failed_checks: playground.failed_checks(),
        span: (started_at, playground.now()),
        summary,
        events,
    })
}

/// Runs the current step's waits at full speed, continuing past violations, and returns the final
/// caption. Fails if an input is rejected or a wait doesn't end.
fn wait_for_step_end(player: &mut Player, playground: &mut Playground) -> Result<Caption, String> {
    for _ in 0..MAX_PAUSES {
        let caption = player.caption(playground);
        if let Some(StepProblem::Refused(reason) | StepProblem::Late(reason)) = &caption.trouble {
            return Err(reason.clone());
        }
        if !caption.is_waiting {
            return Ok(caption);
        }
        player.next(playground);
    }

    let detail = playground.what_is_missing().map(|condition| format!(" ({condition})"));
    Err(format!("the condition that it waits for is never met{}", detail.unwrap_or_default()))
}

/// The messages and requests that a slide shows, which are plainer than the app's. A slide doesn't
/// introduce each kind of message, label acknowledgments or the first timer, or mark the response
/// that violates linearizability.
fn slide_facts(playground: &Playground) -> ClusterViewFacts {
    let mut facts = playground.still_facts();
    facts.traffic.first_timer = None;

    for message in &mut facts.traffic.messages {
        message.is_first = false;
        match &message.content {
            MessageContent::Stored | MessageContent::Outdated => {
                message.content = MessageContent::Empty;
            }
            // Plain text gets more room than a reply before it's shortened.
            MessageContent::Reply(reply) => {
                message.content = MessageContent::Text(reply_label(reply));
            }
            _ => {}
        }
    }

    for request in &mut facts.requests {
        request.breaks_linearizability = false;
    }
    facts
}
