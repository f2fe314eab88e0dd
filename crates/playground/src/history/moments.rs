//! Short labels for the key moments on the timeline, such as elections, faults, and writes.

use kvorum_raft::Note;
use kvorum_raft::store::{Command, Outcome};
use kvorum_sim::cluster::{Answer, FactKind, Fault, Operation, RaftChange, RoleKind};

use super::clients;
use crate::view::excerpt;

/// Keys and values are truncated to this length in a label.
const MAX_CHARS: usize = 10;

/// Returns a label such as `n1 elected`, or `None` if the fact isn't worth labeling on the
/// timeline.
pub(super) fn label(fact: &FactKind) -> Option<String> {
    let (node, verb) = match fact {
        FactKind::Server(node, Note::BecameLeader { .. })
        | FactKind::Shifted(node, RaftChange::Became { role: RoleKind::Leader, .. }) => {
            (node, "elected")
        }
        FactKind::Failed(node, _)
        | FactKind::Fault(Fault::Killed { node, .. } | Fault::Ended { node, .. }) => (node, "dies"),
        FactKind::Fault(Fault::Restarted { node, .. } | Fault::Relaunched { node, .. }) => {
            (node, "restarts")
        }
        FactKind::Fault(Fault::Paused(node)) => (node, "pauses"),
        FactKind::Fault(Fault::Resumed(node)) => (node, "resumes"),

        FactKind::Actor(fact) => return clients::moment_label(fact),
        FactKind::Fault(Fault::Partitioned(_)) => return Some("split".to_string()),
        FactKind::Fault(Fault::Healed) => return Some("healed".to_string()),

        // Writes from a background workload would crowd out everything else.
        FactKind::Answered {
            operation: Operation::Write(command),
            answer: Answer::Outcome(Outcome::Written),
            ..
        } if fact.is_by_hand() => return write_label(command),
        _ => return None,
    };
    Some(format!("{node} {verb}"))
}

/// Returns a label such as `city = Rome`, or `None` for a delete.
fn write_label(command: &Command) -> Option<String> {
    let (key, value) = command.changes().next()?;
    let value = value?;
    Some(format!("{} = {}", excerpt(key, MAX_CHARS), excerpt(&value.as_str(), MAX_CHARS)))
}

#[cfg(test)]
mod tests {
    use crate::LogLine;
    use crate::tests::driver::playground_after_script;

    #[test]
    fn elections_writes_and_faults_are_named() {
        let script = "cluster 5 seed 1\ntimeout n1\nwait leader\nset city Thiruvananthapuram\n\
            get city\nkill n2\npartition n2\nheal\n";
        let playground = playground_after_script(script);

        // The read gets no label, and the long value is truncated.
        let names: Vec<String> =
            playground.lines(0).filter_map(LogLine::moment).map(|(_, name)| name).collect();
        assert_eq!(names, ["n1 elected", "city = Thiruvanan…", "n2 dies", "split", "healed"]);
    }
}
