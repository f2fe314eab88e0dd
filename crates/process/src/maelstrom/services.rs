//! Implements Maelstrom's services, which nodes can send requests to and which never fail.
//!
//! - `lin-kv` is a linearizable key-value store.
//! - `seq-kv` is sequentially consistent. It may respond from an old state, but never from one
//!   that's older than the same sender has already seen.
//! - `lww-kv` is a last-write-wins store with two replicas, either of which may respond.
//! - `lin-tso` hands out increasing timestamps.
//!
//! Keys and values are stored as canonical JSON text, so they can be compared as strings.

use std::collections::{BTreeMap, VecDeque};

use kvorum_determinism::rng::Rng;
use serde_json::json;
use serde_json::value::RawValue;

use super::lossless_json;
use super::protocol::{NO_SUCH_KEY, NOT_SUPPORTED, PRECONDITION_FAILED};

/// How many of its latest states `seq-kv` may respond from.
const MAX_SEQUENTIAL_STATES: usize = 32;

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Service {
    LinKv,
    SeqKv,
    LwwKv,
    LinTso,
}

impl Service {
    pub(super) fn from_name(name: &str) -> Option<Self> {
        match name {
            "lin-kv" => Some(Self::LinKv),
            "seq-kv" => Some(Self::SeqKv),
            "lww-kv" => Some(Self::LwwKv),
            "lin-tso" => Some(Self::LinTso),
            _ => None,
        }
    }
}

/// The state of all services.
#[derive(Default)]
pub(super) struct Services {
    linearizable: BTreeMap<String, String>,
    sequential: SequentialStore,
    replicas: [Replica; 2],
    next_timestamp: u64,
}

impl Services {
    /// How many responses from `seq-kv` were based on an outdated value.
    pub(super) fn stale_responses(&self) -> u64 {
        self.sequential.stale_responses
    }

