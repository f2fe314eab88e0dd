//! The rows and labels of real runs.

use kvorum_playground::view::{NodeView, Shape};
use kvorum_playground::{Input, Playground};

use super::write::Write;
use super::{KeyRow, Staleness, label_with_data, store_rows};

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
            let applied = row.applied.as_deref().unwrap_or_default();
            format!("{}={applied}{mark}{}", row.key, waiting.collect::<String>())
        };
        let card = |store: super::StoreRows| {
            let more = (store.more > 0).then(|| format!("+{}", store.more));
            store.rows.iter().map(row).chain(more).collect::<Vec<_>>().join(" ")
        };
        store_rows(&nodes, view.committed.as_ref(), max).into_iter().map(card).collect()
    }

    fn labels(&self, shape: Shape) -> Vec<String> {
        let (view, mut motion) = (self.0.view(), self.0.motion());
        let nodes: Vec<&NodeView> = view.nodes.iter().collect();
        label_with_data(&mut motion.messages, &nodes, &view.request_traces);
        motion.messages.into_iter().filter(|it| it.shape == shape).map(|it| it.label).collect()
    }
}

#[test]
fn a_write_travels_waits_and_is_applied() {
    let mut stage = Stage::new(1);
    assert_eq!(stage.cards(2), [""; 5]);
    stage.enter("set city \"New York\" via n1");
    stage.until(|stage| stage.labels(Shape::Request) == ["city = New York"]);
    stage.until_cards(2, ["city=[New York]", "", "", "", ""]);
    stage.until(|stage| stage.labels(Shape::Append) == ["city = New York"; 4]);
    stage.until_cards(2, ["city=New York"; 5]);
    stage.enter("delete city via n1");
    stage.until(|stage| stage.cards(2)[0] == "city=New York[-]");
    stage.until_cards(2, [""; 5]);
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
    stage.until_cards(2, ["k203=203 k204=204 +103"; 5]);
    stage.enter("pause n5");
    for line in ["set k101 new via n1", "set k204 last via n1"] {
        let applied = stage.0.view().nodes[0].last_applied;
        stage.enter(line);
        stage.until(|stage| stage.0.view().nodes[0].last_applied > applied);
    }
    let current = "k101=new k204=last +103";
    stage.until_cards(2, [current, current, current, current, "k101=101! k204=204! +103"]);
    stage.enter("kill n5");
    assert_eq!(stage.cards(1)[3..], ["k204=last +104", ""]);
}

#[test]
fn keys_that_only_wait_are_counted_and_leave_the_other_cards_their_own() {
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
    assert_eq!(cards[2..], ["city=Rome"; 3]);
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
