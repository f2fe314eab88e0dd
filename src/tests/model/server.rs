//! A fake Kvorum server.

use kvorum_playground::{Archive, Playground, SavedRun};
use kvorum_server_protocol::{
    Command, FromPage, FromServer, LiveRun, OfferedRun, RunChange, StorageEntry, contains_actions,
    is_successor,
};

use super::store_server::StoreServer;
use crate::model::server::ServerEvent;

/// A model of the real server with one page (`server/src/live_run`).
#[derive(Default)]
pub(super) struct Server {
    pub(super) run: Option<SavedRun>,
    pub(super) store: Option<StoreServer>,
    /// The status of each answer; `None` for a declined request.
    pub(super) answers: Vec<Option<u16>>,
    pub(super) class_commands: Vec<Command>,
    kept_as: Option<StorageEntry>,
    /// Whether another page plays the run.
    pub(super) has_other_page: bool,
    /// Whether a terminal has written to the run.
    has_writes: bool,
    /// Whether a page has reported a run without that write.
    pub(super) has_lost_writes: bool,
}

impl Server {
    /// A server whose run has an acknowledged write.
    pub(super) fn with_writes(run: Archive, kept_as: Option<StorageEntry>) -> Self {
        Self { run: Some(run.into()), kept_as, has_writes: true, ..Self::default() }
    }

    pub(super) fn of_store(store: StoreServer) -> Self {
        Self { store: Some(store), ..Self::default() }
    }

    pub(super) fn hear(&mut self, message: FromPage) -> Option<ServerEvent> {
        let reply = match &mut self.store {
            Some(store) => store.hear(message),
            None => self.hear_of_run(message),
        };
        reply.map(ServerEvent::Message)
    }

    fn hear_of_run(&mut self, message: FromPage) -> Option<FromServer> {
        match message {
            FromPage::Hello => return Some(FromServer::Location(None)),
            FromPage::Offer { token, take_over: true, .. } if self.has_other_page => {
                self.has_other_page = false;
                let brings = OfferedRun::Nothing;
                return self.hear_of_run(FromPage::Offer { brings, token, take_over: false });
            }
            FromPage::Offer { .. } if self.has_other_page => return Some(FromServer::Hosted),
            FromPage::Offer { brings, .. } => {
                let has_it = match brings {
                    OfferedRun::Nothing => false,
                    OfferedRun::Kept => self.run.is_none(),
                    OfferedRun::Run | OfferedRun::Left(_) => !self.has_writes,
                };
                let text = || {
                    self.run
                        .clone()
                        .unwrap_or_else(|| Playground::new(2, 1).saved_run())
                        .to_string()
                };
                let run =
                    (!has_it).then(|| LiveRun { text: text(), kept_as: self.kept_as.clone() });
                return Some(FromServer::Host(run));
            }
            FromPage::Answer { response, .. } => self.answers.push(Some(response.status())),
            FromPage::Declined { .. } => self.answers.push(None),
            FromPage::Class(command) => self.class_commands.push(command),
            FromPage::Shows(news) => {
                let run = self.run.get_or_insert_default();
                let before = self.has_writes.then(|| run.clone());
                RunChange::parse(&news).and_then(|change| change.apply_to(run)).expect("a run");
                self.has_lost_writes |=
                    before.is_some_and(|it| !contains_actions(run, &it) && !is_successor(run, &it));
            }
            FromPage::KeptAs(entry) => self.kept_as = entry,
            _ => {}
        }
        None
    }
}
