//! Tests what the cards, the captions, and the log's list say about the clients with cards.

use expect_test::expect;
use kvorum_determinism::time::RealTime;

use super::Viewer;
use crate::director::BeatKind;
use crate::tests::driver::{
    apply_and_wait, open_in_new_playground, playground_after_script, run_command,
};
use crate::view::RowOutcome;
use crate::{Input, Playground};

const SETUP: &str = "cluster 3 seed 1\ntimeout n1\nwait leader\nclient Ada add\nclient Bob add";

fn after(script: &str) -> Playground {
    playground_after_script(&format!("{SETUP}\n{script}"))
}

fn viewer() -> Viewer {
    let mut viewer = Viewer { frame: RealTime::from_millis(50), ..Viewer::with_seed(3, 1) };
    viewer.watch_until(BeatKind::Heartbeats);
    viewer.run_command("client Ada add");
    viewer
}

/// Runs `script`, and returns the belief and the request on Ada's card.
fn card(script: &str) -> String {
    let card = after(script).view().clients.remove(0);
    let belief = card.belief.map(|it| format!("{}{} | ", it.lead, it.text)).unwrap_or_default();
    let activity = card.activity.unwrap();
    format!("{belief}{}: {} ({:?})\n", activity.request, activity.state, activity.tone)
}

