//! Exports for other tools, read back by independent libraries.

mod pictures;

use std::collections::{BTreeMap, BTreeSet};

use clojure_reader::edn::{self, Edn};
use kvorum_determinism::time::RealTime;
use kvorum_playground::formats::{SHIVIZ_PARSER, TooLong};
use kvorum_playground::{Format, Input, Playground, Speed};
use kvorum_render::drawing::picture::{Picture, PictureOptions};
use kvorum_render::drawing::storyboard::storyboard;
use regex::Regex;

use crate::binary;

/// An election, requests with all kinds of answers, a partition without a majority, and a kill.
const STORY: &str = r#"wait leader
set color blue
set "a, b" "say \"hi\""
set "<b>" "x & y"
cas color red green
cas color blue green
get color
get color from n3 stale
partition n1 n2 | n3 n4 | n5
as c2 set color red &
wait 4s
heal
wait leader
kill leader
wait leader
delete color
get color
restart all
wait 600ms"#;

fn a_run() -> Playground {
    let mut playground = Playground::new(5, 42);
    playground.apply(Input::Speed(Speed::new(1_000))).expect("the page can do it");
    playground.apply(Input::Console(STORY.to_string())).expect("the page can do it");
    while playground.view().script.is_some() {
        playground.apply(Input::Advance(RealTime::from_millis(100))).expect("the page can do it");
    }
    playground
}

fn export(playground: &Playground, format: Format) -> String {
    playground.export(format).finish().expect("a short file")
}

