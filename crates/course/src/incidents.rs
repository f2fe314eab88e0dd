//! Public failures of Raft systems, retold as the scripts of `content/incidents/`.
//!
//! A script begins with its title, and with fields such as `# Rule: no-op`, which `docs/dev/content.md` lists. As
//! written, a script passes. It shows its failure once the rules that it names are switched off.

use kvorum_determinism::time::RealTime;
use kvorum_playground::formats::Bookmark;
use kvorum_playground::{Archive, Introduction, Speed};
use kvorum_raft::Rule;
use kvorum_script::Runner;
use kvorum_script::recording::Instant;

use crate::file::heading;

/// The real time that it takes to watch an incident.
const PLAYBACK_TIME: RealTime = RealTime::from_secs(20);

/// The comment that ends the set-up, in the scripts that have a long one.
const END_OF_SET_UP: &str = "# The incident.";

/// A public failure of a system that uses Raft.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Incident {
    /// The name of its file.
    pub id: &'static str,
    text: &'static str,
}

macro_rules! incidents {
    ($($id:literal),* $(,)?) => {
        &[$(Incident { id: $id, text: include_str!(concat!("../../../content/incidents/", $id, ".kvorum")) }),*]
    };
}

/// All incidents: eight of well-known systems, then the others by name.
pub const INCIDENTS: &[Incident] = incidents![
    "cloudflare-broken-switch",
    "kubernetes-deleted-pod-returns",
    "etcd-old-leader-reads",
    "consul-two-servers",
    "redisraft-isolated-leader-removes",
    "nats-deferred-fsync",
    "cockroachdb-deaf-leader",
    "tikv-lease-and-drift",
    "akka-raft-gap-in-log",
    "c5-deaf-node",
    "canonical-raft-unseeded-timeouts",
    "clickhouse-keeper-slow-snapshot",
    "cockroachdb-rebalance",
    "consul-dead-servers-count",
    "consul-follower-returns",
    "copycat-change-before-commit",
    "curvine-retry-after-failover",
    "etcd-mistyped-member",
    "etcd-paused-leader-reads",
    "etcd-single-node-durability",
    "liferaft-shorter-log-wins",
    "logcabin-old-term-commit",
    "nats-empty-disk-votes",
    "nats-one-power-failure",
    "noraft-older-term-wins",
    "openraft-old-leader-blocks",
    "pysyncobj-vote-not-saved",
    "ra-old-leader-applies",
    "redisraft-no-no-op",
    "seaweedfs-minority-elects",
    "sofa-jraft-lease-and-election",
    "summitdb-failed-write-applies",
    "willemt-raft-reboot",
];

impl Incident {
    pub fn title(&self) -> &'static str {
        heading(self.text, 0)
    }

    /// The system and the year of the report: `etcd, 2014`.
    pub fn system(&self) -> String {
        self.field("System").unwrap_or_default()
    }

    /// A summary of the report.
    pub fn report(&self) -> String {
        self.field("Report").unwrap_or_default()
    }

    /// The address of the report.
    pub fn source(&self) -> String {
        self.field("Source").unwrap_or_default()
    }

    /// The rules that prevent it; none if only a practice of operators does.
    pub fn rules(&self) -> Vec<Rule> {
        self.field("Rule").unwrap_or_default().split(", ").filter_map(Rule::named).collect()
    }

    /// A field of the script's header. Indented comments continue it.
    fn field(&self, name: &str) -> Option<String> {
        let (_, rest) = self.text.split_once(&format!("\n# {name}: "))?;
        let more = rest.lines().skip(1).map_while(|line| line.strip_prefix("#   "));
        Some(rest.lines().take(1).chain(more).collect::<Vec<_>>().join(" "))
    }

    /// The script with its rules switched off, so that it goes wrong as reported.
    pub(crate) fn failing_script(&self) -> String {
        let mut lines = Vec::new();
        for line in self.text.lines() {
            lines.push(line.to_string());
            if line.starts_with("cluster ") {
                lines.extend(self.rules().iter().map(|rule| format!("rule {rule} off")));
            }
        }
        lines.join("\n")
    }

    /// The run to open. It is recorded up to the failure, and paused after the set-up.
    pub fn archive(&self) -> Archive {
        let script = self.failing_script();
        let (set_up, incident) = script.split_once(END_OF_SET_UP).unwrap_or(("", &script));
        let mut runner = Runner::default();
        let instant =
            |runner: &Runner| Instant { events: runner.run().cluster().events(), at: runner.now() };
        // A script stops at its first unmet expectation, and that is the failure to show.
        let _ = runner.run_script(set_up);
        let (shown, done) = (instant(&runner), runner.done().len());
        let _ = runner.run_script(incident);
        let end = instant(&runner);
        let mut archive = Archive::from(Bookmark {
            done: Some(done),
            speed: Speed::passing(end.at.since(shown.at), PLAYBACK_TIME),
            introduction: Introduction::new(self.title(), &self.note()),
            shown,
            digest: None,
            ..Bookmark::of(&runner)
        });
        archive.branches[0].played = end;
        Archive { playing: false, ..archive }
    }

    /// The text that introduces the run: the report, and what prevents the failure.
    fn note(&self) -> String {
        let rules: Vec<String> = self.rules().iter().map(Rule::to_string).collect();
        let remedy = match self.field("Practice") {
            Some(practice) => practice.replace('`', ""),
            None => format!("This run plays it without {}.", rules.join(" and ")),
        };
        format!("{}: {} {remedy}", self.system(), self.report().replace('`', ""))
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn every_file_is_listed_and_its_note_is_whole() {
        let folder = concat!(env!("CARGO_MANIFEST_DIR"), "/../../content/incidents");
        assert_eq!(test_support::folder::entries(folder).len(), INCIDENTS.len());
        for incident in INCIDENTS {
            assert_eq!(incident.archive().introduction.note(), incident.note(), "{}", incident.id);
            assert_eq!(incident.rules().is_empty(), incident.field("Practice").is_some());
        }
    }
}
