//! Turns the solver's script into a talk, by giving each of its steps a caption.

use kvorum_determinism::text::counts::noun;
use kvorum_solver::model::{Reign, Term, voters};
use kvorum_solver::script::{Script, State, Step, StepKind};

use crate::words::{describe_entries, legend, list_nodes};
use crate::{Board, Naming, Square};

/// The lesson ID that all of the blackboard's talks share.
pub const WALKTHROUGH_ID: &str = "blackboard";

/// Whether an entry ends up lost or committed.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Ending {
    Lost,
    Committed,
}

#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Story {
    /// The lesson file. It's also a script, which ends by checking the logs.
    pub text: String,
    /// The step to begin at, counted from 1.
    pub first_step: usize,
}

impl Story {
    pub(crate) fn from_history(board: &Board, history: &[Reign]) -> Self {
        let down = &board.goal.down;
        let mut conclusion = "The logs now match the blackboard.".to_string();
        if !down.is_empty() {
            let verb = noun(down.len() as u64, "goes", "go");
            conclusion += &format!(" {} {verb} down.", list_nodes(board.naming(), down));
        }

        let script = board.goal.script(history);
        let text = narrate(board, "How these logs came about", &script, &conclusion);
        Self { text, first_step: 1 }
    }

    /// Writes the story of how an entry is lost or committed. It includes the history, but opens at
    /// the first step after it.
    pub(crate) fn from_future(
        board: &Board,
        history: &[Reign],
        future: &[Reign],
        ending: Ending,
        Square { node, index }: Square,
    ) -> Self {
        let (outcome, takeaway) = match ending {
            Ending::Lost => (
                "is lost",
                "It was never committed, so no client was told that the write had succeeded.",
            ),
            Ending::Committed => (
                "becomes safe",
                "A majority has stored an entry from the leader's current term, which also commits \
                 every entry before it (§5.4.2).",
            ),
        };

        let naming = board.naming();
        let term = board.logs()[node][index];
        let title = format!("Entry {} of term {term} {outcome}", naming.index(index));
        let script = Script::new(naming, &[history, future].concat(), &[]);
        let text = narrate(board, &title, &script, &format!("{title}. {takeaway}"));

        // The future begins where a script of only the history would have its last step.
        Self { text, first_step: Script::new(naming, history, &[]).steps.len() }
    }
}

/// Writes `script` as a lesson file. The captions use the node names that the user typed.
fn narrate(board: &Board, title: &str, script: &Script, conclusion: &str) -> String {
    let naming = board.naming();
    let mut text = format!("# {title}\n# {}\n#id {WALKTHROUGH_ID}\n", board.to_text());
    text += &format!("#chapter talks\n{}", script.cluster_command);

    for Step { kind, before, commands } in &script.steps {
        let caption = match kind {
            StepKind::Start => format!(
                "All logs start out empty. The nodes run Basic Raft, and we choose which node \
                 times out and starts each election.{}",
                legend(naming)
            ),
            StepKind::FailedElections { candidate, last_term } => {
                describe_failed_elections(naming, before, *candidate, *last_term)
            }
            StepKind::Reign(reign) => {
                describe_leader(naming, before, reign)
                    + &describe_new_entries(naming, before, reign)
            }
            StepKind::End => conclusion.to_string(),
        };
        text += &format!("\n#: {caption}\n{commands}");
    }
    text
}

/// The candidate's name, followed by "restarts and" if it has to stop being the leader first.
fn candidate_phrase(naming: &Naming, before: &State, candidate: usize) -> String {
    let restart = if before.leader == Some(candidate) { " restarts and" } else { "" };
    format!("{}{restart}", naming.node(candidate))
}

fn describe_failed_elections(naming: &Naming, before: &State, node: usize, last: Term) -> String {
    let first = before.term + 1;
    let terms =
        if first == last { format!("Term {last}") } else { format!("Terms {first} to {last}") };
    format!(
        "{terms}: {} requests votes but can't reach the other nodes. No leader is elected, so \
         nothing is written.",
        candidate_phrase(naming, before, node)
    )
}

fn describe_leader(naming: &Naming, before: &State, &Reign { term, leader, .. }: &Reign) -> String {
    if term <= before.term {
        return format!("Term {term} continues with {} as the leader.", naming.node(leader));
    }
    let voters = list_nodes(naming, &voters(&before.logs, leader));
    format!("Term {term}: {} is elected by {voters}.", candidate_phrase(naming, before, leader))
}

/// Says what the leader writes, and which nodes receive or lose entries. Each sentence has a
/// leading space.
fn describe_new_entries(naming: &Naming, before: &State, reign: &Reign) -> String {
    let mut text = String::new();
    let old_length = before.logs[reign.leader].len();
    let new_length = reign.logs[reign.leader].len();
    if new_length > old_length {
        text += &format!(" It writes {}.", describe_entries(naming, old_length..new_length));
    }

    let receivers = before.receivers(reign);
    // Group the followers by how much of the log they get, longest first.
    for length in (1..=new_length).rev() {
        let mut nodes = receivers.clone();
        nodes.retain(|node| reign.logs[*node].len() == length);
        if nodes.is_empty() {
            continue;
        }
        let part = if length == new_length {
            "whole log".to_string()
        } else {
            format!("log up to entry {}", naming.index(length - 1))
        };
        let verb = noun(nodes.len() as u64, "gets", "get");
        text += &format!(" {} {verb} the {part}.", list_nodes(naming, &nodes));
    }

    let mut overwritten = receivers.clone();
    overwritten.retain(|node| !reign.logs[*node].starts_with(&before.logs[*node]));
    if !overwritten.is_empty() {
        text += &format!(" This overwrites entries on {}.", list_nodes(naming, &overwritten));
    } else if receivers.is_empty() && new_length > old_length && before.logs.len() > 1 {
        text += " It's cut off before any other node gets a copy.";
    }
    text
}
