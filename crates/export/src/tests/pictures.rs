//! Checks that exported pictures show what the app does.

use kvorum_determinism::time::Time;
use kvorum_playground::view::{MessageEnd, View};
use kvorum_playground::{Input, Playground, Ticket, ViewSource};
use kvorum_raft::{Change, NodeId};
use kvorum_render::content::client_cards::OUTDATED;
use kvorum_sim::cluster::Operation;

use crate::picture::{Picture, PictureOptions};

/// Elects n1, and waits until every node has applied its no-op.
const ELECT_N1: &str = "timeout n1\nwait commit 1 on all\nwait agree";

/// Isolates n1, which still believes that it's the leader, until the others have elected one.
const DEPOSE_N1: &str = "rule check-quorum off\npartition n1\nwait 2s";

struct Run(Playground);

impl Run {
    fn after(nodes: u32, scripts: &[&str]) -> Self {
        let mut run = Self(Playground::new(nodes, 1));
        run.play(&scripts.join("\n"));
        run
    }

    fn play(&mut self, script: &str) {
        self.0.apply(Input::Console(script.to_string())).unwrap();
        self.step_until(|view| view.script.is_none());
    }

    fn step_until(&mut self, is_reached: impl Fn(&View) -> bool) {
        while !is_reached(&self.0.view()) {
            self.0.apply(Input::Step).unwrap();
        }
    }

    fn draw(&self, picture: Picture) -> String {
        picture.draw(&self.0, &PictureOptions::default(), "").unwrap()
    }

    /// All the text in the picture of the cluster view.
    fn text(&self) -> String {
        let svg = self.draw(Picture::ClusterView);
        let texts = svg.split("</text>").filter_map(|part| Some(part.rsplit_once('>')?.1));
        Vec::from_iter(texts).join(" ")
    }

    #[track_caller]
    fn assert_shows(&self, phrases: &[&str]) {
        let text = self.text();
        for phrase in phrases {
            assert!(text.contains(phrase), "{phrase}: {text}");
        }
    }
}

#[test]
fn a_picture_marks_the_belief_of_a_client_that_has_lost_its_lock() {
    let script = "wait leader\nclient Ada add\nclient Bob add\n\
                  client Ada lock lock\nwait until client Ada holding\nclient Ada pause\n\
                  client Bob lock lock\nwait until client Bob holding";

    let picture = Run::after(3, &[script]).draw(Picture::ClusterView);

    assert!(picture.contains(">Ada (paused)<") && picture.contains(">Bob<"), "{picture}");
    assert_eq!(picture.matches("Thinks: I hold the lock").count(), 2);
    assert_eq!(picture.matches(OUTDATED).count(), 1);
}

#[test]
fn a_card_shows_a_whole_key_if_its_value_is_short() {
    let script = "wait leader\nclient Ada add\nset checking-account 5\nwait agree";

    let picture = Run::after(3, &[script]).draw(Picture::ClusterView);

    assert_eq!(picture.matches(">checking-account<").count(), 3, "{picture}");
}

#[test]
fn pictures_strike_through_a_failed_condition() {
    let script = "raft paper\ntimeout n1\nwait until leader n1\nset lock free\n\
                  cas lock free Ada\ncas lock free Bob\nwait agree";
    let run = Run::after(3, &[script]);

    for picture in [Picture::ClusterView, Picture::Logs] {
        assert_eq!(run.draw(picture).matches("class=\"failed\"").count(), 3, "{}", picture.name());
    }
    assert!(run.draw(Picture::Logs).contains("condition failed"));
}

#[test]
fn a_stale_read_stays_in_the_picture_beside_another_clients_reads() {
    let reads = "as c2 set city Rome\nget city from n1 stale\nrepeat 8 { as c2 get city from n2 }";

    let run = Run::after(5, &[ELECT_N1, "set city Oslo", DEPOSE_N1, reads]);

    run.assert_shows(&["You: get city", "stale", "c2: get city", "Rome from n"]);
}

#[test]
fn long_keys_that_differ_only_at_the_end_keep_their_own_values() {
    let [first, second] = ["1", "2"].map(|end| "k".repeat(199) + end);
    let requests = format!("set {first} one\nset {second} two\nget {first}");

    Run::after(5, &[ELECT_N1, &requests]).assert_shows(&["one"]);
}

#[test]
fn a_pending_write_stays_in_the_picture_after_any_number_of_newer_requests() {
    let writes = "set city Rome via n1 &\nrepeat 6 { set city Lima via leader }";

    let run = Run::after(5, &[ELECT_N1, DEPOSE_N1, writes]);

    run.assert_shows(&["You: set city = Rome", "waiting", "You: set city = Lima", "saved"]);
}

#[test]
fn a_node_that_an_http_client_adds_is_not_attributed_to_the_user() {
    let mut run = Run::after(5, &[ELECT_N1]);
    run.0.apply(Input::Play).unwrap();

    let operation = Operation::Change(Change::Add(NodeId(6)));
    run.0.apply(Input::Outside { ticket: Ticket(1), operation, via: None, client: None }).unwrap();

    run.assert_shows(&["Admin: add n6"]);
}

#[test]
fn the_timer_that_expires_first_is_labeled_until_its_election_is_underway() {
    let mut run = Run(Playground::new(5, 3));

    // At the start, the picture points out one timer.
    let first = run.0.traffic().first_timer.unwrap();
    run.assert_shows(&["election timer"]);

    // That timer's node sends the first message.
    while run.0.traffic().messages.is_empty() {
        run.0.apply(Input::Step).unwrap();
    }
    assert_eq!(run.0.traffic().messages[0].from, MessageEnd::Node(first));
    assert_eq!(run.0.traffic().first_timer, Some(first));
    run.assert_shows(&["election timer"]);

    // The label is gone once there's a leader.
    run.step_until(|view| view.summary.leader.is_some());
    assert!(!run.text().contains("election timer"));

    // Rewinding brings it back.
    run.0.apply(Input::Seek(Time::ZERO)).unwrap();
    assert_eq!(run.0.traffic().first_timer, Some(first));
}
