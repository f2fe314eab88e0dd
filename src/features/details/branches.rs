//! The branches of the run: their tree, and a comparison of two of them.

use kvorum_determinism::text::counts::grouped;
use kvorum_determinism::time::{Duration, Time};
use kvorum_playground::Input;
use kvorum_playground::view::{BranchDivergence, BranchView, ComparisonView, DivergentStep};
use kvorum_render::format::clock::clock_text;
use kvorum_render::format::sentences::abridged;
use yew::{Callback, Html, Properties, UseStateHandle, component, html, use_state};

use crate::model::keys::Shortcut;
use crate::model::layout::main_view::ViewMode;
use crate::ui::session::Session;
use crate::ui::widgets::difference_table::difference;
use crate::ui::widgets::events::{field_value, set_state};
use crate::ui::widgets::text::marked_text::{problem_alert, text_with_marks};

#[derive(Properties, PartialEq)]
pub(crate) struct Props {
    pub(crate) session: Session,
    pub(crate) branches: Vec<BranchView>,
    pub(crate) comparison: Option<ComparisonView>,
    /// The instant that is shown.
    pub(crate) now: Time,
    /// Increases when the branches may have advanced, to trigger a render.
    pub(crate) feed: u64,
}

#[component]
pub(crate) fn Branches(props: &Props) -> Html {
    let problem = use_state(|| None::<String>);
    // The branch whose deletion awaits confirmation.
    let to_delete = use_state(|| None::<usize>);
    let apply = {
        let (session, problem) = (props.session.clone(), problem.setter());
        Callback::from(move |input| problem.set(session.apply(input).err()))
    };
    let rows = Rows {
        props,
        ends: &props.session.playground().ends(),
        apply: &apply,
        to_delete: &to_delete,
    };
    let is_alone = props.branches.iter().filter(|branch| !branch.is_gone).count() == 1;
    html! {
        <div class="branches stack">
            if is_alone {
                <p class="quiet">
                    { "To start a new branch, undo an action or go back in time and do something \
                       different. The current branch will be kept." }
                </p>
            }
            { rows.tree(None) }
            { problem_alert(problem.as_deref()) }
            if let Some(comparison) = &props.comparison {
                { compared(props, comparison, &apply) }
            }
        </div>
    }
}

/// The context for rendering the rows of the tree.
struct Rows<'a> {
    props: &'a Props,
    ends: &'a [Time],
    apply: &'a Callback<Input>,
    to_delete: &'a UseStateHandle<Option<usize>>,
}

impl Rows<'_> {
    /// The branches that fork from this one, recursively.
    fn tree(&self, from: Option<usize>) -> Html {
        let leaves = |(_, branch): &(usize, &BranchView)| {
            !branch.is_gone && branch.left.map(|(from, _)| from) == from
        };
        let all = self.props.branches.iter().enumerate();
        let own: Vec<(usize, &BranchView)> = all.filter(leaves).collect();
        if own.is_empty() {
            return html! { <span hidden=true /> };
        }
        html! {
            <ul
                role="list"
                class="branch-tree"
                aria-label={if from.is_none() { "Branches" } else { "Child branches" }}
            >
                { for own.into_iter().map(|(place, branch)| self.row(place, branch)) }
            </ul>
        }
    }

    fn row(&self, place: usize, branch: &BranchView) -> Html {
        let branches = &self.props.branches;
        let left = branch.left.and_then(|(from, at)| Some((branches.get(from)?, at)));
        let left = left.map_or("from the beginning".to_string(), |(from, at)| {
            format!("from {} at {}", from.name, clock_text(at))
        });
        let actions = if branch.actions == 1 { "action" } else { "actions" };
        let end = self.ends.get(place).copied().unwrap_or_default();
        let about = format!("{left} to {}, {} {actions}", clock_text(end), branch.actions);
        // Even a branch that plays differently still has all its actions, at their times.
        let differs = branch.differs_from.map(|event| {
            format!("differs from the original recording starting at event {}", grouped(event))
        });
        let on_name = self.apply.reform(move |name: String| Input::Rename(place, name));
        html! {
            <li key={place}>
                <div class="branch-row" data-current={branch.current.then_some("true")}>
                    <BranchName name={branch.name.clone()} {on_name} />
                    if branch.current { <span class="tag">{ "shown" }</span> }
                    <small>{ about }</small>
                    if let Some(differs) = differs { <small>{ differs }</small> }
                    if !branch.current { { self.actions(place, &branch.name) } }
                </div>
                { self.tree(Some(place)) }
            </li>
        }
    }

    /// The buttons of a branch that isn't shown, or the confirmation that replaces them.
    fn actions(&self, place: usize, name: &str) -> Html {
        if **self.to_delete == Some(place) {
            self.last_question(place, name)
        } else {
            self.buttons(place, name)
        }
    }

    fn buttons(&self, place: usize, name: &str) -> Html {
        let comparison = self.props.comparison.as_ref();
        let is_compared = comparison.is_some_and(|comparison| comparison.with == place);
        let on_compare = {
            let (apply, on_view_mode) =
                (self.apply.clone(), self.props.session.sender().reform(Shortcut::View));
            Callback::from(move |_: web_sys::MouseEvent| {
                apply.emit(Input::Compare((!is_compared).then_some(place)));
                on_view_mode.emit(if is_compared {
                    ViewMode::Cluster
                } else {
                    ViewMode::SplitView
                });
            })
        };
        html! {
            <>
                <button
                    key="show"
                    type="button"
                    class="button compact"
                    onclick={self.apply.reform(move |_| Input::Branch(place))}
                    aria-label={format!("Show branch {name}")}
                >
                    { "Show" }
                </button>
                <button
                    key="compare"
                    type="button"
                    class="button compact"
                    aria-pressed={is_compared.to_string()}
                    aria-label={format!("Compare with branch {name}")}
                    onclick={on_compare}
                >
                    { "Compare" }
                </button>
                <button
                    key="delete"
                    type="button"
                    class="button compact"
                    aria-label={format!("Delete branch {name}…")}
                    onclick={self.ask(Some(place))}
                >
                    { "Delete…" }
                </button>
            </>
        }
    }

    /// The confirmation before a branch is deleted, which can't be undone.
    fn last_question(&self, place: usize, name: &str) -> Html {
        let on_delete = {
            let (apply, asked) = (self.apply.clone(), self.to_delete.setter());
            Callback::from(move |_: web_sys::MouseEvent| {
                asked.set(None);
                apply.emit(Input::Delete(place));
            })
        };
        html! {
            <>
                <button
                    key="sure"
                    type="button"
                    class="button compact"
                    aria-label={format!("Delete forever: branch {name}")}
                    onclick={on_delete}
                >
                    { "Delete forever" }
                </button>
                <button key="keep" type="button" class="button compact" onclick={self.ask(None)}>
                    { "Keep it" }
                </button>
            </>
        }
    }

    fn ask(&self, about: Option<usize>) -> Callback<web_sys::MouseEvent> {
        set_state(self.to_delete).reform(move |_| about)
    }
}

