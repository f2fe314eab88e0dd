//! Tests for the rows, notes, labels, and responses that are shown during simulated runs.

use expect_test::expect;
use kvorum_determinism::time::RealTime;
use kvorum_playground::view::{NodeView, REASON, RoleView, Shape, Subject};
use kvorum_playground::{Exportable, Input, Playground, Ticket, ViewSource};
use kvorum_raft::{Change, NodeId};
use kvorum_sim::cluster::Operation;

use super::table::{Cell, Query, table};
use super::write::Write;
use super::{Absence, KeyRow, Staleness, card_notes, label_messages, last_requests, store_rows};
use crate::format::sentences::{Piece, brief, pieces};
use crate::format::words::{blocked_words, quorum_size, short_blocked_words};
use crate::geometry::layout::Layout;

pub(super) struct Run(pub(super) Playground);

impl Run {
    /// Starts five nodes, elects n1, and waits until every node has applied its no-op.
    pub(super) fn with_leader_n1(seed: u64) -> Self {
        let mut run = Self(Playground::new(5, seed));
        run.enter("timeout n1");
        run.step_until(|run| run.0.view().nodes.iter().all(|node| node.last_applied == 1));
        run
    }

    pub(super) fn enter(&mut self, line: &str) {
        self.0.apply(Input::Console(line.to_string())).unwrap();
    }

    /// Sends a request and waits for its response.
    pub(super) fn complete_request(&mut self, line: &str) {
        self.enter(line);
        self.step_until(|run| run.0.view().request_traces[0].answer.is_some());
    }

    /// Isolates n1 and waits for a new leader. n1 still believes that it's the leader.
    pub(super) fn depose_n1(&mut self) {
        self.enter("rule check-quorum off");
        self.enter("partition n1");
        self.step_until(|run| run.0.view().nodes[1].leader.is_some_and(|leader| leader.0 > 1));
    }

    /// The notes on each node's card, from n1 up.
    fn notes(&self, subject: &Subject) -> Vec<String> {
        let view = self.0.view();
        let nodes: Vec<&NodeView> = view.nodes.iter().collect();
        let notes = card_notes(&nodes, view.clock.now, subject).into_iter();
        notes.map(|all| all.into_iter().map(|it| it.text).collect::<Vec<_>>().join(", ")).collect()
    }

    pub(super) fn step_until(&mut self, is_reached: impl Fn(&Self) -> bool) {
        for _ in 0..5_000 {
            if is_reached(self) {
                return;
            }
            self.0.apply(Input::Step).unwrap();
        }
        panic!("the cards show {:?}", self.cards(3));
    }

    fn step_until_cards(&mut self, max_rows: usize, cards: [&str; 5]) {
        self.step_until(|run| run.cards(max_rows) == cards);
    }

    /// Each node's card as text. `!` marks a stale value, brackets enclose a write that isn't
    /// applied yet (`[-]` for a delete), and `+3` counts the keys that don't fit.
    pub(super) fn cards(&self, max_rows: usize) -> Vec<String> {
        let view = self.0.view();
        let nodes: Vec<&NodeView> = view.nodes.iter().collect();
        let row = |row: &KeyRow| {
            let mark = if row.staleness == Staleness::Current { "" } else { "!" };
            let waiting =
                row.waiting.iter().map(|(_, it)| format!("[{}]", it.as_deref().unwrap_or("-")));
            let absent = if row.absence == Absence::NoValue { "" } else { row.absence.label() };
            let applied = row.applied.as_deref().unwrap_or(absent);
            format!("{}={applied}{mark}{}", row.key, waiting.collect::<String>())
        };
        let card = |store: super::StoreRows| {
            let more = (store.more > 0).then(|| format!("+{}", store.more));
            store.rows.iter().map(row).chain(more).collect::<Vec<_>>().join(" ")
        };
        let keys = self.0.card_keys().unwrap_or_default();
        store_rows(&nodes, view.committed.as_ref(), &keys, max_rows).into_iter().map(card).collect()
    }