    /// Executes a request from `sender`, and returns the JSON body of the response.
    pub(super) fn respond(
        &mut self,
        service: Service,
        sender: &str,
        body: &RawValue,
        rng: &mut Rng,
    ) -> String {
        let mut request = Request { fields: lossless_json::fields(body) };
        let response = match service {
            Service::LinTso => self.respond_lin_tso(&request),
            Service::LinKv => self.respond_lin_kv(&request),
            Service::SeqKv => self.sequential.respond(sender, &request, rng),
            Service::LwwKv => {
                // Maelstrom's `lww-kv` doesn't support this option.
                request.fields.remove("create_if_not_exists");
                self.respond_lww_kv(&request, rng)
            }
        };

        match request.fields.get("msg_id") {
            Some(id) => format!(r#"{{{response},"in_reply_to":{id}}}"#),
            None => format!("{{{response}}}"),
        }
    }

    fn respond_lin_tso(&mut self, request: &Request) -> ResponseFields {
        if request.kind() != "ts" {
            return unsupported_response();
        }

        let timestamp = self.next_timestamp;
        self.next_timestamp += 1;
        format!(r#""type":"ts_ok","ts":{timestamp}"#)
    }

    fn respond_lin_kv(&mut self, request: &Request) -> ResponseFields {
        let (response, new_value) = request.evaluate(self.linearizable.get(request.key()));
        if let Some(value) = new_value {
            self.linearizable.insert(request.key().to_owned(), value);
        }
        response
    }

    /// Lets a random replica respond. Half of the time, one replica first catches up with the
    /// other, so that they eventually converge.
    fn respond_lww_kv(&mut self, request: &Request, rng: &mut Rng) -> ResponseFields {
        let mut random_replica = || rng.range(0..=1) as usize;
        let source = random_replica();
        let target = random_replica();
        let responder = random_replica();

        if let Ok([source, target]) = self.replicas.get_disjoint_mut([source, target]) {
            target.merge_from(source);
        }
        self.replicas[responder].respond(request)
    }
}

/// The fields of a response as JSON text. The braces are left off so that `in_reply_to` can be
/// added.
type ResponseFields = String;

struct Request {
    /// Each field's value is canonical JSON text.
    fields: BTreeMap<String, String>,
}

impl Request {
    /// Returns a field as JSON text, treating a missing field as `null`.
    fn field(&self, name: &str) -> &str {
        self.fields.get(name).map_or("null", String::as_str)
    }

    fn kind(&self) -> &str {
        self.field("type").trim_matches('"')
    }

    fn key(&self) -> &str {
        self.field("key")
    }

    /// Works out what this request does if its key currently has `value`. Returns the response,
    /// along with the key's new value if the request writes one.
    fn evaluate(&self, value: Option<&String>) -> (ResponseFields, Option<String>) {
        let may_create = self.field("create_if_not_exists") == "true";
        let no_such_key = || (error_response(NO_SUCH_KEY, "the key does not exist"), None);

        match (self.kind(), value) {
            ("read", Some(value)) => (format!(r#""type":"read_ok","value":{value}"#), None),
            ("read", None) => no_such_key(),
            ("cas", None) if !may_create => no_such_key(),
            ("cas", Some(value)) if value != self.field("from") => {
                let text = format!("the key has the value {value}");
                (error_response(PRECONDITION_FAILED, &text), None)
            }
            ("cas", _) => (r#""type":"cas_ok""#.into(), Some(self.field("to").into())),
            ("write", _) => (r#""type":"write_ok""#.into(), Some(self.field("value").into())),
            _ => (unsupported_response(), None),
        }
    }
}

fn error_response(code: u64, text: &str) -> ResponseFields {
    format!(r#""type":"error","code":{code},"text":{}"#, json!(text))
}

fn unsupported_response() -> ResponseFields {
    error_response(NOT_SUPPORTED, "this service doesn't support that request type")
}

/// The `seq-kv` service. Each update creates a new version of the store, and an undo log makes it
/// possible to read recent versions.
#[derive(Default)]
struct SequentialStore {
    values: BTreeMap<String, String>,
    latest_version: u64,
    /// The recent updates, oldest first.
    undo_log: VecDeque<Update>,
    /// The newest version that each sender has seen.
    seen_versions: BTreeMap<String, u64>,
    stale_responses: u64,
}

struct Update {
    key: String,
    old_value: Option<String>,
}

impl SequentialStore {
    /// Responds from a random recent version, but no older than the sender has already seen. If the
    /// request would change that version, it runs against the latest version instead.
    fn respond(&mut self, sender: &str, request: &Request, rng: &mut Rng) -> ResponseFields {
        let seen_version = self.seen_versions.get(sender).copied().unwrap_or_default();
        let mut version = rng.range(self.oldest_version().max(seen_version)..=self.latest_version);

        let past_value = self.value_at(request.key(), version);
        let (mut response, new_value) = request.evaluate(past_value);
        let changes_value = new_value.is_some() && new_value.as_ref() != past_value;

        if changes_value {
            response = self.update(request);
            version = self.latest_version;
        } else if past_value != self.values.get(request.key()) {
            self.stale_responses += 1;
        }

        self.seen_versions.insert(sender.to_owned(), version);
        response
    }

    fn oldest_version(&self) -> u64 {
        self.latest_version - self.undo_log.len() as u64
    }

    /// Returns the value that `key` had in a recent version, which is the value that the key's next
    /// update replaced.
    fn value_at(&self, key: &str, version: u64) -> Option<&String> {
        let earlier_updates = (version - self.oldest_version()) as usize;
        match self.undo_log.iter().skip(earlier_updates).find(|update| update.key == key) {
            Some(next_update) => next_update.old_value.as_ref(),
            None => self.values.get(key),
        }
    }

    /// Runs a request against the latest version. This creates a new version even if it fails.
    fn update(&mut self, request: &Request) -> ResponseFields {
        let key = request.key();
        let old_value = self.values.get(key).cloned();
        let (response, new_value) = request.evaluate(old_value.as_ref());

        self.undo_log.push_back(Update { key: key.to_owned(), old_value });
        if self.undo_log.len() == MAX_SEQUENTIAL_STATES {
            self.undo_log.pop_front();
        }

        if let Some(value) = new_value {
            self.values.insert(key.to_owned(), value);
        }
        self.latest_version += 1;
        response
    }
}

/// One of the two replicas of `lww-kv`.
#[derive(Default)]
struct Replica {
    /// A Lamport clock.
    clock: u64,
    /// The time of each key's last write, and its value. In a merge, the greater pair wins.
    values: BTreeMap<String, (u64, String)>,
    /// The keys that have been written here since the other replica last caught up with this one.
    unmerged_keys: Vec<String>,
}

impl Replica {
    fn respond(&mut self, request: &Request) -> ResponseFields {
        let key = request.key();
        let old_value = self.values.get(key).map(|(_, value)| value);
        let (response, new_value) = request.evaluate(old_value);

        if let Some(value) = new_value {
            self.clock += 1;
            self.values.insert(key.to_owned(), (self.clock, value));
            self.unmerged_keys.push(key.to_owned());
        }
        response
    }

    /// Catches up with the other replica's recent writes, keeping the later write for each key.
    fn merge_from(&mut self, other: &mut Self) {
        self.clock = self.clock.max(other.clock);

        for key in other.unmerged_keys.drain(..) {
            if let Some(theirs) = other.values.get(&key)
                && self.values.get(&key).is_none_or(|ours| theirs > ours)
            {
                self.values.insert(key, theirs.clone());
            }
        }
    }
}

#[cfg(test)]
mod tests {
    use std::collections::BTreeSet;

    use serde_json::Value;

    use super::*;

    /// Returns a function that sends the fields of a request, and returns the answer's text.
    fn client(service: Service) -> impl FnMut(&str, &str) -> String {
        let (mut services, mut rng) = (Services::default(), Rng::new(1, 0));
        move |sender, fields| {
            let body = RawValue::from_string(format!("{{{fields}}}")).unwrap();
            services.respond(service, sender, &body, &mut rng)
        }
    }

    const READ: &str = r#""type":"read","key":"k""#;

    fn write(value: u64) -> String {
        format!(r#""type":"write","key":"k","value":{value}"#)
    }

    fn error_code_in(response: &str) -> Option<u64> {
        serde_json::from_str::<Value>(response).unwrap()["code"].as_u64()
    }

    fn value_in(answer: &str) -> Option<u64> {
        serde_json::from_str::<Value>(answer).unwrap()["value"].as_u64()
    }

    #[test]
    fn seq_kv_reads_can_be_stale_but_never_go_backward() {
        let mut send = client(Service::SeqKv);

        // n1 always reads its own writes.
        for written in 0..100 {
            send("n1", &write(written));
            assert_eq!(value_in(&send("n1", READ)), Some(written));
        }

        // n2 starts a little behind, and catches up.
        let reads: Vec<_> = (0..50).map(|_| value_in(&send("n2", READ)).unwrap()).collect();
        assert!(reads.is_sorted() && (68..99).contains(&reads[0]) && reads[49] == 99, "{reads:?}");

        // Writing any key brings a client up to date.
        send("n3", r#""type":"write","key":"other","value":1"#);
        assert_eq!(value_in(&send("n3", READ)), Some(99));
    }

    #[test]
    fn seq_kv_counts_exactly_the_outdated_responses_as_stale() {
        let (mut services, mut rng) = (Services::default(), Rng::new(1, 0));
        let mut send = |sender, fields: &str| {
            let body = RawValue::from_string(format!("{{{fields}}}")).unwrap();
            value_in(&services.respond(Service::SeqKv, sender, &body, &mut rng))
        };

        let mut outdated = 0;
        for written in 0..50 {
            send("n1", &write(written));
            if send("n2", READ) != Some(written) {
                outdated += 1;
            }
        }

        assert!((1..50).contains(&outdated), "{outdated}");
        assert_eq!(services.stale_responses(), outdated);
    }

    #[test]
    fn lww_kv_can_miss_a_clients_own_write_but_converges() {
        let mut send = client(Service::LwwKv);

        // This service ignores `create_if_not_exists`. Error 20 means that the key is missing.
        let create = r#""type":"cas","key":"k","from":0,"to":1,"create_if_not_exists":true"#;
        assert_eq!(error_code_in(&send("n1", create)), Some(20));

        let misses_own_write = |written: &u64| {
            send("n1", &write(*written));
            value_in(&send("n1", READ)) != Some(*written)
        };
        assert!((0..50).filter(misses_own_write).count() > 0);

        // After 50 more reads, every replica returns the same value.
        let last: BTreeSet<_> = (0..100).map(|_| value_in(&send("n1", READ))).skip(50).collect();
        assert_eq!(last.len(), 1);
    }

    #[test]
    fn lin_kv_compares_and_returns_large_integers_exactly() {
        let mut send = client(Service::LinKv);
        send("n1", r#""type":"write","key":"k","value":18446744073709551617"#);

        // As an `f64`, this would equal the stored value. Error 22 means that they differ.
        let cas = r#""type":"cas","key":"k","from":18446744073709551618,"to":1"#;
        assert_eq!(error_code_in(&send("n2", cas)), Some(22));
        assert_eq!(send("n2", READ), r#"{"type":"read_ok","value":18446744073709551617}"#);
    }

    #[test]
    fn lin_tso_timestamps_start_at_zero() {
        let answer = client(Service::LinTso)("n1", r#""type":"ts","msg_id":7"#);

        assert_eq!(answer, r#"{"type":"ts_ok","ts":0,"in_reply_to":7}"#);
    }
}
