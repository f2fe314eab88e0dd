//! Publicly reported failures of Raft systems, recreated by the scripts in `content/incidents/`.
//!
//! Each script starts with a title and with fields such as `# Rule: no-op`, which are listed in
//! `content/README.md`. The script passes as written, and shows the failure once the rules that
//! it names are turned off. The app runs the incident's story rather than this script.

use kvorum_raft::Rule;

use crate::course_file::heading_line;

/// A public failure of a system that uses Raft.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Incident {
    /// The name of its file.
    pub id: &'static str,
    text: &'static str,
}

macro_rules! incidents {
    ($($id:literal),* $(,)?) => {
        &[$(Incident {
            id: $id,
            text: include_str!(concat!("../../../../content/incidents/", $id, ".kvorum")),
        }),*]
    };
}

/// All incidents. The first eight involve well-known systems, and the rest are sorted by name.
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
        heading_line(self.text, 0)
    }

    /// Returns the affected system and the year of the report, such as `etcd, 2014`.
    pub fn system_and_year(&self) -> String {
        self.field("System").unwrap_or_default()
    }

    /// A summary of the report.
    pub fn report_summary(&self) -> String {
        self.field("Report").unwrap_or_default()
    }

    /// Returns the URL of the report.
    pub fn report_url(&self) -> String {
        self.field("Source").unwrap_or_default()
    }

    /// Returns the rules that prevent this failure, or none if only an operating practice does.
    pub fn rules(&self) -> Vec<Rule> {
        self.field("Rule").unwrap_or_default().split(", ").filter_map(Rule::named).collect()
    }

    /// Returns the value of a `# Name: value` header field, including indented continuation lines.
    fn field(&self, name: &str) -> Option<String> {
        let (_, rest) = self.text.split_once(&format!("\n# {name}: "))?;
        let continuation = rest.lines().skip(1).map_while(|line| line.strip_prefix("#   "));
        Some(rest.lines().take(1).chain(continuation).collect::<Vec<_>>().join(" "))
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn there_is_one_incident_for_each_file() {
        let folder = concat!(env!("CARGO_MANIFEST_DIR"), "/../../content/incidents");
        assert_eq!(test_support::folder::list_entries(folder).len(), INCIDENTS.len());
    }

    #[test]
    fn every_incident_is_prevented_either_by_rules_or_by_a_practice() {
        for incident in INCIDENTS {
            assert_eq!(incident.rules().is_empty(), incident.field("Practice").is_some());
        }
    }
}
