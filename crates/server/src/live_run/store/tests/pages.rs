//! Tests how browser tabs follow, change, and replace a store's cluster.

use kvorum_server_protocol::{Cursor, FromFollower, FromServer, Seen, ToFollower};
use tokio::sync::mpsc;

use super::*;
use crate::live_run::Outgoing;

pub(super) const START_OVER: FromFollower =
    FromFollower::Replace(Replacement::New { nodes: 3, seed: 1 });
pub(super) const UNDO: FromFollower = FromFollower::Replace(Replacement::Previous);

/// A queue length that these tests never reach.
pub(super) const ROOMY_QUEUE: usize = 9;

pub(super) struct Tab {
    id: PageId,
    to: ToPage,
    queue: mpsc::Receiver<Outgoing>,
}

impl Tab {
    pub(super) fn join(live_run: &mut StoreRun, id: u64, queue_length: usize) -> Self {
        let (to, queue) = mpsc::channel(queue_length);
        let tab = Self { id: PageId(id), to, queue };
        tab.send(live_run, FromFollower::Join { token: String::new() });
        tab
    }

    pub(super) fn send(&self, live_run: &mut StoreRun, message: FromFollower) {
        live_run.on_page_message(self.id, message.into(), self.to.clone());
        live_run.finish_batch();
    }

    pub(super) fn run_command(&self, live_run: &mut StoreRun, line: &str) {
        let seen = Seen { run: 0, events: 0, at: 0, until: 0 };
        self.send(live_run, FromFollower::Act(seen, vec![line.into()]));
    }

    fn next(&mut self) -> Option<ToFollower> {
        match self.queue.try_recv().ok()? {
            Outgoing::Message(message) => match *message {
                FromServer::Follower(message) => Some(message),
                other => panic!("{other:?}"),
            },
            Outgoing::WholeRun(run) => Some((*run).into()),
        }
    }
}

