//! Two branches side by side at the same instant: the current branch, the one that it is compared
//! with, and the point where they diverge.
//!
//! The second stage is read-only: all actions go to the current branch.

use std::rc::Rc;

use kvorum_determinism::time::Time;
use kvorum_playground::Input;
use kvorum_playground::view::{
    BranchDivergence, BranchView, DivergentStep, NodeView, RequestFacts, Subject, View,
};
use kvorum_render::data::StoreRows;
use kvorum_render::display::stage::Network;
use kvorum_render::format::clock::clock_text;
use kvorum_render::format::sentences::abridged;
use kvorum_render::format::words::side_letter;
use yew::{AttrValue, Html, Properties, component, html, use_effect_with, use_node_ref};

use crate::cluster::cards::card::Card;
use crate::cluster::clients::clients;
use crate::cluster::network::links::Links;
use crate::cluster::placement::{Placement, use_placement};
use crate::cluster::props::StageView;
use crate::ui::frame_context::FrameContext;
use crate::ui::session::Session;
use crate::ui::widgets::text::marked_text::text_with_marks;

/// A snapshot of the second stage's branch. The view's nodes are moved to `nodes`.
#[derive(Clone, Default, PartialEq)]
pub(crate) struct OtherBranch {
    pub(crate) view: View,
    pub(crate) nodes: Vec<Rc<NodeView>>,
    pub(crate) requests: Vec<RequestFacts>,
}

/// Renders both branches; `stage` is the current one's.
pub(crate) fn split_view(
    stage: Html,
    (session, frame): (&Session, &FrameContext),
    view: &View,
    other: Option<&OtherBranch>,
) -> Html {
    let compared = view.comparison.as_ref();
    let name = |place: Option<usize>| {
        let branch = place.and_then(|place| view.branches.get(place));
        branch.map_or(String::new(), |branch| branch.name.clone())
    };
    let real = session.observed();
    let is_beside = compared.is_some() || real.is_some();
    let ours = match &real {
        Some(real) => real.engine.clone(),
        None => name(view.branches.iter().position(|branch| branch.current)),
    };
    let theirs = match &real {
        Some(_) => "Kvorum, simulated".to_string(),
        None => name(compared.map(|comparison| comparison.with)),
    };
    let comparison_bar =
        compared.map(|comparison| bar(session, (&ours, &theirs), comparison.parting.as_ref()));
    let time_of = |other: &View| if real.is_some() { other.clock.now } else { view.clock.now };
    html! {
        <div class="split-view">
            if real.is_some() {
                <section class="split-view-bar" aria-label="Side by side">
                    <p>
                        { "A simulated cluster runs beside the real one, and everything you do \
                           applies to both." }
                    </p>
                </section>
            }
            { comparison_bar }
            { heading(&ours, view, view.clock.now) }
            { stage }
            if let Some(other) = other.filter(|_| is_beside) {
                { heading(&theirs, &other.view, time_of(&other.view)) }
                <ReadOnlyStage frame={frame.clone()} name={theirs} other={other.clone()} />
            } else {
                { invitation(session, view) }
            }
        </div>
    }
}

/// The bar that says when the branches diverge, and by which steps.
fn bar(
    session: &Session,
    (ours, theirs): (&str, &str),
    parting: Option<&BranchDivergence>,
) -> Html {
    let words = match parting {
        None => "Looking for the first event that differs…".to_string(),
        Some(BranchDivergence::Nowhere) => "The two branches are identical so far.".to_string(),
        Some(BranchDivergence::At { .. }) => "The branches first differ at ".to_string(),
    };
    let at = parting.and_then(BranchDivergence::at);
    html! {
        <section class="split-view-bar" aria-label="Where they differ">
            <p role="status">{ words }{ at.map(|at| html! { <b>{ clock_text(at) }</b> }) }</p>
            if let Some(at) = at {
                <button
                    type="button"
                    class="button"
                    title="Jump to the first event that differs"
                    onclick={session.on_click(Input::Seek(at))}
                >
                    { "Go there" }
                </button>
            }
            if let Some(BranchDivergence::At { ours: mine, theirs: other }) = parting {
                { steps((ours, mine.as_ref()), (theirs, other.as_ref())) }
            }
        </section>
    }
}

