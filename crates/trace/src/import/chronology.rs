//! Finds the direction in which a file runs, and completes dates. Merging needs both before it
//! compares times.

use std::collections::BTreeMap;

use super::line_notes::Treatment;
use super::statement::ParsedLogs;
use super::timestamp::{self, Precision};

/// Gives each time without a day or a year those of the next line that has them, or else of the
/// last one.
pub(super) fn complete_dates(logs: &mut ParsedLogs<'_>) {
    for run in &mut logs.runs {
        let times = run.statements.iter().filter_map(|statement| statement.at);
        let Some(mut model) = times.max_by_key(|at| Precision::of(*at)) else { continue };
        let (best, mut dated) = (Precision::of(model), Vec::new());
        for statement in run.statements.iter_mut().rev() {
            match statement.at {
                Some(at) if Precision::of(at) == best => model = at,
                Some(at) => {
                    statement.at = Some(timestamp::completed(at, model));
                    dated.push(statement.place);
                }
                None => {}
            }
        }
        for place in dated.into_iter().rev() {
            logs.line_notes.add(Treatment::Dated, place);
        }
    }
}

/// For each file, whether its newest line comes first: the lines of its nodes go back more often
/// than forward. If `trusts_terms`, terms decide between lines with the same time.
pub(super) fn newest_first(logs: &ParsedLogs<'_>, trusts_terms: bool) -> Vec<bool> {
    let mut balances = vec![0_i64; logs.files()];
    for run in &logs.runs {
        let mut lasts = BTreeMap::new();
        for statement in &run.statements {
            let (file, at) = (statement.place.file, statement.at);
            let (last, last_term) = lasts.entry((file, statement.speaker)).or_insert((at, None));
            let step = match last.zip(at) {
                Some((last, at)) if timestamp::passes_midnight(last, at) => 0,
                Some((last, at)) => {
                    i64::from(last < at) - i64::from(timestamp::is_before(at, last))
                }
                None => 0,
            };
            *last = at.or(*last);
            if step != 0 {
                (balances[file], *last_term) = (balances[file] + step, None);
            }
            if let Some(term) = statement.fact.term().filter(|_| trusts_terms) {
                balances[file] += last_term.replace(term).map_or(0, |last| term.cmp(&last) as i64);
            }
        }
    }
    balances.into_iter().map(|balance| balance < 0).collect()
}
