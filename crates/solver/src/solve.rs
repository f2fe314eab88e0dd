//! Finds a history that fits a goal's logs and its `leader` row, or explains why there's none.

use crate::history::{self, NoHistory};
use crate::model::{Log, Reign, can_win};
use crate::script::Script;
use crate::{Goal, MAX_NODES, Naming};

const UNDECIDED: &str = "These logs could only come from a history in which some entries were \
    later overwritten on every node. That can make a difference with more than five nodes, but \
    Kvorum doesn't search those histories.";

impl Goal {
    pub fn find_history(&self) -> Result<Vec<Reign>, NoHistory> {
        let mut history = history::find(&self.logs, &self.naming)?;
        if let Some(marked) = self.leaders.first() {
            prefer_leader(&mut history, *marked);
        }
        Ok(history)
    }

    /// The node that is marked `leader`, if it can lead with these logs.
    pub fn marked_leader(&self) -> Option<usize> {
        let can_lead = |node: &usize| !self.down.contains(node) && can_win(&self.logs, *node);
        self.leaders.iter().copied().find(can_lead)
    }

    /// Writes the script for `history`, with one more election if the marked leader needs it.
    pub fn script(&self, history: &[Reign]) -> Script {
        let mut history = history.to_vec();
        if let Some(leader) = self.marked_leader()
            && history.last().is_none_or(|last| last.leader != leader)
        {
            let term = history.last().map_or(0, |last| last.term) + 1;
            history.push(Reign { term, leader, logs: self.logs.clone() });
        }
        Script::new(&self.naming, &history, &self.down)
    }

    pub fn explain_failure(&self, failure: &NoHistory) -> String {
        match failure {
            NoHistory::Impossible(contradiction) => {
                contradiction.reason.clone() + &self.suggestions()
            }
            NoHistory::Undecided => UNDECIDED.to_string(),
        }
    }

    /// Suggests what the user may have meant by impossible logs. Each sentence has a leading space.
    fn suggestions(&self) -> String {
        let Self { logs, naming, .. } = self;
        let is_possible =
            |logs: &[Log]| history::find(logs, &Naming::default_for(logs.len())).is_ok();

        // A node with an empty log votes for any candidate, so no other padding could help more.
        let padded = |nodes: usize| [logs.clone(), vec![Log::new(); nodes - logs.len()]].concat();
        let mut text = String::new();
        if let Some(nodes) = (logs.len() + 1..=MAX_NODES).find(|nodes| is_possible(&padded(*nodes)))
        {
            text += &format!(
                " This could happen in a larger cluster. If these are only {} of {nodes} nodes, \
                 add `-` for each missing log.",
                logs.len()
            );
        }

        // An unlabeled `1 2 3` above the logs may have been meant as their indexes.
        let counts_up = logs[0].len() > 2 && logs[0].windows(2).all(|pair| pair[0] + 1 == pair[1]);
        let is_unnamed = *naming == Naming::default_for(logs.len());
        if counts_up && is_unnamed && logs.len() > 2 && is_possible(&logs[1..]) {
            text += " If the first row lists the indexes, start it with `index:`.";
        }
        text
    }
}

/// Makes the `marked` node the last leader if it ends with the same log as that leader. Two such
/// nodes can swap their whole histories without changing the final logs.
fn prefer_leader(reigns: &mut [Reign], marked: usize) {
    let Some(last) = reigns.last() else { return };
    if last.logs[last.leader] != last.logs[marked] {
        return;
    }

    let last_leader = last.leader;
    for reign in reigns {
        reign.logs.swap(marked, last_leader);
        if reign.leader == last_leader {
            reign.leader = marked;
        } else if reign.leader == marked {
            reign.leader = last_leader;
        }
    }
}
