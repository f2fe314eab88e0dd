//! The rows, notes, labels and answers of real runs.

use kvorum_playground::view::{NodeView, REASON, RoleView, Shape, Subject};
use kvorum_playground::{Exportable, Input, Playground, ServedStore, ViewSource, card_keys};

use super::table::{Cell, Query, table};
use super::write::Write;
use super::{Absence, KeyRow, Staleness, card_notes, label_messages, last_requests, store_rows};
use crate::drawing::stage::{PICTURE, stage as picture};
use crate::format::words::{blocked_words, quorum_size};
use crate::geometry::layout::Layout;

struct Stage(Playground);

impl Stage {
    /// Five nodes, of which n1 leads.
    fn new(seed: u64) -> Self {
        let mut stage = Self(Playground::new(5, seed));
        stage.enter("timeout n1");
        stage.until(|stage| stage.0.view().nodes.iter().all(|node| node.last_applied == 1));
        stage
    }

    fn enter(&mut self, line: &str) {
        self.0.apply(Input::Console(line.to_string())).unwrap();
    }

    fn request(&mut self, line: &str) {
        self.enter(line);
        self.until(|stage| stage.0.view().request_traces[0].answer.is_some());
    }

    /// Cuts n1 off, until another node leads too.
    fn depose(&mut self) {
        self.enter("rule check-quorum off");
        self.enter("partition n1");
        self.until(|stage| stage.0.view().nodes[1].leader.is_some_and(|leader| leader.0 > 1));
    }

    fn notes(&self, subject: &Subject) -> Vec<String> {
        let view = self.0.view();
        let nodes: Vec<&NodeView> = view.nodes.iter().collect();
        let notes = card_notes(&nodes, view.clock.now, subject).into_iter();
        notes.map(|all| all.into_iter().map(|it| it.text).collect::<Vec<_>>().join(", ")).collect()
    }

    fn until(&mut self, is_reached: impl Fn(&Self) -> bool) {
        for _ in 0..5_000 {
            if is_reached(self) {
                return;
            }
            self.0.apply(Input::Step).unwrap();
        }
        panic!("the cards show {:?}", self.cards(3));
    }

    fn until_cards(&mut self, max: usize, cards: [&str; 5]) {
        self.until(|stage| stage.cards(max) == cards);
    }

    /// Each card as text: `!` marks a value that is out of date, and brackets one that waits.
    fn cards(&self, max: usize) -> Vec<String> {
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
        let keys = card_keys(&self.0).unwrap_or_default();
        store_rows(&nodes, view.committed.as_ref(), &keys, max).into_iter().map(card).collect()
    }

    fn labels(&self, shape: Shape) -> Vec<String> {
        let mut messages = self.0.still_facts().traffic.messages;
        label_messages(&mut messages, &Layout::default());
        messages.into_iter().filter(|it| it.view.shape == shape).map(|it| it.view.label).collect()
    }
}

#[test]
fn a_write_travels_waits_and_is_applied() {
    let mut stage = Stage::new(1);
    assert_eq!(stage.cards(2), [""; 5]);
    stage.enter("set city \"New York\" via n1");
    stage.until(|stage| stage.labels(Shape::Request) == ["city = New York"]);
    stage.until_cards(2, ["city=[New York]", "city=", "city=", "city=", "city="]);
    stage.until(|stage| stage.labels(Shape::Append) == ["city = New York"; 4]);
    stage.until_cards(2, ["city=New York"; 5]);
    stage.enter("delete city via n1");
    stage.until(|stage| stage.cards(2)[0] == "city=New York[-]");
    stage.until_cards(2, ["city=deleted"; 5]);
}

