//! Plays a whole lesson at once, and keeps what each step shows: for sheets, decks, pictures, the
//! editor of talks and `kvorum run`.

use kvorum_determinism::time::Time;
use kvorum_playground::view::{MessageContent, StageFacts, View, reply_label};
use kvorum_playground::{Exportable, Playground};

use crate::course_file::lesson::Lesson;
use crate::lesson::caption::StepProblem;
use crate::lesson::player::Player;
use crate::lesson::summary::{News, summary};

/// How often a step is resumed before giving up: each broken property pauses it once.
const MAX_PAUSES: usize = 20;

/// A lesson, played up to its end or its first problem.
#[derive(Debug)]
pub struct Rehearsal {
    pub steps: Vec<PlayedStep>,
    /// Why the step after these can't be played.
    pub problem: Option<String>,
}

#[derive(Debug)]
pub struct PlayedStep {
    /// The cluster while the step's question is asked.
    pub asked: Option<(View, StageFacts)>,
    /// The choice that came true, from 0.
    pub right: Option<usize>,
    /// The cluster at the step's end.
    pub view: View,
    pub facts: StageFacts,
    /// The time that the step shows.
    pub span: (Time, Time),
    /// The step's events, in a few sentences.
    pub summary: String,
}

impl PlayedStep {
    pub fn lacks_an_answer(&self) -> bool {
        self.asked.is_some() && self.right.is_none()
    }
}

impl Rehearsal {
    pub fn of(lesson: &Lesson) -> Self {
        Self::on(lesson, &mut Playground::new(1, 1))
    }

    /// Plays the lesson in a new run of this playground.
    pub fn on(lesson: &Lesson, playground: &mut Playground) -> Self {
        let mut player = Player::begin(lesson.clone(), playground);
        let (mut steps, mut first_line) = (Vec::new(), 0);
        for _ in &lesson.steps {
            match play_step(&mut player, playground, first_line) {
                Ok(step) => steps.push(step),
                Err(why) => return Self { steps, problem: Some(why) },
            }
            let last = playground.sentences(0).next_back();
            first_line = last.map_or(first_line, |last| last.id + 1);
            player.next(playground);
        }
        Self { steps, problem: None }
    }

    /// All steps. Fails if one can't be played, or has no right answer.
    pub fn whole(self) -> Result<Vec<PlayedStep>, String> {
        if let Some(place) = self.steps.iter().position(PlayedStep::lacks_an_answer) {
            return Err(format!("no answer to step {} comes true", place + 1));
        }
        let number = self.steps.len() + 1;
        let fail = |why| Err(format!("step {number} of the lesson can't be played: {why}"));
        self.problem.map_or(Ok(self.steps), fail)
    }
}

/// Plays the current step to its end. Its sentences begin at `first_line`.
fn play_step(
    player: &mut Player,
    playground: &mut Playground,
    first_line: u64,
) -> Result<PlayedStep, String> {
    let asked = player.asks().then(|| (playground.view(), slide_facts(playground)));
    player.answer(None, playground);
    let began = playground.now();
    for _ in 0..MAX_PAUSES {
        let caption = player.caption(playground);
        if let Some(StepProblem::Refused(why) | StepProblem::Late(why)) = caption.trouble {
            return Err(why);
        }
        if !caption.is_waiting {
            let right = caption.question.and_then(|question| question.prediction?.outcome?.right);
            let news = playground.lines(first_line).filter(|line| line.is_news());
            let news = news.map(News::of).filter(|item| item.sentence.at >= began);
            let summary = summary(&news.collect::<Vec<_>>());
            let view = playground.view();
            let facts = slide_facts(playground);
            let span = (began, playground.now());
            return Ok(PlayedStep { asked, right, view, facts, span, summary });
        }
        player.next(playground);
    }
    let missing = playground.what_is_missing().map(|what| format!(" ({what})"));
    Err(format!("what it waits for does not happen{}", missing.unwrap_or_default()))
}

/// The messages and requests that a slide shows, which are plainer than the app's. A slide doesn't
/// introduce each kind of message, label acknowledgments or the first timer, or mark the response
/// that violates linearizability.
fn slide_facts(playground: &Playground) -> StageFacts {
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