/// The first differing step of each branch. Both may have the same text, as for a vote that only
/// one of them writes to disk before sending it.
fn steps(
    (ours, mine): (&str, Option<&DivergentStep>),
    (theirs, other): (&str, Option<&DivergentStep>),
) -> Html {
    let text = |step: Option<&DivergentStep>| match step {
        None => "This branch has ended.".to_string(),
        Some(step) => {
            step.text.clone().unwrap_or("This event has no effect on this branch.".to_string())
        }
    };
    let row = |name: &str, text: &str| {
        let text = text_with_marks(&abridged(text));
        html! { <div key={name.to_string()}><dt>{ name }</dt><dd>{ text }</dd></div> }
    };
    let (mine, other) = (text(mine), text(other));
    html! {
        <dl class="split-view-steps">
            if mine == other {
                { row("In both", &format!("{mine} This has a different effect on each branch.")) }
            } else {
                { row(ours, &mine) }
                { row(theirs, &other) }
            }
        </dl>
    }
}

/// A branch's name, and whether its properties hold at this instant.
fn heading(name: &str, view: &View, now: Time) -> Html {
    let broken = view.summary.violation.as_ref().map(|broken| broken.sentence.clone());
    let (tone, verdict) = match &view.summary.violation {
        Some(violation) => ("broken", format!("✗ {} violated", violation.what)),
        None if view.summary.is_unjudged => ("unjudged", "? Not checked".to_string()),
        None => ("sound", "✓ No violations".to_string()),
    };
    let is_over = view.clock.now < now;
    html! {
        <section class="split-view-head" aria-label={format!("Branch {name}")}>
            <h2>{ name.to_string() }</h2>
            <p class="split-view-verdict" data-tone={tone} title={broken}>{ verdict }</p>
            if is_over {
                <p class="split-view-end">{ format!("ended at {}", clock_text(view.clock.now)) }</p>
            }
        </section>
    }
}

/// Explains how to compare branches, while none is compared.
fn invitation(session: &Session, view: &View) -> Html {
    let others = view.branches.iter().enumerate();
    let others: Vec<_> = others.filter(|(_, branch)| !branch.current && !branch.is_gone).collect();
    let button = |(place, branch): (usize, &BranchView)| {
        let onclick = session.on_click(Input::Compare(Some(place)));
        let words = format!("Compare with {}", branch.name);
        html! { <button key={place} type="button" class="button" {onclick}>{ words }</button> }
    };
    let words = if others.is_empty() {
        "This view compares two branches of a run at the same moment, but you only have one branch \
         so far. To start another, rewind or undo and then do something different. You can also \
         open a counterexample from the list of rules (press x)."
    } else {
        "Choose a branch to compare with this one."
    };
    html! {
        <section class="split-view-invitation" aria-label="No branch selected">
            <p>{ words }</p>
            <div>{ for others.into_iter().map(button) }</div>
        </section>
    }
}

#[derive(Properties, PartialEq)]
struct Props {
    frame: FrameContext,
    /// The branch's name.
    name: AttrValue,
    other: OtherBranch,
}

/// The read-only second stage.
#[component]
fn ReadOnlyStage(props: &Props) -> Html {
    let stage = use_node_ref();
    let OtherBranch { view, nodes, requests } = &props.other;
    let view = StageView::new(view, nodes, requests, None, Subject::default());
    let placement = use_placement(&stage, &view, (0, 0), false);
    let layout = Rc::clone(&placement.layout);
    props.frame.change(|rendered| rendered.other = Some(placement.output(&view)));
    // Stop the drawing when this stage is gone.
    let frame = props.frame.clone();
    use_effect_with((), move |()| move || frame.change(|rendered| rendered.other = None));
    let cards = nodes
        .iter()
        .zip(view.stores(&layout, false))
        .filter_map(|(node, store)| card(props, &view, &placement, node, store));
    html! {
        <section
            class="stage onlooker"
            ref={stage}
            aria-label={format!("Cluster view of {}", props.name)}
        >
            <Links
                layout={Rc::clone(&layout)}
                network={Network { is_apart: placement.is_apart(), ..view.network.clone() }}
            />
            if layout.width > 0.0 { { clients(&view, &layout, None) } }
            <canvas
                id="other-canvas"
                class="stage-canvas"
                aria-hidden="true"
                data-in-rows={layout.in_rows.then_some("true")}
            />
            { for cards }
        </section>
    }
}

fn card(
    props: &Props,
    view: &StageView,
    placement: &Placement,
    node: &Rc<NodeView>,
    store: StoreRows,
) -> Option<Html> {
    let (sides, layout) = (&props.other.view.sides, &placement.layout);
    let side = sides.iter().position(|side| side.contains(&node.id));
    let place = *layout.node(node.id)?;
    Some(html! {
        <Card
            key={node.id.0}
            node={Rc::clone(node)}
            {place}
            shift={placement.shift(node.id)}
            {store}
            notes={view.notes(node.id)}
            membership={view.membership(node.id)}
            density={layout.density}
            side={side.map(side_letter)}
            other_branch={props.name.clone()}
        />
    })
}