#[test]
fn the_events_are_a_table_and_a_text() {
    let playground = a_run();
    let table = export(&playground, Format::Csv);
    let mut reader = csv::Reader::from_reader(table.as_bytes());
    assert_eq!(reader.headers().unwrap(), vec!["seconds", "topic", "node", "detail", "event"]);
    let rows: Vec<[String; 5]> = reader.deserialize().map(Result::unwrap).collect();
    let shown: Vec<(String, bool)> =
        playground.sentences(0).map(|sentence| (sentence.text, sentence.detail)).collect();
    let read = rows.iter().map(|[.., detail, event]| (event.clone(), detail == "yes"));
    let read: Vec<(String, bool)> = read.skip(rows.len() - shown.len()).collect();
    assert_eq!(read, shown, "the last rows are what the event log shows");
    assert!(rows.len() > shown.len(), "and the earlier ones are there too");

    let has = |node: &str, words: &str| {
        rows.iter().any(|[_, _, about, _, event]| about == node && event.contains(words))
    };
    assert!(has("", r#"You sent `set "a, b" "say \"hi\""`"#), "commas and quotes come back");
    assert!(has("", "The network is split: n1 n2 | n3 n4 | n5."));
    let seconds = rows.iter().map(|[seconds, ..]| seconds.parse::<f64>().unwrap());
    assert!(seconds.is_sorted());

    let text = export(&playground, Format::Text);
    let plain = rows.iter().filter(|[_, _, _, detail, _]| detail == "no");
    let plain: Vec<String> = plain.map(|[at, .., event]| format!("{at} s  {event}")).collect();
    assert_eq!(text.lines().collect::<Vec<_>>(), plain);
}

/// An operation of Jepsen: type, function, process, value, client.
type Line<'a> = (String, String, i64, Edn<'a>, String);

fn line(text: &str) -> (i64, i64, Line<'_>) {
    let map = edn::read_string(text).expect("EDN");
    let get = |name: &'static str| map.get(&Edn::Key(name.into())).expect(name).clone();
    let number = |name| match get(name) {
        Edn::Int(number) => number,
        other => panic!("{name} is {other}"),
    };
    let word = |name| get(name).to_string().replace('"', "");
    let operation = (word("type"), word("f"), number("process"), get("value"), word("client"));
    (number("index"), number("time"), operation)
}

#[test]
fn each_key_has_a_history_as_jepsen_stores_it() {
    let text = export(&a_run(), Format::Jepsen);
    let mut seen = Vec::new();
    for (key, history) in Format::Jepsen.files(&text) {
        let (mut pending, mut crashed, mut last) = (BTreeMap::new(), BTreeSet::new(), 0);
        for (place, text) in (0..).zip(history.lines()) {
            let (index, time, (kind, function, process, value, client)) = line(text);
            assert_eq!(index, place);
            assert!(time >= last && time % 1_000 == 0, "nanoseconds: {text}");
            last = time;
            assert!(!crashed.contains(&process), "no process goes on after :info: {text}");
            if kind == ":invoke" {
                assert_eq!(
                    pending.insert(process, function.clone()),
                    None,
                    "one at a time: {text}"
                );
            } else {
                assert_eq!(pending.remove(&process).as_ref(), Some(&function), "{text}");
            }
            if kind == ":info" {
                crashed.insert(process);
            }
            seen.push(format!("{key}: {client} {kind} {function} {value}"));
        }
        assert!(
            is_register(&history.lines().map(line).map(|(.., line)| line).collect::<Vec<_>>()),
            "{history}"
        );
    }
    assert_eq!(
        seen,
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

/// Whether a history is linearizable as one register, by Jepsen's rules: the register begins as
/// `:not-found`, an `:ok` operation takes effect between its invocation and its completion, a
/// failed one never does, and an `:info` one may at any later time.
fn is_register(history: &[Line<'_>]) -> bool {
    /// An operation, from its beginning to its end; the value that it read or was given.
    struct Call<'a> {
        begins: usize,
        ends: usize,
        must: bool,
        function: &'a str,
        value: String,
    }
    let mut calls: Vec<Call<'_>> = Vec::new();
    for (begins, (kind, function, process, value, _)) in history.iter().enumerate() {
        if kind != ":invoke" {
            continue;
        }
        let is_end = |(_, other): &(usize, &Line<'_>)| other.2 == *process;
        let end = history.iter().enumerate().skip(begins + 1).find(is_end);
        let (ends, value, kind) = match end {
            Some((at, (kind, _, _, value, _))) if kind == ":ok" => (at, value, ":ok"),
            Some((_, (kind, ..))) if kind == ":fail" => continue,
            _ => (usize::MAX, value, ":info"),
        };
        calls.push(Call { begins, ends, must: kind == ":ok", function, value: value.to_string() });
    }
    /// Tries every order that the times allow.
    fn explains(calls: &[Call<'_>], done: &mut Vec<bool>, state: &str) -> bool {
        let open = |place: &usize| !done[*place];
        let places: Vec<usize> = (0..calls.len()).filter(open).collect();
        if places.iter().all(|place| !calls[*place].must) {
            return true;
        }
        let first_end = places.iter().map(|place| calls[*place].ends).min().unwrap_or(usize::MAX);
        places.iter().filter(|place| calls[**place].begins < first_end).any(|place| {
            let call = &calls[*place];
            let next = match call.function {
                ":write" => Some(call.value.clone()),
                ":read" => (call.value == state || !call.must).then(|| state.to_string()),
                _ => {
                    let pair = call.value.trim_matches(['[', ']']);
                    let (old, new) = pair.split_once(' ').expect("two values");
                    (old == state).then(|| new.to_string())
                }
            };
            done[*place] = true;
            let is_explained = next.is_some_and(|next| explains(calls, done, &next));
            done[*place] = false;
            is_explained
        })
    }
    explains(&calls, &mut vec![false; calls.len()], ":not-found")
}

#[test]
fn a_history_without_an_order_is_found_in_its_file() {
    let read = |value: &str| {
        format!(
            "{{:type :invoke, :f :write, :process 0, :time 0, :value \"blue\", :index 0, :client \
             \"you\"}}\n{{:type :ok, :f :write, :process 0, :time 1, :value \"blue\", :index 1, \
             :client \"you\"}}\n{{:type :invoke, :f :read, :process 0, :time 2, :value nil, \
             :index 2, :client \"you\"}}\n{{:type :ok, :f :read, :process 0, :time 3, :value \
             {value}, :index 3, :client \"you\"}}\n"
        )
    };
    for (value, is_right) in [("\"blue\"", true), (":not-found", false), ("\"red\"", false)] {
        let history = read(value);
        let lines: Vec<_> = history.lines().map(line).map(|(.., line)| line).collect();
        assert_eq!(is_register(&lines), is_right, "{value}");
    }
}

type Clock = BTreeMap<String, u64>;

/// The element-wise maximum of two vector clocks.
fn merged(one: &Clock, other: &Clock) -> Clock {
    let mut merged = one.clone();
    for (host, count) in other {
        let own = merged.entry(host.clone()).or_default();
        *own = (*own).max(*count);
    }
    merged
}

#[test]
fn shiviz_parses_the_messages_and_their_clocks_are_those_of_the_messages() {
    let text = export(&a_run(), Format::ShiViz);
    let head = text.lines().next().unwrap();
    assert_eq!(head.strip_prefix("Parser for ShiViz: "), Some(SHIVIZ_PARSER));
    let parser = Regex::new(SHIVIZ_PARSER).unwrap();
    let message = Regex::new(r"^\S+ s (sends|receives) (\S+ [0-9]+) (to|from) (\S+)$").unwrap();
    let mut clocks: BTreeMap<String, Clock> = BTreeMap::new();
    let mut under_way: BTreeMap<String, (String, String, Clock)> = BTreeMap::new();
    let (mut events, mut received, mut down) = (0, 0, BTreeSet::new());
    for event in parser.captures_iter(&text) {
        events += 1;
        let (host, what) = (event["host"].to_string(), &event["event"]);
        let clock: Clock = serde_json::from_str(&event["clock"]).expect("JSON");
        let mut expected = clocks.get(&host).cloned().unwrap_or_default();
        let parts = message.captures(what);
        if let Some(parts) = parts.as_ref().filter(|parts| &parts[1] == "receives") {
            let (from, to, sent) =
                under_way.remove(&parts[2]).expect("it was sent, and comes once");
            assert_eq!((from.as_str(), &to), (&parts[4], &host), "{what}");
            assert!(!down.contains(&host), "{host} is down: {what}");
            expected = merged(&expected, &sent);
            received += 1;
        }
        *expected.entry(host.clone()).or_default() += 1;
        assert_eq!(clock, expected, "{what}");
        if let Some(parts) = parts.filter(|parts| &parts[1] == "sends") {
            let sent = (host.clone(), parts[4].to_string(), clock.clone());
            under_way.insert(parts[2].to_string(), sent);
        }
        if what.contains(" is killed") {
            down.insert(host.clone());
        } else if what.contains(" restarts ") {
            down.remove(&host);
        }
        clocks.insert(host, clock);
    }
    assert_eq!(events * 2 + 2, text.lines().count(), "the parser finds every event");
    assert!(received > 500, "{received}");
    let hosts: Vec<&str> = clocks.keys().map(String::as_str).collect();
    assert_eq!(hosts, ["c2", "n1", "n2", "n3", "n4", "n5", "you"]);
}

#[test]
fn a_file_that_is_too_long_is_refused() {
    let export = a_run().export(Format::ShiViz).at_most(3 * 1024 * 1024 / 100);
    let why = export.finish().unwrap_err();
    assert_eq!(why, TooLong(3 * 1024 * 1024 / 100));
    assert!(TooLong(64 << 20).to_string().contains("larger than 64 MB"));
}

#[test]
fn the_program_prints_the_same() {
    let playground = a_run();
    let link = format!("http://localhost:8080/#{}", playground.bookmark().to_fragment());
    let kvorum = |arguments: &[&str]| binary::run(&[&["export"], arguments].concat());
    for format in Format::ALL {
        let output = kvorum(&[format.name(), &link]);
        assert!(output.status.success());
        let printed = String::from_utf8(output.stdout).unwrap();
        assert!(printed == export(&playground, format), "{format:?}");
    }
    let title = playground.title();
    let story = storyboard(&title, &playground.storyboard().finish());
    assert!(String::from_utf8(kvorum(&["storyboard", &link]).stdout).unwrap() == story);
    for picture in Picture::ALL {
        let (output, name) = (kvorum(&[picture.name(), &link]), picture.name());
        match picture.draw(&playground, &PictureOptions::default(), &title) {
            Ok(svg) => assert!(String::from_utf8(output.stdout).unwrap() == svg, "{name}"),
            Err(why) => {
                let stderr = String::from_utf8(output.stderr).unwrap();
                assert_eq!(stderr.trim_end(), format!("error: {why}"));
                assert_eq!(output.status.code(), Some(2), "{name}");
            }
        }
    }
    let refused = kvorum(&["pdf", &link]);
    let why = String::from_utf8(refused.stderr).unwrap();
    assert!(why.contains("text, csv, jepsen, shiviz, storyboard, stage"), "{why}");
}
