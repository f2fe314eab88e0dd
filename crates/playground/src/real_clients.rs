//! The cards of real programs, which name themselves with the HTTP API's `client` parameter.
//!
//! A name isn't part of a run, and neither is a watch over HTTP, so the server reports these
//! programs separately. Its reports are about the present, while playback may be behind or rewound.
//! The playground therefore keeps the recent ones, and shows the one that goes with the picture.

use std::collections::VecDeque;

use kvorum_api::{KeyHold, RealClient, RequestState};
use kvorum_raft::store::{ClientId, Revision};

use crate::history::run::ShownRun;
use crate::history::{RealClients, index_of_revision};
use crate::view::labels::{key_label, revision_label};
use crate::view::{ActivityView, BeliefView, ClientView, HeldKey, LifetimeView, Tone, View};
use crate::{Playground, RunId};

const MAX_REPORTS: usize = 1_000;

/// The recent reports, oldest first.
#[derive(Debug, Default)]
pub(crate) struct Reports {
    /// The run and the branch that the reports arrived in.
    branch: (RunId, usize),
    recent: VecDeque<Report>,
}

#[derive(Debug)]
struct Report {
    /// How many actions the branch had when the report arrived.
    action_count: usize,
    clients: Vec<RealClient>,
}

impl Reports {
    fn latest(&self) -> &[RealClient] {
        self.recent.back().map_or(&[], |report| &report.clients)
    }

    /// The programs at the instant that `run` is showing.
    pub(crate) fn at<'a>(&'a self, run: &'a ShownRun) -> RealClients<'a> {
        let latest = self.latest();
        let done = run.playback.done;

        let shown = if done == run.history().recording.actions.len() {
            latest
        } else {
            let report = self.recent.iter().rfind(|report| report.action_count <= done);
            report.map_or(&[][..], |report| &report.clients)
        };
        RealClients { shown, latest, playback: Some(&run.playback) }
    }
}

impl Playground {
    /// Records what the real programs are doing now. It's cheap to repeat the latest report, and
    /// that's needed after the run or the branch has changed.
    pub fn report_real_clients(&mut self, clients: &[RealClient]) {
        let branch = (self.run_id(), self.branch());
        let mut action_count = self.recording().actions.len();
        let has_changed = self.latest_real_clients() != clients;

        let reports = &mut self.real_clients;
        if reports.branch != branch {
            // The cards shouldn't vanish whenever a store drops its history.
            reports.branch = branch;
            reports.recent.clear();
            action_count = 0;
        } else if !has_changed {
            return;
        }

        reports.recent.retain(|report| report.action_count < action_count);
        if reports.recent.len() == MAX_REPORTS {
            reports.recent.pop_front();
        }
        reports.recent.push_back(Report { action_count, clients: clients.to_vec() });
        if has_changed {
            self.revision += 1;
            self.director.forget_situation();
        }
    }

    /// The real programs as they were last reported.
    pub fn latest_real_clients(&self) -> &[RealClient] {
        self.real_clients.latest()
    }

    /// The real programs at the instant that's shown.
    pub fn real_clients(&self) -> RealClients<'_> {
        self.real_clients.at(&self.context.run)
    }

    /// Adds the programs' cards, and keeps the log list from crediting them with others' entries.
    /// This isn't inlined, so that it stays out of the app's first download.
    #[inline(never)]
    pub(crate) fn show_real_clients(&self, view: &mut View) {
        let real_clients = self.real_clients();
        let mut clients = real_clients.shown.to_vec();
        for client in &mut clients {
            client.name = real_clients.name(client);

            // A report can be slightly ahead of the picture, or behind it.
            let Some((applied, store)) = self.cluster().latest_store() else { continue };
            for hold in &mut client.holds {
                if index_of_revision(self.cluster(), hold.revision) <= applied.get() {
                    hold.is_lost = store.revision_of(&hold.key) != hold.revision;
                }
            }
        }
        add_cards(&clients, view);

        let is_someone_elses = |sender: ClientId, index: u64| {
            let client = clients.iter().find(|client| client.id == sender);
            client.is_some_and(|client| client.first_index.is_none_or(|first| index < first.get()))
        };
        for row in view.log_list.iter_mut().flat_map(|list| &mut list.rows) {
            let last_index = row.last;
            row.sender.take_if(|sender| is_someone_elses(*sender, last_index));
        }
    }

    /// How much remains of the lifetimes of the keys that programs hold, for the leader's card.
    #[inline(never)]
    pub(crate) fn real_lifetimes(&self) -> Vec<LifetimeView> {
        let holds = || self.real_clients().shown.iter().flat_map(|client| &client.holds);
        let leaders = self.cluster().machines().filter(|machine| machine.leads().is_some());

        let lifetimes = leaders.flat_map(|leader| {
            holds().filter_map(move |hold| {
                let stored = leader.store()?.stored(&hold.key)?;
                let total = stored.ttl().filter(|_| stored.revision == hold.revision)?.duration();
                let left = hold.time_left(total).as_micros() as f32 / total.as_micros() as f32;
                Some(LifetimeView { node: leader.id(), key: hold.key.clone(), left })
            })
        });
        lifetimes.collect()
    }
}