    /// The labels of the messages in flight that have this shape.
    fn labels(&self, shape: Shape) -> Vec<String> {
        let mut messages = self.0.still_facts().traffic.messages;
        label_messages(&mut messages, &Layout::default());
        messages.into_iter().filter(|it| it.shape == shape).map(|it| it.label).collect()
    }

    /// Waits for a message with this shape and label, and returns the reason in its details.
    fn wait_for_rejection(&mut self, shape: Shape, label: &str) -> String {
        self.step_until(|run| run.labels(shape).iter().any(|it| it == label));

        let mut messages = self.0.still_facts().traffic.messages;
        label_messages(&mut messages, &Layout::default());
        let id = messages.iter().find(|it| it.label == label).unwrap().id;
        let fields = self.0.message(id).unwrap().fields;
        fields.into_iter().find(|(name, _)| *name == REASON).unwrap().1
    }

    /// The user's last response: its value, its source, and the write that it missed, if any.
    fn user_response(&self) -> String {
        let [own, ..] = last_requests(&self.0.request_facts(), None);
        let own = own.unwrap();
        format!("{} {} {}", own.answer, own.source, own.missed.unwrap_or_default())
    }
}

#[test]
fn a_write_is_shown_as_pending_until_it_is_applied() {
    let mut run = Run::with_leader_n1(1);
    assert_eq!(run.cards(2), [""; 5]);

    // The request reaches n1, which shows the value in brackets because it isn't applied yet.
    run.enter("set city \"New York\" via n1");
    run.step_until(|run| run.labels(Shape::Request) == ["city = New York"]);
    run.step_until_cards(2, ["city=[New York]", "city=", "city=", "city=", "city="]);

    // n1 replicates the write to its four followers, and every node applies it.
    run.step_until(|run| run.labels(Shape::Append) == ["city = New York"; 4]);
    run.step_until_cards(2, ["city=New York"; 5]);

    // A delete is also pending at first.
    run.enter("delete city via n1");
    run.step_until(|run| run.cards(2)[0] == "city=New York[-]");
    run.step_until_cards(2, ["city=deleted"; 5]);
}

#[test]
fn the_minoritys_values_are_marked_stale_until_a_partition_heals() {
    for seed in 1..=5 {
        let mut run = Run::with_leader_n1(seed);
        run.enter("set city Rome via n1");
        run.step_until_cards(2, ["city=Rome"; 5]);

        // The minority can't commit Lima, while the majority elects a leader and commits Oslo.
        run.enter("partition n1 n2 | n3 n4 n5");
        run.enter("set city Lima via n1");
        run.step_until(|run| run.0.view().summary.leader.is_some_and(|leader| leader.0 > 2));
        run.enter("set city Oslo via n3");
        let minority = "city=Rome![Lima]";
        run.step_until_cards(2, [minority, minority, "city=Oslo", "city=Oslo", "city=Oslo"]);

        run.enter("heal");
        run.step_until(|run| run.cards(2).iter().all(|card| !card.contains('!')));
    }
}

#[test]
fn cards_show_the_most_recently_used_keys_of_a_large_store() {
    let mut run = Run::with_leader_n1(2);
    // Write 105 keys, which is more than a node's view holds. Only the last two fit on a card.
    for number in 100..205 {
        run.enter(&format!("set k{number} {number} via n1"));
        run.step_until(|run| run.0.view().nodes[0].store_len == number - 99);
    }
    run.step_until_cards(2, ["k204=204 k203=203 +103"; 5]);

    // n5 misses two writes, so it shows the same keys with stale values.
    run.enter("pause n5");
    for line in ["set k101 new via n1", "set k204 last via n1"] {
        let applied = run.0.view().nodes[0].last_applied;
        run.enter(line);
        run.step_until(|run| run.0.view().nodes[0].last_applied > applied);
    }
    let current = "k204=last k101=new +103";
    run.step_until_cards(2, [current, current, current, current, "k204=204! k101=101! +103"]);

    // Once n5 is down, its card is empty.
    run.enter("kill n5");
    assert_eq!(run.cards(1)[3..], ["k204=last +104", ""]);

    // A read brings k203 back, even though it isn't among the view's keys, and 65 more writes have
    // pushed its entry out of the view's logs.
    for _ in 0..65 {
        run.complete_request("set k101 new via n1");
    }
    run.complete_request("get k203");
    assert_eq!(run.cards(2)[..4], ["k203=203 k101=new +103"; 4]);
}

