//! `kvorum explain`: the blackboard's three answers about logs.

use std::io::{self, IsTerminal};
use std::process::ExitCode;

use anyhow::{Context, anyhow};
use kvorum_board::{Draft, Explanation, Fate};
use serde_json::{Value, json};

use crate::output::exit::CommandResult;
use crate::output::say;

/// Without an argument, the logs come from stdin. An impossible board is an answer, and no failure.
pub(crate) fn explain(logs: Option<String>, as_json: bool) -> CommandResult {
    let text = match logs {
        None if io::stdin().is_terminal() => String::new(),
        None => {
            io::read_to_string(io::stdin()).context("Couldn't read the logs from standard input")?
        }
        Some(logs) => logs,
    };
    let draft = Draft::parse(&text);
    let explanation = draft.board().map_err(|mistake| anyhow!(mistake.sentence))?.explain();
    if as_json {
        say!(
            "{}",
            json!({
                "possible": explanation.is_possible(),
                "reason": explanation.reason(),
                "electable": explanation.electable(),
                "safe": explanation.safe_index(),
                "unsafe": unsafe_entries(&explanation),
                "script": explanation.story().map(|story| story.text),
            })
        );
    } else {
        print(&explanation);
        print_logs(&draft);
    }
    Ok(ExitCode::SUCCESS)
}

fn unsafe_entries(explanation: &Explanation) -> Vec<Value> {
    let mut entries = Vec::new();
    for entry in explanation.unsafe_entries() {
        let term = explanation.board.logs()[entry.square.node][entry.square.index];
        let committable = match entry.fate {
            Fate::Committable => Some(true),
            Fate::Doomed => Some(false),
            Fate::Undecided => None,
        };
        let index = entry.square.index + 1;
        entries.push(json!({ "index": index, "term": term, "committable": committable }));
    }
    entries
}

fn print(explanation: &Explanation) {
    say!("Can this happen? {}\n  {}\n", explanation.verdict(), explanation.reason());
    say!("Who can win? {}\n  {}", explanation.winners(), explanation.election_rule());
    let width = width(&explanation.board.naming().names);
    for ballot in explanation.ballots() {
        say!(
            "  {:width$} {:5}  {}",
            ballot.candidate,
            if ballot.wins { "wins" } else { "loses" },
            ballot.votes
        );
    }
    let (safe, reason) = explanation.safety();
    say!("\nWhich entries are safe? {safe}\n  {reason}");
    for entry in explanation.unsafe_entries() {
        say!("  Not {}. {}", entry.label, entry.reason);
    }
}

fn print_logs(draft: &Draft) {
    let naming = draft.naming();
    let width = width(&naming.names).max("index".len());
    let longest = draft.rows.iter().map(|row| row.cells.len()).max().unwrap_or(0);
    let indexes: Vec<String> =
        (0..longest).map(|position| naming.index(position).to_string()).collect();
    let column = self::width(&indexes).max(2);
    let columns =
        |cells: &[String]| cells.iter().map(|cell| format!(" {cell:>column$}")).collect::<String>();
    say!("\nKvorum read the logs as follows:\n  {:width$}{}", "index", columns(&indexes));
    for (name, row) in naming.names.iter().zip(&draft.rows) {
        let terms = if row.cells.is_empty() { columns(&["-".into()]) } else { columns(&row.cells) };
        say!("  {name:width$}{terms}{}", row.marks());
    }
    if let Some(sentence) = draft.skipped_sentence() {
        say!("  {sentence}");
    }
}

fn width(texts: &[String]) -> usize {
    texts.iter().map(|text| text.chars().count()).max().unwrap_or(0)
}
