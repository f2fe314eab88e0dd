//! The laboratory: a switch for every rule of the protocol, and the search for a counterexample
//! with the switched rules.

use std::rc::Rc;

use kvorum_course::RuleCounterexample;
use kvorum_determinism::time::RealTime;
use kvorum_playground::Input;
use kvorum_playground::projection::rules::{RuleView, properties};
use kvorum_playground::search::coordinator::{SearchPhase, Status};
use kvorum_playground::search::shard::{FaultKind, MAX_SWARM_NODES, SearchHit, Size, search};
use kvorum_render::format::clock::clock_text;
use kvorum_sim::counts::{counted, grouped};
use yew::{Callback, Html, Properties, UseStateHandle, UseStateSetter, component, html, use_state};

use crate::browser::page;
use crate::features::search::worker_pool::{WorkerPool, use_status};
use crate::model::keys::Shortcut;
use crate::model::layout::main_view::{MainViewMessage, ViewMode};
use crate::ui::session::Session;
use crate::ui::widgets::events::{field_value, is_checked};
use crate::ui::widgets::text::marked_text::problem_alert;

#[derive(Properties, PartialEq)]
pub(crate) struct Props {
    pub(crate) session: Session,
    pub(crate) pool: WorkerPool,
    /// Incremented when there are new events, to trigger a render.
    pub(crate) feed: u64,
}

/// The settings of a search, apart from the rules.
#[derive(Clone, Debug, PartialEq)]
struct SearchSettings {
    /// The property to break; `None` for the one that the switched rule guards.
    property: Option<String>,
    max_nodes: u32,
    faults: Vec<FaultKind>,
    /// The first seed, as it was typed.
    first: String,
    runs: u64,
}

impl Default for SearchSettings {
    fn default() -> Self {
        let faults = FaultKind::first();
        Self { property: None, max_nodes: 5, faults, first: "0".to_string(), runs: 20_000 }
    }
}

/// The option for any property.
const ANY: &str = "any";

