//! The dialog that creates a link to the current problem or to a fixed set.

use kvorum_practice::{DEFAULT_COUNT, Error, Link as PracticeLink, ProblemId, ProblemSet};
use yew::{Callback, Html, Properties, component, html, use_state, use_state_eq};

use super::fields::{number_field, segments};
use crate::browser::random;
use crate::features::shared::link::{Audience, Link};
use crate::model::features::practice::state::round::Source;
use crate::ui::widgets::dialog::Dialog;
use crate::ui::widgets::events::set_state;

#[derive(Properties, PartialEq)]
pub(super) struct Props {
    pub(super) problem: ProblemId,
    pub(super) source: Source,
    pub(super) on_close: Callback<()>,
}

#[component]
pub(super) fn LinkDialog(Props { problem, source, on_close }: &Props) -> Html {
    let wants_set = use_state_eq(|| false);
    let count = use_state_eq(|| Some(DEFAULT_COUNT));
    let seed = use_state(random::seed);

    let current_set = if let Source::Set(set) = source { Some(*set) } else { None };
    let link = if !*wants_set {
        Ok(PracticeLink::Problem(*problem))
    } else if let Some(set) = current_set {
        Ok(PracticeLink::Set(set))
    } else {
        // A study set adapts to its student, so others get a new fixed set of the same kinds.
        ProblemSet::new(source.kinds(), count.unwrap_or(0), *seed).map(PracticeLink::Set)
    };

    let set_label = if current_set.is_some() { "This set" } else { "A new set" };
    let targets = [(false, "This problem"), (true, set_label)];

    html! {
        <Dialog class="dialog" id="practice-link-title" title="Practice link" {on_close}>
            <div class="row">
                { segments("Link to", targets, Some(*wants_set), &set_state(&wants_set)) }
                if *wants_set && current_set.is_none() {
                    { number_field("Number of problems", *count, set_state(&count)) }
                }
            </div>
            { link_or_error(link) }
        </Dialog>
    }
}

fn link_or_error(link: Result<PracticeLink, Error>) -> Html {
    match link {
        Ok(link) => html! {
            <Link
                id="practice-link"
                label="Everyone who opens this link gets the same problems"
                target={link.to_query()}
                audience={Audience::Anybody { title: "Raft practice".to_string() }}
                file="practice.txt"
            />
        },
        Err(error) => html! { <p class="problem" role="alert">{ error.to_string() }</p> },
    }
}
