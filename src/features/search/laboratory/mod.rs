//! The *Rules* view, where users switch off Raft's rules and look for runs that fail without them.
//!
//! [`finder`] is the top of the view, with the search for a counterexample, and [`rule_list`] is the
//! list of switches below it. Both start their searches in the same [`WorkerPool`], so only one
//! search runs at a time.

mod finder;
mod options;
mod report;
mod rule_list;
mod rule_text;
mod settings;

use kvorum_playground::projection::rules::RuleView;
use yew::{Html, Properties, component, html};

use self::finder::Finder;
use self::rule_list::RuleList;
use crate::features::search::worker_pool::{WorkerPool, use_status};
use crate::ui::session::Session;

#[derive(Properties, PartialEq)]
pub(crate) struct Props {
    pub(crate) session: Session,
    pub(crate) pool: WorkerPool,
    /// Incremented when there are new events, to trigger a render.
    pub(crate) feed: u64,
}

#[component]
pub(crate) fn Laboratory(Props { session, pool, .. }: &Props) -> Html {
    let status = use_status(pool);

    let runs_program = session.playground().program().is_some();
    let rules = session.playground().rules();
    let switched_rules: Vec<_> = rules.iter().copied().filter(RuleView::is_switched).collect();

    html! {
        <div class="laboratory panel stack" role="group" aria-label="Laboratory" tabindex="-1">
            if runs_program {
                <p class="message-box" data-tone="warning">
                    { "These rules and this search apply only to the built-in Raft. To test your \
                       own program, use the search in Code mode." }
                </p>
            }
            <Finder
                session={session.clone()}
                pool={pool.clone()}
                status={status.clone()}
                {switched_rules}
            />
            <RuleList session={session.clone()} pool={pool.clone()} {status} {rules} />
        </div>
    }
}
