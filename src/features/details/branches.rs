//! The *Branches* tab, which shows the run's branches as a tree and compares two of them.

use kvorum_determinism::text::counts::grouped;
use kvorum_determinism::time::{Duration, Time};
use kvorum_playground::Input;
use kvorum_playground::view::{BranchDivergence, BranchView, ComparisonView, DivergentStep};
use kvorum_render::format::clock::clock_text;
use kvorum_render::format::sentences::abridged;
use yew::{Callback, Html, MouseEvent, Properties, UseStateHandle, component, html, use_state};

use crate::model::keys::Shortcut;
use crate::model::layout::main_view::ViewMode;
use crate::ui::session::Session;
use crate::ui::widgets::button::plain_button;
use crate::ui::widgets::difference_table::difference_table;
use crate::ui::widgets::events::{field_value, set_state};
use crate::ui::widgets::text::marked_text::{formatted_text, problem_alert};

#[derive(Properties, PartialEq)]
pub(crate) struct Props {
    pub(crate) session: Session,
    pub(crate) branches: Vec<BranchView>,
    pub(crate) comparison: Option<ComparisonView>,
    /// The time on screen.
    pub(crate) now: Time,
    /// Increases when the branches may have advanced, to trigger a render.
    pub(crate) feed: u64,
}

#[component]
pub(crate) fn Branches(props: &Props) -> Html {
    let problem = use_state(|| None::<String>);
    let pending_delete = use_state(|| None::<usize>);

    let apply = {
        let session = props.session.clone();
        let problem = problem.setter();
        Callback::from(move |input| problem.set(session.apply(input).err()))
    };

    let end_times = props.session.playground().ends();
    let tree =
        BranchTree { props, end_times: &end_times, apply: &apply, pending_delete: &pending_delete };
    let has_one_branch = props.branches.iter().filter(|branch| !branch.is_gone).count() == 1;

    html! {
        <div class="branches stack">
            if has_one_branch {
                <p class="quiet">
                    { "To start a new branch, undo an action or go back in time and do something \
                       different. The current branch will be kept." }
                </p>
            }
            { tree.child_list(None) }
            { problem_alert(problem.as_deref()) }
            if let Some(comparison) = &props.comparison {
                { comparison_section(props, comparison, &apply) }
            }
        </div>
    }
}

/// The context for rendering the rows of the tree.
struct BranchTree<'a> {
    props: &'a Props,
    end_times: &'a [Time],
    apply: &'a Callback<Input>,
    /// The branch that the user has asked to delete, until they confirm or cancel.
    pending_delete: &'a UseStateHandle<Option<usize>>,
}

impl BranchTree<'_> {
    /// Lists the branches that were forked from `parent`, each with its own children. With `None`,
    /// this is the whole tree.
    fn child_list(&self, parent: Option<usize>) -> Html {
        let is_child = |(_, branch): &(usize, &BranchView)| {
            !branch.is_gone && branch.left.map(|(forked_from, _)| forked_from) == parent
        };
        let children: Vec<_> = self.props.branches.iter().enumerate().filter(is_child).collect();
        if children.is_empty() {
            return html! { <span hidden=true /> };
        }

        html! {
            <ul
                role="list"
                class="branch-tree"
                aria-label={if parent.is_none() { "Branches" } else { "Child branches" }}
            >
                { for children.into_iter().map(|(index, branch)| self.row(index, branch)) }
            </ul>
        }
    }

    /// One branch with its controls, followed by the branches that were forked from it.
    fn row(&self, index: usize, branch: &BranchView) -> Html {
        let on_rename = self.apply.reform(move |name: String| Input::Rename(index, name));
        let divergence_note = branch.differs_from.map(|event| {
            format!("differs from the original recording starting at event {}", grouped(event))
        });

        html! {
            <li key={index}>
                <div class="branch-row" data-current={branch.current.then_some("true")}>
                    <BranchName name={branch.name.clone()} {on_rename} />
                    if branch.current { <span class="tag">{ "shown" }</span> }
                    <small>{ self.summary(index, branch) }</small>
                    if let Some(note) = divergence_note { <small>{ note }</small> }
                    if !branch.current { { self.controls(index, &branch.name) } }
                </div>
                { self.child_list(Some(index)) }
            </li>
        }
    }

    /// Says where a branch starts and ends, and how many actions it has.
    fn summary(&self, index: usize, branch: &BranchView) -> String {
        let branches = &self.props.branches;
        let fork = branch.left.and_then(|(parent, at)| Some((branches.get(parent)?, at)));
        let start = match fork {
            Some((parent, at)) => format!("from {} at {}", parent.name, clock_text(at)),
            None => "from the beginning".to_string(),
        };

        let end = self.end_times.get(index).copied().unwrap_or_default();
        let noun = if branch.actions == 1 { "action" } else { "actions" };
        format!("{start} to {}, {} {noun}", clock_text(end), branch.actions)
    }

    /// The buttons for a branch that isn't on screen, or the confirmation that replaces them.
    fn controls(&self, index: usize, name: &str) -> Html {
        if **self.pending_delete == Some(index) {
            self.delete_confirmation(index, name)
        } else {
            self.buttons(index, name)
        }
    }

    /// A click handler that compares with a branch in the split view, or stops if `is_compared`.
    fn toggle_comparison(&self, index: usize, is_compared: bool) -> Callback<MouseEvent> {
        let apply = self.apply.clone();
        let on_view_mode = self.props.session.sender().reform(Shortcut::View);

        Callback::from(move |_: MouseEvent| {
            if is_compared {
                apply.emit(Input::Compare(None));
                on_view_mode.emit(ViewMode::Cluster);
            } else {
                apply.emit(Input::Compare(Some(index)));
                on_view_mode.emit(ViewMode::SplitView);
            }
        })
    }

    fn buttons(&self, index: usize, name: &str) -> Html {
        let comparison = self.props.comparison.as_ref();
        let is_compared = comparison.is_some_and(|comparison| comparison.with == index);

        html! {
            <>
                <button
                    key="show"
                    type="button"
                    class="button compact"
                    onclick={self.apply.reform(move |_| Input::Branch(index))}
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
                    onclick={self.toggle_comparison(index, is_compared)}
                >
                    { "Compare" }
                </button>
                <button
                    key="delete"
                    type="button"
                    class="button compact"
                    aria-label={format!("Delete branch {name}…")}
                    onclick={self.set_pending_delete(Some(index))}
                >
                    { "Delete…" }
                </button>
            </>
        }
    }

    /// Asks before deleting a branch, because that can't be undone.
    fn delete_confirmation(&self, index: usize, name: &str) -> Html {
        let apply = self.apply.clone();
        let pending_delete = self.pending_delete.setter();
        let on_delete = Callback::from(move |_: MouseEvent| {
            pending_delete.set(None);
            apply.emit(Input::Delete(index));
        });
        let on_keep = self.set_pending_delete(None);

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
                <button key="keep" type="button" class="button compact" onclick={on_keep}>
                    { "Keep it" }
                </button>
            </>
        }
    }

    /// A click handler that shows the confirmation for a branch, or hides it for `None`.
    fn set_pending_delete(&self, index: Option<usize>) -> Callback<MouseEvent> {
        set_state(self.pending_delete).reform(move |_| index)
    }
}

