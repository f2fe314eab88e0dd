//! The verdict above the chart of operations, and the operations that support it.

use kvorum_determinism::text::counts::counted;
use kvorum_playground::history::operation_history::{Bar, KeyHistory, OperationStatus, Operations};
use kvorum_render::format::clock::clock_text;
use kvorum_render::format::sentences::abridged;
use yew::{Html, html};

use super::describe_operation;
use crate::ui::handles::Handles;
use crate::ui::widgets::text::marked_text::formatted_text;
use crate::ui::widgets::time_buttons::seek_button;

/// Only the latest stale or skipped reads are listed, so that the chart stays in view.
const MAX_LISTED_READS: usize = 2;

struct Headline {
    verdict: String,
    /// The rest of the sentence, which small screens leave out.
    reason: &'static str,
    is_failure: bool,
}

/// Says whether the operations are linearizable, and lists any that are contradictory, stale, or
/// skipped by the checker.
pub(super) fn verdict(handles: &Handles, operations: &Operations) -> Html {
    let stale_reads = handles.session.shown().stale_reads();
    let mut bars: Vec<&Bar> = operations.keys.iter().flat_map(|history| &history.bars).collect();
    bars.sort_by_key(|bar| bar.began);

    let stale: Vec<&Bar> =
        bars.iter().copied().filter(|bar| stale_reads.contains(bar.id)).collect();
    let skipped: Vec<&Bar> = bars.iter().copied().filter(|bar| !bar.is_checked).collect();
    let contradictions: Vec<Html> =
        operations.keys.iter().filter_map(|history| contradiction(handles, history)).collect();
    let Headline { verdict, reason, is_failure } = headline(operations, stale.len(), skipped.len());

    html! {
        <div class="clients-judgement" data-broken={is_failure.then_some("")}>
            <p role="status">{ formatted_text(&verdict) }<span class="long">{ reason }</span></p>
            if !contradictions.is_empty() {
                { for contradictions }
            } else if !stale.is_empty() {
                { operation_list(handles, "Latest stale reads".to_string(), latest_reads(&stale)) }
            }
            if !skipped.is_empty() {
                <p>{ formatted_text(&describe_skipped(&skipped)) }</p>
            }
        </div>
    }
}

/// Chooses the most serious finding as the headline.
fn headline(operations: &Operations, stale_count: usize, skipped_count: usize) -> Headline {
    if operations.keys.is_empty() {
        let hint = "No client has sent a request yet. Set or get a key (k), or start the workload.";
        return Headline { verdict: hint.to_string(), reason: "", is_failure: false };
    }

    let is_contradictory =
        |history: &KeyHistory| matches!(history.status, OperationStatus::Contradictory { .. });
    if operations.keys.iter().any(is_contradictory) {
        return Headline {
            verdict: "Not linearizable".to_string(),
            reason: ": a single store running one operation at a time couldn't have given these \
                responses.",
            is_failure: true,
        };
    }

    if stale_count > 0 {
        return Headline {
            verdict: counted(stale_count as u64, "read was stale", "reads were stale"),
            reason: ": a newer write had already been acknowledged.",
            is_failure: true,
        };
    }

    let undecided =
        operations.keys.iter().filter(|history| history.status == OperationStatus::Undecided);
    let undecided_keys: Vec<String> =
        undecided.map(|history| format!("`{}`", history.shown_key())).collect();
    if !undecided_keys.is_empty() {
        let verdict = format!(
            "There were too many concurrent operations on {} to check every possible order.",
            undecided_keys.join(", ")
        );
        return Headline { verdict, reason: "", is_failure: false };
    }

    if skipped_count > 0 {
        return Headline {
            verdict: "The checked operations are linearizable".to_string(),
            reason: ": a single store could have run them in the order shown by the line.",
            is_failure: false,
        };
    }

    Headline {
        verdict: "Linearizable".to_string(),
        reason: ": a single store could have given all these responses by running the operations \
            in the order shown by the line.",
        is_failure: false,
    }
}

fn describe_skipped(reads: &[&Bar]) -> String {
    let name = |bar: &&Bar| format!("`{}` at {}", abridged(&bar.quoted), clock_text(bar.began));
    let names: Vec<String> = latest_reads(reads).iter().map(name).collect();

    let count = counted(reads.len() as u64, "weaker read", "weaker reads");
    let lead_in = if names.len() < reads.len() { ", including" } else { ":" };
    format!("The linearizability checker skipped {count}{lead_in} {}.", names.join(" and "))
}

fn latest_reads<'a>(reads: &'a [&'a Bar]) -> &'a [&'a Bar] {
    &reads[reads.len().saturating_sub(MAX_LISTED_READS)..]
}

/// Lists the operations on a key that contradict each other, if any do.
fn contradiction(handles: &Handles, history: &KeyHistory) -> Option<Html> {
    let OperationStatus::Contradictory { bars, .. } = &history.status else { return None };
    let bars: Vec<&Bar> = bars.iter().map(|index| &history.bars[*index]).collect();

    let key = history.shown_key();
    let problem = match bars.len() {
        1 => "this operation is impossible on its own".to_string(),
        count => format!(
            "these {count} operations can't be put in a valid order, no matter what the others did"
        ),
    };

    Some(html! {
        <>
            <p>{ formatted_text(&format!("For `{key}`, {problem}:")) }</p>
            { operation_list(handles, format!("Contradictory operations on {key}"), &bars) }
        </>
    })
}

fn operation_list(handles: &Handles, label: String, bars: &[&Bar]) -> Html {
    let item = |bar: &&Bar| {
        html! {
            <li key={bar.id.to_string()} data-request={bar.id.to_string()}>
                { seek_button(&handles.session, bar.began) }
                { " " }
                { formatted_text(&describe_operation(handles, bar)) }
            </li>
        }
    };
    html! { <ul role="list" aria-label={label}>{ for bars.iter().map(item) }</ul> }
}
