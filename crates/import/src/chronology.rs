//! Makes timestamps comparable before the logs are merged, by filling in incomplete dates and
//! detecting files that list their newest line first, as `journalctl -r` does.

use std::collections::BTreeMap;

use super::line_notes::LineCorrection;
use super::statement::ParsedLogs;
use super::timestamp::{self, Precision};

/// Fills in the day or year of each timestamp that's less complete than others in its run. The
/// missing part comes from the next complete timestamp, or from the last one if none follows.
pub(super) fn complete_dates(logs: &mut ParsedLogs<'_>) {
    for run in &mut logs.runs {
        // On a tie, `max_by_key` returns the last timestamp, which is where the loop below starts.
        let times = run.statements.iter().filter_map(|statement| statement.at);
        let Some(mut reference) = times.max_by_key(|at| Precision::of(*at)) else { continue };
        let best_precision = Precision::of(reference);

        let mut completed_lines = Vec::new();
        for statement in run.statements.iter_mut().rev() {
            let Some(at) = statement.at else { continue };
            if Precision::of(at) == best_precision {
                reference = at;
            } else {
                statement.at = Some(timestamp::complete_date(at, reference));
                completed_lines.push(statement.source_line);
            }
        }

        // The note quotes the first line that was added, so restore the original order.
        for source_line in completed_lines.into_iter().rev() {
            logs.line_notes.add(LineCorrection::DateInferred, source_line);
        }
    }
}

/// Guesses, for each file, whether its newest line comes first.
///
/// Each pair of consecutive statements by the same node casts a vote: +1 if the time advances, and
/// -1 if it goes back. If `trusts_terms` is set, terms vote too where the time stands still.
pub(super) fn newest_first(logs: &ParsedLogs<'_>, trusts_terms: bool) -> Vec<bool> {
    let mut scores = vec![0_i64; logs.file_count()];
    for run in &logs.runs {
        let mut last_times = BTreeMap::new();
        let mut last_terms = BTreeMap::new();
        for statement in &run.statements {
            let file = statement.source_line.file;
            let key = (file, statement.writer);

            if let Some(at) = statement.at
                && let Some(last_at) = last_times.insert(key, at)
            {
                let time_vote = time_direction(last_at, at);
                scores[file] += time_vote;
                if time_vote != 0 {
                    // The time has decided this pair, so its terms don't get a vote.
                    last_terms.remove(&key);
                }
            }

            if trusts_terms
                && let Some(term) = statement.fact.term()
                && let Some(last_term) = last_terms.insert(key, term)
            {
                // An `Ordering` converts to -1, 0, or 1.
                scores[file] += term.cmp(&last_term) as i64;
            }
        }
    }
    scores.into_iter().map(|score| score < 0).collect()
}

/// Returns 1 if time advances from `previous` to `current`, -1 if it goes back, and 0 if the
/// timestamps don't show which.
fn time_direction(previous: u64, current: u64) -> i64 {
    if timestamp::spans_midnight(previous, current) {
        0
    } else if previous < current {
        1
    } else if timestamp::is_before(current, previous) {
        -1
    } else {
        0
    }
}
