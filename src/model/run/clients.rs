//! Adds clients that have cards, and steers the demonstrations that feature them.

use kvorum_playground::Input;
use kvorum_playground::view::StoryMove;
use kvorum_sim::cluster::{Action, ActorAction, MAX_ACTORS};

use crate::model::guide::activity::Activity;
use crate::model::guide::request::GuideRequest;
use crate::model::notice::Notice;
use crate::model::startup::StorageKey;
use crate::model::{AppState, Effect};

impl AppState {
    /// Whether this is a simulated cluster that the user is free to add clients to.
    pub(crate) fn offers_clients(&self) -> bool {
        self.observation().is_none()
            && !self.activity.is_course()
            && !self.is_mirror()
            && !self.server.shows_store()
    }

    /// Adds a client with the next free name, or explains why that isn't possible.
    #[inline(never)]
    pub(in crate::model) fn add_client(&mut self) {
        if !self.offers_clients() {
            return self.show_problem("You can only add clients to your own simulated cluster.");
        }
        let real_clients = self.playground.latest_real_clients().iter();
        let taken: Vec<&str> = real_clients.map(|client| client.name.as_str()).collect();
        let Some(name) = self.playground.cluster().next_actor_name_except(&taken) else {
            let reason = format!("A cluster can have at most {MAX_ACTORS} clients with cards.");
            return self.show_notice(Notice::refusal(reason));
        };

        self.apply_or_notify(Input::Act(Action::Actor { name, action: ActorAction::Add }));
    }

    /// Whether a demonstration with clients has the guide's panel.
    pub(crate) fn shows_story(&self) -> bool {
        self.playground.has_story()
            && matches!(self.activity, Activity::Free { .. })
            && self.observation().is_none()
    }

    /// Whether a demonstration is on screen, or will be once the tab's run has loaded.
    pub(in crate::model) fn has_or_resumes_story(&self) -> bool {
        let was_in_story = self.startup.stored(StorageKey::Demonstration).is_some();
        self.shows_story() || (was_in_story && self.is_placeholder_run())
    }

    /// Applies a request to the demonstration. Returns false if the request isn't about it.
    #[inline(never)]
    pub(in crate::model) fn steer_story(&mut self, request: &GuideRequest) -> bool {
        let is_finished = self.playground.view().story.is_some_and(|page| page.is_finished);
        let story_move = match request {
            GuideRequest::Next if self.server.poll().is_some() => return false,
            GuideRequest::Next if is_finished => return self.stay_at_end_of_story(),
            GuideRequest::Next => StoryMove::Next,
            GuideRequest::Back => StoryMove::Back,
            GuideRequest::Leave => StoryMove::Close,
            _ => return false,
        };

        self.withdraw_next_part();
        self.handle_or_queue(Input::Story(story_move).into());
        if !self.shows_story() {
            self.emit(Effect::LeaveGuide);
        }
        true
    }

    /// Keeps one press too many from ending the demonstration. In a lecture plan, that press names
    /// the next part, and this returns false for the one after it, so that the plan continues.
    fn stay_at_end_of_story(&mut self) -> bool {
        let Some(notice) = self.next_part_notice() else { return true };
        if self.withdraw_next_part() {
            self.apply_or_notify(Input::Story(StoryMove::Close));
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