#[test]
fn the_sides_of_a_partition_disagree_until_it_heals() {
    for seed in 1..=5 {
        let mut stage = Stage::new(seed);
        stage.enter("set city Rome via n1");
        stage.until_cards(2, ["city=Rome"; 5]);
        stage.enter("partition n1 n2 | n3 n4 n5");
        stage.enter("set city Lima via n1");
        stage.until(|stage| stage.0.view().summary.leader.is_some_and(|leader| leader.0 > 2));
        stage.enter("set city Oslo via n3");
        let lost = "city=Rome![Lima]";
        stage.until_cards(2, [lost, lost, "city=Oslo", "city=Oslo", "city=Oslo"]);
        stage.enter("heal");
        stage.until(|stage| stage.cards(2).iter().all(|card| !card.contains('!')));
    }
}

#[test]
fn of_many_keys_the_latest_and_the_differing_are_shown() {
    let mut stage = Stage::new(2);
    // More keys than a view has.
    for number in 100..205 {
        stage.enter(&format!("set k{number} {number} via n1"));
        stage.until(|stage| stage.0.view().nodes[0].store_len == number - 99);
    }
    stage.until_cards(2, ["k204=204 k203=203 +103"; 5]);
    stage.enter("pause n5");
    for line in ["set k101 new via n1", "set k204 last via n1"] {
        let applied = stage.0.view().nodes[0].last_applied;
        stage.enter(line);
        stage.until(|stage| stage.0.view().nodes[0].last_applied > applied);
    }
    let current = "k204=last k101=new +103";
    stage.until_cards(2, [current, current, current, current, "k204=204! k101=101! +103"]);
    stage.enter("kill n5");
    assert_eq!(stage.cards(1)[3..], ["k204=last +104", ""]);
    // This key is neither among those of the view, nor in the end of its logs.
    for _ in 0..65 {
        stage.request("set k101 new via n1");
    }
    stage.request("get k203");
    assert_eq!(stage.cards(2)[..4], ["k203=203 k101=new +103"; 4]);
}

#[test]
fn keys_that_only_wait_are_counted_and_have_their_rows_on_all_cards() {
    let mut stage = Stage::new(3);
    stage.enter("set city Rome via n1");
    stage.until_cards(2, ["city=Rome"; 5]);
    stage.enter("partition n1 n2 | n3 n4 n5");
    for (client, key) in [(1, "a"), (2, "b"), (3, "c")] {
        stage.enter(&format!("as c{client} set {key} 1 via n1 &"));
    }
    stage.until(|stage| stage.0.view().nodes[1].log_len == 5);
    let cards = stage.cards(2);
    assert!(
        cards[..2].iter().all(|card| card.matches("[1]").count() == 2 && card.ends_with("+2")),
        "{cards:?}"
    );
    assert_eq!(cards[2..], ["b= c= +1"; 3]);
}

#[test]
fn a_long_value_is_cut_alike_in_the_log_and_in_the_store() {
    let mut stage = Stage::new(3);
    stage.enter(&format!("set k {} via n1", "ä".repeat(400)));
    let cut = format!("{}…", "ä".repeat(80));
    stage.until(|stage| stage.cards(1)[0] == format!("k=[{cut}]"));
    stage.until(|stage| stage.labels(Shape::Append).contains(&format!("k = {}…", "ä".repeat(17))));
    stage.until(|stage| stage.cards(1)[0] == format!("k={cut}"));
}