#[component]
pub(crate) fn Laboratory(props: &Props) -> Html {
    let problem = use_state(|| None::<String>);
    let rules = props.session.playground().rules();
    let broken = use_state(|| None::<&'static str>);
    let status = use_status(&props.pool);
    let on_break = {
        let (pool, broken) = (props.pool.clone(), broken.clone());
        Callback::from(move |rule: RuleView| {
            let is_searched = *broken == Some(rule.name) && pool.status().is_busy();
            broken.set(Some(rule.name));
            if is_searched {
                return pool.stop();
            }
            let question = SearchSettings::default();
            let search = search(&[rule], Some(rule.falls), question.max_nodes, question.faults);
            let first = pool.first_seed(&search, 0);
            pool.begin_and_show(&search, first..first.saturating_add(question.runs));
        })
    };
    let breaks = RuleSearch { rule: *broken, status: status.clone(), on_break };
    let on_switch = {
        let (session, problem) = (props.session.clone(), problem.setter());
        Callback::from(move |(rule, on): (RuleView, bool)| {
            problem.set(session.apply(Input::Act(rule.switch(on))).err());
        })
    };
    let rule_row = |(place, rule)| {
        row(rule, &on_switch, props.session.on_click(Shortcut::Counterexample(place)), &breaks)
    };
    html! {
        <div class="laboratory" role="group" aria-label="Laboratory" tabindex="-1">
            <p class="problem" hidden={props.session.playground().program().is_none()}>
                { "These rules and this search apply only to the built-in Raft. To test your own \
                   program, use the search in Code mode." }
            </p>
            <SearchForm
                pool={props.pool.clone()}
                {status}
                switched={Rc::new(switched(&rules))}
                on_show={props.session.sender().reform(|()| MainViewMessage::View(ViewMode::Cluster))}
            />
            <section class="rules" aria-labelledby="rules-title">
                <h3 id="rules-title">{ "Protocol rules" }</h3>
                <p class="quiet">
                    { "Each switch takes effect immediately on all nodes. Once you change a rule, \
                       the run stays marked as modified." }
                </p>
                { problem_alert(problem.as_deref()) }
                <ul role="list">{ for rules.into_iter().enumerate().map(rule_row) }</ul>
            </section>
        </div>
    }
}

/// The search that a rule's *Break it* button has started.
struct RuleSearch {
    /// The rule's name.
    rule: Option<&'static str>,
    status: Status,
    /// Begins the search for a run that breaks without this rule, or stops it.
    on_break: Callback<RuleView>,
}

/// The short status of a search, shown beside its rule.
fn short_words(status: &Status) -> String {
    let runs = || counted(status.runs, "run", "runs");
    match &status.stage {
        SearchPhase::None => String::new(),
        SearchPhase::Searching => format!("Searching, {} so far…", runs()),
        SearchPhase::Shrinking(seed, _) => format!("Seed {seed} fails. Shrinking the run…"),
        SearchPhase::Found(find) => format!("Found a run that violates {}.", find.property),
        SearchPhase::Over => format!("No violations found in {}.", runs()),
        SearchPhase::Stopped(_) => format!("Stopped after {}.", runs()),
        SearchPhase::Failed(why) => format!("The search stopped: {why}."),
    }
}

fn switched(rules: &[RuleView]) -> Vec<RuleView> {
    rules.iter().copied().filter(RuleView::is_switched).collect()
}

fn row(
    rule: RuleView,
    on_switch: &Callback<(RuleView, bool)>,
    on_counterexample: Callback<yew::MouseEvent>,
    breaks: &RuleSearch,
) -> Html {
    let is_asked = breaks.rule == Some(rule.name);
    let is_searched = is_asked && breaks.status.is_busy();
    let text = if is_asked { short_words(&breaks.status) } else { String::new() };
    let counterexample = RuleCounterexample::of(rule.rule());
    let onchange = on_switch.reform(move |event| (rule, is_checked(event)));
    let without =
        if rule.on_by_default { "turning it off can violate" } else { "turning it on can violate" };
    let counterexample_label =
        format!("Counterexample for {}: {}", rule.name, counterexample.title());
    let verb = if is_searched { "Stop the search for" } else { "Break it:" };
    html! {
        <li key={rule.name} class="rule" data-switched={rule.is_switched().to_string()}>
            <label>
                <input
                    type="checkbox"
                    role="switch"
                    aria-label={rule.name}
                    checked={rule.on}
                    {onchange}
                />
                <b>{ rule.title }</b>
                <span class="rule-state">{ if rule.on { "on" } else { "off" } }</span>
            </label>
            <p>{ rule.guards }</p>
            <p class="quiet">
                <code translate="no">{ rule.name }</code>
                { ", " }
                { rule.section }
                { "; " }
                { without }
                { " " }
                <i>{ rule.falls }</i>
            </p>
            <div class="row">
                <button
                    type="button"
                    class="button"
                    onclick={on_counterexample}
                    title={counterexample.description()}
                    aria-label={counterexample_label}
                >
                    { "Counterexample" }
                </button>
                <span class="quiet">{ counterexample.title() }</span>
                <button
                    type="button"
                    class="button"
                    onclick={breaks.on_break.reform(move |_: yew::MouseEvent| rule)}
                    aria-label={format!("{verb} {}", rule.name)}
                    title="Find a counterexample for this rule and play it in the cluster view"
                >
                    { if is_searched { "Stop" } else { "Break it" } }
                </button>
                <span class="quiet" role="status">{ text }</span>
            </div>
        </li>
    }
}

#[derive(Properties, PartialEq)]
struct SearchFormProps {
    pool: WorkerPool,
    status: Status,
    /// The rules that are switched from their default.
    switched: Rc<Vec<RuleView>>,
    on_show: Callback<()>,
}

/// The search form and its result.
#[component]
fn SearchForm(props: &SearchFormProps) -> Html {
    let question = use_state(SearchSettings::default);
    let problem = use_state(|| None::<&'static str>);
    let status = &props.status;
    let ask = |change: fn(&mut SearchSettings, &str)| {
        let question = question.clone();
        Callback::from(move |event: yew::Event| {
            let mut next = (*question).clone();
            change(&mut next, &field_value(event));
            question.set(next);
        })
    };
    let on_find = on_find(props, &question, problem.setter());
    let on_nodes = ask(|question, value| question.max_nodes = value.parse().unwrap_or(5));
    let on_runs = ask(|question, value| question.runs = value.parse().unwrap_or(20_000));
    let sizes: Vec<_> = (3..=MAX_SWARM_NODES).map(u64::from).collect();
    let run_counts = [100, 1_000, 20_000, 200_000, 1_000_000];
    html! {
        <section class="finder" aria-labelledby="finder-title">
            <h3 id="finder-title">{ "Find a counterexample" }</h3>
            <p>{ aim(&question, &props.switched) }</p>
            <div class="finder-question">
                { property_choice(&question, &ask(|question, value| {
                    question.property = (!value.is_empty()).then(|| value.to_string());
                })) }
                { number_choice("Maximum nodes", &sizes, u64::from(question.max_nodes), &on_nodes) }
                { number_choice("Maximum runs", &run_counts, question.runs, &on_runs) }
                <label class="field">
                    <span>{ "From seed" }</span>
                    <input
                        type="text"
                        inputmode="numeric"
                        maxlength="12"
                        value={question.first.clone()}
                        onchange={ask(|question, value| question.first = value.to_string())}
                    />
                </label>
            </div>
            <p class="problem" role="alert">{ problem.unwrap_or_default() }</p>
            { faults(&question, &ask(|question, value| toggle(&mut question.faults, value))) }
            <div class="row">
                <button type="button" class="button primary" onclick={on_find}>
                    { if status.is_busy() { "Stop" } else { "Find" } }
                </button>
                { progress(status) }
            </div>
            { outcome(status, props.on_show.reform({
                let pool = props.pool.clone();
                move |_: yew::MouseEvent| pool.watch()
            })) }
        </section>
    }
}

/// Begins the search, or stops the one that runs.
fn on_find(
    props: &SearchFormProps,
    question: &UseStateHandle<SearchSettings>,
    problem: UseStateSetter<Option<&'static str>>,
) -> Callback<yew::MouseEvent> {
    let (pool, question) = (props.pool.clone(), question.clone());
    let switched = Rc::clone(&props.switched);
    Callback::from(move |_| {
        if pool.status().is_busy() {
            return pool.stop();
        }
        let mut asked = (*question).clone();
        let Ok(first) = asked.first.trim().parse::<u64>() else {
            problem.set(Some("The seed must be a whole number, such as 0."));
            return;
        };
        problem.set(None);
        let property = target_property(&asked, &switched);
        let search = search(&switched, property, asked.max_nodes, asked.faults.clone());
        let first = pool.first_seed(&search, first);
        asked.first = first.to_string();
        pool.begin(&search, first..first.saturating_add(asked.runs));
        page::show_soon(".finder-outcome");
        question.set(asked);
    })
}

/// The property that is searched for; `None` for any.
fn target_property<'a>(question: &'a SearchSettings, switched: &[RuleView]) -> Option<&'a str> {
    match question.property.as_deref() {
        Some(ANY) => None,
        Some(property) => Some(property),
        // With one switched rule, the property that it guards; otherwise any.
        None => match switched {
            [rule] => Some(rule.falls),
            _ => None,
        },
    }
}

