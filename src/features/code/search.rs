//! The controls that search for a counterexample to the program in the panel.

use kvorum_course::Weakness;
use kvorum_determinism::text::counts::counted;
use kvorum_playground::Program;
use kvorum_search::Search;
use kvorum_search::background::coordinator::{SearchPhase, Status};
use kvorum_sim::check::Property;
use yew::{Callback, Html, MouseEvent, Properties, component, html, use_state};

use crate::browser::focus;
use crate::features::code::controls::select_option;
use crate::features::search::worker_pool::{WorkerPool, use_status};
use crate::ui::widgets::events::selected_index;

/// The violations that the user can search for.
const TARGETS: [(&str, Option<Property>); 5] = [
    ("any violation", None),
    ("two leaders", Some(Property::ElectionSafety)),
    ("a lost entry", Some(Property::LeaderCompleteness)),
    ("a wrong response", Some(Property::Linearizability)),
    ("no progress", Some(Property::Liveness)),
];

#[derive(Properties, PartialEq)]
pub(super) struct Props {
    pub(super) pool: WorkerPool,
    pub(super) program: Program,
    /// The classic failure of the program's protocol, which is offered as the first target.
    pub(super) weakness: Option<&'static Weakness>,
    pub(super) is_valid: bool,
}

/// The target that the user chose from the list.
#[derive(Clone, Copy)]
struct Selection {
    index: usize,
    /// The list depends on the weakness, so the choice lapses when another protocol is opened.
    weakness: Option<&'static Weakness>,
}

#[component]
pub(super) fn SearchBar(props: &Props) -> Html {
    let selection = use_state(|| None::<Selection>);
    let status = use_status(&props.pool);

    let weakness = props.weakness;
    let targets = labeled_searches(weakness);
    let selected = match *selection {
        Some(choice) if choice.weakness == weakness => choice.index,
        _ => 0,
    };
    let search = targets.get(selected).map(|(_, search)| search.clone()).unwrap_or_default();
    let options = targets
        .iter()
        .enumerate()
        .map(|(index, (label, _))| select_option(label, label, index == selected));

    let is_status_current = props.pool.has_searched(&props.program);
    let found_double_vote =
        matches!(&status.phase, SearchPhase::Found(found) if found.property == Property::OneVote);

    let toggle_search = start_or_stop_search(props);
    let on_find = toggle_search.reform(move |_| search.clone());
    let on_select = move |event| {
        selection.set(Some(Selection { index: selected_index(event), weakness }));
    };

    html! {
        <div class="row workbench-search">
            <button
                type="button"
                class="button compact primary"
                disabled={!props.is_valid}
                onclick={on_find}
                title="Inject random faults until a property is violated, then shrink the failing \
                    run"
            >
                { if status.is_busy() { "Stop" } else { "Find a counterexample" } }
            </button>
            <select class="compact" aria-label="What to search for" onchange={on_select}>
                { for options }
            </select>
            <span class="quiet" role="status" aria-busy={status.is_busy().to_string()}>
                { is_status_current.then(|| status_text(&status)) }
            </span>
            if is_status_current && found_double_vote { { two_leaders_button(&toggle_search) } }
        </div>
    }
}

/// The searches to choose from, starting with the one for the protocol's classic failure.
fn labeled_searches(weakness: Option<&'static Weakness>) -> Vec<(&'static str, Search)> {
    let classic = weakness.map(|weakness| (weakness.words, weakness.search()));
    let general = TARGETS.iter().map(|(label, property)| (*label, search_for(*property)));
    classic.into_iter().chain(general).collect()
}

/// A search for a violation of `property`, or for any violation if it's `None`.
fn search_for(property: Option<Property>) -> Search {
    Search { wanted: property, ..Search::for_programs() }
}

fn start_or_stop_search(props: &Props) -> Callback<Search> {
    let pool = props.pool.clone();
    let program = props.program.clone();

    Callback::from(move |search: Search| {
        if pool.status().is_busy() {
            return pool.stop();
        }

        // The focus may be on *Find two leaders*, which is about to disappear.
        focus::set(".workbench-search > button");
        pool.start_for_program(&program, &search);
    })
}

/// Follows up on a double vote by searching for the harm that it can do.
fn two_leaders_button(on_search: &Callback<Search>) -> Html {
    let onclick = on_search.reform(|_: MouseEvent| search_for(Some(Property::ElectionSafety)));
    html! {
        <button
            type="button"
            class="button compact"
            {onclick}
            title="Search for a run in which the second vote decides an election"
        >
            { "Find two leaders" }
        </button>
    }
}

fn status_text(status: &Status) -> String {
    let runs = counted(status.runs, "run", "runs");
    match &status.phase {
        SearchPhase::None => String::new(),
        SearchPhase::Searching => format!("{runs} so far…"),
        SearchPhase::Shrinking(..) => "Found one. Shrinking it…".to_string(),
        SearchPhase::Found(_) => format!("Found after {runs}."),
        SearchPhase::Over => format!("Nothing found in {runs}."),
        SearchPhase::Stopped(_) => format!("Stopped after {runs}."),
        SearchPhase::Failed(reason) => format!("The search stopped: {reason}."),
    }
}