#[test]
fn a_client_keeps_its_answer_and_a_stale_one_is_marked() {
    let mut stage = Stage::new(1);
    stage.request("set city Oslo via n1");
    stage.depose();
    let own = |stage: &Stage| {
        let [own, ..] = last_requests(&stage.0.request_facts(), None);
        let own = own.unwrap();
        format!("{} {} {}", own.answer, own.source, own.missed.unwrap_or_default())
    };
    // The write is not saved yet when the read begins.
    stage.enter("as c2 set city Rome via n2 &");
    stage.request("get city from n1 stale");
    stage.until(|stage| stage.0.view().request_traces[1].answer.is_some());
    assert_eq!(own(&stage), "Oslo from n1 ");
    stage.request("get city from n1 stale");
    for _ in 0..8 {
        stage.request("as c2 get city from n2");
    }
    assert_eq!(own(&stage), "Oslo from n1 Rome was saved");
    let svg = picture(&stage.0.view(), &stage.0.still_motion(), PICTURE, "");
    let texts = svg.split("</text>").filter_map(|part| Some(part.rsplit_once('>')?.1));
    let all_text = Vec::from_iter(texts).join(" ");
    for words in ["You: get city", "stale", "c2: get city", "Rome from n"] {
        assert!(all_text.contains(words), "{words}: {all_text}");
    }
    stage.request("as c3 delete city via n2");
    let [_, others @ ..] = last_requests(&stage.0.request_facts(), None);
    assert_eq!(others.map(|last| last.unwrap().answer), ["deleted", "Rome"]);
    stage.request("get city from n1 stale");
    assert_eq!(own(&stage), "Oslo from n1 it was deleted");
}

#[test]
fn a_card_has_notes_only_while_they_matter() {
    let mut stage = Stage::new(1);
    let plain = Subject::default();
    assert_eq!(stage.notes(&plain), [""; 5]);
    assert!(stage.notes(&Subject { lease: true, ..Subject::default() })[0].starts_with("lease "));
    // The leader's progress isn't a follower's state, so it doesn't belong on the follower's card.
    assert_eq!(stage.notes(&Subject { progress: true, ..Subject::default() }), [""; 5]);
    stage.enter("disk n2 fsync 500ms");
    assert_eq!(stage.notes(&plain), ["", "slow disk", "", "", ""]);
    stage.request("set city Oslo");
    stage.until_cards(1, ["city=Oslo"; 5]);
    assert_eq!(stage.notes(&plain)[1], "entry only in memory, slow disk");
    stage.enter("partition n1");
    stage.enter("remove n2");
    stage.until(|stage| stage.notes(&plain)[0] == "members n1 n3 n4 n5");
    assert_eq!(stage.notes(&plain)[2], "members n1–n5");
}

#[test]
fn a_leader_is_old_only_if_it_can_not_commit() {
    let mut stage = Stage::new(1);
    stage.depose();
    assert_eq!(stage.0.view().nodes[0].role, Some(RoleView::OldLeader));
    let mut stage = Stage::new(1);
    stage.enter("rule majority-quorum off");
    stage.enter("partition n1 n2");
    stage.until(|stage| stage.0.view().summary.term > 1);
    stage.request("set city Oslo via n1");
    assert_eq!(stage.0.view().nodes[0].store_len, 1);
    assert_eq!(stage.0.view().nodes[0].role, Some(RoleView::Leader));
}

#[test]
fn a_refusal_names_its_check() {
    let mut stage = Stage::new(1);
    let refusal = |stage: &mut Stage, shape, label: &str| {
        stage.until(|stage| stage.labels(shape).iter().any(|it| it == label));
        let id = stage.0.still_motion().messages.iter().find(|it| it.label == label).unwrap().id;
        let fields = stage.0.message(id).unwrap().fields;
        fields.into_iter().find(|(name, _)| *name == REASON).unwrap().1
    };
    stage.enter("timeout n5");
    assert!(
        refusal(&mut stage, Shape::VoteRefused, "No: n1 is the leader").contains("for n5 because ")
    );
    stage.enter("partition n5");
    stage.request("set city Oslo");
    stage.enter("heal");
    let reason = refusal(&mut stage, Shape::AppendRefused, "No: I have no entry 2");
    assert_eq!(reason, "n5 rejects n1's entries because it has no entry at index 2.");
    for line in ["raft paper", "kill n1", "timeout n5"] {
        stage.enter(line);
    }
    assert!(refusal(&mut stage, Shape::VoteRefused, "No: your log is behind").contains("newer"));
}