/// Describes the search in a sentence.
fn aim(question: &SearchSettings, switched: &[RuleView]) -> String {
    let rules: Vec<&str> = switched.iter().map(|rule| rule.name).collect();
    let world = match (rules.as_slice(), switched.first()) {
        ([], _) => "With all of Raft's rules on".to_string(),
        ([rule], Some(view)) if !view.on_by_default => format!("With {rule} on"),
        _ => format!("Without {}", rules.join(", ")),
    };
    let what =
        target_property(question, switched).map_or("any property".to_string(), str::to_string);
    format!(
        "{world}, Kvorum injects random faults into random clusters until a run violates {what}. \
         It then shrinks that run and plays it here."
    )
}

fn property_choice(question: &SearchSettings, onchange: &Callback<yew::Event>) -> Html {
    let option = |name: &'static str| {
        html! {
            <option key={name} value={name} selected={question.property.as_deref() == Some(name)}>
                { name }
            </option>
        }
    };
    html! {
        <label class="field">
            <span>{ "Property to break" }</span>
            <select {onchange}>
                <option key="falls" value="" selected={question.property.is_none()}>
                    { "based on the rule" }
                </option>
                { for [ANY].into_iter().chain(properties()).map(option) }
            </select>
        </label>
    }
}

fn number_choice(
    name: &'static str,
    choices: &[u64],
    chosen: u64,
    onchange: &Callback<yew::Event>,
) -> Html {
    let option = |number: &u64| {
        html! {
            <option key={*number} value={number.to_string()} selected={chosen == *number}>
                { grouped(*number) }
            </option>
        }
    };
    html! {
        <label class="field">
            <span>{ name }</span>
            <select {onchange}>{ for choices.iter().map(option) }</select>
        </label>
    }
}

fn faults(question: &SearchSettings, onchange: &Callback<yew::Event>) -> Html {
    let all = FaultKind::ALL.len();
    let words = match question.faults.len() {
        count if count == all => "Faults: all kinds".to_string(),
        count => format!("Faults: {count} of {all} kinds"),
    };
    let choice = |kind: FaultKind| {
        let checked = question.faults.contains(&kind);
        html! {
            <label key={kind.name()}>
                <input type="checkbox" value={kind.name()} {checked} onchange={onchange.clone()} />
                <b>{ kind.name() }</b>
                { " " }
                <span class="quiet">{ kind.about() }</span>
            </label>
        }
    };
    html! {
        <details class="finder-faults">
            <summary>{ words }</summary>
            <p class="quiet">{ later_words() }</p>
            <div role="group" aria-label="Kinds of faults">
                { for FaultKind::ALL.into_iter().map(choice) }
            </div>
        </details>
    }
}

