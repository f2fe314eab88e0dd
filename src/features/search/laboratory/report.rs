//! Reports a search's progress and its result.

use kvorum_determinism::text::counts::{counted, grouped};
use kvorum_determinism::text::lists::and_list;
use kvorum_determinism::time::RealTime;
use kvorum_raft::Rule;
use kvorum_render::format::clock::clock_text;
use kvorum_search::Size;
use kvorum_search::background::coordinator::{SearchPhase, Status};
use kvorum_search::background::shard::SearchHit;
use yew::{Callback, Html, MouseEvent, html};

/// The box below the search's buttons. It's rendered even before the first search, because screen
/// readers announce changes only in a live region that already exists.
pub(super) fn report(status: &Status, on_watch: Callback<MouseEvent>) -> Html {
    let has_started = status.phase != SearchPhase::None;
    let class = if has_started { "finder-report message-box group" } else { "hidden" };

    html! {
        <div {class}>
            // The statistics change too often to be part of the live region.
            <small>{ statistics(status) }</small>
            <p role="status">{ full_status(status) }</p>
            if let SearchPhase::Found(hit) = &status.phase {
                <div class="row">
                    <button type="button" class="button" onclick={on_watch}>{ "Watch it" }</button>
                    <a class="button text underlined" href={format!("#{}", hit.link)}>
                        { "Link to the violation" }
                    </a>
                </div>
            }
        </div>
    }
}

/// The status of a search that was started from a rule's row, where there's room for only one line.
pub(super) fn short_status(status: &Status) -> String {
    let runs = counted(status.runs, "run", "runs");
    match &status.phase {
        SearchPhase::None => String::new(),
        SearchPhase::Searching => format!("Searching, {runs} so far…"),
        SearchPhase::Shrinking(seed, _) => format!("Seed {seed} fails. Shrinking the run…"),
        SearchPhase::Found(hit) => format!("Found a run that violates {}.", hit.property),
        SearchPhase::Over => format!("No violations found in {runs}."),
        SearchPhase::Stopped(_) => format!("Stopped after {runs}."),
        SearchPhase::Failed(reason) => format!("The search stopped: {reason}."),
    }
}

fn full_status(status: &Status) -> String {
    let runs = counted(status.runs, "run", "runs");
    let rules = describe_rules(&status.switched);
    match &status.phase {
        SearchPhase::Searching => "Searching…".to_string(),
        SearchPhase::Shrinking(seed, Some(size)) => {
            format!("Seed {seed} fails. Shrinking the run ({})…", describe_size(size))
        }
        SearchPhase::Found(hit) => format!("{rules} {}", describe_hit(hit, status)),
        SearchPhase::Over => format!(
            "{rules} No violations found in {runs}. That doesn't prove the rules are safe, because \
             other seeds, more runs, or different faults may still find one."
        ),
        SearchPhase::Stopped(None) => format!("{rules} Stopped after {runs} with no violations."),
        SearchPhase::Stopped(Some(seed)) => format!(
            "Stopped while shrinking the failing run for seed {seed}. To try it again, enter seed \
             {seed} under “Search options” and click “Find a failure”."
        ),
        SearchPhase::None | SearchPhase::Shrinking(_, None) | SearchPhase::Failed(_) => {
            short_status(status)
        }
    }
}

/// Says which rules a result is about, because it stays on screen while the user switches them.
fn describe_rules(switched: &[Rule]) -> String {
    if switched.is_empty() {
        return "This search used Raft's standard rules.".to_string();
    }

    let changed = Rule::TABLE.iter().filter(|info| switched.contains(&info.rule));
    let states = changed.map(|info| {
        format!("{} {}", info.name, if info.rule.on_by_default() { "off" } else { "on" })
    });
    format!("This search ran with {}.", and_list(states))
}

fn describe_hit(hit: &SearchHit, status: &Status) -> String {
    let SearchHit { seed, property, .. } = hit;
    let violation_time = clock_text(hit.at);
    let search_time = seconds(status.searched);
    let shrink_time = seconds(status.shrunk);
    let original_size = describe_size(&hit.before);
    let shrunk_size = describe_size(&hit.after);

    format!(
        "Seed {seed} violates {property} at {violation_time}. The search took {search_time} to find \
         this run ({original_size}) and {shrink_time} to shrink it ({shrunk_size}). Click “Find a \
         failure” to keep searching."
    )
}

fn describe_size(size: &Size) -> String {
    let nodes = counted(size.nodes.into(), "node", "nodes");
    let actions = counted(size.actions as u64, "action", "actions");
    let events = counted(size.events, "event", "events");
    format!("{nodes}, {actions}, {events}")
}

/// For example, `1,200 runs, 5,678,901 events, 100 runs per second, 2 workers, 12.0 s`.
fn statistics(status: &Status) -> String {
    if status.runs == 0 && !status.is_busy() {
        return String::new();
    }

    let elapsed_millis = status.searched.as_millis() as u64;
    let runs_per_second = (status.runs * 1_000).checked_div(elapsed_millis).unwrap_or(0);

    let parts = [
        counted(status.runs, "run", "runs"),
        counted(status.events, "event", "events"),
        counted(runs_per_second, "run per second", "runs per second"),
        counted(status.workers, "worker", "workers"),
        seconds(status.searched),
    ];
    parts.join(", ")
}

/// Formats a duration as `12.3 s`.
fn seconds(duration: RealTime) -> String {
    let tenths = duration.subsec_millis() / 100;
    format!("{}.{tenths} s", grouped(duration.as_secs()))
}

#[cfg(test)]
mod tests {
    use kvorum_search::Search;
    use kvorum_search::background::coordinator::Coordinator;

    use super::*;

    #[test]
    fn a_result_names_the_rules_that_were_searched() {
        let mut coordinator = Coordinator::default();
        let search = Search { switched: vec![Rule::PreVote], ..Search::default() };
        coordinator.begin(&search, 0..1, 1, RealTime::ZERO);

        let status = Status { phase: SearchPhase::Over, ..coordinator.status().clone() };

        let text = full_status(&status);
        assert!(text.starts_with("This search ran with prevote off. No violations"), "{text}");
    }
}
