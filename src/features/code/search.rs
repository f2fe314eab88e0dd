//! The search for a trial that breaks the program in the editor.

use kvorum_course::Weakness;
use kvorum_determinism::text::counts::counted;
use kvorum_playground::Program;
use kvorum_playground::search::coordinator::{SearchPhase, Status};
use kvorum_playground::search::shard::Search as Trials;
use kvorum_sim::check::Property;
use yew::{Callback, Html, Properties, component, html, use_state};

use crate::browser::focus;
use crate::features::search::worker_pool::{WorkerPool, use_status};
use crate::ui::widgets::events::selected_index;

/// The violations that the user can search for.
const AIMS: [(&str, Option<Property>); 5] = [
    ("any violation", None),
    ("two leaders", Some(Property::ElectionSafety)),
    ("a lost entry", Some(Property::LeaderCompleteness)),
    ("a wrong answer", Some(Property::Linearizability)),
    ("no progress", Some(Property::Liveness)),
];

#[derive(Properties, PartialEq)]
pub(super) struct Props {
    pub(super) pool: WorkerPool,
    pub(super) program: Program,
    /// The classic failure of its protocol, which is offered first.
    pub(super) weakness: Option<&'static Weakness>,
    pub(super) is_valid: bool,
}

fn trials_for(wanted: Option<Property>) -> Trials {
    Trials { wanted, ..Trials::for_programs() }
}

#[component]
pub(super) fn Search(props: &Props) -> Html {
    let aim = use_state(|| None);
    let status = use_status(&props.pool);
    let find = {
        let (pool, program) = (props.pool.clone(), props.program.clone());
        Callback::from(move |trials: Trials| {
            if pool.status().is_busy() {
                return pool.stop();
            }
            // Move the focus, since the button “Find two leaders” is about to disappear.
            focus::set(".workbench-search > button");
            pool.begin_for_program(&program, &trials);
        })
    };
    let weakness = props.weakness;
    let usual = AIMS.iter().map(|(words, wanted)| (*words, trials_for(*wanted)));
    let aims: Vec<_> = weakness
        .map(|weakness| (weakness.words, weakness.search()))
        .into_iter()
        .chain(usual)
        .collect();
    // A choice lasts until another protocol is opened.
    let chosen = aim.filter(|(of, _)| *of == weakness).map_or(0, |(_, place)| place);
    let trials = aims.get(chosen).map(|(_, trials)| trials.clone()).unwrap_or_default();
    let onchange = move |event| aim.set(Some((weakness, selected_index(event))));
    // A browser ignores `selected` on an option that the user has touched, so a chosen one is a new
    // element.
    let option = |(place, (words, _)): (usize, &(&str, Trials))| {
        let selected = place == chosen;
        html! {
            <option key={format!("{words} {selected}")} {selected}>{ words.to_string() }</option>
        }
    };
    let is_current = props.pool.has_searched(&props.program);
    let is_vote =
        matches!(&status.stage, SearchPhase::Found(find) if find.property == Property::OneVote);
    html! {
        <div class="row workbench-search">
            <button
                type="button"
                class="button compact primary"
                disabled={!props.is_valid}
                onclick={find.reform(move |_| trials.clone())}
                title="Inject random faults until a property is violated, then shrink the failing \
                    run"
            >
                { if status.is_busy() { "Stop" } else { "Find a counterexample" } }
            </button>
            <select class="compact" aria-label="What to search for" {onchange}>
                { for aims.iter().enumerate().map(option) }
            </select>
            <span class="quiet" role="status" aria-busy={status.is_busy().to_string()}>
                { is_current.then(|| words(&status)) }
            </span>
            if is_current && is_vote {
                <button
                    type="button"
                    class="button compact"
                    onclick={find.reform(|_| trials_for(Some(Property::ElectionSafety)))}
                    title="Search for a run in which the second vote decides an election"
                >
                    { "Find two leaders" }
                </button>
            }
        </div>
    }
}

fn words(status: &Status) -> String {
    let trials = counted(status.runs, "run", "runs");
    match &status.stage {
        SearchPhase::None => String::new(),
        SearchPhase::Searching => format!("{trials} so far…"),
        SearchPhase::Shrinking(..) => "Found one. Shrinking it…".to_string(),
        SearchPhase::Found(_) => format!("Found after {trials}."),
        SearchPhase::Over => format!("Nothing found in {trials}."),
        SearchPhase::Stopped(_) => format!("Stopped after {trials}."),
        SearchPhase::Failed(why) => format!("The search stopped: {why}."),
    }
}
