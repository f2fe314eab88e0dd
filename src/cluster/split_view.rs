//! Shows two clusters side by side at the same instant. They're either two branches of a run, or a
//! real cluster and its simulated counterpart.
//!
//! The second cluster view is read-only, so the user always acts through the first.

use std::rc::Rc;

use kvorum_determinism::time::{Duration, Time};
use kvorum_playground::Input;
use kvorum_playground::view::{
    BranchDivergence, BranchView, DivergentStep, NodeView, RequestFacts, Subject, View,
};
use kvorum_raft::Rule;
use kvorum_render::content::StoreRows;
use kvorum_render::display_list::cluster_view::Network;
use kvorum_render::format::clock::clock_text;
use kvorum_render::format::sentences::abridged;
use kvorum_render::format::words::side_letter;
use yew::{AttrValue, Html, Properties, component, html, use_effect_with, use_node_ref};

use crate::cluster::cards::card::Card;
use crate::cluster::client_cards;
use crate::cluster::clients::clients;
use crate::cluster::network::links::Links;
use crate::cluster::placement::{Placement, use_placement};
use crate::cluster::props::ClusterSnapshot;
use crate::ui::frame_context::FrameContext;
use crate::ui::session::Session;
use crate::ui::widgets::events::callback;
use crate::ui::widgets::text::marked_text::formatted_text;

/// How far *Rewind and branch* goes back at most.
const MAX_REWIND: Duration = Duration::from_secs(1);

/// A snapshot of the branch in the second cluster view. Its nodes are in `nodes`, not in `view`.
#[derive(Clone, Default, PartialEq)]
pub(crate) struct OtherBranch {
    pub(crate) view: View,
    pub(crate) nodes: Vec<Rc<NodeView>>,
    pub(crate) requests: Vec<RequestFacts>,
}

/// The names in the headings of the two cluster views.
struct BranchNames {
    current: String,
    other: String,
}

impl BranchNames {
    /// Looks up the current branch and the one it's compared with. A missing name is left empty.
    fn of(view: &View) -> Self {
        let current = view.branches.iter().find(|branch| branch.current);
        let other =
            view.comparison.as_ref().and_then(|comparison| view.branches.get(comparison.with));
        Self {
            current: current.map(|branch| branch.name.clone()).unwrap_or_default(),
            other: other.map(|branch| branch.name.clone()).unwrap_or_default(),
        }
    }
}

/// A counterexample names its branches after a rule's name in scripts, such as
/// "without vote-on-disk". They get a plainer title, and any other branch keeps its name.
fn branch_title(name: &str) -> &str {
    let is_rule = |name: &str| Rule::TABLE.iter().any(|rule| rule.name == name);
    match name.split_once(' ') {
        Some(("without", rule)) if is_rule(rule) => "Without the rule",
        Some(("with", rule)) if is_rule(rule) => "With the rule",
        _ => name,
    }
}

/// Renders the current branch's `cluster_view` next to a read-only view of the `other` branch. If
/// there's nothing to compare it with yet, the second half asks the user to choose a branch.
pub(crate) fn split_view(
    cluster_view: Html,
    (session, frame): (&Session, &FrameContext),
    view: &View,
    other: Option<&OtherBranch>,
) -> Html {
    let comparison = view.comparison.as_ref();
    let real_cluster = session.observed();
    let is_real = real_cluster.is_some();
    let is_comparing = comparison.is_some() || is_real;
    let other = if is_comparing { other } else { None };

    let names = match &real_cluster {
        Some(real_cluster) => BranchNames {
            current: real_cluster.engine.clone(),
            other: "Kvorum, simulated".to_string(),
        },
        None => BranchNames::of(view),
    };
    let divergence_bar =
        comparison.map(|comparison| divergence_bar(session, &names, comparison.parting.as_ref()));

    // A simulation that runs beside a real cluster keeps its own time, so it never ends early.
    let other_now = |other: &View| if is_real { other.clock.now } else { view.clock.now };

    html! {
        <div class="split-view">
            if is_real {
                <section class="row split-view-bar" aria-label="Side by side">
                    <p>
                        { "A simulated cluster runs beside the real one, and everything you do \
                           applies to both." }
                    </p>
                </section>
            }
            { divergence_bar }
            { branch_heading(&names.current, view, view.clock.now) }
            { cluster_view }
            if let Some(other) = other {
                { branch_heading(&names.other, &other.view, other_now(&other.view)) }
                <ReadOnlyCluster frame={frame.clone()} name={names.other} branch={other.clone()} />
            } else {
                { branch_picker(session, view) }
            }
        </div>
    }
}