#[test]
fn the_card_shows_the_request_and_its_response() {
    let scripts = [
        "as Ada set a 1 &",
        "as Ada set a 1 &\nclient Ada pause\nwait 1s",
        "as Ada set a 1",
        "set a 1\nas Ada get a",
        "as Ada set claim Ada ttl 2s if revision 0",
        "as Ada set claim Ada ttl 2s\nas Ada renew claim revision 2",
        "as Bob set claim Bob ttl 2s\nas Ada set claim Ada ttl 2s if revision 0",
        "as Ada watch a &\nwait 500ms",
        "as Ada watch a &\nwait 500ms\nas Ada set b 1",
        "set a 1\nwait 200ms\npartition n3\nset a 2\nas Ada get a from n3 stale",
        "client Ada increment a\nwait until client Ada saved\nas Ada delete a",
    ];

    expect![[r#"
        a = 1: waiting for n1 (Waiting)
        a = 1: sent (Waiting)
        a = 1: saved (Success)
        read a: 1 (#2) (Success)
        Thinks: I hold claim (#2) | take claim for 2s: saved (Success)
        Thinks: I hold claim (#2) | renew claim: renewed (Success)
        take claim for 2s: held by Bob (Failure)
        watch a: waiting for a change (Waiting)
        b = 1: saved (Success)
        read a: 1 (stale) (Failure)
        delete a: deleted (Success)
    "#]]
    .assert_eq(&scripts.map(card).concat());
}

#[test]
fn captions_name_the_client_and_highlight_its_card() {
    let mut viewer = viewer();
    let ada = viewer.playground.view().clients[0].id;

    viewer.run_command("as Ada set city Oslo");
    viewer.watch_until(BeatKind::Saved);

    let about_request = viewer.beats.iter().filter(|(_, beat)| beat.subject.request.is_some());
    let mut captions = String::new();
    for (_, beat) in about_request {
        assert!(beat.subject.clients == [ada] && !beat.subject.client, "{beat:?}");
        captions += &format!("{}\n", beat.text);
    }
    expect![[r#"
        Ada sends `city = Oslo` to n1 and is redirected to the leader, n3.
        n3 sends `city = Oslo` from Ada to its followers and waits for a majority.
        A majority has stored `city = Oslo`, so it's committed.
        Ada wrote `city = Oslo`. It's committed, so it won't be lost.
    "#]]
    .assert_eq(&captions);
}

#[test]
fn the_caption_says_that_a_client_is_cut_off() {
    let mut viewer = viewer();
    viewer.run_command("client Ada cut");

    viewer.run_command("as Ada get a");
    viewer.watch_until(BeatKind::Stuck);

    assert_eq!(viewer.caption(), "Ada is cut off from every node, so `get a` gets no response.");
    assert!(viewer.playground.reason().unwrap().starts_with("A client is a separate program"));
}

#[test]
fn a_paused_clients_request_does_not_keep_the_captions_busy() {
    let mut viewer = viewer();
    viewer.run_command("as Ada set a 1");

    viewer.run_command("client Ada pause");
    viewer.watch_for(RealTime::from_secs(20));

    assert!(viewer.playground.is_idle(), "{}", viewer.transcript());
}

#[test]
fn the_requests_the_history_and_the_event_log_use_the_name() {
    let playground = after("as Ada set a 1\nclient Bob cut\nas Bob get a &\nwait 100ms");

    let traces = playground.view().request_traces;
    assert_eq!(
        traces.iter().map(|it| it.line()).collect::<Vec<_>>(),
        ["Bob: get a", "Ada: set a 1"]
    );
    assert_eq!(traces[1].hops[0].label, "Ada");

    let bars = playground.operations().keys.remove(0).bars;
    assert_eq!(bars[0].name_on_card.as_deref(), Some("Ada"));

    let log: Vec<String> = playground.sentences(0).map(|sentence| sentence.text).collect();
    assert!(log.iter().any(|it| it.starts_with("The request from Bob to n1 is lost")), "{log:#?}");
}

#[test]
fn a_saved_run_replays_the_requests() {
    let playground = after("as Ada set a 1 ttl 1s\nas Bob get a &\nclient Bob kill\nwait 100ms");
    let text = playground.saved_run().to_string();

    let opened = open_in_new_playground(playground.saved_run().archive);

    assert!(text.contains(" as Ada set a 1 ttl 1s\n"), "{text}");
    assert_eq!(opened.digest(), playground.digest());
    assert_eq!(opened.view().clients, playground.view().clients);
}

#[test]
fn killing_a_client_ends_a_scripts_wait_for_its_response() {
    let mut playground = after("");
    run_command(&mut playground, "as Ada watch a\nexpect answer none");
    assert!(playground.has_plans());

    let Ok(Some(kvorum_script::Command::Act { action, .. })) =
        kvorum_script::parse_command("client Ada kill")
    else {
        panic!("not an action")
    };
    playground.apply(Input::Act(action)).unwrap();

    assert!(!playground.has_plans());
}

#[test]
fn renewals_fold_into_one_row() {
    let script = "cluster 3 seed 1\nwait leader\nclient Ada add\nclient Ada lock lock\nwait 2800ms";

    let rows = playground_after_script(script).view().log_list.unwrap().rows;

    let last = rows.last().unwrap();
    assert_eq!((last.first, last.last, last.text.as_str()), (3, 5, "renew lock ×3"));
    assert_eq!(last.outcome, RowOutcome::Done);
}

#[test]
fn conflicting_logs_are_not_shown_as_one_list() {
    let script = "cluster 3 seed 1\ntimeout n1\nwait leader\nclient Ada add\nwait 100ms\n\
        partition n1\nclient Ada beside n1\nset a 1 via n1 &\nwait 450ms";

    let view = playground_after_script(script).view();

    assert_eq!((view.clients[0].unreachable.len(), view.log_list), (2, None));
}

#[test]
fn undo_names_the_client() {
    let mut playground =
        playground_after_script("cluster 3 seed 1\nclient Ada add\nclient Ada pause");

    apply_and_wait(&mut playground, Input::Undo).unwrap();

    assert_eq!(playground.remark().unwrap().text, "Your last step, pausing Ada, was undone.");
}

#[test]
fn a_lost_update_by_hand_is_not_called_safe() {
    let mut viewer = Viewer::with_city(1);
    for line in ["as c1 get city", "as c2 get city", "as c1 set city Rome", "as c2 set city Lima"] {
        viewer.run_command(line);
        viewer.watch_for(RealTime::from_secs(8));
    }

    assert_eq!(
        viewer.beats.iter().find(|(_, beat)| beat.kind == BeatKind::Saved).unwrap().1.text,
        "c2 wrote `city = Lima`. That overwrote a change made since the last read, so an update is lost."
    );
}

#[test]
fn the_logs_are_not_the_same_while_an_entry_is_stuck_on_the_leader() {
    let script = "cluster 3 seed 1\nwait leader\nclient Ada add\nwait 200ms\npartition leader";
    let list = |script: &str| playground_after_script(script).view().log_list.unwrap();
    assert!(list(script).is_same_everywhere);

    let stuck = list(&format!("{script}\nset city Oslo via leader &\nwait 80ms"));

    assert_eq!(stuck.rows.last().unwrap().outcome, RowOutcome::Pending);
    assert!(!stuck.is_same_everywhere);
}

#[test]
fn names_with_combining_marks_survive_in_a_link() {
    for name in ["प्रिया", "น้ำ", "Zoe\u{308}"] {
        let script = format!("cluster 3 seed 1\nclient {name} add\nwait 100ms");
        let playground = playground_after_script(&script);

        let reopened = open_in_new_playground(playground.bookmark());

        assert_eq!(reopened.view().clients[0].name, name);
    }
}