#[test]
fn keys_with_only_pending_writes_are_counted_and_get_rows_on_every_card() {
    let mut run = Run::with_leader_n1(3);
    run.enter("set city Rome via n1");
    run.step_until_cards(2, ["city=Rome"; 5]);

    // n1 and n2 append writes to three new keys, but can't commit them.
    run.enter("partition n1 n2 | n3 n4 n5");
    for (client, key) in [(1, "a"), (2, "b"), (3, "c")] {
        run.enter(&format!("as c{client} set {key} 1 via n1 &"));
    }
    run.step_until(|run| run.0.view().nodes[1].log_len == 5);

    // They show two of the pending writes, and count `a` and `city` as hidden.
    let cards = run.cards(2);
    assert!(
        cards[..2].iter().all(|card| card.matches("[1]").count() == 2 && card.ends_with("+2")),
        "{cards:?}"
    );

    // The majority has the same two rows without values, and counts only `city` as hidden.
    assert_eq!(cards[2..], ["b= c= +1"; 3]);
}

#[test]
fn a_long_value_is_truncated_the_same_way_before_and_after_it_is_applied() {
    let mut run = Run::with_leader_n1(3);
    run.enter(&format!("set k {} via n1", "ä".repeat(400)));

    // A card shows 80 characters of the value, and a message's label shows 17.
    let truncated = format!("{}…", "ä".repeat(80));
    run.step_until(|run| run.cards(1)[0] == format!("k=[{truncated}]"));
    run.step_until(|run| run.labels(Shape::Append).contains(&format!("k = {}…", "ä".repeat(17))));
    run.step_until(|run| run.cards(1)[0] == format!("k={truncated}"));
}

#[test]
fn a_node_is_behind_even_if_its_value_differs_only_after_the_excerpt() {
    let start = "v".repeat(200);
    let mut run = Run::with_leader_n1(3);
    run.enter(&format!("set k {start}1 via n1"));
    run.step_until(|run| run.0.view().nodes.iter().all(|node| node.last_applied == 2));

    run.enter("partition n5");
    run.complete_request(&format!("set k {start}2 via n1"));

    let excerpt = format!("{}…", "v".repeat(80));
    let cards = run.cards(1);
    assert_eq!([&cards[0], &cards[4]], [&format!("k={excerpt}"), &format!("k={excerpt}!")]);
}

#[test]
fn a_stale_read_is_marked_with_the_acknowledged_write_that_it_missed() {
    let mut run = Run::with_leader_n1(1);
    run.complete_request("set city Oslo via n1");
    run.depose_n1();

    // This read misses nothing, because it begins before the write of Rome is acknowledged.
    run.enter("as c2 set city Rome via n2 &");
    run.complete_request("get city from n1 stale");
    run.step_until(|run| run.0.view().request_traces[1].answer.is_some());
    assert_eq!(run.user_response(), "Oslo from n1 ");

    // The next read does miss the write, and is still shown after eight requests from c2.
    run.complete_request("get city from n1 stale");
    for _ in 0..8 {
        run.complete_request("as c2 get city from n2");
    }
    assert_eq!(run.user_response(), "Oslo from n1 Rome was saved");

    // c3 deletes the key, and c2 keeps its last response.
    run.complete_request("as c3 delete city via n2");
    let [_, others @ ..] = last_requests(&run.0.request_facts(), None);
    assert_eq!(others.map(|last| last.unwrap().answer), ["deleted", "Rome"]);

    // Now a stale read misses the delete.
    run.complete_request("get city from n1 stale");
    assert_eq!(run.user_response(), "Oslo from n1 it was deleted");
}

