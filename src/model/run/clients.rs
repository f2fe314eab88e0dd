//! Adds clients that have cards.

use kvorum_playground::Input;
use kvorum_sim::cluster::{Action, ActorAction, MAX_ACTORS};

use crate::model::AppState;
use crate::model::notice::Notice;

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
}
