//! Decides where the demonstrations are offered, and starts them.

use kvorum_playground::director::Demonstration;
use kvorum_playground::{Input, demonstrations};
use kvorum_render::format::sentences::sentence;

use crate::model::AppState;
use crate::model::guide::activity::Activity;
use crate::model::layout::main_view::ViewMode;
use crate::model::notice::Notice;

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
            && !(is_free && demonstrations::can_start_story(&self.playground))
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
}