#[test]
fn the_lines_of_traces_are_read_also_when_they_are_cut_off() {
    let read = |line| Write::in_line(line).map(|write| (write.key, write.value));
    let write = |key: &str, value: Option<&str>| Some((key.to_string(), value.map(String::from)));
    assert_eq!(read("set \"a \\\"b\\\"\" \"\""), write("a \"b\"", Some("")));
    assert_eq!(read("set a \"two wor"), write("a", Some("two wor")));
    assert_eq!(read("cas a 1 2"), write("a", Some("2")));
    assert_eq!(read("delete a"), write("a", None));
    for other in ["no-op", "members n1 n2", "set a", "get a", ""] {
        assert_eq!(read(other), None, "{other}");
    }
}

#[test]
fn the_quorum_shrinks_while_the_majority_rule_is_off() {
    let mut stage = Stage::new(1);

    for (line, expected) in
        [("rule step-down off", 3), ("rule majority-quorum off", 2), ("rule majority-quorum on", 3)]
    {
        stage.enter(line);
        let rules = stage.0.cluster().settings().rules;
        assert_eq!(quorum_size(&stage.0.view().summary, rules), expected, "{line}");
    }
}

#[test]
fn a_cas_is_pending_only_if_it_will_succeed() {
    let mut stage = Stage::new(1);
    stage.request("set lock free via n1");
    stage.depose();

    for (line, pending) in [
        ("as c1 cas lock taken Eve via n1 &", None),
        ("as c2 cas lock free Ada via n1 &", Some("Ada")),
        ("as c3 cas lock free Bob via n1 &", Some("Ada")),
        ("as c4 cas lock Ada Cy via n1 &", Some("Cy")),
    ] {
        let log_len = stage.0.view().nodes[0].log_len;
        stage.enter(line);
        stage.until(|stage| stage.0.view().nodes[0].log_len > log_len);

        let outlined = pending.map(|value| format!("[{value}]")).unwrap_or_default();
        assert_eq!(stage.cards(1)[0], format!("lock=free{outlined}"), "{line}");

        let data = table(&[&stage.0.view().nodes[0]], None, &Query::default(), 1);
        let Cell::Known { waiting, .. } = &data.rows[0].cells[0] else { panic!("n1 is running") };
        assert_eq!(waiting.clone().flatten().as_deref(), pending, "{line}");
    }
}

#[test]
fn a_candidate_blames_the_network_only_for_voters_that_it_cannot_reach() {
    for (fault, expected) in
        [("cut n1 <-> n3", "can't get 3 votes"), ("partition n3", "reaches 1, needs 3")]
    {
        let mut stage = Stage::new(1);
        stage.enter(fault);
        stage.until(|stage| stage.0.view().nodes[2].blocked.is_some());

        let blockage = stage.0.view().nodes[2].blocked.clone().unwrap();
        assert_eq!(blocked_words(&blockage.on), expected);
    }
}

#[test]
fn a_read_can_break_linearizability_without_being_stale() {
    let mut stage = Stage::new(1);
    stage.enter("rule read-confirmation off");
    stage.request("set city Rome via n1");
    stage.depose();
    let leader = stage.0.view().summary.leader.unwrap();

    // The write's response is delayed until after both reads.
    stage.enter("network latency 1ms");
    stage.enter(&format!("as c1 set city Oslo via {leader} &"));
    stage.enter("network latency 60ms");
    stage.until(|stage| stage.cards(1).iter().any(|card| card == "city=Oslo"));
    stage.enter("network latency 1ms");
    stage.request(&format!("as c2 get city from {leader}"));
    stage.request("get city from n1");

    let [own, other, _] = last_requests(&stage.0.request_facts(), None).map(Option::unwrap);
    assert_eq!((own.answer.as_str(), other.answer.as_str()), ("Rome", "Oslo"));
    assert!(own.breaks_linearizability);
    assert_eq!(own.missed, None);
    assert!(!other.breaks_linearizability);
}
