//! A store's server for one page: the real [`Feed`], without threads, sockets or a disk.

use kvorum_api::{LiveRequest, Route};
use kvorum_playground::gateway::{Call, Gateway};
use kvorum_playground::{Input, Playground, SavedRun};
use kvorum_raft::store::ClientId;
use kvorum_server_protocol::{
    Cursor, Feed, FromFollower, FromPage, FromServer, Replacement, StoreLocation, ToFollower,
};

pub(super) struct StoreServer {
    pub(super) playground: Playground,
    /// The number of whole runs that were sent.
    pub(super) whole_runs: usize,
    feed: Feed,
    awaited: Option<Cursor>,
    previous: Option<SavedRun>,
}

impl StoreServer {
    pub(super) fn new() -> Self {
        let playground = Playground::new(3, 1);
        Self { playground, whole_runs: 0, feed: Feed::default(), awaited: None, previous: None }
    }

    /// Answers a client's request, such as `get?key=a`.
    pub(super) fn ask(&mut self, request: &str) -> String {
        self.ask_as(None, &Route::parse_with_query(request).expect("a valid request"))
    }

    pub(super) fn ask_as(&mut self, client: Option<ClientId>, route: &Route) -> String {
        self.feed.advance_past_tabs(&mut self.playground);
        let mut gateway = Gateway::default();
        let request = LiveRequest { client, ..LiveRequest::http(route.clone()) };
        let finished = gateway.start(Call { request, caller: () }, &mut self.playground);
        let (_, response) = finished.unwrap_or_else(|| {
            self.playground.finish_outside_requests().expect("no script");
            gateway.take_responses(&mut self.playground).remove(0)
        });
        response.into_text()
    }

    /// Offsets new revisions, as a server does when it's restored from a backup.
    pub(super) fn skip_revisions(&mut self, offset: u64) {
        self.feed.advance_past_tabs(&mut self.playground);
        let action = kvorum_sim::cluster::Action::RevisionOffset(offset);
        self.playground.apply(kvorum_playground::Input::Act(action)).expect("a valid offset");
    }

    pub(super) fn drop_history(&mut self) {
        self.feed.finish_run(&mut self.playground);
        assert!(self.playground.begin_next_run());
    }

    pub(super) fn update(&mut self) -> Option<ToFollower> {
        let update = self.feed.update_since(self.awaited?, &self.playground)?;
        self.awaited = None;
        Some(update)
    }

    pub(super) fn hear(&mut self, message: FromPage) -> Option<FromServer> {
        match message {
            FromPage::Hello => {
                self.awaited = None;
                Some(FromServer::Location(Some(StoreLocation::Folder("shop".into()))))
            }
            FromPage::Offer { .. } => Some(FromServer::Hosted),
            FromPage::Follower(message) => self.hear_follower(message).map(FromServer::Follower),
            _ => None,
        }
    }

    fn hear_follower(&mut self, message: FromFollower) -> Option<ToFollower> {
        match message {
            FromFollower::Join { .. } => {}
            FromFollower::Next(cursor) => self.awaited = Some(cursor),
            FromFollower::Pace(seen) => self.feed.keep_pace_with_tab(0, seen, &mut self.playground),
            FromFollower::Act(seen, lines) => {
                let result = self.feed.perform_actions(0, seen, &lines, &mut self.playground);
                return Some(ToFollower::Acted(result));
            }
            FromFollower::Begin => return Some(self.whole_run()),
            FromFollower::Replace(replacement) => {
                let next = match replacement {
                    Replacement::New { nodes, seed } => {
                        self.previous = Some(self.playground.saved_run());
                        Playground::new(nodes, seed).saved_run()
                    }
                    Replacement::Previous => self.previous.take().expect("a cluster"),
                };
                self.playground.apply_and_finish(Input::open(next)).expect("it opens");
                self.feed.forget_cluster();
                return Some(self.whole_run());
            }
        }
        None
    }

    fn whole_run(&mut self) -> ToFollower {
        self.whole_runs += 1;
        self.awaited = None;
        self.feed.whole_run(self.playground.saved_run(), self.previous.is_some()).into()
    }
}
