//! Decides where the demonstrations are offered, starts them, and steers those with clients.

use kvorum_course::demonstrations::{self, Move, Page};
use kvorum_playground::director::Demonstration;
use kvorum_playground::{Input, LinkStart};
use kvorum_render::format::sentences::sentence;

use crate::model::guide::activity::Activity;
use crate::model::guide::request::GuideRequest;
use crate::model::layout::main_view::ViewMode;
use crate::model::notice::Notice;
use crate::model::run::inputs::error_message;
use crate::model::run::origin::Origin;
use crate::model::startup::StorageKey;
use crate::model::{AppState, Effect, Event};

impl AppState {
    /// Whether the user is free to break this cluster. Check this before calling anything in
    /// [`demonstrations`], because that code loads after the first cards appear.
    pub(crate) fn offers_demonstrations(&self) -> bool {
        self.has_deferred
            && matches!(self.activity, Activity::Free { .. })
            && self.observation().is_none()
            && self.appearance.screen.embed.is_none()
            && !self.server.shows_store()
    }

    /// Whether a demonstration would start on a new cluster, because the one on screen doesn't suit
    /// it. Only those with clients do that, because they're offered everywhere.
    pub(super) fn needs_new_cluster(&self, demonstration: Demonstration) -> bool {
        let is_free = !self.activity.is_course()
            && self.observation().is_none()
            && !self.server.shows_store();
        Demonstration::OF_CLIENTS.contains(&demonstration)
            && !(is_free && demonstrations::can_start_plot(&self.playground))
    }

    /// Sets up a demonstration and plays it, or explains why that isn't possible.
    #[inline(never)]
    pub(in crate::model) fn start_demonstration(&mut self, demonstration: Demonstration) {
        if let Err(reason) = self.set_up_demonstration(demonstration) {
            return self.show_notice(Notice::refusal(reason));
        }

        if self.shows_story() {
            // It waits at its first step until the user moves on.
            self.main_view.view_mode = ViewMode::Cluster;
            self.focus("#guide-next");
        } else {
            self.apply_or_notify(Input::Play);
        }
    }

    fn set_up_demonstration(&mut self, demonstration: Demonstration) -> Result<(), String> {
        if matches!(self.activity, Activity::Recording(_)) {
            return Err("Finish recording your lesson before you start a demonstration.".into());
        }
        let is_of_clients = Demonstration::OF_CLIENTS.contains(&demonstration);
        if self.is_live() || !(is_of_clients || self.offers_demonstrations()) {
            return Err("Demonstrations only work on your own simulated cluster.".into());
        }

        let needs_new_cluster = self.needs_new_cluster(demonstration);
        if needs_new_cluster {
            let fallback_seed = self.random_seed();
            let options = self.startup.start_options(fallback_seed);
            self.apply_for_user(Input::Restart { nodes: options.nodes, seed: options.seed })?;
        }
        if !matches!(self.activity, Activity::Free { .. }) {
            self.leave_activity();
        }

        demonstrations::start(&mut self.playground, demonstration)
            .map_err(|error| sentence(&error.to_string()))?;
        // A cluster that was set aside stays on offer.
        if !needs_new_cluster {
            self.adopt_run();
        }
        Ok(())
    }

    /// Whether a demonstration with clients has the guide's panel.
    pub(crate) fn shows_story(&self) -> bool {
        self.playground.has_conductor()
            && matches!(self.activity, Activity::Free { .. })
            && self.observation().is_none()
    }

    /// The step that the demonstration's panel shows.
    pub(crate) fn story_page(&self) -> Option<Page> {
        if self.shows_story() { demonstrations::page(&self.playground) } else { None }
    }

    pub(in crate::model) fn story_place(&self) -> Option<String> {
        // This check keeps a tab that's hidden early from waiting for the deferred module.
        if self.playground.has_conductor() { demonstrations::place(&self.playground) } else { None }
    }

    /// Continues the interrupted demonstration if its run has just opened.
    pub(in crate::model) fn resume_story(&mut self) {
        let Some(place) = &self.interrupted_story else { return };
        let is_same_run = self.playground.run_id() == self.last_stamp.run;
        let starts_earlier =
            matches!(&self.origin, Origin::Shared(run) if run.start != LinkStart::Shared);
        if is_same_run || starts_earlier || self.playground.has_conductor() {
            return;
        }

        if let Err(problem) = demonstrations::resume(&mut self.playground, place) {
            self.show_error(&problem);
        } else if self.playground.has_conductor() {
            self.interrupted_story = None;
        }
    }

    /// Whether a demonstration is on screen, or will be once the tab's run has loaded.
    pub(in crate::model) fn has_or_resumes_story(&self) -> bool {
        let was_in_story = self.startup.stored(StorageKey::Demonstration).is_some();
        self.shows_story() || (was_in_story && self.is_placeholder_run())
    }

    /// Applies a request to the demonstration. Returns false if the request isn't about it.
    #[inline(never)]
    pub(in crate::model) fn steer_story(&mut self, request: &GuideRequest) -> bool {
        let is_finished = self.story_page().is_some_and(|page| page.is_finished);
        let story_move = match request {
            GuideRequest::Next if self.server.poll().is_some() => return false,
            GuideRequest::Next if is_finished => return self.stay_at_end_of_story(),
            GuideRequest::Next => Move::Next,
            GuideRequest::Back => Move::Back,
            GuideRequest::Leave => Move::Close,
            _ => return false,
        };

        self.withdraw_next_part();
        self.handle_or_queue(Event::Story(story_move));
        if !self.shows_story() {
            self.emit(Effect::LeaveGuide);
        }
        true
    }

    pub(in crate::model) fn move_story(&mut self, story_move: Move) {
        // An opening that was canceled leaves a place behind, which must not outlive an exit.
        if matches!(story_move, Move::Close) {
            self.interrupted_story
                .take_if(|place| demonstrations::has_place(&self.playground, place));
        }

        // Like Play, a move takes control of playback.
        self.on_user_input(&Input::Play);
        let result = demonstrations::apply(&mut self.playground, story_move);
        self.report_result(result.map_err(error_message));
    }

    /// Keeps one press too many from ending the demonstration. In a lecture plan, that press names
    /// the next part, and this returns false for the one after it, so that the plan continues.
    fn stay_at_end_of_story(&mut self) -> bool {
        let Some(notice) = self.next_part_notice() else { return true };
        if self.withdraw_next_part() {
            self.move_story(Move::Close);
            return false;
        }

        self.show_notice(notice);
        true
    }

    fn next_part_notice(&self) -> Option<Notice> {
        let title = self.plan?.next().title();
        Some(Notice::info(format!("That was the last step. Up next (PgDn): {title}.")))
    }

    /// Removes the notice that names the plan's next part, and returns whether it was showing.
    fn withdraw_next_part(&mut self) -> bool {
        let next_part = self.next_part_notice();
        self.notice.take_if(|notice| Some(&*notice) == next_part.as_ref()).is_some()
    }
}
