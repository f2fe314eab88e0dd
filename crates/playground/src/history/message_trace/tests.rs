//! Tests for the messages and node lines in the space-time diagram.

use kvorum_determinism::time::Duration;
use kvorum_raft::ByNode;

use crate::Input;
use crate::history::message_trace::{
    Fate, MAX_DIAGRAM_ITEMS, Spacetime, Status, apply_line_change,
};
use crate::tests::driver::{real_time_playground, run_command, run_for_millis};

fn count_with_fate(diagram: &Spacetime, fate: Fate) -> usize {
    diagram.traces.iter().filter(|trace| trace.fate == fate).count()
}

#[test]
fn the_diagram_lists_every_message_once_with_its_fate() {
    // Make messages fail in three ways: random loss, a cut link, and a dead recipient.
    let mut playground = real_time_playground(5, 7);
    run_for_millis(&mut playground, 400);
    run_command(&mut playground, "network loss 20%");
    run_for_millis(&mut playground, 200);
    let leader = playground.view().summary.leader.unwrap();
    let other = leader.0 % 5 + 1;
    run_command(&mut playground, &format!("cut {leader} -> n{other}"));
    run_for_millis(&mut playground, 100);
    run_command(&mut playground, &format!("kill n{}", other % 5 + 1));
    run_for_millis(&mut playground, 100);

    // Messages are numbered from 1, so each ID must appear exactly once.
    let diagram = playground.spacetime();
    let mut ids: Vec<u64> = diagram.traces.iter().map(|trace| trace.id).collect();
    ids.sort_unstable();
    let sent = playground.run().cluster().network().sent();
    assert_eq!(ids, (1..=sent).collect::<Vec<_>>());
    assert!(
        sent < MAX_DIAGRAM_ITEMS as u64,
        "{sent} messages: the test needs all of them to be kept"
    );

    for fate in [Fate::Arrived, Fate::Lost, Fate::Cut, Fate::Unreachable] {
        assert!(count_with_fate(&diagram, fate) > 0, "none is {fate:?}");
    }

    // A message is in flight exactly when it ends in the future.
    for trace in &diagram.traces {
        let is_over = !matches!(trace.fate, Fate::InFlight { .. });
        assert!(trace.sent_at <= trace.ends_at, "{trace:?}");
        assert_eq!(is_over, trace.ends_at <= diagram.now, "{trace:?} at {}", diagram.now);
    }
}

#[test]
fn dropping_a_message_ends_its_trace_immediately() {
    let mut playground = real_time_playground(3, 2);
    run_for_millis(&mut playground, 400);

    // Step until a message is in flight.
    while playground.spacetime().traces.iter().all(|trace| trace.ends_at <= playground.now()) {
        playground.apply(Input::Step).unwrap();
    }

    let trace = *playground.spacetime().traces.last().unwrap();
    run_command(&mut playground, &format!("drop m{}", trace.id));

    let diagram = playground.spacetime();
    let dropped = diagram.traces.iter().find(|other| other.id == trace.id).unwrap();
    assert_eq!((dropped.fate, dropped.ends_at), (Fate::Dropped, diagram.now));
}

#[test]
fn delaying_a_message_that_will_be_lost_postpones_its_loss() {
    let mut playground = real_time_playground(3, 2);
    run_command(&mut playground, "network loss 100%");
    while playground.spacetime().traces.is_empty() {
        playground.apply(Input::Step).unwrap();
    }
    let trace = *playground.spacetime().traces.last().unwrap();
    let id = trace.id;
    let find = |diagram: Spacetime| *diagram.traces.iter().find(|other| other.id == id).unwrap();

    run_command(&mut playground, &format!("delay m{id} 100ms"));
    let delayed = find(playground.spacetime());
    assert_eq!(delayed.ends_at, trace.ends_at + Duration::from_millis(100));

    // The message is lost at the new time.
    while matches!(find(playground.spacetime()).fate, Fate::InFlight { .. }) {
        playground.apply(Input::Step).unwrap();
    }
    let lost = find(playground.spacetime());
    assert_eq!((lost.fate, lost.ends_at), (Fate::Lost, playground.now()));
    assert_eq!(lost.ends_at, delayed.ends_at);
}

#[test]
fn applying_the_line_changes_gives_the_current_state_of_each_node() {
    let mut playground = real_time_playground(5, 7);
    run_for_millis(&mut playground, 500);
    run_command(&mut playground, "clients 4 keys 3 writes 50% every 5ms");
    run_command(&mut playground, "chaos 50%");

    for _ in 0..30 {
        run_for_millis(&mut playground, 100);
        let diagram = playground.spacetime();

        // The diagram keeps only a limited window of the past.
        assert!(diagram.turns.len() <= MAX_DIAGRAM_ITEMS);
        let ended = diagram.traces.iter().filter(|trace| trace.ends_at <= diagram.now);
        assert!(ended.count() <= MAX_DIAGRAM_ITEMS + 10);
        assert!(diagram.turns.iter().all(|turn| turn.at > diagram.since));

        // Start from the lines at the beginning of that window, and apply every change.
        let mut lines = ByNode::new();
        lines.extend(diagram.lines);
        for turn in diagram.turns {
            apply_line_change(&mut lines, turn);
        }

        for node in playground.view().nodes {
            let line = lines.remove(&node.id).unwrap();
            assert_eq!(line.status, node.status, "{}", node.id);
            if node.status != Status::Down {
                let shown = (line.term, line.commit_index, line.leads);
                let leads = node.role.is_some_and(|role| role.to_string().contains("eader"));
                assert_eq!(shown, (node.term, node.commit_index, leads), "{}", node.id);
            }
        }
        assert!(lines.is_empty(), "{lines:?} belong to no node");
    }
}