/// Renders the bar that says when and how the branches first differ. `divergence` is `None` while
/// the search for that point is still running.
fn divergence_bar(
    session: &Session,
    names: &BranchNames,
    divergence: Option<&BranchDivergence>,
) -> Html {
    let status = match divergence {
        None => "Looking for the first event that differs…".to_string(),
        Some(BranchDivergence::Nowhere) => {
            "The two branches are identical so far. Do something different on the left, such as \
             killing a node."
                .to_string()
        }
        Some(BranchDivergence::At { .. }) => "The branches first differ at ".to_string(),
    };
    let diverged_at = divergence.and_then(BranchDivergence::at);
    let timestamp = diverged_at.map(|time| html! { <b>{ clock_text(time) }</b> });

    html! {
        <section class="row split-view-bar" aria-label="Where they differ">
            <p role="status">{ status }{ timestamp }</p>
            if let Some(time) = diverged_at.filter(|_| !session.playground().is_mirror()) {
                <button
                    type="button"
                    class="button compact"
                    title="Jump to the first event that differs"
                    onclick={session.on_click(Input::Seek(time))}
                >
                    { "Go there" }
                </button>
            }
            if let Some(BranchDivergence::At { ours, theirs }) = divergence {
                { divergent_steps(names, ours.as_ref(), theirs.as_ref()) }
            }
        </section>
    }
}

/// Lists the step that each branch took where they first differ.
///
/// The two steps can have the same description, such as when both branches send a vote but only one
/// writes it to disk first. In that case, they share a row.
fn divergent_steps(
    names: &BranchNames,
    current_step: Option<&DivergentStep>,
    other_step: Option<&DivergentStep>,
) -> Html {
    let current_text = describe_step(current_step);
    let other_text = describe_step(other_step);

    let row = |name: &str, text: &str| {
        let text = formatted_text(&abridged(text));
        html! { <div key={name.to_string()}><dt>{ name }</dt><dd>{ text }</dd></div> }
    };
    html! {
        <dl class="split-view-steps">
            if [current_step, other_step].iter().all(|step| step.is_some_and(|it| it.text.is_none())) {
                { row("In both", "A routine event leaves the branches in different states.") }
            } else if current_text == other_text {
                { row("In both", &format!("{current_text} This has a different effect on each branch.")) }
            } else {
                { row(branch_title(&names.current), &current_text) }
                { row(branch_title(&names.other), &other_text) }
            }
        </dl>
    }
}

/// Describes a branch's step at the point of divergence. `None` means that it has no steps left.
fn describe_step(step: Option<&DivergentStep>) -> String {
    match step {
        None => "This branch has ended.".to_string(),
        Some(step) => step
            .text
            .clone()
            .unwrap_or("A routine event happens, which the event log leaves out.".to_string()),
    }
}

/// Renders a branch's name and whether it has violated a property. If the branch ended before
/// `now`, the heading also says when.
fn branch_heading(name: &str, view: &View, now: Time) -> Html {
    let violation = view.summary.violation.as_ref();
    let (tone, verdict) = match violation {
        Some(violation) => ("fault", format!("✗ {} violated", violation.what)),
        None if view.summary.is_unchecked => ("unjudged", "? Not checked".to_string()),
        None => ("good", "✓ No violations".to_string()),
    };
    let tooltip = violation.map(|violation| violation.sentence.clone());
    let has_ended = view.clock.now < now;

    html! {
        <section class="split-view-head" aria-label={format!("Branch {name}")}>
            <h2>{ branch_title(name) }</h2>
            <p class="split-view-verdict" data-tone={tone} title={tooltip}>{ verdict }</p>
            if has_ended {
                <p class="quiet">{ format!("ended at {}", clock_text(view.clock.now)) }</p>
            }
        </section>
    }
}

/// Lets the user choose a branch to compare with, or start one if there are none.
fn branch_picker(session: &Session, view: &View) -> Html {
    let compare_button = |(index, branch): (usize, &BranchView)| {
        let onclick = session.on_click(Input::Compare(Some(index)));
        let label = format!("Compare with {}", branch.name);
        html! { <button key={index} type="button" class="button" {onclick}>{ label }</button> }
    };
    let compare_buttons: Vec<Html> = view
        .branches
        .iter()
        .enumerate()
        .filter(|(_, branch)| !branch.current && !branch.is_gone)
        .map(compare_button)
        .collect();

    html! {
        <section class="empty-state split-view-invitation" aria-label="No branch selected">
            if compare_buttons.is_empty() {
                <p>
                    { "This view compares two branches of a run, but you only have one branch so \
                       far." }
                </p>
                if !session.playground().is_mirror() { { new_branch_button(session, view) } }
            } else {
                <p>{ "Choose a branch to compare with this one." }</p>
                <div class="row">{ for compare_buttons }</div>
            }
        </section>
    }
}