#[test]
fn a_healthy_leaders_lease_is_noted_only_when_the_caption_is_about_leases() {
    let run = Run::with_leader_n1(1);

    assert_eq!(run.notes(&Subject::default()), [""; 5]);
    assert!(run.notes(&Subject { lease: true, ..Subject::default() })[0].starts_with("lease "));
}

/// The leader's progress isn't a follower's state, so it doesn't belong on the follower's card.
#[test]
fn replication_progress_is_not_noted_on_the_cards() {
    let run = Run::with_leader_n1(1);

    assert_eq!(run.notes(&Subject { progress: true, ..Subject::default() }), [""; 5]);
}

#[test]
fn a_card_notes_how_its_node_differs_from_the_others() {
    let mut run = Run::with_leader_n1(1);
    let no_subject = Subject::default();

    run.enter("disk n2 fsync 500ms");
    assert_eq!(run.notes(&no_subject), ["", "slow disk", "", "", ""]);

    // n2 applies a write before its slow disk has synced the entry.
    run.complete_request("set city Oslo");
    run.step_until_cards(1, ["city=Oslo"; 5]);
    assert_eq!(run.notes(&no_subject)[1], "entry only in memory, slow disk");

    // Only the isolated n1 learns that n2 is being removed, so the nodes disagree on the members.
    run.enter("partition n1");
    run.enter("remove n2");
    run.step_until(|run| run.notes(&no_subject)[0] == "members n1 n3 n4 n5");
    assert_eq!(run.notes(&no_subject)[2], "members n1–n5");
}

#[test]
fn a_deposed_leader_is_shown_as_an_old_leader() {
    let mut run = Run::with_leader_n1(1);

    run.depose_n1();

    assert_eq!(run.0.view().nodes[0].role, Some(RoleView::OldLeader));
}

#[test]
fn a_leader_that_can_still_commit_is_not_shown_as_an_old_leader() {
    // With this rule off, n1 and n2 form a quorum even after the others have started a new term.
    let mut run = Run::with_leader_n1(1);
    run.enter("rule majority-quorum off");
    run.enter("partition n1 n2");
    run.step_until(|run| run.0.view().summary.term > 1);

    run.complete_request("set city Oslo via n1");

    assert_eq!(run.0.view().nodes[0].store_len, 1);
    assert_eq!(run.0.view().nodes[0].role, Some(RoleView::Leader));
}

#[test]
fn a_rejection_explains_which_check_failed() {
    let mut run = Run::with_leader_n1(1);

    // n5 asks for votes while n1 is still the leader.
    run.enter("timeout n5");
    let reason = run.wait_for_rejection(Shape::VoteRefused, "No: n1 is the leader");
    expect!["n2 wouldn't vote for n5 because it recently heard from the leader, n1."]
        .assert_eq(&reason);

    // n5 misses entry 2, so it rejects the next AppendEntries.
    run.enter("partition n5");
    run.complete_request("set city Oslo");
    run.enter("heal");
    let reason = run.wait_for_rejection(Shape::AppendRefused, "No: I have no entry 2");
    expect!["n5 rejects n1's entries because it has no entry at index 2."].assert_eq(&reason);

    // n5 starts an election before it has caught up.
    for line in ["raft paper", "kill n1", "timeout n5"] {
        run.enter(line);
    }
    let reason = run.wait_for_rejection(Shape::VoteRefused, "No: your log is behind");
    expect!["n2 doesn't vote for n5 because its log (term 1, index 2) is newer than n5's (term 1, index 1)."].assert_eq(&reason);
}

