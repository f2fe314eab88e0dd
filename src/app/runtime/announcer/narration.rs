//! Collects the explanations that are written on the screen: the guide's step with its question, and
//! the caption.
//!
//! The functions marked `#[inline(never)]` are listed in `later.txt`, which keeps their code out of
//! the first download.

use kvorum_course::demonstrations::Page;
use kvorum_playground::RunId;
use kvorum_playground::director::{BeatKind, Director};
use kvorum_playground::view::View;
use kvorum_render::format::sentences::{abridged, brief};
use kvorum_server_protocol::ClassQuestion;

use crate::features::class::bar::{hint, results_text, tally_text};
use crate::features::course::outcome::outcome_text;
use crate::features::course::story::needs_caption;
use crate::model::AppState;
use crate::model::features::class::participant::{Connection, ParticipantView};
use crate::model::guide::activity::Activity;
use crate::model::guide::is_lesson_disturbed;
use crate::model::layout::screen::Mode;

#[derive(Default)]
pub(super) struct Narration {
    pub(super) step: Option<Step>,
    /// The numbered answers, while a question is open.
    pub(super) choices: Option<String>,
    pub(super) outcome: Option<Outcome>,
    /// How the class answered the question in the host's lesson.
    pub(super) tally: Option<String>,
    pub(super) caption: Option<String>,
    /// The feedback on the user's last input, if it isn't in the caption.
    pub(super) note: Option<String>,
    /// The request that the caption is about.
    pub(super) request: Option<u64>,
    /// The number of the feedback that the caption or the note shows, if either does.
    pub(super) remark: Option<u64>,
    /// Whether captions tell what happens in the cluster.
    pub(super) has_captions: bool,
    /// Whether something else, such as a practice problem, is shown instead of the running cluster.
    pub(super) hides_cluster: bool,
}

/// The main text of the guide's panel.
#[derive(PartialEq, Eq)]
pub(super) struct Step {
    pub(super) text: String,
    /// A lesson's run, so that its step is new again when the lesson restarts.
    run: Option<RunId>,
}

impl Step {
    fn new(text: &str) -> Self {
        Self { text: text.to_string(), run: None }
    }
}

#[derive(PartialEq, Eq)]
pub(super) enum Outcome {
    Text(String),
    /// A class's answers and the participant's own. Finding the feedback for that answer means
    /// searching the lessons, which is too slow to repeat on every update.
    Tally(Box<ClassQuestion>, Option<u8>),
}

impl Outcome {
    pub(super) fn text(&self) -> String {
        match self {
            Self::Text(text) => text.clone(),
            Self::Tally(question, choice) => results_text(question, *choice),
        }
    }
}

impl Narration {
    pub(super) fn of(state: &AppState, view: &View) -> Self {
        let hides_cluster =
            state.practice.is_open() || state.shows_blackboard() || state.is_loading();
        let mut narration = Self { hides_cluster, ..Self::default() };

        let appearance = &state.appearance;
        let has_slide_caption = appearance.screen.is_slide() && !appearance.has_lesson();
        if (appearance.has_caption() || has_slide_caption) && !hides_cluster {
            narration.add_caption(state);
        }

        match &state.activity {
            Activity::Tour(tour) => narration.step = Some(Step::new(tour.text())),
            Activity::Lesson(lesson) => narration.add_lesson(state, lesson.shows_summary),
            // These panels have live regions of their own.
            Activity::Challenge(_) | Activity::Recording(_) => {}
            Activity::Free { .. } => {
                if let Some(participant) = state.participant() {
                    narration.add_class(participant);
                } else if let Some(page) = state.story_page() {
                    narration.add_story(state, &page, view.clock.playing);
                }
            }
        }
        if state.server.class().is_some() {
            narration.add_hosted_question(state);
        }

        let note = &state.main_view.note.text;
        if !note.is_empty() {
            narration.note = Some(abridged(note));
            narration.remark = remark_number(state);
        }
        narration
    }

    fn add_caption(&mut self, state: &AppState) {
        self.has_captions = true;

        let latest_beat = state.shown().director().and_then(Director::beat);
        let Some(beat) = state.appearance.explained_caption().or(latest_beat) else { return };
        self.caption = Some(brief(&state.with_client_name(Some(beat), "You")));
        self.request = beat.subject.request;
        if beat.kind == BeatKind::Remark {
            self.remark = remark_number(state);
        }
    }

    #[inline(never)]
    fn add_lesson(&mut self, state: &AppState, shows_summary: bool) {
        let Some(caption) = state.caption() else { return };

        if shows_summary {
            let text = if caption.after.is_empty() {
                "The end.".to_string()
            } else {
                format!("What to remember: {}", caption.after.join(" "))
            };
            self.step = Some(Step::new(&text));

            let score = || state.score().map(|score| score.to_string());
            self.outcome = state.plan_prompt().map(String::from).or_else(score).map(Outcome::Text);
            return;
        }

        let text = format!("Step {} of {}. {}", caption.number, caption.of, caption.sentence);
        self.step = Some(Step { text, run: Some(state.playground.run_id()) });

        // Once the user has changed the run, the answers are gone, and a slide goes on with captions.
        if is_lesson_disturbed(&caption) {
            if state.appearance.screen.is_slide() {
                self.add_caption(state);
            }
            return;
        }

        let Some(question) = &caption.question else { return };
        if caption.asks() {
            self.choices = Some(numbered(&question.choices));
        }
        self.outcome = outcome_text(question).map(Outcome::Text);
    }

    #[inline(never)]
    fn add_story(&mut self, state: &AppState, page: &Page, is_playing: bool) {
        self.step = Some(Step::new(&page.text));

        // Where there's no caption, the page itself says what has happened.
        self.has_captions = true;
        if needs_caption(page, is_playing) {
            self.add_caption(state);
        }
    }

    #[inline(never)]
    fn add_class(&mut self, participant: &ParticipantView) {
        if participant.status == Connection::Dismissed {
            return;
        }

        if participant.follows()
            && let Some(question) = &participant.class.question
        {
            self.add_question(question, participant.choice());
        } else if let Some(hint) = hint(participant) {
            self.step = Some(Step::new(hint));
        } else if participant.host.mode == Mode::Lesson {
            self.step = Some(Step::new(&participant.host.sentence));
        } else {
            self.has_captions = true;
            self.caption = Some(brief(&participant.host.sentence));
            self.request = participant.host.subject.request;
        }
    }

    /// Adds the question that the host has asked. If it's a lesson's, only the tally is new.
    #[inline(never)]
    fn add_hosted_question(&mut self, state: &AppState) {
        let Some(question) = state.server.class().and_then(|it| it.class.question.as_ref()) else {
            return;
        };

        if !question.is_of_lesson {
            self.add_question(question, None);
        } else if self.outcome.is_some() {
            self.tally = tally_text(question);
        }
    }

    fn add_question(&mut self, question: &ClassQuestion, choice: Option<u8>) {
        self.step = Some(Step::new(&question.text));
        if question.tally.is_none() {
            self.choices = Some(numbered(&question.choices));
        } else {
            self.outcome = Some(Outcome::Tally(Box::new(question.clone()), choice));
        }
    }
}

fn remark_number(state: &AppState) -> Option<u64> {
    state.shown().remark().map(|remark| remark.number)
}

/// Lists a question's answers with the keys that choose them.
fn numbered(choices: &[String]) -> String {
    let answers = (1..).zip(choices).map(|(number, label)| format!("Answer {number}: {label}."));
    answers.collect::<Vec<_>>().join(" ")
}
