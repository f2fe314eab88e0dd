//! The ShiViz export, whose vector clocks are recomputed here from its messages.

use std::collections::{BTreeMap, BTreeSet};

use kvorum_playground::Format;
use kvorum_playground::formats::SHIVIZ_PARSER;
use regex::Regex;

use super::{export, sample_run};

type VectorClock = BTreeMap<String, u64>;

struct SentMessage {
    from: String,
    to: String,
    clock: VectorClock,
}

/// Raises each element of `clock` to at least its value in `other`.
fn merge_into(clock: &mut VectorClock, other: &VectorClock) {
    for (host, count) in other {
        let own = clock.entry(host.clone()).or_default();
        *own = (*own).max(*count);
    }
}

#[test]
fn the_header_gives_a_parser_that_matches_every_event() {
    let text = export(&sample_run(), Format::ShiViz);

    let header = text.lines().next().unwrap();
    assert_eq!(header.strip_prefix("Parser for ShiViz: "), Some(SHIVIZ_PARSER));

    // The header takes two lines, and so does each event.
    let event_count = Regex::new(SHIVIZ_PARSER).unwrap().find_iter(&text).count();
    assert_eq!(text.lines().count(), 2 + event_count * 2);
}

#[test]
fn vector_clocks_follow_the_messages_that_are_sent_and_received() {
    let text = export(&sample_run(), Format::ShiViz);
    let parser = Regex::new(SHIVIZ_PARSER).unwrap();
    let message_pattern =
        Regex::new(r"^\S+ s (?<verb>sends|receives) (?<id>\S+ [0-9]+) (to|from) (?<peer>\S+)$")
            .unwrap();

    let mut clocks: BTreeMap<String, VectorClock> = BTreeMap::new();
    let mut in_flight: BTreeMap<String, SentMessage> = BTreeMap::new();
    let mut down = BTreeSet::new();
    let mut received_count = 0;
    for event in parser.captures_iter(&text) {
        let host = event["host"].to_string();
        let description = &event["event"];
        let message = message_pattern.captures(description);
        let clock = clocks.entry(host.clone()).or_default();

        // Receiving a message merges the sender's clock into the receiver's.
        if let Some(message) = message.as_ref().filter(|message| &message["verb"] == "receives") {
            let sent = in_flight.remove(&message["id"]).expect("it was sent, and arrives once");
            assert_eq!((sent.from.as_str(), &sent.to), (&message["peer"], &host), "{description}");
            assert!(!down.contains(&host), "{host} is down: {description}");
            merge_into(clock, &sent.clock);
            received_count += 1;
        }

        // Every event advances its host's own element.
        *clock.entry(host.clone()).or_default() += 1;
        let exported: VectorClock = serde_json::from_str(&event["clock"]).expect("JSON");
        assert_eq!(exported, *clock, "{description}");

        if let Some(message) = message.filter(|message| &message["verb"] == "sends") {
            let to = message["peer"].to_string();
            let sent = SentMessage { from: host.clone(), to, clock: exported };
            in_flight.insert(message["id"].to_string(), sent);
        }
        if description.contains(" is killed") {
            down.insert(host);
        } else if description.contains(" restarts ") {
            down.remove(&host);
        }
    }

    assert!(received_count > 500, "{received_count}");
    let hosts: Vec<&str> = clocks.keys().map(String::as_str).collect();
    assert_eq!(hosts, ["c2", "n1", "n2", "n3", "n4", "n5", "you"]);
}