#[test]
fn a_write_is_parsed_from_a_trace_line_even_if_the_line_is_truncated() {
    let parse = |line| Write::in_line(line).map(|write| (write.key, write.value));
    let write = |key: &str, value: Option<&str>| Some((key.to_string(), value.map(String::from)));

    assert_eq!(parse("set \"a \\\"b\\\"\" \"\""), write("a \"b\"", Some("")));
    assert_eq!(parse("set a \"two wor"), write("a", Some("two wor")));
    assert_eq!(parse("cas a 1 2"), write("a", Some("2")));
    assert_eq!(parse("delete a"), write("a", None));

    // These lines don't describe a write.
    for other in ["no-op", "members n1 n2", "set a", "get a", ""] {
        assert_eq!(parse(other), None, "{other}");
    }
}

#[test]
fn the_quorum_shrinks_while_the_majority_rule_is_off() {
    let mut run = Run::with_leader_n1(1);

    // Five nodes need a quorum of three, which an unrelated rule such as step-down doesn't change.
    for (line, expected) in
        [("rule step-down off", 3), ("rule majority-quorum off", 2), ("rule majority-quorum on", 3)]
    {
        run.enter(line);
        let rules = run.0.cluster().settings().rules;
        assert_eq!(quorum_size(&run.0.view().summary, rules), expected, "{line}");
    }
}

#[test]
fn a_cas_is_pending_only_if_it_will_succeed() {
    let mut run = Run::with_leader_n1(1);
    run.complete_request("set lock free via n1");
    run.depose_n1();

    // n1 can't commit, so each compare-and-swap is compared with the pending value before it.
    for (line, pending) in [
        ("as c1 cas lock taken Eve via n1 &", None),
        ("as c2 cas lock free Ada via n1 &", Some("Ada")),
        ("as c3 cas lock free Bob via n1 &", Some("Ada")),
        ("as c4 cas lock Ada Cy via n1 &", Some("Cy")),
    ] {
        let log_len = run.0.view().nodes[0].log_len;
        run.enter(line);
        run.step_until(|run| run.0.view().nodes[0].log_len > log_len);

        // The card and the Data view show the same pending value.
        let brackets = pending.map(|value| format!("[{value}]")).unwrap_or_default();
        assert_eq!(run.cards(1)[0], format!("lock=free{brackets}"), "{line}");

        let data = table(&[&run.0.view().nodes[0]], None, &Query::default(), 1);
        let Cell::Known { waiting, .. } = &data.rows[0].cells[0] else { panic!("n1 is running") };
        assert_eq!(waiting.clone().flatten().as_deref(), pending, "{line}");
    }
}

#[test]
fn a_candidate_blames_the_network_only_for_voters_that_it_cannot_reach() {
    // With one link cut, n3 still reaches a majority, but those nodes deny it their votes.
    for (fault, expected) in
        [("cut n1 <-> n3", "can't get 3 votes"), ("partition n3", "reaches 1, needs 3")]
    {
        let mut run = Run::with_leader_n1(1);
        run.enter(fault);
        run.step_until(|run| run.0.view().nodes[2].blocked.is_some());

        let blockage = run.0.view().nodes[2].blocked.clone().unwrap();
        assert_eq!(blocked_words(&blockage.on), expected);
    }
}

#[test]
fn a_read_can_break_linearizability_without_being_stale() {
    let mut run = Run::with_leader_n1(1);
    run.enter("rule read-confirmation off");
    run.complete_request("set city Rome via n1");
    run.depose_n1();
    let leader = run.0.view().summary.leader.unwrap();

    // The write's response is delayed until after both reads. c2 reads the new value from the new
    // leader, and then the user reads the old value from n1.
    run.enter("network latency 1ms");
    run.enter(&format!("as c1 set city Oslo via {leader} &"));
    run.enter("network latency 60ms");
    run.step_until(|run| run.cards(1).iter().any(|card| card == "city=Oslo"));
    run.enter("network latency 1ms");
    run.complete_request(&format!("as c2 get city from {leader}"));
    run.complete_request("get city from n1");

    // The user's read went back in time, although it missed no acknowledged write.
    let [own, other, _] = last_requests(&run.0.request_facts(), None).map(Option::unwrap);
    assert_eq!((own.answer.as_str(), other.answer.as_str()), ("Rome", "Oslo"));
    assert!(own.breaks_linearizability);
    assert_eq!(own.missed, None);
    assert!(!other.breaks_linearizability);
}

