//! The top of the *Rules* view: its title, and the search for a run that fails with the rules as
//! they're currently switched.

use kvorum_playground::projection::rules::RuleView;
use kvorum_search::background::coordinator::Status;
use yew::{
    Callback, Html, MouseEvent, Properties, UseStateHandle, component, html, use_state,
    use_state_eq,
};

use super::options::options_form;
use super::report::report;
use super::settings::SearchSettings;
use crate::browser::dom;
use crate::features::search::worker_pool::WorkerPool;
use crate::model::layout::main_view::{MainViewMessage, ViewMode};
use crate::ui::session::Session;
use crate::ui::widgets::events::toggle;
use crate::ui::widgets::text::marked_text::problem_alert;

const INVALID_SEED: &str = "The seed must be a whole number, such as 0.";

#[derive(Properties, PartialEq)]
pub(super) struct Props {
    pub(super) session: Session,
    pub(super) pool: WorkerPool,
    pub(super) status: Status,
    /// The rules that have been changed from their defaults.
    pub(super) switched_rules: Vec<RuleView>,
}

#[derive(Clone)]
struct FormState {
    settings: UseStateHandle<SearchSettings>,
    shows_options: UseStateHandle<bool>,
    error: UseStateHandle<Option<&'static str>>,
}

#[component]
pub(super) fn Finder(props: &Props) -> Html {
    let form = FormState {
        settings: use_state(SearchSettings::default),
        shows_options: use_state_eq(|| false),
        error: use_state_eq(|| None),
    };

    html! {
        <section class="finder stack" aria-label="Find a counterexample">
            <div class="row">
                <div class="finder-title">
                    <h2>{ "Protocol rules" }</h2>
                    <p class="quiet">{ "Switch a rule off to see what it protects." }</p>
                </div>
                <div class="row">
                    <button
                        type="button"
                        class="button text"
                        aria-expanded={form.shows_options.to_string()}
                        onclick={toggle(&form.shows_options)}
                    >
                        { "Search options" }
                    </button>
                    <button type="button" class="button primary" onclick={on_find(props, &form)}>
                        { if props.status.is_busy() { "Stop" } else { "Find a failure" } }
                    </button>
                </div>
            </div>
            { problem_alert(*form.error) }
            if *form.shows_options { { options_form(&form.settings, &props.switched_rules) } }
            { report(&props.status, on_watch(props)) }
        </section>
    }
}

/// Starts a search, or stops the one that's running.
fn on_find(props: &Props, form: &FormState) -> Callback<MouseEvent> {
    let pool = props.pool.clone();
    let switched_rules = props.switched_rules.clone();
    let form = form.clone();

    Callback::from(move |_| {
        if pool.status().is_busy() {
            pool.stop();
        } else {
            start_search(&pool, &switched_rules, &form);
        }
    })
}

fn start_search(pool: &WorkerPool, switched_rules: &[RuleView], form: &FormState) {
    let settings = &*form.settings;
    let Ok(typed_seed) = settings.first_seed.trim().parse() else {
        form.error.set(Some(INVALID_SEED));
        form.shows_options.set(true);
        return;
    };
    form.error.set(None);

    // Repeating a search continues it, so the form has to show the seed that it really starts from.
    let search = settings.to_search(switched_rules);
    let first_seed = pool.first_seed(&search, typed_seed);
    form.settings.set(SearchSettings { first_seed: first_seed.to_string(), ..settings.clone() });

    pool.start(&search, settings.seeds_from(first_seed));

    // In a short window, the options push the report out of sight.
    if *form.shows_options {
        dom::scroll_to_after_render(".finder-report");
    }
}

/// Plays the run that was found in the cluster view.
fn on_watch(props: &Props) -> Callback<MouseEvent> {
    let pool = props.pool.clone();
    props.session.sender().reform(move |_| {
        pool.replay_counterexample();
        MainViewMessage::View(ViewMode::Cluster)
    })
}
