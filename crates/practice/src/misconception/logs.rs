//! Wrong solvers for the questions about whole logs.

use super::Misconception;
use crate::analysis::{majority, rank};
use crate::{
    EntryId, Kind, LogRow, Logs, PossibleResponse, Response, SafeResponse, Violation,
    WinnersResponse,
};

impl Misconception {
    pub(crate) fn solve_logs(self, logs: &Logs) -> Option<Response> {
        match self.kind() {
            Kind::Winners => {
                let nodes = logs.nodes_where(|row| !row.is_down && self.wins(logs, row));
                Some(Response::Winners(WinnersResponse { nodes: Some(nodes) }))
            }
            Kind::Safe => {
                let entries = logs.entries_where(|entry| self.is_safe(logs, entry));
                Some(Response::Safe(SafeResponse { entries: Some(entries) }))
            }
            _ => self.judge(logs).map(Response::Possible),
        }
    }

    fn wins(self, logs: &Logs, candidate: &LogRow) -> bool {
        let mut running = logs.rows.iter().filter(|row| !row.is_down);
        let is_no_longer = |row: &LogRow| row.terms.len() <= candidate.terms.len();
        match self {
            Self::DownNodesShrinkTheElection => {
                logs.voters(candidate).len() >= majority(running.count())
            }
            Self::DownNodesVote => logs.is_electable(candidate),
            Self::OnlyTheNewestLogWins => {
                running.all(|row| rank(&row.terms) <= rank(&candidate.terms))
            }
            Self::LongestLogWins => running.all(is_no_longer),
            Self::VotersCompareLastTerms => {
                let voters = running.filter(|row| row.terms.last() <= candidate.terms.last());
                voters.count() >= logs.majority()
            }
            _ => running.filter(|row| is_no_longer(row)).count() >= logs.majority(),
        }
    }

    fn is_safe(self, logs: &Logs, entry: EntryId) -> bool {
        match self {
            Self::DownNodesStayDown => {
                let is_rival = |row: &LogRow| !row.has(entry) && logs.is_electable(row);
                logs.rows.iter().all(|row| row.is_down || !is_rival(row))
            }
            Self::MajorityIsSafe => logs.copies(entry) >= logs.majority(),
            Self::OnlyTheSameIndexMatters => {
                let entries = logs.entries();
                let has_higher_term = |own: &EntryId| {
                    entries.iter().any(|other| other.index == own.index && other.term > own.term)
                };

                let on_majority = logs.entries_where(|own| logs.copies(own) >= logs.majority());
                on_majority.iter().take_while(|own| !has_higher_term(own)).any(|own| *own == entry)
            }
            _ => logs.copies(entry) == logs.rows.len(),
        }
    }

    fn judge(self, logs: &Logs) -> Option<PossibleResponse> {
        let is_sorted = !logs.appears_to_break(Violation::DecreasingTerms);
        let (applies, violation) = match self {
            Self::MatchingLogsArePossible => {
                (is_sorted && !logs.appears_to_break(Violation::LogMatching), None)
            }
            Self::SortedLogsArePossible => (is_sorted, None),
            Self::ConflictsAreImpossible => (logs.has_conflict(), Some(Violation::LogMatching)),
            _ => {
                let rule = Violation::ElectionRestriction;
                (logs.appears_to_break(rule), Some(rule))
            }
        };
        applies.then_some(PossibleResponse { possible: Some(violation.is_none()), violation })
    }
}
