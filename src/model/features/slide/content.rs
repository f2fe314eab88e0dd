//! What a step is for each kind of content that a slide can show.
//!
//! | Content | Steps |
//! |---|---|
//! | A lesson, or a demonstration with clients | Its own |
//! | A run, or a classic demonstration | Its start, and then each action with what follows it |
//! | A board | Its logs, and then each of the three answers |

use kvorum_board::Board;
use kvorum_course::StepProblem;
use kvorum_course::demonstrations::{self, Move};
use kvorum_determinism::time::RealTime;
use kvorum_playground::director::Demonstration;
use kvorum_playground::{Input, Spot};

use crate::model::AppState;
use crate::model::guide::activity::Activity;

/// A demonstration gets the same cluster every time, so that a lecturer can prepare what to say.
const DEMONSTRATION_SEED: u64 = 1;

const BOARD_STEPS: usize = 4;

pub(super) enum Content {
    Lesson,
    /// A demonstration with clients.
    Story(Demonstration),
    /// A run whose step number `n` plays from `stops[n - 1]` to `stops[n]`.
    Recorded {
        stops: Vec<Spot>,
        step: usize,
    },
    Board,
    /// A new cluster that just runs.
    Live,
    /// Something that can't be stepped through or restarted, such as a challenge.
    Other,
}

impl AppState {
    fn content(&self) -> &Content {
        self.slide.as_ref().map_or(&Content::Other, |slide| &slide.content)
    }

    /// Works out what the URL has opened, and divides it into steps.
    pub(super) fn prepare_content(&mut self) -> Content {
        if matches!(&self.activity, Activity::Lesson(it) if it.player.is_on(&self.playground)) {
            return Content::Lesson;
        }
        if self.activity.owns_run() || self.observation().is_some() || self.asks_for_consent() {
            return Content::Other;
        }
        if self.shows_blackboard() {
            let is_valid = Board::parse(&self.blackboard.text).is_ok();
            return if is_valid { Content::Board } else { Content::Other };
        }

        let content = if self.shows_shared() {
            let stops = demonstrations::stops_of_run(&mut self.playground);
            stops.map(|stops| Content::Recorded { stops, step: 1 }).map_err(|it| it.to_string())
        } else if let Some(id) = self.startup.parameter("demonstration") {
            self.prepare_demonstration(&id)
        } else {
            Ok(Content::Live)
        };
        content.unwrap_or_else(|error| {
            self.show_error(&error);
            Content::Other
        })
    }

    fn prepare_demonstration(&mut self, id: &str) -> Result<Content, String> {
        let Some(demonstration) = demonstrations::named(id) else {
            let choices = demonstrations::IDS.map(|(id, _)| id).join(", ");
            return Err(format!(
                "There is no demonstration “{id}” here. Choose one of these: {choices}."
            ));
        };
        if Demonstration::OF_CLIENTS.contains(&demonstration) {
            return Ok(Content::Story(demonstration));
        }

        self.start_demonstration_cluster();
        let speed = self.playground.speed();
        let stops = demonstrations::rehearse(&mut self.playground, demonstration);
        self.drive(Input::Speed(speed));

        let Ok(stops) = stops else {
            return Err("This demonstration doesn't work with this number of nodes.".into());
        };
        Ok(Content::Recorded { stops, step: 1 })
    }

    fn start_demonstration_cluster(&mut self) {
        let options = self.startup.start_options(DEMONSTRATION_SEED);
        self.drive(Input::Restart { nodes: options.nodes, seed: options.seed });
    }

    /// Applies one of the slide's own inputs, including any seek that it starts.
    fn drive(&mut self, input: Input) {
        if let Err(problem) = self.playground.apply_and_finish(input) {
            self.show_error(&problem);
        }
    }

    /// The current step's number and the number of steps, if the content has any.
    pub(super) fn step_and_count(&self) -> Option<(usize, usize)> {
        match self.content() {
            Content::Lesson => self.caption().map(|caption| (caption.number, caption.of)),
            Content::Story(_) => {
                demonstrations::page(&self.playground).map(|page| (page.number, page.count))
            }
            Content::Recorded { stops, step } => Some((*step, stops.len() - 1)),
            Content::Board => {
                let last_revealed = self.blackboard.hidden.iter().rposition(|is_hidden| !is_hidden);
                Some((last_revealed.map_or(1, |index| index + 2), BOARD_STEPS))
            }
            Content::Live | Content::Other => None,
        }
    }

