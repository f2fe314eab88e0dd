//! `kvorum explain`: the blackboard's three answers about logs.

use std::io::{self, IsTerminal};
use std::process::ExitCode;

use kvorum_board::{Board, Explanation};
use serde_json::json;

use crate::CommandResult;
use crate::output::say;

/// Without an argument, the logs come from stdin. An impossible board is an answer, and no failure.
pub(super) fn explain(logs: Option<String>, as_json: bool) -> CommandResult {
    let text = match logs {
        None if io::stdin().is_terminal() => String::new(),
        None => io::read_to_string(io::stdin())
            .map_err(|why| format!("The logs can't be read: {why}"))?,
        Some(logs) => logs,
    };
    let explanation = Board::parse(&text).map_err(|mistake| mistake.sentence)?.explain();
    if as_json {
        say!(
            "{}",
            json!({
                "possible": explanation.is_possible(),
                "reason": explanation.reason(),
                "electable": explanation.electable(),
                "safe": explanation.safe_index(),
                "script": explanation.story().map(|story| story.text),
            })
        );
    } else {
        print(&explanation);
    }
    Ok(ExitCode::SUCCESS)
}

fn print(explanation: &Explanation) {
    say!("Can this happen? {}\n  {}\n", explanation.verdict(), explanation.reason());
    say!("Who can win? {}\n  {}", explanation.winners(), explanation.election_rule());
    for ballot in explanation.ballots() {
        say!(
            "  {} {:5}  {}",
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