#[test]
fn long_keys_that_differ_only_at_the_end_keep_their_own_values() {
    let [first, second] = ["1", "2"].map(|end| "k".repeat(199) + end);
    let mut run = Run::with_leader_n1(1);
    run.complete_request(&format!("set {first} one"));
    run.complete_request(&format!("set {second} two"));

    run.complete_request(&format!("get {first}"));

    assert_eq!(run.cards(2)[0], format!("{first}=one {second}=two"));
    assert_eq!(run.0.view().nodes[0].store[0].0, first);
}

#[test]
fn a_node_that_an_http_client_adds_is_not_attributed_to_the_user() {
    let mut run = Run::with_leader_n1(1);
    run.0.apply(Input::Play).unwrap();

    let operation = Operation::Change(Change::Add(NodeId(6)));
    run.0.apply(Input::Outside { ticket: Ticket(1), operation, via: None, client: None }).unwrap();

    assert_eq!(run.0.view().request_traces[0].hops[0].label, "admin");

    run.0.apply(Input::Undo).unwrap();
    assert_eq!(run.0.remark().unwrap().text, "The last step, adding n6, was undone.");
}

#[test]
fn captions_and_events_show_the_backticks_in_a_value() {
    // Without a safety rule, the captions quote the event log.
    for setup in ["heal", "rule lease-drift off"] {
        let mut run = Run::with_leader_n1(1);
        run.enter(setup);

        for line in ["set k`1 a`b`c", "get k`1"] {
            run.complete_request(line);

            let caption = brief(&run.0.director().beat().unwrap().text);
            assert!(pieces(&caption).contains(&Piece::Code("k`1 = a`b`c")), "{caption}");
        }
        let quotes_write = |text: &str| pieces(text).contains(&Piece::Code("set k`1 a`b`c"));
        assert!(run.0.sentences(0).any(|sentence| quotes_write(&sentence.text)));
    }
}

#[test]
fn a_leader_that_only_needs_a_write_is_not_called_blocked_on_a_small_card() {
    let mut run = Run(Playground::new(3, 1));
    // As in Figure 7, the leader has an uncommitted entry from an earlier term.
    run.enter("logs leader: 1 1 / 1 2 / 1");
    while run.0.progress().is_some() || run.0.script_progress().is_some() {
        run.0.apply(Input::Advance(RealTime::from_millis(100))).unwrap();
    }

    let view = run.0.view();
    assert_eq!(view.cuts, []);
    assert_eq!(short_blocked_words(&view.nodes[0].blocked.as_ref().unwrap().on), "waiting");
}

#[test]
fn a_discussed_key_gets_a_highlighted_row_even_if_later_requests_were_about_other_keys() {
    let mut run = Run::with_leader_n1(1);
    for line in ["set a 1", "set b 2", "set c 3"] {
        run.complete_request(line);
    }
    let view = run.0.view();
    let mut keys = run.0.card_keys().unwrap();
    keys.discussed = vec!["a".to_string()];

    let cards = store_rows(&[&view.nodes[0]], view.committed.as_ref(), &keys, 2);

    let rows = cards[0].rows.iter();
    let rows: Vec<_> = rows.map(|it| (&*it.key, it.applied.as_deref(), it.is_discussed)).collect();
    assert_eq!(rows, [("c", Some("3"), false), ("a", Some("1"), true)]);
}