/// Explains why some kinds of faults are off by default.
fn later_words() -> String {
    let [first, second, third] = FaultKind::LATER.map(FaultKind::name);
    format!(
        "The {first}, {second}, and {third} faults are off by default. Turning them on changes the \
         faults that every seed produces. With certain rules off, about half of the runs use the \
         enabled faults to target whatever those rules protect."
    )
}

fn toggle(faults: &mut Vec<FaultKind>, name: &str) {
    let Some(kind) = FaultKind::named(name) else { return };
    let before = faults.len();
    faults.retain(|other| *other != kind);
    if faults.len() == before {
        faults.push(kind);
    }
}

/// The progress of the search. It is not a live region, since it changes all the time.
fn progress(status: &Status) -> Html {
    if status.runs == 0 && !status.is_busy() {
        return html! { <span class="finder-progress" /> };
    }
    let a_second = u128::from(status.runs * 1_000).checked_div(status.searched.as_millis());
    let a_second = a_second.and_then(|runs| u64::try_from(runs).ok()).unwrap_or_default();
    let count = |number: u64, one: &str, many: &str| {
        html! {
            <><b>{ grouped(number) }</b>{ " " }{ if number == 1 { one } else { many } }{ ", " }</>
        }
    };
    html! {
        <span class="finder-progress" data-busy={status.is_busy().to_string()}>
            { count(status.runs, "run", "runs") }
            { count(status.events, "event", "events") }
            { count(a_second, "run per second", "runs per second") }
            { counted(status.workers, "worker", "workers") }
            { ", " }
            { seconds(status.searched) }
        </span>
    }
}

/// Formats a duration as `12.3 s`.
fn seconds(took: RealTime) -> String {
    format!("{}.{} s", grouped(took.as_secs()), took.subsec_millis() / 100)
}

/// The result of the search.
fn outcome(status: &Status, on_watch: Callback<yew::MouseEvent>) -> Html {
    let words = match &status.stage {
        SearchPhase::None => String::new(),
        SearchPhase::Searching => "Searching…".to_string(),
        SearchPhase::Shrinking(seed, None) => format!("Seed {seed} fails. Shrinking the run…"),
        SearchPhase::Shrinking(seed, Some(size)) => {
            format!("Seed {seed} fails. Shrinking the run ({})…", size_words(size))
        }
        SearchPhase::Found(find) => found_words(find, status),
        SearchPhase::Over => format!(
            "No violations found in {}. That doesn't prove the rules are safe, because other \
             seeds, more runs, or different faults may still find one.",
            counted(status.runs, "run", "runs")
        ),
        SearchPhase::Stopped(None) => {
            format!("Stopped after {} with no violations.", counted(status.runs, "run", "runs"))
        }
        SearchPhase::Stopped(Some(seed)) => format!(
            "Stopped while shrinking the failing run for seed {seed}. To try it again, enter seed \
             {seed} and click “Find”."
        ),
        SearchPhase::Failed(why) => format!("The search stopped: {why}."),
    };
    let find = match &status.stage {
        SearchPhase::Found(find) => Some(find),
        _ => None,
    };
    html! {
        <div class="finder-outcome">
            <p role="status">{ words }</p>
            if let Some(find) = find {
                <div class="row">
                    <button type="button" class="button" onclick={on_watch}>{ "Watch it" }</button>
                    <a href={format!("#{}", find.link)}>{ "Link to the violation" }</a>
                </div>
            }
        </div>
    }
}

fn found_words(find: &SearchHit, status: &Status) -> String {
    let SearchHit { seed, property, at, before, after, .. } = find;
    format!(
        "Seed {seed} violates {property} at {}. The search took {} to find this run ({}) and {} to \
         shrink it ({}). Click “Find” to keep searching.",
        clock_text(*at),
        seconds(status.searched),
        size_words(before),
        seconds(status.shrunk),
        size_words(after)
    )
}

fn size_words(Size { nodes, actions, events }: &Size) -> String {
    let nodes = counted(u64::from(*nodes), "node", "nodes");
    let actions = counted(*actions as u64, "action", "actions");
    format!("{nodes}, {actions}, {}", counted(*events, "event", "events"))
}
