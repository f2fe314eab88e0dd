//! Moves a slide (`embed=slide`) through its steps, from `step=` to `to=`.
//!
//! This module decides what a press of the remote does, and `content.rs` knows what a step is for
//! each kind of content. The commands come from `assets/startup/frame.js`. A press that the slide
//! can't use goes on to the deck, so every slide has to run out of steps in both directions.

mod content;

use kvorum_playground::{Input, RunId};
use kvorum_render::format::address::parameter;

use self::content::Content;
use crate::model::guide::request::GuideRequest;
use crate::model::{AppState, Effect};

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum SlideCommand {
    /// The slide has appeared, so it begins its first step.
    Start,
    /// The slide has appeared while the deck was going backward, so its last step is over.
    End,
    /// The slide is visible again, and continues where it was.
    Resume,
    Hide,
    /// Answers the step's question, finishes the step, or begins the next one.
    Next,
    /// Returns to the end of the previous step.
    Back,
}

/// The steps that a slide shows, by their numbers in its content. They count from 1.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) struct SlideSteps {
    pub(crate) first: usize,
    pub(crate) last: usize,
    pub(crate) current: usize,
}

pub(in crate::model) struct Slide {
    /// The steps that the URL asks for, which the content may not have.
    first: usize,
    last: usize,
    content: Content,
    /// The run that `content` describes, or `None` until the slide is ready.
    run: Option<RunId>,
    /// Other events can arrive before the one that opens what the URL asks for.
    pub(in crate::model) has_read_url: bool,
    is_hidden: bool,
    /// Whether the user has acted on the cluster, so that the current step no longer describes it.
    is_disturbed: bool,
}

impl Slide {
    pub(in crate::model) fn from_query(query: &str) -> Self {
        let number = |name| parameter(query, name)?.trim().parse::<usize>().ok();
        let first = number("step").unwrap_or(1).max(1);
        Self {
            first,
            last: number("to").unwrap_or(usize::MAX).max(first),
            content: Content::Other,
            run: None,
            has_read_url: false,
            is_hidden: false,
            is_disturbed: false,
        }
    }
}

impl AppState {
    /// The slide's steps, or `None` if this isn't a slide or its content has no steps.
    pub(crate) fn slide_steps(&self) -> Option<SlideSteps> {
        let slide = self.slide.as_ref()?;
        let (current, count) = self.step_and_count()?;
        Some(SlideSteps { first: slide.first.min(count), last: slide.last.min(count), current })
    }

    /// Whether [`SlideCommand::Next`] or [`SlideCommand::Back`] would do anything.
    pub(crate) fn slide_can_move(&self, command: SlideCommand) -> bool {
        let Some(SlideSteps { first, last, current }) = self.slide_steps() else { return false };
        match command {
            SlideCommand::Next => current < last || self.is_step_unfinished(),
            SlideCommand::Back => current > first || self.is_slide_disturbed(),
            _ => false,
        }
    }

    pub(in crate::model) fn is_hidden_slide(&self) -> bool {
        self.slide.as_ref().is_some_and(|slide| slide.is_hidden)
    }

    fn is_slide_disturbed(&self) -> bool {
        self.slide.as_ref().is_some_and(|slide| slide.is_disturbed)
    }

    #[inline(never)]
    pub(in crate::model) fn on_slide_command(&mut self, command: SlideCommand) {
        let Some(slide) = &mut self.slide else { return };
        let (first, last) = (slide.first, slide.last);
        if !matches!(command, SlideCommand::Next | SlideCommand::Back) {
            slide.is_hidden = command == SlideCommand::Hide;
        }

        match command {
            SlideCommand::Start => self.restart_slide_at(first),
            SlideCommand::End => {
                self.restart_slide_at(last);
                self.finish_step();
            }
            SlideCommand::Next | SlideCommand::Back if self.slide_can_move(command) => {
                self.move_slide(command);
            }
            _ => {}
        }
    }

    fn move_slide(&mut self, command: SlideCommand) {
        let Some(SlideSteps { current, .. }) = self.slide_steps() else { return };
        let is_forward = command == SlideCommand::Next;
        let is_unfinished = self.is_step_unfinished();
        self.main_view.discard_popup();

        // The steps only hold for the run that they were written for, so an experiment is dropped.
        if self.is_slide_disturbed() {
            let step = if is_forward && !is_unfinished { current + 1 } else { current };
            self.restart_slide_at(step);
            if !is_forward {
                self.finish_step();
            }
        } else if !is_forward {
            self.return_to_previous_step();
        } else if is_unfinished {
            self.continue_step();
        } else {
            self.begin_next_step();
        }
    }

    fn restart_slide_at(&mut self, step: usize) {
        self.main_view.discard_popup();
        self.open_step(step);

        let run = self.playground.run_id();
        if let Some(slide) = &mut self.slide {
            slide.run = Some(run);
            slide.is_disturbed = false;
        }
    }

    /// Keeps the guide's own buttons within the slide's steps. Returns whether that handled the
    /// request.
    #[inline(never)]
    pub(in crate::model) fn steer_slide(&mut self, request: &GuideRequest) -> bool {
        match (request, self.slide_steps()) {
            (GuideRequest::Next, _) => self.on_slide_command(SlideCommand::Next),
            (GuideRequest::Back, _) => self.on_slide_command(SlideCommand::Back),
            (GuideRequest::Resume, Some(steps)) => self.restart_slide_at(steps.current),
            (GuideRequest::Leave | GuideRequest::PlayFreely, _) => {}
            _ => return false,
        }
        true
    }

    /// Lets the cluster respond to what the user did to it, since a slide has no timeline.
    #[inline(never)]
    pub(in crate::model) fn on_action_in_slide(&mut self) {
        let Some(slide) = &mut self.slide else { return };
        slide.is_disturbed = true;
        // Playing can't fail.
        let _ = self.playground.apply(Input::Play);
    }

    /// Begins the first step once the content has been opened, or when other content replaces it.
    #[inline(never)]
    pub(in crate::model) fn reconcile_slide(&mut self) {
        let Some(&Slide { first, run, has_read_url: true, .. }) = self.slide.as_deref() else {
            return;
        };

        let is_opening = self.playground.opening_id().is_some()
            || self.upcoming.next.is_some()
            || self.has_pending_user_events();
        // Only a click can give consent, so the remote mustn't wait for that.
        if run == Some(self.playground.run_id()) || (is_opening && !self.asks_for_consent()) {
            return;
        }

        let content = self.prepare_content();
        if let Some(slide) = &mut self.slide {
            slide.content = content;
        }
        self.restart_slide_at(first);

        self.emit(Effect::Render);
        if run.is_none() {
            self.emit(Effect::SlideReady);
        }
    }
}