#[derive(Properties, PartialEq)]
struct NameProps {
    name: String,
    on_rename: Callback<String>,
}

/// The field for renaming a branch. It keeps the draft in its own state, because a running cluster
/// would otherwise reset the text on every render.
#[component]
fn BranchName(props: &NameProps) -> Html {
    let draft = use_state(|| None::<String>);

    let oninput = set_state(&draft).reform(|event| Some(field_value(event)));
    let onchange = {
        let draft = draft.setter();
        let on_rename = props.on_rename.clone();
        Callback::from(move |event: web_sys::Event| {
            on_rename.emit(field_value(event));
            draft.set(None);
        })
    };

    let value = (*draft).clone().unwrap_or_else(|| props.name.clone());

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

/// Compares the branch on screen with another one, showing where they diverge and how their nodes
/// differ.
fn comparison_section(props: &Props, comparison: &ComparisonView, apply: &Callback<Input>) -> Html {
    let name_of =
        |index: usize| props.branches.get(index).map_or("", |branch| branch.name.as_str());
    let ours = props.branches.iter().position(|branch| branch.current).map_or("", name_of);
    let theirs = name_of(comparison.with);

    // The other branch stops at its end, so it can be behind the time on screen.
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
            html! { <>{ for nodes.iter().map(|node| difference_table(node, ours, theirs)) }</> }
        }
    };

    html! {
        <section
            class="group comparison"
            aria-label={format!("Branch {ours} and branch {theirs}")}
        >
            <h3>{ format!("{ours} and {theirs}") }</h3>
            { first_difference(comparison.parting.as_ref(), ours, theirs, apply) }
            <h3>{ title }</h3>
            { differences }
        </section>
    }
}

/// Shows the first step that differs between the branches named `ours` and `theirs`, with a button
/// that goes to just before it. `divergence` is `None` while the search is still running.
fn first_difference(
    divergence: Option<&BranchDivergence>,
    ours: &str,
    theirs: &str,
    apply: &Callback<Input>,
) -> Html {
    match divergence {
        None => html! { <p role="status">{ "Looking for the first step that differs…" }</p> },
        Some(BranchDivergence::Nowhere) => {
            html! { <p>{ "The two branches are identical so far." }</p> }
        }
        Some(found @ BranchDivergence::At { ours: our_step, theirs: their_step }) => {
            let just_before = found.at().unwrap_or_default() - Duration::from_micros(1);
            let on_seek = apply.reform(move |_| Input::Seek(just_before));
            html! {
                <>
                    <p>{ "The first step that differs:" }</p>
                    <dl class="parting">
                        { step_row(ours, our_step.as_ref()) }
                        { step_row(theirs, their_step.as_ref()) }
                    </dl>
                    { plain_button("button compact", "Go to just before it", on_seek) }
                </>
            }
        }
    }
}

/// Describes what a branch did at the point of divergence. `step` is `None` if it ends earlier.
fn step_row(branch_name: &str, step: Option<&DivergentStep>) -> Html {
    let description = match step {
        Some(step) => {
            let text = step.text.as_deref().unwrap_or("no effect");
            format!("{}: {text}", clock_text(step.at))
        }
        None => "hasn't run this far".to_string(),
    };

    html! {
        <div key={branch_name.to_string()}>
            <dt>{ branch_name }</dt>
            <dd>{ formatted_text(&abridged(&description)) }</dd>
        </div>
    }
}
