//! The sides of a partition with their nodes, and the buttons that split and heal the network.

use kvorum_determinism::sorted::SortedSet;
use kvorum_playground::view::Part;
use kvorum_raft::NodeId;
use kvorum_sim::cluster::Action;
use yew::{
    Callback, Html, Properties, UseStateSetter, component, html, use_effect_with, use_state,
    use_state_eq,
};

use crate::cluster::faults::act;
use crate::ui::session::Session;
use crate::ui::widgets::permit::Permit;
use crate::ui::widgets::text::marked_text::problem_alert;

#[derive(Properties, PartialEq)]
pub(crate) struct Props {
    pub(crate) session: Session,
    pub(crate) nodes: Vec<NodeId>,
    pub(crate) leader: Option<NodeId>,
    /// The sides of the current partition.
    pub(crate) sides: Vec<Vec<NodeId>>,
    pub(crate) is_cut: bool,
}

#[component]
pub(crate) fn Partition(props: &Props) -> Html {
    // `None` until the user chooses. The default is the first side of the current partition, or the
    // smaller half.
    let chosen = use_state_eq(|| None::<SortedSet<NodeId>>);
    {
        let chosen = chosen.setter();
        use_effect_with(props.sides.clone(), move |_| chosen.set(None));
    }
    let problem = use_state(|| None::<String>);
    let first = || match props.sides.first() {
        Some(side) => side.iter().copied().collect(),
        None => props.nodes.iter().take(props.nodes.len() / 2).copied().collect(),
    };
    let side: SortedSet<NodeId> = (*chosen).clone().unwrap_or_else(first);
    let split = act(&props.session, problem.setter(), {
        let nodes = props.nodes.clone();
        move |side| Action::Partition(groups(&side, &nodes))
    });
    let on_split = split.reform({
        let side = side.clone();
        move |_| side.clone()
    });
    let leader = props.leader;
    let on_isolate = split.reform(move |_| leader.into_iter().collect());
    let on_heal = act(&props.session, problem.setter(), |_| Action::Heal);
    let choices = props.nodes.iter().map(|node| node_choice(*node, &side, chosen.setter()));
    let has_no_roles =
        props.session.page().is_live() && !props.session.shown().parts().has(Part::Role);
    html! {
        <section class="group">
            <h2>{ "Partition" }</h2>
            <fieldset class="choices">
                <legend>{ "Choose side A (the rest form side B)" }</legend>
                { for choices }
            </fieldset>
            <div class="row">
                <Permit action={Action::Partition(Vec::new())}>
                    <button type="button" class="button" onclick={on_split}>{ "Split" }</button>
                </Permit>
                <Permit action={Action::Heal}>
                    <button
                        type="button"
                        class="button"
                        onclick={on_heal}
                        disabled={!props.is_cut}
                    >
                        { "Heal all" }
                    </button>
                </Permit>
                <Permit action={Action::Partition(Vec::new())}>
                    <button
                        type="button"
                        class="button"
                        onclick={on_isolate}
                        disabled={props.leader.is_none()}
                        hidden={has_no_roles}
                        title="Cut the leader off from all other nodes"
                    >
                        { "Isolate leader" }
                    </button>
                </Permit>
            </div>
            { problem_alert(problem.as_deref()) }
        </section>
    }
}

/// The checkbox that moves a node to side A, or away from it.
fn node_choice(
    node: NodeId,
    side: &SortedSet<NodeId>,
    chosen: UseStateSetter<Option<SortedSet<NodeId>>>,
) -> Html {
    let is_in = side.contains(&node);
    let side = side.clone();
    let onchange = Callback::from(move |_: yew::Event| {
        let mut side = side.clone();
        if !side.remove(&node) {
            side.insert(node);
        }
        chosen.set(Some(side));
    });
    html! {
        <label key={node.0} class="choice">
            <input
                type="checkbox"
                checked={is_in}
                {onchange}
                aria-label={format!("{node} on side A")}
            />
            <span translate="no">{ node.to_string() }</span>
        </label>
    }
}

/// Side A and the other nodes. If either is empty, the result is a single group, which the cluster
/// refuses.
fn groups(side: &SortedSet<NodeId>, nodes: &[NodeId]) -> Vec<Vec<NodeId>> {
    let (a, b): (Vec<NodeId>, Vec<NodeId>) = nodes.iter().partition(|node| side.contains(node));
    [a, b].into_iter().filter(|group| !group.is_empty()).collect()
}
