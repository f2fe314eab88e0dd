//! Facts about an instant of a run, from which a teacher chooses the goal of a challenge.

use kvorum_determinism::text::counts::counted;
use kvorum_playground::Playground;
use kvorum_playground::view::{RoleView, Status, View};
use kvorum_raft::store::Word;
use kvorum_script::Claim;
use kvorum_sim::check::Metric;

use crate::challenge::builder::DraftStart;
use crate::course_file::challenge::GoalTiming;
use crate::playthrough::{MAX_EVENTS, Playthrough};

/// A statement about an instant, which can become a part of the goal.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Fact {
    /// The text for people.
    pub told: String,
    /// When the claim must hold if it becomes a goal.
    pub when: GoalTiming,
    pub claim: Claim,
    /// Whether it was false at the start.
    pub is_new: bool,
}

/// The facts at the playground's current instant, new ones first. `None` if the run is too long to
/// replay.
pub fn facts(playground: &Playground, start: Option<&DraftStart>) -> Option<Vec<Fact>> {
    let now = playground.spot().position;
    if now.instant.events > MAX_EVENTS {
        return None;
    }
    let mut here = Playthrough::at(playground.recording(), playground.behavior(), now);
    let mut before = start.map(|draft| draft.start.replay());
    let mut facts = Vec::new();
    let states = candidates(&playground.view()).into_iter();
    let counts = Metric::TABLE.iter().filter_map(|(_, counted)| count(*counted, &here));
    let states = states.map(|(told, claim)| (told, GoalTiming::Now, claim));
    for (told, when, claim) in states.chain(counts.collect::<Vec<_>>()) {
        let Ok(claim) = Claim::parse(&claim) else { continue };
        let is_wanted = when != GoalTiming::Never;
        if here.check(&claim).is_ok() == is_wanted {
            let is_new = before.as_mut().is_some_and(|run| run.check(&claim).is_ok() != is_wanted);
            facts.push(Fact { told, when, claim, is_new });
        }
    }
    facts.sort_by_key(|fact| !fact.is_new);
    Some(facts)
}

/// Possible goals, each as a description and a claim. The caller checks which are true.
fn candidates(view: &View) -> Vec<(String, String)> {
    let mut all = Vec::new();
    let mut add = |told: String, claim: String| all.push((told, claim));
    match view.summary.leader {
        Some(leader) => add(format!("{leader} is the leader"), format!("leader {leader}")),
        None => add("There is no leader".to_string(), "no leader".to_string()),
    }
    for (answer, told) in [
        ("ok", "The last request succeeded"),
        ("none", "The last request timed out"),
        ("not-found", "The last request didn't find the key"),
        ("mismatch", "The last request found an unexpected value"),
    ] {
        add(told.to_string(), format!("answer {answer}"));
    }
    for node in &view.nodes {
        let (id, is_rival) = (node.id, node.role == Some(RoleView::OldLeader));
        let standing = match (node.status, node.role) {
            (Status::Down, _) => "is down",
            (Status::Paused, _) => "is paused",
            (_, Some(RoleView::Leader | RoleView::OldLeader)) => "leads",
            (_, Some(RoleView::Candidate)) => "is candidate",
            _ => "follows",
        };
        let told = match standing {
            _ if is_rival => "still believes it's the leader",
            "leads" => "is a leader",
            "follows" => "is a follower",
            "is candidate" => "is a candidate",
            standing => standing,
        };
        add(format!("{id} {told}"), format!("{id} {standing}"));
    }
    let running = view.nodes.iter().filter(|node| node.status == Status::Running);
    let highest = running.map(|node| node.term).max().unwrap_or_default();
    add(format!("The highest term is {highest}"), format!("term {highest}"));
    let committed = view.committed.iter().flat_map(|committed| committed.entries.iter());
    for (key, value) in committed {
        let told = format!("{key} is {value} on every running node");
        add(told, format!("value {} {} on all", Word(key), Word(value)));
    }
    let names = |is_learner: bool| {
        let nodes = view.nodes.iter().filter(|node| node.is_learner == is_learner);
        nodes.map(|node| node.id.to_string()).collect::<Vec<_>>().join(" ")
    };
    add(format!("The voters are {}", names(false)), format!("members {}", names(false)));
    add(format!("The learners are {}", names(true)), format!("learners {}", names(true)));
    add("All running nodes store the same data".to_string(), "agree".to_string());
    for property in kvorum_sim::check::Property::ALL {
        add(format!("{property} is violated"), format!("violates {property}"));
    }
    add("No property is violated".to_string(), "holds".to_string());
    all
}

/// Turns a counter into a goal: "at least this many", or "never" if it is zero and counts something
/// bad.
fn count(what: Metric, run: &Playthrough) -> Option<(String, GoalTiming, String)> {
    let number = run.count(what);
    let (none, one, many) = match what {
        // A single leader is offered by name instead.
        Metric::Leaders if number < 2 => return None,
        Metric::Leaders => ("", "", "nodes believe they're the leader"),
        Metric::TermsWithLeader => ("", "term had a leader", "terms had a leader"),
        Metric::TermsWithoutLeader => (
            "No term ends without a leader",
            "term has ended without a leader",
            "terms have ended without a leader",
        ),
        Metric::OverwrittenEntries => {
            ("No entry is overwritten", "entry was overwritten", "entries were overwritten")
        }
        Metric::AcknowledgedWrites => ("", "write has succeeded", "writes have succeeded"),
        Metric::WritesSinceElection => (
            "",
            "write has succeeded since the last election",
            "writes have succeeded since the last election",
        ),
        Metric::SlowWrites => (
            "No write waits half a second or longer",
            "write waited half a second or longer",
            "writes waited half a second or longer",
        ),
        Metric::FailedWrites => ("No write fails", "write has failed", "writes have failed"),
        Metric::StaleReads => (
            "No read returns a stale value",
            "read returned a stale value",
            "reads returned a stale value",
        ),
    };
    let name = what.name();
    match number {
        0 if none.is_empty() => None,
        0 => Some((none.to_string(), GoalTiming::Never, format!("count {name} at least 1"))),
        _ => {
            let told = format!("At least {}", counted(number, one, many));
            Some((told, GoalTiming::Now, format!("count {name} at least {number}")))
        }
    }
}
