//! The Jepsen export, read with an independent EDN parser and linearizability checker.

use std::collections::{BTreeMap, BTreeSet};

use clojure_reader::edn::{self, Edn};
use kvorum_playground::Format;

use super::{export, sample_run};

/// One line of a history, which either invokes or completes an operation.
#[derive(Debug)]
struct Event {
    index: i64,
    time_ns: i64,
    kind: String,
    function: String,
    process: i64,
    value: String,
    client: String,
}

fn parse_event(line: &str) -> Event {
    let map = edn::read_string(line).expect("EDN");
    let get = |name: &'static str| map.get(&Edn::Key(name.into())).expect(name).clone();
    let number = |name| match get(name) {
        Edn::Int(number) => number,
        other => panic!("{name} is {other}"),
    };
    let unquoted = |name| get(name).to_string().replace('"', "");
    let value = get("value").to_string();

    Event {
        index: number("index"),
        time_ns: number("time"),
        kind: unquoted("type"),
        function: unquoted("f"),
        process: number("process"),
        value,
        client: unquoted("client"),
    }
}

/// Asserts that the events are in order, and that each process runs one operation at a time.
fn assert_well_formed(history: &[Event]) {
    let mut pending = BTreeMap::new();
    let mut crashed = BTreeSet::new();
    let mut previous_ns = 0;

    for (index, event) in (0_i64..).zip(history) {
        assert_eq!(event.index, index);
        assert!(event.time_ns >= previous_ns, "time went backward: {event:?}");
        assert_eq!(event.time_ns % 1_000, 0, "the simulation counts microseconds: {event:?}");
        previous_ns = event.time_ns;

        assert!(!crashed.contains(&event.process), "a process ends with :info: {event:?}");
        if event.kind == ":invoke" {
            assert_eq!(pending.insert(event.process, &event.function), None, "{event:?}");
        } else {
            assert_eq!(pending.remove(&event.process), Some(&event.function), "{event:?}");
        }
        if event.kind == ":info" {
            crashed.insert(event.process);
        }
    }
}

/// An operation that may have taken effect. Its start and end are positions in the history.
struct Operation<'a> {
    start: usize,
    end: usize,
    is_acknowledged: bool,
    function: &'a str,
    value: &'a str,
}

/// Checks a history of one register by Jepsen's rules. The register starts as `:not-found`. An
/// `:ok` operation takes effect between its invocation and its completion, a failed one never does,
/// and an `:info` one may at any later time.
fn is_linearizable(history: &[Event]) -> bool {
    let mut operations = Vec::new();
    for (start, invocation) in history.iter().enumerate() {
        if invocation.kind != ":invoke" {
            continue;
        }

        let mut later_events = history.iter().enumerate().skip(start + 1);
        let completion = later_events.find(|(_, event)| event.process == invocation.process);
        let (end, value, is_acknowledged) = match completion {
            Some((end, event)) if event.kind == ":ok" => (end, &event.value, true),
            Some((_, event)) if event.kind == ":fail" => continue,
            _ => (usize::MAX, &invocation.value, false),
        };
        let function = &invocation.function;
        operations.push(Operation { start, end, is_acknowledged, function, value });
    }

    has_valid_order(&operations, &mut vec![false; operations.len()], ":not-found")
}

/// Tries every order of the remaining operations that their times allow.
fn has_valid_order(operations: &[Operation<'_>], is_applied: &mut [bool], state: &str) -> bool {
    let remaining: Vec<usize> = (0..operations.len()).filter(|index| !is_applied[*index]).collect();
    if remaining.iter().all(|index| !operations[*index].is_acknowledged) {
        return true;
    }

    let first_end =
        remaining.iter().map(|index| operations[*index].end).min().unwrap_or(usize::MAX);
    remaining.iter().filter(|index| operations[**index].start < first_end).any(|index| {
        let operation = &operations[*index];
        let next_state = match operation.function {
            ":write" => Some(operation.value),
            ":read" => (operation.value == state || !operation.is_acknowledged).then_some(state),
            _ => {
                let pair = operation.value.trim_matches(['[', ']']);
                let (old, new) = pair.split_once(' ').expect("two values");
                (old == state).then_some(new)
            }
        };

        is_applied[*index] = true;
        let is_valid = next_state.is_some_and(|next| has_valid_order(operations, is_applied, next));
        is_applied[*index] = false;
        is_valid
    })
}

#[test]
fn each_key_gets_a_well_formed_linearizable_history() {
    let text = export(&sample_run(), Format::Jepsen);

    let mut summaries = Vec::new();
    for (key, file) in Format::Jepsen.files(&text) {
        let history: Vec<Event> = file.lines().map(parse_event).collect();
        assert_well_formed(&history);
        assert!(is_linearizable(&history), "{file}");

        for Event { client, kind, function, value, .. } in history {
            summaries.push(format!("{key}: {client} {kind} {function} {value}"));
        }
    }

    assert_eq!(
        summaries,
        [
            r#"color: you :invoke :write "blue""#,
            r#"color: you :ok :write "blue""#,
            r#"color: you :invoke :cas ["red" "green"]"#,
            r#"color: you :fail :cas ["red" "green"]"#,
            r#"color: you :invoke :cas ["blue" "green"]"#,
            r#"color: you :ok :cas ["blue" "green"]"#,
            r#"color: you :invoke :read nil"#,
            r#"color: you :ok :read "green""#,
            r#"color: c2 :invoke :write "red""#,
            r#"color: c2 :info :write "red""#,
            r#"color: you :invoke :write :not-found"#,
            r#"color: you :ok :write :not-found"#,
            r#"color: you :invoke :read nil"#,
            r#"color: you :ok :read :not-found"#,
            r#"a, b: you :invoke :write "say \"hi\"""#,
            r#"a, b: you :ok :write "say \"hi\"""#,
            r#"<b>: you :invoke :write "x & y""#,
            r#"<b>: you :ok :write "x & y""#,
        ]
    );
}

/// A checker that accepted everything would prove nothing about the export.
#[test]
fn the_reference_checker_accepts_only_a_read_of_the_written_value() {
    let write_blue_then_read = |value: &str| {
        let text = format!(
            r#"{{:type :invoke, :f :write, :process 0, :time 0, :value "blue", :index 0, :client "you"}}
{{:type :ok, :f :write, :process 0, :time 1, :value "blue", :index 1, :client "you"}}
{{:type :invoke, :f :read, :process 0, :time 2, :value nil, :index 2, :client "you"}}
{{:type :ok, :f :read, :process 0, :time 3, :value {value}, :index 3, :client "you"}}"#
        );
        text.lines().map(parse_event).collect::<Vec<_>>()
    };

    assert!(is_linearizable(&write_blue_then_read("\"blue\"")));
    assert!(!is_linearizable(&write_blue_then_read(":not-found")));
    assert!(!is_linearizable(&write_blue_then_read("\"red\"")));
}
