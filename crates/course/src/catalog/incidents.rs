//! Public failures of Raft systems, retold as the scripts of `content/incidents/`.
//!
//! A script begins with its title, and with fields such as `# Rule: no-op`, which
//! `docs/dev/recipes.md` lists. As written, a script passes. It shows its failure once the rules
//! that it names are switched off. The page plays its story instead.

use kvorum_raft::Rule;

use crate::course_file::heading;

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
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn every_file_is_listed_and_has_a_remedy() {
        let folder = concat!(env!("CARGO_MANIFEST_DIR"), "/../../content/incidents");
        assert_eq!(test_support::folder::entries(folder).len(), INCIDENTS.len());
        for incident in INCIDENTS {
            assert_eq!(incident.rules().is_empty(), incident.field("Practice").is_some());
        }
    }
}
