//! A run's events for other programs to read, one JSON object per line: the input, the messages
//! sent, and the event log's sentences.
//!
//! The nodes' states are deliberately omitted: sentences and messages show an event's effects, and
//! the digest distinguishes two runs.

use std::collections::BTreeMap;

use kvorum_sim::cluster::{Cluster, FieldValue, Flight, NextEvent};
use serde::Serialize;

/// The description of an event, captured before it is processed.
#[derive(Serialize)]
pub(crate) struct Event {
    at_us: u64,
    kind: &'static str,
    #[serde(skip_serializing_if = "Option::is_none")]
    node: Option<String>,
    #[serde(skip_serializing_if = "Option::is_none")]
    request: Option<u64>,
    #[serde(skip_serializing_if = "Option::is_none")]
    message: Option<Mail>,
}

#[derive(Serialize)]
struct Mail {
    id: u64,
    kind: String,
    from: String,
    to: String,
    sent_at_us: u64,
    arrives_at_us: u64,
    /// Why it never arrives, if it does not.
    #[serde(skip_serializing_if = "Option::is_none")]
    lost: Option<String>,
    fields: BTreeMap<&'static str, FieldValue>,
}

/// One line: an event or an action, and its effects.
#[derive(Serialize)]
struct Line<'a> {
    #[serde(skip_serializing_if = "Option::is_none")]
    events: Option<u64>,
    #[serde(flatten)]
    event: Option<Event>,
    #[serde(skip_serializing_if = "Vec::is_empty")]
    sends: Vec<Mail>,
    #[serde(skip_serializing_if = "<[_]>::is_empty")]
    told: &'a [String],
    digest: String,
}

impl Event {
    /// The next event of a cluster.
    pub(crate) fn next(cluster: &mut Cluster) -> Option<Self> {
        let (at, upcoming) = cluster.upcoming()?;
        let (kind, node, request, mail) = match upcoming {
            NextEvent::Timer(node) => ("timer", Some(node.to_string()), None, None),
            NextEvent::Mail(flight) => ("message", receiver(flight), None, Some(flight)),
            NextEvent::Fsync(node) => ("fsync", Some(node.to_string()), None, None),
            NextEvent::Inbox { node, mail } => ("inbox", Some(node.to_string()), None, mail),
            NextEvent::ClientTimer(request) => ("client-timer", None, Some(request.0), None),
            NextEvent::Chaos => ("chaos", None, None, None),
            NextEvent::Turn(client) => ("turn", Some(client.to_string()), None, None),
        };
        let message = mail.map(Mail::of);
        Some(Self { at_us: at.as_micros(), kind, node, request, message })
    }
}

fn receiver(flight: &Flight) -> Option<String> {
    flight.lost.is_none().then(|| flight.to.to_string())
}

impl Mail {
    fn of(flight: &Flight) -> Self {
        Self {
            id: flight.id.0,
            kind: flight.body.kind().to_string(),
            from: flight.from.to_string(),
            to: flight.to.to_string(),
            sent_at_us: flight.sent_at.as_micros(),
            arrives_at_us: flight.arrives_at.as_micros(),
            lost: flight.lost.map(|loss| loss.to_string()),
            fields: flight.body.fields().into_iter().collect(),
        }
    }
}

/// The line for a processed event, or for an action if `event` is `None`. It lists the messages
/// after the first `sent`, and the sentences `told`.
pub(crate) fn line(event: Option<Event>, cluster: &Cluster, sent: u64, told: &[String]) -> String {
    let network = cluster.network();
    let mut sends: Vec<Mail> =
        network.flights().filter(|flight| flight.id.0 > sent).map(Mail::of).collect();
    sends.sort_unstable_by_key(|mail| mail.id);
    let events = event.is_some().then(|| cluster.events());
    let line = Line { events, event, sends, told, digest: cluster.digest().to_string() };
    // Can't fail: a line contains only numbers and strings.
    serde_json::to_string(&line).unwrap_or_default()
}

/// The line for a script's command or output.
pub(crate) fn note(kind: &'static str, text: &str) -> String {
    serde_json::to_string(&BTreeMap::from([(kind, text)])).unwrap_or_default()
}
