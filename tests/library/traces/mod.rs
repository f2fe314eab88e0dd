//! Features of a trace: *Why?*, exports and links.

mod shared;
mod why;

use kvorum_trace::Observation;

/// Two runs of a real etcd, and two small traces with broken properties.
const KILLED: &str = include_str!("../../observed/leader_killed.trace");
const PARTITIONED: &str = include_str!("../../observed/leader_partitioned.trace");
const TWO_LEADERS: &str = include_str!("../../observed/two_leaders.trace");
const REPLACED: &str = include_str!("../../observed/entry_replaced.trace");

fn ended(text: &str) -> Observation {
    Observation::of_file(text).expect("a trace").at_end()
}

/// Builds a trace of three nodes. Each event comes a millisecond after the one before.
struct TraceBuilder {
    text: String,
    events: u64,
}

impl TraceBuilder {
    fn new() -> Self {
        let mut story = Self { text: String::new(), events: 0 };
        story.tell(r#""begun":{"engine":"test","heartbeat":50000,"election_timeout":150000,"latency":0,"system":"program"}"#);
        story.tell(r#""members":{"voters":[1,2,3],"learners":[]}"#);
        story
    }

    fn tell(&mut self, what: &str) -> &mut Self {
        self.text += &format!("{{\"at\":{},\"what\":{{{what}}}}}\n", self.events * 1_000);
        self.events += 1;
        self
    }

    fn does(&mut self, action: &str) -> &mut Self {
        self.tell(&format!(r#""done":{{"action":"{action}"}}"#))
    }

    /// A message is sent, and arrives. `more` has its other fields, each after a comma.
    fn mail(&mut self, (from, to): (u32, u32), kind: &str, term: u64, more: &str) -> &mut Self {
        let (id, at) = (self.events, self.events * 1_000);
        let message = format!(r#"{{"kind":"{kind}","term":{term}{more}}}"#);
        self.tell(&format!(
            r#""sent":{{"id":{id},"from":{from},"to":{to},"arrives_at":{at},"message":{message}}}"#
        ));
        self.tell(&format!(r#""over":{{"id":{id},"fate":"arrived"}}"#))
    }

    fn elects(&mut self, leader: u32, voter: u32, term: u64) -> &mut Self {
        self.mail((leader, voter), "Vote", term, "").mail((voter, leader), "VoteResp", term, "");
        self.mail((leader, voter), "Heartbeat", term, "")
    }

    fn asks(&mut self, request: u64, action: &str, to: u32) -> &mut Self {
        self.tell(&format!(
            r#""asked":{{"request":{request},"action":"{action}","to":{to},"arrives_at":0}}"#
        ))
    }

    fn answers(&mut self, request: u64, answer: &str) -> &mut Self {
        self.tell(&format!(r#""replied":{{"request":{request},"arrives_at":0}}"#));
        self.tell(&format!(r#""answered":{{"request":{request},"answer":{answer}}}"#))
    }
}
