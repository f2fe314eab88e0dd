//! Features of a trace: *Why?*, exports and links.

mod sharing;
mod why;

use kvorum_trace::Observation;

/// Two runs of a real etcd, and two small traces with broken properties.
const KILLED: &str = include_str!("../../observed/leader_killed.trace");
const PARTITIONED: &str = include_str!("../../observed/leader_partitioned.trace");
const TWO_LEADERS: &str = include_str!("../../observed/two_leaders.trace");
const REPLACED: &str = include_str!("../../observed/entry_replaced.trace");

fn open_at_end(text: &str) -> Observation {
    Observation::of_file(text).expect("a trace").at_end()
}

/// Builds a trace of three nodes. Each event comes a millisecond after the one before.
struct TraceBuilder {
    text: String,
    events: u64,
}

impl TraceBuilder {
    fn new() -> Self {
        let mut builder = Self { text: String::new(), events: 0 };
        builder.event(r#""begun":{"engine":"test","heartbeat":50000,"election_timeout":150000,"latency":0,"system":"program"}"#);
        builder.event(r#""members":{"voters":[1,2,3],"learners":[]}"#);
        builder
    }

    fn event(&mut self, what: &str) -> &mut Self {
        self.text += &format!("{{\"at\":{},\"what\":{{{what}}}}}\n", self.events * 1_000);
        self.events += 1;
        self
    }

    fn action(&mut self, action: &str) -> &mut Self {
        self.event(&format!(r#""done":{{"action":"{action}"}}"#))
    }

    /// A message is sent, and arrives. `extra_fields` is JSON with a comma before each field.
    fn message(
        &mut self,
        (from, to): (u32, u32),
        kind: &str,
        term: u64,
        extra_fields: &str,
    ) -> &mut Self {
        let (id, at) = (self.events, self.events * 1_000);
        let message = format!(r#"{{"kind":"{kind}","term":{term}{extra_fields}}}"#);
        self.event(&format!(
            r#""sent":{{"id":{id},"from":{from},"to":{to},"arrives_at":{at},"message":{message}}}"#
        ));
        self.event(&format!(r#""over":{{"id":{id},"fate":"arrived"}}"#))
    }

    /// `leader` wins the vote of `voter` and sends it a heartbeat.
    fn election(&mut self, leader: u32, voter: u32, term: u64) -> &mut Self {
        self.message((leader, voter), "Vote", term, "").message(
            (voter, leader),
            "VoteResp",
            term,
            "",
        );
        self.message((leader, voter), "Heartbeat", term, "")
    }

    fn request(&mut self, request: u64, action: &str, to: u32) -> &mut Self {
        self.event(&format!(
            r#""asked":{{"request":{request},"action":"{action}","to":{to},"arrives_at":0}}"#
        ))
    }

    fn response(&mut self, request: u64, answer: &str) -> &mut Self {
        self.event(&format!(r#""replied":{{"request":{request},"arrives_at":0}}"#));
        self.event(&format!(r#""answered":{{"request":{request},"answer":{answer}}}"#))
    }
}
