//! Tests for how conditions, transactions, and lifetimes appear on the cards, in *Data*, and in the
//! log table.

use kvorum_playground::view::NodeView;
use kvorum_raft::store::Revision;

use super::general_labels::general_label;
use super::labels::describe_write;
use super::table::{Cell, Query, Row, table};
use super::tests::Run;
use super::write::{Write, command_in};

fn data_rows(run: &Run) -> Vec<Row> {
    let view = run.0.view();
    let nodes: Vec<&NodeView> = view.nodes.iter().collect();
    table(&nodes, Some(run.0.cluster()), &Query::default(), 10).rows
}

#[test]
fn a_revision_condition_is_pending_only_if_it_will_hold() {
    let mut run = Run::with_leader_n1(1);
    run.complete_request("set lock Ada via n1");
    run.depose_n1();

    // n1 can't commit, so these wait in its log as entries 3 and up.
    for (line, pending) in [
        ("as c1 set lock Eve if revision 0 via n1 &", None),
        ("as c2 set lock Eve if revision 1 via n1 &", None),
        ("as c3 set lock Bob if revision 2 via n1 &", Some("Bob")),
        ("as c4 txn if lock revision 2 set lock Eve via n1 &", Some("Bob")),
        ("as c5 txn if lock revision 5 if z revision 0 set z 1 set lock Cy via n1 &", Some("Cy")),
    ] {
        let log_len = run.0.view().nodes[0].log_len;
        run.enter(line);
        run.step_until(|run| run.0.view().nodes[0].log_len > log_len);

        let brackets = pending.map(|value| format!("[{value}]")).unwrap_or_default();
        let card = run.cards(3).remove(0);
        assert!(card.split(' ').any(|row| row == format!("lock=Ada{brackets}")), "{line}: {card}");

        let rows = data_rows(&run);
        let Cell::Known { waiting, .. } = &rows[0].cells[0] else { panic!("n1 is running") };
        assert_eq!(waiting.clone().flatten().as_deref(), pending, "{line}");
    }
}

#[test]
fn data_shows_a_revision_and_a_lifetime_that_a_renewal_keeps() {
    let mut run = Run::with_leader_n1(1);
    for line in ["set lock Ada ttl 5s", "set name Bob", "renew lock revision 2"] {
        run.complete_request(line);
    }

    let describe = |row: Row| (row.revision, row.ttl.map(|ttl| ttl.to_string()));
    let rows: Vec<_> = data_rows(&run).into_iter().map(describe).collect();
    assert_eq!(rows, [(Some(Revision(2)), Some("5s".to_string())), (Some(Revision(3)), None)]);
}

#[test]
fn entries_with_revisions_and_lifetimes_have_short_labels() {
    let mut run = Run::with_leader_n1(1);
    for line in [
        "set a 1 ttl 300ms if revision 0",
        "renew a revision 2",
        "txn if a value 1 set b 2 delete c",
        "delete b if revision 4",
    ] {
        run.complete_request(line);
    }
    run.step_until(|run| run.0.view().nodes[0].log_len == 6);

    let view = run.0.view();
    let commands = view.nodes[0].log.iter().filter_map(|entry| command_in(&entry.what));
    let labels: Vec<_> = commands.filter_map(|command| general_label(&command)).collect();
    let expected =
        ["a=1 if new for 300ms", "renew a", "txn b=2 delete c", "delete b if #4", "a expires"];
    assert_eq!(labels, expected);
}

#[test]
fn labels_quote_a_key_with_a_hidden_difference() {
    let mut run = Run::with_leader_n1(1);
    run.complete_request(r#"set "a " 1"#);
    run.complete_request(r#"set "a " 2 ttl 5s"#);

    let view = run.0.view();
    let commands: Vec<_> = view.nodes[0].log.iter().filter_map(|it| command_in(&it.what)).collect();

    assert_eq!(describe_write(&Write::of(&commands[0]).unwrap()), r#""a " = 1"#);
    assert_eq!(general_label(&commands[1]).unwrap(), r#""a "=2 for 5s"#);
}
