//! Maelstrom's services: three stores and a counter that nodes can ask, and that never fail.
//!
//! `lin-kv` is linearizable. `seq-kv` may answer from the past, but never goes back for the same
//! sender. `lww-kv` has two replicas, of which a random one answers. Keys and values are
//! canonical JSON.

use std::collections::{BTreeMap, VecDeque};

use kvorum_determinism::rng::Rng;
use serde_json::json;
use serde_json::value::RawValue;

use super::lossless_json;
use super::protocol::{NO_SUCH_KEY, NOT_SUPPORTED, OTHER_VALUE};

/// How many of its latest states `seq-kv` may answer from.
const SEQUENTIAL_STATES: usize = 32;

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Service {
    LinKv,
    SeqKv,
    LwwKv,
    LinTso,
}

impl Service {
    pub(super) fn named(name: &str) -> Option<Self> {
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
    /// How often `seq-kv` has answered with a value that was outdated.
    pub(super) fn stale_answers(&self) -> u64 {
        self.sequential.stale_answers
    }

    /// The body of the answer to a request of `sender`.
    pub(super) fn answer(
        &mut self,
        service: Service,
        sender: &str,
        body: &RawValue,
        rng: &mut Rng,
    ) -> String {
        let mut request = Request(lossless_json::fields(body));
        let mut fields = match service {
            Service::LinTso if request.kind() == "ts" => {
                self.next_timestamp += 1;
                format!(r#""type":"ts_ok","ts":{}"#, self.next_timestamp - 1)
            }
            Service::LinTso => unsupported(),
            Service::LinKv => {
                let (answer, new) = request.execute(self.linearizable.get(request.key()));
                self.linearizable.extend(new.map(|new| (request.key().to_owned(), new)));
                answer
            }
            Service::SeqKv => self.sequential.answer(sender, &request, rng),
            Service::LwwKv => {
                // Maelstrom's `lww-kv` does not know this field.
                request.0.remove("create_if_not_exists");
                let [from, to, answering] = [(); 3].map(|()| rng.range(0..=1) as usize);
                if let Ok([from, to]) = self.replicas.get_disjoint_mut([from, to]) {
                    to.merge(from);
                }
                self.replicas[answering].answer(&request)
            }
        };
        fields.extend(request.0.get("msg_id").map(|id| format!(r#","in_reply_to":{id}"#)));
        format!("{{{fields}}}")
    }
}

/// The fields of a request.
struct Request(BTreeMap<String, String>);

impl Request {
    fn field(&self, name: &str) -> &str {
        self.0.get(name).map_or("null", String::as_str)
    }

    fn kind(&self) -> &str {
        self.field("type").trim_matches('"')
    }

    fn key(&self) -> &str {
        self.field("key")
    }

    /// Returns the fields of the answer, and the key's new value if it is written.
    fn execute(&self, value: Option<&String>) -> (String, Option<String>) {
        let creates = self.field("create_if_not_exists") == "true";
        let missing = || (error(NO_SUCH_KEY, "the key does not exist"), None);
        match (self.kind(), value) {
            ("read", Some(value)) => (format!(r#""type":"read_ok","value":{value}"#), None),
            ("read", None) => missing(),
            ("cas", None) if !creates => missing(),
            ("cas", Some(value)) if value != self.field("from") => {
                (error(OTHER_VALUE, &format!("the key has the value {value}")), None)
            }
            ("cas", _) => (r#""type":"cas_ok""#.into(), Some(self.field("to").into())),
            ("write", _) => (r#""type":"write_ok""#.into(), Some(self.field("value").into())),
            _ => (unsupported(), None),
        }
    }
}

fn error(code: u64, text: &str) -> String {
    format!(r#""type":"error","code":{code},"text":{}"#, json!(text))
}

fn unsupported() -> String {
    error(NOT_SUPPORTED, "this service doesn't support that request type")
}

/// `seq-kv`. Its states are numbered by the updates that led to them.
#[derive(Default)]
struct SequentialStore {
    values: BTreeMap<String, String>,
    latest: u64,
    /// The key and the former value of each recent update, the oldest first.
    undo_log: VecDeque<(String, Option<String>)>,
    /// The state that each sender has last seen.
    seen: BTreeMap<String, u64>,
    stale_answers: u64,
}

impl SequentialStore {
    /// A request that changes nothing in a random recent state is answered from it. Any other meets
    /// the latest state.
    fn answer(&mut self, sender: &str, request: &Request, rng: &mut Rng) -> String {
        let (key, oldest) = (request.key(), self.latest - self.undo_log.len() as u64);
        let seen = self.seen.entry(sender.to_owned()).or_default();
        *seen = rng.range(oldest.max(*seen)..=self.latest);
        let current = self.values.get(key);
        let mut later = self.undo_log.iter().skip((*seen - oldest) as usize);
        let past = later
            .find(|(changed, _)| changed == key)
            .map_or(current, |(_, former)| former.as_ref());
        let (answer, new) = request.execute(past);
        if new.is_none() || new.as_ref() == past {
            self.stale_answers += u64::from(past != current);
            return answer;
        }
        let (answer, new) = request.execute(current);
        self.undo_log.push_back((key.to_owned(), current.cloned()));
        if self.undo_log.len() == SEQUENTIAL_STATES {
            self.undo_log.pop_front();
        }
        self.values.extend(new.map(|new| (key.to_owned(), new)));
        self.latest += 1;
        *seen = self.latest;
        answer
    }
}

/// One replica of `lww-kv`.
#[derive(Default)]
struct Replica {
    /// A Lamport clock.
    clock: u64,
    /// Each key's value with the time of its write. The greater pair wins.
    values: BTreeMap<String, (u64, String)>,
    /// The keys that were written here since the other replica has last merged this one.
    unmerged: Vec<String>,
}

impl Replica {
    fn answer(&mut self, request: &Request) -> String {
        let (answer, new) = request.execute(self.values.get(request.key()).map(|(_, value)| value));
        if let Some(new) = new {
            self.clock += 1;
            self.values.insert(request.key().to_owned(), (self.clock, new));
            self.unmerged.push(request.key().to_owned());
        }
        answer
    }

    fn merge(&mut self, other: &mut Self) {
        self.clock = self.clock.max(other.clock);
        for key in other.unmerged.drain(..) {
            let newer = other.values.get(&key).filter(|value| Some(*value) > self.values.get(&key));
            self.values.extend(newer.cloned().map(|newer| (key, newer)));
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
            services.answer(service, sender, &body, &mut rng)
        }
    }

    const READ: &str = r#""type":"read","key":"k""#;

    fn write(value: u64) -> String {
        format!(r#""type":"write","key":"k","value":{value}"#)
    }

    fn value(answer: &str) -> Option<u64> {
        serde_json::from_str::<Value>(answer).unwrap()["value"].as_u64()
    }

    #[test]
    fn seq_kv_is_stale_for_others_and_never_goes_back() {
        let mut ask = client(Service::SeqKv);
        for written in 0..100 {
            ask("n1", &write(written));
            assert_eq!(value(&ask("n1", READ)), Some(written));
        }
        let reads: Vec<_> = (0..50).map(|_| value(&ask("n2", READ)).unwrap()).collect();
        assert!(reads.is_sorted() && (68..99).contains(&reads[0]) && reads[49] == 99, "{reads:?}");
        ask("n3", r#""type":"write","key":"other","value":1"#);
        assert_eq!(value(&ask("n3", READ)), Some(99));
    }

    #[test]
    fn only_outdated_answers_of_seq_kv_count_as_stale() {
        let (mut services, mut rng) = (Services::default(), Rng::new(1, 0));
        let mut ask = |sender, fields: &str| {
            let body = RawValue::from_string(format!("{{{fields}}}")).unwrap();
            value(&services.answer(Service::SeqKv, sender, &body, &mut rng))
        };
        let mut outdated = 0;
        for written in 0..50 {
            ask("n1", &write(written));
            outdated += u64::from(ask("n2", READ) != Some(written));
        }
        assert!((1..50).contains(&outdated), "{outdated}");
        assert_eq!(services.stale_answers(), outdated);
    }

    #[test]
    fn lww_kv_goes_back_and_forth_until_it_converges() {
        let mut ask = client(Service::LwwKv);
        let create = r#""type":"cas","key":"k","from":0,"to":1,"create_if_not_exists":true"#;
        assert!(ask("n1", create).contains(r#""code":20"#));
        let misses_own_write = |written: &u64| {
            ask("n1", &write(*written));
            value(&ask("n1", READ)) != Some(*written)
        };
        assert!((0..50).filter(misses_own_write).count() > 0);
        let last: BTreeSet<_> = (0..100).map(|_| value(&ask("n1", READ))).skip(50).collect();
        assert_eq!(last.len(), 1);
    }

    #[test]
    fn lin_kv_keeps_all_digits_and_timestamps_begin_at_zero() {
        let mut ask = client(Service::LinKv);
        ask("n1", r#""type":"write","key":"k","value":18446744073709551617"#);
        let cas = r#""type":"cas","key":"k","from":18446744073709551618,"to":1"#;
        assert!(ask("n2", cas).contains(r#""code":22"#));
        assert_eq!(ask("n2", READ), r#"{"type":"read_ok","value":18446744073709551617}"#);
        let answer = client(Service::LinTso)("n1", r#""type":"ts","msg_id":7"#);
        assert_eq!(answer, r#"{"type":"ts_ok","ts":0,"in_reply_to":7}"#);
    }
}
