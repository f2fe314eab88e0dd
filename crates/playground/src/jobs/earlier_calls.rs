//! Writes the data that a run inherits into its exported history, since other checkers begin with
//! an empty store.

use std::collections::BTreeSet;

use kvorum_raft::store::{Command, Key, Outcome};
use kvorum_sim::cluster::{Answer, CallEvent, Cluster, InheritedData, Operation, RequestId, YOU};

#[derive(Debug)]
pub(super) struct EarlierCalls {
    data: InheritedData,
    used_keys: BTreeSet<Key>,
}

impl EarlierCalls {
    pub(super) fn of(cluster: &Cluster) -> Self {
        Self { data: InheritedData::of(cluster), used_keys: BTreeSet::new() }
    }

    /// These calls, after the earlier writes of each key that they are the first to use.
    pub(super) fn put_before(&mut self, calls: &[CallEvent]) -> Vec<CallEvent> {
        let mut all = Vec::new();
        for call in calls {
            if let CallEvent::Began { operation, .. } = call
                && let Some(key) = operation.key()
                && self.used_keys.insert(key.clone())
            {
                if let Some(value) = self.data.value(key) {
                    let set = Command::Set { key: key.clone(), value: value.clone() };
                    all.extend(write(RequestId(0), set, Answer::Outcome(Outcome::Written)));
                }
                for (id, command) in self.data.open_writes(key) {
                    all.extend(write(*id, command.clone(), Answer::Unknown));
                }
            }
            all.push(call.clone());
        }
        all
    }
}

fn write(id: RequestId, command: Command, answer: Answer) -> [CallEvent; 2] {
    [
        CallEvent::Began { id, client: YOU, operation: Operation::Write(command) },
        CallEvent::Ended { id, answer, wrote: None },
    ]
}
