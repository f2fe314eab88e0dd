//! Beats in the words of the event log. They serve where Raft's stories might be false: for
//! programs, real clusters, and runs in which a rule was off.

use kvorum_raft::{Agreement, Note, ReadProof};
use kvorum_sim::cluster::{Cluster, FactKind, Topic, client_sentence};

use super::beat::{About, Beat, BeatKind};
use super::breach::blame;
use super::subject;
use crate::history::LogLine;
use crate::view::Subject;

/// The beats for these lines: the latest of each kind, in their order. A fast run has too many
/// lines to format all.
pub(super) fn beats<'a>(
    lines: impl Iterator<Item = LogLine<'a>>,
    cluster: Option<&Cluster>,
) -> Vec<Beat> {
    let mut latest: Vec<(BeatKind, LogLine<'_>)> = Vec::new();
    for line in lines {
        let kind = kind(line);
        if line.is_news() && !line.commits_no_op() || kind == BeatKind::Breach {
            latest.retain(|(known, _)| *known != kind);
            latest.push((kind, line));
        }
    }
    latest.into_iter().map(|(_, line)| beat_with_blame(line, cluster)).collect()
}

/// Like [`beat`], but names the switched rule that is to blame if the line reports a violation.
pub(super) fn beat_with_blame(line: LogLine<'_>, cluster: Option<&Cluster>) -> Beat {
    match cluster.and_then(|cluster| blame(cluster, &line.violation()?)) {
        Some(blamed) => Beat { subject: subject_of(line), ..blamed },
        None => beat(line),
    }
}

pub(super) fn beat(line: LogLine<'_>) -> Beat {
    let about = match (line.fact(), line.topic()) {
        (Some(FactKind::Server(_, Note::Voted { .. } | Note::GaveVote { .. })), _) => About::Vote,
        (_, Topic::Replication) => About::Log,
        (_, Topic::Commit | Topic::Client) => About::Commit,
        _ => About::Role,
    };
    let request = line.fact().filter(|fact| fact.topic() == Topic::Client);
    let of_client = request.and_then(client_sentence).map(|(client, rest)| (client.into(), rest));
    let subject = subject_of(line);
    Beat { subject, about, of_client, ..Beat::new(kind(line), line.node(), line.sentence().plain) }
}

fn subject_of(line: LogLine<'_>) -> Subject {
    let of_violation = || line.evidence().map(|evidence| subject::of_violation(&evidence));
    line.fact().map(subject::of_fact).or_else(of_violation).unwrap_or_default()
}

fn kind(line: LogLine<'_>) -> BeatKind {
    match line.fact() {
        None => BeatKind::Violation,
        Some(FactKind::Server(_, note)) if is_breach(note) => BeatKind::Breach,
        Some(FactKind::Switched(..)) => BeatKind::RuleSwitched,
        Some(fact) if fact.is_headline() => BeatKind::Elected,
        Some(_) if line.is_headline() => BeatKind::LeaderDied,
        Some(fact) => match fact.topic() {
            Topic::Fault | Topic::Membership | Topic::Client | Topic::Program => BeatKind::Event,
            Topic::Election | Topic::Replication | Topic::Commit => BeatKind::Step,
        },
    }
}

/// Whether Raft with all its rules would not have taken this step.
fn is_breach(note: &Note) -> bool {
    let is_minority = |count: &Agreement| 2 * count.new.agree <= count.new.of;
    match note {
        Note::Voted { newer, .. } => newer.is_some(),
        Note::BecameLeader { votes, .. } => is_minority(votes),
        Note::Committed { copies, own_term, on_disk, .. } => {
            is_minority(copies) || !own_term || !on_disk
        }
        Note::ConfirmedRead { by, .. } => *by == ReadProof::None,
        _ => false,
    }
}