/// Adds a card for each program.
pub fn add_cards(clients: &[RealClient], view: &mut View) {
    for client in clients {
        view.clients.push(ClientView { node: view.summary.leader, ..card_of(client) });
    }
}

fn card_of(client: &RealClient) -> ClientView {
    let (state, tone) = state_label(client.request_state);
    let activity = ActivityView { request: client.request.clone(), state, tone };

    let holds = client.holds.iter().filter(|hold| !hold.is_lost);
    let to_held_key =
        |hold: &KeyHold| HeldKey { key: key_label(&hold.key), revision: hold.revision.0 };

    ClientView {
        belief: belief_of(&client.holds),
        activity: Some(activity),
        holds: holds.map(to_held_key).collect(),
        watching: client.watching.clone(),
        ..ClientView::real(client.id, client.name.clone())
    }
}

fn state_label(state: RequestState) -> (String, Tone) {
    let found = |revision| match revision {
        Revision::MISSING => "not found".to_string(),
        _ => format!("it's {}", revision_label(revision)),
    };
    match state {
        RequestState::Waiting => ("waiting".into(), Tone::Waiting),
        RequestState::Saved => ("saved".into(), Tone::Success),
        RequestState::Renewed => ("renewed".into(), Tone::Success),
        RequestState::Deleted => ("deleted".into(), Tone::Success),
        RequestState::Read(revision) => (revision.map_or("done".into(), found), Tone::Success),
        RequestState::Rejected(revision) => {
            (revision.map_or("rejected".into(), found), Tone::Failure)
        }
        RequestState::Failed(status) => (format!("error {status}"), Tone::Failure),
        RequestState::Disconnected => ("disconnected".into(), Tone::Failure),
    }
}

/// A card has room for one key, and one that was lost is the most worth seeing.
fn belief_of(holds: &[KeyHold]) -> Option<BeliefView> {
    let hold = holds.iter().rfind(|hold| hold.is_lost).or(holds.last())?;
    let text = format!("I hold {} ({})", key_label(&hold.key), revision_label(hold.revision));
    Some(BeliefView { lead: "Thinks: ", text, is_true: !hold.is_lost })
}

#[cfg(test)]
mod tests {
    use kvorum_determinism::time::Time;
    use kvorum_raft::Index;
    use kvorum_raft::store::Key;

    use super::*;
    use crate::Input;
    use crate::view::RowOutcome;

    fn ada(request: &str) -> RealClient {
        RealClient {
            name: "Ada".to_string(),
            id: ClientId::named(100).unwrap(),
            first_index: Some(Index::FIRST),
            holds: Vec::new(),
            watching: None,
            request: request.to_string(),
            request_state: RequestState::Waiting,
        }
    }

    /// Performs a request, and returns the time when it has finished.
    fn perform(playground: &mut Playground, line: &str) -> Time {
        playground.apply(Input::Console(line.to_string())).unwrap();
        playground.finish_run();
        let finished_at = playground.now();
        playground.apply(Input::Step).unwrap();
        while playground.now() == finished_at {
            playground.apply(Input::Step).unwrap();
        }
        finished_at
    }

    #[test]
    fn a_lost_hold_is_marked_and_no_longer_counts_as_held() {
        let hold = |key, is_lost| KeyHold {
            key: Key::new(key).unwrap(),
            revision: Revision(2),
            age_ms: 0,
            is_lost,
        };
        let holds = vec![hold("lock", true), hold("session", false)];

        let card = card_of(&RealClient { holds, ..ada("renew session") });

        let belief = card.belief.unwrap();
        assert_eq!((belief.text.as_str(), belief.is_true), ("I hold lock (#2)", false));
        assert_eq!(card.holds, [HeldKey { key: "session".into(), revision: 2 }]);
    }

