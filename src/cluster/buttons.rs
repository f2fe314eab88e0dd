//! The buttons in the corners of the stage: *Add node* or the way back from a program, and *Split network* or
//! *Heal*.

use kvorum_raft::NodeId;
use kvorum_render::geometry::layout::Rect;
use kvorum_sim::cluster::Action;
use yew::{Callback, Html, Properties, component, html};

use crate::cluster::cards::buttons::on_single_click;
use crate::model::keys::Shortcut;
use crate::ui::session::Session;
use crate::ui::widgets::permit::Permit;

#[derive(Properties, PartialEq)]
pub(crate) struct Props {
    pub(crate) session: Session,
    pub(crate) places: [Rect; 2],
    /// The sides that *Split network* makes.
    pub(crate) partition: Vec<Vec<NodeId>>,
    pub(crate) is_cut: bool,
    pub(crate) leads_back: bool,
    pub(crate) on_act: Callback<Action>,
}

const MIN_WIDTH_FOR_TWO_WORDS: f64 = 66.0;

#[component]
pub(crate) fn Buttons(props: &Props) -> Html {
    let (verb, title, action) = if props.is_cut {
        ("Heal", "Reconnect all nodes", Action::Heal)
    } else {
        (
            "Split network",
            "Separate the leader from the majority. To split the network somewhere else, drag a \
             line between the cards",
            Action::Partition(props.partition.clone()),
        )
    };
    let on_cut = on_single_click(&props.on_act, &action);
    let [add, cut] = props.places;
    html! {
        <>
            if props.leads_back {
                <button
                    type="button"
                    class="stage-button"
                    style={add.style()}
                    onclick={props.session.on_click(Shortcut::Back)}
                    title="The nodes are running a custom program. Go back to your cluster, which \
                        runs Kvorum's own Raft"
                >
                    { "Back to Raft" }
                </button>
            } else {
                <Permit action={Action::Add(NodeId(1))}>
                    <button
                        type="button"
                        class="stage-button"
                        style={add.style()}
                        onclick={props.session.on_click(Shortcut::AddNode)}
                    >
                        { "Add node" }
                    </button>
                </Permit>
            }
            <Permit {action}>
                <button
                    type="button"
                    class="stage-button"
                    data-verb={verb}
                    aria-label={verb}
                    style={cut.style()}
                    {title}
                    disabled={!props.is_cut && props.partition.iter().any(Vec::is_empty)}
                    onclick={on_cut}
                >
                    { if cut.width < MIN_WIDTH_FOR_TWO_WORDS && !props.is_cut { "Split" } else { verb } }
                </button>
            </Permit>
        </>
    }
}