/// The button that takes the next step toward a second branch.
fn new_branch_button(session: &Session, view: &View) -> Html {
    let on_branch = callback(session.clone(), |session, _| start_branch(session));
    let (label, onclick) = if view.clock.past {
        ("Branch from here", on_branch)
    } else if view.clock.now > Time::ZERO {
        ("Rewind and branch", on_branch)
    } else {
        // There's nothing to rewind yet.
        ("Start the run", session.on_click(Input::Play))
    };
    html! { <button type="button" class="button" {onclick}>{ label }</button> }
}

/// Starts a branch in the past, and compares it with the branch that it leaves.
fn start_branch(session: &Session) {
    let View { clock, branches, .. } = session.view();
    let original = branches.iter().position(|branch| branch.current);

    // A branch can't start at the end of another, and there would be no future to compare with.
    if !clock.past {
        let rewind = (clock.now.since(Time::ZERO) / 2).min(MAX_REWIND);
        session.send(Input::Seek(clock.now - rewind));
    }
    session.send(Input::Fork);

    // The fork may have been rejected, or may be waiting for the user to confirm it.
    if session.view().branches.len() > branches.len() {
        session.send(Input::Compare(original));
    }
}

#[derive(Properties, PartialEq)]
struct Props {
    frame: FrameContext,
    /// The branch's name.
    name: AttrValue,
    branch: OtherBranch,
}

/// Renders the second cluster view, which has no buttons, popups, or gestures.
#[component]
fn ReadOnlyCluster(props: &Props) -> Html {
    let OtherBranch { view, nodes, requests } = &props.branch;
    let view = ClusterSnapshot::new(view, nodes, requests, None, Subject::default());

    let container = use_node_ref();
    let initial_size = (0, 0);
    let prefers_readable_cards = false;
    let hides_buttons = false;
    let placement =
        use_placement(&container, &view, initial_size, prefers_readable_cards, hides_buttons);
    let layout = Rc::clone(&placement.layout);

    // Have the animation loop draw this view's messages for as long as it's mounted.
    props.frame.change(|rendered| rendered.other_cluster = Some(placement.animation_data(&view)));
    let frame = props.frame.clone();
    use_effect_with((), move |()| move || frame.change(|rendered| rendered.other_cluster = None));

    let has_log_table = false;
    let cards = nodes
        .iter()
        .zip(view.store_rows(&layout, has_log_table))
        .filter_map(|(node, store)| read_only_card(props, &view, &placement, node, store));

    html! {
        <section
            class="stage onlooker"
            ref={container}
            aria-label={format!("Cluster view of {}", props.name)}
        >
            <Links
                layout={Rc::clone(&layout)}
                network={Network { is_apart: placement.are_sides_apart, ..view.network.clone() }}
            />
            if layout.width > 0.0 { { clients(&view, &layout, None) } }
            <canvas
                id="other-canvas"
                class="stage-canvas"
                aria-hidden="true"
                data-in-rows={layout.in_rows.then_some("true")}
            />
            { for cards }
            if let Some(clients) = &view.clients {
                { client_cards::row(clients, &layout, &[], None, None) }
            }
        </section>
    }
}

/// Renders a node's card in the second cluster view, or `None` if it has no position yet.
fn read_only_card(
    props: &Props,
    view: &ClusterSnapshot,
    placement: &Placement,
    node: &Rc<NodeView>,
    store: StoreRows,
) -> Option<Html> {
    let layout = &placement.layout;
    let rect = *layout.node(node.id)?;
    let side = props.branch.view.sides.iter().position(|side| side.contains(&node.id));

    Some(html! {
        <Card
            key={node.id.0}
            node={Rc::clone(node)}
            {rect}
            partition_offset={placement.partition_offset(node.id)}
            {store}
            notes={view.notes(node.id, false)}
            membership={view.membership(node.id)}
            density={layout.density}
            side={side.map(side_letter)}
            is_side_labeled={!placement.are_sides_apart}
            other_branch={props.name.clone()}
        />
    })
}