    #[test]
    fn a_rejected_request_shows_the_revision_that_it_found() {
        let state = RequestState::Rejected(Some(Revision(9)));

        assert_eq!(state_label(state), ("it's #9".to_string(), Tone::Failure));
    }

    #[test]
    fn rewinding_shows_the_report_of_that_time() {
        let mut playground = Playground::new(3, 1);
        let after_first = perform(&mut playground, "as c100 set a 1");
        playground.report_real_clients(&[ada("a = 1")]);
        perform(&mut playground, "as c100 set a 2");
        playground.report_real_clients(&[ada("a = 2")]);
        assert_eq!(playground.real_clients().shown, [ada("a = 2")]);

        playground.apply(Input::Seek(after_first)).unwrap();

        assert!(playground.is_past());
        assert_eq!(playground.real_clients().shown, [ada("a = 1")]);
    }

    #[test]
    fn the_log_list_names_a_program_only_for_its_own_entries() {
        let mut playground = Playground::new(3, 1);
        perform(&mut playground, "as c100 set a earlier");
        let first_index = Some(Index::after(playground.applied()));
        perform(&mut playground, "as c100 set a own");

        playground.report_real_clients(&[RealClient { first_index, ..ada("a = own") }]);

        let rows = playground.view().log_list.unwrap().rows;
        let senders: Vec<_> = rows.iter().rev().take(2).map(|row| row.sender).collect();
        assert_eq!(senders, [ClientId::named(100), None]);
    }

    /// A cluster in which Ada took `lock` for 60 seconds, `age_ms` ago.
    fn with_holder(age_ms: u64) -> Playground {
        let mut playground = Playground::new(3, 1);
        perform(&mut playground, "as c100 set lock mine ttl 60s if revision 0");

        let revision = Revision(playground.applied().unwrap().get());
        let hold = KeyHold { key: Key::new("lock").unwrap(), revision, age_ms, is_lost: false };
        playground.report_real_clients(&[RealClient { holds: vec![hold], ..ada("take lock") }]);
        playground
    }

    #[test]
    fn the_leader_shows_how_much_of_a_programs_lock_is_left() {
        for (age_ms, left) in [(0, 1.0), (45_000, 0.25), (70_000, 0.0)] {
            let playground = with_holder(age_ms);

            let node = playground.cluster().leader().unwrap();
            let key = Key::new("lock").unwrap();
            assert_eq!(playground.real_lifetimes(), [LifetimeView { node, key, left }]);
        }
    }

    #[test]
    fn a_card_follows_the_picture_if_the_report_is_late() {
        let mut playground = with_holder(0);

        perform(&mut playground, "delete lock");

        assert!(!playground.view().clients[0].belief.as_ref().unwrap().is_true);
    }

    #[test]
    fn a_program_is_not_credited_with_an_earlier_request_of_its_client() {
        let mut playground = Playground::new(3, 1);
        perform(&mut playground, "as c100 set a earlier");
        let first_index = Some(Index::after(playground.applied()));
        perform(&mut playground, "as c100 set a own");

        let name = "A`da".to_string();
        playground.report_real_clients(&[RealClient { name, first_index, ..ada("a = own") }]);

        let texts = playground.sentences(0).map(|sentence| sentence.text);
        let results: Vec<String> = texts.filter(|text| text.contains(" saved ")).collect();
        assert_eq!(results, ["c100 saved `a = earlier`.", "`` A`da `` saved `a = own`."]);
    }

    #[test]
    fn the_log_list_names_the_program_that_holds_a_lock() {
        let mut playground = Playground::new(3, 1);
        perform(&mut playground, "as c100 set lock @Ada-f04a951ca48644a5807c427b58ae1058");
        perform(&mut playground, "as c99 set lock mine ttl 5s if revision 0");

        playground.report_real_clients(&[ada("watch lock")]);

        let rows = playground.view().log_list.unwrap().rows;
        let rejection = RowOutcome::Failed("held by Ada".to_string());
        assert!(rows.iter().any(|row| row.outcome == rejection), "{rows:#?}");
    }

    #[test]
    fn a_report_changes_neither_the_digest_nor_the_saved_run() {
        let mut playground = Playground::new(3, 1);
        perform(&mut playground, "as c100 set a 1");
        let before = (playground.digest(), playground.saved_run().to_string());

        playground.report_real_clients(&[ada("a = 1")]);

        assert_eq!(playground.view().clients[0].name, "Ada");
        assert_eq!((playground.digest(), playground.saved_run().to_string()), before);
    }
}
