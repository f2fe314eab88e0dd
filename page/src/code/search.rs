//! The search for a storm that breaks the program in the editor.

use kvorum::check::Property;
use kvorum::counts::counted;
use kvorum::playground::Program;
use kvorum::playground::search::coordinator::{Stage, Status};
use web_sys::HtmlSelectElement;
use yew::prelude::{Callback, Event, Html, Properties, component, html};
use yew::{TargetCast, use_state};

use crate::browser::page;
use crate::search::worker_pool::{WorkerPool, use_status};

/// The number of storms of one search.
const STORMS: u64 = 1_000;

/// What can be searched for.
const AIMS: [(&str, Option<Property>); 5] = [
    ("anything wrong", None),
    ("two leaders", Some(Property::ElectionSafety)),
    ("a lost entry", Some(Property::LeaderCompleteness)),
    ("a wrong answer", Some(Property::Linearizability)),
    ("no progress", Some(Property::Liveness)),
];

#[derive(Properties, PartialEq)]
pub(super) struct Props {
    pub(super) pool: WorkerPool,
    pub(super) program: Program,
    pub(super) is_valid: bool,
}

#[component]
pub(super) fn Search(props: &Props) -> Html {
    let (aim, searched) = (use_state(|| 0), use_state(|| None));
    let status = use_status(&props.pool);
    let find = {
        let (pool, program, searched) =
            (props.pool.clone(), props.program.clone(), searched.setter());
        Callback::from(move |wanted: Option<Property>| {
            if pool.status().is_busy() {
                return pool.stop();
            }
            // The button for two leaders disappears now.
            page::focus(".workbench-search > button");
            searched.set(Some(program.source.digest()));
            pool.begin_for_program(&program, wanted, STORMS);
        })
    };
    let wanted = AIMS.get(*aim).and_then(|(_, wanted)| *wanted);
    let onchange = move |event: Event| {
        let select = event.target_dyn_into::<HtmlSelectElement>();
        aim.set(select.map_or(0, |select| select.selected_index() as usize));
    };
    let is_current = *searched == Some(props.program.source.digest());
    let is_vote = matches!(&status.stage, Stage::Found(find) if find.property == Property::OneVote);
    html! {
        <div class="workbench-search">
            <button type="button" class="button primary" disabled={!props.is_valid} onclick={find.reform(move |_| wanted)}
                title="Plays storms of random faults until a property breaks, and shrinks that storm">{ if status.is_busy() { "Stop" } else { "Find a counterexample" } }</button>
            <select aria-label="What to search for" {onchange}>
                { for AIMS.iter().map(|(words, own)| html! { <option key={*words} selected={*own == wanted}>{ *words }</option> }) }
            </select>
            <span class="quiet" role="status" aria-busy={status.is_busy().to_string()}>{ is_current.then(|| words(&status)) }</span>
            if is_current && is_vote {
                <button type="button" class="button" onclick={find.reform(|_| Some(Property::ElectionSafety))}
                    title="Searches for a storm in which the second vote decides an election">{ "Find two leaders" }</button>
            }
        </div>
    }
}

fn words(status: &Status) -> String {
    let storms = counted(status.runs, "storm", "storms");
    match &status.stage {
        Stage::None => String::new(),
        Stage::Searching => format!("{storms} so far…"),
        Stage::Shrinking(..) => "Found one. Shrinking it…".to_string(),
        Stage::Found(_) => format!("Found after {storms}."),
        Stage::Over => format!("Nothing found in {storms}."),
        Stage::Stopped(_) => format!("Stopped after {storms}."),
        Stage::Failed(why) => format!("The search stopped: {why}."),
    }
}