#[test]
fn undo_restores_the_keys_regardless_of_what_another_tab_did() {
    let actions: [fn(&Tab, &mut StoreRun); 3] = [
        |tab, live_run| tab.run_command(live_run, "get city"),
        |tab, live_run| tab.run_command(live_run, "set size 3"),
        |tab, live_run| tab.send(live_run, START_OVER),
    ];
    for action in actions {
        let mut live_run = StoreRun::new(None, None);
        send_request(&mut live_run, "set", "key=city&value=Oslo");
        let [first, mut second] = [1, 2].map(|id| Tab::join(&mut live_run, id, ROOMY_QUEUE));

        first.send(&mut live_run, START_OVER);
        assert_eq!(send_request(&mut live_run, "keys", ""), r#"{"keys":[]}"#);

        action(&second, &mut live_run);
        assert!(matches!(second.next(), Some(ToFollower::Acted(Ok(_)) | ToFollower::Run { .. })));

        first.send(&mut live_run, UNDO);
        assert_eq!(send_request(&mut live_run, "keys", ""), r#"{"keys":["city"]}"#);

        // There's nothing left to undo.
        second.send(&mut live_run, UNDO);
        assert_eq!(second.next(), Some(ToFollower::Acted(Err(NO_PREVIOUS.into()))));
    }
}

#[test]
fn undo_restores_the_store_that_was_emptied_last() {
    let mut live_run = StoreRun::new(None, None);
    let tabs = [1, 2].map(|id| Tab::join(&mut live_run, id, ROOMY_QUEUE));
    for (tab, key) in tabs.iter().zip(["city", "size"]) {
        send_request(&mut live_run, "set", &format!("key={key}&value=1"));
        tab.send(&mut live_run, START_OVER);
    }

    tabs[0].send(&mut live_run, UNDO);
    assert_eq!(send_request(&mut live_run, "keys", ""), r#"{"keys":["size"]}"#);
}

#[test]
fn a_replacement_is_stored_even_if_only_the_node_count_differs() {
    let folder = tempfile::tempdir().unwrap();
    let mut live_run = start(&folder);
    let tab = Tab::join(&mut live_run, 1, ROOMY_QUEUE);
    // Both clusters have the same run id and no actions.
    for nodes in [3, 4] {
        tab.send(&mut live_run, FromFollower::Replace(Replacement::New { nodes, seed: 1 }));
        let stored = replay(DataFolder::read(folder.path()).unwrap().unwrap()).unwrap();
        assert_eq!(stored.recording().cluster_config.nodes, nodes);
    }
}

#[test]
fn a_failed_replacement_keeps_the_keys() {
    let folder = tempfile::tempdir().unwrap();
    let mut live_run = start(&folder);
    let tab = Tab::join(&mut live_run, 1, ROOMY_QUEUE);
    tab.send(&mut live_run, FromFollower::Replace(Replacement::New { nodes: 4, seed: 1 }));
    send_request(&mut live_run, "set", "key=city&value=Oslo");

    // A run without branches can't be opened.
    let mut broken = live_run.saved_run();
    broken.archive.branches.clear();
    live_run.previous = Some(broken);
    assert!(live_run.replace_cluster(Replacement::Previous).is_err());
    assert_eq!(send_request(&mut live_run, "keys", ""), r#"{"keys":["city"]}"#);
}

#[test]
fn a_tab_that_opens_while_the_disk_is_full_sees_only_synced_writes() {
    let folder = tempfile::tempdir().unwrap();
    let mut live_run = start(&folder);
    send_request(&mut live_run, "set", "key=city&value=Oslo");

    let disk = FaultyDisk::at(folder.path());
    disk.leave_free(0);
    assert!(send_request(&mut live_run, "set", "key=city&value=Rome").contains("disk is full"));

    let mut tab = Tab::join(&mut live_run, 1, ROOMY_QUEUE);
    tab.send(&mut live_run, FromFollower::Begin);
    let Some(ToFollower::Run { run, text, .. }) = tab.next() else { panic!("no run") };
    assert!(text.contains("Oslo") && !text.contains("Rome"), "{text}");

    // The failed write isn't sent as the next action, either.
    let cursor = Cursor { run, actions: 1 };
    tab.send(&mut live_run, FromFollower::Next(cursor));
    assert_eq!(tab.next(), None);

    // Once the disk recovers, the tab is told that its copy of the run is out of date.
    disk.repair();
    send_request(&mut live_run, "set", "key=size&value=3");
    assert_eq!(tab.next(), Some(ToFollower::Lost(cursor)));
}

#[test]
fn a_write_that_timed_out_is_still_synced() {
    let folder = tempfile::tempdir().unwrap();
    let mut live_run = start(&folder);
    send_request(&mut live_run, "set", "key=city&value=Oslo");
    let tab = Tab::join(&mut live_run, 1, ROOMY_QUEUE);
    for line in ["pause n1", "pause n2", "pause n3"] {
        tab.run_command(&mut live_run, line);
    }

    assert!(!send_request(&mut live_run, "set", "key=city&value=Rome").contains("success"));
    assert!(fs::read_to_string(folder.path().join("run.journal")).unwrap().contains("city Rome"));
}

#[test]
fn a_tab_with_a_full_queue_still_gets_every_acknowledgment() {
    let mut live_run = StoreRun::new(None, None);
    let mut tab = Tab::join(&mut live_run, 1, 1);
    for line in ["kill n1", "kill n2", "heal"] {
        tab.run_command(&mut live_run, line);
    }

    // The queue holds one message, and each batch sends the next.
    for actions in 0..3 {
        assert_eq!(tab.next(), Some(ToFollower::Acted(Ok(Cursor { run: 0, actions }))));
        live_run.finish_batch();
    }
}

#[test]
fn writes_succeed_after_an_outage_that_outlasted_their_sessions() {
    const CLIENTS: usize = 5;

    let mut live_run = StoreRun::new(None, None);
    let write_together = |live_run: &mut StoreRun, old: &str, new: &str| {
        let responses: [_; CLIENTS] = std::array::from_fn(|key| {
            submit(live_run, "set", &format!("key=k{key}&expected={old}&value={new}"))
        });
        live_run.finish_batch();
        responses.map(|mut response| response.try_recv().unwrap().status())
    };
    for key in 0..CLIENTS {
        send_request(&mut live_run, "set", &format!("key=k{key}&value=0"));
    }
    assert_eq!(write_together(&mut live_run, "0", "1"), [200; CLIENTS]);

    let tab = Tab::join(&mut live_run, 1, ROOMY_QUEUE);
    for node in 1..=5 {
        tab.run_command(&mut live_run, &format!("kill n{node}"));
    }
    for _ in 0..25 {
        assert_eq!(write_together(&mut live_run, "1", "lost"), [503; CLIENTS]);
    }

    // A write that was executed twice would fail its comparison.
    send_request(&mut live_run, "repair", "");
    assert_eq!(write_together(&mut live_run, "1", "2"), [200; CLIENTS]);
}