    /// Whether the current step still has a question to answer or something to play.
    pub(super) fn is_step_unfinished(&self) -> bool {
        match self.content() {
            Content::Lesson => self.caption().is_some_and(|caption| {
                let is_stuck =
                    matches!(caption.trouble, Some(StepProblem::Late(_) | StepProblem::Refused(_)));
                caption.asks() || (caption.is_waiting && !is_stuck)
            }),
            Content::Story(_) => self.playground.is_playing() && !self.is_slide_disturbed(),
            Content::Recorded { .. } => self.playground.is_before_stop(),
            Content::Board | Content::Live | Content::Other => false,
        }
    }

    /// Starts over and begins this step, or the last one if there are fewer.
    pub(super) fn open_step(&mut self, step: usize) {
        match self.content() {
            Content::Lesson => {
                if let Activity::Lesson(active) = &self.activity {
                    self.begin_lesson(active.player.lesson().clone(), step, false);
                }
            }
            &Content::Story(demonstration) => self.open_story_step(demonstration, step),
            Content::Recorded { .. } => self.play_recorded_step(step),
            Content::Board => self.blackboard.hidden = [2, 3, 4].map(|shown_at| step < shown_at),
            Content::Live => {
                let new_playground = self.startup.new_playground();
                let should_play = new_playground.is_playing();
                self.playground.take_over(new_playground);
                self.drive(if should_play { Input::Play } else { Input::Pause });
            }
            Content::Other => {}
        }
    }

    fn open_story_step(&mut self, demonstration: Demonstration, step: usize) {
        self.start_demonstration_cluster();
        if let Err(error) = demonstrations::start(&mut self.playground, demonstration) {
            return self.show_error(&error);
        }

        let count = self.step_and_count().map_or(0, |(_, count)| count);
        for _ in 1..step.min(count) {
            self.finish_step();
            self.begin_next_step();
        }
    }

    fn play_recorded_step(&mut self, requested: usize) {
        let Some(slide) = &mut self.slide else { return };
        let Content::Recorded { stops, step } = &mut slide.content else { return };
        *step = requested.clamp(1, stops.len() - 1);
        let (start, end) = (stops[*step - 1], stops[*step]);

        // A jump makes the captions start afresh, so only jump if the run is somewhere else.
        if self.playground.spot() != start {
            self.drive(Input::Return(start));
        }
        self.playground.play_to(end);
    }

    /// Reveals the answer to the step's question, or else skips to the step's end.
    pub(super) fn continue_step(&mut self) {
        let playground = &mut self.playground;
        match (self.slide.as_ref().map(|slide| &slide.content), &mut self.activity) {
            (Some(Content::Lesson), Activity::Lesson(lesson)) if lesson.player.asks() => {
                lesson.player.answer(None, playground);
            }
            (Some(Content::Lesson), Activity::Lesson(lesson)) => {
                lesson.player.next(playground);
                // The next press may come before a tick would notice that the step is stuck.
                lesson.player.advance(playground, RealTime::ZERO);
            }
            (Some(Content::Story(_)), _) => self.move_story(Move::Next),
            (Some(Content::Recorded { .. }), _) => playground.skip_to_stop(),
            _ => {}
        }
    }

    pub(super) fn finish_step(&mut self) {
        // A question takes one round, and each violation that pauses a lesson takes two more.
        const MAX_ROUNDS: usize = 12;

        for _ in 0..MAX_ROUNDS {
            if !self.is_step_unfinished() {
                return;
            }
            self.continue_step();
        }
    }

    pub(super) fn begin_next_step(&mut self) {
        let Some((step, _)) = self.step_and_count() else { return };
        if let Activity::Lesson(lesson) = &mut self.activity {
            lesson.player.next(&mut self.playground);
        } else if matches!(self.content(), Content::Story(_)) {
            self.move_story(Move::Next);
        } else {
            self.open_step(step + 1);
        }
    }

    pub(super) fn return_to_previous_step(&mut self) {
        let Some((step, _)) = self.step_and_count() else { return };
        if let Activity::Lesson(lesson) = &mut self.activity {
            lesson.player.back(&mut self.playground);
            // The next press can't wait for the rewind to finish by itself.
            self.drive(Input::Pause);
        } else if matches!(self.content(), Content::Story(_)) {
            self.move_story(Move::Back);
        } else {
            self.open_step(step - 1);
            self.finish_step();
        }
    }
}