#[derive(Properties, PartialEq)]
struct NameProps {
    name: String,
    on_name: Callback<String>,
}

/// The field for a branch's name. It has its own state, so that typed text survives the renders of
/// a running cluster.
#[component]
fn BranchName(props: &NameProps) -> Html {
    let typed = use_state(|| None::<String>);
    let oninput = set_state(&typed).reform(|event| Some(field_value(event)));
    let onchange = {
        let (typed, on_name) = (typed.setter(), props.on_name.clone());
        Callback::from(move |event: web_sys::Event| {
            on_name.emit(field_value(event));
            typed.set(None);
        })
    };
    let value = (*typed).clone().unwrap_or_else(|| props.name.clone());
    html! {
        <input
            type="text"
            class="compact"
            maxlength="40"
            aria-label={format!("Name of branch {}", props.name)}
            {value}
            {oninput}
            {onchange}
        />
    }
}

fn compared(props: &Props, comparison: &ComparisonView, apply: &Callback<Input>) -> Html {
    let name = |place: Option<usize>| {
        place.and_then(|place| props.branches.get(place)).map_or("", |branch| branch.name.as_str())
    };
    let ours = name(props.branches.iter().position(|branch| branch.current));
    let theirs = name(Some(comparison.with));
    let at = clock_text(comparison.at);
    let title = if comparison.at < props.now {
        format!("Nodes in {ours} now, compared with the end of {theirs} ({at})")
    } else {
        format!("Nodes at {at}")
    };
    let differences = match &comparison.nodes {
        None => html! { <p role="status">{ format!("Replaying {theirs} up to this point…") }</p> },
        Some(nodes) if nodes.is_empty() => {
            html! { <p>{ "The nodes are identical in both branches." }</p> }
        }
        Some(nodes) => {
            html! { <>{ for nodes.iter().map(|node| difference(node, ours, theirs)) }</> }
        }
    };
    html! {
        <section
            class="group comparison"
            aria-label={format!("Branch {ours} and branch {theirs}")}
        >
            <h3>{ format!("{ours} and {theirs}") }</h3>
            { parting(comparison.parting.as_ref(), ours, theirs, apply) }
            <h3>{ title }</h3>
            { differences }
        </section>
    }
}

fn parting(
    parting: Option<&BranchDivergence>,
    ours: &str,
    theirs: &str,
    apply: &Callback<Input>,
) -> Html {
    let step = |name: &str, step: &Option<DivergentStep>| {
        let words = step.as_ref().map_or("hasn't run this far".to_string(), |step| {
            let text = step.text.as_deref().unwrap_or("no effect");
            format!("{}: {text}", clock_text(step.at))
        });
        let words = abridged(&words);
        html! {
            <div key={name.to_string()}><dt>{ name }</dt><dd>{ text_with_marks(&words) }</dd></div>
        }
    };
    match parting {
        None => html! { <p role="status">{ "Looking for the first step that differs…" }</p> },
        Some(BranchDivergence::Nowhere) => {
            html! { <p>{ "The two branches are identical so far." }</p> }
        }
        Some(found @ BranchDivergence::At { ours: mine, theirs: other }) => {
            let just_before = found.at().unwrap_or_default() - Duration::from_micros(1);
            html! {
                <>
                    <p>{ "The first step that differs:" }</p>
                    <dl class="parting">{ step(ours, mine) }{ step(theirs, other) }</dl>
                    <button
                        type="button"
                        class="button compact"
                        onclick={apply.reform(move |_| Input::Seek(just_before))}
                    >
                        { "Go to just before it" }
                    </button>
                </>
            }
        }
    }
}
