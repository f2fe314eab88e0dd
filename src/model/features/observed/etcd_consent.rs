//! Decides which inputs have to be confirmed before they're sent to a live etcd cluster. As with
//! Kvorum's own store, those are a tab's first change and every delete.

use kvorum_api::action_of;
use kvorum_playground::Input;
use kvorum_playground::view::View;
use kvorum_raft::store::ClientId;
use kvorum_script::{Command, parse_script};
use kvorum_sim::cluster::Action;
use kvorum_trace::format::System;

use crate::model::AppState;
use crate::model::run::confirmation::{Confirmation, deleted_keys};
use crate::model::run::origin::Origin;

impl AppState {
    /// Whether the cluster on screen is a running etcd. A user's program has no data to lose.
    pub(in crate::model) fn shows_live_etcd(&self) -> bool {
        // Until the deferred module has loaded, the app knows nothing about the cluster.
        self.has_deferred
            && self.is_live()
            && self.observation().is_some_and(|it| it.system() != System::Program)
    }

    /// What to ask before `input` is sent to etcd, if anything.
    pub(in crate::model) fn etcd_confirmation(&self, input: &Input) -> Option<Confirmation> {
        let Origin::Observed(observed) = &self.origin else { return None };
        let needs_confirmation = |action: &Action| match action {
            // There's no point in asking about an action that will be rejected.
            _ if observed.observation.system().check_action(action).is_err() => false,
            Action::Request { operation, .. } if operation.is_read() => false,
            _ => !observed.has_consent || deleted_keys(action).next().is_some(),
        };
        self.etcd_actions(input).iter().any(needs_confirmation).then_some(Confirmation::EtcdChange)
    }

    pub(in crate::model) fn consent_to_etcd_changes(&mut self) {
        if let Origin::Observed(observed) = &mut self.origin {
            observed.has_consent = true;
        }
    }

    /// The actions that `input` asks etcd for. Those in a `repeat` are listed only once.
    pub(in crate::model) fn etcd_actions(&self, input: &Input) -> Vec<Action> {
        match input {
            Input::Act(action) => vec![action.clone()],
            Input::Together(actions) => actions.clone(),
            Input::Console(script) => {
                let view = self.shown().view();
                let commands = parse_script(script).unwrap_or_default().into_iter();
                commands.flat_map(|(_, command)| actions_in(command, &view)).collect()
            }
            _ => Vec::new(),
        }
    }
}

fn actions_in(command: Command, view: &View) -> Vec<Action> {
    match command {
        Command::Act { action, .. } | Command::At { action, .. } => vec![action],
        Command::Together(actions) => actions,
        Command::Curl(curl) => {
            let request = |operation| action_of(ClientId::YOU, operation, None);
            curl.operation().cloned().map(request).into_iter().collect()
        }
        Command::Repeat(repeat) => {
            repeat.commands.into_iter().flat_map(|command| actions_in(command, view)).collect()
        }
        Command::Unresolved(command) => {
            // A script can wait for a leader, and it doesn't matter here which node that will be.
            let leader = view.nodes.first().map(|node| node.id);
            let machines = view.nodes.iter().map(|node| (node.id, node.status)).collect();
            match command.resolve_for(leader, machines) {
                Ok(Command::Unresolved(_)) | Err(_) => Vec::new(),
                Ok(resolved) => actions_in(resolved, view),
            }
        }
        Command::Cluster(..)
        | Command::Logs(_)
        | Command::Wait(_)
        | Command::Expect(_)
        | Command::Why(_)
        | Command::Help => Vec::new(),
    }
}
