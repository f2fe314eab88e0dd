//! Passes the server's reports about real programs on to the playground, which makes their cards.

use kvorum_api::RealClient;

use crate::model::{AppState, Effect};

impl AppState {
    /// Handles a report from the server or, in a second window, from the tab that opened it.
    pub(in crate::model) fn on_real_clients(&mut self, clients: Vec<RealClient>) {
        self.server.real_clients = clients;
        self.reconcile_real_clients();
    }

    /// Whether the cluster on screen is the one that the server's HTTP clients are using.
    pub(crate) fn shows_clients_cluster(&self) -> bool {
        match self.participant() {
            Some(participant) => participant.follows() && !participant.host.hides_real_clients,
            None => self.server.is_served_here() && !self.activity.owns_run(),
        }
    }

    /// Shows the programs beside the cluster that they're using, but not beside a lesson or a copy.
    pub(in crate::model) fn reconcile_real_clients(&mut self) {
        let clients: &[RealClient] =
            if self.shows_clients_cluster() { &self.server.real_clients } else { &[] };

        let revision = self.playground.revision();
        self.playground.report_real_clients(clients);
        if self.playground.revision() != revision {
            self.emit(Effect::Render);
        }
    }
}
