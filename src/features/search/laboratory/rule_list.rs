//! The list of rules. Each row has a switch, and it expands to describe its rule.

use kvorum_course::RuleCounterexample;
use kvorum_playground::Input;
use kvorum_playground::projection::rules::RuleView;
use kvorum_raft::Rule;
use kvorum_search::background::coordinator::Status;
use yew::{Callback, Html, Properties, UseStateHandle, component, html, use_state_eq};

use super::settings::SearchSettings;
use super::{report, rule_text};
use crate::features::search::worker_pool::WorkerPool;
use crate::model::keys::Shortcut;
use crate::ui::session::Session;
use crate::ui::widgets::button::plain_button;
use crate::ui::widgets::choices::switch;
use crate::ui::widgets::events::callback;
use crate::ui::widgets::text::citation::with_section_signs;
use crate::ui::widgets::text::marked_text::{formatted_text, problem_alert};

#[derive(Properties, PartialEq)]
pub(super) struct Props {
    pub(super) session: Session,
    pub(super) pool: WorkerPool,
    pub(super) status: Status,
    pub(super) rules: Vec<RuleView>,
}

#[component]
pub(super) fn RuleList(Props { session, pool, status, rules }: &Props) -> Html {
    let switch_error = use_state_eq(|| None::<String>);
    let searched_rule = use_state_eq(|| None::<Rule>);

    let on_switch = callback((session.clone(), switch_error.setter()), |handles, action| {
        let (session, switch_error) = handles;
        switch_error.set(session.apply(Input::Act(action)).err());
    });
    let on_search = on_search(pool, &searched_rule);

    let row = |(index, &rule): (usize, &RuleView)| {
        let own_search = if *searched_rule == Some(rule.rule()) { Some(status) } else { None };
        let name = html! { <span class="hidden">{ rule.name }</span> };
        html! {
            <li key={rule.name} class="rule">
                { switch(name, rule.on, &on_switch.reform(move |is_on| rule.switch(is_on))) }
                <details>
                    { summary(rule) }
                    <div class="group">
                        { description(rule) }
                        { search_button(rule, own_search, &on_search) }
                    </div>
                </details>
                { counterexample_button(rule, index, session) }
            </li>
        }
    };

    html! {
        <>
            { problem_alert(switch_error.as_deref()) }
            { earlier_failure(session, rules) }
            <ul role="list" class="rules">{ for rules.iter().enumerate().map(row) }</ul>
            <small>
                { "Each switch takes effect immediately on all nodes. Once you change a rule, the \
                   run stays marked as modified." }
            </small>
        </>
    }
}

/// Explains a violation that remains after its rule was switched back, and offers a replay.
fn earlier_failure(session: &Session, rules: &[RuleView]) -> Option<Html> {
    let blamed = session.state().rule_to_compare()?;
    let rule = rules.iter().find(|rule| rule.rule() == blamed && !rule.is_switched())?;
    let (earlier, now) = if rule.on { ("off", "on") } else { ("on", "off") };
    let on_replay = session.on_click(Shortcut::CompareRule(blamed));

    Some(html! {
        <div class="message-box row">
            <p>{ format!("A check failed after {} was switched {earlier}.", rule.name) }</p>
            { plain_button("button", &format!("Replay it with the rule {now}"), on_replay) }
        </div>
    })
}

/// Searches with only the given rule switched, and opens the cluster view as soon as a run fails.
/// If that search is already running, this stops it instead.
fn on_search(
    pool: &WorkerPool,
    searched_rule: &UseStateHandle<Option<Rule>>,
) -> Callback<RuleView> {
    let pool = pool.clone();
    let searched_rule = searched_rule.clone();

    Callback::from(move |rule: RuleView| {
        if *searched_rule == Some(rule.rule()) && pool.status().is_busy() {
            pool.stop();
            return;
        }
        searched_rule.set(Some(rule.rule()));

        let settings = SearchSettings::default();
        let search = settings.to_search(&[rule]);
        let first_seed = pool.first_seed(&search, 0);
        pool.start_and_show_hit(&search, settings.seeds_from(first_seed));
    })
}

fn summary(rule: RuleView) -> Html {
    html! {
        <summary>
            <span>
                <b>{ rule.title }</b>
                { " " }
                <span class="quiet">{ rule_text::subtitle(rule) }</span>
                if rule.is_switched() {
                    { " " }
                    <span class="tag" data-tone="fault">
                        { if rule.on { "on" } else { "off" } }
                    </span>
                }
            </span>
        </summary>
    }
}

fn description(rule: RuleView) -> Html {
    let counterexample = RuleCounterexample::of(rule.rule());
    html! {
        <>
            <p>
                { rule_text::description(rule) }
                { " Scripts call this rule " }
                <code translate="no">{ rule.name }</code>
                { "." }
            </p>
            <p>
                <b>{ format!("Counterexample: {}. ", counterexample.title()) }</b>
                { formatted_text(&with_section_signs(&counterexample.description())) }
            </p>
        </>
    }
}

/// Plays the counterexample that ships with Kvorum. `index` is the rule's position in the list.
fn counterexample_button(rule: RuleView, index: usize, session: &Session) -> Html {
    html! {
        <button
            type="button"
            class="button text underlined"
            aria-label={format!("See it break: {}", rule.name)}
            title={RuleCounterexample::of(rule.rule()).title()}
            onclick={session.on_click(Shortcut::Counterexample(index))}
        >
            { "See it break" }
        </button>
    }
}

/// `own_search` is the status of the search that this button started, if any.
fn search_button(
    rule: RuleView,
    own_search: Option<&Status>,
    on_search: &Callback<RuleView>,
) -> Html {
    let is_searching = own_search.is_some_and(Status::is_busy);
    let label = if is_searching { "Stop" } else { "Find another counterexample" };

    html! {
        <div class="row">
            <button
                type="button"
                class="button compact"
                aria-label={format!("{label}: {}", rule.name)}
                onclick={on_search.reform(move |_| rule)}
            >
                { label }
            </button>
            <span class="quiet" role="status">{ own_search.map(report::short_status) }</span>
        </div>
    }
}
